// Lists an author's present values. The members' indexes or the log say which names there are, and the map proves the latest
// version of each.

import { authorOf, authorRecord, BATCH, type Connection, inParallel, type LatestOptions, latestValues } from "./connection.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import { id, wellFormed } from "./given.js";
import { Indexes, type IndexOptions } from "./indexes.js";
import { page } from "./log.js";
import type { Reading } from "./own.js";
import { NextListing } from "./program.js";
import { type WithBytes, withBytes } from "./proof.js";
import type { ListedValue, ListingSummary } from "./results.js";

/** The responses with values that are requested at once. */
const IN_FLIGHT = 2;

export type ListOptions = Reading & IndexOptions & {
  /** Lists only the names that start with this prefix. A prefix saves no work, because nodes index names by hash. */
  prefix?: string;
};

/** The current values in an author's register. Each value is proven to be the latest version of its name. */
export type Listing = ListingSummary & {
  /** The latest versions, sorted by name. */
  values: WithBytes<ListedValue>[];
};

/** @internal */
export async function list(connection: Connection, given: string, options: ListOptions): Promise<Listing> {
  const { prefix = "", ownKey, allowRevoked, withoutIndex, trustOneIndex, ...others } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are prefix, ownKey, allowRevoked, withoutIndex and trustOneIndex`);
  const { nodes, recent } = connection;
  const indexes = new Indexes(nodes, { withoutIndex, trustOneIndex });
  const { next, author, record, treeSize } = await begin(connection, id("the author's id", given), wellFormed("the prefix", prefix), allowRevoked);
  try {
    if (record.value.approver) next.nameApprover((await authorRecord(connection, record.value.approver, true)).value.name);
    const hashes = await nameHashes(connection, indexes, next, author, treeSize);
    const nextBatch = () => (hashes.length > 0 ? hashes.splice(-BATCH) : undefined);
    const reading: LatestOptions = { ownKey, local: true, atTreeSize: next.snapshotSize, isRecent: (found) => found.treeSize >= treeSize };
    await inParallel(IN_FLIGHT, nextBatch, async (batch) => {
      while (batch.length > 0) {
        const latest = recent.current(await latestValues(connection, batch, reading));
        batch.splice(0, latest.count);
        for (const key of latest.signers()) next.addOwner(key, await authorOf(connection, key, latest.treeSize));
        checked(InvalidProof, () => next.add(latest));
      }
    });
    const listing: Listing = { ...JSON.parse(next.summary()), values: [] };
    for (;;) {
      const values: ListedValue[] = JSON.parse(next.takeValues(BATCH));
      if (values.length === 0) return listing;
      listing.values.push(...values.map(withBytes));
    }
  } finally {
    next.free();
  }
}

/** Only the first read is linearizable. All later reads cover its log, so the listing sees every write that this read sees. */
async function begin(connection: Connection, given: string, prefix: string, allowRevoked: boolean | undefined) {
  // Any hash will do, because only the checkpoint is used.
  const first = await latestValues(connection, [given]);
  try {
    const { treeSize } = connection.recent.current(first);
    const author = await authorOf(connection, given, treeSize);
    const record = await authorRecord(connection, author, allowRevoked, treeSize);
    const next = checked(InvalidProof, () => new NextListing(connection.known, first, author, record.file, prefix));
    return { next, author, record, treeSize };
  } finally {
    first.free();
  }
}

async function nameHashes(connection: Connection, indexes: Indexes, next: NextListing, author: string, treeSize: number): Promise<string[]> {
  const { known, nodes } = connection;
  const found = new Set<string>();
  const required = next.requiredIndexes(known, indexes.trustOneIndex);
  let start = 0;
  while (start < treeSize) {
    const body = JSON.stringify({ author, start_leaf: start, tree_size: treeSize });
    const responses = await indexes.search({ path: "/api/v1/names", body }, required, (response) => next.institution(known, start, response));
    if (!responses) break;
    next.restsOn([...responses.keys()]);
    for (const response of responses.values()) for (const hash of response["name_hashes"]) found.add(hash);
    start = Math.min(...Array.from(responses.values(), (response) => response["next_leaf"] || treeSize));
  }
  // What the indexes have not listed comes from the log.
  indexes.checkUnread(start, treeSize);
  while (start < treeSize) {
    const entries = await page(nodes, known, start, true);
    if (!entries) continue;
    const written: [string, string[]][] = JSON.parse(entries.writtenNames());
    for (const [key, hashes] of written) {
      if ((await authorOf(connection, key, entries.treeSize)) === author) for (const hash of hashes) found.add(hash);
    }
    start += entries.count;
    entries.free();
  }
  return [...found];
}
