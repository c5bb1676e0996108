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

/** The requests to one node that are in flight, and the most that have been in flight at once. */
type Pool = { busy: number; peak: number; isProbing: boolean };

/** By the node's URL. All sessions of a process share the pool of `fetch`. */
const pools = new Map<string, Pool>();

/** @internal */
export type Request = { node: string; path: string; body?: string | Uint8Array; headers?: Record<string, string>; cache?: "no-store" };
/** @internal */
export type Received = { response: Response; content: Uint8Array };

/** The complete response, or undefined if it does not arrive in time. Throws if the connection fails, or at a close. @internal */
export async function send(request: Request, timeoutMs: number, lifetime: Lifetime): Promise<Received | undefined> {
  const pool = pools.get(request.node) ?? { busy: 0, peak: 0, isProbing: false };
  pools.set(request.node, pool);
  pool.busy++;
  pool.peak = Math.max(pool.peak, pool.busy);
  try {
    const received = await fetchWithin(request, timeoutMs, lifetime);
    if (!received && !pool.isProbing) probe(request.node, pool, lifetime);
    return received;
  } finally {
    pool.busy--;
  }
}

function probe(node: string, pool: Pool, lifetime: Lifetime): void {
  // Node.js frees a connection only a moment after its response, so requests in a row take turns on two connections.
  const length = Math.min(2 * pool.peak, MAX_PROBES);
  // A browser's cache would hold back equal requests until the first one has its response.
  const request: Request = { node, path: PROBE_PATH, cache: "no-store" };
  pool.isProbing = true;
  Promise.allSettled(Array.from({ length }, () => fetchWithin(request, PROBE_MS, lifetime))).then(() => {
    pool.isProbing = false;
  });
}

async function fetchWithin({ node, path, body, headers, cache }: Request, timeoutMs: number, lifetime: Lifetime): Promise<Received | undefined> {
  lifetime.checkOpen();
  // Chromium has AbortSignal.timeout only from version 103 on.
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), Math.min(timeoutMs, LONGEST_TIMER_MS));
  const removeListener = lifetime.onClose(() => abort.abort());
  try {
    const method = body === undefined ? "GET" : "POST";
    const response = await fetch(node + path, { method, body: body as BodyInit | undefined, headers, cache, signal: abort.signal });
    return { response, content: new Uint8Array(await response.arrayBuffer()) };
  } catch (error) {
    lifetime.checkOpen();
    if (abort.signal.aborted) return undefined;
    throw error;
  } finally {
    clearTimeout(timer);
    removeListener();
  }
}
