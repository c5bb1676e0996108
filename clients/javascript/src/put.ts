// Puts values under names. The state machine in the WebAssembly part decides everything, and this file performs its requests.

import { type Connection, consistency, latestValues, withQuery } from "./connection.js";
import { type Key, SignedEntry, type Submitted } from "./entry.js";
import { CairnError, checked, InvalidProof, NotFound, Refused, UNDECIDED, Unknown, Usage, undecided } from "./errors.js";
import { type Bytes, bytes, index, wellFormed } from "./given.js";
import { type Checkpoint, certified } from "./log.js";
import { type Judge, WRONG_ANSWER } from "./nodes.js";
import { isLostRace, type LatestValues, MapValue, PutCall, PutValues } from "./program.js";
import { behind, CHECKPOINT, type Dated } from "./recent.js";
import type { Written } from "./results.js";
import { findEntries, type Search } from "./rotation.js";

/** How long the nodes are asked for a version that a writer specifies, and that the first one lacks. */
const CATCH_UP_MS = 1_000;
/** The most entries of one request that are submitted at once. Only ledgers without transactions need several. */
const ENTRIES_IN_FLIGHT = 16;
const UTF8 = new TextEncoder();

export type Putting = {
  /**
   * If true, everybody can read the name and the value, permanently. If false, only the author, the author's approver,
   * auditors and node operators can read the value, and the value can be erased. Names can be guessed, so keep personal data
   * out of them.
   */
  public: boolean;
  /**
   * For compare-and-swap: the version that the value replaces, or 0 for a new name. The call fails if that is not the
   * latest version, even if the latest version has this value.
   */
  ifVersion?: number;
  /**
   * Identifies the request, and makes the call safe to repeat after `Unknown`, also from another process. If an earlier call
   * with this key has recorded the values, the repetition returns those versions. The same key with other values throws
   * `Refused` with the reason "IDEMPOTENCY_KEY_USED". Like a name, the key can be guessed.
   */
  idempotencyKey?: string;
  /**
   * Creates a name even if it looks like an existing name. By default, the call throws `Refused` with the reason
   * "NAME_CONFUSABLE".
   */
  allowConfusable?: boolean;
  /**
   * Creates a restricted name even if it contains an identity number, a mobile number or an email address. By default,
   * the call throws `Refused` with the reason "NAME_GUESSABLE".
   */
  allowGuessable?: boolean;
  /**
   * Writes a restricted value even if the ledger has no granters, and so can never erase it. By default, the call throws
   * `Refused` with the reason "LEDGER_CANNOT_ERASE".
   */
  allowUnerasable?: boolean;
};

/** One value of a list. */
export type Item = { name: string; value: string | Bytes; ifVersion?: number };

export type Deleting = Pick<Putting, "ifVersion" | "idempotencyKey"> & {
  /** Why the name is deleted, in at most 1,000 bytes. Whoever can read the deleted value can read the reason. */
  reason?: string;
};

/** The deletion of a name in a transaction. */
export type Deletion = { name: string; delete: true } & Omit<Deleting, "idempotencyKey">;

/** One write of a transaction. For a value, set `public` either here or in the options. */
export type TransactionWrite = (Item & { public?: boolean }) | Deletion;

/** Requires that `version` is the latest version of a name. Version 0 requires that the name was never written. */
export type Condition = { name: string; version: number };

/** `public` applies to the writes that do not set `public` themselves. */
export type TransactionOptions = Partial<Omit<Putting, "ifVersion">> & {
  /** The versions that other names must have, or else nothing is written. Requires edition 11. */
  require?: Condition[];
};

type Mode = "single" | "list" | "transaction" | "draft";

/** A request of the state machine. `isCurrent` asks for a response that is not stale, and for versions that are linearizable. */
type Request = { ticket: number; isCurrent: boolean } & (
  | { kind: "map"; namespace: string; key: string }
  | { kind: "versions"; nameHashes: string[]; atTreeSize: number | null }
  | { kind: "certificate" }
  | { kind: "search"; search: Search }
  | { kind: "entry"; entryId: string }
  | { kind: "submit"; entryIds: string[] }
);

