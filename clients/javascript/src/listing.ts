// Lists an author's present values. A node says which names there are, and the map proves the latest version of each.
//
// From edition 11, names have numbers, which show every omission. Earlier names rest on the members' indexes or on the log.

import { authorOf, authorRecord, BATCH, type Connection, inParallel, latestValues } from "./connection.js";
import type { Key } from "./entry.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import { flag, id, wellFormed } from "./given.js";
import { Indexes, type IndexOptions } from "./indexes.js";
import { page } from "./log.js";
import type { Judge, More } from "./nodes.js";
import type { Reading } from "./own.js";
import { type LatestValues, NextListing } from "./program.js";
import { type WithBytes, withBytes } from "./proof.js";
import { CHECKPOINT } from "./recent.js";
import type { ListedValue, ListingSummary } from "./results.js";

/** The responses with values that are requested at once. */
const IN_FLIGHT = 2;
const AUTHOR_LOGS = "author log";

export type ListOptions = Reading & IndexOptions & {
  /** Lists only the names that start with this prefix. A prefix saves work only with `allowIncomplete`. */
  prefix?: string;
  /**
   * Takes the names with the prefix from one node's index, which could omit a name unnoticed. The call then costs what it
   * returns, and lists only public values.
   */
  allowIncomplete?: boolean;
};

/** The current values in an author's register. Each value is proven to be the latest version of its name. */
export type Listing = ListingSummary & {
  /** The latest versions, sorted by name. Deleted names are only counted. */
  values: WithBytes<ListedValue>[];
};

/** A listing that is read page by page. The pages are in no order, no page is empty, and each name is on one page. */
export type Pages = AsyncGenerator<WithBytes<ListedValue>[], void> & {
  /** The listing without its values, which says why no name is missing. Throws `Usage` until the last page was read. */
  readonly summary: ListingSummary;
};

/** @internal */
export async function list(connection: Connection, author: string, options: ListOptions): Promise<Listing> {
  const search = await Search.begin(connection, author, options);
  try {
    // The WebAssembly part keeps the values until the end, and so sorts them.
    for await (const _ of search.steps());
    return { ...search.summary(), values: [...search.takePages()].flat() };
  } finally {
    search.free();
  }
}

/** @internal */
export function listPages(connection: Connection, author: string, options: ListOptions): Pages {
  let summary: ListingSummary | undefined;
  async function* pages() {
    const search = await Search.begin(connection, author, options);
    try {
      for await (const _ of search.steps()) yield* search.takePages();
      summary = search.summary();
    } finally {
      search.free();
    }
  }
  const get = () => {
    if (!summary) throw new Usage("only the end of a listing shows that no name is missing: read all pages before the summary");
    return summary;
  };
  return Object.defineProperty(pages(), "summary", { get }) as Pages;
}

/** A listing that is being made. */
class Search {
  private constructor(
    private readonly connection: Connection,
    private readonly next: NextListing,
    private readonly indexes: Indexes,
    private readonly author: string,
    private readonly ownKey: Key | undefined,
  ) {}

