// What the page says about results and lotteries that no testnet has in a minute: each is made up, and shown by the page's
// own code in Chromium. It needs no node.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "./time-limit.mjs";
import { HALL, PHONE, barriers, bundled, closeAll, launch, shot } from "./browser.mjs";

const DAY = 86_400_000;
const NOON = Date.UTC(2026, 4, 20, 4);
/** What every page about a test draw says, whatever language it is in. */
const TEST = "测试摇号 TEST DRAW";

let browser, script, style;

before(async () => {
  script = await bundled("board", "facts", "files", "orders", "standing", "steps", "parts", "table", "terms", "way", "words");
  style = ["style", "frame"].map((name) => readFileSync(`page/${name}.css`, "utf8")).join("");
  browser = await launch();
});

after(closeAll);

const certificate = { height: 7, asOfMs: NOON, entries: 9, signers: ["Notary"], hash: "" };
const preparation = { isTest: false, corrections: [], digits: [], callers: [] };
const facts = {
  attempt: 1,
  voided: [],
  seedSource: "public-beacon",
  couldChoose: [],
  others: { count: 0, draws: [] },
  notShown: ["roster"],
  neverShown: ["later-changes"],
};
const history = { replacements: [], isComplete: true };

/** A family that was drawn in the second round, in a lottery in which the winners have begun to choose. */
const family = {
  verdict: "won",
  number: 18,
  rank: 37,
  lotteryId: "a".repeat(64),
  title: "Lakeside Homes",
  stage: "certified",
  facts,
  history,
  tier: "Everybody",
  entrants: 282,
  winners: 66,
  prize: "off-ledger",
  isContested: false,
  opened: true,
  certificate,
  preparation: {
    ...preparation,
    noticeUntilMs: NOON - 2 * DAY,
    corrections: [{ atMs: NOON - 6 * DAY, removed: 2, added: 1 }],
    digits: [3, 0],
    callers: [201, 18],
  },
  rounds: [
    { name: "No home yet", winners: 30 },
    { name: "Everybody", winners: 66, rank: 37 },
  ],
  position: 5,
  choice: { choosers: 96 },
};

const lottery = {
  stage: "frozen",
  facts,
  people: 312,
  digitsFrom: "applicants",
  contributors: [],
  hearsObjections: true,
  objectionsOpen: 0,
  preparation: { ...preparation, noticeUntilMs: NOON + 3 * DAY },
  tiers: [{ name: "No home yet", next: "Everybody" }, { name: "Everybody" }, { name: "", winners: 96 }],
};

/** The page's own words, in a window of this size. */
async function open(language, size = PHONE) {
  const context = await browser.newContext({ ...size, locale: "en-GB", timezoneId: "Asia/Shanghai" });
  const page = await context.newPage();
  await page.setContent('<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Cairn</title><main><h1>Cairn</h1><div id="here"></div></main></html>');
  await page.addStyleTag({ content: style });
  await page.addScriptTag({ content: script });
  await page.evaluate((language) => globalThis.cairn.speak(language), language);
  return page;
}

/** Shows a result, and returns its parts: the verdict, what comes next, and the steps that led there. */
async function result(page, standing) {
  await page.evaluate((standing) => {
    const told = globalThis.cairn.told({ standing, took: 1, session: null, beside: () => null });
    document.getElementById("here").replaceChildren(told);
  }, standing);
  const text = async (part) => (await page.locator(part).allTextContents()).join("\n");
  return { verdict: await text(".verdict"), next: await text(".next"), steps: await text(".steps li"), all: await text(".result") };
}

test("a family reads its whole way: corrections, notice, digits, both rounds and its place among those who choose", async () => {
  for (const [language, steps, next] of [
    [
      "en",
      [
        /corrected14 May 2026 .*: 2 removed, 1 added/,
        /Notice periodpublic until 18 May 2026/,
        /applicants called3 \(number 201\), 0 \(number 18\)/,
        /No home yet30 places · not drawn/,
        /Everybody66 places · drawn at position 37/,
        /Order of choiceposition 5 of 96/,
      ],
      /You choose at position 5/,
    ],
    [
      "zh",
      [/移除 2 人，补登 1 人/, /公示到 2026年5月18日/, /3（201 号）、0（18 号）/, /30 个名额 · 没有摇中/, /摇中，第 37 个摇出/, /第 5 位，共 96 位/],
      /第 5 位选房/,
    ],
  ]) {
    const page = await open(language);
    const told = await result(page, family);
    const lines = told.steps.split("\n");
    assert.equal(lines.length, steps.length, told.steps);
    steps.forEach((step, at) => assert.match(lines[at], step));
    assert.match(told.next, next);
    assert.deepEqual(await barriers(page), []);
    await shot(page, `words-family-${language}`);
  }
});

