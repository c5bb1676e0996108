// Records entries, and reads what is recorded.

import { authorEntries, type Period } from "./author-entries.js";
import { findAuthor } from "./authors.js";
import { type Connection, consistency, proveAll, satisfiesRead, withQuery } from "./connection.js";
import { type Fields, type Key, SignedEntry, type Submitted } from "./entry.js";
import { CairnError, checked, InvalidProof, NotFound, Refused, UNDECIDED, Unknown, Usage, undecided } from "./errors.js";
import { type Bytes, flag, id, index, text } from "./given.js";
import { type SignedDraft, sendDraft, signDraft, type WaitingDraft, waitingDrafts } from "./inbox.js";
import { type Past, Register } from "./kv.js";
import { Lifetime, SESSION_CLOSED, type Signal, untilClosed } from "./lifetime.js";
import { type Listing, type ListOptions, list, listPages, type Pages } from "./listing.js";
import { type Checkpoint, certified, page } from "./log.js";
import { type Judge, type More, Nodes, WRONG_ANSWER } from "./nodes.js";
import type { Reading } from "./own.js";
import { Known, type LogPage, loading, NextTrust, PageReader, type Wanted } from "./program.js";
import { type Facts, type NamedValue, type PastValue, type Proof, verify } from "./proof.js";
import { type Deleting, deleteName, draftTransaction, type Item, type Putting, put, putMany, type TransactionOptions, type TransactionWrite, transaction } from "./put.js";
import { behind, CHECKPOINT, isRenewed, Recent } from "./recent.js";
import type * as results from "./results.js";
import type { Written } from "./results.js";
import { checkEarlierKeys } from "./rotation.js";
import { completeTrust } from "./trust.js";
import { Turns } from "./turns.js";
import { getMany, type Values } from "./values.js";
import { type Change, type WatchOptions, watch } from "./watch.js";

/** How long a node waits for the certificate of an entry. */
const CERTIFIED_MS = 10_000;
/** How often the map is asked for an entry that another call has submitted. */
const KEY_POLL_MS = 50;
/** States of an entry that was submitted and not rejected. */
const SUBMITTED = ["pending", "committed", "certified"];
/** The default of `maxAgeMs`. A session that accepts older certificates is meant to read during an outage, so it reads locally. */
const MAX_AGE_MS = 30_000;
/** The namespaces of the map whose reads are linearizable. */
const REGISTERS = "kv";
const DOCUMENTS = "evidence";

export type Options = {
  /** The timeout of each call, including all retries. The default is 60 seconds, and Infinity means no limit. */
  timeoutMs?: number;
  /**
   * The maximum age of the certificate in a response about the current state: a value, a health code's status, a proof of
   * absence, or the end of the log. If the certificate is older, the call throws `Unknown` with the cause "OLD_ANSWER". The
   * default is 30 seconds, and Infinity accepts any age. The limit does not apply to receipts, recorded documents, trust
   * files, `record`, `submit` and puts with `ifVersion`.
   */
  maxAgeMs?: number;
  /**
   * Reads registers and documents from a node's own state. A local read works without a quorum, but can miss the latest
   * writes of other sessions. By default, from edition 11, these reads see every write that was certified before the read
   * began. A `maxAgeMs` above 30 seconds implies local reads.
   */
  local?: boolean;
  /** Closes the session when the signal is aborted, as `close` does. */
  signal?: Signal;
  /**
   * The endpoints of read replicas. The default is CAIRN_REPLICA. The library queries replicas first, and never sends them
   * the bodies of entries.
   */
  replicas?: string | string[];
};

export type Recording = {
  /** The keys of the other authors who approve the entry. */
  approvers?: Key[];
  /**
   * Whether anybody may read the body. By default, bodies that identify people, such as health codes, are restricted to
   * auditors and node operators, and all other bodies are public.
   */
  public?: boolean;
  /**
   * An identifier, such as a case number, that makes `record` safe to retry at any time. Every later call with the same
   * idempotency key and the same author key returns the first entry. If the fields differ, the later call throws `Refused`.
   */
  idempotencyKey?: string;
  /**
   * Permits a "body-erasure" of all register values, appeals or lists of orders up to a date. This library cannot check
   * whether such bodies are still in use, so by default the call throws `Refused` with the reason "BODIES_IN_USE".
   */
  eraseInUse?: boolean;
};

/** The status of an entry. */
export type Status = Omit<results.Status, "leaf_index" | "is_new"> & {
  /** The entry's index in the log. Absent if the entry was rejected. Until the entry is in a block, this and `height` are 0. */
  leaf_index?: number;
  /** Whether this call of `record` or `submit` recorded the entry. False if an earlier call recorded it. */
  is_new?: boolean;
};

