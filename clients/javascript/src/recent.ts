// Chooses a node that is not behind, and refuses stale responses, by the rules of the Rust client.
// A response that lacks a write of this connection is never accepted.

import { NotFound, Unknown } from "./errors.js";
import type { Answer, Judge, Nodes, Question } from "./nodes.js";

/** An older certificate is from a node that is behind: members renew the newest one every 3 seconds. */
const OLD_MS = 20_000;
/** The pause after all nodes were asked for a recent certificate in vain. */
const ASK_AGAIN_MS = 10_000;
/** How long a node that disagrees gets to receive the newest certificate. */
const CATCH_UP_MS = 300;
export const CHECKPOINT: Question = { path: "/api/v1/checkpoint" };

/** An answer under a node's newest certificate. */
export type Dated = { readonly latestAsOfMs: number; readonly treeSize: number };

/** The error for a response that will soon be newer. The node is asked again, or the next one. */
export function behind(): Unknown {
  return new Unknown("the node does not have the newest certificate yet; call again", "", "OLD_ANSWER");
}

/** How old an answer is. This machine's clock may be behind. */
function age({ latestAsOfMs }: Dated): number {
  return Math.abs(Date.now() - latestAsOfMs);
}

/** Whether the members have renewed this certificate in time. If not, another node may have a newer one. */
export function isRenewed({ latestAsOfMs }: Dated): boolean {
  return Date.now() - latestAsOfMs <= OLD_MS;
}

/** The error for an answer that is too old. `what` says what is unknown. */
function tooOld(answer: Dated, what: string): Unknown {
  const message =
    `the newest certificate is ${Math.round(age(answer) / 1000)} s old, so ${what}: the ledger has no quorum, ` +
    "the node is cut off, or this machine's clock is wrong; to accept an older state, raise maxAgeMs";
  return new Unknown(message, "", "OLD_ANSWER");
}

export class Recent<Checkpoint extends Dated> {
  readonly #nodes: Nodes;
  readonly #certified: Judge<Checkpoint>;
  readonly #maxAgeMs: number;
  /** The last answer with a newest certificate. */
  #last: Answer<Dated> | undefined;
  #searchFailedAt = 0;
  /** The size of a log that has the writes of this connection, and the time of the last write. */
  #written = { treeSize: 0, atMs: 0 };

  /** `certified` verifies a node's newest checkpoint. */
  constructor(nodes: Nodes, certified: Judge<Checkpoint>, maxAgeMs: number) {
    this.#nodes = nodes;
    this.#certified = certified;
    this.#maxAgeMs = maxAgeMs;
  }

  /** The same rules for the nodes of a watch, whose reads also cover the writes of this connection. */
  within(nodes: Nodes): Recent<Checkpoint> {
    const recent = new Recent(nodes, this.#certified, this.#maxAgeMs);
    recent.#written = this.#written;
    return recent;
  }

  /**
   * The size of a log that has the recent writes of this connection. The age limit covers earlier writes, and a
   * disaster recovery may have dropped them.
   */
  get minTreeSize(): number {
    const isRecent = Date.now() - this.#written.atMs <= 2 * Math.max(this.#maxAgeMs, OLD_MS);
    return isRecent ? this.#written.treeSize : 0;
  }

  /** Makes later reads cover the certified entry at this leaf. */
  cover(leafIndex: number): void {
    this.#written.treeSize = Math.max(this.minTreeSize, leafIndex + 1);
    this.#written.atMs = Date.now();
  }

  /** Returns a response that is recent enough to say what holds now, or throws `Unknown`. `what` says what is then unknown. */
  current<T extends Dated>(response: T, what = "this may have changed since"): T {
    if (age(response) <= this.#maxAgeMs) return response;
    throw tooOld(response, what);
  }

  /** Whether there is no need to ask other nodes for a newer response. */
  #isRecent(response: Dated): boolean {
    return isRenewed(response) && Date.now() - response.latestAsOfMs <= this.#maxAgeMs;
  }

  /** The newest checkpoint, of any age. */
  checkpoint(until: number): Promise<Checkpoint> {
    return this.newest(CHECKPOINT, this.#certified, until);
  }

  /** Goes to a node that is not behind, if there is one. Call it before a question whose answer has no age. */
  async settle(until: number): Promise<Dated> {
    const last = this.#last;
    return last?.node === this.#nodes.node && this.#isRecent(last.value) ? last.value : this.checkpoint(until);
  }

  /** A recent answer, or else the newest one of all nodes. Later calls go to the node that gave it. */
  async newest<T extends Dated>(question: Question, verified: Judge<T>, until: number): Promise<T> {
    const { minTreeSize } = this;
    // An old or dishonest node ignores the size in the request.
    const judge: Judge<T> = async (answer, more, source) => {
      const response = await verified(answer, more, source);
      if (response.treeSize < minTreeSize) throw behind();
      return response;
    };
    let best = await this.#found(question, judge, until);
    if (!this.#isRecent(best.value) && Math.abs(Date.now() - this.#searchFailedAt) >= ASK_AGAIN_MS) {
      for (const other of await this.#nodes.askAll(question, judge, until, (response) => this.#isRecent(response))) {
        if (other.value.latestAsOfMs > best.value.latestAsOfMs) best = other;
      }
      this.#nodes.use(best.node);
      if (!this.#isRecent(best.value)) this.#searchFailedAt = Date.now();
    }
    // Not the response itself, which may be large, or be freed.
    this.#last = { node: best.node, value: { latestAsOfMs: best.value.latestAsOfMs, treeSize: best.value.treeSize } };
    return best.value;
  }

  /**
   * For a question whose answer has no proof: asks the node in use, and then the others, until two answers have the same
   * `key`. Those two come first.
   */
  async opinions<T>(question: Question, judge: Judge<T>, until: number, key: (value: T) => string): Promise<Answer<T>[]> {
    const first = await this.#nodes.answer(question, judge, until);
    const ofRecent: Judge<T> = async (answer, more, source) => {
      const value = await judge(answer, more, source);
      if (key(value) === key(first.value)) return value;
      // An honest node that is behind would outvote one that is not.
      await this.#nodes.lifetime.sleep(CATCH_UP_MS);
      if (!isRenewed(await this.#certified(await more(CHECKPOINT), more, source))) throw new Unknown("it is behind");
      return judge(await more(question), more, source);
    };
    const keys = [key(first.value)];
    const votes = (value: T) => keys.filter((other) => other === key(value)).length;
    const isConfirmed = (value: T) => keys.push(key(value)) > 0 && votes(value) > 1;
    const others = await this.#nodes.askAll(question, ofRecent, until, isConfirmed, this.#nodes.others(first.node));
    return [first, ...others].sort((one, other) => votes(other.value) - votes(one.value));
  }

  /** An answer that does not change once it exists, such as a receipt. */
  async lasting<T>(question: Question, judge: Judge<T>, until: number): Promise<T> {
    return (await this.#found(question, judge, until)).value;
  }

  /** "Not found" counts only if no node finds it, and one of them has a certificate within the maximum age. */
  async #found<T>(question: Question, judge: Judge<T>, until: number): Promise<Answer<T>> {
    try {
      return await this.#nodes.answer(question, judge, until);
    } catch (error) {
      if (!(error instanceof NotFound) || question === CHECKPOINT) throw error;
      const [found] = await this.#nodes.askAll(question, judge, until, () => true);
      if (found) {
        this.#nodes.use(found.node);
        return found;
      }
      this.current(await this.settle(until), `it may exist by now (${error.message})`);
      throw error;
    }
  }
}