test("whoever chose, did not come to choose, gave up or was removed reads that, and what to do", async () => {
  const page = await open("en");
  const chosen = await result(page, { ...family, history: { ...history, unit: "3-1201", firstUnit: "3-1201" } });
  assert.match(chosen.verdict, /You won.*You chose 3-1201/s);
  assert.match(chosen.steps, /Chosen3-1201/);
  const absent = await result(page, { ...family, choice: { ...family.choice, absentAtMs: NOON } });
  assert.match(absent.next, /recorded as absent when it was your turn to choose, on 20 May 2026.*still yours: ask at once/);
  const lost = { prize: undefined, choice: undefined };
  const renunciation = { history: { ...history, renunciation: { atMs: NOON, leaf: 61 } } };
  const renounced = await result(page, { ...family, ...lost, ...renunciation, verdict: "renounced" });
  assert.match(renounced.verdict, /Two institutions recorded on 20 May 2026 .* that you gave up the place/);
  assert.match(renounced.steps, /Two institutions recorded a renunciation.*entry 61/);
  const nothing = { rounds: [], choice: undefined };
  const removed = await result(page, { ...family, ...lost, ...nothing, verdict: "removed", removedAtMs: NOON });
  assert.match(removed.verdict, /no longer takes part.*20 May 2026.*under another number/s);
  assert.match(removed.next, /If you think that this is wrong, ask at once/);
  assert.doesNotMatch(await page.locator(".result").textContent(), /on the locked list/);
  const waits = { verdict: "not-drawn-yet", stage: "frozen", prize: undefined };
  const notice = { preparation: { ...preparation, noticeUntilMs: NOON + DAY } };
  const early = await result(page, { ...family, ...nothing, ...waits, ...notice });
  assert.match(early.verdict, /Number 18.*You are on the list.*Group: Everybody/);
  assert.match(early.next, /wrong, say so before 21 May 2026/);
});

test("a result leads with title, number and position of choice, and says you only to the holder of the receipt", async () => {
  const page = await open("zh");
  assert.match((await result(page, family)).verdict, /^Lakeside Homes编号 18您中签了选房顺序号 5/);
  const lost = { prize: undefined, choice: undefined };
  assert.doesNotMatch((await result(page, { ...family, ...lost, verdict: "struck" })).verdict, /选房顺序号/);
  const verdicts = ["won", "promoted", "waiting", "not-won", "struck", "vacated", "renounced", "removed", "not-drawn-yet"];
  const chosen = { history: { ...history, unit: "3-1201" } };
  for (const other of [...verdicts.map((verdict) => ({ ...lost, verdict })), { prize: "uncertified" }, { prize: "lapsed" }, chosen]) {
    assert.doesNotMatch((await result(page, { ...family, ...other, opened: false })).verdict, /您/);
  }
});

test("a family reads of voided attempts, other draws, its absence, its replaced flat, and who could choose", async () => {
  const rigged = {
    ...family,
    facts: {
      ...facts,
      attempt: 2,
      voided: [{ attempt: 1, reason: "A row was missing", wasDrawn: true }],
      seedSource: "closed",
      couldChoose: [{ key: "institution", name: "Institute" }, { key: "registrar" }],
      others: { count: 1, draws: [{ id: "b".repeat(64), title: "Lakeside Homes, first try", isUncertified: true }] },
      notShown: ["roster", "closed-seed", "other-draws"],
    },
    history: {
      ...history,
      unit: "1-0103",
      firstUnit: "1-2801",
      choseAs: 96,
      absence: { atMs: NOON - DAY, leaf: 40 },
      replacements: [{ from: "1-2801", to: "1-0103", hearingMs: 1, source: { atMs: NOON, leaf: 58 } }],
    },
  };
  for (const [language, sentences] of Object.entries({
    en: [
      /You chose 1-2801\. Two institutions replaced it with 1-0103/,
      /This is attempt 2\.Attempt 1 was voided after its draw: A row was missing/,
      /another real draw that ran at the same time or is not confirmed by the notary\.Lakeside Homes, first try/,
      /recorded an absence19 May 2026 .* entry 40Chosen1-2801 · choice 96/,
      /1-2801 → 1-0103 · after a hearing of 1 ms · 20 May 2026 .* entry 58/,
      /Together, Institute and the registrar could choose the result\. They may be one institution/,
    ],
    zh: [
      /您选的是 1-2801，两家单位将它换成了：1-0103/,
      /这是第 2 次摇号。第 1 次在摇出结果后作废/,
      /主办方另有 1 个正式摇号/,
      /两家单位记录：没有到场.*第 96 户选定/,
      /申辩期之后/,
      /Institute和登记单位如果串通/,
    ],
  })) {
    const page = await open(language);
    const { all } = await result(page, rigged);
    for (const sentence of sentences) assert.match(all, sentence);
    assert.doesNotMatch(all, /closed-seed|undefined/i);
    assert.deepEqual(await barriers(page), []);
    await shot(page, `words-replaced-${language}`, true);
  }
  const page = await open("en");
  assert.doesNotMatch((await result(page, family)).all, /voided|another real draw|could choose/);
  // The proof of an older lottery has only the last flat, and neither names nor reasons.
  const old = {
    ...family,
    facts: { ...facts, attempt: 2, voided: [{ attempt: 1 }], others: { draws: [] } },
    history: { ...history, unit: "1-0103", isComplete: false },
  };
  const { all } = await result(page, old);
  assert.match(all, /The flat that is recorded is 1-0103.*Attempt 1 was voided\./);
  assert.doesNotMatch(all, /You chose|Chosen/);
});

