// The acts of issuing authorities on health codes: when, why and how many, with a proof that none
// is missing.

import { type Act, type Acts, type Order, askActs, askReceipt, orderIn } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Names, author, names } from "./authors.js";
import { type Child, fill, h } from "./dom.js";
import type { Row } from "./files.js";
import { Spot } from "./kept.js";
import type { Place } from "./place.js";
import { busy, cautions, figure, notice, page, saves, signed, table, unknown } from "./parts.js";
import type { Session } from "./session.js";
import { shape } from "./shapes.js";
import { status } from "./terms.js";
import { count, moment, named, t } from "./words.js";

/** What is shown at first. */
const DAYS = 30;
const DAY_MS = 86_400_000;
/** Rows that are added at once. Each order among them needs two more calls. */
const ROWS = 50;

/** The acts of one authority. */
type Found = { authority: string; proven: Acts };
type Listed = { authority: string; act: Act };
/** What an order says, and the keys that approved it. */
type About = { order: Order; approvers: string[] };

export async function orders(place: Place): Promise<Child> {
  const title = t("谁改变了健康码？", "Who changed people's codes?");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  // A holder's page links to the authority of an order, which the genesis need not name.
  const linked = /^[0-9a-f]{64}$/.test(place.name) ? [place.name] : [];
  const first = session.ledger.authorities;
  const authorities = [...new Set([...first, ...linked])];
  if (authorities.length === 0) {
    const none = t("这个账本不管理健康码。", "No authority of this ledger orders changes of codes.");
    return page(title, notice("care", h("p", null, none)));
  }
  const name = names(session);
  const options = await Promise.all(authorities.map(async (id) => h("option", { value: id, selected: id === place.name }, (await name(id)) ?? id)));
  const all = first.length > 1 && h("option", { value: "" }, t("建账时的全部部门", "All authorities of the genesis"));
  const who = h("select", { id: "who", "data-kept": "yes" }, all, ...options);
  const since = h("input", {
    id: "since",
    type: "date",
    "data-kept": "yes",
    required: true,
    value: new Date(Date.now() - DAYS * DAY_MS).toISOString().slice(0, 10),
  });
  const spot = Spot.in(place, "orders");
  const look = () => {
    const asked = ask(session, who.value ? [who.value] : first, since.valueAsNumber);
    const words = asked.then((found) => () => (found instanceof Unknown ? unknown(found, look) : h("div", { class: "page" }, ...acts(session, found))));
    void spot.answer(() => busy(), words);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    look();
  };
  who.addEventListener("change", look);
  if (spot.isEmpty) look();
  return page(
    title,
    h(
      "p",
      { class: "lead" },
      t(
        "每个部门的赋码决定都记在账本里。您的设备核对：这里一条不漏。",
        "Whatever an authority orders stands in the ledger. Your device checks that nothing is left out here.",
      ),
    ),
    h(
      "form",
      { class: "field", on: { submit } },
      h("label", { for: "who" }, t("部门", "Authority")),
      who,
      h("label", { for: "since" }, t("从哪天起", "Since")),
      since,
      h("button", { class: "second" }, t("查看", "Show")),
    ),
    spot.element,
  );
}

/** The acts of all these authorities. If those of one are unknown, so is the whole. */
async function ask(session: Session, authorities: string[], from: number): Promise<Answer<Found[]>> {
  const found: Found[] = [];
  for (const authority of authorities) {
    const judge = (answer: Uint8Array) => session.ledger.acts(authority, from, answer);
    const proven = await session.ask("CodeStatusService/ListOrders", askActs(authority, from), judge);
    if (proven instanceof Unknown) return proven;
    found.push({ authority, proven });
  }
  return found;
}

/** What the authorities did. */
function acts(session: Session, found: Found[]): Child[] {
  const lists = found.map(({ proven }) => proven);
  // The list is complete only up to the end of its shortest part.
  const cut = Math.min(...lists.filter(({ more }) => more).map(({ untilMs }) => untilMs));
  const all = found
    .flatMap(({ authority, proven }) => proven.acts.map((act) => ({ authority, act })))
    .filter(({ act }) => act.timeMs < cut)
    .sort((a, b) => a.act.leaf - b.act.leaf);
  const changed = all.filter(({ act }) => act.kind === "took effect").reduce((sum, { act }) => sum + act.codes, 0);
  const ordered = all.filter(({ act }) => act.kind === "ordered").length;
  const oldest = lists.map(({ certificate }) => certificate).reduce((a, b) => (b.asOfMs < a.asOfMs ? b : a));
  const file = found.length > 1 ? "orders" : `orders-${found[0]?.authority.slice(0, 8)}`;
  return [
    cautions(session, oldest),
    figure(count(changed), t(`个码被改变，共 ${count(ordered)} 项赋码决定`, `codes changed, by ${count(ordered)} orders`)),
    h("p", { class: "progress", role: "status" }, shape("tick"), whole(all.length, cut)),
    ...(all.length > 0 ? rows(session, [...all].reverse()) : []),
    h("div", { class: "actions" }, ...saves(file, () => all.map(plain))),
    signed(oldest),
  ];
}

