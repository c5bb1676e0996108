// Finds what the earlier signing keys of an author have recorded, for calls with an idempotency key.

import type { Connection } from "./connection.js";
import type { Fields, Key } from "./entry.js";
import { Refused, UNDECIDED, Unknown, undecided } from "./errors.js";
import { unite } from "./indexes.js";
import { entriesAt } from "./log.js";
import { FoundEntries, findEqualEntry, searchForEqualEntries, searchForRotations, type Wanted } from "./program.js";

/** One institution cannot hide anything from the united responses of two. */
const ENOUGH = 2;

/** A request of `ListLeaves`, and the leaf at which the search may stop. @internal */
export type Search = { request: Fields; endLeaf: number };

/** The entries that the indexes of up to two nodes list, in the log of this size. @internal */
export async function findEntries({ known, nodes }: Connection, { request, endLeaf }: Search, treeSize: number): Promise<FoundEntries> {
  const end = Math.min(endLeaf, treeSize);
  const judge = (response: string): number[] => JSON.parse(response).leaf_indexes.map(Number);
  const found = new FoundEntries();
  try {
    for (let start = 0; start < end; ) {
      const question = { path: "/api/v1/leaves", body: JSON.stringify({ ...request, start_leaf: start, tree_size: treeSize }) };
      const first = await nodes.answer(question, judge, nodes.deadline());
      const others = await nodes.askAll(question, judge, nodes.deadline(), () => true, nodes.others(first.node));
      const pages = [first, ...others].slice(0, ENOUGH).map(({ value }) => value);
      const { leaves, next } = unite(pages, start, end);
      while (leaves.length > 0) {
        const entries = await entriesAt(nodes, known, leaves);
        leaves.splice(0, entries.count);
        found.add(entries);
      }
      start = next;
    }
    return found;
  } catch (error) {
    found.free();
    throw error;
  }
}

/** Throws if another key of the author may have recorded this request. @internal */
export async function checkEarlierKeys(connection: Connection, wanted: Wanted, key: Key): Promise<void> {
  if (connection.authorIds.get(key.publicKey) === key.publicKey) return;
  const proof = await connection.value("author key", key.publicKey);
  if (!proof.value) {
    connection.recent.current(proof);
    throw new Refused(`the key ${key.publicKey} belongs to no author (SIGNER_UNKNOWN)`, "SIGNER_UNKNOWN");
  }
  const author: string = proof.value.author;
  connection.authorIds.set(key.publicKey, author);
  if (author === key.publicKey) return;
  const rotations = await findEntries(connection, JSON.parse(searchForRotations(author)), proof.treeSize);
  try {
    const search = searchForEqualEntries(wanted, rotations);
    if (search === undefined) return;
    const found = await findEntries(connection, JSON.parse(search), proof.treeSize);
    const [entryId, message = ""] = findEqualEntry(wanted, author, rotations, found);
    found.free();
    if (entryId !== undefined) throw undecided(new Unknown(message, "", UNDECIDED), [entryId]);
  } finally {
    rotations.free();
  }
}