test("a result of a test draw is no result, in both languages, on a screen and on paper", async () => {
  const tested = { ...family, title: `${TEST} · Homes`, stage: "complete", prize: undefined, preparation: { ...preparation, isTest: true } };
  for (const language of ["en", "zh"]) {
    const page = await open(language);
    const { verdict } = await result(page, tested);
    assert.ok(verdict.startsWith(TEST), verdict);
    assert.equal(await page.locator(".verdict h2").textContent(), TEST);
    assert.doesNotMatch(await page.locator(".result").textContent(), /You won|您中签了|You were drawn|您摇中了/);
    await shot(page, `words-test-${language}`);
    // It stays in sight, also for whoever photographs the end of the page.
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    await page.locator(".test").waitFor();
    assert.ok((await page.locator(".test").boundingBox()).y >= 0);
    await page.emulateMedia({ media: "print" });
    const mark = await page.locator(".test").evaluate((test) => {
      const { content, position, display } = getComputedStyle(test, "::after");
      return [test.textContent, content, position, display];
    });
    assert.deepEqual(mark, [TEST, '"测试 TEST"', "fixed", "grid"]);
  }
});

test("a hall reads what a housing lottery waits for", async () => {
  const page = await open("en", HALL);
  const told = (wait, state = {}, pending = undefined) =>
    page.evaluate(
      ([wait, state, pending]) => {
        const { said, steps } = globalThis.cairn;
        const here = steps(state, wait, pending).map((step) => [step.state, step.name, step.more].join(" "));
        return [said(wait, state, pending).join(" "), here.join("\n")];
      },
      [wait, { ...lottery, ...state }, pending],
    );
  const corrected = { ...preparation, corrections: [{ atMs: NOON, removed: 2, added: 0 }] };
  for (const [wait, state, words, step, pending] of [
    [{ what: "notice", untilMs: NOON + 3 * DAY }, {}, /say so before 23 May 2026/, /^here The list is locked public until 23 May/m],
    [{ what: "registration" }, { stage: "open", preparation: corrected }, /being corrected/, /^done The list was corrected 20 May/m],
    [{ what: "dice" }, {}, /Applicants now call digits/, /^here The list is locked/m],
    [{ what: "notice", untilMs: NOON }, { stage: "contributing" }, /cannot begin earlier/, /^here The list is locked/m],
    [{ what: "void" }, { stage: "contributing" }, /cannot count any more/, /^here Institutions contribute/m],
    [{ what: "choices", turns: 5, choosers: 96 }, { stage: "certified" }, /5 of 96 have had their turn/, /^here Winners choose 5 of 96/m],
    [{ what: "nothing" }, { stage: "certified" }, /notary confirmed/, /^done Winners choose/m, { isFinal: true }],
    // Without the prizes, it is not known whether a flat is left.
    [{ what: "nothing" }, { stage: "certified" }, /notary confirmed/, /^here Winners choose/m],
    [
      { what: "nothing" },
      { stage: "certified", objectionsOpen: 1 },
      /not over.*waiting list: 2\. Open objections: 1/,
      /^here Winners choose/m,
      { isFinal: false, absent: [], promotable: [4, 9] },
    ],
  ]) {
    const [said, steps] = await told(wait, state, pending);
    assert.match(said, words);
    assert.match(steps, step);
  }
  for (const seedSource of ["public-beacon", "private-beacon", "closed"]) {
    const [said] = await told({ what: "contributions" }, { stage: "contributing", facts: { ...facts, seedSource } });
    assert.equal(said.includes("None of them can choose"), seedSource === "public-beacon", said);
  }
  for (const what of ["close", "round", "draw"]) {
    const words = await told({ what }, { stage: "contributing", facts: { ...facts, seedSource: "private-beacon" } });
    assert.doesNotMatch(words.join(), /public random/);
  }
  const stage = (asOfMs) =>
    page.evaluate(
      ([preparation, asOfMs]) => globalThis.cairn.stageName("contributing", preparation, asOfMs),
      [lottery.preparation, asOfMs],
    );
  assert.equal(await stage(NOON), "The list is locked");
  assert.equal(await stage(NOON + 3 * DAY), "Institutions contribute");
  // Nobody objects to a test, and no notary confirms it.
  const isTest = { stage: "complete", preparation: { ...preparation, isTest: true } };
  const [said, steps] = await told({ what: "nothing" }, isTest);
  assert.ok(said.startsWith(TEST), said);
  assert.equal(steps.split("\n").length, 4);
  assert.doesNotMatch(steps, /^(here|later)/m);
});