/** The status of an entry whose receipt was verified. */
export type Certified = Status & { state: "certified"; leaf_index: number };

/** An entry of the log. The entry is proven, but `height` and `timestamp_ms` come from the node and are not proven. */
export type Recorded = results.LoggedEntry;

/** What the rules would decide about an entry. */
type DryRun = { reason: string; detail: string; awaited: string[] };

declare const process: { env?: Record<string, string | undefined> } | undefined;

function environment(variable: string): string | undefined {
  return typeof process === "undefined" ? undefined : process.env?.[variable];
}

/** What was given, or an environment variable of Node.js. */
function setting(what: string, given: string | undefined, variable: string): string {
  const value = given || environment(variable);
  if (!value) throw new Usage(`${what} is missing: pass it to connect, or set the environment variable ${variable}`);
  return value;
}

/** The error for an entry that may be recorded, although its submission has ended with `error`. */
function unknownOutcome(error: CairnError, entryId: string): Unknown {
  if (error instanceof Unknown) {
    return undecided(error, [entryId], error.message, error.cause === "DEADLINE_EXCEEDED" ? UNDECIDED : error.cause);
  }
  // A caller must not take the reason of the refusal for the outcome.
  const message = `entry ${entryId} was sent and may still be recorded, despite this: ${error.message}`;
  return undecided(error, [entryId], message, error.cause === SESSION_CLOSED ? SESSION_CLOSED : UNDECIDED);
}

/** Why the rules reject an entry. */
function rejection({ reason, detail }: { reason: string; detail: string }): string {
  return detail ? `${reason}: ${detail}` : reason;
}

/** The record of a document never changes, so only its absence can become false. */
function isRecordedDocument(proof: Proof): boolean {
  return proof.facts["namespace"] === DOCUMENTS && proof.value !== null;
}

/**
 * Connects to a ledger.
 *
 * `nodes` lists endpoints, such as "notary.example:7401" or "https://notary.example". An address without a scheme uses TLS
 * unless it is a loopback address, so write "http://" for a node without TLS. `chainId` is the ledger's id, which must come
 * from a source that you trust. The defaults are the environment variables CAIRN_NODE (comma-separated) and CAIRN_CHAIN_ID.
 */
export async function connect(
  nodes?: string | string[],
  chainId?: string,
  { timeoutMs = 60_000, maxAgeMs = MAX_AGE_MS, local, signal, replicas = environment("CAIRN_REPLICA") ?? [] }: Options = {},
): Promise<Ledger> {
  const named = Array.isArray(nodes) ? nodes : setting("the address of a node", nodes, "CAIRN_NODE").split(",");
  const pinned = id("the chain id", setting("the chain id", chainId, "CAIRN_CHAIN_ID"));
  const isLocal = flag("local", local) || maxAgeMs > MAX_AGE_MS;
  const lifetime = new Lifetime(Lifetime.fromSignal(signal));
  try {
    const asked = new Nodes(
      named.map((node) => node.trim()),
      timeoutMs,
      (Array.isArray(replicas) ? replicas : replicas.split(",")).map((replica) => replica.trim()).filter(Boolean),
      lifetime,
    );
    const known = await readGenesis(asked, pinned);
    const recent = new Recent(asked, certified(known), maxAgeMs);
    return new Ledger(asked, recent, known, pinned, isLocal);
  } catch (error) {
    // The signal may live much longer.
    lifetime.close();
    throw error;
  }
}

async function readGenesis(asked: Nodes, pinned: string): Promise<Known> {
  const genesis: Judge<Known> = (answer) => checked(InvalidProof, () => new Known(answer, pinned));
  await loading;
  const known = await asked.ask({ path: "/api/v1/genesis" }, genesis, asked.deadline()).catch((error: unknown) => {
    // Callers would take it for the answer to their own question.
    throw error instanceof NotFound ? new Unknown(`no node has a genesis: ${error.message}`, "", WRONG_ANSWER) : error;
  });
  // `sign` asks no node, and needs the edition for the defaults of a lottery.
  if (!known.hasEdition) await asked.askAll(CHECKPOINT, certified(known), asked.deadline(), () => true);
  return known;
}

/** A connection to the nodes of one ledger. */
export class Ledger {
  readonly #nodes: Nodes;
  readonly #recent: Recent<Checkpoint>;
  readonly #known: Known;
  readonly #connection: Connection;
  readonly #register: Register;
  readonly #turns = new Turns();

