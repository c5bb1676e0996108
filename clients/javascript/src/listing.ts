// Lists an author's present values. The members' indexes say which names there are, and the map proves the latest version of each.

import type { Fields } from "./entry.js";
import { checked, InvalidProof, Unknown } from "./errors.js";
import { type Checkpoint, entriesAt, proven } from "./log.js";
import type { Judge, Nodes } from "./nodes.js";
import { ownBodies, type Reading } from "./own.js";
import { checkAuthor, type Known, NextListing } from "./program.js";
import { type Entry, type Proof, type Version, withBytes } from "./proof.js";

/** The most leaves in an answer of an index, and the most names that a node proves at once. */
const PAGE = 1_000;

export type ListOptions = Reading & {
  /** Only names that begin with this. The work is the same, because nodes know names only by their hashes. */
  prefix?: string;
};

/** The present values of an author. Each is proven to be the latest one of its name. */
export type Listing = {
  /** The author's id. */
  author: string;
  author_name: string;
  /** Whether the author's key is revoked. */
  author_revoked: boolean;
  prefix: string;
  /** Sorted by name. */
  values: (Version & { name: string })[];
  /** The number of further names, with any prefix, whose latest versions are restricted and were not shown. */
  withheld: number;
  /** The same for erased ones. */
  erased: number;
  /** Why no name is missing: two institutions' indexes were united, or only one answered. */
  rests_on: "two-indexes" | "one-index";
  /** These institutions. */
  indexes: string[];
  /** The same in a sentence. */
  completeness: string;
  /** Until when all of this was the latest state, in milliseconds since 1970. */
  latest_as_of_ms: number;
};

/** What this needs of a connection. @internal */
export type Source = { nodes: Nodes; known: Known; checkpoint: Checkpoint; value(namespace: string, key: string): Promise<Proof> };

/** `author` is an id. @internal */
export async function list(from: Source, author: string, { prefix = "", ownKey, allowRevoked }: ListOptions): Promise<Listing> {
  const { nodes, known } = from;
  const record = JSON.stringify((await from.value("author", author)).value);
  const next = checked(InvalidProof, () => new NextListing(known, from.checkpoint.answer, author, record, prefix));
  checked(InvalidProof, () => checkAuthor(JSON.parse(next.facts()).author_revoked, allowRevoked === true));
  const hashes = await nameHashes(from, next, author);
  for (let done = 0; done < hashes.length; ) {
    const names = hashes.slice(done, done + PAGE);
    const judge: Judge<number> = async (answer, more) => {
      const lacking = JSON.parse(answer).page.versions.filter((one: Fields) => one["erased"]);
      const bodies = await ownBodies(known, ownKey, lacking.map((one: Fields) => one["state"].leaf_index), more);
      const count = await proven(known, more, () => next.add(known, names, answer, bodies));
      if (count === 0) throw new Unknown("the node does not have the newest versions yet", "", "OLD_ANSWER");
      return count;
    };
    done += await nodes.ask({ path: "/api/v1/values", body: JSON.stringify({ name_hashes: names }) }, judge, nodes.deadline());
  }
  const listing = JSON.parse(next.facts());
  return { ...listing, values: listing.values.map(withBytes) };
}

async function nameHashes(from: Source, next: NextListing, author: string): Promise<string[]> {
  const found = new Set<string>();
  const isOwn = new Map<string, boolean>();
  for (let start = 0; start < from.checkpoint.size; ) {
    const { leaves, end } = await united(from, next, author, start);
    for await (const { entry_kind, envelope } of entriesAt<Entry>(from.nodes, from.known, leaves)) {
      // An index may name any leaves.
      if (entry_kind !== "named-value") continue;
      const key = envelope["author"];
      if (!isOwn.has(key)) {
        const { value } = await from.value("author key", key);
        if (!value) throw new Unknown(`no node knows the author of the key ${key} yet`, "", "OLD_ANSWER");
        isOwn.set(key, value.author === author);
      }
      if (isOwn.get(key)) found.add(envelope["subject"]);
    }
    start = end;
  }
  return [...found];
}

/** The leaves from `start` on that the indexes of up to two institutions name, and the leaf before which they are complete. */
async function united({ nodes, known, checkpoint }: Source, next: NextListing, author: string, start: number) {
  const body = JSON.stringify({ kinds: ["named-value"], signers: [author], start_leaf: start, tree_size: checkpoint.size });
  const answers = new Map<string, number[]>();
  const judge: Judge<void> = (answer) => {
    answers.set(checked(InvalidProof, () => next.institution(known, start, answer)), JSON.parse(answer).leaf_indexes);
  };
  const [question, until] = [{ path: "/api/v1/leaves", body }, nodes.deadline()];
  const { node } = await nodes.answer(question, judge, until);
  await nodes.askAll(question, judge, until, () => answers.size > 1, nodes.others(node));
  next.restsOn([...answers.keys()]);
  const all = [...answers.values()];
  const end = Math.min(checkpoint.size, ...all.map((leaves) => (leaves[PAGE - 1] ?? checkpoint.size) + 1));
  return { leaves: [...new Set(all.flat())].filter((leaf) => leaf < end).sort((one, other) => one - other), end };
}