test("nobody is absent before contributions have closed, and their time is announced with its weekday", async () => {
  const page = await open("zh");
  const told = (what, contributionsFromMs) =>
    page.evaluate(
      ([what, contributionsFromMs]) => {
        const state = { contributors: [{ name: "公证处" }], contributionsFromMs, contributionWindowMs: 600_000 };
        const { contributors, appointment } = globalThis.cairn;
        return [contributors(state, { what }).textContent, appointment(state, { what })?.textContent];
      },
      [what, contributionsFromMs],
    );
  for (const what of ["notice", "dice", "contributions", "void", "absentees", "close", "round", "draw"]) {
    const [said] = await told(what, NOON);
    assert.equal(said.includes("缺席"), ["close", "round", "draw"].includes(what), what);
  }
  assert.match((await told("notice", NOON))[1], /2026年5月20日星期三 12:00 至 12:10$/);
  assert.match((await told("notice", NOON + DAY / 2 - 60_000))[1], /星期三 23:59 至 2026年5月21日星期四 00:09$/);
  assert.match((await told("dice", undefined))[1], /数字记入账本之后的 10 分钟内/);
});

test("whatever a proof does not show is a question, which nobody reads as a claim", async () => {
  for (const [language, asks] of [
    ["zh", /^[^：]*(是否|谁|什么)/],
    ["en", /^(Whether|Who|Whose|What) /],
  ]) {
    const page = await open(language);
    const all = await page.evaluate(() => globalThis.cairn.limits(Object.keys(globalThis.cairn.caveat)));
    assert.ok(all.length > 20);
    for (const limit of all) assert.match(limit, asks);
  }
});

test("every kind of an authority's acts has a name", async () => {
  const schema = readFileSync("../proto/cairn/v1/code_status.proto", "utf8");
  const kinds = [...schema.matchAll(/ACT_KIND_(\w+) = [1-9]/g)].map(([, kind]) => kind.toLowerCase().replaceAll("_", " "));
  assert.deepEqual(await (await open("zh")).evaluate(() => Object.keys(globalThis.cairn.ACTS)), kinds);
});

test("a table's CSV file has the released keys and form, and the one for spreadsheets has another name", async () => {
  const page = await open("zh");
  await page.evaluate(() => {
    const rows = [{ leaf_index: 7, author: '=a "b";=c', approvals: ["甲", "乙"], public: true }];
    const columns = [{ head: "编号", text: (row) => row.leaf_index }];
    document.getElementById("here").append(...globalThis.cairn.saves("entries-7", columns, () => rows, () => rows));
  });
  const files = {};
  for (const button of await page.getByText("CSV").all()) {
    const [file] = await Promise.all([page.waitForEvent("download"), button.click()]);
    files[file.suggestedFilename()] = readFileSync(await file.path(), "utf8");
  }
  assert.deepEqual(files, {
    "entries-7.csv": `leaf_index,author,approvals,public\r\n"7","'=a ""b"";'=c","甲; 乙","true"`,
    "entries-7-table.csv": '\ufeff"编号"\r\n7\r\n',
  });
});

test("a file for spreadsheets has a byte order mark, and no text in it becomes a formula", async () => {
  const page = await open("en");
  const csv = (row) => page.evaluate((row) => globalThis.cairn.csv([row]), row);
  assert.equal(await csv(["黄码", 12, 'a "b", c-d']), '\ufeff"黄码",12,"a ""b"", c-d"\r\n');
  for (const start of "=+-@＝＋－＠") {
    for (const before of ["", " ", "\t", "\r", "\n", "\u3000", "a;", 'a;"', "a\t"]) {
      const text = await csv([`${before}${start}1`]);
      assert.doesNotMatch(text.slice(1), /(^|[;\t\r\n])[\s"]*[=+\-@＝＋－＠]/, JSON.stringify(text));
    }
  }
});
