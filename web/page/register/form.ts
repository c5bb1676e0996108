// The field for the number of a licence.

import { fill, h } from "../dom.js";
import { isPersonal, personal } from "../personal.js";
import { t } from "../words.js";

/** `address` says where a number is looked up. */
export function numberForm(value: string, address: (name: string) => string): HTMLElement {
  const field = h("input", { id: "number", value, required: true, autocomplete: "off", autocapitalize: "off", spellcheck: "false", "data-kept": true });
  const warning = h("div", { class: "spot" });
  const submit = (event: Event) => {
    event.preventDefault();
    const typed = field.value.trim();
    const go = () => location.assign(address(typed));
    fill(warning, isPersonal(typed) && personal(typed, go));
    if (typed && !isPersonal(typed)) go();
  };
  const label = h("label", { for: "number" }, t("证照编号（与纸面上完全一致）", "Number of the licence, exactly as printed"));
  return h("form", { class: "field", on: { submit } }, label, field, h("button", null, t("查询", "Look it up")), warning);
}

/** Where a number is looked up in the registers of all offices. */
export function everywhere(name: string): string {
  return `#/register/${encodeURIComponent(name)}`;
}
