// The result behind the link in a text message: #/n/LEDGER/LOTTERY/NUMBER.
//
// The link has no secret, so the page shows the result of a number, and not whose it is. Ledger and lottery are the first
// digits of their ids, because a message is short.

import type { ApplicantResult } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Child, h } from "./dom.js";
import { Spot } from "./kept.js";
import { type Judge, earlier, last, outcome, stored } from "./last.js";
import { listed } from "./lotteries.js";
import type { Place } from "./place.js";
import { busy, cautions, incomplete, page, refused, unknown } from "./parts.js";
import { type Session, isLottery } from "./session.js";
import { Absent, MAX_SERIAL, type Words, absent, told } from "./standing.js";
import { t } from "./words.js";

/** Programs for messages often take the full stop after a link for a part of it. */
const LINK = /^#\/n\/([0-9a-f]{8,64})\/([0-9a-f]{16,64})\/(\d{1,10})(?!\d)/;

export async function link(place: Place): Promise<Child> {
  const title = t("摇号结果", "Result of the lottery");
  const [, ledger, lottery, digits] = LINK.exec(location.hash.toLowerCase()) ?? [];
  const number = Number(digits);
  if (!ledger || !lottery || number > MAX_SERIAL) return page(title, incomplete());
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  if (!session.ledger.chainId.startsWith(ledger)) {
    const words = t("这个链接属于另一个账本。请询问发短信的单位。", "This link is of another ledger. Ask the office that sent it.");
    return page(title, refused(words));
  }
  const spot = Spot.in(place, "result");
  const load = () => {
    const kept = last();
    const known = kept?.chain === session.ledger.chainId && kept.lottery.startsWith(lottery) && kept.number === number ? kept : null;
    // A weak connection can take half a minute to fail.
    const before = known && stored(session, known.lottery, known.serial, judge(session, known));
    const meanwhile = () => (before ? old(session, before, busy(t("正在更新……", "Updating…"))) : busy());
    void spot.answer(meanwhile, result(session, known ?? rowOf(session, lottery, number), load));
  };
  if (spot.isEmpty) load();
  return page(title, spot.element);
}

type Row = { lottery: string; serial: number };

function judge({ ledger }: Session, { lottery, serial }: Row): Judge {
  return (answer, nowMs) => ledger.standingOf(lottery, serial, answer, nowMs);
}

/** The row that a link means. A node's list says only where to look. */
async function rowOf(session: Session, prefix: string, number: number): Promise<Answer<Row | Absent>> {
  let lottery = prefix;
  if (!isLottery(prefix)) {
    // A list has no time. The checkpoint finds a node that is not behind.
    const newest = await session.checkpoint();
    const all = newest instanceof Unknown ? newest : await listed(session);
    if (all instanceof Unknown) return all;
    const [found, ...others] = all.filter(({ id }) => id.startsWith(prefix));
    if (!found || others.length > 0) {
      session.passOver(session.node);
      return new Unknown("missing", `${found ? "several lotteries begin" : "no lottery begins"} with ${prefix}`);
    }
    lottery = found.id;
  }
  const state = await session.lottery(lottery);
  if (state instanceof Unknown) return state;
  const serial = state?.serialOf(number);
  return serial === undefined ? new Absent(state) : { lottery, serial };
}

async function result(session: Session, asked: Row | ReturnType<typeof rowOf>, again: () => void): Promise<Words> {
  const began = performance.now();
  const row = await asked;
  if (row instanceof Unknown) return () => unknown(row, again);
  const found = row instanceof Absent ? row : await outcome(session, row.lottery, row.serial, judge(session, row));
  const took = performance.now() - began;
  if (found instanceof Absent) return () => absent(found);
  if ("fresh" in found) {
    const standing = found.fresh;
    return () => told({ standing, took, session, beside: () => cautions(session, standing.certificate) });
  }
  const { failed, stored } = found;
  return () => (stored ? old(session, stored, unknown(failed, again)) : unknown(failed, again));
}

function old(session: Session, standing: ApplicantResult, more: Child): Child {
  return told({ standing, took: 0, session, beside: () => h("div", { class: "cautions" }, earlier(standing), more) });
}
