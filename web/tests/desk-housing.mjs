// A housing draw for 300 families, held by four clerks in Chinese, with all that goes wrong in a real one.
// CAIRN_TEST_SHOTS gets a picture of every screen, and of all four when a step fails.
import assert from "node:assert/strict";
import { shot } from "./browser.mjs";
import { Clerk } from "./clerk.mjs";
import { FULL } from "./testnet.mjs";
import { test } from "./time-limit.mjs";
import { until } from "./wait.mjs";

const TITLE = "湖滨家园选房摇号";
/** The prizes of both tiers. Seven leave ordinary turns before and after an absence and a renunciation. */
const PRIZES = FULL ? [12, 18] : [3, 4];
const FLATS = Array.from({ length: PRIZES[0] + PRIZES[1] }, (_, at) => `${1 + (at % 3)}-${1 + Math.floor(at / 3)}01`);
/** 160 for 30 flats, each of which takes two. */
const MAX_ACTIONS = 160 - 2 * (30 - FLATS.length);

/** `world` has the testnet, the four desks, and `workbook` and `resident` to make lists. */
export function housingDraw(world) {
  test(`four desks hold a draw of ${FLATS.length} flats in Chinese, in at most ${MAX_ACTIONS} actions and without mail`, async (t) => {
    const tally = { actions: 0, mailed: [], unusable: new Set() };
    const offices = [world.organiser, world.notary, world.registrar, world.institute];
    const [organiser, notary, registrar, institute] = offices.map((office) => new Clerk(office, tally));
    const draw = { world, organiser, notary, registrar, institute };
    for (const step of [rules, firstList, correction, objection, voidAttempt, digitsAndDraw, certificate, dayOfChoice, end]) {
      const [before, began] = [tally.actions, Date.now()];
      await step(draw).catch(async (error) => {
        for (const office of offices) await shot(office.page, `failed-${office.name}`, true);
        // One office often waits in vain because a step has failed at another.
        const errors = await Promise.all(offices.map(async ({ name, page }) => `${name} shows the errors: ${await page.locator(".notice.no, .notice.unknown").allTextContents()}`));
        throw new Error([`in the step ${step.name}: ${error.message}`, ...errors, ...tally.unusable].join("\n"));
      });
      t.diagnostic(`${step.name}: ${tally.actions - before} actions, ${Date.now() - began} ms`);
    }
    t.diagnostic(`${tally.actions} actions in all`);
    assert.deepEqual([...tally.unusable], []);
    assert.ok(tally.actions <= MAX_ACTIONS, `${tally.actions} actions`);
    // With it goes the registrar's own list. Both have identities, so they never go through the nodes.
    assert.deepEqual(tally.mailed, ["凭证副本", "凭证副本"]);
    for (const office of offices) assert.deepEqual(office.errors, [], office.name);
  });
}

function list({ world }, name, families) {
  const line = (at) => [`张${"一二三四五六七八九十"[at % 10]}明`, world.resident(at), at % 3 ? "其他家庭" : "无房家庭"];
  return world.workbook(name, [["姓名", "身份证号", "家庭类别"], ...families.map(line)]);
}

const paper = ({ world }, name) => world.net.write(name, `the content of ${name}`);

async function rules({ world, organiser, notary }) {
  await organiser.open("摇号");
  await organiser.reads("lotteries");
  await organiser.open("开设正式摇号");
  await organiser.type("名称", TITLE);
  for (const [at, name, prizes] of [[1, "无房家庭", PRIZES[0]], [2, "其他家庭", PRIZES[1]]]) {
    await organiser.type(new RegExp(`^组别 ${at}$`), name);
    await organiser.type(`组别 ${at} 的名额`, prizes);
  }
  await organiser.choose(/^有几个组别时/, "分轮：未中签者参加下一组别");
  await organiser.attach("房源清单", world.workbook("房源.xlsx", [["房号"], ...FLATS.map((flat) => [flat])]));
  await organiser.reads("rules-1");
  await organiser.press("继续");
  await organiser.type("当众报数字的申请人数", 3);
  // Periods of minutes, in the units that the form begins with: days, minutes, days.
  await organiser.type(/^公示期/, 20 / 1_440);
  await organiser.type(/^确认开摇的时间/, 15);
  await organiser.type(/^异议期/, 30 / 1_440);
  await organiser.reads("rules-2");
  await organiser.press("继续");
  for (const other of ["市商务局", "市民政局"]) await organiser.tick(new RegExp(`^\\s*${other}$`));
  await organiser.act(organiser.page.getByLabel(/^随机数来源/), (field) => field.selectOption("testnet"));
  await organiser.reads("rules-3");
  await organiser.press("起草规则");
  // Only the periods of minutes need this box, so it does not count as an action of a real draw.
  await organiser.page.getByLabel("我已读过上面的警告").check();
  await organiser.confirms(`候补名额 ${FLATS.length} 个`, "rules");
  await organiser.sees("已通过服务器送到");
  await organiser.reads("sent");

  await notary.sees(notary.page.locator("#to-sign", { hasText: "1" }));
  await notary.reads("inbox");
  await notary.open(`开设摇号“${TITLE}”`);
  await notary.reads("sign");
  if (process.env.CAIRN_TEST_PICTURES) await notary.page.screenshot({ path: "../docs/pictures/desk.png" });
  await notary.press("签名并提交");
  await notary.open("打开这次摇号");
}

