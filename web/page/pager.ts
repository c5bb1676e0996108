// Turns the pages of lists on a hall's screen, where nobody scrolls. A page has as many cells as fit.
//
// On a narrow screen it is not displayed, so it has no room and loads nothing.

import { type Answer, Unknown } from "./answer.js";
import { fill, h } from "./dom.js";
import { unknown } from "./parts.js";
import { t } from "./words.js";

/** How long the audience reads one page. */
const PAGE_MS = 10_000;

/** A list that is no longer gets large cells. */
const FEW = 12;

/** A list. */
export type Sheet = {
  title: string;
  length: number;
  /** That of its longest text, in digits. */
  width: number;
  /** The last position is left out. */
  cells: (from: number, to: number) => Promise<Answer<HTMLElement[]>>;
};

export class Pager {
  readonly element: HTMLElement;
  private readonly title = h("h3", null);
  private readonly number = h("span", { class: "hint" });
  private readonly list = h("ul", { class: "cells" });
  /** The same grid without cells, whose tracks say how many fit. */
  private readonly room = h("div", { class: "cells" });
  private readonly failure = h("div", { class: "spot" });
  private readonly buttons: HTMLElement;
  private sheets: Sheet[] = [];
  private fits = 0;
  private at = 0;
  private drawn = 0;
  private isHeld = false;

  constructor(signal: AbortSignal) {
    const hold = h("button", { class: "second small" }, t("暂停", "Pause"));
    hold.addEventListener("click", () => {
      this.isHeld = !this.isHeld;
      hold.textContent = this.isHeld ? t("继续", "Resume") : t("暂停", "Pause");
    });
    const next = h("button", { class: "second small", on: { click: () => this.turn() } }, t("下一页", "Next page"));
    this.buttons = h("span", { class: "turning" }, this.number, hold, next);
    this.element = h(
      "section",
      { class: "pager", "aria-live": "off", hidden: true },
      h("div", { class: "caption" }, this.title, this.buttons),
      h("div", { class: "room" }, this.room, this.list, this.failure),
    );
    const sizes = new ResizeObserver(() => this.measure() && void this.draw());
    sizes.observe(this.room);
    const timer = setInterval(() => this.isHeld || this.turn(), PAGE_MS);
    signal.addEventListener("abort", () => {
      clearInterval(timer);
      sizes.disconnect();
    });
  }

  /** Shows these lists from now on, and stays on its page. Dense cells have room for two lines, not three. */
  show(sheets: Sheet[], isDense = false): void {
    this.element.classList.toggle("dense", isDense);
    this.sheets = sheets.filter(({ length }) => length > 0);
    this.element.classList.toggle("few", !isDense && this.sheets.every(({ length }) => length <= FEW));
    this.element.hidden = this.sheets.length === 0;
    this.element.style.setProperty("--digits", String(Math.max(0, ...this.sheets.map(({ width }) => width))));
    this.measure();
    void this.draw();
  }

  /** Counts the cells that fit, and returns whether that number has changed. */
  private measure(): boolean {
    const { gridTemplateColumns, gridTemplateRows } = getComputedStyle(this.room);
    const fits = this.room.clientHeight > 0 ? gridTemplateColumns.split(" ").length * gridTemplateRows.split(" ").length : 0;
    const before = this.fits;
    this.fits = fits;
    return fits !== before;
  }

  private turn(): void {
    // One page that is complete stays as it is.
    if (this.buttons.hidden && !this.failure.firstChild) return;
    this.at++;
    void this.draw();
  }

  private async draw(): Promise<void> {
    const mine = ++this.drawn;
    if (this.fits === 0) return;
    const pages = this.sheets.flatMap((sheet) =>
      Array.from({ length: Math.ceil(sheet.length / this.fits) }, (_, at) => ({ sheet, from: at * this.fits })),
    );
    if (this.at >= pages.length) this.at = 0;
    const page = pages[this.at];
    if (!page) return;
    const cells = await page.sheet.cells(page.from, Math.min(page.from + this.fits, page.sheet.length));
    if (mine !== this.drawn) return;
    fill(this.title, page.sheet.title);
    fill(this.number, t(`第 ${this.at + 1} / ${pages.length} 页`, `Page ${this.at + 1} of ${pages.length}`));
    this.buttons.hidden = pages.length === 1;
    fill(this.list, ...(cells instanceof Unknown ? [] : cells));
    fill(this.failure, cells instanceof Unknown && unknown(cells, () => void this.draw()));
  }
}
