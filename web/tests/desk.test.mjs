// Offices at their desks: they hold a housing lottery from its rules to the last flat, correct a list, refuse a draft, and
// go on after their computer has stopped.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { after, before, test } from "./time-limit.mjs";
import { barriers, closeAll, launch, shot } from "./browser.mjs";
import { Office } from "./desk.mjs";
import { Testnet } from "./testnet.mjs";

const world = {};
const PASSPHRASE = "湖滨 2026";

before(async () => {
  world.net = new Testnet(mkdtempSync(join(tmpdir(), "cairn-desk-")), "local");
  const environment = { ...process.env, CAIRN_TESTNET_DATA: world.net.data };
  execFileSync(resolve("../target/release/cairn-testnet"), ["up"], { env: environment });
  world.browser = await launch();
  const open = (...office) => Office.open(world.net, world.browser, ...office);
  world.organiser = await open("organiser", ["organiser"]);
  world.notary = await open("notary", ["author-1", "seed-1", "beacon"]);
  world.registrar = await open("registrar", ["registrar", "registrar-tag"]);
  world.institute = await open("institute", ["author-4", "seed-4"], "en");

  // The notary makes its tag key here, and both send their cards to the organiser.
  const { notary, registrar, organiser } = world;
  await notary.go("/settings");
  await notary.page.fill("[name=new-passphrase]", PASSPHRASE);
  await notary.page.fill("[name=passphrase-again]", PASSPHRASE);
  await notary.press("生成标签密钥");
  for (const office of [notary, registrar]) {
    await office.go("/settings");
    await organiser.receive(await office.save("保存本单位名片"));
  }
});

after(async () => {
  for (const office of [world.organiser, world.notary, world.registrar, world.institute]) await office?.close();
  await closeAll();
  await world.net?.stop();
});

/** A resident ID with a valid check character. */
function resident(serial) {
  const number = `110105${1950 + (serial % 50)}1231${String(serial).padStart(3, "0")}`;
  const sum = [...number].reduce((all, digit, at) => all + Number(digit) * (2 ** (17 - at) % 11), 0);
  return number + "10X98765432"[sum % 11];
}

function workbook(name, lines) {
  const file = join(world.net.data, name);
  execFileSync("python3", ["tests/workbook.py", file], { input: lines.map((line) => line.join("\t")).join("\n") });
  return file;
}

/** The organiser writes rules, and the notary signs them. Returns the lottery's address. */
async function open(title, tiers, minutes, more = async () => undefined) {
  const { organiser, notary } = world;
  await organiser.go("/lotteries/new");
  const form = organiser.page;
  await form.getByText("正式摇号").click();
  await form.fill("[name=title]", title);
  for (const [at, [name, prizes]] of tiers.entries()) {
    await form.locator("[name=tier]").nth(at).fill(name);
    await form.locator("[name=prizes]").nth(at).fill(String(prizes));
  }
  for (const [name, value] of Object.entries(minutes)) {
    await form.fill(`[name=${name}]`, String(value));
    await form.selectOption(`[name=${name}-unit]`, "60000");
  }
  for (const other of ["Department of Commerce", "Department of Civil Affairs"])
    await form.getByRole("checkbox", { name: other }).uncheck();
  await form.selectOption("[name=beacon]", "testnet");
  await more(form);
  await organiser.press("起草规则");
  await notary.receive(await organiser.save("保存草稿"));
  assert.equal(await notary.page.textContent("h1"), `您将签名：开设摇号“${title}”`);
  await shot(notary.page, "desk-sign");
  if (process.env.CAIRN_TEST_PICTURES) await notary.page.screenshot({ path: "../docs/pictures/desk.png" });
  assert.deepEqual(await barriers(notary.page), []);
  await notary.press("签名并提交");
  await notary.page.getByText("已记入账本，第").waitFor();
  await notary.page.getByRole("link", { name: "打开这次摇号" }).click();
  await notary.page.getByRole("heading", { name: title }).waitFor();
  return new URL(notary.page.url()).pathname;
}

