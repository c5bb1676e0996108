// Finds entries in the members' indexes, so that the work does not grow with the ledger.
//
// No root covers an index. So the signed answers of two institutions are united: one alone cannot hide an entry. Where
// only one answers, the page says so.

import { type Leaves, Search } from "../generated/cairn.js";
import { type Answer, Unknown, telling } from "./answer.js";
import { type Session, pause } from "./session.js";
import { listed, t } from "./words.js";

/** A node may get a certificate a moment after another one. */
const AGAIN_MS = 500;

/** Empty texts mean any. */
export type Filter = { kind: string; signer: string };
/** The leaves that fit from `first` on, the newest first, by the word of these institutions. */
export type Named = { first: number; leaves: number[]; by: string[] };

/** Some of the last leaves before `end`, which a checkpoint of the session has to cover. */
export async function lastLeaves(session: Session, filter: Filter, end: number): Promise<Answer<Named>> {
  // An index gives the oldest ones first, so the search closes in on the end.
  for (let first = 0; ; ) {
    const answers = await askMembers(session, new Search(session.ledger, filter.kind, filter.signer, first));
    if (answers instanceof Unknown) return answers;
    const until = Math.min(...answers.map((one) => one.until));
    if (until >= end) {
      const leaves = [...new Set(answers.flatMap((one) => [...one.leaves]))].filter((leaf) => leaf < end);
      return { first, leaves: leaves.sort((a, b) => b - a), by: answers.map((one) => one.institution) };
    }
    first = Math.max(until, Math.floor((first + end) / 2));
  }
}

async function askMembers(session: Session, search: Search): Promise<Answer<Leaves[]>> {
  const answers = new Map<string, Leaves>();
  let why = new Unknown("offline", "no node is known");
  let nodes = [...new Set([session.node, ...session.nodes])];
  for (const isLast of [false, true]) {
    const later: string[] = [];
    for (const node of nodes) {
      const answer = await session.askOne(node, "IndexService/ListLeaves", search.request(), (bytes) => search.answer(session.ledger, bytes));
      if (answer instanceof Unknown) why = telling(why, answer);
      else answers.set(answer.institution, answer);
      if (answer instanceof Unknown && answer.why !== "offline") later.push(node);
      if (answers.size > 1) return [...answers.values()];
    }
    nodes = later;
    if (!isLast && nodes.length > 0) await pause(AGAIN_MS);
  }
  return answers.size > 0 ? [...answers.values()] : why;
}

/** Says who could have hidden something from a list that these institutions' indexes have made. */
export function reliance(by: string[]): string {
  const who = listed([...new Set(by)]);
  return by.length > 1
    ? t(`依据${who}的索引，只有它们一起隐瞒才会有遗漏。`, `This relies on the indexes of ${who}, who could leave one out only together.`)
    : t(`只依据${who}的索引，它可能有遗漏。`, `This relies on the index of ${who} alone, which could leave one out.`);
}
