// Puts values under names, and proves them, by the rules of the Rust client.

import { type Key, SignedEntry } from "./entry.js";
import { checked, InvalidProof, NotFound, Refused, Unknown, Usage } from "./errors.js";
import { type Bytes, bytes, id, index } from "./given.js";
import { type Judge, type Question, WRONG_ANSWER } from "./nodes.js";
import { checkName, type Known, WantedValue, withPages } from "./program.js";
import { NamedValue, type Proof, verify } from "./proof.js";
import { isRecent, tooOld } from "./recent.js";

/** How often a node is asked for a version that another one has certified already. */
const POLL_MS = 50;
/** How long the nodes are asked for a version that a writer names, and that the first one lacks. */
const CATCH_UP_MS = 1_000;
/** So many values of a list are under way at once. */
const IN_FLIGHT = 16;
const CONFLICT = "VERSION_CONFLICT";

export type Putting = {
  /**
   * True: everybody can read name and value, for ever. False: only auditors and the nodes' operators can read the value, and
   * it can be erased. Names can be guessed, so keep personal data out of them.
   */
  public: boolean;
  /** The value becomes the version after this one, unless it is that already; 0 for a new name. */
  ifVersion?: number;
};

/** One value of a list. */
export type Item = { name: string; value: string | Bytes; ifVersion?: number };

/** A certified version. `is_new` is false if another call had put the same value. */
export type Written = { version: number; entry_id: string; leaf_index: number; is_new: boolean };

