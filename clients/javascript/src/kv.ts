// Proves the values under a name, by the rules of the Rust client.

import { authorOf, type Connection, consistency, satisfiesRead, withQuery } from "./connection.js";
import { checked, InvalidProof, NotFound, Unknown, Usage } from "./errors.js";
import { id, wellFormed } from "./given.js";
import { type Judge, type Question, WRONG_ANSWER } from "./nodes.js";
import { ownBodies, type Reading } from "./own.js";
import { checkAuthor, checkName, withPages } from "./program.js";
import { NamedValue, verify } from "./proof.js";
import { behind } from "./recent.js";

type Asked = Reading & { isHistory: boolean };

/** @internal */
export class Register {
  readonly #to: Connection;

  constructor(to: Connection) {
    this.#to = to;
  }

  /** Under an id that is nobody's, every name would be proven absent. */
  async read(author: string, name: string, asked: Asked): Promise<NamedValue> {
    const given = id("the author's id", author);
    checked(Usage, () => checkName(wellFormed("the name", name)));
    const first = await this.#read(given, name, asked);
    const proof = first.facts["author_name"] === null ? await this.#read(await authorOf(this.#to, given, first.treeSize), name, asked) : first;
    checked(InvalidProof, () => checkAuthor(proof.authorRevoked, asked.allowRevoked === true));
    return proof;
  }

  async #read(author: string, name: string, { isHistory, ownKey }: Asked): Promise<NamedValue> {
    const { known, local, nodes, recent } = this.#to;
    const until = nodes.deadline();
    const path = `/api/v1/kv/${author}${isHistory ? "/versions" : ""}?name=${encodeURIComponent(name)}`;
    const judge: Judge<NamedValue> = async (answer, more) => {
      const proof = isHistory ? await this.#history(path, answer, more) : this.#verified(JSON.parse(answer).proof);
      if (proof.facts["author"] !== author || proof.facts["name"] !== name) throw new InvalidProof("the node proved another name");
      if (!satisfiesRead(known, local, known.editionOf(proof.file))) throw behind();
      if (!ownKey) return proof;
      const withheld = ({ versions }: NamedValue) => versions.filter(({ state }) => state === "withheld");
      const own = this.#completed(proof, [], await ownBodies(known, ownKey, withheld(proof), more));
      // Such a value was erased after its proof was made.
      if (withheld(own).length > 0) throw behind();
      return own;
    };
    try {
      const fields = await consistency(this.#to, local, until);
      return recent.current(await recent.newest({ path: withQuery(path, fields) }, judge, until));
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
    const all = pages.length > 0 ? this.#completed(first, pages, "[]") : first;
    if (!all.facts["has_all_versions"]) throw new InvalidProof("the node omitted the first versions");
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
}
