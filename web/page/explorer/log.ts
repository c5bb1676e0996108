// The ledger's page: its entries, the newest first, with filters; a search; and what the ledger is.

import { type Certificate, type Entry, type Lottery, askReceipt } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { names } from "../authors.js";
import { type Child, h } from "../dom.js";
import { bodies } from "../fields.js";
import type { Row } from "../files.js";
import { Spot, keep } from "../kept.js";
import type { Place } from "../place.js";
import { busy, cautions, page, saves, signed, unknown } from "../parts.js";
import type { Session } from "../session.js";
import { shape } from "../shapes.js";
import { kind } from "../terms.js";
import { count, latest, t, titled } from "../words.js";
import { checker } from "./check.js";
import { lotteryOf } from "./content.js";
import { search, withBody } from "./entry.js";
import { agreement, overview } from "./overview.js";
import { hasSummary, summary } from "./summary.js";

/** Entries on one page. */
const SHOWN = 20;
/** A filter reads so many entries for one request. Nodes cannot filter, or they could leave some out. */
const SEARCHED = 400;

/** An entry with the names of its signers, and the lottery that it belongs to. */
type Listed = { entry: Entry; signers: string[]; lottery: Lottery | undefined };
type Filter = { kind: string; words: string };
/** The entries that fit, from the leaf `last` down to the one after `next`. */
type Found = { rows: Listed[]; last: number; next: number; failed: Unknown | undefined };

export async function log(place: Place): Promise<Child> {
  const title = t("查阅账本", "The ledger");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const [head, nodes, list] = [Spot.in(place, "head"), Spot.in(place, "nodes"), Spot.in(place, "log")];
  const state = keep(place, "filter", () => ({ filter: { kind: "", words: "" }, turn: 0 }));
  const isFirst = place.name === "";
  const load = async (before?: Found) => {
    const [{ filter }, mine] = [state, ++state.turn];
    list.show(() => busy());
    const newest = await session.checkpoint();
    if (newest instanceof Unknown) return list.show(() => unknown(newest, () => void load(before)));
    if (isFirst && head.isEmpty) {
      head.show(() => overview(session, newest, nodes.element));
      void nodes.answer(() => busy(), agreement(session, newest));
    }
    const last = Math.min(isFirst ? newest.entries : Math.max(0, Math.floor(Number(place.name)) || 0), newest.entries - 1);
    const found = await scan(session, filter, before ?? { rows: [], last, next: last, failed: undefined });
    if (mine === state.turn) list.show(() => view(session, newest, found, filter, () => void load(found)));
  };
  const apply = (filter: Filter) => {
    state.filter = filter;
    void load();
  };
  // In another language, or after a way back, it is there already.
  if (list.isEmpty) void load();
  return page(title, filters(state.filter, apply), list.element, search(), isFirst && checker(place), head.element);
}

function filters(filter: Filter, apply: (filter: Filter) => void): HTMLElement {
  const option = (key: string) => h("option", { value: key, selected: key === filter.kind }, titled(kind, key));
  const kinds = h("select", { id: "kind" }, h("option", { value: "" }, t("全部", "All")), ...Object.keys(bodies).map(option));
  const words = h("input", { id: "words", type: "search", value: filter.words, autocomplete: "off" });
  const submit = (event: Event) => {
    event.preventDefault();
    apply({ kind: kinds.value, words: words.value.trim() });
  };
  kinds.addEventListener("change", submit);
  return h(
    "form",
    { class: "filters", on: { submit } },
    h("label", { class: "field" }, t("种类", "Kind"), kinds),
    h("label", { class: "field" }, t("摇号名称、单位或内容", "Lottery, office or content"), words),
    h("button", { class: "second" }, t("筛选", "Filter")),
  );
}

