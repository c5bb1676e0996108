// Puts values under names, and proves them, by the rules of the Rust client.

import { confusable, type Refusal } from "./confusable.js";
import { type Key, SignedEntry } from "./entry.js";
import { checked, InvalidProof, NotFound, Refused, Unknown, Usage } from "./errors.js";
import { type Bytes, bytes, id, index } from "./given.js";
import { type Listing, type ListOptions, list } from "./listing.js";
import type { Checkpoint } from "./log.js";
import { type Judge, type Nodes, type Question, WRONG_ANSWER } from "./nodes.js";
import { ownBodies, type Reading } from "./own.js";
import { checkAuthor, checkErasable, checkName, type Known, putFailure, WantedValue, withPages } from "./program.js";
import { NamedValue, type Proof, verify } from "./proof.js";

/** How often a node is asked for a version that another one has certified already. */
const POLL_MS = 50;
/** How long the nodes are asked for a version that a writer names, and that the first one lacks. */
const CATCH_UP_MS = 1_000;
/** So many values of a list are under way at once. */
const IN_FLIGHT = 16;
const CONFLICT = "VERSION_CONFLICT";
const CONFUSABLE = "NAME_CONFUSABLE";

export type Putting = {
  /**
   * True: everybody can read name and value, for ever. False: only auditors and the nodes' operators can read the value, and
   * it can be erased. Names can be guessed, so keep personal data out of them.
   */
  public: boolean;
  /** The version that the value replaces, or 0 for a new name. If that is not the latest version, the call fails, unless the latest version has this value. */
  ifVersion?: number;
  /** Creates a name even if it looks like an existing one. Otherwise that throws `Refused` with the reason "NAME_CONFUSABLE". */
  allowConfusable?: boolean;
  /** Puts a restricted value even if the ledger has no granters. Otherwise that throws `Refused` with the reason "LEDGER_CANNOT_ERASE". */
  allowUnerasable?: boolean;
};

/** One value of a list. */
export type Item = { name: string; value: string | Bytes; ifVersion?: number };

/** A certified version. */
export type Written = {
  version: number;
  entry_id: string;
  leaf_index: number;
  /** False if another call had put the same value. */
  is_new: boolean;
  /** Always false, because a put whose version has been replaced fails with "VERSION_CONFLICT". */
  is_replaced: boolean;
  /** Whether it is erased, so that nothing was put. Only `ifVersion` puts the value again. */
  is_erased: boolean;
};

/** What a read asks for. It waits for the version `least`, and for a certificate from `sinceMs` on. */
type Asked = Reading & { isHistory?: boolean; least?: number; sinceMs?: number; reads?: Reads };

/** What the ledger's library has decided about a value, and the version that has it. */
type Decision = { outcome: string; isWritten: boolean; refusal: string | null; version: number; isFinal: boolean; remark: string | null; written?: Written };

/** One value of a call. */
type Job = { author: string; name: string; wanted: WantedValue; ifVersion: number | undefined; beganMs: number; reads: Reads };

/** Reads of the ledger's state. Each call has a deadline of its own. */
type Reads = {
  /** The newest response that the judge accepts. */
  newest(question: Question, judge: Judge<NamedValue>, until: number): Promise<NamedValue>;
  /** Also learns the edition of the rules. */
  checkpoint(): Promise<Checkpoint>;
  value(namespace: string, key: string): Promise<Proof>;
};

/** What this needs of a connection. Its reads fail if the certificate is too old. @internal */
export type Connection = Reads & {
  chainId: string;
  known: Known;
  nodes: Nodes;
  /** The same reads without that limit. */
  anyAge: Reads;
  /** Throws if the proof is too old to say what holds now. */
  current(proof: NamedValue): NamedValue;
  submit(entry: SignedEntry, until: number): Promise<{ entry_id: string; leaf_index: number }>;
};

/** @internal */
export class Register {
  readonly #to: Connection;
  /** The size of a log that has all of this connection's versions. */
  #written = 0;

