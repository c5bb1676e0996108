// Reads checkpoints and pages of the log, and verifies them.

import { checked, InvalidProof, Unknown } from "./errors.js";
import type { Judge, More, Nodes } from "./nodes.js";
import { type Known, LogPage } from "./program.js";

/** How many entries are read at once. */
const PAGE = 200;

/** A verified checkpoint, and the answer that had it. */
export type Checkpoint = { treeSize: number; latestAsOfMs: number; answer: string };

export function certified(known: Known): (answer: string, more: More) => Promise<Checkpoint> {
  return async (answer, more) => ({ ...JSON.parse(await proven(known, more, () => known.checkpoint(answer))), answer });
}

/** Runs `prove`. If it fails, the members may have changed: it is run again with those that the node proves. */
export async function proven<T>(known: Known, more: More, prove: () => T): Promise<T> {
  try {
    return prove();
  } catch {
    for (let isNew = true; isNew; ) {
      const changes = await more({ path: `/api/v1/epoch-changes?known_epoch=${known.epoch}` });
      isNew = checked(InvalidProof, () => known.learn(changes));
    }
    return checked(InvalidProof, prove);
  }
}

/** The next page of verified entries from the leaf `start` on, if there is one. If that leaf `isRecorded`, a node that lists nothing is behind. */
export function page(nodes: Nodes, known: Known, start: number, isRecorded: boolean): Promise<LogPage | undefined> {
  const judge: Judge<LogPage | undefined> = async (listing, more) => {
    const listed: unknown[] = JSON.parse(listing).entries;
    if (listed.length === 0) {
      if (isRecorded) throw new Unknown(`it does not send leaf ${start}, which is recorded`, "", "NODE_BEHIND");
      return undefined;
    }
    const leaves = listed.map((_, at) => start + at);
    return included(known, more, leaves, listing);
  };
  return nodes.ask({ path: `/api/v1/entries?page_size=${PAGE}&start_leaf=${start}` }, judge, nodes.deadline());
}

/** The verified entries at the first of these leaves. */
export function entriesAt(nodes: Nodes, known: Known, leaves: number[]): Promise<LogPage> {
  const asked = leaves.slice(0, PAGE);
  const judge: Judge<LogPage> = (listing, more) => included(known, more, asked.slice(0, JSON.parse(listing).entries.length || 1), listing);
  return nodes.ask({ path: "/api/v1/leaves/entries", body: JSON.stringify({ leaf_indexes: asked }) }, judge, nodes.deadline());
}

/** Verifies that a node's `listing` has the entries at these leaves. */
async function included(known: Known, more: More, leaves: number[], listing: string): Promise<LogPage> {
  const proofs = await more({ path: "/api/v1/inclusions", body: JSON.stringify({ leaf_indexes: leaves }) });
  return proven(known, more, () => new LogPage(known, Float64Array.from(leaves), listing, proofs));
}