  /** @internal */
  constructor(
    nodes: Nodes,
    recent: Recent<Checkpoint>,
    known: Known,
    readonly chainId: string,
    local: boolean,
  ) {
    this.#nodes = nodes;
    this.#recent = recent;
    this.#known = known;
    this.#connection = {
      chainId,
      known,
      nodes,
      recent,
      local,
      value: (namespace, key, minTreeSize) => this.#value(namespace, key, nodes.deadline(), minTreeSize),
      receipt: (entryId) => this.#receipt(entryId, nodes.deadline()),
      submit: (entry, until) => this.#submit(entry, until),
      check: (entry) => this.#check(entry, nodes.deadline()),
      status: (entryId) => this.#status(entryId, nodes.deadline()),
      authorIds: new Map(),
    };
    this.#register = new Register(this.#connection);
  }

  /** The ledger's name. */
  get name(): string {
    return this.#known.name;
  }

  /** The node that currently receives the requests. */
  get node(): string {
    return this.#nodes.node;
  }

  /**
   * Closes the session. Its watches end, and its other calls throw a `CairnError` with the cause "SESSION_CLOSED". If a write
   * has sent its entry, its outcome is unknown.
   */
  close(): void {
    this.#nodes.lifetime.close();
  }

  /** Runs a watch on a copy of this session, whose requests end when the watch is closed. */
  #untilClosed<T>(signal: Signal | undefined, open: (ledger: Ledger) => AsyncIterable<T>): AsyncGenerator<T> {
    return untilClosed(this.#nodes.lifetime, signal, (lifetime) => {
      const nodes = this.#nodes.within(lifetime);
      return open(new Ledger(nodes, this.#recent.within(nodes), this.#known, this.chainId, true));
    });
  }

  /**
   * Signs an entry, submits it, and waits until it is certified.
   *
   * `kind` and `fields` are the same as in `cairn entry new`. For "lottery-open", the fields may also be the keys of a
   * rules file. With an `idempotencyKey`, a retry never records a second entry. Without an idempotency key, the library
   * detects only identical calls within five minutes.
   */
  async record(kind: string, fields: Fields, key: Key, options: Recording = {}): Promise<Certified> {
    const until = this.#nodes.deadline();
    const { idempotencyKey } = options;
    if (idempotencyKey !== undefined && typeof idempotencyKey !== "string") {
      throw new Usage("idempotencyKey must be a string, or be omitted");
    }
    const want = this.#wanting(kind, fields, key, options);
    if (idempotencyKey !== undefined) {
      return this.#recordOnce(want, key, idempotencyKey, until).catch((error: unknown) => {
        // The call cannot know what an earlier call with this key has recorded.
        throw error instanceof Unknown && error.reason !== "ALLOWANCE_SPENT" ? undecided(error, []) : error;
      });
    }
    await this.#recent.settle(until);
    const wanted = want();
    const earlier = await this.#notRejected(wanted, 0, until);
    const { entry, isSubmitted } = earlier.isSubmitted ? earlier : await this.#notRejected(wanted, 1, until);
    const isNew = !isSubmitted && (await this.#checkNew(entry, until));
    return { ...(await this.#submit(entry, until)), is_new: isNew };
  }

  async #recordOnce(want: () => Wanted, author: Key, key: string, until: number): Promise<Certified> {
    // The ledger may have changed its edition since.
    await this.#recent.checkpoint(until);
    const wanted = want();
    const place = checked(Usage, () => this.#known.placeOfKey(wanted, key));
    let earlier = await this.#recordedWith(place, wanted, until);
    if (earlier) return earlier;
    await checkEarlierKeys(this.#connection, wanted, author);
    try {
      const [random = 0] = crypto.getRandomValues(new Uint32Array(1));
      const entry = new SignedEntry(this.#known.signWithKey(wanted, key, random));
      await this.#check(entry, until);
      return { ...(await this.#submit(entry, until)), is_new: true };
    } catch (error) {
      if (!(error instanceof Refused && error.reason === "IDEMPOTENCY_KEY_USED")) throw error;
    }
    // Another call was faster, and its entry may not be certified yet.
    for (; Date.now() < until; await this.#nodes.lifetime.sleep(KEY_POLL_MS)) {
      earlier = await this.#recordedWith(place, wanted, until);
      if (earlier) return earlier;
    }
    throw new Unknown("the entry with this idempotency key is not certified yet; call again", "", UNDECIDED);
  }

  /** The entry that is proven to have used an idempotency key. */
  async #recordedWith(place: string, wanted: Wanted, until: number): Promise<Certified | undefined> {
    // The ledger rejects a second use of the key, so a stale response does no harm.
    const { value: entryId } = await this.#value("idempotency key", place, until);
    if (!entryId) return undefined;
    const { file, facts } = await this.#receipt(entryId, until);
    checked(InvalidProof, () => this.#known.checkRepeated(wanted, file));
    const status = await this.#status(entryId, until);
    return { ...status, state: "certified", leaf_index: facts["leaf_index"], is_new: false };
  }

  /** The first such entry that was not rejected: what was rejected can only be said again by another entry. */
  async #notRejected(wanted: Wanted, step: 0 | 1, until: number) {
    for (let attempt = 0; ; attempt++) {
      const entry = new SignedEntry(this.#known.signAgain(wanted, step, attempt));
      const { state } = await this.#status(entry.entryId, until);
      if (state !== "rejected") return { entry, isSubmitted: SUBMITTED.includes(state) };
    }
  }

  /** Checks an entry that was not submitted before, as far as is known. Returns whether that is still so. */
  async #checkNew(entry: SignedEntry, until: number): Promise<boolean> {
    try {
      await this.#check(entry, until);
      return true;
    } catch (error) {
      // If an equal call submitted it since, the rules compare it with itself.
      if (!(error instanceof Refused)) throw error;
      const { state } = await this.#status(entry.entryId, until);
      if (!SUBMITTED.includes(state)) throw error;
      return false;
    }
  }

  /** Signs an entry as the author, without submitting it. Each call creates a different entry. */
  sign(kind: string, fields: Fields, key: Key, options: Recording = {}): SignedEntry {
    if (options.idempotencyKey !== undefined) throw new Usage("only record accepts an idempotencyKey: a signed entry needs none");
    const random = crypto.getRandomValues(new Uint8Array(16));
    return new SignedEntry(this.#known.sign(this.#wanting(kind, fields, key, options)(), random));
  }

  /** Takes the arguments at once, because the caller may change them while a node is asked. */
  #wanting(kind: string, fields: Fields, key: Key, options: Recording): () => Wanted {
    const approvers = (options.approvers ?? []).flatMap((approver) => [...approver.secret]);
    const isPublic = options.public;
    // WebAssembly would read the text "false" as true, and publish the body.
    if (typeof (isPublic ?? false) !== "boolean") throw new Usage("public must be true or false, or be omitted");
    const json = checked(Usage, () => JSON.stringify(fields));
    const want = () => this.#known.want(kind, json, isPublic, Date.now(), key.secret, Uint8Array.from(approvers));
    const erasesInUse = options.eraseInUse === true;
    return () => {
      const wanted = checked(Usage, want);
      if (!erasesInUse && this.#known.mayEraseInUse(wanted)) {
        const risk = "this erasure may cover latest values, undecided appeals or orders in force, which this library cannot check";
        throw new Refused(`${risk}; draft it with the CLI, or pass { eraseInUse: true }`, "BODIES_IN_USE");
      }
      return wanted;
    };
  }

  /**
   * Performs a dry run, and returns a description of each approval that the entry still needs. Throws `Refused` if the
   * rules would reject the entry for another reason.
   */
  async check(entry: SignedEntry): Promise<string[]> {
    const until = this.#nodes.deadline();
    await this.#recent.settle(until);
    return this.#check(entry, until);
  }

  /** The answer of two nodes. If no two agree, the mildest one counts, and the ledger decides. */
  async #check(entry: Submitted, until: number): Promise<string[]> {
    const question = { path: "/api/v1/entries/check", body: entry.file };
    const judge: Judge<DryRun> = (text) => {
      const { reason = "", detail = "", awaited } = JSON.parse(text);
      return { reason, detail, awaited: [...awaited] };
    };
    const key = ({ reason, awaited }: DryRun) => JSON.stringify([reason, awaited]);
    const answers = (await this.#recent.opinions(question, judge, until, key)).map(({ value }) => value);
    const severity = ({ reason, awaited }: DryRun) => (reason ? Number.MAX_SAFE_INTEGER : awaited.length);
    if (new Set(answers.map(key)).size === answers.length) answers.sort((one, other) => severity(one) - severity(other));
    const answer = answers[0] as DryRun;
    if (!answer.reason) return answer.awaited;
    // The same entry can succeed in the next hour.
    if (answer.reason === "ALLOWANCE_SPENT") throw new Unknown(`the entry was not submitted: ${rejection(answer)}`, answer.reason);
    throw new Refused(`the rules would reject this entry, so it was not submitted: ${rejection(answer)}`, answer.reason);
  }

  /** Submits a signed entry, and waits until it is certified. A retry is safe, because an entry is recorded only once. */
  async submit(entry: SignedEntry): Promise<Certified> {
    const until = this.#nodes.deadline();
    await this.#recent.settle(until);
    const { state } = await this.#status(entry.entryId, until);
    return { ...(await this.#submit(entry, until)), is_new: !SUBMITTED.includes(state) };
  }

  async #submit(entry: Submitted, until: number): Promise<Certified> {
    let mayBeRecorded = false;
    const onDelivery = () => {
      mayBeRecorded = true;
    };
    const question = { path: "/api/v1/entries?wait_for=certified", body: entry.file, waitsMs: CERTIFIED_MS, onDelivery };
    const id = entry.entryId;
    const judge: Judge<Certified> = async (answer, more) => {
      const status = await this.#provesStatus(id)(answer, more);
      if (status.state === "certified") return status as Certified;
      throw new Unknown(`entry ${id} was submitted and is ${status.state}`, "", UNDECIDED);
    };
    try {
      return await this.#nodes.ask(question, judge, until);
    } catch (error) {
      // A rejection in a block is the outcome of every attempt.
      if (!(error instanceof CairnError) || (error instanceof Refused && error.height > 0)) throw error;
      if (error.reason === "SIGNER_UNKNOWN") {
        // Nodes of release 0.2.0 refuse a recorded entry once a key that signed it has been replaced.
        const status = await this.#status(id, until).catch(() => undefined);
        if (status?.state === "certified") return status as Certified;
        mayBeRecorded ||= status === undefined || status.state === "committed";
      }
      throw mayBeRecorded ? unknownOutcome(error, id) : error;
    }
  }

  /**
   * Sends a draft through the inbox to the authors who must sign it. `key` is that of one of its signers. Throws `Refused` if
   * the draft is withdrawn or outdated, or if the rules would reject it. The node must use TLS, or run on this host.
   */
  sendDraft(entry: SignedEntry, key: Key): Promise<void> {
    return sendDraft(this.#connection, entry, key);
  }

  /**
   * Returns the drafts that the author with this key has sent or received, oldest first. Omits the drafts that are withdrawn,
   * expired or submitted, and those that the rules would reject. The node must use TLS, or run on this host.
   */
  inbox(key: Key): Promise<WaitingDraft[]> {
    return waitingDrafts(this.#connection, key);
  }

  /**
   * Approves a draft. If no other approval is missing, records the entry and waits until it is certified. Otherwise sends the
   * approval to the other signers through the inbox. Review `entry.fields` first. Fails as `sendDraft` does.
   */
  signDraft(entry: SignedEntry, key: Key): Promise<SignedDraft> {
    return signDraft(this.#connection, entry, key);
  }

  /** Returns the status of an entry. The library verifies the state "certified", and queries a second node for other states. */
  async status(entryId: string): Promise<Status> {
    const [asked, until] = [id("the entry's id", entryId), this.#nodes.deadline()];
    const newest = await this.#recent.settle(until);
    const status = await this.#status(asked, until);
    if (status.state === "unknown") this.#recent.current(newest, `entry ${asked} may be recorded by now`);
    return status;
  }

  async #status(id: string, until: number): Promise<Status> {
    const question = { path: `/api/v1/entries/${id}/status` };
    const key = ({ state, height, reason }: Status) => `${state} ${height} ${reason}`;
    const all = (await this.#recent.opinions(question, this.#provesStatus(id), until, key)).map(({ value }) => value);
    const known = all.filter(({ state }) => state !== "unknown");
    const isConfirmed = (status: Status) => all.filter((other) => key(other) === key(status)).length >= Math.min(2, all.length);
    const [first] = all as [Status];
    if (known.length === 0) return first;
    // Only the node that got an entry knows that it is pending, so one claim is enough for that.
    const pending: Status = { ...first, state: "pending", height: 0, leaf_index: 0, reason: "", detail: "" };
    return known.find(({ state }) => state === "certified") ?? known.find(isConfirmed) ?? pending;
  }

  /** Reads the status of an entry. A node that calls it certified has to prove that. */
  #provesStatus(id: string): (answer: string, more: More) => Promise<Status> {
    return async (answer, more) => {
      const { status } = JSON.parse(answer);
      if (status.entry_id !== id) throw new InvalidProof("the node responded about another entry");
      if (status.state !== "certified") return status;
      const receipt = await more({ path: `/api/v1/entries/${id}/receipt`, prefersFile: true }).catch((error) => {
        if (error instanceof Unknown) throw error;
        throw new Unknown(`it reports that entry ${id} is certified, but does not prove it`, "", WRONG_ANSWER);
      });
      const file = receipt.trimStart().startsWith("{") ? String(JSON.parse(receipt).receipt) : receipt;
      const leafIndex = checked(InvalidProof, () => this.#known.leafOf(file, id));
      this.#recent.cover(leafIndex);
      return { ...status, leaf_index: leafIndex };
    };
  }

  /** Returns the proof that an entry is recorded. `entry` is an entry id or a leaf index. */
  async receipt(entry: string | number): Promise<Proof> {
    const asked = typeof entry === "number" ? index("the leaf index", entry) : id("the entry's id", entry);
    return this.#receipt(asked, this.#nodes.deadline());
  }

  #receipt(asked: string | number, until: number): Promise<Proof> {
    const isAsked = (facts: Facts) => [facts["entry_id"], facts["leaf_index"]].includes(asked);
    const question = { path: `/api/v1/entries/${asked}/receipt`, mayBeAbsent: true };
    return this.#recent.lasting(question, this.#proves("receipt", isAsked), until);
  }

  /**
   * Writes a value to a name in the author's register (key-value store), and waits until the write is certified.
   *
   * With `ifVersion`, the call succeeds only if it writes the next version itself. Without `ifVersion`, nothing is recorded
   * if the latest version already has this value. Confirming that takes up to 3 s.
   *
   * Throws `Refused` with the reason "VERSION_CONFLICT" if `ifVersion` is not the latest version, or if another writer took
   * the next version first. The reason is "VALUE_RESTRICTED" if a public value would replace a restricted value and there
   * is no `ifVersion`.
   */
  put(name: string, value: string | Bytes, key: Key, options: Putting): Promise<Written> {
    const { ifVersion, ...others } = { ...options };
    return put(this.#connection, { name, value, ifVersion }, key, others);
  }

  /**
   * Deletes a name, and waits until the deletion is certified. Requires edition 11. A deletion is the next version of the name,
   * and erases nothing. Without `ifVersion`, nothing is recorded if the name is deleted already.
   *
   * Throws `Refused` with the reason "NAME_ABSENT" if the name was never written, and with "VERSION_CONFLICT" as `put` does.
   */
  delete(name: string, key: Key, options: Deleting = {}): Promise<Written> {
    return deleteName(this.#connection, name, key, options);
  }

  /**
   * Like `put`, but for many names. The call is not atomic. If some names conflict, the other values are still recorded,
   * and the error's `names` lists the names that were not written. A name that already has its value gets no new version,
   * even with `ifVersion`. An outdated `ifVersion` is a conflict, even if the value is equal. A deleted name comes back
   * only with `ifVersion`.
   */
  putMany(values: Item[], key: Key, options: Omit<Putting, "ifVersion">): Promise<Written[]> {
    return putMany(this.#connection, values, key, options);
  }

  /**
   * Writes up to 1,000 names atomically, in one entry. Requires edition 10. From edition 11, a write can delete its name, and
   * `require` lists the versions that other names must have. These conditions count towards the 1,000.
   *
   * Throws `Refused` with the reason "VERSION_CONFLICT" if an `ifVersion` or a required version is not the latest version, or
   * if another writer took the next version first. The error's `names` lists the conflicting names. Pass an `idempotencyKey`
   * to make the call safe to repeat after `Unknown`.
   */
  transaction(writes: TransactionWrite[], key: Key, options: TransactionOptions = {}): Promise<Written[]> {
    return transaction(this.#connection, writes, key, options);
  }

  /**
   * Like `transaction`, but returns the signed entry without submitting it. Use this if the author has an approver. Pass
   * the entry to `sendDraft`, or hand its file to the approver. Returns null if the transaction needs no entry.
   */
  draftTransaction(writes: TransactionWrite[], key: Key, options: TransactionOptions = {}): Promise<SignedEntry | null> {
    return draftTransaction(this.#connection, writes, key, options);
  }

  /**
   * Returns the proof of the latest version of a name, or the proof that the name has no value. `author` is an author's id,
   * or any of the author's keys.
   */
  get(author: string, name: string, options?: Reading & { at?: undefined; version?: undefined }): Promise<NamedValue>;
  /**
   * Returns the proof of the version that a name had at a past time, or of the version with this number. If the time falls
   * between the proven bounds of a change, the state is "uncertain". For a time within the last seconds, the call waits until the
   * members have renewed the certificate. Throws `NotFound` if the name has no version with the number.
   */
  get(author: string, name: string, options: Reading & Past): Promise<PastValue>;
  get(author: string, name: string, options: Reading & Partial<Past> = {}): Promise<NamedValue | PastValue> {
    const given = { ...options };
    const isLatest = given.at === undefined && given.version === undefined;
    return isLatest ? this.#register.latest(author, name, given) : this.#register.past(author, name, given);
  }

  /** Returns the latest versions of 1 to 1,000 names under one certificate, so the result never has a part of a transaction. */
  getMany(author: string, names: string[], options: Reading = {}): Promise<Values> {
    return getMany(this.#connection, author, names, options);
  }

  /** Like `get`, but also returns all earlier `versions`, with a proof that no version is missing. */
  history(author: string, name: string, options: Reading = {}): Promise<NamedValue> {
    return this.#register.history(author, name, { ...options });
  }

  /** Lists the latest values in an author's register. The listing's `rests_on` gives the evidence that no name is missing. */
  listValues(author: string, options: ListOptions = {}): Promise<Listing> {
    return list(this.#connection, author, options);
  }

  /** Like `listValues`, but yields the values in pages, and keeps none of them. Only the end shows that no name is missing. */
  listPages(author: string, options: ListOptions = {}): Pages {
    return listPages(this.#connection, author, options);
  }

  /**
   * Makes later reads of this session cover the entry at this leaf, which another process has written. Waits until a node has
   * the certificate. If none has it in time, throws `Unknown` with the cause "SIZE_NOT_REACHED", and the session is unchanged.
   */
  async cover(leafIndex: number): Promise<void> {
    index("the leaf index", leafIndex);
    const judge: Judge<void> = async (answer, more) => {
      if ((await certified(this.#known)(answer, more)).treeSize > leafIndex) return;
      throw new Unknown(`its certificate does not cover leaf ${leafIndex}`, "", "SIZE_NOT_REACHED");
    };
    await this.#nodes.ask(CHECKPOINT, judge, this.#nodes.deadline());
    this.#recent.cover(leafIndex);
  }

  /**
   * Returns the id of the author with this registered name. Case, blanks and marks make no difference, and revoked authors
   * count too. Throws `NotFound` if there is none. If several authors have the name, throws a `CairnError` with the cause
   * "AUTHOR_AMBIGUOUS", whose message lists their ids.
   */
  findAuthor(name: string): Promise<string> {
    return findAuthor(this.#connection, name);
  }

  /**
   * Returns the proof that `facts.entries` has all accepted entries that an author has signed or approved in a period. Requires
   * edition 11, and covers only the time from that edition on.
   */
  authorEntries(author: string, period: Period = {}): Promise<Proof> {
    return authorEntries(this.#connection, author, period);
  }

  /**
   * Yields each verified change of an author's register in log order, indefinitely. A transaction is one change.
   *
   * Throws `Unknown` if no node has a recent certificate. In that case, call `watch` again with the `cursor` of the last
   * change that you applied.
   *
   * The iteration ends when `signal` is aborted, when `return` is called, or when the session is closed.
   */
  watch(author: string, options: WatchOptions = {}): AsyncGenerator<Change> {
    const { signal, ...others } = options;
    return this.#untilClosed(signal, (ledger) => watch(ledger.#connection, this.#turns, author, others));
  }

  /**
   * Returns the proof of a health code's `effectiveStatus`. The proof's `value` is the stored record, or null if the code
   * was never issued.
   */
  async code(code: string): Promise<Proof> {
    return this.value("code", id("the code", code));
  }

  /** Returns the proof of a lottery's state, or the proof that there is no such lottery. */
  async lottery(lotteryId: string): Promise<Proof> {
    return this.value("lottery", id("the lottery's id", lotteryId));
  }

  /** Returns the proof that a document is recorded, or that it is not. `hashDocument` computes the hash. */
  async document(hash: string): Promise<Proof> {
    return this.value("evidence", id("the document's hash", hash));
  }

  /**
   * Returns the proof of a value in the ledger's map, or the proof that the key has no value. Pass the key as hex digits.
   * docs/spec/formats.md lists the namespaces.
   */
  async value(namespace: string, key: string): Promise<Proof> {
    const proof = await this.#value(namespace, key, this.#nodes.deadline(), 0, this.#connection.local);
    return isRecordedDocument(proof) ? proof : this.#recent.current(proof);
  }

  /** The newest proof of a value, of any age. `local` matters only for registers and documents. */
  async #value(namespace: string, key: string, until: number, minTreeSize = 0, local = true): Promise<Proof> {
    const digits = key.toLowerCase();
    if (!/^([0-9a-f]{2})*$/.test(digits)) throw new Usage("the key must be hex digits, two for each byte");
    const canBeLinearizable = [REGISTERS, DOCUMENTS].includes(namespace);
    const fields = await consistency(this.#connection, canBeLinearizable && local, until);
    const path = withQuery(`/api/v1/map/${encodeURIComponent(namespace)}/${digits}`, fields);
    const isAsked = (facts: Facts) => facts["namespace"] === namespace && facts["key"] === digits;
    const judge: Judge<Proof> = (answer) => {
      const proof = this.#proves("receipt", isAsked)(answer);
      if (proof.treeSize < minTreeSize) throw behind();
      if (!canBeLinearizable || isRecordedDocument(proof)) return proof;
      if (!satisfiesRead(this.#known, local, this.#known.editionOf(proof.file))) throw behind();
      return proof;
    };
    try {
      return await this.#recent.newest({ path }, judge, until);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      // Of a key without a value, an honest node proves that.
      throw new Unknown(`no node proves the value or its absence: ${error.message}`, "", WRONG_ANSWER);
    }
  }

  /** Returns the proof of the result of one row in a lottery. Serials start at 0. */
  async applicant(lotteryId: string, serial: number): Promise<Proof> {
    const until = this.#nodes.deadline();
    const lottery = id("the lottery's id", lotteryId);
    const isAsked = (facts: Facts) => facts["lottery_id"] === lottery && facts["serial"] === serial;
    const path = `/api/v1/lotteries/${lottery}/applicants/${index("the serial", serial)}`;
    try {
      return this.#recent.current(await this.#recent.newest({ path, mayBeAbsent: true }, this.#proves("proof", isAsked), until));
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      // A node that finds nothing proves nothing.
      const { value } = this.#recent.current(await this.#value("lottery", lottery, until));
      if (value && serial < value.rows) throw new Unknown(`${error.message}, although the lottery has this row`);
      throw error;
    }
  }

  #proves(field: string, isAsked: (facts: Facts) => boolean): (answer: string) => Proof {
    return (answer) => {
      const proof = verify(String(JSON.parse(answer)[field]), this.chainId, undefined, Date.now());
      if (!isAsked(proof.facts)) throw new InvalidProof("the node proved something else");
      return proof;
    };
  }

  /**
   * Returns a trust file, with which a `Gate` verifies passes for the specified number of days. The file contains the
   * ledger's members, rejections and recognitions.
   *
   * `previous` is the gate's current trust file. The library prints a warning about anything that the previous file
   * contains and the new file lacks. If the members have rolled back the history in the previous file, the call throws
   * `InvalidProof` with the reason "FORK". In that case, keep the previous file as evidence, and call again without it.
   */
  async trustFile(days = 30, { previous }: { previous?: string | Bytes } = {}): Promise<string> {
    const present = previous === undefined ? undefined : text("the trust file", previous);
    // Gates need their file during an outage, too.
    const newest = await this.#recent.checkpoint(this.#nodes.deadline());
    if (!isRenewed(newest)) console.warn(`cairn: this trust file is as of ${new Date(newest.latestAsOfMs).toISOString()}, because no node has a recent certificate`);
    const next = checked(Usage, () => new NextTrust(this.#known, newest.answer, index("days", days), present));
    return completeTrust(next, this.#nodes, (namespace, key) => this.#value(namespace, key, this.#nodes.deadline()));
  }

  /** Returns the number of recorded entries. To follow only new entries, pass this number as `startLeaf`. */
  async size(): Promise<number> {
    return this.#recent.current(await this.#recent.checkpoint(this.#nodes.deadline())).treeSize;
  }

  /**
   * Yields verified entries, from `startLeaf` to the newest entry. If no node has a recent certificate, newer entries may
   * exist, so the iterator throws `Unknown` after the last entry.
   */
  async *entries(startLeaf = 0): AsyncGenerator<Recorded> {
    const reader = new PageReader();
    try {
      yield* this.#entries(reader, index("the leaf index", startLeaf));
    } finally {
      reader.free();
    }
  }

  async *#entries(reader: PageReader, startLeaf: number): AsyncGenerator<Recorded> {
    for (let start = startLeaf, size = 0; ; ) {
      const verified = await page(this.#nodes, this.#known, start, start < size);
      if (verified) {
        const entries = await this.#shown(reader, verified).finally(() => verified.free());
        yield* entries;
        start += entries.length;
      } else {
        // Only a recent certificate shows that the log ends here.
        size = await this.size();
        if (size <= start) return;
      }
    }
  }

  /** Adds what the map proves: the authors' ids, and what is erased. */
  async #shown(reader: PageReader, verified: LogPage): Promise<Recorded[]> {
    for (;;) {
      const { entries, keys } = JSON.parse(reader.show(verified));
      if (entries) return entries;
      await proveAll(this.#connection, keys, verified.treeSize, (file) => reader.addProof(this.#known, file));
    }
  }

  /**
   * Like `entries`, but then waits for new entries. Throws `Unknown` if no node responds in time, or if no node has a
   * recent certificate. To resume later, store the `leaf_index` of the last entry, and start at the next leaf.
   *
   * The iteration ends when `signal` is aborted, when `return` is called, or when the session is closed.
   */
  follow(startLeaf = 0, pauseMs = 1_000, { signal }: { signal?: Signal } = {}): AsyncGenerator<Recorded> {
    return this.#untilClosed(signal, (ledger) => ledger.#follow(startLeaf, pauseMs));
  }

  async *#follow(startLeaf: number, pauseMs: number): AsyncGenerator<Recorded> {
    const reader = new PageReader();
    try {
      for (let start = index("the leaf index", startLeaf); ; await this.#nodes.lifetime.sleep(pauseMs)) {
        for await (const entry of this.#entries(reader, start)) {
          start = entry.leaf_index + 1;
          yield entry;
        }
      }
    } finally {
      reader.free();
    }
  }
}