/** Reads on from `before`, until a page of entries fits, enough were read, or one is not proven. */
async function scan(session: Session, filter: Filter, before: Found): Promise<Found> {
  const found: Found = { ...before, rows: [...before.rows], failed: undefined };
  const words = filter.words.toLowerCase().split(/\s+/);
  const fits = ({ entry, signers, lottery }: Listed) => {
    const line = [lottery?.title, summary(entry, lottery), ...signers].join(" ").toLowerCase();
    return (!filter.kind || entry.kind === filter.kind) && words.every((word) => line.includes(word));
  };
  while (found.next >= 0 && before.next - found.next < SEARCHED && found.rows.length - before.rows.length < SHOWN) {
    const leaves = Array.from({ length: Math.min(SHOWN, found.next + 1) }, (_, at) => found.next - at);
    for (const one of await Promise.all(leaves.map((leaf) => listed(session, leaf, filter)))) {
      if (one instanceof Unknown) return { ...found, failed: one };
      if (fits(one)) found.rows.push(one);
      found.next -= 1;
    }
  }
  return found;
}

async function listed(session: Session, leaf: number, filter: Filter): Promise<Answer<Listed>> {
  const wanted = String(leaf);
  const found = await session.fetch("LedgerService/GetReceipt", askReceipt(wanted), (receipt) => ({
    entry: session.ledger.entry(wanted, receipt),
    receipt,
  }));
  if (found instanceof Unknown) return found;
  if (filter.kind && found.entry.kind !== filter.kind) return { entry: found.entry, signers: [], lottery: undefined };
  const entry = hasSummary(found.entry) ? await withBody(session, found) : found.entry;
  if (entry instanceof Unknown) return entry;
  const signers = entry.signers.map(async (key) => (await names(session)(key)) ?? key.slice(0, 16));
  return { entry, signers: await Promise.all(signers), lottery: await lotteryOf(session, entry) };
}

function view(session: Session, newest: Certificate, { rows, last, next, failed }: Found, filter: Filter, more: () => void): Child {
  const go = (leaf: number, words: string) => h("a", { class: "button second", href: `#/log/${leaf}` }, words);
  const isFiltered = Boolean(filter.kind || filter.words);
  const columns = [t("编号", "No."), t("种类", "Kind"), t("内容", "Content"), t("签名单位", "Signed by"), t("最迟记入时间", "Recorded by")];
  const [from, to] = [count(next + 1), count(last)];
  const checked = isFiltered
    ? t(`已核对第 ${from} 至 ${to} 条记录，其中 ${rows.length} 条符合。`, `Entries ${from} to ${to} were checked here, and ${rows.length} of them fit.`)
    : t(`这 ${rows.length} 条记录都有证明，并已核对。`, "Each of these entries is proven, and was checked here.");
  return h(
    "section",
    null,
    cautions(session, newest),
    last < 0 && h("p", null, t("账本里还没有记录。", "The ledger has no entries yet.")),
    rows.length > 0 &&
      h(
        "table",
        { class: "entries", "aria-label": t("记录", "Entries") },
        h("thead", null, h("tr", null, ...columns.map((name) => h("th", { scope: "col" }, name)))),
        h("tbody", null, ...rows.map(row)),
      ),
    failed ? unknown(failed, more) : last >= 0 && h("p", { class: "progress", role: "status" }, shape("tick"), checked),
    h(
      "div",
      { class: "actions" },
      last < newest.entries - 1 && go(last + SHOWN, t("较新的记录", "Later entries")),
      next >= 0 && !isFiltered && go(next, t("更早的记录", "Earlier entries")),
      next >= 0 && isFiltered && h("button", { class: "second", on: { click: more } }, t("在更早的记录中查找", "Search earlier entries")),
      ...(rows.length > 0 ? saves(`entries-${last}`, () => rows.map(plain)) : []),
    ),
    signed(newest),
  );
}

function row({ entry, signers, lottery }: Listed): HTMLElement {
  return h(
    "tr",
    null,
    h("td", null, h("b", null, count(entry.leaf))),
    h("td", null, h("a", { href: `#/entry/${entry.leaf}` }, titled(kind, entry.kind))),
    h("td", null, summary(entry, lottery), lottery && h("small", null, lottery.title)),
    h("td", null, signers.join(t("、", ", "))),
    h("td", null, latest(entry.recordedByMs)),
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
