// The stages of a lottery in words: all of them as a list, and the present one as a sentence.

import type { Lottery, Pending, Wait } from "../generated/cairn.js";
import { beacon } from "./facts.js";
import { share } from "./parts.js";
import { type Step, TEST, corrections, counted, forTest, publicUntil } from "./way.js";
import { count, moment, t } from "./words.js";

const ORDER = ["open", "frozen", "contributing", "drawing", "complete"];

/** The way of every lottery. Only `pending` shows that all winners have chosen. */
export function steps(state: Lottery, wait: Wait, pending?: Pending): Step[] {
  // Nothing follows.
  if (state.stage === "voided") return [];
  const given = state.contributors.filter((one) => one.givenAtMs !== undefined).length;
  const { preparation, facts } = state;
  const counts = !preparation.isTest;
  const order = state.tiers.find(({ name }) => !name);
  const listed = facts.listedUnits;
  const flats = listed ? t(` · 房源清单：${count(listed)} 套`, ` · ${count(listed)} flats are listed`) : "";
  // The third value says whether this lottery has the step.
  const all: [string, string, boolean?][] = [
    [t("登记", "Registration"), t(`${count(state.people)} ${counted(state)}`, `${count(state.people)} applicants`)],
    [
      t("锁定名单", "The list is locked"),
      publicUntil(preparation) ??
        (state.digitsFrom === "notary"
          ? t("公证员掷骰子", "The notary throws dice")
          : state.digitsFrom === "applicants"
            ? t("申请人报数字", "Applicants call digits")
            : t("谁也不能再改", "Nobody can change it")),
    ],
    [
      t("提交随机数", "Institutions contribute"),
      t(`${given} / ${state.contributors.length} 家`, `${given} of ${state.contributors.length}`),
    ],
    [
      t("摇号并公布", "Draw and publication"),
      state.roundAtMs !== undefined
        ? moment(state.roundAtMs)
        : facts.seedSource !== "closed"
          ? t(`按${beacon(facts)}`, `By a ${beacon(facts)}`)
          : t("按各单位的随机数", "By the random numbers of the institutions"),
    ],
    [
      t("异议期", "Objections"),
      state.heardUntilMs !== undefined
        ? t(`到 ${moment(state.heardUntilMs)}`, `until ${moment(state.heardUntilMs)}`)
        : t("任何人都可以提出", "Anybody may object"),
      counts && state.hearsObjections,
    ],
    [
      t("公证处确认", "The notary confirms"),
      state.certifiedAtMs !== undefined ? moment(state.certifiedAtMs) : t("确认后结果生效", "Then the result counts"),
      counts,
    ],
    [
      t("选房", "Winners choose"),
      (wait.turns === undefined ? t("按摇出的顺序", "In the drawn order") : share(wait.turns, wait.choosers ?? 0)) + flats,
      counts && order !== undefined,
    ],
  ];
  const at = state.stage === "certified" ? all.length - Number(!pending?.isFinal) : ORDER.indexOf(state.stage);
  // Without a period for objections, or after it, a published result waits for the notary. Without digits, a lottery is
  // in the next stage already while its list is public.
  const isEarly = wait.what === "notice" && state.stage === "contributing";
  const here = at + Number(wait.what === "certificate") - Number(isEarly);
  const told = all.map(([name, more], index): Step => ({
    name,
    more,
    state: index < here ? "done" : index === here ? "here" : "later",
  }));
  const there = told.filter((_, index) => all[index]?.[2] !== false);
  // After registration.
  there.splice(1, 0, ...corrections(preparation));
  return there;
}

