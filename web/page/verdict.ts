// An applicant's result in one word and one sentence.
//
// Before the notary certifies the lottery, no result is final, whether somebody was drawn or not. The page says "you" only
// if a receipt has opened the row: anybody can look up any number.

import type { ApplicantResult } from "../generated/cairn.js";
import type { Shape } from "./shapes.js";
import { verdict } from "./terms.js";
import { TEST, forTest } from "./way.js";
import { count, moment, t, titled } from "./words.js";

type Verdict = { shape: Shape; colour: string; word: string; sentence: string };

const COLOURS: { [shape in Shape]?: string } = { yes: "green", wait: "amber", care: "amber", no: "red" };

export function words(standing: ApplicantResult): Verdict {
  const [shape, word, sentence] = said(standing);
  return { shape, colour: COLOURS[shape] ?? "plain", word, sentence };
}

function said(standing: ApplicantResult): [Shape, string, string] {
  const { rank = 0, place = 0, winners, opened } = standing;
  const [zh, en] = opened ? ["您", "You"] : ["这个编号", "This number"];
  const since = moment(standing.removedAtMs ?? standing.history.renunciation?.atMs ?? 0);
  const ranked = t(
    `摇号排名第 ${count(rank)} 位，共有 ${count(winners)} 个名额。`,
    `The rank in the draw is ${count(rank)}, and there are ${count(winners)} places.`,
  );
  const promoted = t("前面有人空出名额，由候补名单递补。", "A place became free, and went to the waiting list.");
  if (standing.preparation.isTest) return ["care", TEST, forTest()];
  if (standing.prize === "uncertified") {
    const word = t(`${zh}摇中了，尚未确认`, `${en} ${opened ? "were" : "was"} drawn; it is not final yet`);
    return ["wait", word, standing.verdict === "promoted" ? promoted : ranked];
  }
  if (standing.verdict === "not-won" && standing.stage !== "certified")
    return ["wait", t("目前没有摇中，尚未确认", "Not drawn so far; it is not final yet"), ranked];
  if (standing.prize === "lapsed")
    return ["care", t(`${zh}中签了，但领取期限已过`, `${en} won, but the time to fetch it is over`), ranked];
  // A prize that was given up and then passed on is vacated, and only its history has the reason.
  switch (standing.verdict === "vacated" && standing.history.renunciation ? "renounced" : standing.verdict) {
    case "won":
      return ["yes", t(`${zh}中签了`, `${en} won`), ranked];
    case "promoted":
      return ["yes", t(`${zh}递补成功`, `${en} ${opened ? "have" : "has"} a place`), promoted];
    case "waiting":
      return [
        "wait",
        t(`候补第 ${count(place)} 位`, `Waiting list: place ${count(place)}`),
        t("有人空出名额时，按候补名单依次递补。", "Free places are given out in the order of the waiting list."),
      ];
    case "not-won":
      return ["none", t("这次没有中签", "Not this time"), ranked];
    case "struck":
      return [
        "no",
        t("资格已取消", "Taken off the list"),
        t("对这项登记提出的异议成立。理由请向公证处询问。", "An objection to this registration was upheld. Ask the notary for the reasons."),
      ];
    case "vacated":
      return ["no", t("名额已失效", "The place is lost"), t(`${zh}曾有名额，但`, `${en} had a place. `) + whyVacated(standing)];
    case "renounced":
      return [
        "none",
        t("记录为已放弃名额", "Recorded as given up"),
        t(`${since}，两家单位记录了${zh}放弃名额。`, `Two institutions recorded on ${since} that ${en.toLowerCase()} gave up the place.`),
      ];
    case "removed":
      return [
        "no",
        t("这个编号不再参加", "This number no longer takes part"),
        t(
          `${since} 更正名单时移除了它。申请人可能已用另一个编号重新登记。`,
          `A correction removed it from the list on ${since}. The applicant may be on the list again, under another number.`,
        ),
      ];
    case "annulled":
      return [
        "none",
        titled(verdict, "annulled"),
        standing.isLastAttempt
          ? t(
              "对整次摇号的异议成立。各成员机构将宣布它作废，之后不再重新摇号。",
              "An objection to the whole draw was upheld. The members void it, and it is not repeated.",
            )
          : t(
              "对整次摇号的异议成立。各成员机构将宣布它作废，然后用同一份名单重新摇号。",
              "An objection to the whole draw was upheld. The members void it, and the next draw follows, with the same list.",
            ),
      ];
    case "voided":
      return ["none", titled(verdict, "voided"), t("没有人中签。", "Nobody won.")];
    default:
      return ["wait", t("还没有摇号", "The draw is still to come"), t(`${zh}已在名单上。`, `${en} ${opened ? "are" : "is"} on the list.`)];
  }
}

/** The reasons that the proof leaves possible. */
function whyVacated({ hasRedemption, history }: ApplicantResult): string {
  if (!history.isComplete)
    return t("没有按时领取、记录为已放弃，或资格已取消。", "It was not used in time, recorded as given up, or taken after an objection.");
  return hasRedemption
    ? t("没有按时领取，或异议成立后被取消。", "It was not used in time, or was taken after an objection.")
    : t("异议成立后被取消。理由请向公证处询问。", "It was taken after an objection. Ask the notary for the reasons.");
}
