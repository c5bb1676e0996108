// The acts of issuing authorities on health codes: when, why and how many, with a proof that none
// is missing.

import { type Act, type Acts, askActs } from "../generated/cairn.js";
import { Unknown } from "./answer.js";
import { type Child, h } from "./dom.js";
import type { Row } from "./files.js";
import { Spot } from "./kept.js";
import type { Place } from "./main.js";
import { busy, cautions, figure, notice, page, saves, signed, table, unknown } from "./parts.js";
import type { Session } from "./session.js";
import { shape } from "./shapes.js";
import { count, moment, t } from "./words.js";

/** What is shown at first. */
const DAYS = 30;
const DAY_MS = 86_400_000;

export async function orders(place: Place): Promise<Child> {
  const title = t("谁改变了健康码？", "Who changed people's codes?");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const { authorities } = session.ledger;
  if (authorities.length === 0) {
    const none = t("这个账本不管理健康码。", "No authority of this ledger orders changes of codes.");
    return page(title, notice("care", h("p", null, none)));
  }
  const who = h("select", { id: "who", "data-kept": "yes" }, ...authorities.map((id) => h("option", { value: id }, session.ledger.authorName(id))));
  const since = h("input", {
    id: "since",
    type: "date",
    "data-kept": "yes",
    required: true,
    value: new Date(Date.now() - DAYS * DAY_MS).toISOString().slice(0, 10),
  });
  const found = Spot.in(place, "orders");
  let asked = 0;
  const look = async () => {
    const mine = ++asked;
    found.show(() => busy());
    const [authority, from] = [who.value, since.valueAsNumber];
    const judge = (answer: Uint8Array) => session.ledger.acts(authority, from, answer);
    const shown = await session.ask("CodeStatusService/ListOrders", askActs(authority, from), judge);
    if (mine !== asked) return;
    found.show(() =>
      shown instanceof Unknown ? unknown(shown, () => void look()) : h("div", { class: "page" }, ...acts(session, authority, shown)),
    );
  };
  const submit = (event: Event) => {
    event.preventDefault();
    void look();
  };
  who.addEventListener("change", () => void look());
  if (found.isEmpty) void look();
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
    found.element,
  );
}

/** What `authority` did. */
function acts(session: Session, authority: string, shown: Acts): Child[] {
  const all = shown.acts;
  const changed = all.filter(({ kind }) => kind === "took effect").reduce((sum, { codes }) => sum + codes, 0);
  const ordered = all.filter(({ kind }) => kind === "ordered").length;
  return [
    cautions(session, shown.certificate),
    figure(count(changed), t(`个码被改变，共 ${count(ordered)} 项赋码决定`, `codes changed, by ${count(ordered)} orders`)),
    h("p", { class: "progress", role: "status" }, shape("tick"), whole(shown)),
    all.length > 0 &&
      table(
        t("赋码决定", "Orders"),
        [
          t("时间", "When"),
          t("内容", "What"),
          t("地区", "Region"),
          t("理由", "Reason"),
          t("码", "Codes"),
          t("记录", "Entry"),
        ],
        h("tbody", null, ...all.map(row).reverse()),
      ),
    h("div", { class: "actions" }, ...saves(`orders-${authority.slice(0, 8)}`, () => all.map(plain))),
    signed(shown.certificate),
  ];
}

function whole({ acts, more, untilMs }: Acts): string {
  const some = count(acts.length);
  if (acts.length === 0) return t("这段时间它没有作出赋码决定。", "It did nothing in this time.");
  return more
    ? t(
        `到 ${moment(untilMs)} 为止一条不漏，共 ${some} 条。之后还有：请选更晚的日期。`,
        `All ${some} acts up to ${moment(untilMs)}. There are later ones: choose a later day.`,
      )
    : t(`一条不漏，共 ${some} 条。`, `All ${some} acts; none is left out.`);
}

const KINDS: { [kind: string]: [string, string] } = {
  ordered: ["作出决定", "Ordered"],
  "took effect": ["生效", "Took effect"],
  "codes issued": ["发码", "Codes issued"],
  "mandate granted": ["获得授权", "Mandate granted"],
  "mandate revoked": ["授权被撤销", "Mandate revoked"],
};

function row(act: Act): HTMLElement {
  const [zh, en] = KINDS[act.kind] ?? [act.kind, act.kind];
  const rejected = act.rejected > 0 && t(`（另有 ${count(act.rejected)} 个未变）`, ` (${count(act.rejected)} more did not)`);
  return h(
    "tr",
    null,
    h("td", null, moment(act.timeMs)),
    h("td", null, t(zh, en)),
    h("td", null, act.region),
    h("td", null, act.reason || "–"),
    h("td", null, act.codes > 0 ? count(act.codes) : "–", rejected),
    h("td", null, h("a", { href: `#/log/${act.leaf}` }, count(act.leaf))),
  );
}

function plain({ timeMs, kind, leaf, region, order, reason, codes, rejected }: Act): Row {
  return { timestamp_ms: timeMs, act: kind, leaf_index: leaf, region, order, reason, codes, rejected };
}
