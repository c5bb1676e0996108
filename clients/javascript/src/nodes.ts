// Calls nodes over HTTP. If one does not answer, the next one is asked, with growing pauses, until the timeout.
// A refusal has no proof, so it counts when a second node gives the same one, or when no other node answers.

import { clearTextAdvice, isPrivateUrl, nodeUrl } from "./address.js";
import { CairnError, InvalidProof, NotFound, Outdated, Refused, Unknown, Usage } from "./errors.js";
import { frame, GRPC_WEB, unframe } from "./grpc-web.js";
import { type Received, send } from "./http.js";
import type { Lifetime } from "./lifetime.js";
import { isTemporary, mayBeRecorded } from "./program.js";

/** After this time without an answer, the next node is asked, or the only node on a new connection. */
const ANSWER_MS = 10_000;
/** How long nodes are waited for where one has answered. */
const ASIDE_MS = 3_000;
/** A node that has hung is not asked for a second opinion for this long. */
const SILENT_MS = 10_000;
/** The cause of an answer that lacks its proof. */
export const WRONG_ANSWER = "WRONG_ANSWER";
/**
 * This library verifies each certificate, so it judges the age itself. The header is sent only after a node has refused a
 * stale read, because it makes a browser send a preflight request for every new URL.
 */
const ANY_AGE = { "cairn-max-age": "any" };
const AS_FILE = { accept: "text/plain" };
const FIRST_PAUSE_MS = 50;
const LAST_PAUSE_MS = 1_000;
/** The reason with which a replica refuses what only members serve. */
const MEMBERS_ONLY = "MEMBERS_ONLY";
/** The reason with which a node refuses a stale read. */
const OLD_ANSWER = "OLD_ANSWER";

export type Question = {
  /** Such as `/api/v1/entries/17`. */
  path: string;
  /** An entry, which is sent by POST. No replica gets it. */
  body?: string;
  /** How long the node may wait, if it waits for something. */
  waitsMs?: number;
  /** Whether an honest node may answer "not found". The caller then asks the others. */
  mayBeAbsent?: boolean;
  /** Whether it is asked only over TLS, or on this machine. */
  isPrivate?: boolean;
  /** Whether the node is told to respond even if its certificate is stale. */
  acceptsStale?: boolean;
  /** For an entry: is called after each attempt that may have left the entry with a node. */
  onDelivery?: () => void;
  /** Is called with the headers of the response. */
  onHeaders?: (headers: { get(name: string): string | null }) => void;
  /** Whether the node may respond with only the proof file. Behind a proxy, the response may still be JSON. */
  prefersFile?: boolean;
  /** The same request for gRPC-Web, which is tried first. After any error, the node gets the request in JSON. */
  grpcWeb?: { path: string; message: Uint8Array };
};

/** A harmless question that only members answer. */
export const FOR_MEMBERS: Question = { path: `/api/v1/entries/${"0".repeat(64)}/status` };

/** Sends a further request to the node whose response is being judged. */
export type More = (question: Question) => Promise<string>;

/** The node that has responded. If it has used gRPC-Web, `message` is the response, and the text is empty. */
export type Source = { node: string; message?: Uint8Array };

/** Decides whether an answer is accepted. With `more`, it asks the same node for what belongs to the answer. */
export type Judge<T> = (answer: string, more: More, source: Source) => T | Promise<T>;

/** An accepted answer, and the node that gave it. */
export type Answer<T> = { node: string; value: T };

export class Nodes {
  readonly #nodes: string[];
  readonly #replicas: Set<string>;
  /** By URL: what to add to the error of a failed connection. */
  #advice: Map<string, string>;
  /** The nodes that have answered as members, and have not failed since. */
  #members = new Set<string>();
  /** The addresses at which a replica has answered. A load balancer may lead to a member next time, and then back. */
  #shownReplicas = new Set<string>();
  /** The addresses that do not serve gRPC-Web, such as listeners for institutions and some proxies. */
  #onlyJson = new Set<string>();
  /** When each node last ran into a timeout. */
  #silentAt = new Map<string, number>();
  /** The nodes that a warning has named. */
  #named = new Set<string>();
  readonly #timeoutMs: number;
  #at = 0;

