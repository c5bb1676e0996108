// The results of a drawn lottery: on a hall's screen page by page, and below it, or on a phone, as lists.

import type { Lottery, Pending } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { heading } from "./board.js";
import { type Table, calling, flatCell, flatsTitle, isChoosing, listedFlats, remarks, rowCount, table, turns, widthOf } from "./choosing.js";
import { fill, h } from "./dom.js";
import { keep } from "./kept.js";
import type { Place } from "./place.js";
import { Pager, type Sheet } from "./pager.js";
import { progress, share, unknown } from "./parts.js";
import { Prizes, cell } from "./prizes.js";
import { Ranking } from "./ranking.js";
import type { Session } from "./session.js";
import { tierName } from "./way.js";
import { MARKED, Winners } from "./winners.js";
import { count, t } from "./words.js";

/** Nobody scrolls on such a screen. As in style.css. */
const HALL = "(min-width: 75rem)";
/** After each choice, so many proofs are asked for without a request: on a hall's screen, and on a phone. */
const [ROWS_IN_HALL, ROWS_ON_PHONE] = [5_000, 150];
/** A line beside the calling board has room for so many numbers. */
const NAMED_IN_HALL = 5;
/** So many winners fit on one page of a hall's screen. */
const ON_ONE_PAGE = 30;
/** If the state does not show every choice, the prizes are asked for again after this time. */
const AGAIN_MS = 15_000;

/** The results of one attempt. */
export class Results {
  /** What a hall sees. */
  readonly screen: HTMLElement[];
  /** What it sees beside that. */
  readonly aside = h("div", { class: "spot aside" });
  /** The lists. */
  readonly lists: HTMLElement;
  private pending: { revision: string; found: Pending } | undefined;
  private readonly call = h("div", { class: "spot call" });
  private readonly remarks = h("div", { class: "spot" });
  private readonly flats = h("section", { class: "spot flats" });
  private readonly pager: Pager;
  private readonly tiers: { bar: ReturnType<typeof progress>; winners: Winners }[];
  private prizes: Prizes;
  private over = new AbortController();
  private revision = "";
  private askedAt = 0;
  private hasFailed = false;
  private readonly kept: { listed?: string[]; isWanted?: boolean };

  constructor(
    private readonly session: Session,
    state: Lottery,
    private readonly place: Place,
    /** Called when `pendingIn` has another answer. */
    private readonly changed: () => void,
  ) {
    this.kept = keep(place, "flats", () => ({}));
    this.prizes = new Prizes(session, state, this.over.signal);
    this.pager = new Pager(place.signal);
    this.screen = [this.call, this.pager.element];
    this.lists = h("div", { class: "page" }, this.remarks, this.flats);
    const all = state.tiers;
    this.tiers = all.map((tier, at) => {
      const wanted = keep(place, `wanted ${state.attempt} ${at}`, () => ({ count: 0 }));
      const [bar, winners] = [progress(tierName(tier.name)), new Winners(at, this.ranking(at), this.prizes, wanted)];
      this.lists.append(h("section", { class: "tier" }, ...(all.length > 1 ? heading(tier) : []), bar.element, winners.element));
      return { bar, winners };
    });
    const isLong = all.some(({ winners }) => winners > MARKED);
    const hint = isLong
      ? t(
          "编号按摇出的顺序排列。名额之后可能递补给别人：查一个编号，就能看到现在的情况。",
          "Numbers are in the order drawn. A place can pass to somebody else later: look for a number to see how it stands now.",
        )
      : t("编号按摇出的顺序排列。查一个编号，可以看到详细情况。", "Numbers are in the order drawn. Look for a number to see its details.");
    this.lists.append(h("p", { class: "hint" }, hint));
    place.signal.addEventListener("abort", () => this.over.abort());
  }

  /** Shows this state, unless it is the one that is shown. */
  update(state: Lottery, isForced = false): void {
    const mayDiffer = isChoosing(state) && !state.countsChoices && performance.now() - this.askedAt > AGAIN_MS;
    if (state.revision === this.revision && !mayDiffer && !this.hasFailed && !isForced) return;
    [this.revision, this.askedAt, this.hasFailed] = [state.revision, performance.now(), false];
    this.over.abort();
    this.over = new AbortController();
    const prizes = new Prizes(this.session, state, this.over.signal);
    this.prizes = prizes;
    // The call is asked for before the lists.
    if (isChoosing(state)) void this.choose(prizes);
    else this.pager.show(this.together() ?? this.sheets());
    state.tiers.forEach(({ published, winners }, at) => {
      const shown = share(published, winners);
      this.tiers[at]?.bar.show(published, winners, t(`已公布 ${shown} 名中签者`, `${shown} winners are published`));
      this.tiers[at]?.winners.update(published, prizes);
    });
  }

  /** All that the lottery waits for, once the prizes of this state are known. */
  pendingIn({ revision }: Lottery): Pending | undefined {
    return this.pending?.revision === revision ? this.pending.found : undefined;
  }

  private ranking(tier: number): Ranking {
    const { state } = this.prizes;
    return keep(this.place, `ranking ${state.attempt} ${tier}`, () => new Ranking(this.session, state, tier));
  }