/** What the ledger has decided about an entry: its leaf, or the block in which it lost a race. */
type Verdict = { leafIndex: number } | { height: number };

/** The result of a call that has succeeded. */
type Report = { written: Written[]; drafts: string[] };

/** How any other call has ended. Without `error`, the cause is the first request that failed. */
type Stopped = {
  error?: { class: "Refused" | "Unknown" | "Usage"; reason: string; message: string; names?: string[] };
  context?: string | null;
  /** Present if the outcome is unknown. */
  entryIds?: string[];
};

/** @internal */
export async function put(connection: Connection, item: Item, key: Key, options: TransactionOptions): Promise<Written> {
  const { written } = await run(connection, [item], key, options, "single");
  return written[0] as Written;
}

/** @internal */
export async function deleteName(connection: Connection, name: string, key: Key, options: Deleting): Promise<Written> {
  const { reason, ifVersion, idempotencyKey, ...unknown } = { ...options };
  none(unknown, "the options are reason, ifVersion and idempotencyKey");
  const { written } = await run(connection, [{ name, delete: true, reason, ifVersion }], key, { idempotencyKey }, "single");
  return written[0] as Written;
}

/** @internal */
export async function putMany(connection: Connection, items: Item[], key: Key, options: TransactionOptions): Promise<Written[]> {
  return (await run(connection, items, key, options, "list")).written;
}

/** @internal */
export async function transaction(connection: Connection, writes: TransactionWrite[], key: Key, options: TransactionOptions): Promise<Written[]> {
  return (await run(connection, writes, key, options, "transaction")).written;
}

/** @internal */
export async function draftTransaction(connection: Connection, writes: TransactionWrite[], key: Key, options: TransactionOptions): Promise<SignedEntry | null> {
  const [file] = (await run(connection, writes, key, options, "draft")).drafts;
  return file === undefined ? null : new SignedEntry(file);
}

async function run(connection: Connection, writes: TransactionWrite[], key: Key, options: TransactionOptions, mode: Mode): Promise<Report> {
  const call = createCall(connection, writes, key, options, mode);
  try {
    const report = await new Driver(connection, call).run();
    for (const { leaf_index } of report.written) connection.recent.cover(leaf_index);
    return report;
  } finally {
    call.free();
  }
}

function createCall({ known }: Connection, writes: TransactionWrite[], key: Key, options: TransactionOptions, mode: Mode): PutCall {
  const { public: areAllPublic, require: conditions = [], idempotencyKey, allowConfusable, allowGuessable, allowUnerasable, ...unknown } = { ...options };
  none(unknown, "the options are public, idempotencyKey, allowConfusable, allowGuessable, allowUnerasable, for a single put ifVersion, and for a transaction require");
  if (!Array.isArray(conditions)) throw new Usage("require must be an array, each element with name and version");
  if (conditions.length > 0 && (mode === "single" || mode === "list")) throw new Usage("only a transaction accepts require, so nothing was put");
  if (!Array.isArray(writes)) throw new Usage("the values must be an array, each with name and value");
  if (mode !== "list" && writes.length === 0) throw new Usage("a transaction needs at least one write");
  if (idempotencyKey !== undefined) wellFormed("idempotencyKey", idempotencyKey);
  const values = checked(Usage, () => new PutValues());
  try {
    for (const write of writes) {
      if (mode !== "list" && "delete" in write) addDeletion(values, write);
      else addValue(values, write as Item, areAllPublic, mode);
    }
    for (const { name, version, ...others } of conditions) {
      none(others, "a condition has name and version");
      values.addCondition(wellFormed("the name", name), index("the version of a condition", version));
    }
    const settings = JSON.stringify({ mode, idempotencyKey, allowConfusable, allowGuessable, allowUnerasable });
    const seed = crypto.getRandomValues(new Uint8Array(32));
    return checked(Usage, () => new PutCall(known, values, key.secret, settings, Date.now(), seed));
  } finally {
    values.free();
  }
}

