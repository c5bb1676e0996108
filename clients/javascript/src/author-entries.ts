// Proves the complete list of the entries that an author has signed or approved.

import { authorOf, type Connection } from "./connection.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import { id, moment } from "./given.js";
import type { Judge } from "./nodes.js";
import { authorEntriesFile } from "./program.js";
import { type Proof, verify } from "./proof.js";

/** A period of ledger time. Each end is a `Date`, or milliseconds since 1970. */
export type Period = {
  /** The start, which is included. By default, the period starts with the author's log. */
  since?: Date | number;
  /** The end, which is excluded. By default, the period ends with the newest certificate. */
  until?: Date | number;
};

/** @internal */
export async function authorEntries(connection: Connection, given: string, { since = 0, until, ...others }: Period): Promise<Proof> {
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are since and until`);
  const fromMs = moment("since", since);
  const toMs = until === undefined ? 0 : moment("until", until);
  if (until !== undefined && toMs <= fromMs) throw new Usage("until must be after since");
  const { chainId, known, nodes, recent } = connection;
  const author = await authorOf(connection, id("the author's id", given));
  const path = `/api/v1/authors/${author}/entries?from_ms=${fromMs}&to_ms=${toMs}`;
  const judge: Judge<Proof> = async (response, more) => {
    const first = JSON.parse(response);
    const later: string[] = [];
    // Each response has to come nearer to the first page, so this ends.
    for (let before: number = first.next_before_page; before > 0; ) {
      const page = await more({ path: `${path}&before_page=${before}` });
      later.push(page);
      before = Math.min(before - 1, JSON.parse(page).next_before_page);
    }
    const proof = verify(checked(InvalidProof, () => authorEntriesFile(known, String(first.proof), later, author, fromMs, toMs)), chainId);
    if (proof.facts.kind !== "author-entries") throw new InvalidProof("the node proved something else");
    return proof;
  };
  const proof = await recent.newest({ path }, judge, nodes.deadline());
  // The list of a period that has ended never changes.
  return proof.facts["to_ms"] === null ? recent.current(proof) : proof;
}
