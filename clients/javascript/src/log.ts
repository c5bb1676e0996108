// Reads checkpoints and pages of the log, and verifies them.

import { checked, InvalidProof, Unknown } from "./errors.js";
import { type Judge, type Nodes, type Question, TooLarge } from "./nodes.js";
import type { Known } from "./program.js";

/** How many entries are read at once. */
const PAGE = 200;

/** A verified checkpoint, and the answer that had it. */
export type Checkpoint = { size: number; latestAsOfMs: number; answer: string };

export function certified(known: Known): Judge<Checkpoint> {
  return async (answer, more) => ({ ...JSON.parse(await proven(known, more, () => known.checkpoint(answer))), answer });
}

/** Runs `prove`. If it fails, the members may have changed: it is run again with those that the node proves. */
async function proven(known: Known, more: (question: Question) => Promise<string>, prove: () => string): Promise<string> {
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

/**
 * At most `length` verified entries from the leaf `start` on, and how many to ask for next. If that leaf `isRecorded`, a node
 * that lists nothing is behind.
 */
export async function page<Entry>(
  nodes: Nodes,
  known: Known,
  start: number,
  isRecorded: boolean,
  length = PAGE,
): Promise<{ entries: Entry[]; nextLength: number }> {
  const judge: Judge<Entry[]> = async (listing, more) => {
    const listed: { leaf_index: number }[] = JSON.parse(listing).entries;
    if (listed.length === 0) {
      if (isRecorded) throw new Unknown(`it does not send leaf ${start}, which is recorded`, "", "NODE_BEHIND");
      return [];
    }
    const body = JSON.stringify({ leaf_indexes: listed.map((entry) => entry.leaf_index) });
    const proofs = await more({ path: "/api/v1/inclusions", body });
    return JSON.parse(await proven(known, more, () => known.entries(start, listing, proofs)));
  };
  const until = nodes.deadline();
  for (let asked = length; ; asked = Math.ceil(asked / 2)) {
    try {
      const entries = await nodes.ask({ path: `/api/v1/entries?page_size=${asked}&start_leaf=${start}` }, judge, until);
      return { entries, nextLength: Math.min(PAGE, asked === length ? 2 * asked : asked) };
    } catch (error) {
      // Older nodes refuse a page with too many values instead of shortening it.
      if (!(error instanceof TooLarge) || asked === 1) throw error;
    }
  }
}
