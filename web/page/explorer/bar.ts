// What stands above every part of the explorer: its sections, and the one search box.

import { fill, h } from "../dom.js";
import { isPersonal, personal } from "../personal.js";
import { everywhere } from "../register/form.js";
import { t } from "../words.js";
import { wantedIn } from "./entry.js";

/** The beginning of an id, which may have many digits in a row. */
const HEX = /^(0x)?\d*[a-f][0-9a-f]*$/i;
/** A link to a pass, a result or a licence. The part that it opens removes a secret from the address. */
const LINK = /(?:#|%23)\/((?:code|receipt|n|value)\/\S+)/;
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
    const wanted = wantedIn(typed);
    const isHeldBack = !link && !wanted && isPersonal(typed) && !HEX.test(typed);
    fill(refusal, isHeldBack && personal(typed, () => location.assign(everywhere(typed))));
    if (isHeldBack) return;
    location.hash = link ? `#/${link}` : wanted ? `#/entry/${wanted}` : typed ? `#/search/${encodeURIComponent(typed)}` : "#/log";
  };
  return h("form", { role: "search", on: { submit } }, field, h("button", null, t("查找", "Search")), refusal);
}