/** What this needs of a connection. Each call has a deadline of its own. @internal */
export type Connection = {
  chainId: string;
  known: Known;
  deadline(): number;
  /** A recent answer that the judge accepts. */
  newest(question: Question, judge: Judge<NamedValue>, until: number): Promise<NamedValue>;
  /** Also learns the edition of the rules. */
  size(): Promise<number>;
  value(namespace: string, key: string): Promise<Proof>;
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
  async read(author: string, name: string, isHistory: boolean): Promise<NamedValue> {
    const given = id("the author's id", author);
    checked(Usage, () => checkName(wellFormed("the name", name)));
    const proof = await this.#read(given, name, isHistory, this.#to.deadline());
    if (proof.facts["author_name"] !== null) return proof;
    const { value } = await this.#to.value("author key", given);
    if (!value) throw new NotFound(`${given} is neither the id nor a key of an author`);
    return this.#read(value.author, name, isHistory, this.#to.deadline());
  }

  /** Waits for an answer that has this connection's writes, and at least the version `least`. */
  async #read(author: string, name: string, isHistory: boolean, until: number, least = 0): Promise<NamedValue> {
    const path = `/api/v1/kv/${author}${isHistory ? "/versions" : ""}?name=${encodeURIComponent(name)}`;
    const written = this.#written;
    const judge: Judge<NamedValue> = async (answer, more) => {
      const proof = isHistory ? await this.#history(path, answer, more) : this.#verified(JSON.parse(answer).proof);
      if (proof.facts["author"] !== author || proof.facts["name"] !== name) throw new InvalidProof("the node proved another name");
      if (proof.version < least || proof.facts.certificate.tree_size < written) {
        await new Promise((resume) => setTimeout(resume, POLL_MS));
        throw new Unknown("the node does not have the newest version yet", "", "OLD_ANSWER");
      }
      return proof;
    };
    try {
      return await this.#to.newest({ path }, judge, until);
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
    const all = pages.length > 0 ? this.#verified(checked(InvalidProof, () => withPages(first.file, this.#to.chainId, pages))) : first;
    if (!all.facts["has_all_versions"]) throw new InvalidProof("the node left out the first versions");
    return all;
  }

  #verified(file: unknown): NamedValue {
    const proof = verify(String(file), this.#to.chainId);
    if (!(proof instanceof NamedValue)) throw new InvalidProof("the node proved something else");
    return proof;
  }

  async put(items: Item[], key: Key, options: Pick<Putting, "public">): Promise<Written[]> {
    // WebAssembly would read the text "false" as true, and publish the value.
    if (typeof options?.public !== "boolean") throw new Usage("say who may read the value: { public: true } or { public: false }");
    const { public: _, ...others } = options;
    none(others, "the options are public, and for a single value ifVersion");
    if (!Array.isArray(items)) throw new Usage("the values must be an array, each with name and value");
    const jobs = items.map(({ name, value, ifVersion, ...others }) => {
      none(others, "a value has name, value and ifVersion");
      const content = typeof value === "string" ? new TextEncoder().encode(wellFormed("the value", value)) : bytes("the value", value);
      const wanted = checked(Usage, () => new WantedValue(wellFormed("the name", name), content, options.public, key.secret));
      return { name, wanted, ifVersion: ifVersion === undefined ? undefined : index("ifVersion", ifVersion) };
    });
    if (new Set(jobs.map(({ name }) => name)).size < jobs.length) throw new Usage("a name is in the list twice, so nothing was put");
    await this.#to.size();
    const { value: signer } = await this.#to.value("author key", key.publicKey);
    if (!signer || signer.ended) throw new Refused(`the key ${key.publicKey} belongs to no author, or was replaced or revoked`, "SIGNER_UNKNOWN");

    const outcomes: (Written | string)[] = [];
    const waiting = [...jobs.entries()].reverse();
    const work = async () => {
      for (let next = waiting.pop(); next; next = waiting.pop()) {
        const [at, { name, wanted, ifVersion }] = next;
        outcomes[at] = await this.#put(signer.author, name, wanted, ifVersion).catch((error) => {
          waiting.length = 0;
          throw error;
        });
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, work));
    const conflicts = outcomes.filter((outcome) => typeof outcome === "string");
    if (conflicts.length === 0) return outcomes as Written[];
    const which = jobs.length === 1 ? "the value was not put" : `${conflicts.length} of ${jobs.length} values were not put, and the others are recorded`;
    throw new Refused(`${which}: ${conflicts.slice(0, 10).join("; ")} (${CONFLICT}); read the latest value, and decide again`, CONFLICT);
  }

  /** The version, or what came before it. */
  async #put(author: string, name: string, wanted: WantedValue, ifVersion: number | undefined): Promise<Written | string> {
    const [{ known }, until] = [this.#to, this.#to.deadline()];
    const has = ({ version, commitment }: Proof["value"]) => version > 0 && commitment === wanted.commitment(known, author, version);
    let latest = await this.#read(author, name, false, until);
    if (ifVersion !== undefined && ifVersion > latest.version) {
      // A node that lacks the version which the writer has read may be behind.
      latest = await this.#read(author, name, false, Math.min(until, Date.now() + CATCH_UP_MS), ifVersion).catch((error) => {
        if (error instanceof Unknown) return latest;
        throw error;
      });
    }
    const isPut = has(latest.facts) && latest.state !== "erased";
    // `maxAgeMs` is for readers: here, an old answer would drop a write.
    if (isPut && ifVersion === undefined && !isRecent(latest)) throw tooOld(latest, "the latest version is unknown");
    const version = ifVersion === undefined ? latest.version + Number(!isPut) : ifVersion + 1;
    if (version === latest.version + 1) {
      const random = crypto.getRandomValues(new Uint8Array(16));
      const entry = new SignedEntry(checked(Usage, () => wanted.sign(known, author, version, random, Date.now())));
      try {
        const { entry_id, leaf_index } = await this.#to.submit(entry, until);
        this.#written = Math.max(this.#written, leaf_index + 1);
        return { version, entry_id, leaf_index, is_new: true };
      } catch (error) {
        if (!(error instanceof Refused && error.reason === CONFLICT)) throw error;
      }
      latest = await this.#read(author, name, false, until, version);
    }
    const found = version < latest.version ? (await this.#to.value("kv", wanted.earlierKey(author, version))).value : latest.facts;
    if (!found) throw new Unknown(`no node has version ${version} yet; call again`, "", "OLD_ANSWER");
    if (found.version !== version || !has(found)) return wanted.conflict(version, latest.version);
    return { version, entry_id: found.entry_id, leaf_index: found.leaf_index, is_new: false };
  }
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
