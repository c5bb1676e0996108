// The day on which winners choose: whose turn it is, who is next, and which flats are free.
//
// The call needs a few proofs, and comes first. The flats need one for each winner, and follow.

import { type Lottery, type Pending, type Prize, Rows, askReceipt, plainUnit } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Child, h } from "./dom.js";
import { withBody } from "./explorer/entry.js";
import { read, strings, text } from "./message.js";
import type { Prizes } from "./prizes.js";
import type { Ranking } from "./ranking.js";
import type { Session } from "./session.js";
import { choice, term, verdict } from "./terms.js";
import { count, t, titled } from "./words.js";

/** After the present number, so many are asked to get ready. */
const NEXT = 5;

/** The proven ranks of a tier, by its index. */
export type Rankings = (tier: number) => Ranking;

/** A winner who has not had a turn. Those from a waiting list have no position. */
export type Turn = { number: number; position: number | undefined };

/** The flats in the order of the rules' list, each with the number that has it. */
export type Flat = { name: string; number: number | undefined };

/** All that the winners' prizes show. */
export type Table = {
  pending: Pending;
  flats: Flat[];
  lost: { number: number; why: string }[];
  /** The name of the tier on whose waiting list a serial is. */
  waitsIn: Map<number, string>;
};

/** Whether winners choose, or have chosen. */
export function isChoosing(state: Lottery): boolean {
  return state.stage === "certified" && state.tiers.some(({ name }) => !name);
}

/** How many proofs `table` needs. */
export function rowCount({ tiers }: Lottery): number {
  return tiers.reduce((sum, { listEnd }) => sum + listEnd, 0);
}

/** The next turns: the rest of the order of choice, and then those who were promoted. */
export async function turns(rankings: Rankings, prizes: Prizes): Promise<Answer<Turn[]>> {
  const { state } = prizes;
  const tiers = [...state.tiers.entries()];
  const found: Turn[] = [];
  for (const [tier, { name, winners, reached, chosenThrough }] of [...tiers.slice(-1), ...tiers.slice(0, -1)]) {
    const first = name ? Math.max(winners, chosenThrough) : chosenThrough;
    for (let from = first; from < reached && found.length <= NEXT; from += NEXT + 1) {
      const serials = await rankings(tier).slice(from, Math.min(from + NEXT + 1, reached));
      if (serials instanceof Unknown) return serials;
      const states = await prizes.of(serials);
      if (states instanceof Unknown) return states;
      serials.forEach((serial, at) => {
        if (states[at]?.getsTurn) found.push({ number: state.numberOf(serial), position: name ? undefined : from + at + 1 });
      });
    }
  }
  return found.slice(0, NEXT + 1);
}

/** The flats to which the lottery committed, from the entry that opened it. */
export async function listedFlats(session: Session, state: Lottery): Promise<Answer<string[]>> {
  if (!state.facts.listedUnits) return [];
  const { id } = state;
  const found = await session.fetch("LedgerService/GetReceipt", askReceipt(id), (receipt) => ({
    entry: session.ledger.entry(id, receipt),
    receipt,
  }));
  const entry = found instanceof Unknown ? found : await withBody(session, found);
  if (entry instanceof Unknown) return entry;
  return entry.body ? strings(read("LotteryOpen", entry.body), "units").map(text) : [];
}

/** Asks for the prizes of all winners and of the waiting lists. */
export async function table(rankings: Rankings, prizes: Prizes, listed: string[]): Promise<Answer<Table>> {
  const { state } = prizes;
  const rows = new Rows();
  const flats = new Map<string, Flat>(listed.map((name) => [plainUnit(name), { name, number: undefined }]));
  const lost: Table["lost"] = [];
  const waitsIn = new Map<number, string>();
  for (const [tier, { name, listEnd, reached }] of state.tiers.entries()) {
    const serials = await rankings(tier).slice(0, listEnd);
    if (serials instanceof Unknown) return serials;
    const states = await prizes.of(serials);
    if (states instanceof Unknown) return states;
    serials.forEach((serial, rank) => {
      const [prize, number] = [states[rank] as Prize, state.numberOf(serial)];
      rows.add(tier, rank, serial, prize);
      if (prize.lost && rank < reached) lost.push({ number, why: prize.lost });
      if (rank >= reached) waitsIn.set(serial, name);
      const key = plainUnit(prize.unit ?? "");
      if (prize.unit) flats.set(key, { name: flats.get(key)?.name ?? prize.unit, number });
    });
  }
  return { pending: state.pending(rows), flats: [...flats.values()], lost, waitsIn };
}

