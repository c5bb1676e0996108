// For auditors: compares the nodes, and lists the log's entries with proofs.

import { type Certificate, type Entry, askEntry, askReceipt } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Child, fill, h } from "./dom.js";
import { type Row, download } from "./files.js";
import { Spot } from "./kept.js";
import type { Place } from "./main.js";
import { busy, cautions, details, page, saves, signed, table, terms, unknown } from "./parts.js";
import type { Session } from "./session.js";
import { shape } from "./shapes.js";
import { kind } from "./terms.js";
import { OLD_MS } from "./time.js";
import { count, moment, t, titled } from "./words.js";

/** Entries on one page. */
const SHOWN = 20;

/** What was read and proven for one page. */
type Found = { newest: Certificate; nodes: [string, Answer<Certificate>][]; last: number; entries: Answer<Entry>[] };

export async function log(place: Place): Promise<Child> {
  const title = t("查阅账本", "The ledger");
  const session = await place.session;
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const spot = Spot.in(place, "log");
  const load = async () => {
    spot.show(() => busy());
    const found = await read(session, place.name);
    spot.show(() => (found instanceof Unknown ? unknown(found, () => void load()) : view(session, found, load)));
  };
  // In another language, or after a way back, it is there already.
  if (spot.isEmpty) await load();
  return page(title, spot.element);
}

async function read(session: Session, name: string): Promise<Answer<Found>> {
  const newest = await session.checkpoint();
  if (newest instanceof Unknown) return newest;
  const last = name === "" ? newest.entries - 1 : Math.min(Number(name) || 0, newest.entries - 1);
  const leaves = Array.from({ length: Math.min(SHOWN, last + 1) }, (_, at) => last - at);
  const entries = Promise.all(
    leaves.map((leaf) =>
      session.fetch("LedgerService/GetReceipt", askReceipt(leaf), (answer) => session.ledger.entry(leaf, answer)),
    ),
  );
  // Each node's newest checkpoint must continue the previous one.
  const nodes: Found["nodes"] = [];
  for (const node of session.nodes) nodes.push([node, await session.checkpointOf(node)]);
  return { newest, nodes, last, entries: await entries };
}

function view(session: Session, { newest, nodes, last, entries }: Found, again: () => Promise<void>): Child {
  const proven = entries.filter((entry): entry is Entry => !(entry instanceof Unknown));
  const failed = entries.find((entry) => entry instanceof Unknown);
  const go = h("input", { id: "leaf", inputmode: "numeric", value: last });
  const jump = (event: Event) => {
    event.preventDefault();
    location.hash = `#/log/${go.value.replace(/\D/g, "")}`;
  };
  return h(
    "div",
    { class: "page" },
    cautions(session, newest),
    signed(newest),
    details(t("各服务器是否一致", "Do the nodes agree?"), terms(nodes.map(([node, found]) => [node, agreed(found, newest)]))),
    h(
      "form",
      { class: "field", on: { submit: jump } },
      h("label", { for: "leaf" }, t("从第几条开始，往前看", "Entries up to number")),
      go,
      h("button", { class: "second" }, t("查看", "Show")),
    ),
    table(
      t("记录", "Entries"),
      [
        t("编号", "Number"),
        t("内容", "What"),
        t("签名", "Signed by"),
        t("批准", "Approved by"),
        t("指纹", "Hash"),
        t("证明", "Proof"),
      ],
      h("tbody", null, ...proven.map((entry) => row(session, entry))),
    ),
    failed instanceof Unknown
      ? unknown(failed, () => void again())
      : h(
          "p",
          { class: "progress", role: "status" },
          shape("tick"),
          t(
            `这 ${proven.length} 条记录都有证明，并已核对。`,
            `All ${proven.length} entries are proven and were checked here.`,
          ),
        ),
    h(
      "div",
      { class: "actions" },
      last >= SHOWN && h("a", { class: "button", href: `#/log/${last - SHOWN}` }, t("更早的记录", "Earlier entries")),
      ...saves(`entries-${last}`, () => proven.map(plain)),
    ),
  );
}

function agreed(certificate: Answer<Certificate>, newest: Certificate): HTMLElement {
  if (certificate instanceof Unknown) {
    const wrong = certificate.why === "unproven";
    return h(
      "span",
      null,
      shape(wrong ? "care" : "unknown"),
      wrong ? t("回答没有通过核对：", "its answer is not proven: ") : t("没有回答：", "no answer: "),
      certificate.detail,
    );
  }
  if (newest.asOfMs - certificate.asOfMs > OLD_MS) {
    const since = moment(certificate.asOfMs);
    return h("span", null, shape("care"), t(`落后：没有 ${since} 之后的数据`, `is behind: it has nothing after ${since}`));
  }
  return h(
    "span",
    null,
    shape("tick"),
    t(`一致，到第 ${count(certificate.entries)} 条`, `agrees, up to ${count(certificate.entries)} entries`),
  );
}

function row(session: Session, entry: Entry): HTMLElement {
  const { leaf } = entry;
  const name = t(`下载第 ${leaf} 条的证明`, `Save the proof of entry ${leaf}`);
  const place = h("div", null);
  const save = async () => {
    const file = await proof(session, leaf);
    if (file instanceof Unknown) return fill(place, unknown(file, () => void save()));
    fill(place, button);
    download(`entry-${leaf}.proof`, new TextDecoder().decode(file));
  };
  const button = h(
    "button",
    { class: "second small", "aria-label": name, on: { click: () => void save() } },
    t("下载", "Save"),
  );
  place.append(button);
  return h(
    "tr",
    null,
    h("td", null, count(entry.leaf)),
    h("td", null, titled(kind, entry.kind.replaceAll(" ", "-"))),
    h("td", null, entry.author),
    h("td", null, entry.approvals.join(t("、", ", ")) || "–"),
    h("td", { class: "code" }, entry.id.slice(0, 16)),
    h("td", null, place),
  );
}

/** The file that proves an entry to anybody, with its body where that is public. */
async function proof(session: Session, leaf: number): Promise<Answer<Uint8Array>> {
  const receipt = await session.fetch("LedgerService/GetReceipt", askReceipt(leaf), (answer) => {
    session.ledger.entry(leaf, answer);
    return answer;
  });
  if (receipt instanceof Unknown) return receipt;
  return session.fetch("LedgerService/GetEntry", askEntry(leaf), (entry) => session.ledger.proofFile(receipt, entry));
}

function plain({ leaf, id, kind, subject, author, approvals, bytes, public: shown }: Entry): Row {
  return { leaf_index: leaf, entry_id: id, kind, subject, author, approvals, body_len: bytes, public: shown };
}
