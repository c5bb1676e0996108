// Searches the members' indexes for a listing or a watch. The WebAssembly part decides how many indexes have to respond.

import type { Fields } from "./entry.js";
import { CairnError, checked, InvalidProof } from "./errors.js";
import { flag } from "./given.js";
import type { Judge, Nodes, Question } from "./nodes.js";
import { checkUnread } from "./program.js";

/** How often the indexes are asked, and the pause between. A node may get a certificate a moment after another one. */
const ATTEMPTS = 3;
const PAUSE_MS = 100;
/** One institution cannot hide anything from the united responses of two. */
const ENOUGH = 2;
/** The most leaves in a response of an index. */
const PAGE = 1_000;

/**
 * From edition 11, one node proves that a listing or a watch is complete. For the part of the ledger before that edition, the
 * call needs the indexes of two institutions, and reads the log without them. If much of the log is unread, the call throws a
 * `CairnError` with the cause "TOO_FEW_INDEXES" instead.
 */
export type IndexOptions = {
  /** Reads the whole log instead of the indexes, however long the log is. That proves that nothing is missing. */
  withoutIndex?: boolean;
  /** Accepts the index of a single institution. That institution can then omit a name or a change unnoticed. */
  trustOneIndex?: boolean;
};

/** The leaves that some responses list from `start` on, in log order, and the leaf at which the search continues. @internal */
export function unite(pages: number[][], start: number, end: number): { leaves: number[]; next: number } {
  // A full page says nothing about later leaves.
  const next = Math.max(start + 1, Math.min(end, ...pages.map((page) => (page[PAGE - 1] ?? end) + 1)));
  const leaves = [...new Set(pages.flat())].filter((leaf) => leaf >= start && leaf < next);
  return { leaves: leaves.sort((one, other) => one - other), next };
}

/** @internal */
export class Indexes {
  readonly #nodes: Nodes;
  readonly #withoutIndex: boolean;
  readonly trustOneIndex: boolean;

  constructor(nodes: Nodes, { withoutIndex, trustOneIndex }: IndexOptions) {
    this.#nodes = nodes;
    this.#withoutIndex = flag("withoutIndex", withoutIndex);
    this.trustOneIndex = flag("trustOneIndex", trustOneIndex);
  }

  /**
   * The responses by institution, or undefined if fewer than `required` respond. `signer` verifies a response, and returns its
   * institution.
   */
  async search(question: Question, required: number, signer: (response: string) => string): Promise<Map<string, Fields> | undefined> {
    const nodes = this.#nodes;
    if (this.#withoutIndex || nodes.memberCount < required) return undefined;
    const responses = new Map<string, Fields>();
    let isOver = false;
    const judge: Judge<void> = (response) => {
      // By now, the signer may expect the response to another request.
      if (isOver || responses.size === ENOUGH) return;
      responses.set(checked(InvalidProof, () => signer(response)), JSON.parse(response));
    };
    for (let attempt = 0; attempt < ATTEMPTS && responses.size < required; attempt++) {
      if (attempt > 0) await nodes.lifetime.sleep(PAUSE_MS);
      await nodes.askAll(question, judge, nodes.deadline(), () => responses.size === ENOUGH, [nodes.node, ...nodes.others(nodes.node)]);
    }
    isOver = true;
    return responses.size < required ? undefined : responses;
  }

  /** Throws if this part of the log is too long to read in place of the indexes. */
  checkUnread(startLeaf: number, treeSize: number): void {
    if (this.#withoutIndex) return;
    const [cause, message] = checkUnread(startLeaf, treeSize);
    if (cause === undefined) return;
    throw new CairnError(`${message}: connect to nodes of two institutions, or pass { withoutIndex: true } or { trustOneIndex: true }`, "", cause);
  }
}
