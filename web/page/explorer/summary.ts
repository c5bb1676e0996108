// What an entry says, in one line for the list of entries.

import { type Entry, type Lottery, type Write, visible } from "../../generated/cairn.js";
import { bodies, enums } from "../fields.js";
import { type Read, numbers, read, strings, text } from "../message.js";
import { tierName } from "../way.js";
import { count, hasWords, t } from "../words.js";

/** Longer bodies are not fetched for a line. */
const MAX_BYTES = 16_384;
/** A line names so many rows. */
const NAMED = 3;

/** Whether the line of this entry needs its body. */
export function hasSummary(entry: Entry): boolean {
  return (entry.public || entry.kind === "status-order") && entry.bytes <= MAX_BYTES && entry.kind !== "lottery-open";
}

/** The line, without the kind and the lottery, which have their own columns. Names with the `searched` words come first. */
export function summary({ body, kind, subject, public: isPublic, writes }: Entry, lottery: Lottery | undefined, searched = ""): string {
  if (!body) return isPublic ? "" : t("内容不公开", "restricted");
  if (kind === "transaction") return written(writes ?? [], searched);
  const fields = read(bodies[kind] ?? "", body);
  const [words, number] = [(name: string) => text(strings(fields, name)[0]), (name: string) => numbers(fields, name)[0] ?? 0];
  const row = (serial: number) => (lottery ? t(`${lottery.numberOf(serial)} 号`, `no. ${lottery.numberOf(serial)}`) : String(serial));
  const rows = (name: string) => some(numbers(fields, name).map(row));
  switch (kind) {
    case "unit-choices":
      return some(strings(fields, "choices").map((one) => chosen(read("UnitChoice", one), row)));
    case "roster-chunk":
      return t(`从 ${row(number("first_serial"))}起`, `from ${row(number("first_serial"))}`);
    case "roster-freeze":
      return t(`编号共 ${count(number("count"))} 个`, `${count(number("count"))} numbers`);
    case "roster-correction":
      return rows("removed") && t(`移除 ${rows("removed")}`, `removes ${rows("removed")}`);
    case "dice-roll":
      return strings(fields, "digits")[0]?.join(" ") ?? "";
    case "beacon-round":
      return t(`第 ${count(number("round"))} 期`, `round ${count(number("round"))}`);
    case "batch-result":
      return [lottery && tierName(lottery.tiers[number("tier")]?.name ?? ""), rows("serials")].filter(Boolean).join(t("：", ": "));
    case "objection":
      return rows("serials") || t("整次摇号", "the whole draw");
    case "promotion":
      return rows("serials") && t(`${rows("serials")}递补`, `${rows("serials")} moved up`);
    case "ruling":
      return value("RulingDecision", number("decision"));
    case "status-order":
      return [value("CodeStatus", number("status")), t(`${count(number("count"))} 个码`, `codes: ${count(number("count"))}`), words("region"), words("reason")].join(" · ");
    case "named-value":
      return `${words("name")} · ${t(`第 ${number("version")} 版`, `version ${number("version")}`)}`;
    case "evidence":
      return words("title") || t(`指纹 ${subject.slice(0, 8)}…`, `hash ${subject.slice(0, 8)}…`);
    default:
      return ["name", "region", "reason", "legal_basis"].map(words).filter(Boolean).join(" · ");
  }
}

function written(writes: Write[], searched: string): string {
  const line = ({ name, version = 0, isDeletion }: Write) => {
    const what = name === undefined ? t("内容不公开", "restricted") : `${visible(name)} · ${t(`第 ${version} 版`, `version ${version}`)}`;
    return isDeletion ? `${what} · ${t("撤销", "withdrawal")}` : what;
  };
  const lines = writes.map(line);
  return some([...lines.filter((text) => hasWords(text, searched)), ...lines.filter((text) => !hasWords(text, searched))]);
}

function chosen(fields: Read[], row: (serial: number) => string): string {
  const [[serial = 0], [result = 0]] = [numbers(fields, "serial"), numbers(fields, "result")];
  return `${row(serial)} ${text(strings(fields, "unit")[0]) || value("ChoiceResult", result)}`;
}

function value(type: string, number: number): string {
  return t(...(enums[type]?.[number] ?? ["", ""]));
}

function some(all: string[]): string {
  const more = all.length > NAMED ? t(` 等 ${count(all.length)} 个`, ` and ${count(all.length - NAMED)} more`) : "";
  return all.slice(0, NAMED).join(t("、", ", ")) + more;
}
