// Parts of a hall's screen that show one thing each: contributors, rounds, the countdown and the dice.

import type { Lottery, Preparation, Tier, Wait } from "../generated/cairn.js";
import { type Child, h } from "./dom.js";
import { type Shape, shape } from "./shapes.js";
import { digits, tierName, tierTerms } from "./way.js";
import { duration, period, t } from "./words.js";

/** Who has contributed, and who is awaited. */
export function contributors(state: Lottery, wait: Wait): HTMLElement {
  return h(
    "ul",
    { class: "contributors" },
    ...state.contributors.map((one) => {
      const [kind, drawn, words] = one.givenAtMs === undefined ? missing(wait) : ["given", "yes" as const, t("已提交", "has given its part")];
      return h("li", { class: kind }, shape(drawn), h("span", null, h("strong", null, one.name), h("small", null, words)));
    }),
  );
}

/** What it means that a contribution is not there. Only a wait that follows the close makes somebody absent. */
function missing({ what }: Wait): [kind: string, drawn: Shape, words: string] {
  switch (what) {
    case "notice":
      return ["early", "wait", t("还没到提交时间", "not due yet")];
    case "contributions":
      return ["awaited", "wait", t("等待中", "awaited")];
    case "absentees":
      return ["late", "care", t("没有按时提交", "is late")];
    case "close":
    case "round":
    case "draw":
      return ["absent", "none", t("缺席", "absent")];
    default:
      return ["silent", "none", t("没有提交", "has not contributed")];
  }
}

/** When the institutions will contribute, while that is still to come. */
export function appointment({ contributionsFromMs: from, contributionWindowMs: length }: Lottery, { what }: Wait): Child {
  if (what !== "notice" && what !== "dice") return null;
  const when =
    from === undefined
      ? t(`数字记入账本之后的 ${duration(length)}内`, `within ${duration(length)} after the digits are recorded`)
      : period(from, from + length);
  return h("p", { class: "lead appointment" }, t("各单位提交随机数的时间：", "The institutions contribute: "), h("strong", null, when));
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