/** What the lottery waits for, in a title and a sentence. */
export function said(wait: Wait, state: Lottery, pending?: Pending): [string, string] {
  const random = beacon(state.facts);
  switch (wait.what) {
    case "registration":
      if (state.preparation.corrections.length > 0)
        return [
          t("名单正在更正", "The list is being corrected"),
          t("更正后会重新锁定，并重新公示。", "Then it is locked again, and public for the whole period again."),
        ];
      return [
        t("正在登记", "Registration is open"),
        t("登记结束后，名单会锁定。之后的更正都会公开。", "When it ends the list is locked. Later corrections are public."),
      ];
    case "notice": {
      const until = moment(wait.untilMs ?? 0);
      return [
        t("名单正在公示", "The list is public"),
        t(
          `如果名单有错，请在 ${until} 之前提出。之后才能摇号。`,
          `If something on it is wrong, say so before ${until}. The draw cannot begin earlier.`,
        ),
      ];
    }
    case "dice":
      return [
        t("名单已锁定", "The list is locked"),
        state.digitsFrom === "applicants"
          ? t("申请人代表现在当众报数字。", "Applicants now call digits before everybody.")
          : t("公证员现在当众掷骰子。", "The notary now throws dice before everybody."),
      ];
    case "contributions":
      return [
        t("各单位正在提交随机数", "The institutions contribute"),
        // Otherwise the screen says below who can.
        state.facts.seedSource === "public-beacon"
          ? t(
              "每家单位提供一部分随机数，没有哪一家能决定结果。",
              "Each adds its part of the random number. None of them can choose the result.",
            )
          : t("每家单位提供一部分随机数。", "Each adds its part of the random number."),
      ];
    case "absentees":
      return [
        t("还有单位没有提交随机数", "Contributions are missing"),
        t(
          "时间已过。它们现在仍可提交；成员机构也可以作废这一次，不再等它们。",
          "The time has passed. Those who are late can still contribute, or the members declare this attempt void and go on without them.",
        ),
      ];
    case "close":
      return [
        t("提交已经截止", "The institutions are done"),
        t(
          `账本还须证明：截止时，${random}还没有公布。`,
          `The ledger still has to show that the ${random} was not out by then.`,
        ),
      ];
    case "round":
      return [
        t("提交已经截止", "The institutions are done"),
        t(`只差${random}，它决定结果。`, `Only the ${random} is missing. It decides the result.`),
      ];
    case "draw":
      return [
        t(`${random}已公布`, `The ${random} is out`),
        t("记入账本后摇号。", "The draw follows once it is on the ledger."),
      ];
    case "results":
      return [
        t("结果正在公布", "The results are coming out"),
        t(
          "摇号已经完成，没有人能再改变。结果分批公布。",
          "The draw took place, and nobody can change it. Results are published in batches.",
        ),
      ];
    case "void":
      return [
        t("这一次已经无法继续", "This attempt cannot count any more"),
        t(
          "成员机构须将它作废，并公开理由。之后可以用同一份名单重新摇号。",
          "The members have to declare it void, with a public reason. Then the same list can be drawn anew.",
        ),
      ];
    case "choices": {
      const turns = share(wait.turns ?? 0, wait.choosers ?? 0);
      return [
        t("中签者正在按顺序选房", "The winners choose, one after the other"),
        t(`已经轮到 ${turns} 位。`, `${turns} have had their turn.`),
      ];
    }
    case "nothing":
      if (state.stage !== "voided" && state.preparation.isTest) return [TEST, forTest()];
      if (pending && !pending.isFinal) return [t("选房还没有结束", "The choice of flats is not over"), left(state, pending)];
      return state.stage === "voided"
        ? [
            t("摇号已作废", "The lottery was declared void"),
            t("没有人中签。理由是公开的。", "Nobody won. The reason is public."),
          ]
        : [
            t("结果已由公证处确认", "The notary confirmed the result"),
            t(
              "任何人都可以核对自己的结果，也可以把整个摇号重做一遍。",
              "Anybody can check their own result, or repeat the whole draw.",
            ),
          ];
    default:
      return [t("结果已公布，尚未确认", "The results are published, and not final yet"), unconfirmed(wait, state)];
  }
}

/** What is left after everybody had a turn. */
function left({ objectionsOpen }: Lottery, { absent, promotable }: Pending): string {
  const [late, free, open] = [absent.length, promotable.length, objectionsOpen].map(count);
  const all = [
    absent.length > 0 && t(`${late} 户可以补选。`, `Winners who can still choose: ${late}.`),
    promotable.length > 0 && t(`${free} 个名额等待递补。`, `Free places for the waiting list: ${free}.`),
    objectionsOpen > 0 && t(`${open} 项异议没有处理。`, `Open objections: ${open}.`),
  ];
  return all.filter(Boolean).join(t("", " "));
}

/** What has to happen before a published result counts. */
export function unconfirmed(wait: Wait, state: Lottery): string {
  if (wait.what === "void")
    return t(
      "对整次摇号的异议成立。各成员机构将宣布它作废。",
      "An objection to the whole draw was upheld. The members will declare it void.",
    );
  if (wait.what === "objections") {
    const until = moment(wait.untilMs ?? 0);
    return t(
      `${until} 之前，任何人都可以向公证处提出异议。之后由公证处确认。`,
      `Anybody can object at the notary's until ${until}. Then the notary confirms the results.`,
    );
  }
  if (wait.what === "rulings") {
    const open = count(state.objectionsOpen);
    return t(
      `还有 ${open} 项异议没有处理完。之后由公证处确认。`,
      `${open} objections are not decided yet. Then the notary confirms the results.`,
    );
  }
  return t("公证处还没有确认。确认后结果生效。", "The notary has not confirmed them yet. They count once that is done.");
}
