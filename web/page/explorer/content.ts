// A verified entry for people: who signed it, by when it was recorded, and its body with the labels of the forms.

import { DocumentHash, type Entry, type Lottery } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { type Names, author } from "../authors.js";
import { type Child, h } from "../dom.js";
import { limits } from "../facts.js";
import { bodies, enums, messages } from "../fields.js";
import { type Read, hex, read, text } from "../message.js";
import { shows, signed, terms } from "../parts.js";
import { shownValue } from "../register/versions.js";
import { transactionContent } from "../register/writes.js";
import type { Session } from "../session.js";
import { tierName } from "../way.js";
import { count, duration, instant, latest, t } from "../words.js";
import { copyable } from "./copy.js";
import { detectOnly } from "./overview.js";

/** What turns keys into names, and serials into the numbers that people know. */
export type Context = { names: Names; lottery: Lottery | undefined };

/** Of a longer list, so many values are shown. The proof file has all. */
const MOST = 200;
/** Longer byte strings are columns of hashes, of which only the length is shown. */
const LONGEST = 96;

/** What fields mean, by their names. */
const AUTHOR = /^(author|approver|authority|notary|registrar|institute|stations)$/;
const ENTRY = /^(hash|(document|evidence)_hash|objection|(correcting_)?order_id|appeal_id|corrects|entry_ids)$/;
const SERIAL = /^(serials?|first_serial|removed|vacated|callers)$/;
const TIME = /(_at|_until|_after|timestamp)_ms$/;

/** The questions for lotteries that are under way: the rows of a list would each ask for the same one. */
const asked = new Map<string, Promise<Answer<Lottery | undefined>>>();

export function isOfLottery(kind: string): boolean {
  return kind === "lottery-open" || messages[bodies[kind] ?? ""]?.[0]?.[1] === "lottery_id";
}

/** The lottery that an entry belongs to, if there is one. */
export async function provenLottery(session: Session, { kind, id, subject }: Entry): Promise<Answer<Lottery | undefined>> {
  if (!isOfLottery(kind)) return undefined;
  const wanted = kind === "lottery-open" ? id : subject;
  // Only its title, tiers and first number are used, which never change.
  const seen = session.seen.get(wanted);
  if (seen) return seen.state;
  const answer = asked.get(wanted) ?? session.lottery(wanted).finally(() => asked.delete(wanted));
  asked.set(wanted, answer);
  return answer;
}

/** The same where an entry can be shown without it. */
export async function lotteryOf(session: Session, entry: Entry): Promise<Lottery | undefined> {
  const found = await provenLottery(session, entry);
  return found instanceof Unknown ? undefined : found;
}

/** All that the proof of an entry shows. `instead` stands in place of a body that no node gave. */
export function content(entry: Entry, context: Context, instead?: Child): Child[] {
  const [first = "", ...approvals] = entry.signers;
  const { names, lottery } = context;
  const facts: [string, Child][] = [
    [t("最迟记入时间", "Recorded at the latest"), latest(entry.recordedByMs)],
    [t("提交单位", "Author"), author(names, first)],
    [t("批准单位", "Approved by"), approvals.length > 0 && joined(approvals.map((key) => author(names, key)))],
    [t("摇号", "Lottery"), lottery && h("a", { href: `#/lottery/${lottery.id}` }, lottery.title)],
    [t("涉及", "Subject"), !lottery && !entry.body && entry.kind !== "transaction" && entry.subject && link(entry.subject)],
    [t("随哪个区块认证", "Certified with block"), count(entry.certificate.height)],
    [t("记录 ID", "Entry id"), copyable(entry.id)],
  ];
  const proven = [
    t(`这是账本的第 ${count(entry.leaf)} 条记录。`, `This is entry ${count(entry.leaf)} of the ledger.`),
    t("上面的单位签署了它，足够多的成员机构认证了它。", "The offices above signed it, and enough members certified it."),
  ];
  if (entry.body) proven.push(t("内容与签名时一致。", "The content is what they signed."));
  const title = entry.valueStanding ? t("这条记录当时写入的内容", "What this entry recorded at its time") : t("内容", "Content");
  return [
    h("div", { class: "sheet" }, terms(facts.filter(([, value]) => value))),
    h("section", { class: "content" }, h("h3", null, title), instead ?? body(entry, context)),
    detectOnly(entry.certificate),
    shows(proven, limits(entry.notShown.filter((key) => key !== "transaction-values" || !entry.writes?.some(({ name }) => name !== undefined)))),
    signed(entry.certificate),
  ];
}

