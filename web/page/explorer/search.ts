// What has some words: lotteries, offices and entries. The words stay on the device.

import { Unknown } from "../answer.js";
import { type Child, h } from "../dom.js";
import { Spot } from "../kept.js";
import { lotteries } from "../lotteries.js";
import { page, unknown } from "../parts.js";
import type { Place } from "../place.js";
import { hasWords, t } from "../words.js";
import { wordsIn } from "./bar.js";
import { Entries } from "./entries.js";
import { offices } from "./overview.js";

export async function search(place: Place): Promise<Child> {
  const words = wordsIn(place.name);
  const title = t(`查找“${words}”`, `Search for “${words}”`);
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const list = Spot.in(place, "lotteries");
  if (list.isEmpty && words) void lotteries(session, list, words);
  const named = session.ledger.firstAuthors.filter(({ name }) => hasWords(name, words));
  return page(
    title,
    list.element,
    named.length > 0 && h("section", null, h("h2", null, t("单位", "Offices")), offices(named)),
    new Entries(place, session, { words }).element,
  );
}