/** From the registrar's checked list to its lock. */
async function register({ notary, registrar }, file, round) {
  await registrar.press("生成并发送");
  await registrar.sees("已通过服务器发给");
  await notary.press("处理并发回");
  await registrar.press("登记 300 户");
  await registrar.press("起草锁定");
  await registrar.sees("草稿在等公证处签名");
  const receipts = await registrar.mails("凭证副本");
  await notary.sees("尚未核对");
  await notary.reads(`compare-${round}`);
  await notary.attach("登记单位的名单", file);
  await notary.attach("凭证副本", receipts);
  await notary.sees("名单上的 300 户都已登记");
  await notary.signs("锁定名单，共 300 户");
  await registrar.sees("已锁定");
}

async function firstList(draw) {
  const { registrar } = draw;
  draw.families = Array.from({ length: 300 }, (_, at) => at + 1);
  const file = list(draw, "报名表.xlsx", draw.families);
  await registrar.sees("选择名单");
  await registrar.reads("tasks");
  await registrar.open("选择名单");
  await registrar.attach(/^名单/, file);
  await registrar.sees("用来识别申请人的列");
  await registrar.reads("columns");
  await registrar.press("核对名单");
  await register(draw, file, 1);
  await publicList(draw);
}

async function publicList({ registrar }) {
  await registrar.press("预览公示名单");
  await registrar.press("生成公示名单");
  await registrar.sees(registrar.page.getByRole("link", { name: "公示名单", exact: true }));
}

/** One family leaves and one comes, so the list keeps its length. */
async function correction(draw) {
  const { notary, registrar } = draw;
  const form = await notary.unfold("更正名单");
  await notary.type("要移除的编号", 18, form);
  await notary.attach("写明原因的记录", paper(draw, "更正记录.pdf"), form);
  await notary.press("起草更正");
  await notary.confirms("更正名单，移除 1 户", "correction");
  await registrar.sees(draw.world.resident(18));
  await registrar.reads("correction");
  await registrar.signs("更正名单，移除 1 户");

  await registrar.sees("名单已重新打开");
  await notary.sees("逐行核对名单");
  assert.doesNotMatch(await notary.text(), /核对一致/);
  assert.equal(await registrar.page.getByRole("link", { name: "公示名单", exact: true }).count(), 0);
  const file = list(draw, "报名表更正.xlsx", [...draw.families.filter((at) => at !== 18), 301]);
  await registrar.attach(/^名单/, file);
  await registrar.sees("报名表更正.xlsx");
  assert.doesNotMatch(await registrar.text(), /没有改动/);
  await register(draw, file, 2);
  await publicList(draw);
  await registrar.reads("notice");
  const address = await registrar.page.getByRole("link", { name: "打印公示名单" }).evaluate((link) => link.href);
  const printed = await registrar.page.evaluate(async (at) => (await fetch(at)).text(), address);
  assert.deepEqual([18, 19, 301].map((number) => new RegExp(`<td[^>]*>${number}</td>`).test(printed)), [false, true, true]);
}

async function objection(draw) {
  const { notary, registrar } = draw;
  const form = await notary.unfold("有人提出异议");
  await notary.type("异议针对的编号", 1070, form);
  await notary.attach("异议材料", paper(draw, "异议书.pdf"), form);
  await notary.press("记录异议");
  // The form comes back with its file.
  await notary.sees("名单上没有编号 1070");
  await notary.reads("refused");
  await notary.type("异议针对的编号", 107, form);
  await notary.press("记录异议");
  await notary.confirms("记录针对 107 号的异议", "objection");
  await registrar.sees("针对 107 号的异议");
}

async function voidAttempt(draw) {
  const { organiser, notary, institute } = draw;
  const form = await notary.unfold("作废这一次摇号");
  await notary.type(/^原因/, "会场停电，改日举行", form);
  await notary.attach(/^依据/, paper(draw, "停电记录.pdf"), form);
  await notary.reads("void");
  await notary.press("起草作废");
  await notary.confirms("还可以再摇", "void");
  // This office has a member's key beside that of the organiser.
  await organiser.open("收件箱");
  await organiser.signsFromInbox("宣布第 1 次摇号作废", "不能撤销", "签名");
  await institute.signsFromInbox("宣布第 1 次摇号作废", "不能撤销");
  await notary.sees("第 2 次");
}

