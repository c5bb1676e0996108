// Ids and hashes, which nobody should have to select by hand.

import { h } from "../dom.js";
import { t } from "../words.js";

/** So long does the button say that it has copied. */
const SAID_MS = 2_000;

/** `shown` has the text, and may be a link. */
export function copyable(text: string, shown: HTMLElement = h("span", { class: "code" }, text)): HTMLElement {
  const words = t("复制", "Copy");
  const button = h("button", { class: "second", "aria-live": "polite" }, words);
  button.addEventListener("click", async () => {
    if (!(await copy(text, shown))) return;
    button.textContent = t("已复制", "Copied");
    setTimeout(() => button.replaceChildren(words), SAID_MS);
  });
  return h("div", { class: "copyable" }, shown, button);
}

async function copy(text: string, shown: HTMLElement): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Without HTTPS there is only the old way. If that fails too, the text stays selected.
    getSelection()?.selectAllChildren(shown);
    return document.execCommand("copy");
  }
}