/** The board that calls the numbers. */
export function calling([present, ...next]: Turn[]): Child {
  if (!present) return null;
  const place = ({ position }: Turn) =>
    h("small", null, position ? t(`第 ${count(position)} 位`, `#${count(position)}`) : t("递补", "promoted"));
  return h(
    "div",
    { class: "calling" },
    h("div", { class: "called" }, h("h3", null, t("现在选房的编号", "Now choosing")), h("strong", null, present.number), place(present)),
    next.length > 0 &&
      h(
        "div",
        { class: "ready" },
        h("h3", null, t("请准备", "Get ready")),
        h("ol", null, ...next.map((turn) => h("li", null, h("strong", null, turn.number), place(turn)))),
      ),
  );
}

/** Who can still choose, who is next on the waiting list, and who has lost a prize. A line names `most` numbers. */
export function remarks(state: Lottery, { pending, lost, waitsIn }: Table, most: number): Child {
  const numbers = (serials: Float64Array) => [...serials].map((serial) => state.numberOf(serial));
  const because = (why: string): [string, number[]] => [
    titled(verdict, why),
    lost.filter((one) => one.why === why).map(({ number }) => number),
  ];
  const tiers = [...new Set(waitsIn.values())];
  const waiting = (tier: string): [string, number[]] => [
    titled(term, "waiting-list") + (tiers.length > 1 ? t(`（${tier}）`, ` (${tier})`) : ""),
    numbers(pending.waiting.filter((serial) => waitsIn.get(serial) === tier)),
  ];
  const lines: [string, number[]][] = [
    [t(`${titled(choice, "absent")}，可以补选`, "Did not come, can still choose"), numbers(pending.absent)],
    [t("即将递补", "About to be promoted"), numbers(pending.promotable)],
    ...["renounced", "struck", "vacated"].map(because),
    ...tiers.map(waiting),
  ];
  const line = ([name, all]: [string, number[]]) => {
    const more = all.length > most && t(` 等 ${count(all.length)} 户`, ` and ${count(all.length - most)} more`);
    const named = all.slice(0, most).join(t("、", ", "));
    return h("li", null, name, t("：", ": "), h("strong", null, named), more);
  };
  return h("ul", { class: "remarks" }, ...lines.filter(([, all]) => all.length > 0).map(line));
}

/** The title of the flats. Without a list in the rules, only those are known that were chosen. */
export function flatsTitle(flats: Flat[], isListed: boolean): string {
  const [all, free] = [count(flats.length), count(flats.filter(({ number }) => number === undefined).length)];
  return isListed ? t(`房源：共 ${all} 套，可选 ${free} 套`, `Flats: ${free} of ${all} are free`) : t(`已选 ${all} 套`, `Chosen flats: ${all}`);
}

export function flatCell({ name, number }: Flat): HTMLElement {
  const words = number === undefined ? t("可选", "free") : t(`${number} 号已选`, `no. ${number}`);
  return h("li", { class: number === undefined ? "flat free" : "flat taken" }, h("span", null, name), h("small", null, words));
}

/** The width of the longest name, in digits. A Chinese character takes one and a half. */
export function widthOf(flats: Flat[]): number {
  return flats.reduce((most, { name }) => Math.max(most, name.length + name.replace(/[ -~]/g, "").length / 2), 0);
}
