// What stands above every part of the explorer: its sections, and the one search box.

import { fill, h } from "../dom.js";
import { notice } from "../parts.js";
import { t } from "../words.js";
import { wantedIn } from "./entry.js";

/** The number of an ID card or a phone, or a pass. It should get neither to a node nor into the browser's history. */
const PERSONAL = /\d{11}|cairn1:/i;
/** The beginning of an id, which may have many digits in a row. */
const HEX = /^(0x)?\d*[a-f][0-9a-f]*$/i;
/** A link to a pass or a result. The part that it opens removes a secret from the address. */
const LINK = /(?:#|%23)\/((?:code|receipt|n)\/\S+)/;
/** The content of a holder's link. */
const HELD = /^[0-9a-f]{8}(-[0-9a-f]{64}){1,2}$/i;

/** `name` is the rest of the address of `part`. */
export function bar(part: string, name: string): HTMLElement {
  const tab = (to: string, words: string, ...below: string[]) =>
    h("a", { href: `#/${to}`, "aria-current": part === to ? "page" : below.includes(part) && "true" }, words);
  const sections = h(
    "nav",
    { "aria-label": t("账本", "The ledger") },
    tab("log", t("记录", "Entries"), "entry"),
    tab("lotteries", t("摇号", "Lotteries")),
    tab("orders", t("赋码决定", "Orders")),
    tab("check", t("核对文件", "Check a file")),
  );
  return h("div", { class: "bar" }, sections, box(part === "search" ? wordsIn(name) : ""));
}

/** The words in the address of a search. */
export function wordsIn(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

function box(value: string): HTMLElement {
  const label = t("按编号、ID、指纹或文字查找", "Number, id, hash or words");
  const field = h("input", { id: "search", type: "search", value, "aria-label": label, placeholder: label, autocomplete: "off", spellcheck: "false" });
  const refusal = h("div", { class: "spot" });
  const submit = (event: Event) => {
    event.preventDefault();
    const typed = field.value.trim();
    const link = HELD.test(typed) ? `code/${typed}` : LINK.exec(typed)?.[1];
    const [wanted, plain] = [wantedIn(typed), typed.normalize("NFKC").replace(/[\s+-]/g, "")];
    const isPersonal = !link && !wanted && PERSONAL.test(plain) && !HEX.test(typed);
    fill(refusal, isPersonal && personal());
    if (isPersonal) return;
    location.hash = link ? `#/${link}` : wanted ? `#/entry/${wanted}` : typed ? `#/search/${encodeURIComponent(typed)}` : "#/log";
  };
  return h("form", { role: "search", on: { submit } }, field, h("button", null, t("查找", "Search")), refusal);
}

function personal(): HTMLElement {
  const words = t("不能按证件号或电话号码查找。查自己的结果，请用凭证：", "The ledger is not searched by ID or phone numbers. For your result, use your receipt: ");
  return notice("care", h("p", null, words, h("a", { href: "#/receipt" }, t("我中签了吗？", "Did I win?"))));
}