  /** Only the first read is linearizable. All later reads cover its log, so the listing sees every write that this read sees. */
  static async begin(connection: Connection, given: string, options: ListOptions): Promise<Search> {
    const { prefix = "", ownKey, allowRevoked, allowIncomplete, withoutIndex, trustOneIndex, ...others } = options;
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are prefix, ownKey, allowRevoked, allowIncomplete, withoutIndex and trustOneIndex`);
    const { known, nodes, recent } = connection;
    const indexes = new Indexes(nodes, { withoutIndex, trustOneIndex });
    if (flag("allowIncomplete", allowIncomplete) && (ownKey || withoutIndex)) {
      throw new Usage("allowIncomplete uses one node's index of public names, so it accepts neither ownKey nor withoutIndex");
    }
    const key = id("the author's id", given);
    wellFormed("the prefix", prefix);
    // Any hash will do, because only the checkpoint is used.
    const first = await latestValues(connection, [key]);
    let next: NextListing | undefined;
    try {
      const { treeSize } = recent.current(first);
      const author = await authorOf(connection, key, treeSize);
      const record = await authorRecord(connection, author, allowRevoked, treeSize);
      const listing = checked(InvalidProof, () => new NextListing(known, first, author, record.file, prefix));
      next = listing;
      if (record.value.approver) listing.nameApprover((await authorRecord(connection, record.value.approver, true)).value.name);
      if (allowIncomplete) {
        listing.usePublicIndex();
      } else if (listing.hasAuthorLogs && !withoutIndex) {
        const [start, lastPage] = await Promise.all([connection.value(AUTHOR_LOGS, "", treeSize), connection.value(AUTHOR_LOGS, author, treeSize)]);
        checked(InvalidProof, () => listing.countNames(known, start.file, recent.current(lastPage).file));
      }
      return new Search(connection, listing, indexes, author, ownKey);
    } catch (error) {
      next?.free();
      throw error;
    } finally {
      first.free();
    }
  }

  /** Adds further names in each step, until none is left. */
  async *steps(): AsyncGenerator<void> {
    const { next } = this;
    if (next.isPublicOnly) return yield* this.#addAll(this.#publicNames(), (latest) => next.addPublic(latest));
    yield* this.#addAll(this.#unnumberedNames(), (latest) => next.add(latest));
    yield* this.#addNumbered();
  }

  /** Removes the values so far. */
  *takePages(): Generator<WithBytes<ListedValue>[]> {
    for (;;) {
      const values: ListedValue[] = JSON.parse(this.next.takeValues(BATCH));
      if (values.length === 0) return;
      yield values.map(withBytes);
    }
  }

  summary(): ListingSummary {
    return JSON.parse(this.next.summary());
  }

  free(): void {
    this.next.free();
  }

  /** Proves the first of these names, and the authors of the keys that have signed them. */
  async #read(hashes: string[]): Promise<LatestValues> {
    const { connection, next, ownKey } = this;
    const { treeSize } = next;
    const reading = { ownKey, local: true, atTreeSize: next.snapshotSize, isRecent: (found: LatestValues) => found.treeSize >= treeSize };
    const latest = connection.recent.current(await latestValues(connection, hashes, reading));
    for (const key of latest.signers()) next.addOwner(key, await authorOf(connection, key, latest.treeSize));
    return latest;
  }

  /** Proves names whose order does not matter. */
  async *#addAll(pages: AsyncIterable<string[]>, add: (latest: LatestValues) => void): AsyncGenerator<void> {
    const addBatch = async (batch: string[]) => {
      while (batch.length > 0) {
        const latest = await this.#read(batch);
        batch.splice(0, latest.count);
        checked(InvalidProof, () => add(latest));
      }
    };
    for await (const hashes of pages) {
      while (hashes.length > 0) {
        const step = hashes.splice(0, IN_FLIGHT * BATCH);
        await inParallel(IN_FLIGHT, () => (step.length > 0 ? step.splice(0, BATCH) : undefined), addBatch);
        yield;
      }
    }
  }

  /** Any one node may supply the numbered names. If its names are false, the next node continues. */
  async *#addNumbered(): AsyncGenerator<void> {
    const { connection, next, author } = this;
    const lists = new Map<string, NameList>();
    const judge: Judge<void> = async (_, more, { node }) => {
      const names = lists.get(node) ?? new NameList(author, next.unnumberedEnd, next.treeSize, next.addedNames + next.missingNames);
      lists.set(node, names);
      const latest = await this.#read(await names.after(next.addedNames, more));
      checked(InvalidProof, () => next.addNext(latest));
    };
    while (next.missingNames > 0) {
      // Each node has its own position, so the judge sends the request that matters.
      await connection.nodes.ask(CHECKPOINT, judge, connection.nodes.deadline());
      yield;
    }
  }

  /** The hashes of the names with the prefix in one node's index of public names. */
  async *#publicNames(): AsyncGenerator<string[]> {
    const { nodes } = this.connection;
    const judge: Judge<string[]> = (response) => checked(InvalidProof, () => this.next.takePublicNames(response));
    for (let isLast = false; !isLast; ) {
      const hashes = await nodes.ask({ path: "/api/v1/names/public", body: this.next.publicRequest() }, judge, nodes.deadline());
      isLast = hashes.length < BATCH;
      yield hashes;
    }
  }

  /** The hashes of the names that may have no number, each once. */
  async *#unnumberedNames(): AsyncGenerator<string[]> {
    const { connection, indexes, next, author } = this;
    const { known, nodes } = connection;
    const { treeSize, unnumberedEnd } = next;
    const listed = new Set<string>();
    const isNew = (hash: string) => !listed.has(hash) && Boolean(listed.add(hash));
    const required = next.requiredIndexes(known, indexes.trustOneIndex);
    let start = 0;
    while (start < unnumberedEnd) {
      const body = JSON.stringify({ author, start_leaf: start, tree_size: treeSize });
      const responses = await indexes.search({ path: "/api/v1/names", body }, required, (response) => next.institution(known, start, response));
      if (!responses) break;
      next.restsOn([...responses.keys()]);
      start = Math.min(...Array.from(responses.values(), (response) => response["next_leaf"] || treeSize));
      yield [...responses.values()].flatMap((response): string[] => response["name_hashes"]).filter(isNew);
    }
    // What the indexes have not listed comes from the log.
    indexes.checkUnread(start, unnumberedEnd);
    while (start < unnumberedEnd) {
      const entries = await page(nodes, known, start, true);
      if (!entries) continue;
      const written: [string, string[]][] = JSON.parse(entries.writtenNames());
      const provenSize = entries.treeSize;
      start += entries.count;
      entries.free();
      const own: string[][] = [];
      for (const [key, hashes] of written) if ((await authorOf(connection, key, provenSize)) === author) own.push(hashes);
      yield own.flat().filter(isNew);
    }
  }
}

/** One node's list of the hashes of an author's numbered names. It holds one response. */
class NameList {
  /** The number of names before those in `#hashes`. */
  #passed = 0;
  #hashes: string[] = [];

  constructor(
    private readonly author: string,
    private startLeaf: number,
    private readonly treeSize: number,
    /** The proven number of names. */
    private readonly total: number,
  ) {}

  /** At least one, and at most `BATCH`, of the hashes after the first `skipped` ones. */
  async after(skipped: number, more: More): Promise<string[]> {
    while (this.#passed + this.#hashes.length <= skipped) {
      const { author, startLeaf, treeSize } = this;
      const omission = new InvalidProof(`the node's list ends before name number ${skipped + 1} of the register`);
      if (startLeaf >= treeSize) throw omission;
      const response = JSON.parse(await more({ path: "/api/v1/names", body: JSON.stringify({ author, start_leaf: startLeaf, tree_size: treeSize }) }));
      const hashes = (response.name_hashes as unknown[]).map(String);
      const nextLeaf = Number(response.next_leaf) || treeSize;
      // Pages without names could keep the listing busy for as long as the log is.
      if (hashes.length === 0 || nextLeaf <= startLeaf) throw omission;
      if (!hashes.every((hash) => /^[0-9a-f]{64}$/.test(hash))) throw new InvalidProof("the hash of a name must be 64 hex digits");
      const passed = this.#passed + this.#hashes.length;
      if (passed + hashes.length > this.total) throw new InvalidProof(`the node lists more than the ${this.total} numbered names of the register`);
      this.#passed = passed;
      this.#hashes = hashes;
      this.startLeaf = nextLeaf;
    }
    const start = skipped - this.#passed;
    return this.#hashes.slice(start, start + BATCH);
  }
}
