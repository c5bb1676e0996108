// Sends one HTTP request, and drops connections that have gone silent.
//
// A firewall may forget idle connections without closing them. Aborting a request closes its connection, but `fetch` keeps a
// pool of other connections, and has no way to empty it. So after a silence, each pooled connection gets a harmless request,
// which is aborted unless it gets a response. Meanwhile, the next request has to open a new connection.

import { type Lifetime, LONGEST_TIMER_MS } from "./lifetime.js";

/** A request that every node and replica serves cheaply. */
const PROBE_PATH = "/api/v1/checkpoint";
/** How long a pooled connection gets to show that it works. */
const PROBE_MS = 3_000;
/** A node may be silent because it is overloaded, so it gets no more probes than this. */
const MAX_PROBES = 64;

/** The requests to one node that are in flight, and an upper bound of the connections to it. */
type Pool = { busy: number; size: number };

/** By the node's URL. All sessions of a process share the pool of `fetch`. */
const pools = new Map<string, Pool>();

/** @internal */
export type Request = { node: string; path: string; body?: string; headers?: Record<string, string>; cache?: "no-store" };
/** @internal */
export type Received = { response: Response; text: string };

/** The complete response, or undefined if it does not arrive in time. Throws if the connection fails, or at a close. @internal */
export async function send(request: Request, timeoutMs: number, lifetime: Lifetime): Promise<Received | undefined> {
  const pool = pools.get(request.node) ?? { busy: 0, size: 0 };
  pools.set(request.node, pool);
  pool.busy++;
  pool.size = Math.max(pool.size, pool.busy);
  try {
    const received = await fetchWithin(request, timeoutMs, lifetime);
    if (received) return received;
    const idle = Math.min(pool.size - pool.busy, MAX_PROBES);
    pool.size = pool.busy - 1;
    // A browser's cache would hold back equal requests until the first one has its response.
    const probe: Request = { node: request.node, path: PROBE_PATH, cache: "no-store" };
    for (let count = 0; count < idle; count++) fetchWithin(probe, PROBE_MS, lifetime).catch(() => undefined);
    return undefined;
  } finally {
    pool.busy--;
  }
}

async function fetchWithin({ node, path, body, headers, cache }: Request, timeoutMs: number, lifetime: Lifetime): Promise<Received | undefined> {
  lifetime.checkOpen();
  // Chromium has AbortSignal.timeout only from version 103 on.
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), Math.min(timeoutMs, LONGEST_TIMER_MS));
  const removeListener = lifetime.onClose(() => abort.abort());
  try {
    const response = await fetch(node + path, { method: body === undefined ? "GET" : "POST", body, headers, cache, signal: abort.signal });
    return { response, text: await response.text() };
  } catch (error) {
    lifetime.checkOpen();
    if (abort.signal.aborted) return undefined;
    throw error;
  } finally {
    clearTimeout(timer);
    removeListener();
  }
}
