// Lets the watches of a session take turns, so that many watches delay each other instead of the session's other calls.

import type { Lifetime } from "./lifetime.js";

/** While one watch waits for a node, another one can verify. */
const AT_ONCE = 2;
/** A watch that takes longer is waiting for a node. It continues, but no longer holds back the others. */
const TURN_MS = 250;

/** @internal */
export class Turns {
  #free = AT_ONCE;
  readonly #waiting = new Set<() => void>();

  /** Runs `work` when it is its turn. Throws if the lifetime closes first. */
  async take(lifetime: Lifetime, work: () => Promise<void>): Promise<void> {
    const hasTurn = await this.#wait(lifetime);
    let isReleased = !hasTurn;
    const release = () => {
      if (!isReleased) this.#release();
      isReleased = true;
    };
    const timer = setTimeout(release, TURN_MS);
    try {
      lifetime.checkOpen();
      await work();
    } finally {
      clearTimeout(timer);
      release();
    }
  }

  /** Returns false if the lifetime closes first. */
  async #wait(lifetime: Lifetime): Promise<boolean> {
    if (this.#free > 0) {
      this.#free--;
      return true;
    }
    let removeListener = () => {};
    const hasTurn = await new Promise<boolean>((resolve) => {
      const begin = () => resolve(true);
      this.#waiting.add(begin);
      removeListener = lifetime.onClose(() => {
        this.#waiting.delete(begin);
        resolve(false);
      });
    });
    removeListener();
    return hasTurn;
  }

  #release(): void {
    const [next] = this.#waiting;
    if (next) {
      this.#waiting.delete(next);
      next();
    } else {
      this.#free++;
    }
  }
}