  /** The winners of each tier, and the order of choice. */
  private sheets(): Sheet[] {
    const { prizes } = this;
    const { state } = prizes;
    const width = String(state.numberOf(state.rows)).length;
    return state.tiers.map(({ name, published, winners }, tier, all) => {
      const called = all.length > 1 ? tierName(name) : t("中签编号", "Winning numbers");
      const part = published < winners && t(`（已公布 ${share(published, winners)}）`, ` (${share(published, winners)} are published)`);
      const cells = async (from: number, to: number): Promise<Answer<HTMLElement[]>> => {
        const serials = await this.ranking(tier).slice(from, to);
        if (serials instanceof Unknown) return serials;
        const states = state.hasPrizeChanges ? await prizes.of(serials) : [];
        return states instanceof Unknown ? states : serials.map((serial, at) => cell(state, tier, serial, from + at + 1, states[at]));
      };
      return { title: called + (part || t(`（${count(winners)} 个）`, ` (${count(winners)})`)), length: published, width, cells };
    });
  }

  /** Few winners on one page, each with their tier: in the order of choice once that is published, and else as drawn. */
  private together(): Sheet[] | undefined {
    const { tiers } = this.prizes.state;
    const sheets = this.sheets();
    const rounds = [...tiers.entries()].filter(([, { name }]) => name);
    const sum = (count: "winners" | "published") => rounds.reduce((all, [, tier]) => all + tier[count], 0);
    const [winners, length] = [sum("winners"), sum("published")];
    if (tiers.length < 2 || winners > ON_ONE_PAGE) return undefined;
    const order = sheets.find((sheet, at) => !tiers[at]?.name && sheet.length === winners);
    const cells = async (from: number, to: number): Promise<Answer<HTMLElement[]>> => {
      const drawn: HTMLElement[] = [];
      for (const [at, { name, published }] of rounds) {
        const round = (await sheets[at]?.cells(0, published)) ?? [];
        if (round instanceof Unknown) return round;
        for (const one of round) one.dataset["tier"] = rounds.length > 1 ? name : "";
        drawn.push(...round);
      }
      const ordered = await order?.cells(from, to);
      if (!ordered || ordered instanceof Unknown) return ordered ?? drawn.slice(from, to);
      const tierOf = new Map(drawn.map((one) => [one.firstChild?.textContent, one.dataset["tier"]]));
      for (const one of ordered) one.dataset["tier"] = tierOf.get(one.firstChild?.textContent) ?? "";
      return ordered;
    };
    const title = order?.title ?? t(`中签编号（已公布 ${share(length, winners)}）`, `Winning numbers (${share(length, winners)} are published)`);
    return [{ title, length, width: sheets[0]?.width ?? 0, cells }];
  }

  private async choose(prizes: Prizes): Promise<void> {
    const { state, signal } = prizes;
    const rankings = (tier: number) => this.ranking(tier);
    const next = await turns(rankings, prizes);
    if (signal.aborted) return;
    if (next instanceof Unknown) return this.fail(next);
    fill(this.call, calling(next));
    if (!this.kept.isWanted && rowCount(state) > (matchMedia(HALL).matches ? ROWS_IN_HALL : ROWS_ON_PHONE)) return this.offer();
    this.updating(true);
    const listed = this.kept.listed ?? (await listedFlats(this.session, state));
    if (!(listed instanceof Unknown)) this.kept.listed = listed;
    const found = listed instanceof Unknown ? listed : await table(rankings, prizes, listed);
    if (signal.aborted) return;
    if (found instanceof Unknown) return this.fail(found);
    this.showTable(state, found, Boolean(this.kept.listed?.length));
  }

  private showTable(state: Lottery, found: Table, isListed: boolean): void {
    this.updating(false);
    const { flats, pending } = found;
    const title = flatsTitle(flats, isListed);
    const cells = async (from: number, to: number) => flats.slice(from, to).map(flatCell);
    const sheet: Sheet = { title, length: flats.length, width: widthOf(flats), cells };
    // Whoever chooses has to see the free flats at any moment.
    const order = isListed && !pending.isFinal ? [] : this.sheets().slice(-1);
    this.pager.show([sheet, ...order], order.length === 0);
    fill(this.aside, remarks(state, found, NAMED_IN_HALL));
    fill(this.remarks, remarks(state, found, MARKED));
    fill(this.flats, ...(flats.length > 0 ? [h("h3", null, title), h("ul", { class: "cells" }, ...flats.map(flatCell))] : []));
    this.pending = { revision: state.revision, found: pending };
    this.changed();
  }

  /** With many winners, the flats follow the call by some seconds. Until then, one that was just chosen is shown as free. */
  private updating(is: boolean): void {
    for (const place of [this.aside, this.remarks, this.flats, this.pager.element]) {
      if (is) place.dataset["updating"] = t("正在更新……", "Updating…");
      else delete place.dataset["updating"];
    }
  }

  /** A phone would ask for hundreds of proofs after each choice. */
  private offer(): void {
    const click = () => {
      this.kept.isWanted = true;
      this.update(this.prizes.state, true);
    };
    fill(this.flats, h("button", { class: "second", on: { click } }, t("显示房源和候补名单", "Show the flats and the waiting list")));
    this.pager.show(this.sheets().slice(-1));
  }

  /** An earlier call or table would look like the present one. The next update asks again. */
  private fail(why: Unknown): void {
    this.updating(false);
    this.hasFailed = true;
    this.pending = undefined;
    fill(this.call, unknown(why, () => this.update(this.prizes.state)));
    for (const place of [this.aside, this.remarks, this.flats]) fill(place);
    this.pager.show([]);
    this.changed();
  }
}
