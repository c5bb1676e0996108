// Parts of a hall's screen that show one thing each: contributors, rounds, the countdown and the dice.

import type { Lottery, Preparation, Tier, Wait } from "../generated/cairn.js";
import { type Child, h } from "./dom.js";
import { shape } from "./shapes.js";
import { digits, tierName, tierTerms } from "./way.js";
import { t } from "./words.js";

/** Who has contributed, and who is awaited. */
export function contributors(state: Lottery, wait: Wait): HTMLElement {
  const closed = wait.what !== "contributions" && wait.what !== "absentees";
  return h(
    "ul",
    { class: "contributors" },
    ...state.contributors.map((one) => {
      const [kind, drawn, words] =
        one.givenAtMs !== undefined
          ? (["given", "yes", t("已提交", "has given its part")] as const)
          : closed
            ? (["absent", "none", t("缺席", "absent")] as const)
            : wait.what === "absentees"
              ? (["late", "care", t("没有按时提交", "is late")] as const)
              : (["awaited", "wait", t("等待中", "awaited")] as const);
      return h("li", { class: kind }, shape(drawn), h("span", null, h("strong", null, one.name), h("small", null, words)));
    }),
  );
}

/** What will be drawn, in this order. */
export function rounds({ tiers }: Lottery): HTMLElement[] {
  return tiers.length > 1 ? tiers.map((tier) => h("section", { class: "tier" }, ...heading(tier))) : [];
}

/** What a group is called, how many win in it, and where all others go. */
export function heading(tier: Tier): Child[] {
  return [h("h3", null, tierName(tier.name)), h("p", { class: "hint" }, tierTerms(tier))];
}

/** Where the time is shown that the lottery waits for. */
export function countdown(): HTMLElement {
  return h("div", { class: "countdown", role: "timer", "aria-live": "off", "data-clock": "yes" });
}

/** The notary's dice, or the digits that applicants called. */
export function dice(preparation: Preparation): Child {
  if (preparation.digits.length === 0) return null;
  const faces = [...preparation.digits].map((digit) => h("li", null, digit));
  const [title, all] = digits(preparation);
  return h(
    "div",
    { class: "dice" },
    h("p", { id: "dice" }, title),
    h("ol", { "aria-labelledby": "dice" }, ...faces),
    preparation.callers.length > 0 && h("p", { class: "hint" }, all),
  );
}
