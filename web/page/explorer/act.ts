// What an entry that issues or renews codes has done. Its body is restricted, but its authority's log says so in public.

import { type Act, type Entry, askActs, askEntry, timeOf } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { officeOf } from "../authors.js";
import type { Session } from "../session.js";
import { kind } from "../terms.js";
import { count, moment, t, titled } from "../words.js";

/** Undefined for other kinds. */
export async function actOf(session: Session, entry: Entry): Promise<Answer<Act | undefined>> {
  if (entry.kind !== "code-issue") return undefined;
  const [authority, ms] = await Promise.all([officeOf(session, entry.signers[0] ?? ""), session.fetch("LedgerService/GetEntry", askEntry(entry.leaf), timeOf)]);
  if (authority instanceof Unknown) return authority;
  if (ms instanceof Unknown) return ms;
  const id = authority?.id ?? "";
  const found = await session.fetch("CodeStatusService/ListOrders", askActs(id, ms, ms + 1), (answer) => session.ledger.acts(id, ms, ms + 1, answer));
  return found instanceof Unknown ? found : found.acts.find(({ leaf }) => leaf === entry.leaf);
}

/** The kind of an entry for people. Without its act, an issue cannot be told from a renewal. */
export function kindOf(entry: Entry, act: Act | undefined): string {
  if (entry.kind !== "code-issue" || act?.kind === "codes issued") return titled(kind, entry.kind);
  return act ? t("健康码续期", "Renewal of health codes") : t("发放健康码或续期", "Issue or renewal of health codes");
}

/** The public facts of an issue or a renewal, in one line. */
export function aboutAct({ region, codes, untilMs }: Act): string {
  const until = untilMs > 0 && t(`有效至 ${moment(untilMs)}`, `valid until ${moment(untilMs)}`);
  return [region, t(`${count(codes)} 个码`, `codes: ${count(codes)}`), until].filter(Boolean).join(" · ");
}
