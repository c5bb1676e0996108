// All winners of a group in the order drawn, or in the order of choice, loaded page by page. Each page is proven before it is
// shown: two proofs show all ranks between them.

import { type Lottery, ResultsPage, askApplicant, askResults } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { fill, h } from "./dom.js";
import { unknown } from "./parts.js";
import { type Session, unanswered } from "./session.js";
import { count, t } from "./words.js";

/** Winners that are shown at first. */
const FIRST = 24;
/** Each further page is so much longer, up to what a node sends at once. */
const GROWTH = 10;
const MOST = 10_000;

export class Winners {
  readonly element = h("div", { class: "ranks", "aria-live": "off" });
  private readonly list = h("div", null);
  private readonly foot = h("div", null);
  private shown = 0;
  private published = 0;
  private token = "";
  private loading = false;

  constructor(
    private readonly session: Session,
    private readonly lottery: Lottery,
    private readonly tier: number,
  ) {
    this.element.append(this.list, this.foot);
  }

  get isEmpty(): boolean {
    return this.shown === 0;
  }

  /** So many are published now. Ends when the first ones are shown, or cannot be loaded. */
  async grow(published: number): Promise<void> {
    this.published = published;
    if (this.loading) return;
    if (this.shown < Math.min(FIRST, published)) await this.load(FIRST - this.shown);
    else this.more();
  }

  private async load(size: number): Promise<void> {
    this.loading = true;
    const wanted = Math.min(size, this.published - this.shown);
    const serials = await this.page(wanted);
    this.loading = false;
    if (serials instanceof Unknown) {
      const again = () => {
        fill(this.foot);
        void this.load(size);
      };
      fill(this.foot, unknown(serials, again));
      return;
    }
    const label = t(`从第 ${this.shown + 1} 位起`, `From rank ${this.shown + 1}`);
    const numbers = serials.map((serial) => h("li", null, count(this.lottery.numberOf(serial))));
    this.list.append(h("ol", { class: "winners", start: this.shown + 1, "aria-label": label }, ...numbers));
    this.shown += serials.length;
    await this.grow(this.published);
  }

  private more(): void {
    const left = this.published - this.shown;
    if (left <= 0) {
      fill(this.foot);
      return;
    }
    const next = Math.min(left, MOST, this.shown * (GROWTH - 1));
    const load = (event: Event) => {
      (event.currentTarget as HTMLButtonElement).disabled = true;
      void this.load(next);
    };
    fill(
      this.foot,
      h(
        "button",
        { class: "second more", on: { click: load } },
        t(`再显示 ${count(next)} 个（还有 ${count(left)} 个）`, `Show ${count(next)} more of ${count(left)}`),
      ),
    );
  }

  /** The next numbers, proven. */
  private async page(size: number): Promise<Answer<number[]>> {
    const { session, tier } = this;
    const lottery = this.lottery.id;
    const asked = askResults(lottery, tier, size, this.token);
    const page = await session.fetch("LotteryService/ListResults", asked, (answer) => new ResultsPage(answer));
    if (page instanceof Unknown) return page;
    const serials = [...page.serials];
    const [first, last] = [serials[0], serials.at(-1)];
    if (first === undefined || last === undefined) {
      session.passOver(session.node);
      return new Unknown("missing", "the node does not have the ranks that are published");
    }
    const prove = (serial: number) =>
      session.fetch("LotteryService/GetApplicantProof", askApplicant(lottery, serial), (answer) => {
        session.ledger.standingOf(lottery, serial, answer);
        return answer;
      });
    const [top, end] = await Promise.all([prove(first), prove(last)]);
    if (top instanceof Unknown) return top;
    if (end instanceof Unknown) return end;
    try {
      const rank = session.ledger.ranks(this.lottery, tier, page, top, end);
      if (rank !== this.shown) throw new Error(`the list begins at rank ${rank}`);
    } catch (error) {
      session.passOver(session.node);
      return unanswered(error);
    }
    this.token = page.more;
    return serials;
  }
}
