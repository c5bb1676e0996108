// The page of one entry, which is found by its number, by its id, or by the hash of the document that it recorded.

import { type Certificate, type Entry, askEntry, askReceipt } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { names } from "../authors.js";
import { type Child, fill, h } from "../dom.js";
import { download } from "../files.js";
import { Spot } from "../kept.js";
import type { Place } from "../place.js";
import { numbers, read } from "../message.js";
import { busy, cautions, notice, page, refused, signed, unknown } from "../parts.js";
import type { Session } from "../session.js";
import type { Words } from "../standing.js";
import { kind } from "../terms.js";
import { count, t, titled } from "../words.js";
import { content, lotteryOf } from "./content.js";

/** An id or a hash. */
const ID = /^[0-9a-f]{64}$/;
/** The number of an ID card or a phone is longer, and no node should get it. */
const LEAF = /^\d{1,10}$/;

/** An entry, and the node's receipt of it. */
export type Found = { entry: Entry; receipt: Uint8Array };

export async function entry(place: Place): Promise<Child> {
  const title = t("账本记录", "An entry of the ledger");
  const wanted = wantedIn(place.name);
  if (!wanted) return page(title, advice(), search());
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const spot = Spot.in(place, "entry");
  const load = () => void spot.answer(() => busy(), find(session, wanted, load));
  if (spot.isEmpty) load();
  return page(title, spot.element, search(), h("p", null, h("a", { href: "#/log" }, t("全部记录", "All entries"))));
}

/** The form that leads to an entry's page. */
export function search(): HTMLElement {
  const field = h("input", { id: "leaf", "data-kept": "yes", autocomplete: "off", spellcheck: "false" });
  const refusal = h("div", { class: "spot" });
  const submit = (event: Event) => {
    event.preventDefault();
    const wanted = wantedIn(field.value);
    if (wanted) location.hash = `#/entry/${wanted}`;
    fill(refusal, !wanted && advice());
  };
  return h(
    "form",
    { class: "field", role: "search", on: { submit } },
    h("label", { for: "leaf" }, t("按记录的编号、ID 或文件的指纹查找", "Find by an entry's number or id, or a document's hash")),
    h("div", { class: "inline" }, field, h("button", { class: "second" }, t("查找", "Find"))),
    refusal,
  );
}

/** The number or id in what somebody typed or pasted. */
function wantedIn(typed: string): string | undefined {
  const wanted = typed.normalize("NFKC").toLowerCase().replace(/[\s,#第条]/g, "");
  return ID.test(wanted) ? wanted : LEAF.test(wanted) ? String(Number(wanted)) : undefined;
}

function advice(): HTMLElement {
  const words = t(
    "请输入记录的编号（例如 12），或完整的 64 位 ID 或指纹。",
    "Enter an entry's number, such as 12, or all 64 digits of an id or a hash.",
  );
  return notice("care", h("p", null, words));
}

async function find(session: Session, wanted: string, again: () => void): Promise<Words> {
  const found = await receipt(session, wanted);
  if (!(found instanceof Unknown)) return whole(session, found, again);
  if (found.why !== "missing") return () => unknown(found, again);
  if (LEAF.test(wanted)) {
    // That a node does not have the entry proves nothing; the size of the log does.
    const newest = await session.checkpoint();
    const end = newest instanceof Unknown || Number(wanted) < newest.entries ? found : session.absence(newest, newest);
    return () => (end instanceof Unknown ? unknown(end, again) : beyond(end));
  }
  const document = await recorded(session, wanted);
  if (document instanceof Unknown) return () => unknown(document, again);
  return "entry" in document ? whole(session, document, again) : () => neither(document);
}

function receipt(session: Session, wanted: string): Promise<Answer<Found>> {
  return session.fetch("LedgerService/GetReceipt", askReceipt(wanted), (receipt) => ({
    entry: session.ledger.entry(wanted, receipt),
    receipt,
  }));
}

/** The entry that recorded the document with this hash, or the certificate under which none did. */
export async function recorded(session: Session, hash: string): Promise<Answer<Found | Certificate>> {
  const value = await session.value("evidence", hash);
  if (value instanceof Unknown) return value;
  if (!value.bytes) return value.certificate;
  const [leaf = 0] = numbers(read("EvidenceState", value.bytes), "leaf_index");
  return receipt(session, String(leaf));
}

/** The entry with its body, if a node gives one. */
export function withBody(session: Session, { entry, receipt }: Found): Promise<Answer<Entry>> {
  if (!entry.public) return Promise.resolve(entry);
  return session.fetch("LedgerService/GetEntry", askEntry(entry.leaf), (answer) => session.ledger.withBody(receipt, answer));
}

/** Asks for the body, and shows the entry. */
export async function whole(session: Session, found: Found, again: () => void): Promise<Words> {
  const [full, lottery] = await Promise.all([withBody(session, found), lotteryOf(session, found.entry)]);
  const entry = full instanceof Unknown ? found.entry : full;
  const { leaf } = entry;
  const save = () => {
    const file = session.ledger.proofFile(found.receipt, entry.body ?? new Uint8Array());
    download(`entry-${leaf}.proof`, new TextDecoder().decode(file));
  };
  const go = (to: number, words: string) => h("a", { class: "button second", href: `#/entry/${to}` }, words);
  return () =>
    h(
      "div",
      { class: "page entry", "data-leaf": leaf },
      heading(entry),
      cautions(session),
      ...content(entry, { names: names(session), lottery }, full instanceof Unknown ? unknown(full, again) : undefined),
      h(
        "div",
        { class: "actions" },
        h("button", { on: { click: save } }, t("下载证明", "Save the proof")),
        leaf > 0 && go(leaf - 1, t("上一条", "Previous entry")),
        go(leaf + 1, t("下一条", "Next entry")),
      ),
    );
}

export function heading(entry: Entry): HTMLElement {
  const [leaf, what] = [count(entry.leaf), titled(kind, entry.kind)];
  return h("h2", null, t(`第 ${leaf} 条：${what}`, `Entry ${leaf}: ${what}`));
}

function beyond(newest: Certificate): Child {
  const last = count(newest.entries - 1);
  const end = newest.entries > 0 && t(`最新的是第 ${last} 条。`, ` The newest one is number ${last}.`);
  const words = t("账本里还没有这条记录。", "The ledger has no such entry yet.") + (end || "");
  return h("div", { class: "page" }, refused(words), signed(newest));
}

/** The log has no index by id, so no proof can show that an id is absent. */
function neither(certificate: Certificate): Child {
  return h(
    "div",
    { class: "page" },
    notice(
      "unknown",
      h("p", null, h("strong", null, t("没有找到。", "Nothing was found."))),
      h(
        "p",
        null,
        t(
          "账本证明：没有这个指纹的文件。服务器还说没有这个 ID 的记录，但这一点无法证明。被拒绝的记录在这里查不到。",
          "The ledger proves that no document has this hash. The servers also say that no entry has this id, which they cannot prove. Rejected entries are not found here.",
        ),
      ),
    ),
    signed(certificate),
  );
}
