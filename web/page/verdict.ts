// An applicant's result in one word and one sentence.
//
// Before the notary certifies the lottery, no result is final, whether somebody was drawn or not.

import type { Standing } from "../generated/cairn.js";
import type { Shape } from "./shapes.js";
import { verdict } from "./terms.js";
import { TEST, forTest } from "./way.js";
import { count, moment, t, titled } from "./words.js";

type Verdict = { shape: Shape; colour: string; word: string; sentence: string };

export function words(standing: Standing): Verdict {
  const { rank = 0, place = 0, winners } = standing;
  const number = count(rank);
  const since = moment(standing.removedAtMs ?? standing.history.renunciation?.atMs ?? 0);
  if (standing.preparation.isTest) return { shape: "care", colour: "amber", word: TEST, sentence: forTest() };
  if (standing.prize === "uncertified")
    return {
      shape: "wait",
      colour: "amber",
      word: t("您摇中了，尚未确认", "You were drawn; it is not final yet"),
      sentence:
        standing.verdict === "promoted"
          ? t("前面有人空出名额，轮到您了。", "Somebody's place became free, and it is yours.")
          : t(
              `您排在第 ${number} 位，共有 ${count(winners)} 个名额。`,
              `You are number ${number}, and there are ${count(winners)} places.`,
            ),
    };
  if (standing.verdict === "not-won" && standing.stage !== "certified")
    return {
      shape: "wait",
      colour: "amber",
      word: t("目前没有摇中，尚未确认", "Not drawn so far; it is not final yet"),
      sentence: t(
        `您排在第 ${number} 位，共有 ${count(winners)} 个名额。`,
        `You are number ${number}, and there are ${count(winners)} places.`,
      ),
    };
  if (standing.prize === "lapsed")
    return {
      shape: "care",
      colour: "amber",
      word: t("您中签了，但领取期限已过", "You won, but the time to fetch it is over"),
      sentence: t(
        `您排在第 ${number} 位，共有 ${count(winners)} 个名额。`,
        `You are number ${number}, and there are ${count(winners)} places.`,
      ),
    };
  switch (standing.verdict) {
    case "won":
      return {
        shape: "yes",
        colour: "green",
        word: t("您中签了", "You won"),
        sentence: t(
          `您排在第 ${number} 位，共有 ${count(winners)} 个名额。`,
          `You are number ${number} of ${count(winners)} winners.`,
        ),
      };
    case "promoted":
      return {
        shape: "yes",
        colour: "green",
        word: t("您递补成功", "You have a place"),
        sentence: t("前面有人空出名额，轮到您了。", "Somebody's place became free, and it is yours."),
      };
    case "waiting":
      return {
        shape: "wait",
        colour: "amber",
        word: t(`候补第 ${count(place)} 位`, `Waiting: number ${count(place)}`),
        sentence: t(
          "您在候补名单上。有人空出名额时依次递补。",
          "You are on the waiting list. Free places are given out in its order.",
        ),
      };
    case "not-won":
      return {
        shape: "none",
        colour: "plain",
        word: t("这次没有中签", "Not this time"),
        sentence: t(
          `您排在第 ${number} 位，共有 ${count(winners)} 个名额。`,
          `You are number ${number}, and there were ${count(winners)} winners.`,
        ),
      };
    case "struck":
      return {
        shape: "no",
        colour: "red",
        word: t("资格已取消", "Taken off the list"),
        sentence: t(
          "对您的登记提出的异议成立。请向公证处询问理由。",
          "An objection to your registration was upheld. Ask the notary for the reasons.",
        ),
      };
    case "vacated":
      return {
        shape: "no",
        colour: "red",
        word: t("您的名额已失效", "You lost your place"),
        sentence: t(
          "您曾有名额，但没有按时领取、记录为已放弃，或资格已取消。",
          "You had a place, and did not use it in time, were recorded as giving it up, or were taken off the list.",
        ),
      };
    case "renounced":
      return {
        shape: "none",
        colour: "plain",
        word: t("记录为已放弃名额", "Recorded as given up"),
        sentence: t(
          `${since}，两家单位记录了您放弃名额。`,
          `Two institutions recorded on ${since} that you gave up your place.`,
        ),
      };
    case "removed":
      return {
        shape: "no",
        colour: "red",
        word: t("这个编号不再参加", "This number no longer takes part"),
        sentence: t(
          `${since} 更正名单时移除了它。您可能已用另一个编号重新登记。`,
          `A correction removed it from the list on ${since}. You may be on the list again, under another number.`,
        ),
      };
    case "annulled":
      return {
        shape: "none",
        colour: "plain",
        word: titled(verdict, "annulled"),
        sentence: standing.isLastAttempt
          ? t(
              "对整次摇号的异议成立。各成员机构将宣布它作废，之后不再重新摇号。",
              "An objection to the whole draw was upheld. The members void it, and it is not repeated.",
            )
          : t(
              "对整次摇号的异议成立。各成员机构将宣布它作废，然后用同一份名单重新摇号。",
              "An objection to the whole draw was upheld. The members void it, and the next draw follows, with the same list.",
            ),
      };
    case "voided":
      return {
        shape: "none",
        colour: "plain",
        word: titled(verdict, "voided"),
        sentence: t("没有人中签。", "Nobody won."),
      };
    default:
      return {
        shape: "wait",
        colour: "amber",
        word: t("还没有摇号", "The draw is still to come"),
        sentence: t(
          `您已在名单上，编号 ${count(standing.number)}。`,
          `You are on the list, with the number ${count(standing.number)}.`,
        ),
      };
  }
}