  constructor(to: Connection) {
    this.#to = to;
  }

  /** Under an id that is nobody's, every name would be proven absent. */
  async read(author: string, name: string, asked: Asked): Promise<NamedValue> {
    const given = id("the author's id", author);
    checked(Usage, () => checkName(wellFormed("the name", name)));
    const first = await this.#read(given, name, asked);
    const proof = first.facts["author_name"] === null ? await this.#read(await this.#idOf(given), name, asked) : first;
    checked(InvalidProof, () => checkAuthor(proof.authorRevoked, asked.allowRevoked === true));
    return proof;
  }

  async list(author: string, options: ListOptions): Promise<Listing> {
    const { prefix = "", ownKey, allowRevoked, ...others } = options;
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are prefix, ownKey and allowRevoked`);
    const own = await this.#idOf(id("the author's id", author));
    const until = this.#to.nodes.deadline();
    let checkpoint = await this.#to.checkpoint();
    // So that a writer lists what it has written.
    for (; checkpoint.size < this.#written; checkpoint = await this.#to.checkpoint()) {
      if (Date.now() >= until) throw await behind();
      await behind();
    }
    return list({ ...this.#to, checkpoint }, own, { prefix: wellFormed("the prefix", prefix), ownKey, allowRevoked });
  }

  /** The id of the author that has or had this key. An id is its author's first key. */
  async #idOf(key: string): Promise<string> {
    const { value } = await this.#to.value("author key", key);
    if (!value) throw new NotFound(`${key} is neither the id nor a key of an author`);
    return value.author;
  }

  /** Waits for an answer that has this connection's writes. */
  async #read(author: string, name: string, asked: Asked, until = this.#to.nodes.deadline()): Promise<NamedValue> {
    const { isHistory, ownKey, least = 0, sinceMs = 0, reads = this.#to } = asked;
    const path = `/api/v1/kv/${author}${isHistory ? "/versions" : ""}?name=${encodeURIComponent(name)}`;
    const written = this.#written;
    const judge: Judge<NamedValue> = async (answer, more) => {
      const proof = isHistory ? await this.#history(path, answer, more) : this.#verified(JSON.parse(answer).proof);
      if (proof.facts["author"] !== author || proof.facts["name"] !== name) throw new InvalidProof("the node proved another name");
      if (proof.version < least || proof.facts.certificate.tree_size < written || proof.latestAsOfMs < sinceMs) throw await behind();
      if (!ownKey) return proof;
      const withheld = ({ versions }: NamedValue) => versions.filter(({ state }) => state === "withheld").map(({ leaf_index }) => leaf_index);
      const own = this.#completed(proof, [], await ownBodies(this.#to.known, ownKey, withheld(proof), more));
      // Such a value was erased after its proof was made.
      if (withheld(own).length > 0) throw await behind();
      return own;
    };
    try {
      return await reads.newest({ path }, judge, until);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      throw new Unknown(`no node proves the value or its absence: ${error.message}`, "", WRONG_ANSWER);
    }
  }

  async #history(path: string, answer: string, more: (question: Question) => Promise<string>): Promise<NamedValue> {
    const first = this.#verified(JSON.parse(answer).proof);
    const pages: string[] = [];
    // The latest version is proven, and each page has to come nearer to the first, so this ends.
    for (let next = first.version - first.versions.length; next > 0; ) {
      const page = await more({ path: `${path}&from_version=${next}` });
      pages.push(page);
      next = Math.min(next - 1, JSON.parse(page).next_from_version);
    }
    const all = pages.length > 0 ? this.#completed(first, pages, "{}") : first;
    if (!all.facts["has_all_versions"]) throw new InvalidProof("the node left out the first versions");
    return all;
  }

  #completed({ file }: NamedValue, pages: string[], bodies: string): NamedValue {
    return this.#verified(checked(InvalidProof, () => withPages(file, this.#to.chainId, pages, bodies)));
  }

  #verified(file: unknown): NamedValue {
    const proof = verify(String(file), this.#to.chainId);
    if (!(proof instanceof NamedValue)) throw new InvalidProof("the node proved something else");
    return proof;
  }

  async put(items: Item[], key: Key, options: Omit<Putting, "ifVersion">): Promise<Written[]> {
    // WebAssembly would read the text "false" as true, and publish the value.
    if (typeof options?.public !== "boolean") throw new Usage("say who may read the value: { public: true } or { public: false }");
    const { public: _, allowConfusable, allowUnerasable, ...others } = options;
    none(others, "the options are public, allowConfusable, allowUnerasable, and for a single value ifVersion");
    if (!options.public && allowUnerasable !== true) checked(Usage, () => checkErasable(this.#to.known));
    if (!Array.isArray(items)) throw new Usage("the values must be an array, each with name and value");
    const values = items.map(({ name, value, ifVersion: given, ...others }) => {
      none(others, "a value has name, value and ifVersion");
      const content = typeof value === "string" ? new TextEncoder().encode(wellFormed("the value", value)) : bytes("the value", value);
      const ifVersion = given === undefined ? undefined : index("ifVersion", given);
      const wanted = checked(Usage, () => new WantedValue(wellFormed("the name", name), content, options.public, ifVersion, key.secret));
      return { name, wanted, ifVersion };
    });
    if (new Set(values.map(({ name }) => name)).size < values.length) throw new Usage("a name is in the list twice, so nothing was put");
    // The ledger rejects a put whose version is out of date, so a stale response cannot make it replace a newer value.
    const reads = values.every(({ ifVersion }) => ifVersion !== undefined) ? this.#to.anyAge : this.#to;
    const nowMs = Date.now();
    const checkpoint = await reads.checkpoint();
    // This machine's clock may be behind.
    const beganMs = Math.max(nowMs, checkpoint.latestAsOfMs + 1);
    const { value: signer } = await reads.value("author key", key.publicKey);
    if (!signer || signer.ended) throw new Refused(`the key ${key.publicKey} belongs to no author, or was replaced or revoked`, "SIGNER_UNKNOWN");

    const jobs = values.map((value): Job => ({ ...value, author: signer.author, beganMs, reads }));
    // A value that would disclose a restricted one stops all others, because the list probably has the wrong readers.
    const planned = await each(jobs, async (job) => this.#decide(job, await this.#latest(job), false));
    check(jobs, indexed(planned), "VALUE_RESTRICTED");
    if (allowConfusable !== true) {
      const names = {
        author: signer.author,
        all: jobs.map(({ name }) => name),
        newIndexes: planned.flatMap(({ outcome }, at) => (outcome === "new" ? [at] : [])),
        minTreeSize: Math.max(checkpoint.size, this.#written),
      };
      const advice = "; if that is intended, pass { allowConfusable: true }";
      check(jobs, await confusable(this.#to.nodes, this.#to.known, names), CONFUSABLE, advice);
    }
    const decisions = await each(jobs, (job, at) => this.#finish(job, planned[at] as Decision));
    check(jobs, indexed(decisions), CONFLICT);
    return decisions.map(({ written }) => written as Written);
  }

  async #latest({ author, name, ifVersion = 0, reads }: Job): Promise<NamedValue> {
    const latest = await this.#read(author, name, { reads });
    if (ifVersion <= latest.version) return latest;
    // A node that lacks the version which the writer has read may be behind.
    return this.#read(author, name, { least: ifVersion, reads }, Date.now() + CATCH_UP_MS).catch((error) => {
      if (error instanceof Unknown) return latest;
      throw error;
    });
  }

  async #decide({ author, wanted, beganMs, reads }: Job, latest: NamedValue, hasLost: boolean): Promise<Decision> {
    const key = wanted.earlierKey(author, latest.version);
    const earlier = key === undefined ? undefined : (await reads.value("kv", key)).value;
    if (earlier === null) throw await behind();
    const isNew = latest.latestAsOfMs >= beganMs;
    const decision: Decision = JSON.parse(checked(Usage, () => wanted.decide(this.#to.known, JSON.stringify(latest.facts), earlier?.commitment ?? "", isNew, hasLost)));
    // The ledger checks a write again, but nothing corrects a stale "unchanged" or conflict.
    if (!decision.isWritten) this.#to.current(latest);
    const { version, outcome } = decision;
    const { entry_id, leaf_index } = version === latest.version ? latest.facts : (earlier ?? {});
    return { ...decision, written: { version, entry_id, leaf_index, is_new: false, is_replaced: false, is_erased: outcome === "erased" } };
  }

  /** Submits the value if that is the decision, and decides again until the outcome is final. */
  async #finish(job: Job, planned: Decision): Promise<Decision> {
    const [{ author, name, wanted }, { known, nodes }] = [job, this.#to];
    const until = nodes.deadline();
    let [decision, lost] = [planned, 0];
    for (;;) {
      const { version } = decision;
      if (decision.isWritten) {
        const random = crypto.getRandomValues(new Uint8Array(16));
        const entry = new SignedEntry(checked(Usage, () => wanted.sign(known, author, version, random, Date.now())));
        try {
          const { entry_id, leaf_index } = await this.#to.submit(entry, until);
          this.#written = Math.max(this.#written, leaf_index + 1);
          return { ...decision, written: { version, entry_id, leaf_index, is_new: true, is_replaced: false, is_erased: false } };
        } catch (error) {
          if (!(error instanceof Refused && error.reason === CONFLICT)) throw error;
        }
        lost = version;
      } else if (decision.isFinal) return { ...decision, refusal: decision.refusal && CONFLICT };
      decision = await this.#decide(job, await this.#read(author, name, { least: lost, sinceMs: job.beganMs, reads: job.reads }, until), lost > 0);
    }
  }
}

/** The error for an answer that will soon be newer, after a pause. */
async function behind(): Promise<Unknown> {
  await new Promise((resume) => setTimeout(resume, POLL_MS));
  return new Unknown("the latest version is unknown, because the node has no newer certificate yet; call again", "", "OLD_ANSWER");
}

/** The results of `work` for all items, of which some are under way at once. The first error ends it. */
async function each<T, R>(items: T[], work: (item: T, at: number) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  const waiting = [...items.entries()].reverse();
  const worker = async () => {
    for (let next = waiting.pop(); next; next = waiting.pop()) {
      results[next[0]] = await work(next[1], next[0]).catch((error) => {
        waiting.length = 0;
        throw error;
      });
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
  return results;
}

function indexed(decisions: Decision[]): Refusal[] {
  return decisions.map(({ refusal, remark }, index) => ({ index, refusal, remark }));
}

/** Throws if values were refused for this reason. */
function check(jobs: Job[], refusals: Refusal[], reason: string, advice = ""): void {
  const refused = refusals.filter(({ refusal }) => refusal === reason);
  if (refused.length === 0) return;
  const remarks = refused.map(({ remark }) => remark ?? "");
  const error = new Refused(`${putFailure(reason, remarks, jobs.length)} (${reason})${advice}`, reason);
  error.names = refused.map(({ index }) => (jobs[index] as Job).name);
  throw error;
}

/** If a mistyped key were ignored, an old value could replace a newer one, or a restricted one could become public. */
function none(others: object, known: string): void {
  const [key] = Object.keys(others);
  if (key !== undefined) throw new Usage(`${key} is unknown, so nothing was put: ${known}`);
}

/** Half of a surrogate pair would be recorded as another character. */
function wellFormed(what: string, given: string): string {
  if (typeof given !== "string" || /\p{Surrogate}/u.test(given)) throw new Usage(`${what} must be a string of whole characters`);
  return given;
}
