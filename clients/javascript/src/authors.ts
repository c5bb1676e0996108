// Finds an author by name.
//
// A node that hid a namesake would choose the author. So the search needs the indexes of two institutions, and reads the log
// without them. A session with only one node relies on that node's index.

import { type Connection, proveAll } from "./connection.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import { wellFormed } from "./given.js";
import { Indexes, unite } from "./indexes.js";
import { entriesAt, page } from "./log.js";
import { AuthorSearch } from "./program.js";

/** @internal */
export async function findAuthor(connection: Connection, name: string): Promise<string> {
  if (wellFormed("the author's name", name).trim() === "") throw new Usage("the author's name is empty");
  const { known, nodes, recent } = connection;
  const { answer, treeSize } = recent.current(await recent.checkpoint(nodes.deadline()));
  const search = checked(InvalidProof, () => new AuthorSearch(known, answer, name));
  try {
    await proveAll(connection, JSON.parse(search.keysOfNextMembers()), treeSize, (file) => search.addMembers(known, file));
    for (let start = await addFromIndexes(connection, search, treeSize); start < treeSize; ) {
      const entries = await page(nodes, known, start, true);
      if (!entries) continue;
      start += entries.count;
      search.addEntries(entries);
    }
    const records = search.candidates().map((id): [string, string] => ["author", id]);
    await proveAll(connection, records, treeSize, (file) => search.addRecord(known, file));
    return checked(InvalidProof, () => search.finish());
  } finally {
    search.free();
  }
}

/** Adds the registrations that the indexes list. Returns the leaf from which too few indexes have responded, or else the size. */
async function addFromIndexes({ known, nodes }: Connection, search: AuthorSearch, treeSize: number): Promise<number> {
  const indexes = new Indexes(nodes, { trustOneIndex: nodes.memberCount <= 1 });
  const required = search.requiredIndexes(known, indexes.trustOneIndex);
  let start = 0;
  while (start < treeSize) {
    const question = { path: "/api/v1/leaves", body: search.request(start) };
    const responses = await indexes.search(question, required, (response) => search.institution(known, start, response));
    if (!responses) break;
    const pages: number[][] = Array.from(responses.values(), (response) => response["leaf_indexes"]);
    const { leaves, next } = unite(pages, start, treeSize);
    while (leaves.length > 0) {
      const entries = await entriesAt(nodes, known, leaves);
      leaves.splice(0, entries.count);
      search.addEntries(entries);
    }
    start = next;
  }
  return start;
}