/** The registrar chooses a list without mistakes, and both offices prepare it for the ledger. */
async function prepare(path, list) {
  const { notary, registrar } = world;
  await registrar.go(path);
  const another = registrar.page.getByText("换一份名单");
  if (await another.isVisible()) await another.click();
  await registrar.page.setInputFiles("[name=list]", list);
  await registrar.press("读取");
  await registrar.press("核对名单");
  await registrar.press("生成文件");
  await notary.receive(await registrar.save("保存文件"));
  await notary.page.fill("[name=passphrase-tag]", PASSPHRASE);
  await notary.press("处理文件");
  await registrar.receive(await notary.save("保存文件"));
}

/** The registrar drafts the lock of the list, and the notary signs it. */
async function lock(people, button = "起草锁定") {
  const { notary, registrar } = world;
  await registrar.press(button);
  await notary.receive(await registrar.save("保存草稿"));
  assert.equal(await notary.page.textContent("h1"), `您将签名：锁定名单，共 ${people} 人`);
  await notary.press("签名并提交");
  await notary.page.getByText("已记入账本，第").waitFor();
}

const HEADER = ["姓名", "身份证号", "家庭类别"];
const family = (at) => [`家庭${at}`, resident(at), at % 3 ? "其他家庭" : "无房家庭"];