function addValue(values: PutValues, { name, value, ifVersion, ...rest }: Item & { public?: boolean }, areAllPublic: boolean | undefined, mode: Mode): void {
  const { public: isPublic = areAllPublic, ...others } = rest;
  if (mode === "list") none(rest, "a value has name, value and ifVersion");
  none(others, "a write has name, value, ifVersion and public");
  // WebAssembly would read the text "false" as true, and publish the value.
  if (typeof isPublic !== "boolean") throw new Usage("specify who may read the value: { public: true } or { public: false }");
  const content = typeof value === "string" ? UTF8.encode(wellFormed("the value", value)) : bytes("the value", value);
  values.add(wellFormed("the name", name), content, isPublic, expectedVersion(ifVersion));
}

function addDeletion(values: PutValues, { name, delete: isDeletion, reason = "", ifVersion, ...others }: Deletion): void {
  if (isDeletion !== true) throw new Usage("delete must be true, or be omitted");
  none(others, "a deletion has name, delete, reason and ifVersion");
  values.addDeletion(wellFormed("the name", name), wellFormed("the reason", reason), expectedVersion(ifVersion));
}

function expectedVersion(ifVersion: number | undefined): number | undefined {
  return ifVersion === undefined ? undefined : index("ifVersion", ifVersion);
}

