// What came before a draw, its rounds, and one applicant's way through them, in words.

import type { ChoiceHistory, Lottery, Preparation, Source, ApplicantResult, Tier } from "../generated/cairn.js";
import { term } from "./terms.js";
import { count, duration, moment, t, titled } from "./words.js";

/** A line in a list of what was done and what follows. */
export type Step = { name: string; more: string; state: "done" | "here" | "later" };

/** What a test draw is called, in both languages: who sees only a photograph of it cannot change the language. */
export const TEST = "测试摇号 TEST DRAW";

/** What a test draw means. */
export function forTest(): string {
  return t("结果无效，没有人中签。正式摇号另外进行。", "It does not count, and nobody won. The real draw is another one.");
}

/** What a group or the order of choice is called. */
export function tierName(name: string): string {
  return name || titled(term, "order-of-choice");
}

/** The Chinese word in which applicants are counted: those for flats are households. */
export function counted({ tiers }: Lottery): string {
  return tiers.some(({ name }) => !name) ? "户" : "人";
}

/** How many win in a group, and where all others go. */
export function tierTerms({ name, quota, next }: Tier): string {
  if (!name) return t("中签者按这个顺序选房。", "Winners choose in this order.");
  const others = next && t(`，未中签的人进入“${next}”`, `; whoever is not drawn enters “${next}”`);
  return places(quota) + (others ?? "");
}

function places(number: number): string {
  return t(`${count(number)} 个名额`, `${count(number)} places`);
}

/** Until when a locked list is public before the draw can begin, where the rules say so. */
export function publicUntil({ noticeUntilMs }: Preparation): string | undefined {
  if (noticeUntilMs === undefined) return undefined;
  return t(`公示到 ${moment(noticeUntilMs)}`, `public until ${moment(noticeUntilMs)}`);
}

/** How the list was corrected. */
export function corrections({ corrections }: Preparation): Step[] {
  return corrections.map(({ atMs, removed, added }) => ({
    name: t("名单已更正", "The list was corrected"),
    more: t(
      `${moment(atMs)}：移除 ${count(removed)} 人，补登 ${count(added)} 人`,
      `${moment(atMs)}: ${count(removed)} removed, ${count(added)} added`,
    ),
    state: "done",
  }));
}

/** Who gave the first digits of the random number, and all of them, with the numbers of those who called them. */
export function digits({ digits, callers }: Preparation): [string, string] {
  const all = [...digits].map((digit, at) => {
    const caller = callers[at];
    return caller === undefined ? digit : t(`${digit}（${caller} 号）`, `${digit} (number ${caller})`);
  });
  return [
    callers.length > 0
      ? t("申请人当众报出的数字", "The digits that applicants called")
      : t("公证员掷出的点数", "The notary's dice"),
    all.join(t("、", ", ")),
  ];
}

/** How an applicant came to a result. */
export function way({ preparation, rounds, choice, position, history, certificate }: ApplicantResult): Step[] {
  const all = corrections(preparation);
  const add = (name: string, more: string, state: Step["state"] = "done") => all.push({ name, more, state });
  const until = publicUntil(preparation);
  const isPublic = certificate.asOfMs < (preparation.noticeUntilMs ?? 0);
  if (until) add(t("公示期", "Notice period"), until, isPublic ? "here" : "done");
  if (preparation.digits.length > 0) add(...digits(preparation));
  for (const { name, winners, rank } of rounds) {
    const drawn = rank ? t(`摇中，第 ${count(rank)} 个摇出`, `drawn at position ${count(rank)}`) : t("没有摇中", "not drawn");
    add(name, `${places(winners)} · ${drawn}`, rank ? "done" : "later");
  }
  if (position) {
    const of = choice ? t(`，共 ${count(choice.choosers)} 位`, ` of ${count(choice.choosers)}`) : "";
    add(tierName(""), t(`第 ${count(position)} 位`, `position ${count(position)}`) + of);
  }
  all.push(...recorded(history));
  return all;
}

/** What two institutions recorded about a winner's choice, oldest first. */
function recorded({ absence, firstUnit, unit, choseAs, replacements, renunciation, isComplete }: ChoiceHistory): Step[] {
  const all: Step[] = [];
  const add = (name: string, ...more: (string | false)[]) =>
    all.push({ name, more: more.filter(Boolean).join(" · "), state: "done" });
  if (absence) add(t("两家单位记录：没有到场", "Two institutions recorded an absence"), ...entry(absence));
  const turn = choseAs !== undefined && t(`第 ${count(choseAs)} 户选定`, `choice ${count(choseAs)}`);
  if (firstUnit) add(t("已选定", "Chosen"), firstUnit, turn);
  else if (unit && !isComplete) add(t("记录的房号", "Recorded flat"), unit);
  for (const { from, to, hearingMs, source } of replacements) {
    const heard = hearingMs !== undefined && t(`${duration(hearingMs)}的申辩期之后`, `after a hearing of ${duration(hearingMs)}`);
    add(t("两家单位更换了房号", "Two institutions replaced the flat"), `${from} → ${to}`, heard, ...entry(source));
  }
  if (renunciation) add(t("两家单位记录：放弃名额", "Two institutions recorded a renunciation"), ...entry(renunciation));
  return all;
}

/** When something was recorded, and by which entry, as far as the proof says. */
function entry({ atMs, leaf }: Source): (string | false)[] {
  return [atMs !== undefined && moment(atMs), leaf !== undefined && t(`第 ${count(leaf)} 条记录`, `entry ${count(leaf)}`)];
}