async function digitsAndDraw(draw) {
  const { notary, institute } = draw;
  await institute.open("打开这次摇号");
  await notary.waitsOut("notice");
  await notary.type(/^数字/, "3 1 4");
  await notary.type("报数字的申请人", "25，4，7");
  await notary.attach("现场录像", paper(draw, "录像.mp4"));
  await notary.press("核对");
  await notary.sees("请当众宣读");
  await notary.reads("digits");
  await notary.press("记入账本");
  await Promise.all([notary, institute].map((clerk) => clerk.press("确认开摇")));
  // Nobody has to ask for the draw.
  await notary.sees("本机有它的密钥");
  await notary.reads("waiting");
  await until("both contributions are recorded", async () => {
    const { contributors } = await draw.world.net.cairn("lottery", "show", notary.lottery);
    return contributors.every(({ contributed }) => contributed);
  });
  await notary.waitsOut("contributions");
  await notary.waitsOut("round");
  await institute.sees(`已摇出中签者 ${FLATS.length} 户`);
  await institute.reads("publish");
  await institute.press("公布结果");
}

async function certificate(draw) {
  const { notary, registrar } = draw;
  await notary.waitsOut("objections");
  await notary.sees(notary.page.getByRole("button", { name: "认定异议成立" }));
  assert.doesNotMatch(await notary.text(), /确认结果/);
  await notary.reads("ruling");
  await notary.attach(/^依据/, paper(draw, "处理决定.pdf"), notary.page.locator("section.next"));
  await notary.press("驳回异议");
  await notary.confirms("名额不变", "ruling");
  await registrar.signs("驳回异议");
  await notary.attach("公证书", paper(draw, "公证书.pdf"));
  await notary.press("确认结果");
  await notary.confirms(`确认结果：中签者 ${FLATS.length} 户`, "certificate");
}

/** The third family does not come in time, and the fifth renounces. */
async function dayOfChoice(draw) {
  const { notary, registrar } = draw;
  const turn = (done) => notary.page.locator("section[data-task] [data-turn]", { hasText: `已轮到 ${done} 户` });
  const free = [...FLATS];
  draw.chosen = new Map();
  const choose = async (number) => {
    const [flat] = free.splice(number % free.length, 1);
    await notary.press(flat);
    if (draw.chosen.size === 4) {
      await registrar.sees(`选定 ${flat}`);
      await registrar.sees(new RegExp(`${number} 号（张.明 1101\\*{4}\\w{4}）`));
      await registrar.reads("confirm");
    }
    await registrar.signs(`${number} 号 选定 ${flat}`);
    draw.chosen.set(number, flat);
  };
  let [absent, done] = [0, 0];
  for (let position = 1; position <= FLATS.length + 1; position++) {
    const number = Number(await (await notary.sees(turn(done++))).getAttribute("data-turn"));
    if (position === 4) await notary.reads("turn");
    if (position === 3) {
      absent = number;
      await notary.press("未到场");
      await registrar.signs(`选房记录：${number} 号`);
    } else if (position === 5) {
      const form = await notary.unfold("书面放弃");
      await notary.attach("本人签字的放弃书", paper(draw, "放弃书.pdf"), form);
      await notary.press("继续", form);
      // The notary has the list from its comparison.
      await notary.confirms(new RegExp(`${number} 号（张.明 .*）永久失去名额`), "renunciation");
      await registrar.sees(new RegExp(`${number} 号（张.明 .*）永久失去名额`));
      await registrar.reads("renunciation");
      await registrar.signs(`选房记录：${number} 号`);
      await notary.sees(`${number} 号的名额已空出`);
      await notary.reads("promotion");
      draw.promoted = Number(await notary.page.locator("[data-fact=waiting]").first().getAttribute("data-value"));
      await notary.press("递补");
      await notary.sees(`${draw.promoted} 号已递补`);
    } else {
      await choose(number);
    }
  }
  await notary.sees(notary.page.locator("section[data-task]", { hasText: `${absent} 号未到场` }));
  assert.doesNotMatch(await notary.text(), /所有步骤都已完成/);
  await notary.reads("late");
  await choose(absent);
}

async function end({ world, notary, registrar, chosen, promoted }) {
  for (const clerk of [notary, registrar]) await clerk.sees("所有步骤都已完成");
  await notary.press("生成报告");
  await notary.sees(notary.page.getByRole("link", { name: "摇号事实报告" }));
  await notary.reads("over");
  assert.equal(await notary.page.locator("[data-fact=winner]").count(), FLATS.length + 1);
  assert.match(await notary.page.locator("#rules").innerText(), new RegExp(`${PRIZES[0]} 个名额.*公示期\\s20 分钟`, "s"));
  const id = notary.lottery;
  assert.equal(await notary.page.getByRole("link", { name: "打开大屏" }).getAttribute("href"), `${world.net.nodes()[0]}/#/lottery/${id}`);
  await notary.open("全部选房情况");
  await notary.reads("choices");

  // What the clerks clicked is on the ledger. Only the test asks the command.
  const recorded = (await world.net.cairn("lottery", "choices", id)).filter(({ unit }) => unit);
  assert.deepEqual(new Map(recorded.map(({ number, unit }) => [number, unit])), chosen);
  assert.ok(chosen.size === FLATS.length && chosen.has(promoted));
  const [objection] = await world.net.cairn("lottery", "objections", id);
  assert.deepEqual(objection.serials, [106]);
}
