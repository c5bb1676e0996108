// The explorer's first pages: the ledger with its state, its entries and its members; and all lotteries.

import { Unknown } from "../answer.js";
import { type Child, h } from "../dom.js";
import { Spot } from "../kept.js";
import { lotteries } from "../lotteries.js";
import { busy, page, unknown } from "../parts.js";
import type { Place } from "../place.js";
import type { Session } from "../session.js";
import { count, t } from "../words.js";
import { Entries } from "./entries.js";
import { agreement, overview } from "./overview.js";
import { state } from "./state.js";

export async function log(place: Place): Promise<Child> {
  const title = t("查阅账本", "The ledger");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  if (place.name) return page(title, new Entries(place, session, { last: Math.max(0, Math.floor(Number(place.name)) || 0) }).element);
  return page(title, ...newest(place, session));
}

function newest(place: Place, session: Session): Child[] {
  const entries = new Entries(place, session, {});
  const [about, nodes] = [Spot.in(place, "about"), Spot.in(place, "nodes")];
  // Rows do not move by themselves under somebody who reads them.
  const newer = h("button", { class: "second newer", hidden: true });
  newer.addEventListener("click", () => {
    newer.hidden = true;
    void entries.load();
  });
  const top = state(place, session, (certificate) => {
    const more = certificate.entries - (entries.size ?? certificate.entries);
    newer.hidden = more <= 0;
    newer.textContent = t(`显示 ${count(more)} 条新记录`, `Show new entries: ${count(more)}`);
    if (!about.isEmpty) return;
    about.show(() => overview(session, certificate, nodes.element));
    void nodes.answer(() => busy(), agreement(session, certificate));
  });
  return [top, newer, entries.element, about.element];
}

export async function allLotteries(place: Place): Promise<Child> {
  const title = t("全部摇号", "All lotteries");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const list = Spot.in(place, "lotteries");
  if (list.isEmpty) void lotteries(session, list, "");
  return page(title, list.element);
}