function whole(acts: number, cut: number): string {
  const some = count(acts);
  if (acts === 0) return t("这段时间没有任何行为。", "Nothing was done in this time.");
  return Number.isFinite(cut)
    ? t(
        `到 ${moment(cut)} 为止一条不漏，共 ${some} 条。之后还有：请选更晚的日期。`,
        `All ${some} acts up to ${moment(cut)}. There are later ones: choose a later day.`,
      )
    : t(`一条不漏，共 ${some} 条。`, `All ${some} acts; none is left out.`);
}

/** The table, and the button that adds rows to it. */
function rows(session: Session, all: Listed[]): Child[] {
  const [body, name] = [h("tbody", null), names(session)];
  const asked = new Map<string, Promise<Answer<About>>>();
  const about = (id: string) => {
    if (!asked.has(id)) asked.set(id, aboutOrder(session, id));
    return asked.get(id);
  };
  const add = () => {
    const next = all.slice(body.rows.length, body.rows.length + ROWS);
    body.append(...next.map((one) => row(one, name, one.act.order ? about(one.act.order) : undefined)));
    more.hidden = body.rows.length === all.length;
  };
  const more = h("button", { class: "second", on: { click: add } }, t("更早的行为", "Earlier acts"));
  add();
  const heads = [
    t("时间", "When"),
    t("部门和地区", "Authority and region"),
    t("内容", "What"),
    t("码", "Codes"),
    t("理由", "Reason"),
    t("新状态", "New status"),
    t("法律依据", "Legal basis"),
    t("批准单位", "Approved by"),
    t("记录", "Entry"),
  ];
  return [table(t("赋码决定", "Orders"), heads, body), more];
}

async function aboutOrder(session: Session, id: string): Promise<Answer<About>> {
  const [state, entry] = await Promise.all([
    session.value("order", id),
    session.fetch("LedgerService/GetReceipt", askReceipt(id), (answer) => session.ledger.entry(id, answer)),
  ]);
  if (state instanceof Unknown) return state;
  if (entry instanceof Unknown) return entry;
  return state.bytes ? { order: orderIn(state.bytes), approvers: entry.signers.slice(1) } : new Unknown("behind", `no order ${id} yet`);
}

const KINDS: { [kind: string]: [string, string] } = {
  ordered: ["作出决定", "Ordered"],
  "took effect": ["生效", "Took effect"],
  "codes issued": ["发码", "Codes issued"],
  "mandate granted": ["获得授权", "Mandate granted"],
  "mandate revoked": ["授权被撤销", "Mandate revoked"],
};

function row({ authority, act }: Listed, name: Names, about: Promise<Answer<About>> | undefined): HTMLElement {
  const [zh, en] = KINDS[act.kind] ?? [act.kind, act.kind];
  const rejected = act.rejected > 0 && t(`（另有 ${count(act.rejected)} 个未变）`, ` (${count(act.rejected)} more did not)`);
  const cell = () => h("td", null, about ? "…" : "–");
  const [colour, basis, approvers] = [cell(), cell(), cell()];
  void about?.then((found) => {
    if (found instanceof Unknown) {
      for (const one of [colour, basis, approvers]) fill(one, t("还不知道", "not known"));
      return;
    }
    fill(colour, named(status, found.order.status));
    fill(basis, found.order.basis);
    fill(approvers, ...found.approvers.map((key) => h("div", null, author(name, key))), found.approvers.length === 0 && t("无", "nobody"));
  });
  return h(
    "tr",
    null,
    h("td", null, moment(act.timeMs)),
    h("td", null, author(name, authority), h("small", null, act.region)),
    h("td", null, t(zh, en)),
    h("td", null, act.codes > 0 ? count(act.codes) : "–", rejected),
    h("td", null, act.reason || "–"),
    colour,
    basis,
    approvers,
    h("td", null, h("a", { href: `#/entry/${act.leaf}` }, count(act.leaf))),
  );
}

function plain({ authority, act: { timeMs, kind, leaf, region, order, reason, codes, rejected } }: Listed): Row {
  return { timestamp_ms: timeMs, act: kind, leaf_index: leaf, region, order, reason, codes, rejected, authority };
}
