// Ends the requests and pauses of a session or a watch when it is closed.

import { CairnError, Usage } from "./errors.js";

/** The cause of a call that fails because its session is closed. */
export const SESSION_CLOSED = "SESSION_CLOSED";
/** The longest time of a timer. A timer with a longer time fires at once. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** An `AbortSignal`. That name would make the library's types depend on those of browsers or of Node.js. */
export type Signal = {
  readonly aborted: boolean;
  addEventListener(type: "abort", listener: () => void, options: { once: boolean }): void;
};

/** Node.js warns about more than ten listeners of one signal, so all users of a signal share one listener. */
const signalLifetimes = new WeakMap<Signal, Lifetime>();

export class Lifetime {
  #isClosed = false;
  readonly #listeners = new Set<() => void>();

  /** Closes together with any of its parents. */
  constructor(...parents: Lifetime[]) {
    for (const parent of parents) this.onClose(parent.onClose(() => this.close()));
  }

  /** The lifetime that closes when the signal is aborted. Use it only as a parent, because it is shared. */
  static fromSignal(signal: Signal | undefined): Lifetime {
    if (signal === undefined) return new Lifetime();
    if (typeof signal?.addEventListener !== "function") throw new Usage("signal must be the signal of an AbortController");
    const shared = signalLifetimes.get(signal);
    if (shared) return shared;
    const lifetime = new Lifetime();
    if (signal.aborted) lifetime.close();
    else signal.addEventListener("abort", () => lifetime.close(), { once: true });
    signalLifetimes.set(signal, lifetime);
    return lifetime;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener();
  }

  /** Calls `listener` at the close, or at once if that has happened. Returns a function that removes the listener. */
  onClose(listener: () => void): () => void {
    if (this.#isClosed) listener();
    else this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  checkOpen(): void {
    if (this.#isClosed) throw new CairnError("the session is closed; call connect for a new one", "", SESSION_CLOSED);
  }

  /** Pauses, and throws at a close. */
  async sleep(ms: number): Promise<void> {
    let removeListener = () => {};
    await new Promise<void>((resume) => {
      const timer = setTimeout(resume, Math.min(Math.max(0, ms), LONGEST_TIMER_MS));
      removeListener = this.onClose(() => {
        clearTimeout(timer);
        resume();
      });
    });
    removeListener();
    this.checkOpen();
  }
}

/**
 * Yields the items of `open`, until the session closes, the signal is aborted, or `return` is called. The iteration then ends
 * without an error.
 */
export function untilClosed<T>(session: Lifetime, signal: Signal | undefined, open: (lifetime: Lifetime) => AsyncIterable<T>): AsyncGenerator<T> {
  // Otherwise a loop that restarts its watch would spin for ever.
  session.checkOpen();
  let lifetime: Lifetime | undefined;
  async function* iterate(): AsyncGenerator<T> {
    lifetime = new Lifetime(session, Lifetime.fromSignal(signal));
    try {
      for await (const item of open(lifetime)) {
        lifetime.checkOpen();
        yield item;
      }
    } catch (error) {
      if (!(error instanceof CairnError && lifetime.isClosed)) throw error;
    } finally {
      lifetime.close();
    }
  }
  const generator = iterate();
  // A generator queues `return` behind a `next` that is waiting.
  const finish = generator.return.bind(generator);
  generator.return = (value) => {
    lifetime?.close();
    return finish(value);
  };
  return generator;
}
