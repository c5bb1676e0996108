// What to know about a lottery beside its result, in words: voided attempts, who could have chosen the result, the
// organiser's other draws, and what a proof does not show.

import type { Facts, Others, Voided } from "../generated/cairn.js";
import { type Child, h } from "./dom.js";
import { notice } from "./parts.js";
import { caveat, party, question } from "./terms.js";
import { count, listed, named, t, titled } from "./words.js";

/** Which attempt it is, and why members voided the others. Nothing for a first attempt that stands. */
export function attempts({ attempt, voided }: Facts): Child {
  if (voided.length === 0) return null;
  return notice(
    "care",
    h("p", null, h("strong", null, t(`这是第 ${attempt} 次摇号。`, `This is attempt ${attempt}.`))),
    ...voided.map((one) => h("p", null, ended(one))),
  );
}

function ended({ attempt, reason, wasDrawn }: Voided): string {
  const what = wasDrawn
    ? t(`第 ${attempt} 次在摇出结果后作废`, `Attempt ${attempt} was voided after its draw`)
    : t(`第 ${attempt} 次已作废`, `Attempt ${attempt} was voided`);
  return reason === undefined ? t(`${what}。`, `${what}.`) : t(`${what}：${reason}`, `${what}: ${reason}`);
}

/** What completes the seed. A beacon that an institution runs is never called public. */
export function beacon({ seedSource }: Facts): string {
  return seedSource === "private-beacon" ? t("自设来源的随机数", "private beacon's number") : t("公共随机数", "public random number");
}

/** Who can know or choose the result. Nothing with a public beacon, where nobody can. */
export function influence({ seedSource, couldChoose, isOneInstitution }: Facts): Child {
  if (seedSource === "public-beacon") return null;
  const why =
    seedSource === "closed"
      ? t("这次摇号不用公共随机数。", "This lottery has no public random number. ")
      : t(
          "随机数来源是非公共的：持有其密钥的人可以提前知道结果。",
          "The beacon is private: the holder of its key can know the result. ",
        );
  const who = listed(couldChoose.map(({ key, name }) => name ?? named(party, key)));
  const how = isOneInstitution
    ? t(`${who}一家就可能决定结果。`, `One institution alone could choose the result: ${who}.`)
    : t(`${who}如果串通，就可能决定结果。`, `Together, ${who} could choose the result.`);
  const same = isOneInstitution === undefined && t("这几方也可能是同一家单位。", " They may be one institution.");
  const words = h("p", { class: "influence" }, h("strong", null, why), how, same);
  return isOneInstitution ? notice("care", words) : words;
}

/** The organiser's other real draws, if any is known. Those that merely ran at the same time are no warning. */
export function others({ count: all, draws }: Pick<Others, "count" | "draws">): Child {
  const number = all ?? draws.length;
  if (number === 0) return null;
  const title = t(
    `主办方另有 ${count(number)} 个正式摇号同时进行，或没有经公证处确认。`,
    number === 1
      ? "The organiser has another real draw that ran at the same time or is not confirmed by the notary."
      : `The organiser has ${count(number)} other real draws that ran at the same time or are not confirmed by the notary.`,
  );
  const links = draws.flatMap(({ id, title }) => [h("a", { href: `#/lottery/${id}` }, title), " · "]);
  const advice = t("如果针对的是同一件事，请向公证处询问原因。", "If this is about the same event, ask the notary why.");
  if (number === draws.length && !draws.some((draw) => draw.isUncertified))
    return h("p", { class: "hint" }, t("主办方同期的其他摇号：", "The organiser's other draws at that time: "), ...links, advice);
  // One paragraph for all, so that a hall still sees the winners.
  return notice("care", h("p", null, h("strong", null, title)), h("p", null, ...links, advice));
}

/** What a proof does not show, by the keys of these limits. */
export function limits(keys: string[]): string[] {
  return keys.map((key) => titled(key in question ? question : caveat, key) + t("。", "."));
}
