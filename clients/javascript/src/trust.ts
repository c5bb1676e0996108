// Fetches what the next trust file of a gate needs. The WebAssembly part decides what goes into it.

import { checked, InvalidProof, Unknown } from "./errors.js";
import type { Judge, Nodes, Question } from "./nodes.js";
import type { NextTrust } from "./program.js";
import type { Proof } from "./proof.js";

/** How many entries are read at once. */
const PAGE = 200;

/** Returns the text of the file. `prove` asks for a value of the map. Each step has its own timeout. */
export async function completeTrust(
  next: NextTrust,
  nodes: Nodes,
  prove: (namespace: string, key: string) => Promise<Proof>,
): Promise<string> {
  const keys: [string, string][] = JSON.parse(next.keys(await search(next, nodes)));
  for (const [namespace, key] of keys) {
    const { file } = await prove(namespace, key);
    checked(Unknown, () => next.addProof(file));
  }
  const query = next.consistencyQuery();
  if (query) await nodes.ask({ path: `/api/v1/consistency?${query}` }, (answer) => next.addConsistency(answer), nodes.deadline());
  const { file, notices }: { file: string; notices: string[] } = JSON.parse(checked(InvalidProof, () => next.finish()));
  for (const notice of notices) console.warn(`cairn: ${notice}`);
  return file;
}

/** Unites what two nodes find in their indexes, so that one alone hides nothing. Returns whether any has answered. */
async function search(next: NextTrust, nodes: Nodes): Promise<boolean> {
  const from = (start: number): Question => ({ path: "/api/v1/leaves", body: next.search(start) });
  const about = (path: string, leaves: number[]): Question => ({ path, body: JSON.stringify({ leaf_indexes: leaves }) });
  const read: Judge<void> = async (answer, more) => {
    for (let [listed, start] = [answer, 0]; ; listed = await more(from(start))) {
      const leaves: number[] = JSON.parse(listed).leaf_indexes.slice(0, PAGE);
      if (leaves.length === 0) return;
      const entries = await more(about("/api/v1/leaves/entries", leaves));
      const sent = leaves.slice(0, JSON.parse(entries).entries.length);
      next.addFound(entries, await more(about("/api/v1/inclusions", sent)));
      if (Math.max(...sent) < start) throw new InvalidProof("the search does not advance");
      start = Math.max(...sent) + 1;
    }
  };
  let answered = 0;
  await nodes.askAll(from(0), read, nodes.deadline(), () => ++answered === 2);
  return answered > 0;
}
