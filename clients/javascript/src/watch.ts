// Follows an author's register. The WebAssembly part says what to fetch next, and turns the responses into changes.

import { authorOf, authorRecord, type Connection, proveAll } from "./connection.js";
import type { Fields, Key } from "./entry.js";
import { CairnError, checked, InvalidProof, Unknown, Usage } from "./errors.js";
import { id, wellFormed } from "./given.js";
import { Indexes, type IndexOptions } from "./indexes.js";
import type { Signal } from "./lifetime.js";
import { certified, entriesAt, page } from "./log.js";
import type { Judge } from "./nodes.js";
import { ownBodies, type Reading } from "./own.js";
import { Watcher } from "./program.js";
import { type WithBytes, withBytes } from "./proof.js";
import { behind, CHECKPOINT } from "./recent.js";
import type * as results from "./results.js";
import type { Turns } from "./turns.js";

/** The least time between two rounds. Members certify no more often under load. */
const POLL_MS = 250;

export type WatchOptions = Reading & IndexOptions & {
  /**
   * Delivers only the names that start with this prefix. Withheld and erased versions do not reveal a name, so the watch
   * always delivers them.
   */
  prefix?: string;
  /** Resumes after the change with this cursor. By default, the watch starts at the author's first write. */
  cursor?: string | null;
  /** Ends the watch when the signal is aborted. */
  signal?: Signal;
};

/** A version that was written or erased. A deletion has the state "deleted". The name hash and the leaf index together identify the version. */
export type ChangedVersion = WithBytes<results.ChangedVersion>;

/** One verified change of a register. Apply the change atomically, and store the cursor together with it. */
export type Change = Omit<results.Change, "versions"> & {
  /** The versions that one entry wrote or erased. An erased version is not necessarily the latest version of the name. */
  versions: ChangedVersion[];
};

/** What the WebAssembly part wants next. Without a key, a round begins. */
type Step = { change?: Fields; searches?: Fields[]; leaves?: number[]; keys?: [string, string][]; ownValues?: [number, number][] };