function body({ body, kind, public: isPublic, writes }: Entry, context: Context): Child {
  if (kind === "transaction" && writes) return transactionContent(writes);
  if (body) return message(bodies[kind] ?? "", body, context);
  return h(
    "p",
    null,
    isPublic
      ? t("这个文件里没有记录的内容。", "This file does not have the entry's content.")
      : t("内容不公开，只有审计人员和运维人员能查阅。", "The content is restricted to auditors and operators."),
  );
}

/** The fields of a message, each with its label. */
export function message(type: string, bytes: Uint8Array, context: Context): HTMLElement {
  const fields = read(type, bytes);
  // A zero is not encoded, but it is the first serial or tier.
  for (const [, name, of, zh = "", en = ""] of messages[type] ?? []) {
    const counts = of === "number" && (SERIAL.test(name) || name === "tier");
    if (counts && !fields.some((field) => field.name === name)) fields.unshift({ name, type: of, label: [zh, en], values: [0] });
  }
  const shown = fields.filter(({ name }) => name !== "lottery_id" || !context.lottery);
  return terms(shown.map((field) => [label(field, context), values(field, context)]));
}

function label({ name, label: [zh, en] }: Read, { lottery }: Context): string {
  if (!lottery || !SERIAL.test(name)) return t(zh, en);
  return t(zh.replace("序号", "编号"), en.replace("Serial", "Number"));
}

function values(field: Read, context: Context): Child {
  const all = field.values.slice(0, MOST).map((one) => value(field, one, context));
  if (field.values.length > MOST) all.push(t(`……共 ${count(field.values.length)} 项`, `… ${count(field.values.length)} in all`));
  return field.type in messages ? h("div", { class: "inner" }, ...all) : joined(all);
}

function value({ name, type }: Read, value: number | Uint8Array, context: Context): Child {
  if (typeof value === "number") return number(name, type, value, context);
  if (type in messages) return message(type, value, context);
  if (type === "text") return text(value);
  if (name === "value") return shownValue(value);
  if (name === "digits") return value.join(" ");
  const isList = value.length > 32 && (AUTHOR.test(name) || ENTRY.test(name)) && value.length <= 32 * MOST;
  if (value.length > LONGEST && !isList) return t(`${count(value.length)} 字节`, `${count(value.length)} bytes`);
  if (name === "evidence_commitment" && hex(value) === new DocumentHash().add(new Uint8Array())) return t("没有提供文件", "No document was given");
  const each = hex(value).match(/.{1,64}/g) ?? [];
  if (AUTHOR.test(name)) return joined(each.map((key) => author(context.names, key)));
  return ENTRY.test(name) ? h("div", null, ...each.map(link)) : copyable(hex(value));
}

function number(name: string, type: string, value: number, { lottery }: Context): string {
  const words = enums[type]?.[value];
  if (words) return t(...words);
  if (type === "bool") return t("是", "Yes");
  if (name.endsWith("_ms")) return TIME.test(name) ? instant(value) : duration(value);
  if (SERIAL.test(name)) {
    // Serials count from 0, and people from the lottery's first number.
    return lottery ? t(`${lottery.numberOf(value)} 号`, `no. ${lottery.numberOf(value)}`) : t(`序号 ${value}`, `serial ${value}`);
  }
  const tier = name === "then" ? lottery?.tiers[value - 1] : /^tiers?$/.test(name) && lottery?.tiers[value];
  return tier ? tierName(tier.name) : count(value);
}

/** To the entry with this id, or to the one that recorded the document with this hash. */
function link(id: string): HTMLElement {
  return copyable(id, h("a", { class: "code", href: `#/entry/${id}` }, id));
}

function joined(all: Child[]): HTMLElement {
  return h("div", null, ...all.flatMap((one, at) => [at > 0 && t("、", ", "), one]));
}