/** Performs the requests of one call. */
class Driver {
  /** The errors of the requests that have failed. */
  readonly #errors: unknown[] = [];
  /** Ends when the requests with several entries have ended. They take turns, which limits the calls in flight. */
  #lastBatch: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly connection: Connection,
    private readonly call: PutCall,
  ) {}

  async run(): Promise<Report> {
    const inProgress = new Set<Promise<void>>();
    for (;;) {
      for (let next = this.call.nextRequest(Date.now()); next !== undefined; next = this.call.nextRequest(Date.now())) {
        const request: Request = JSON.parse(next);
        const performed: Promise<void> = this.#perform(request)
          .catch((error: unknown) => {
            this.#errors.push(error);
            const isExpected = error instanceof CairnError;
            this.call.fail(request.ticket, isExpected && error.retryable, !isExpected || error.isOutcomeUnknown);
          })
          .finally(() => inProgress.delete(performed));
        inProgress.add(performed);
      }
      if (inProgress.size === 0) break;
      await Promise.race(inProgress);
    }
    const result: Report | Stopped = JSON.parse(this.call.finish());
    if ("written" in result) return result;
    throw this.#failure(result);
  }

  #failure({ error: given, context, entryIds }: Stopped): unknown {
    let [error] = this.#errors;
    if (given?.class === "Refused") error = Object.assign(new Refused(given.message, given.reason), { names: given.names ?? [] });
    if (given?.class === "Unknown") error = new Unknown(given.message, "", UNDECIDED);
    if (given?.class === "Usage") error = new Usage(given.message);
    if (!(error instanceof CairnError && entryIds)) return error;
    return undecided(error, entryIds, context ? `${context}: ${error.message}` : error.message);
  }

  async #perform(request: Request): Promise<void> {
    const { call, connection } = this;
    const { ticket } = request;
    switch (request.kind) {
      case "map":
        return call.receiveMapValue(ticket, this.#current(request, await this.#mapValue(ticket, request.namespace, request.key)));
      case "versions":
        return call.receiveVersions(ticket, this.#current(request, await this.#versions(request, request.nameHashes, request.atTreeSize)));
      case "certificate":
        await this.#checkpoint(ticket);
        return call.receiveCertificate(ticket);
      case "search": {
        const { treeSize } = await this.#checkpoint(ticket);
        return call.receiveSearch(ticket, await findEntries(connection, request.search, treeSize));
      }
      case "entry": {
        const { file } = await connection.receipt(request.entryId);
        return checked(InvalidProof, () => call.receiveEntry(ticket, file));
      }
      case "submit": {
        const entries = call.takeFiles().map((file, at) => ({ file, entryId: request.entryIds[at] as string }));
        return call.receiveVerdicts(ticket, JSON.stringify(await this.#submit(entries)));
      }
    }
  }

  /** Throws if the request needs the current state, and the response is stale. */
  #current<T extends Dated>({ isCurrent }: Request, response: T): T {
    return isCurrent ? this.connection.recent.current(response) : response;
  }

  async #mapValue(ticket: number, namespace: string, key: string): Promise<MapValue> {
    const { known, nodes, recent } = this.connection;
    const until = nodes.deadline();
    const path = withQuery(`/api/v1/map/${encodeURIComponent(namespace)}/${key}`, await consistency(this.connection, namespace === "kv", until));
    const judge: Judge<MapValue> = (response) => {
      const value = checked(InvalidProof, () => new MapValue(known, String(JSON.parse(response).receipt), namespace, key));
      known.noteEdition(value.edition);
      if (this.call.acceptsMapValue(ticket, value)) return value;
      value.free();
      throw behind();
    };
    try {
      return await recent.newest({ path }, judge, until);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      throw new Unknown(`no node proves the value or its absence: ${error.message}`, "", WRONG_ANSWER);
    }
  }

  #versions({ ticket, isCurrent }: Request, nameHashes: string[], atTreeSize: number | null): Promise<LatestValues> {
    const { call, connection } = this;
    // A linearizable read has every version that the writer can have read.
    const catchUpUntil = connection.known.hasLinearizableReads ? 0 : Date.now() + CATCH_UP_MS;
    const isRecent = (latest: LatestValues) => call.acceptsVersions(ticket, latest) && (Date.now() >= catchUpUntil || !call.lacksExpected(ticket, latest));
    return latestValues(connection, nameHashes, { local: !isCurrent, atTreeSize: atTreeSize ?? undefined, isRecent });
  }

  #checkpoint(ticket: number): Promise<Checkpoint> {
    const { known, nodes } = this.connection;
    const judge: Judge<Checkpoint> = async (response, more) => {
      const checkpoint = await certified(known)(response, more);
      if (!this.call.acceptsCheckpoint(ticket, known, response)) throw behind();
      return checkpoint;
    };
    return nodes.ask(CHECKPOINT, judge, nodes.deadline());
  }

  async #submit(entries: Submitted[]): Promise<Verdict[]> {
    if (entries.length === 1) return Promise.all(entries.map((entry) => this.#verdict(entry)));
    const batch = this.#lastBatch.then(() => this.#submitInTurns(entries));
    this.#lastBatch = batch;
    return batch;
  }

  /** Conflicts use up the author's quota, so this stops at the first one. */
  async #submitInTurns(entries: Submitted[]): Promise<Verdict[]> {
    const verdicts: Verdict[] = [];
    while (verdicts.length < entries.length && !verdicts.some((verdict) => "height" in verdict)) {
      const turn = entries.slice(verdicts.length, verdicts.length + ENTRIES_IN_FLIGHT).map((entry) => this.#verdict(entry));
      await Promise.allSettled(turn);
      verdicts.push(...(await Promise.all(turn)));
    }
    return verdicts;
  }

  async #verdict(entry: Submitted): Promise<Verdict> {
    const { nodes, submit } = this.connection;
    try {
      return { leafIndex: (await submit(entry, nodes.deadline())).leaf_index };
    } catch (error) {
      if (error instanceof Refused && isLostRace(error.reason)) return { height: error.height };
      throw error;
    }
  }
}

/** If a mistyped key were ignored, an old value could replace a newer one, or a restricted one could become public. */
function none(others: object, known: string): void {
  const [key] = Object.keys(others);
  if (key !== undefined) throw new Usage(`${key} is unknown, so nothing was put: ${known}`);
}