/** @internal */
export async function* watch(connection: Connection, turns: Turns, given: string, options: Omit<WatchOptions, "signal">): AsyncGenerator<Change> {
  const { prefix = "", cursor, ownKey, allowRevoked, withoutIndex, trustOneIndex, ...others } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are prefix, cursor, ownKey, allowRevoked, withoutIndex, trustOneIndex and signal`);
  const indexes = new Indexes(connection.nodes, { withoutIndex, trustOneIndex });
  const author = await authorOf(connection, id("the author's id", given));
  const record = await authorRecord(connection, author, allowRevoked);
  const resumed = cursor === undefined || cursor === null ? undefined : wellFormed("the cursor", cursor);
  const watcher = checked(Usage, () => new Watcher(connection.known, author, record.file, wellFormed("the prefix", prefix), resumed, Boolean(ownKey)));
  const transport = new Transport(connection, turns, indexes, watcher, ownKey);
  try {
    for (;;) {
      const change = await transport.next();
      yield change;
      // A later change of the key may have ended the revocation.
      if (change.event === "revocation") await authorRecord(connection, author, allowRevoked);
    }
  } finally {
    watcher.free();
  }
}

/** Fetches what a watcher asks for. */
class Transport {
  #nextRoundAt = 0;
  /** The size of the log in the present round. */
  #treeSize = 0;

  constructor(
    private readonly connection: Connection,
    private readonly turns: Turns,
    private readonly indexes: Indexes,
    private readonly watcher: Watcher,
    private readonly ownKey: Key | undefined,
  ) {}

  async next(): Promise<Change> {
    const { nodes } = this.connection;
    /** When to give up, since the first failure of this round. */
    let until: number | undefined;
    for (let isInterrupted = false; ; ) {
      const interrupt = (error: unknown) => {
        until ??= nodes.deadline();
        if (!(error instanceof CairnError) || Date.now() >= until) throw error;
        this.watcher.interrupt();
        nodes.moveOn();
        isInterrupted = true;
      };
      let step: Step;
      try {
        step = JSON.parse(checked(InvalidProof, () => this.watcher.step()));
      } catch (error) {
        // Only now does it show that an earlier response was incomplete.
        interrupt(error);
        continue;
      }
      if (step.change) return { ...step.change, versions: step.change["versions"].map(withBytes) } as Change;
      if (Object.keys(step).length === 0) {
        if (!isInterrupted) until = undefined;
        isInterrupted = false;
        await nodes.lifetime.sleep(Math.min(POLL_MS, this.#nextRoundAt - Date.now()));
      }
      try {
        await this.turns.take(nodes.lifetime, () => this.#fetch(step));
      } catch (error) {
        // One node may prove the last page of the author's log, and another may lack the page before it.
        if (!(error instanceof Unknown && error.reason === "NODE_BEHIND")) throw error;
        interrupt(error);
      }
    }
  }

  async #fetch({ searches, leaves, keys, ownValues }: Step): Promise<void> {
    const { connection, watcher } = this;
    const { known, nodes } = connection;
    if (searches) {
      await this.#search(searches);
    } else if (leaves) {
      const entries = await entriesAt(nodes, known, leaves);
      checked(InvalidProof, () => watcher.addEntries(entries));
    } else if (keys) {
      await proveAll(connection, keys, this.#treeSize, (file, at) => watcher.addProof(known, at, file));
    } else if (ownValues) {
      await this.#readOwn(ownValues);
    } else {
      await this.#beginRound();
    }
  }

  async #beginRound(): Promise<void> {
    const { known, nodes, recent } = this.connection;
    const judge = certified(known);
    const until = nodes.deadline();
    for (;;) {
      // A stale node would look like an idle register.
      const { answer, treeSize } = recent.current(await recent.newest(CHECKPOINT, judge, until));
      const begin = (consistency: string) => checked(InvalidProof, () => this.watcher.beginRound(known, answer, consistency));
      const query = checked(InvalidProof, () => this.watcher.consistencyQuery(known, answer));
      try {
        if (query) await nodes.ask({ path: `/api/v1/consistency?${query}` }, begin, until);
        else begin("{}");
      } catch (error) {
        if (!(error instanceof Unknown) || Date.now() >= until) throw error;
        nodes.moveOn();
        await nodes.lifetime.sleep(POLL_MS);
        continue;
      }
      this.#treeSize = treeSize;
      this.#nextRoundAt = Date.now() + POLL_MS;
      return;
    }
  }

  async #search(searches: Fields[]): Promise<void> {
    const { connection, indexes, watcher } = this;
    const { known, nodes } = connection;
    const required = watcher.requiredIndexes(known, indexes.trustOneIndex);
    const search = (request: Fields, at: number) =>
      indexes.search({ path: "/api/v1/leaves", body: JSON.stringify(request) }, required, (response) => watcher.institution(known, at, response));
    const found = await Promise.all(searches.map(search));
    if (found.every((responses) => responses !== undefined)) {
      const leaves = found.flatMap((responses) => [...responses.values()].map((response) => response["leaf_indexes"]));
      const institutions = found.map((responses) => [...responses.keys()]);
      checked(InvalidProof, () => watcher.addLeaves(JSON.stringify(leaves), JSON.stringify(institutions)));
      return;
    }
    const startLeaf = searches[0]?.["start_leaf"];
    indexes.checkUnread(startLeaf, watcher.unprovenEnd);
    const entries = await page(nodes, known, startLeaf, true);
    if (entries) checked(InvalidProof, () => watcher.addEntries(entries));
  }

  #readOwn(locations: [number, number][]): Promise<void> {
    const { known, nodes } = this.connection;
    const versions = locations.map(([leaf_index, position]) => ({ leaf_index, position }));
    const judge: Judge<void> = async (answer, more) => {
      // A node that is behind would refuse the request, because it does not know these leaves.
      if ((await certified(known)(answer, more)).treeSize < this.#treeSize) throw behind();
      const bodies = await ownBodies(known, this.ownKey, versions, more);
      checked(InvalidProof, () => this.watcher.addOwnValues(bodies));
    };
    return nodes.ask(CHECKPOINT, judge, nodes.deadline());
  }
}