test("four offices hold a housing lottery from the rules to the last flat", async () => {
  const { notary, registrar, institute } = world;
  const tiers = [["无房家庭", 3], ["其他家庭", 5]];
  const minutes = { notice: 0.05, contributions: 0.2, objections: 0.05 };
  const path = await open("湖滨家园选房摇号", tiers, minutes, async (form) => {
    await form.getByText("分轮：未中签者参加下一组别").click();
    const flats = Array.from({ length: 9 }, (_, floor) => [`1-${floor + 1}01`]);
    await form.setInputFiles("[name=units]", workbook("房源.xlsx", [["房号"], ...flats]));
    await form.fill("[name=callers]", "3");
    await shot(form, "desk-rules");
    assert.deepEqual(await barriers(form), []);
  });

  // The registrar's first list has mistakes.
  await registrar.go(path);
  const people = Array.from({ length: 24 }, (_, at) => family(at + 1));
  const wrong = people.map((line) => [...line]);
  wrong[3][1] = wrong[3][1].replace(/.$/, (last) => (last === "1" ? "2" : "1"));
  wrong[7][1] = "#110105194912310020";
  wrong[12][1] = wrong[2][1];
  const first = workbook("报名表.xlsx", [["湖滨家园报名表"], HEADER, ...wrong, ["合计", "24人"]]);
  await registrar.page.setInputFiles("[name=list]", first);
  await registrar.press("读取");
  assert.equal(await registrar.page.inputValue("[name=identity]"), "身份证号");
  await registrar.press("核对名单");
  await registrar.page.locator("table").waitFor();
  const problems = await registrar.page.locator("tbody tr").allTextContents();
  assert.equal(problems.length, 4, problems.join("\n"));
  assert.match(problems[0], /^6身份证号校验位不对有一位输错了/);
  assert.match(problems[1], /^10号码被表格软件四舍五入/);
  assert.match(problems[2], /^15与第 5 行是同一个人请删掉一行/);
  await shot(registrar.page, "desk-problems");
  assert.deepEqual(await barriers(registrar.page), []);
  assert.match(readFileSync(await registrar.save("保存问题清单"), "utf8"), /^\uFEFF行 Line,.*\n6,身份证号校验位不对/);

  const second = workbook("报名表-更正.xlsx", [HEADER, ...people]);
  await prepare(path, second);
  await registrar.press("登记 24 人");
  const copy = await registrar.save("凭证副本");
  await notary.page.getByText("逐行核对名单").first().click();
  await notary.page.setInputFiles("[name=list]", second);
  await notary.page.setInputFiles("[name=receipts]", copy);
  await notary.press("读取");
  await notary.page.fill("[name=passphrase-tag]", PASSPHRASE);
  await notary.press("开始核对");
  await notary.page.getByText("名单上的 24 人都已登记").waitFor();
  await lock(24);

  // After the notice period, applicants call digits.
  await notary.go(path);
  await notary.page.locator("[name=digits]").waitFor({ timeout: 30_000 });
  await notary.page.fill("[name=digits]", "3 1 4");
  await notary.page.fill("[name=callers]", "18，4，7");
  await notary.page.setInputFiles("[name=document]", world.net.write("录像.mp4", "a recording"));
  await notary.press("记入账本");
  await institute.go(path);
  await institute.press("Contribute");
  await notary.press("参与");
  await notary.press("等待并摇号");
  await institute.go(path);
  await institute.press("Publish the results");
  await institute.page.getByText("8 winning numbers are published.").waitFor();

  await notary.go(path);
  await notary.page.setInputFiles("[name=document]", world.net.write("公证书.pdf", "a deed"));
  await notary.press("确认结果");
  await notary.page.getByText("结果已确认。").waitFor({ timeout: 30_000 });

  await registrar.go(path);
  await registrar.press("对照本单位名单找出中签者");
  await registrar.page.getByText("8 位中签者都在名单中找到了。").waitFor();
  assert.match(readFileSync(await registrar.save("中签者名单"), "utf8"), /家庭\d+/);

  // The families choose in their order.
  const id = path.split("/").pop();
  const order = await world.net.cairn("lottery", "choices", id);
  const choices = order.map(({ number }, turn) => [String(number), turn === 2 ? "" : `1-${turn + 1}01`, turn === 2 ? "未到" : ""]);
  await notary.go(path);
  await notary.page.setInputFiles("[name=choices]", workbook("选房.xlsx", [["编号", "房号", "结果"], ...choices]));
  const minutesOfChoice = world.net.write("选房记录.pdf", "minutes");
  await notary.page.locator("section.next [name=document]").setInputFiles(minutesOfChoice);
  await notary.press("起草记录");
  await registrar.receive(await notary.save("保存草稿"));
  assert.equal(await registrar.page.textContent("h1"), "您将签名：记录 8 位中签者的选择");
  await registrar.page.getByText(`${choices[0][0]} 号: 1-101`).waitFor();
  // The draft names the document by its hash; whoever has the file reads its name.
  const draft = registrar.page.url();
  await registrar.receive(minutesOfChoice);
  await registrar.page.getByRole("link", { name: "打开草稿" }).click();
  assert.equal(registrar.page.url(), draft);
  await registrar.page.getByText("本机有这份文件，内容一致").waitFor();
  await registrar.press("签名并提交");
  await registrar.page.getByText("已记入账本，第").waitFor();

  // The family that did not come takes one of the flats that are left.
  await notary.go(path);
  await notary.page.getByRole("link", { name: "选房情况和剩余房源" }).click();
  await notary.page.getByRole("heading", { name: "剩余房源：2 套" }).waitFor();
  await shot(notary.page, "desk-choices");
  assert.deepEqual(await barriers(notary.page), []);
  const late = notary.page.locator("section.next");
  await late.locator("[name=unit]").selectOption("1-901");
  await late.locator("[name=document]").setInputFiles(minutesOfChoice);
  await notary.press("起草记录");
  await notary.page.getByText(`${choices[2][0]} 号: 1-901`).waitFor();

  await notary.go(path);
  await notary.press("生成报告");
  await notary.page.getByRole("link", { name: "报告（中英文，可打印）" }).waitFor();
  await shot(notary.page, "desk-lottery");
  assert.deepEqual(await barriers(notary.page), []);
  assert.equal((await world.net.cairn("lottery", "show", id)).stage, "certified");
  for (const office of [notary, registrar, institute]) assert.deepEqual(office.errors, [], office.name);
});

