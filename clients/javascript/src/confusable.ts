// Finds new names that look like existing ones. The ledger's library says which spellings to look up.

import { Unknown } from "./errors.js";
import { proven } from "./log.js";
import type { Judge, Nodes } from "./nodes.js";
import { ConfusableSearch, type Known } from "./program.js";

/** Why the value at this index of a call is refused. @internal */
export type Refusal = { index: number; refusal: string | null; remark: string | null };

/** The names of one call. `minTreeSize` is the size of a log that has all versions which the writer knows of. @internal */
export type Names = { author: string; all: string[]; newIndexes: number[]; minTreeSize: number };

/** @internal */
export async function confusable(nodes: Nodes, known: Known, names: Names): Promise<Refusal[]> {
  const search = new ConfusableSearch(names.author, names.all, Uint32Array.from(names.newIndexes));
  const judge: Judge<void> = async (response, more) => {
    const isRecent = await proven(known, more, () => search.advance(known, response, names.minTreeSize));
    if (!isRecent) throw new Unknown("the node does not have the newest versions yet", "", "OLD_ANSWER");
  };
  for (let batch = search.nextBatch(); batch.length > 0; batch = search.nextBatch()) {
    await nodes.ask({ path: "/api/v1/values", body: JSON.stringify({ name_hashes: batch }) }, judge, nodes.deadline());
  }
  return JSON.parse(search.refusals());
}
