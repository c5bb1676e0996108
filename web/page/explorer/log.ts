// The ledger's page: what the ledger is, a search, and its entries, the newest first.

import { type Certificate, type Entry, type Lottery, askReceipt } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { names } from "../authors.js";
import { type Child, h } from "../dom.js";
import type { Row } from "../files.js";
import { Spot } from "../kept.js";
import type { Place } from "../main.js";
import { busy, cautions, page, saves, signed, unknown } from "../parts.js";
import type { Session } from "../session.js";
import { shape } from "../shapes.js";
import { kind } from "../terms.js";
import { count, latest, t, titled } from "../words.js";
import { checker } from "./check.js";
import { lotteryOf } from "./content.js";
import { search } from "./entry.js";
import { agreement, overview } from "./overview.js";

/** Entries on one page. */
const SHOWN = 20;

/** An entry with the names of its signers, and the lottery that it belongs to. */
type Listed = { entry: Entry; signers: string[]; lottery: Lottery | undefined };

export async function log(place: Place): Promise<Child> {
  const title = t("查阅账本", "The ledger");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const [head, nodes, list] = [Spot.in(place, "head"), Spot.in(place, "nodes"), Spot.in(place, "log")];
  const isFirst = place.name === "";
  const load = async () => {
    list.show(() => busy());
    const newest = await session.checkpoint();
    if (newest instanceof Unknown) return list.show(() => unknown(newest, () => void load()));
    if (isFirst) {
      head.show(() => overview(session, newest, nodes.element));
      void nodes.answer(() => busy(), agreement(session, newest));
    }
    const last = Math.min(isFirst ? newest.entries : Math.max(0, Math.floor(Number(place.name)) || 0), newest.entries - 1);
    const leaves = Array.from({ length: Math.min(SHOWN, last + 1) }, (_, at) => last - at);
    const found = await Promise.all(leaves.map((leaf) => listed(session, leaf)));
    list.show(() => view(session, newest, last, found, () => void load()));
  };
  // In another language, or after a way back, it is there already.
  if (list.isEmpty) void load();
  return page(title, head.element, search(), isFirst && checker(place), list.element);
}

async function listed(session: Session, leaf: number): Promise<Answer<Listed>> {
  const wanted = String(leaf);
  const entry = await session.fetch("LedgerService/GetReceipt", askReceipt(wanted), (answer) =>
    session.ledger.entry(wanted, answer),
  );
  if (entry instanceof Unknown) return entry;
  const signers = entry.signers.map(async (key) => (await names(session)(key)) ?? key.slice(0, 16));
  return { entry, signers: await Promise.all(signers), lottery: await lotteryOf(session, entry) };
}

function view(session: Session, newest: Certificate, last: number, found: Answer<Listed>[], again: () => void): Child {
  const proven = found.filter((one): one is Listed => !(one instanceof Unknown));
  const failed = found.find((one) => one instanceof Unknown);
  const go = (leaf: number, words: string) => h("a", { class: "button second", href: `#/log/${leaf}` }, words);
  return h(
    "section",
    null,
    h("h2", null, t("记录", "Entries")),
    cautions(session, newest),
    found.length === 0
      ? h("p", null, t("账本里还没有记录。", "The ledger has no entries yet."))
      : h("p", { class: "hint" }, t("每条记录最迟在所示的时间记入账本。", "Each entry was on the ledger by the time shown.")),
    h("ul", { class: "list entries" }, ...proven.map(row)),
    failed
      ? unknown(failed, again)
      : found.length > 0 &&
          h(
            "p",
            { class: "progress", role: "status" },
            shape("tick"),
            t(`这 ${proven.length} 条记录都有证明，并已核对。`, "Each of these entries is proven, and was checked here."),
          ),
    h(
      "div",
      { class: "actions" },
      last < newest.entries - 1 && go(last + SHOWN, t("较新的记录", "Later entries")),
      last >= SHOWN && go(last - SHOWN, t("更早的记录", "Earlier entries")),
      ...(proven.length > 0 ? saves(`entries-${last}`, () => proven.map(plain)) : []),
    ),
    signed(newest),
  );
}

function row({ entry, signers, lottery }: Listed): HTMLElement {
  const more = [latest(entry.recordedByMs), [signers.join(t("、", ", ")), lottery?.title].filter(Boolean).join(" · ")];
  return h(
    "li",
    null,
    h(
      "a",
      { href: `#/entry/${entry.leaf}` },
      h("b", null, count(entry.leaf)),
      h("span", null, h("strong", null, titled(kind, entry.kind)), ...more.map((line) => h("small", null, line))),
      shape("next"),
    ),
  );
}

function plain({ entry, signers: [author = "", ...approvals] }: Listed): Row {
  return {
    leaf_index: entry.leaf,
    entry_id: entry.id,
    kind: entry.kind.replaceAll("-", " "),
    subject: entry.subject,
    author,
    approvals,
    body_len: entry.bytes,
    public: entry.public,
    certified_by_ms: entry.recordedByMs,
  };
}