test("a list is corrected in the notice period, and a draft can be refused", async () => {
  const { notary, registrar } = world;
  const path = await open("城南夜市摊位", [["全部", 2]], { notice: 10, contributions: 1, objections: 0 });
  const people = Array.from({ length: 6 }, (_, at) => family(at + 1));
  await prepare(path, workbook("摊位.xlsx", [HEADER, ...people]));
  await registrar.press("登记 6 人");
  await lock(6);

  // The public reads only what the registrar chooses, after a preview.
  await registrar.go(path);
  const columns = registrar.page.locator("section.next form[action$='/public-preview']");
  const shown = columns.locator("[name=shown]");
  assert.deepEqual(await shown.evaluateAll((all) => all.map((one) => one.value)), ["", "", ""]);
  await shown.nth(0).selectOption("whole");
  await shown.nth(1).selectOption("masked");
  await registrar.press("预览", columns);
  const masked = ["1", "家*1", `1101****${resident(1).slice(-4)}`];
  await registrar.page.locator("#preview").waitFor();
  assert.deepEqual(await registrar.page.locator("#preview tbody tr").first().locator("td").allTextContents(), masked);
  assert.deepEqual(await barriers(registrar.page), []);
  await registrar.press("生成公示名单");
  assert.equal(readFileSync(await registrar.save("公示名单"), "utf8").split("\n")[1], masked.join(","));

  await notary.go(path);
  await notary.page.getByText("更正名单").click();
  await notary.page.fill("[name=remove]", "5");
  await notary.page.setInputFiles("[name=document]", world.net.write("记录.txt", "number 5 lives elsewhere"));
  await notary.press("起草更正");
  const draft = await notary.save("保存草稿");

  // Whoever changes a draft on the way is noticed.
  const text = readFileSync(draft, "utf8");
  const changed = world.net.write("changed.draft", text.replace(/^[A-Za-z0-9+/]{20}/m, (line) => line.split("").reverse().join("")));
  await registrar.go("/");
  await registrar.page.setInputFiles("[name=files]", changed);
  await registrar.page.locator("form .notice.no").waitFor();

  await registrar.receive(draft);
  assert.equal(await registrar.page.textContent("h1"), "您将签名：更正名单，移除 1 人");
  await registrar.page.getByText("不签，写明原因").first().click();
  await registrar.page.fill("[name=reason]", "编号不对");
  await registrar.press("不签，写明原因");
  await registrar.page.getByText("您没有签，原因：").waitFor();
  assert.match(readFileSync(await registrar.save("保存不签说明"), "utf8"), /更正名单，移除 1 人.*编号不对/s);
  await registrar.press("重新考虑");
  await registrar.press("签名并提交");
  await registrar.page.getByText("已记入账本，第").waitFor();

  await registrar.go(path);
  await registrar.page.getByText("名单已重新打开").waitFor();
  await lock(5, "没有改动，起草锁定");
});

test("after the computer stopped during a long registration, the desk continues it", async () => {
  const { registrar } = world;
  const people = Number(process.env.CAIRN_TEST_DESK_PEOPLE ?? 200_000);
  const path = await open("消费券", [["全部", 100]], { notice: 0, contributions: 1, objections: 0 }, async (form) => {
    await form.selectOption("[name=identity]", "text");
  });
  const lines = Array.from({ length: people }, (_, at) => `会员${at + 1},M-${at + 1}`);
  const list = join(world.net.data, "members.csv");
  writeFileSync(list, `姓名,id\n${lines.join("\n")}\n`);
  await prepare(path, list);
  await registrar.page.getByRole("button", { name: /^登记/ }).click();
  const id = path.split("/").pop();
  const rows = async () => (await world.net.cairn("lottery", "show", id)).rows;
  while ((await rows()) === 0) await registrar.page.waitForTimeout(20);
  registrar.program.kill("SIGKILL");
  const before = await rows();
  assert.ok(before < people, `${before} rows were registered before the desk was stopped`);
  await registrar.page.locator("#gone", { hasText: "办事台已关闭" }).waitFor();

  await registrar.start();
  await registrar.enter();
  await registrar.go(path);
  await registrar.settled(120_000);
  await registrar.page.getByText(`已登记 ${people.toLocaleString("en")} 人`).first().waitFor();
  assert.equal(await rows(), people);
});