  /** `timeoutMs` limits each call, with all its retries. `replicas` are asked first. All calls fail when `lifetime` closes. */
  constructor(
    nodes: string[],
    timeoutMs: number,
    replicas: string[],
    readonly lifetime: Lifetime,
  ) {
    if (!(typeof timeoutMs === "number" && timeoutMs > 0)) throw new Usage("timeoutMs must be a positive number of milliseconds, or Infinity");
    this.#replicas = new Set(replicas.map(nodeUrl));
    this.#nodes = [...new Set([...this.#replicas, ...nodes.map(nodeUrl)])];
    this.#advice = new Map([...replicas, ...nodes].map((address) => [nodeUrl(address), clearTextAdvice(address)]));
    if (this.#nodes.length === 0) throw new Usage("no node is specified");
    this.#timeoutMs = timeoutMs;
  }

  /** The same nodes, for calls that end with another lifetime. What is learned about a node is shared. */
  within(lifetime: Lifetime): Nodes {
    const nodes = new Nodes(this.#nodes, this.#timeoutMs, [...this.#replicas], lifetime);
    nodes.#advice = this.#advice;
    nodes.#members = this.#members;
    nodes.#shownReplicas = this.#shownReplicas;
    nodes.#onlyJson = this.#onlyJson;
    nodes.#silentAt = this.#silentAt;
    nodes.#named = this.#named;
    nodes.#at = this.#at;
    return nodes;
  }

  /** The node that is asked at present. */
  get node(): string {
    return this.#nodes[this.#at % this.#nodes.length] ?? "";
  }

  /** Goes on with this node. */
  use(node: string): void {
    this.#at = this.#nodes.indexOf(node);
  }

  /** Goes on with the next node. */
  moveOn(): void {
    this.#at++;
  }

  /** The number of nodes that are not named as replicas. */
  get memberCount(): number {
    return this.#nodes.length - this.#replicas.size;
  }

  /** When a call ends that begins now. */
  deadline(): number {
    return Date.now() + this.#timeoutMs;
  }

  /**
   * Asks until `judge` accepts an answer. It throws `Unknown` for one that may change, and `InvalidProof` or an error of another
   * library for one that proves nothing. The call fails once all nodes have proven nothing.
   */
  async ask<T>(question: Question, judge: Judge<T>, until: number): Promise<T> {
    return (await this.answer(question, judge, until)).value;
  }

  /** Like `ask`, with the node that answered. */
  async answer<T>(question: Question, judge: Judge<T>, until: number): Promise<Answer<T>> {
    const failed = new Map<string, string>();
    const unproven = new Set<string>();
    const refusals = new Map<string, CairnError>();
    /** The nodes that may still answer: they have the entry, or have said why they cannot answer now. */
    const busy = new Set<string>();
    const suspects = new Map<string, string>();
    const replicas = new Set<string>();
    /** How often each node was silent. It may only be slow, so each silence doubles its time. */
    const silences = new Map<string, number>();
    let worst: CairnError | undefined;
    let cause = "";
    let pause = FIRST_PAUSE_MS;
    // Calls at the same time go on from node to node each on its own.
    for (let at = this.#at; ; at++) {
      this.#at = at;
      const { node } = this;
      try {
        const value = await this.#judged(node, question, judge, until, 2 ** (silences.get(node) ?? 0));
        suspects.delete(node);
        for (const [suspect, why] of suspects) this.warn(suspect, why);
        return { node, value };
      } catch (error) {
        this.lifetime.checkOpen();
        if (error instanceof Silence) silences.set(node, (silences.get(node) ?? 0) + 1);
        if (error instanceof Unknown && error.reason === MEMBERS_ONLY) replicas.add(node);
        else replicas.delete(node);
        // Waiting for a quota that is renewed after the timeout is in vain.
        const isFinal = error instanceof Refused || (error instanceof Unknown && (error.retryAtMs ?? 0) > until);
        const isRefusal = error instanceof NotFound ? !question.mayBeAbsent : isFinal;
        refusals.delete(node);
        busy.delete(node);
        if (error instanceof InvalidProof) {
          if (!(worst instanceof Outdated)) worst = notProven(node, error);
          unproven.add(node);
        } else if (error instanceof CairnError && isRefusal) {
          if ([...refusals.values()].some((other) => other.cause === error.cause)) throw error;
          refusals.set(node, error);
        } else if (!(error instanceof Unknown)) throw error;
        else if (error.cause !== Unknown.usualCause) {
          // What a node says about itself explains more than another one's silence.
          cause = error.cause;
          if (![WRONG_ANSWER, MEMBERS_ONLY].includes(cause)) busy.add(node);
        }
        // The cause of a refusal may have passed since.
        if (error instanceof InvalidProof || error instanceof NotFound || error.cause === WRONG_ANSWER) suspects.set(node, error.message);
        failed.set(node, error.message);
        this.#members.delete(node);
      }
      if (replicas.size === this.#nodes.length) throw onlyReplicas(failed);
      const [refusal] = refusals.values();
      if (refusal && failed.size === this.#nodes.length && busy.size === 0) throw refusal;
      if (worst && unproven.size === this.#nodes.length) throw worst;
      if (Date.now() + pause >= until) {
        const all = [...failed].map(([node, why]) => `${node}: ${why}`).join("; ");
        throw worst ?? new Unknown(`no result within ${this.#timeoutMs / 1000} s; ${all}`, "", cause);
      }
      await this.lifetime.sleep(pause * (0.5 + Math.random() / 2));
      pause = Math.min(pause * 2, LAST_PAUSE_MS);
    }
  }

  /** Names a node whose answer was false or had no proof, once. */
  warn(node: string, why: string): void {
    if (this.#named.has(node)) return;
    this.#named.add(node);
    console.warn(`cairn: the response of ${node} was not used, and another node was queried: ${why}`);
  }

  /** All nodes except this one and those that have just hung. */
  others(node: string): string[] {
    return this.#nodes.filter((other) => other !== node && Math.abs(Date.now() - (this.#silentAt.get(other) ?? 0)) >= SILENT_MS);
  }

  /** The accepted answers of the nodes, each asked once. It stops waiting when an answer `isEnough`. */
  async askAll<T>(
    question: Question,
    judge: Judge<T>,
    until: number,
    isEnough: (value: T) => boolean,
    nodes = this.#nodes,
  ): Promise<Answer<T>[]> {
    const soon = Math.min((Date.now() + until) / 2, Date.now() + ASIDE_MS);
    const answers: Answer<T>[] = [];
    const accepted = await new Promise<Answer<T>[]>((resolve) => {
      const asked = nodes.map(async (node) => {
        const value = await this.#judged(node, question, judge, soon);
        answers.push({ node, value });
        if (isEnough(value)) resolve([...answers]);
      });
      Promise.allSettled(asked).then(() => resolve(answers));
    });
    this.lifetime.checkOpen();
    return accepted;
  }

  async #judged<T>(node: string, question: Question, judge: Judge<T>, until: number, timeFactor = 1): Promise<T> {
    const more = (question: Question) => this.#once(node, question, until, timeFactor);
    const message = question.grpcWeb && (await this.#onceOverGrpcWeb(node, question.grpcWeb, until, timeFactor));
    const answer = message ? "" : await more(question);
    try {
      return await judge(answer, more, { node, message });
    } catch (error) {
      if (error instanceof CairnError) throw error;
      throw new InvalidProof(`the response is invalid: ${error instanceof Error ? error.message : error}`);
    }
  }

  /** Throws `Unknown` for a replica, which would refuse an entry only after it has received it. */
  async #requireMember(node: string, until: number, timeFactor: number): Promise<void> {
    if (this.#replicas.has(node)) {
      throw new Unknown("this node is configured as a replica, and gets no entries; also specify a member's node", MEMBERS_ONLY);
    }
    if (this.#shownReplicas.has(node)) {
      throw new Unknown("a read replica has responded at this address, so it gets no entries; also specify a member's node", MEMBERS_ONLY);
    }
    if (this.#members.has(node)) return;
    try {
      await this.#once(node, FOR_MEMBERS, until, timeFactor);
    } catch (error) {
      // A member that sheds reads still takes entries. A replica looks at the method before its load.
      if (!(error instanceof Unknown && error.reason === "OVERLOADED")) throw error;
    }
    this.#members.add(node);
  }

  /** How long to wait for one response. */
  #patience(waitsMs: number, until: number, timeFactor: number): number {
    // Each node gets its share of the time, so that the last one is asked, too. A single node leaves time for a new connection.
    const share = this.#timeoutMs / Math.max(2, this.#nodes.length);
    const most = Math.min(share, waitsMs + ANSWER_MS) * timeFactor;
    return Math.ceil(Math.max(1, Math.min(most, until - Date.now())));
  }

  #silence(node: string): Silence {
    this.#silentAt.set(node, Date.now());
    return new Silence("no response in time");
  }

  /** The message of the response, or undefined if the call has failed. The request in JSON then gets the reason. */
  async #onceOverGrpcWeb(node: string, { path, message }: { path: string; message: Uint8Array }, until: number, timeFactor: number): Promise<Uint8Array | undefined> {
    if (this.#onlyJson.has(node)) return undefined;
    await this.#requireMember(node, until, timeFactor);
    const request = { node, path, body: frame(message), headers: { "content-type": GRPC_WEB } };
    let received: Received | undefined;
    try {
      received = await send(request, this.#patience(0, until, timeFactor), this.lifetime);
    } catch {
      return undefined;
    }
    if (!received) throw this.#silence(node);
    if (received.response.headers.get("content-type")?.startsWith(GRPC_WEB)) return unframe(received.content);
    this.#onlyJson.add(node);
    return undefined;
  }

  async #once(node: string, question: Question, until: number, timeFactor: number): Promise<string> {
    const { path, body, waitsMs = 0, isPrivate, acceptsStale, prefersFile, onDelivery, onHeaders } = question;
    if (isPrivate && !isPrivateUrl(node)) {
      throw new Usage(`restricted values are read only over TLS, or on the node's own machine, and ${node} is neither; specify a node with https://`);
    }
    if (body !== undefined) await this.#requireMember(node, until, timeFactor);
    const patience = this.#patience(waitsMs, until, timeFactor);
    // The answer has to arrive before the patience ends.
    const waits = Math.ceil(Math.min(waitsMs, patience / 2));
    const headers = { ...(acceptsStale ? ANY_AGE : {}), ...(prefersFile ? AS_FILE : {}), ...(waits ? { "grpc-timeout": `${waits}m` } : {}) };
    let received: Received | undefined;
    try {
      received = await send({ node, path, body, headers }, patience, this.lifetime);
    } catch (error) {
      const cause = error instanceof Error ? (error.cause ?? error) : error;
      // A browser does not say why a request has failed.
      if ((cause as { code?: unknown } | null)?.code !== "ECONNREFUSED") onDelivery?.();
      this.lifetime.checkOpen();
      const message = cause instanceof Error ? cause.message.trim() : String(cause);
      throw new Unknown(message + (this.#advice.get(node) ?? ""));
    }
    const text = new TextDecoder().decode(received?.content);
    const error = received && !received.response.ok ? failure(received.response, text) : undefined;
    const isRefusal = error instanceof Refused || error instanceof NotFound;
    if (!isRefusal && mayBeRecorded(error?.reason ?? "")) onDelivery?.();
    if (!received) throw this.#silence(node);
    onHeaders?.(received.response.headers);
    if (!error) return text;
    if (error.reason === OLD_ANSWER && !acceptsStale) return this.#once(node, { ...question, acceptsStale: true }, until, timeFactor);
    if (error.reason === MEMBERS_ONLY) this.#shownReplicas.add(node);
    throw error;
  }
}

/** A node has not responded in time. */
class Silence extends Unknown {
  override name = "Unknown";
}

/** The final error for a call that only members serve, if each address is that of a replica. */
function onlyReplicas(failed: Map<string, string>): CairnError {
  const message =
    "only read replicas are specified, and replicas do not serve registers, entries or the absence of a document; " +
    `also specify a member's node (${[...failed].map(([node, why]) => `${node}: ${why}`).join("; ")})`;
  return new CairnError(message, "", MEMBERS_ONLY);
}

/** The error for an answer that this package cannot verify. */
function notProven(node: string, { message, reason }: InvalidProof): CairnError {
  if (reason !== "NEWER_VERSION") return new InvalidProof(`${node}: ${message}`, reason);
  return new Outdated(`the response of ${node} is newer than this client library, so upgrade the library: ${message}`, reason);
}

/** The error that a node or a proxy answered with. */
function failure({ status, headers }: Response, text: string): CairnError {
  let error: { code?: string; reason?: string; message?: string; status?: { height?: unknown } } | null = null;
  try {
    error = JSON.parse(text);
  } catch {
    // A proxy answered.
  }
  const { code, reason = "", message = "" } = error ?? {};
  const told = reason ? `${message} (${reason})` : message;
  if (status === 413 || code === "OUT_OF_RANGE") return new Refused(told || "HTTP 413", reason);
  if (!code) {
    if (status === 429 || status >= 500) return new Unknown(`HTTP ${status}`);
    return new InvalidProof(`HTTP ${status}, which is not a node's response: is the address right?`);
  }
  // Whatever the code, a member may serve the call.
  if (reason === MEMBERS_ONLY) return new Unknown(told, reason);
  // The JSON of a proxy may have other types.
  if (isTemporary(String(code), String(reason), headers.has("retry-after"))) {
    const unknown = new Unknown(told, reason);
    if (reason === "ALLOWANCE_SPENT") unknown.retryAtMs = Date.now() + 1_000 * (Number(headers.get("retry-after")) || 0);
    return unknown;
  }
  if (code === "NOT_FOUND") return new NotFound(told, reason);
  return Object.assign(new Refused(told, reason), { height: Number(error?.status?.height) || 0 });
}
