// Proves the values under a name, by the rules of the Rust client.

import { authorOf, type Connection, consistency, satisfiesRead, withQuery } from "./connection.js";
import { checked, InvalidProof, NotFound, Unknown, Usage } from "./errors.js";
import { id, index, moment, wellFormed } from "./given.js";
import { type Judge, type More, WRONG_ANSWER } from "./nodes.js";
import { type Located, ownBodies, type Reading } from "./own.js";
import { checkAuthor, checkName, pastFacts, withheldVersions, withPages } from "./program.js";
import { NamedValue, PastValue, verify } from "./proof.js";
import { behind, isRenewed } from "./recent.js";

/** The pause before a read is repeated because its time is after the certificate. Members renew that every 3 seconds. */
const RENEWAL_POLL_MS = 250;

/** Selects a past version. Pass either `at` or `version`. */
export type Past =
  | {
      /** The time, as a `Date` or in milliseconds since 1970. */
      at: Date | number;
      version?: undefined;
    }
  | {
      /** The number of the version, from 1. */
      version: number;
      at?: undefined;
    };

/** One kind of read of a name. */
type Read<T> = {
  /** What follows the author in the path. */
  method: string;
  /** The parameters after the name. */
  query: string;
  /** Verifies a proof file. */
  verified: (file: string) => T;
  /** Fetches the rest of a proof that needs several responses. */
  complete?: (proof: T, path: string, more: More) => Promise<T>;
};

/** @internal */
export class Register {
  readonly #to: Connection;

  constructor(to: Connection) {
    this.#to = to;
  }

  latest(author: string, name: string, options: Reading): Promise<NamedValue> {
    return this.#read(author, name, options, { method: "", query: "", verified: (file) => this.#verified(file) });
  }

  history(author: string, name: string, options: Reading): Promise<NamedValue> {
    const complete = (first: NamedValue, path: string, more: More) => this.#withAllVersions(first, path, more);
    return this.#read(author, name, options, { method: "/versions", query: "", verified: (file) => this.#verified(file), complete });
  }

  async past(author: string, name: string, options: Reading & Partial<Past>): Promise<PastValue> {
    const { at, version } = options;
    if (at !== undefined && version !== undefined) throw new Usage("pass either at or version");
    const atMs = at === undefined ? 0 : moment("at", at);
    const number = version === undefined ? 0 : index("version", version);
    if (atMs === 0 && number === 0) throw new Usage("versions start at 1, and times start after 1970");
    if (atMs > Date.now()) throw new Usage("at is in the future, by this machine's clock");
    const verified = (file: string) => {
      const proof = new PastValue(file, JSON.parse(checked(InvalidProof, () => pastFacts(this.#to.known, file, atMs, number))));
      if (proof.state === "not-covered") throw new InvalidProof("the node proved other versions than the requested one");
      return proof;
    };
    const read = () => this.#read(author, name, options, { method: "/past", query: `&at_ms=${atMs}&version=${number}`, verified });
    const { nodes } = this.#to;
    const until = nodes.deadline();
    let proof = await read();
    while (awaitsRenewal(proof, atMs) && Date.now() < until) {
      await nodes.lifetime.sleep(RENEWAL_POLL_MS);
      proof = await read();
    }
    if (proof.state === "no-version") throw new NotFound(`the name has no version ${number}`, "VERSION_NOT_FOUND");
    return proof;
  }

  /** Under an id that is nobody's, every name would be proven absent. */
  async #read<T extends NamedValue | PastValue>(author: string, name: string, options: Reading, read: Read<T>): Promise<T> {
    const given = id("the author's id", author);
    checked(Usage, () => checkName(wellFormed("the name", name)));
    const first = await this.#prove(given, name, options, read);
    const proof = first.facts.author_name === null ? await this.#prove(await authorOf(this.#to, given, first.treeSize), name, options, read) : first;
    checked(InvalidProof, () => checkAuthor(proof.authorRevoked, options.allowRevoked === true));
    return proof;
  }

  async #prove<T extends NamedValue | PastValue>(author: string, name: string, { ownKey }: Reading, read: Read<T>): Promise<T> {
    const { known, local, nodes, recent } = this.#to;
    const until = nodes.deadline();
    const path = `/api/v1/kv/${author}${read.method}?name=${encodeURIComponent(name)}${read.query}`;
    const withheld = ({ file }: T): Located[] => JSON.parse(checked(InvalidProof, () => withheldVersions(known, file)));
    const judge: Judge<T> = async (answer, more) => {
      const first = read.verified(String(JSON.parse(answer).proof));
      const proof = read.complete ? await read.complete(first, path, more) : first;
      if (proof.facts.author !== author || proof.facts.name !== name) throw new InvalidProof("the node proved another name");
      if (!satisfiesRead(known, local, known.editionOf(proof.file))) throw behind();
      if (!ownKey) return proof;
      const own = read.verified(this.#completed(proof.file, [], await ownBodies(known, ownKey, withheld(proof), more)));
      // Such a value was erased after its proof was made.
      if (withheld(own).length > 0) throw behind();
      return own;
    };
    try {
      const question = { path: withQuery(path, await consistency(this.#to, local, until)) };
      const proof = await recent.newest(question, judge, until);
      if (proof.state !== "uncertain") return recent.current(proof);
      // A dishonest node could send wider bounds than it has.
      const isBetter = (other: T) => other.state !== "uncertain" && other.treeSize >= proof.treeSize && isRenewed(other);
      const others = await nodes.askAll(question, judge, until, isBetter, nodes.others(nodes.node));
      return recent.current(others.map(({ value }) => value).find(isBetter) ?? proof);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      throw new Unknown(`no node proves the value or its absence: ${error.message}`, "", WRONG_ANSWER);
    }
  }

  async #withAllVersions(first: NamedValue, path: string, more: More): Promise<NamedValue> {
    const pages: string[] = [];
    // The latest version is proven, and each page has to come nearer to the first, so this ends.
    for (let next = first.version - first.versions.length; next > 0; ) {
      const page = await more({ path: `${path}&from_version=${next}` });
      pages.push(page);
      next = Math.min(next - 1, JSON.parse(page).next_from_version);
    }
    const all = pages.length > 0 ? this.#verified(this.#completed(first.file, pages, "[]")) : first;
    if (!all.facts.has_all_versions) throw new InvalidProof("the node omitted the first versions");
    return all;
  }

  #completed(file: string, pages: string[], bodies: string): string {
    return checked(InvalidProof, () => withPages(file, this.#to.chainId, pages, bodies));
  }

  #verified(file: string): NamedValue {
    const proof = verify(file, this.#to.chainId);
    if (!(proof instanceof NamedValue)) throw new InvalidProof("the node proved something else");
    return proof;
  }
}

/** Whether the time is after the proof's certificate, which the members are about to renew. */
function awaitsRenewal(proof: PastValue, atMs: number): boolean {
  const hasLatestVersion = proof.facts.periods.at(-1)?.until_ms !== null;
  return atMs > proof.latestAsOfMs && hasLatestVersion && isRenewed(proof);
}
