// What clerks get wrong in a small housing draw, and a mask lottery from its list to the pharmacy's counter.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { shot } from "./browser.mjs";
import { Clerk } from "./clerk.mjs";
import { Office } from "./desk.mjs";
import { test } from "./time-limit.mjs";

const FLATS = ["1-101", "1-102", "2-201"];

/** `world` has the testnet, the four desks, and `workbook` and `resident` to make lists. */
export function mistakesAndMasks(world) {
  const paper = (name) => world.net.write(name, `the content of ${name}`);

  /** Runs a story with clerks who begin in their inboxes. */
  const story = (title, run) =>
    test(title, async () => {
      const tally = { actions: 0, mailed: [], unusable: new Set() };
      world.shop ??= await Office.open(world.net, world.browser, "shop", ["shop"]);
      const names = ["organiser", "notary", "registrar", "institute", "shop"];
      for (const name of names) await world[name].go("/");
      await run(Object.fromEntries(names.map((name) => [name, new Clerk(world[name], tally)]))).catch(async (error) => {
        for (const name of names) await shot(world[name].page, `failed-${name}`, true);
        throw error;
      });
      assert.deepEqual([...tally.unusable], []);
      for (const name of names) assert.deepEqual(world[name].errors, [], name);
    });

  /** The second and third step of the rules, for a draw without a beacon. Periods are in the form's units: days, but minutes for contributions. */
  async function periodsAndOffices(organiser, fields) {
    await organiser.press("继续");
    for (const [label, value] of Object.entries(fields)) await organiser.type(new RegExp(`^${label}`), value);
    await organiser.press("继续");
    for (const other of ["市商务局", "市民政局"]) await organiser.tick(new RegExp(`^\\s*${other}$`));
    await organiser.page.getByLabel(/^随机数来源/).selectOption("");
    await organiser.press("起草规则");
  }

  async function open({ notary, registrar, institute }, title) {
    await notary.office.go("/");
    await notary.act(notary.page.locator("#sign a", { hasText: title }), (link) => link.click());
    await notary.press("签名并提交");
    await notary.open("打开这次摇号");
    await notary.sees(notary.page.getByRole("heading", { name: title }));
    const path = new URL(notary.page.url()).pathname;
    for (const clerk of [registrar, institute]) await clerk.office.go(path);
    return path;
  }

  /** From the registrar's checked list to its lock, which the notary signs without a comparison. */
  async function register({ notary, registrar }, people) {
    await registrar.press("生成并发送");
    await notary.press("处理并发回");
    await registrar.press(`登记 ${people}`);
    await registrar.press("起草锁定");
    await notary.sees(`您将签名：锁定名单，共 ${people}`);
    await notary.tick("我没有核对名单，仍要签名");
    await notary.signs(`锁定名单，共 ${people}`);
  }

  async function draw({ notary, institute }) {
    for (const clerk of [notary, institute]) await clerk.press("确认开摇");
    await institute.press("公布结果");
  }

  async function certify({ notary }, name, warning = "结果生效") {
    await notary.attach("公证书", paper(name));
    await notary.press("确认结果");
    await notary.confirms(warning);
  }

  story("rules are changed before and after their signature, a list that differs has a way on, and a second tab drafts nothing", async (clerks) => {
    const { organiser, notary, registrar, institute } = clerks;
    const title = "河畔公寓选房摇号";
    await organiser.office.go("/lotteries/new?real");
    assert.equal(await organiser.page.inputValue("[name=notice]"), "3");
    await organiser.type("名称", title);
    for (const [at, name, prizes] of [[1, "无房家庭", 1], [2, "其他家庭", 4]]) {
      await organiser.type(new RegExp(`^组别 ${at}$`), name);
      await organiser.type(`组别 ${at} 的名额`, prizes);
    }
    await organiser.choose(/^有几个组别时/, "不分轮：各组别只摇自己的名额");
    await organiser.type("候补名额", 0);
    await organiser.attach("房源清单", world.workbook("河畔房源.xlsx", [["房号"], ...FLATS.map((flat) => [flat])]));
    await periodsAndOffices(organiser, { 公示期: 20 / 1_440, 确认开摇的时间: 0.2, 异议期: 10 / 1_440, 当众报数字的申请人数: 1 });
    for (const warning of ["只有 3 套房源，名额却有 5 个", "没有候补名额"]) await organiser.sees(warning);
    await organiser.reads("check-warnings");

    // The form comes back with its file.
    await organiser.act(organiser.page.getByRole("link", { name: "返回修改" }), (link) => link.click());
    for (const _ of [3, 2]) await organiser.press("上一步");
    await organiser.type("候补名额", 1);
    for (const _ of [2, 3]) await organiser.press("继续");
    await organiser.press("起草规则");
    await organiser.tick(/我已读过上面的警告/);
    await organiser.confirms(/共 3 套.*候补名额 1 个|候补名额 1 个.*共 3 套/s);

    await notary.open(`开设摇号“${title}”`);
    const refusal = await notary.unfold("不签，写明原因");
    await notary.type(/^原因/, "名额比房源多", refusal);
    await notary.press("不签，写明原因");
    await organiser.office.go("/");
    await organiser.sees("没有签");
    await organiser.reads("inbox-refused");
    await organiser.open(`开设摇号“${title}”`);
    await organiser.sees("名额比房源多");
    await organiser.reads("refused-draft");
    await organiser.press("修改后重新起草");
    await organiser.type("组别 2 的名额", 2);
    await organiser.press("继续");
    await organiser.type(/^确认开摇的时间/, 600);
    await organiser.press("继续");
    await organiser.press("起草规则");
    await organiser.tick(/我已读过上面的警告/);
    await organiser.confirms(/2 个名额.*共 3 套/s);
    const path = await open(clerks, title);

    const line = (at, tier) => [`李${"一二三四五六七八"[at - 1]}`, world.resident(400 + at), tier ?? (at < 3 ? "无房家庭" : "其他家庭")];
    const list = (name, lines) => world.workbook(name, [["姓名", "身份证号", "家庭类别"], ...lines, ["合计", `${lines.length}户`]]);
    await registrar.attach(/^名单/, list("河畔.xlsx", [1, 2, 3, 4, 5, 6, 7].map((at) => line(at))));
    await registrar.press("核对名单");
    await register(clerks, "7 户");
    // Until the digits are called, a list can also be corrected after its notice.
    await notary.waitsOut("notice");

    const remove = async (number, isEdited) => {
      const form = await notary.unfold("更正名单");
      await notary.type("要移除的编号", number, form);
      await notary.attach("写明原因的记录", paper(`移除${number}.pdf`), form);
      await notary.press("起草更正");
      await notary.confirms("移除 1 户");
      if (isEdited) {
        await registrar.open("查看草稿，或不签");
        await registrar.type(/^原因/, "记录不全", await registrar.unfold("不签，写明原因"));
        await registrar.press("不签，写明原因");
        await registrar.office.go(path);
        await notary.press("修改后重新起草");
        await notary.page.waitForFunction((typed) => document.querySelector("[name=remove]")?.value === typed, String(number));
        await notary.attach("写明原因的记录", paper("完整记录.pdf"), form);
        await notary.press("起草更正");
        await notary.confirms("完整记录.pdf");
      }
      await registrar.signs("更正名单，移除 1 户");
    };
    await remove(7, true);
    await registrar.attach(/^名单/, list("河畔更正.xlsx", [1, 2, 3, 4, 6].map((at) => line(at)).concat([line(5, "无房家庭")])));
    await registrar.sees("请公证处用“更正名单”移除 5 号");
    assert.doesNotMatch(await registrar.text(), /名单没有问题|生成并发送/);
    await registrar.reads("contradiction");
    // The form for an open list replaces that for a locked one, and drops what was typed.
    await notary.sees(notary.page.locator("#correct:has([name=remove][required])"));
    await remove(5);
    await registrar.press("核对名单");
    await register(clerks, "6 户");

    await notary.waitsOut("notice");
    await notary.type(/^数字/, "7");
    await notary.type("报数字的申请人", "2");
    await notary.attach("现场录像", paper("河畔录像.mp4"));
    await notary.press("核对");
    await notary.press("记入账本");
    await draw(clerks);

    await institute.sees("中签者：3 户");
    await notary.waitsOut("objections");
    const voiding = await institute.unfold("作废这一次摇号");
    await institute.type(/^原因/, "录像不完整", voiding);
    await institute.attach(/^依据/, paper("录像说明.pdf"), voiding);
    await institute.press("起草作废");
    await institute.confirms("结果已经公布：中签者 3 户", "void-published");
    await notary.sees("结果已经公布：中签者 3 户");
    const voidPage = await institute.page.locator("section.draft a[href^='/draft/']").last().getAttribute("href");
    await notary.attach("公证书", world.net.write("扫描失败.pdf", ""));
    await notary.press("确认结果");
    await notary.sees("是空文件");
    await certify(clerks, "河畔公证书.pdf", "作废草稿还在等签名");
    await notary.sees("现在轮到");
    await institute.office.go(voidPage);
    await institute.sees("已不能记入账本");
    assert.doesNotMatch(await institute.text(), /修改后重新起草|条件具备后/);

    const second = await notary.page.context().newPage();
    await second.goto(notary.page.url());
    // It is in the background, and has not heard of the first click.
    await second.route("**/lottery/*", (route) => route.abort());
    await notary.press(FLATS[0]);
    await second.getByRole("button", { name: FLATS[1] }).click();
    await second.getByText("已经有一份草稿在等签名").waitFor();
    // The refusal stays when the page catches up.
    await second.unroute("**/lottery/*");
    await second.locator("section.draft").waitFor();
    assert.ok(await second.getByText("已经有一份草稿在等签名").isVisible());
    await second.close();
    await registrar.sees(`选定 ${FLATS[0]}`);
    assert.equal(await registrar.page.locator("section.draft").count(), 1);
    await registrar.press("签名并提交");

    const renounce = async (turn) => {
      await notary.sees(`已轮到 ${turn} 户`);
      const form = await notary.unfold("书面放弃");
      await notary.attach("本人签字的放弃书", paper("河畔放弃书.pdf"), form);
      await notary.press("继续", form);
    };
    await renounce(1);
    await notary.confirms("永久失去名额");
    await registrar.signs("选房记录");
    await renounce(2);
    await notary.sees("这份文件已经用于");
  });

  story("a mask lottery goes from the list to the pharmacy's counter, and the registrar deletes the holder keys", async (clerks) => {
    const { organiser, registrar, shop } = clerks;
    const title = "口罩预约摇号";
    await organiser.office.go("/lotteries/new?real");
    await organiser.type("名称", title);
    await organiser.type(/^组别 1$/, "全部");
    await organiser.type("组别 1 的名额", 3);
    await periodsAndOffices(organiser, { 咨询方式: "到港湾街药店领取", 公示期: 0, 异议期: 0, 领取期限: 2 });
    await organiser.confirms(/没有公示期.*领取期限2 天/s);
    const path = await open(clerks, title);
    const id = path.split("/").pop();
    const people = [1, 2, 3, 4, 5].map((at) => [`王${"一二三四五"[at - 1]}`, world.resident(500 + at)]);
    await registrar.attach(/^名单/, world.workbook("口罩.xlsx", [["姓名", "身份证号"], ...people]));
    await registrar.press("核对名单");
    await register(clerks, "5 人");
    await registrar.sees("凭证发完后请删除");
    await draw(clerks);
    await certify(clerks, "口罩公证书.pdf");

    const files = join(registrar.office.folder, "lotteries", id);
    const receipts = readFileSync(join(files, "receipts.csv"), "utf8");
    const handedOut = world.net.write("handed-out.csv", receipts);
    await registrar.sees("凭证或链接名单还没有生成");
    assert.equal(await registrar.page.getByRole("button", { name: "删除领取密钥" }).count(), 0);
    const address = registrar.page.locator("form[action$='/receipts'] [name=page]");
    if (await address.count()) await address.fill(world.net.nodes()[0]);
    await registrar.press("生成全部凭证");
    await registrar.tick("凭证都已发给申请人");
    await registrar.reads("holder-keys");
    await registrar.press("删除领取密钥");
    await registrar.page.getByText("删除领取密钥", { exact: true }).first().waitFor({ state: "detached" });
    const kept = readdirSync(files, { withFileTypes: true }).filter((one) => one.isFile());
    const [header, first] = receipts.split(/\r?\n/).filter((line) => line.includes(",")).map((line) => line.split(","));
    const secret = first[header.indexOf("holder_secret")];
    assert.match(secret, /^[0-9a-f]{64}$/);
    assert.deepEqual(kept.filter(({ name }) => readFileSync(join(files, name), "utf8").includes(secret)), []);

    await shop.open("柜台发放");
    await shop.reads("shop");
    const winners = (await shop.page.locator("[data-fact=winner]").evaluateAll((all) => all.map((one) => one.dataset.value))).map(Number);
    await shop.open("打开柜台");
    const counter = await shop.page.locator("details .code").textContent();
    /** Types what the phone of this applicant shows, as a scanner does. */
    const scan = async (number) => {
      const receipt = join(world.net.data, `mask-${number}-${Date.now()}.json`);
      await world.net.cairn("lottery", "receipt", id, "--receipts", handedOut, "--number", String(number), "--out", receipt);
      const { code } = await world.net.cairn("lottery", "present", receipt, "--shop", counter);
      await shop.page.keyboard.type(`${code}\n`);
    };
    await scan(winners[0]);
    await shop.sees(`可以发放：${winners[0]} 号`);
    await shop.reads("counter-yes");
    await scan(winners[0]);
    await shop.sees(/不要发放/);
    await shop.sees(`${winners[0]} 号已经在`);
    await shop.reads("counter-twice");
    // A scan is not lost if the field has lost the focus, and the last answer does not outlast it.
    await shop.page.locator("h1").click();
    await shop.page.keyboard.type("V5");
    assert.equal(await shop.page.locator("#answer .notice").count(), 0);
    assert.equal(await shop.page.inputValue("[data-scan]"), "V5");
    await shop.page.fill("[data-scan]", "");
    await scan(winners[1]);
    await shop.sees(`可以发放：${winners[1]} 号`);
    await registrar.sees("已领取 2 份");

    // The answer for the third winner is slow, and the next scan comes first. Neither is green, and neither is lost.
    let release;
    const held = new Promise((resume) => (release = resume));
    await shop.page.route("**/counter", async (route) => route.continue(route.request().method() === "POST" ? await held : undefined));
    await scan(winners[2]);
    await scan(winners[0]);
    release();
    await shop.sees(`${winners[0]} 号已经在`);
    await shop.sees(`${winners[2]} 号：已记入账本，还没有发放`);
    assert.equal(await shop.page.locator(".notice.yes").count(), 0);
    await shop.press(`${winners[2]} 号在场，现在发放`);
    await shop.sees(`可以发放：${winners[2]} 号`);
    await shop.sees(shop.page.locator("#handed-over:has(li:nth-child(3))"));
    // Whoever opens the page again must not hand over again.
    assert.equal(await shop.page.locator(".notice.yes:visible").count(), 1);
    await shop.page.reload();
    assert.equal(await shop.page.locator(".notice.yes:visible").count(), 0);
    await shop.page.route("**/counter", (route) => (route.request().method() === "POST" ? route.abort() : route.continue()));
    await scan(winners[0]);
    await shop.sees("办事台没有回应这次扫码");
    await shop.page.reload();
    await shop.sees("办事台没有回应这次扫码");
    assert.doesNotMatch(await registrar.text(), /所有步骤都已完成/);
  });
}
