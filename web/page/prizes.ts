// What became of the winners' prizes: a flat, an absence, or a loss. Each row has its own proof.

import type { Lottery, Prize } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Child, h } from "./dom.js";
import type { Session } from "./session.js";
import { choice, verdict } from "./terms.js";
import { count, t, titled } from "./words.js";

/** So many are asked for at a time, so that other questions get their turn. */
const AT_ONCE = 8;

/** The prizes of a lottery in one state. They are at least as new as that state. */
export class Prizes {
  private readonly known = new Map<number, Promise<Answer<Prize>>>();
  private readonly height: number;

  constructor(
    private readonly session: Session,
    readonly state: Lottery,
    /** Ends when the lottery has another state. */
    readonly signal: AbortSignal,
  ) {
    this.height = state.certificate.height;
  }

  async of(serials: number[]): Promise<Answer<Prize[]>> {
    const all: Prize[] = [];
    for (let at = 0; at < serials.length; at += AT_ONCE) {
      if (this.signal.aborted) return new Unknown("behind", "the lottery has changed");
      for (const prize of await Promise.all(serials.slice(at, at + AT_ONCE).map((serial) => this.one(serial)))) {
        if (prize instanceof Unknown) return prize;
        all.push(prize);
      }
    }
    return all;
  }

  private async one(serial: number): Promise<Answer<Prize>> {
    const asked = this.known.get(serial) ?? this.ask(serial);
    this.known.set(serial, asked);
    const prize = await asked;
    if (prize instanceof Unknown) this.known.delete(serial);
    return prize;
  }

  private async ask(serial: number): Promise<Answer<Prize>> {
    const { session, state } = this;
    const node = session.node;
    const prize = await session.fetch("LedgerService/GetMapProof", state.askPrize(serial), (answer) =>
      session.ledger.prize(state, serial, answer),
    );
    if (prize instanceof Unknown || prize.height >= this.height) return prize;
    // It could show a flat as free that has been chosen.
    session.passOver(node);
    return new Unknown("behind", `the node is at block ${prize.height}, and the lottery at ${this.height}`);
  }
}

/** A number in the list of a tier, with its position from 1. Only the order of choice shows that: any other would pass for it. */
export function cell(state: Lottery, tier: number, serial: number, position: number, prize?: Prize): HTMLElement {
  const number = String(state.numberOf(serial));
  const isRound = Boolean(state.tiers[tier]?.name) && state.tiers.some(({ name }) => !name);
  const element = h("li", { "data-at": !isRound && t(`第 ${count(position)} 位`, `#${count(position)}`) }, number);
  if (prize) mark(element, prize);
  return element;
}

/** Adds to a cell what became of its prize. */
export function mark(cell: Element, prize: Prize): void {
  cell.className = prize.lost ? "lost" : prize.isAbsent ? "absent" : "";
  cell.querySelector("small")?.remove();
  const words = became(prize);
  if (words) cell.append(h("small", null, words));
}

function became({ lost, isAbsent, unit }: Prize): Child {
  // The English terms are too long for a cell.
  const short = lost === "struck" ? "Struck" : lost === "renounced" ? "Gave up" : "Lost";
  return lost ? t(titled(verdict, lost), short) : isAbsent ? titled(choice, "absent") : unit;
}
