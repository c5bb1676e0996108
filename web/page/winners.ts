// All winners of a group in the order drawn, or in the order of choice, as a list that grows on request.

import { Unknown } from "./answer.js";
import { fill, h } from "./dom.js";
import { unknown } from "./parts.js";
import { type Prizes, cell, mark } from "./prizes.js";
import type { Ranking } from "./ranking.js";
import { count, t } from "./words.js";

/** Winners that are shown at first. */
const FIRST = 24;
/** Each further page is so much longer, up to what a node sends at once. */
const GROWTH = 10;
const MOST = 10_000;
/** For so many winners, the list shows what became of their prizes. Each takes a proof. */
export const MARKED = 1_000;

export class Winners {
  readonly element = h("div", { class: "ranks", "aria-live": "off" });
  private readonly list = h("div", null);
  private readonly foot = h("div", null);
  private readonly unmarked = h("div", { class: "spot" });
  private serials: number[] = [];
  private published = 0;
  private loading = false;

  constructor(
    private readonly tier: number,
    private readonly ranking: Ranking,
    private prizes: Prizes,
    /** How many the reader has asked for; it stays in another language. */
    private readonly wanted: { count: number },
  ) {
    this.element.append(this.list, this.unmarked, this.foot);
  }

  /** So many are published in the state of these prizes. */
  update(published: number, prizes: Prizes): void {
    [this.published, this.prizes] = [published, prizes];
    void this.load();
  }

  private async load(): Promise<void> {
    if (this.loading) return;
    this.loading = true;
    for (let shown = this.serials.length; shown < this.due; shown = this.serials.length) {
      const serials = await this.ranking.slice(shown, this.due);
      if (serials instanceof Unknown) {
        this.loading = false;
        return fill(this.foot, unknown(serials, () => void this.load()));
      }
      const label = t(`从第 ${shown + 1} 位起`, `From rank ${shown + 1}`);
      const list = h("ol", { class: "winners", start: shown + 1, "aria-label": label });
      serials.forEach((serial, at) => list.append(cell(this.prizes.state, this.tier, serial, shown + at + 1)));
      this.list.append(list);
      this.serials = this.serials.concat(serials);
    }
    this.loading = false;
    this.more();
    await this.mark();
  }

  private get due(): number {
    return Math.min(Math.max(FIRST, this.wanted.count), this.published);
  }

  private async mark(): Promise<void> {
    const { prizes } = this;
    if (!prizes.state.hasPrizeChanges) return;
    const found = await prizes.of(this.serials.slice(0, MARKED));
    if (prizes !== this.prizes) return;
    fill(this.unmarked, found instanceof Unknown && unknown(found, () => void this.mark()));
    if (found instanceof Unknown) return;
    const cells = this.list.querySelectorAll("li");
    found.forEach((prize, at) => mark(cells[at] as Element, prize));
  }

  private more(): void {
    const shown = this.serials.length;
    const left = this.published - shown;
    const next = Math.min(left, MOST, shown * (GROWTH - 1));
    const load = (event: Event) => {
      (event.currentTarget as HTMLButtonElement).disabled = true;
      this.wanted.count = shown + next;
      void this.load();
    };
    const words = t(`再显示 ${count(next)} 个（还有 ${count(left)} 个）`, `Show ${count(next)} more of ${count(left)}`);
    fill(this.foot, left > 0 && h("button", { class: "second more", on: { click: load } }, words));
  }
}
