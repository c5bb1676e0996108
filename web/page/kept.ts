// What stays when the reader changes the language or comes back with the browser's buttons.
//
// Each entry of the browser's history has its own. It lives in this page's memory alone.

import { type Child, fill, h } from "./dom.js";
import type { Place } from "./place.js";

/** The thing with this name, which is made the first time. */
export function keep<T>({ kept }: Place, name: string, make: () => T): T {
  const found = (kept.get(name) as T | undefined) ?? make();
  kept.set(name, found);
  return found;
}

/** A place for an answer. It is put into words again when the language changes. */
export class Spot {
  readonly element = h("div", { class: "spot", "aria-live": "polite" });
  private words: ((signal: AbortSignal) => Child) | undefined;
  private asked = 0;

  constructor(private signal: AbortSignal) {}

  /** The one with this name in `place`. */
  static in(place: Place, name: string): Spot {
    const spot = keep(place, name, () => new Spot(place.signal));
    spot.signal = place.signal;
    if (spot.words) spot.show(spot.words);
    return spot;
  }

  get isEmpty(): boolean {
    return !this.words;
  }

  /** Shows what `words` makes, now and in another language. The signal ends when the place is left. */
  show(words: (signal: AbortSignal) => Child): void {
    this.words = words;
    fill(this.element, words(this.signal));
  }

  /**
   * Shows `meanwhile`, if there is one, and then the answer, unless another question was asked since. Returns whether the answer was
   * shown.
   */
  async answer(meanwhile: (() => Child) | undefined, later: Promise<(signal: AbortSignal) => Child>): Promise<boolean> {
    const mine = ++this.asked;
    if (meanwhile) this.show(meanwhile);
    const words = await later;
    if (mine !== this.asked) return false;
    this.show(words);
    return true;
  }

  clear(): void {
    this.asked++;
    this.words = undefined;
    fill(this.element);
  }
}
