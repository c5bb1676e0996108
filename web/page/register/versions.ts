// Shows versions of a name. What an office wrote stands in a frame or in quotes, so that it cannot pass for the page's words.

import { type Named, visible } from "../../generated/cairn.js";
import { type Child, h } from "../dom.js";
import { details, notice } from "../parts.js";
import { count, moment, t } from "../words.js";

/** `state` is "present", "withheld", "erased" or "deleted". A deletion has a `reason`, unless that is withheld or erased. */
export type Version = { number: number; leaf: number; timeMs: number; state: string; value: Uint8Array | undefined; reason: string | undefined };

/** So many earlier versions are added to the screen at a time. */
export const SHOWN = 5;
/** A member of a JSON object that is no object or array, with the bracket or comma before it. */
const MEMBER = /\s*[{,]\s*("(?:[^"\\]|\\.)*")\s*:\s*("(?:[^"\\]|\\.)*"|[^\s"{}[\],]+)/gy;

/** The latest one first. */
export function versionsOf(proven: Pick<Named, "numbers" | "state" | "value" | "reason">): Version[] {
  const numbers = proven.numbers();
  const version = (_: unknown, at: number): Version => {
    const [number = 0, leaf = 0, timeMs = 0] = numbers.subarray(3 * at);
    return { number, leaf, timeMs, state: proven.state(at) ?? "", value: proven.value(at), reason: proven.reason(at) };
  };
  return Array.from({ length: numbers.length / 3 }, version).reverse();
}

/** A name or an office within a sentence. The text is escaped already. */
export function quoted(text: string): HTMLElement {
  return h("bdi", { class: "quoted" }, `“${text}”`);
}

/** A value: a table, a text, or the length of other data. A table begins with the fields that differ from the value `before`. */
export function shownValue(value: Uint8Array, before?: Uint8Array): HTMLElement {
  const text = decoded(value);
  if (text === undefined) {
    const length = count(value.length);
    return h("p", null, h("em", null, t(`${length} 字节的数据，不是文字，本页无法显示。`, `${length} bytes of data that are not text, which this page cannot show.`)));
  }
  const fields = columns(text);
  const earlierFields = before && columns(decoded(before) ?? "");
  return h("div", { class: "written" }, fields ? table(fields, earlierFields) : h("p", null, `“${lines(text)}”`));
}

function table(fields: [string, string][], before: [string, string][] | undefined): HTMLElement {
  const same = new Set((before ?? fields).map((field) => JSON.stringify(field)));
  const isSame = (field: [string, string]) => same.has(JSON.stringify(field));
  const row = (field: [string, string]) => {
    const mark = !isSame(field) && h("small", null, t("已变更", "changed"));
    return h("tr", { class: mark ? "changed" : undefined }, h("th", { scope: "row" }, lines(field[0])), h("td", null, lines(field[1]), mark));
  };
  const ordered = [...fields.filter((field) => !isSame(field)), ...fields.filter(isSame)];
  return h("table", null, h("tbody", null, ...ordered.map(row)));
}

function decoded(value: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(value);
  } catch {
    return undefined;
  }
}

/** A spreadsheet's cell can have several lines. */
function lines(text: string): string {
  return text.split(/\r?\n/).map((line) => visible(line)).join("\n");
}

/** The members of a flat JSON object. `JSON.parse` would reorder keys that are numbers, drop repeated ones, and round. */
function columns(text: string): [string, string][] | undefined {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const members = [...text.matchAll(MEMBER)];
  const rest = text.slice(members.reduce((length, [member]) => length + member.length, 0));
  const plain = (token = "") => (token.startsWith('"') ? (JSON.parse(token) as string) : token);
  return rest.trim() === "}" ? members.map(([, key, value]) => [plain(key), plain(value)]) : undefined;
}

/** The reason that an office has given for a deletion. It is undefined if it is withheld or erased. */
export function shownReason(reason: string | undefined): HTMLElement {
  if (reason === undefined) return h("p", null, t("理由不公开，或已被清除。", "The reason is withheld from the public, or was erased."));
  if (reason === "") return h("p", null, t("登记单位没有写明理由。", "The office gave no reason."));
  return h("p", null, t("理由：", "Reason: "), quoted(visible(reason)));
}

/** Stands before anything else if the latest version is a deletion. Nothing for any other version. */
export function withdrawn(latest: Version | undefined): HTMLElement | undefined {
  if (latest?.state !== "deleted") return undefined;
  const when = moment(latest.timeMs);
  const element = notice(
    "no",
    h("p", null, h("strong", null, t("已撤销", "Withdrawn"))),
    h("p", null, t(`登记单位于 ${when} 撤销了这个编号，以前的内容都不再有效。`, `The office withdrew this number on ${when}. None of its earlier values holds.`)),
    shownReason(latest.reason),
  );
  element.classList.add("withdrawn");
  element.dataset["state"] = latest.state;
  return element;
}

function said({ state, value, reason }: Version, before?: Uint8Array): HTMLElement {
  if (state === "deleted") return shownReason(reason);
  if (value) return shownValue(value, before);
  const words =
    state === "erased"
      ? t("这一版的内容已被清除。", "The content of this version was erased.")
      : t("这一版的内容不公开。请向登记单位询问。", "The content of this version is withheld from the public. Ask the office.");
  return notice("unknown", h("p", null, words));
}

/** The latest version that is proven, below a heading that says as of when. Nothing for a deletion: see `withdrawn`. */
export function latestVersion(heading: string, version: Version, before: Uint8Array | undefined): HTMLElement | undefined {
  if (version.state === "deleted") return undefined;
  return h("section", { class: "latest", "data-state": version.state, "data-version": version.number }, h("h2", null, heading), said(version, before));
}

function presentHeading(isOld: boolean): string {
  return isOld ? t("最后查到的登记内容", "What the register last said") : t("现在的登记内容", "What the register says now");
}

/** Its number and time, as a link to its entry. */
export function recorded({ number, leaf, timeMs }: Version): HTMLElement {
  return h("a", { href: `#/entry/${leaf}` }, t(`第 ${count(number)} 版，${moment(timeMs)}`, `Version ${count(number)}, ${moment(timeMs)}`));
}

/** Stands before the values of an author whose key is revoked. */
export function revoked(): HTMLElement {
  const element = notice(
    "care",
    h("p", null, h("strong", null, t("这个单位的密钥已被撤销。", "This office's key is revoked."))),
    h("p", null, t("它的登记内容不再有人更新。如果密钥曾被盗，内容可能是盗用者写的。", "Nobody keeps its register up to date. If the key was stolen, the thief may have written this.")),
  );
  element.classList.add("revoked");
  return element;
}

/** `before` is the value with which the reader compares the present one. */
type Circumstances = { isOld: boolean; isRevoked: boolean; before: Uint8Array | undefined };

/** The latest version for a reader who wants the present value. That of a revoked author is folded until the reader asks for it. */
export function presentVersion(version: Version, { isOld, isRevoked, before }: Circumstances): HTMLElement | undefined {
  if (!isRevoked || version.state === "deleted") return latestVersion(presentHeading(isOld), version, before);
  return details(t("仍然查看它最后登记的内容", "Show its last value anyway"), latestVersion(presentHeading(true), version, before));
}

/** Versions that were replaced. Each is folded, so that nobody takes it for the present one. */
export function earlier(versions: Version[], ...below: Child[]): HTMLElement {
  const one = (version: Version) => {
    const number = count(version.number);
    const title =
      version.state === "deleted"
        ? t(`第 ${number} 版（撤销，之后重新登记）`, `Version ${number} (a withdrawal, later replaced)`)
        : t(`第 ${number} 版（已被取代）`, `Version ${number} (replaced)`);
    return h("details", { "data-state": version.state }, h("summary", null, title), said(version), h("p", null, recorded(version)));
  };
  return h("section", { class: "earlier" }, h("h2", null, t("以前的版本", "Earlier versions")), ...versions.map(one), ...below);
}
