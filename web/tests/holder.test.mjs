// A holder's phone against real nodes: the sheet from the authority's desk, the pass, a yellow code, no network, a gate,
// and an appeal that ends in a correction.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { after, before, extended, test } from "./time-limit.mjs";
import { CITIZEN, PHONE, barriers, closeAll, darken, launch, open, photograph, scanned, shot } from "./browser.mjs";
import { Office } from "./desk.mjs";
import { gate as atGate } from "./gate.mjs";
import { behind, files, stranger } from "./servers.mjs";
import { Testnet } from "./testnet.mjs";
import { until } from "./wait.mjs";

const [REGION, REASON, BASIS] = ["湖滨区", "密切接触者", "《传染病防治法》第三十九条"];
const PEOPLE = "姓名,证件号码\n甲,E10000001\n乙,E10000002\n丙,E10000003\n丁,E10000004\n";
const PROOFS = "**/cairn.v1.LedgerService/GetMapProof";
const HOUR = 3_600_000;

const WORDS = {
  "zh-CN": {
    mine: "我的健康码",
    green: /绿码.*有效至/,
    yellow: /黄码.*持续到/,
    release: /连续签到 2 天，自动转为绿码。还差 2 天。.*自动转为绿码/,
    offline: /没有连接。通行码更新于.*前，之后的变化还不知道/,
    old: /通行码更新于 2 小时前，查验点一般不再接受/,
    admitted: /请通行.*绿码/,
    stopped: /不能通行.*黄码/,
  },
  "en-GB": {
    mine: "My health code",
    green: /Green.*Valid until/,
    yellow: /Yellow.*Until/,
    release: /on 2 consecutive days, and the code turns green\. 2 to go\..*turns green by itself/,
    offline: /No connection\. This pass is .* old; later changes are not known/,
    old: /This pass is 2 h old, too old for most gates/,
    admitted: /Let through.*Green/,
    stopped: /Stop.*Yellow/,
  },
};

let net, replica, browser, authority, holders;
const key = (name) => join(net.folder, "keys", `${name}.key`);

async function setRule(fields) {
  const [form, draft] = [net.write("rule.toml", `entry = "region-rule"\nregion = "${REGION}"\n${fields}`), join(net.data, `rule-${fields.length}.draft`)];
  await net.lines("entry", "draft", form, "--key", key("author-1"), "--out", draft, "--yes");
  for (const office of [2, 3]) await net.lines("entry", "sign", draft, "--key", key(`author-${office}`), "--yes");
  await net.lines("entry", "submit", draft);
}

before(async () => {
  net = new Testnet();
  await net.up("--chinese", "--replicas", "1", "--granters", "3");
  replica = net.address(101, "grpc");
  const station = (await net.cairn("key", "show", key("station"))).public_key;
  // The region's day begins twelve hours from now, so that no test sees it change.
  const offset = (720 + 1440 - (Math.floor(Date.now() / 60_000) % 1440)) % 1440;
  const rule = `check_ins = 2\nconsecutive = true\nday_offset_minutes = ${offset}
    release_from = ["yellow"]\nrelease_to = "green"\nstations = ["${station}"]\ncheck_in_delay_ms = "1 hour"\nappeals_role = "health"`;
  await setRule(rule);

  browser = await launch();
  authority = await Office.open(net, browser, "authority", ["authority"]);
  await authority.go("/settings/connection");
  await authority.page.locator("[name=page]").evaluate((input, page) => {
    input.value = page;
    input.form.requestSubmit();
  }, net.nodes()[0]);
  await authority.settled();
  await authority.go("/codes");
  await authority.page.getByText("发放健康码", { exact: true }).first().click();
  await authority.page.setInputFiles("[name=people]", net.write("名单.csv", PEOPLE));
  await authority.page.fill("[name=days]", "30");
  await authority.sign("继续", authority.page.locator("form[action='/codes/issue']"));
  await authority.page.getByText("已发放 4 个健康码").waitFor();
  const [, ...rows] = readFileSync(await authority.save("保存健康码"), "utf8").trim().split("\n");
  holders = rows.map((row) => row.trim().split(",")).map(([name, card, code, salt, , , link]) => ({ name, card, code, salt, link }));
});

after(async () => {
  await closeAll();
  await net?.stop();
});

const phone = (locale) => browser.newContext({ ...PHONE, deviceScaleFactor: 2, locale, timezoneId: "Asia/Shanghai" });
const text = (page, part) => page.locator(part).first().textContent();
const shows = (page, status, live = true) => page.waitForSelector(`.held[data-status="${status}"][data-live="${live}"]`);

/** Presses the button, after which the page has this part. */
async function renew(page, part) {
  await page.locator("button[aria-busy=false]").click();
  await page.waitForSelector("button[aria-busy=false]");
  await page.waitForSelector(part);
}

/** What a camera reads from the screen as it is, without scrolling. */
async function photographed(page) {
  await page.evaluate(() => scrollTo(0, 0));
  const { y, height } = await page.locator(".pass-code").boundingBox();
  assert.ok(y + height <= PHONE.viewport.height, `the QR code ends at ${y + height}`);
  return photograph(page, ".pass-code");
}

async function order(code, status) {
  const list = net.write("order.csv", `code\n${code}\n`);
  const keys = ["--key", key("authority"), "--approver-key", key("health")];
  const why = ["--region", REGION, "--reason", REASON, "--basis", BASIS, "--contact", "社区窗口 0512-12345", "--operator", "7", "--rule-version", "1"];
  await net.cairn("code", "order", ...keys, ...why, "--status", status, "--lapses-days", "7", "--on-lapse", "green", "--from", list);
}

async function isUsable(page, name) {
  assert.deepEqual(await barriers(page), [], name);
  await page.evaluate(() => scrollTo(0, 0));
  await shot(page, name);
  await shot(page, `${name}-whole`, true);
}

test("a link to the genuine page sends nothing to a node that its host does not list", async (t) => {
  const [{ link }, other] = [holders[0], await stranger(net.nodes()[0])];
  t.after(other.stop);
  const context = await phone("en-GB");
  const first = await open(context, link);
  await shows(first, "green");
  // Earlier versions of the page stored the nodes of links.
  await first.evaluate((node) => {
    localStorage.setItem("cairn.ledger", JSON.stringify({ ...JSON.parse(localStorage.getItem("cairn.ledger")), nodes: [node] }));
  }, other.address);
  const page = await open(context, `${net.nodes()[0]}/?node=${other.address}#/code`);
  await shows(page, "green");
  assert.equal(other.received().length, 0);
  assert.ok(!(await page.evaluate(() => JSON.stringify(localStorage))).includes(other.address));
  await context.close();
});

test("a saved page sends a code to the node in its address only if the holder agrees", async (t) => {
  const [{ link, code }, other] = [holders[0], await stranger(net.nodes()[0])];
  t.after(other.stop);
  const context = await phone("en-GB");
  const file = pathToFileURL("dist/index.html").href;
  for (const agrees of [false, true]) {
    const page = await context.newPage();
    const asked = page.waitForEvent("dialog").then(async (dialog) => {
      assert.ok(dialog.message().includes(other.address));
      await (agrees ? dialog.accept() : dialog.dismiss());
    });
    await Promise.all([asked, page.goto(`${file}?node=${other.address}${new URL(link).hash}`, { waitUntil: "commit" })]);
    await (agrees ? shows(page, "green") : page.waitForSelector(".notice.unknown"));
    assert.equal(other.received().includes(Buffer.from(code, "hex")), agrees);
    assert.equal((await page.evaluate(() => JSON.stringify(localStorage))).includes(other.address), agrees);
    await page.close();
  }
  // It is not asked again.
  await shows(await open(context, `${file}#/code`), "green");
  await context.close();
});

test("each sheet of the desk has its holder's name, and its QR code is that holder's link", async () => {
  await authority.go("/codes");
  await authority.page.getByRole("link", { name: "打印领取单" }).click();
  const address = await authority.page.getByRole("link", { name: "第 1 至 4 张" }).getAttribute("href");
  const answer = await authority.page.goto(authority.address + address);
  await shot(authority.page, "holder-sheet", true);
  const printed = await authority.page.pdf({ preferCSSPageSize: true });
  assert.equal(printed.toString("latin1").match(/\/Type \/Page\b/g).length, holders.length);
  const sheets = (await answer.text()).split("<h1>").slice(1);
  assert.deepEqual(sheets.map(scanned), holders.map(({ link }) => link));
  holders.forEach(({ name }, at) => assert.ok(sheets[at].includes(`<td>${name}</td>`), name));
  const checker = await open(await phone("en-GB"), `${net.nodes()[0]}/#/check`);
  await checker.setInputFiles("#file", net.write("sheets.html", await answer.text()));
  await checker.getByText("This is the sheet or the pass of a health code").waitFor();
  await checker.context().close();
  // A desk stops after five minutes without one of its own pages, which a slow machine needs for the next tests.
  await authority.go("/codes");
});

for (const [at, [locale, words]] of Object.entries(WORDS).entries()) {
  test(`${locale}: a holder shows a pass, turns yellow and goes offline, and a gate checks each pass`, async () => {
    const { link, code, salt } = holders[at];
    const gate = await open(await phone(locale), `${net.nodes()[1]}/#/gate`);
    await gate.waitForSelector("#pass");
    await gate.context().setOffline(true);
    const check = async (pass) => {
      await gate.fill("#pass", pass);
      await gate.keyboard.press("Enter");
      return text(gate, ".pass");
    };

    const context = await phone(locale);
    const requests = [];
    context.on("request", (request) => requests.push(request));
    // One phone reaches only a member, and the other only a read replica.
    const node = [net.nodes()[0], replica][at];
    await context.route(
      (url) => url.origin !== node,
      (route) => route.abort(),
    );
    const page = await open(context, link.replace(net.nodes()[0], node));
    await shows(page, "green");
    assert.equal(new URL(page.url()).hash, "#/code");
    assert.match(await text(page, ".colour"), words.green);
    assert.match(await check(await photographed(page)), words.admitted);
    await isUsable(page, `holder-green-${locale}`);

    await order(code, "yellow");
    await renew(page, '.held[data-status="yellow"]');
    assert.match(await text(page, ".colour"), words.yellow);
    const explained = async () => {
      assert.match(await text(page, ".restriction .terms"), new RegExp(`湖滨区疫情防控办.*${REASON}.*${BASIS}`));
      assert.match(await text(page, ".ways"), words.release);
      assert.match(await text(page, ".how-to-appeal"), /湖滨区疫情防控办.*公证处/);
      assert.equal(await page.locator(".call a").getAttribute("href"), "tel:051212345");
    };
    await explained();
    await isUsable(page, `holder-yellow-${locale}`);

    // The phone is started again without a network, at the page's plain address.
    await page.evaluate(() => navigator.serviceWorker.ready);
    await context.setOffline(true);
    await page.goto(`${node}/`);
    await page.getByRole("link", { name: words.mine }).click();
    await page.waitForSelector('.stale[data-why="offline"]');
    await shows(page, "yellow", false);
    assert.match(await text(page, ".stale"), words.offline);
    await explained();
    assert.match(await check(await photographed(page)), words.stopped);
    assert.equal(await gate.locator(".pass").evaluate((panel) => getComputedStyle(panel).backgroundColor), "rgb(255, 212, 0)");
    await isUsable(page, `holder-offline-${locale}`);
    await isUsable(gate, `holder-gate-${locale}`);

    // It renews by itself when the network is back.
    await net.cairn("code", "check-in", "--key", key("station"), "--region", REGION, code);
    await context.setOffline(false);
    await shows(page, "yellow");
    await renew(page, '[data-remaining="1"]');

    await context.setOffline(true);
    await page.clock.setFixedTime(Date.now() + 2.5 * HOUR);
    await page.waitForSelector('.held[data-too-old="true"]');
    assert.match(await text(page, ".stale"), words.old);

    // Only bodies have the code, and nothing has the salt.
    const secret = Buffer.from(code, "hex");
    assert.ok(requests.some((request) => request.postDataBuffer()?.includes(secret)));
    for (const request of requests) {
      const head = request.url().split("#")[0] + JSON.stringify(request.headers());
      assert.ok(!head.includes(code) && !head.includes(salt), head);
      assert.ok(!request.postDataBuffer()?.includes(Buffer.from(salt, "hex")));
    }
    assert.deepEqual([...page.errors, ...gate.errors], []);
    await Promise.all([context.close(), gate.context().close()]);
  });
}

test("a replica's page asks a member for a licence, and says so if it knows none", async (t) => {
  const alone = await files(net.chain, [replica]);
  const context = await browser.newContext({ ...PHONE, locale: "en-GB" });
  t.after(() => Promise.all([context.close(), alone.stop()]));
  const { public_key } = await net.cairn("key", "show", `${net.folder}/keys/registrar.key`);
  for (const [site, said] of [[replica, "has recorded nothing"], [alone.address, "does not serve registers"]]) {
    const page = await open(context, `${site}/#/value/${net.chain}/17/${public_key}`);
    await page.getByText(said).waitFor();
  }
});

test("a phone renews its pass at the replica, also after the start page has needed a member", async () => {
  const context = await phone("en-GB");
  const page = await open(context, holders[3].link.replace(net.nodes()[0], replica));
  await shows(page, "green");
  const listed = page.waitForResponse(`${net.nodes()[0]}/cairn.v1.LotteryService/ListLotteries`);
  await page.goto(`${replica}/`);
  await listed;
  const renewed = page.waitForRequest(PROOFS);
  await page.getByRole("link", { name: WORDS["en-GB"].mine }).click();
  assert.equal(new URL((await renewed).url()).origin, replica);
  await shows(page, "green");
  // The pass can be the stored one, while the renewal still runs.
  await page.waitForSelector("button[aria-busy=false]");
  // Members take over if the replica fails.
  await context.route((url) => url.origin === replica, (route) => route.abort());
  const answered = page.waitForResponse(PROOFS);
  await page.locator("button[aria-busy=false]").click();
  assert.equal(new URL((await answered).url()).origin, net.nodes()[0]);
  await context.close();
});

test("an old or a false answer never brings back a green pass, and neither does a changed storage", async () => {
  const { link, code } = holders[2];
  const context = await phone("en-GB");
  let green;
  await context.route(PROOFS, async (route) => {
    const response = await route.fetch();
    green ??= { body: await response.body(), headers: response.headers() };
    await route.fulfill({ response });
  });
  const page = await open(context, link);
  await shows(page, "green");
  await order(code, "red");
  await renew(page, '.held[data-status="red"]');
  await isUsable(page, "holder-red");

  const forged = Buffer.from(green.body);
  forged[forged.indexOf(Buffer.from(REGION))] ^= 1;
  for (const body of [green.body, forged]) {
    await context.route(PROOFS, (route) => route.fulfill({ ...green, body }));
    await page.reload();
    await page.waitForSelector(".held:not([hidden]) ~ button[aria-busy=false]");
    assert.equal(await page.locator(".held").getAttribute("data-status"), "red");
  }
  await page.waitForSelector('.stale[data-why="unproven"]');

  await page.evaluate(() => {
    const [stored] = JSON.parse(localStorage.getItem("cairn.codes"));
    const proofs = atob(stored.proofs);
    // The first field of the code's state is its status, and the second its sequence.
    const changed = proofs.replace("\x08\x03\x10\x02", "\x08\x01\x10\x02");
    if (changed === proofs) throw new Error("the stored proofs have no red state");
    localStorage.setItem("cairn.codes", JSON.stringify([{ ...stored, proofs: btoa(changed) }]));
  });
  await page.reload();
  await page.waitForSelector(".notice.unknown");
  assert.equal(await page.locator(".held").isVisible(), false);
  await context.close();
});

extended("a phone keeps a family's codes, loses none to a bad link, and renews them unasked", async () => {
  const [own, child] = [holders[3], holders[0]];
  const context = await phone("en-GB");
  await context.clock.install();
  const page = await open(context, `${net.nodes()[0]}/#/code`);
  await page.waitForSelector("#link");
  await isUsable(page, "holder-empty");
  await page.fill("#link", `${own.link}.`);
  await page.keyboard.press("Enter");
  await shows(page, "green");
  for (const [link, why] of [
    [own.link.slice(0, -9), /incomplete/],
    [own.link.replace(/code\/./, (start) => `code/${start.endsWith("0") ? "1" : "0"}`), /another ledger/],
  ]) {
    await page.goto(link);
    await page.locator(".notice.no").getByText(why).waitFor();
    // The pass of the earlier link would be taken for this link's.
    await page.reload();
    await page.locator(".notice.no").getByText(why).waitFor();
    assert.equal(await page.locator(".held").count(), 0);
    await isUsable(page, "holder-refused");
    await page.getByText("Show the codes on this phone").click();
    await shows(page, "green");
    assert.equal(await page.locator(".family").count(), 0);
  }

  // Only on request does a pass let a gate check the ID card.
  const trust = join(net.data, "gate.trust");
  await net.lines("trust", "export", "--out", trust);
  await page.reload();
  await shows(page, "green");
  const withCard = async () => net.lines("pass", "verify", await photographed(page), "--trust", trust, "--id-card", own.card);
  await assert.rejects(withCard, { code: 4 });
  await page.check("#with-salt");
  await withCard();

  await page.goto(own.link.replace(own.code, "ab".repeat(32)));
  await page.getByText("The ledger has no such health code").waitFor();
  await page.getByText("Remove it from this phone").click();
  await page.getByRole("button", { name: "Remove ABABAB" }).click();
  await page.goto(child.link);
  await shows(page, "yellow");
  await photographed(page);
  await page.getByText("Name this code").click();
  await page.fill("#name", "Little Bao");
  await page.keyboard.press("Enter");
  // It is not the first code, and the first one is green. A renewal must not lose its name either.
  for (const _ of [1, 2]) {
    await page.reload();
    await page.waitForSelector(".held:not([hidden]) ~ button[aria-busy=false]");
    assert.equal(await page.locator(".held").getAttribute("data-status"), "yellow");
    assert.match(await text(page, '.family [aria-pressed="true"]'), /^Little Bao[0-9A-F]{6}$/);
  }
  await photographed(page);
  await isUsable(page, "holder-family");
  await page.getByRole("button", { name: own.code.slice(0, 6).toUpperCase(), exact: true }).click();
  await shows(page, "green");

  await order(own.code, "yellow");
  await until("the phone renews the pass", async () => {
    await page.waitForSelector("button[aria-busy=false]");
    if (await page.locator('.held[data-status="yellow"]').count()) return true;
    await page.clock.fastForward(40_000);
  });
  assert.deepEqual(page.errors, []);
  await context.close();
});

extended("an office files an appeal by scanning the pass, and the phone follows it up to the correction", async () => {
  const page = await open(await phone("zh-CN"), holders[0].link);
  await shows(page, "yellow");
  const pass = await photographed(page);
  await authority.go("/codes");
  await authority.page.getByText("代持码人申诉").click();
  const appeal = authority.page.locator("form[action='/codes/appeal']");
  await appeal.locator("[name=pass]").fill(pass);
  await appeal.locator("[name=document]").setInputFiles(net.write("申诉书.txt", "检测结果为阴性"));
  assert.deepEqual(await barriers(authority.page), []);
  await authority.sign("继续", appeal);
  const [, number] = (await authority.page.getByText("申诉已记入账本").textContent()).match(/申诉编号 (\d+)/);
  await renew(page, '[data-appeal="open"]');
  assert.match(await text(page, "[data-appeal]"), new RegExp(`编号 ${number}）`));

  const health = await Office.open(net, browser, "health", ["health"]);
  await health.page.getByRole("link", { name: `处理申诉 ${number}` }).click();
  assert.match(await text(health.page, ".terms"), /受理单位湖滨区疫情防控办 · \d{4}年/);
  await health.page.selectOption("[name=granted]", "yes");
  await health.page.setInputFiles("[name=document]", net.write("理由.txt", "阴性"));
  await shot(health.page, "holder-desk-appeal", true);
  await health.sign("继续");
  await health.page.getByText("处理结果已记入账本。").waitFor();
  await renew(page, '[data-appeal="granted"]');
  await isUsable(page, "holder-granted");

  await authority.go("/");
  await authority.page.getByRole("link", { name: `更正健康码：申诉 ${number} 成立` }).click();
  const correction = authority.page.locator("section[id^=correct-]");
  await correction.locator("[name=operator]").fill("7");
  assert.deepEqual(await barriers(authority.page), []);
  await shot(authority.page, "holder-desk-correction", true);
  await authority.sign("继续", correction);
  await authority.page.waitForSelector('[data-fact="approval"][data-value="awaited"]');

  await health.openDraft();
  const review = await text(health.page, "main");
  assert.match(review, new RegExp(`更正的原因申诉 ${number} 成立.*所更正的赋码决定\\d{4}年.*黄码 · ${REASON}`));
  assert.doesNotMatch(review, /[0-9a-f]{64}/);
  await shot(health.page, "holder-desk-review", true);
  await health.press("签名并提交");
  await authority.sees(authority.page.locator('[data-fact="approval"][data-value="given"]'));
  await shot(authority.page, "holder-desk-approved", true);
  await authority.press("继续", authority.page.locator("form[action='/codes/continue']"));
  await authority.page.getByText("改变了 1 个健康码").waitFor();
  await renew(page, '[data-released="appeal"]');
  assert.match(await text(page, "[data-released]"), new RegExp(`申诉 ${number} 成立`));
  await isUsable(page, "holder-corrected");
});

extended("the list of orders starts with all authorities, and names status, legal basis and approver", async () => {
  const context = await browser.newContext({ viewport: { width: 1366, height: 768 }, locale: "zh-CN" });
  const page = await open(context, `${net.nodes()[0]}/#/orders`);
  const row = page.locator("tbody tr").filter({ hasText: "红码" }).filter({ hasText: "疾病预防控制中心" }).first();
  assert.match(await row.textContent(), new RegExp(`湖滨区疫情防控办.*${REASON}红码${BASIS}疾病预防控制中心`));
  assert.equal(await page.inputValue("#who"), "");
  await isUsable(page, "holder-orders");
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByText("下载表格").click()]);
  const cells = await page.locator(".acts tr").evaluateAll((rows) => rows.map((one) => [...one.cells].map((cell) => cell.textContent).join()));
  assert.equal(readFileSync(await file.path(), "utf8").replaceAll('"', ""), `\ufeff${cells.join("\r\n")}\r\n`);
  await context.close();
});

extended("the day from which orders are listed begins at the reader's midnight, also after a reload", async (t) => {
  const context = await browser.newContext({ ...CITIZEN, locale: "zh-CN" });
  t.after(() => context.close());
  const page = await open(context, `${net.nodes()[0]}/#/orders`);
  const newest = await text(page, "tbody .when");
  const [year, month, day] = newest.slice(0, 10).split("-").map(Number);
  await page.fill("#since", newest.slice(0, 10));
  await page.getByRole("button", { name: "查看" }).click();
  for (const _ of ["chosen", "reloaded"]) {
    await page.locator(".progress", { hasText: `从 ${year}年${month}月${day}日 00:00 起的行为一条不漏` }).waitFor();
    assert.equal(await text(page, "tbody .when"), newest);
    await page.reload();
  }
});

extended("a holder reads who rejected an appeal, and who has to act where there are no appeals", async () => {
  const { link, code } = holders[2];
  const page = await open(await phone("zh-CN"), link);
  await shows(page, "red");
  const { entry_id } = await net.cairn("code", "appeal", "--key", key("authority"), "--code", code, "--statement", net.write("信.txt", "有误"));
  const reasons = ["--reasons", net.write("驳回.txt", "无误")];
  const { leaf_index } = await net.cairn("code", "decide", "--key", key("health"), "--appeal", entry_id, "--reject", ...reasons);
  await renew(page, ".notice .terms");
  const rejected = new RegExp(`已被驳回。提交单位.*湖滨区疫情防控办处理单位.*疾病预防控制中心记入账本\\d{4}年.*索取书面理由.*第 ${leaf_index} 条记录。如要再次申诉`);
  assert.match(await text(page, ".restriction"), rejected);
  await isUsable(page, "holder-rejected");

  await setRule("");
  await renew(page, '[data-appeal="impossible"]');
  assert.match(await text(page, ".restriction"), /湖滨区现在不能受理申诉。须由.*公证处.*中的 3 家签署地区规则/);
  await isUsable(page, "holder-no-appeals");
});

extended("the holder of an expired code reads who can renew it, and a court reads its past statuses", async () => {
  const code = "e7".repeat(32);
  const out = join(net.data, "statuses.proof");
  await issue(code, 8_000);
  await order(code, "yellow");
  const page = await open(await phone("en-GB"), `${net.nodes()[0]}/#/code/${net.chain.slice(0, 8)}-${code}`);
  await shows(page, "expired");
  await renew(page, '[data-renewers="1"]');
  assert.match(await text(page, "[data-renewers]"), /Who can renew it.*湖滨区疫情防控办.*still restricted/);
  await isUsable(page, "holder-expired");

  await net.lines("audit", "code", code, "--out", out, "--node", `unix:${net.folder}/nodes/1/data/admin.sock`);
  await page.goto(`${net.nodes()[0]}/#/check`);
  await page.setInputFiles("#file", out);
  assert.match(await text(page, ".states"), /All its states.*Green.*Yellow.*→ Green/);
});

async function issue(code, validMs = 72 * HOUR) {
  const draft = join(net.data, `${code}.draft`);
  const form = net.write("issue.toml", `entry = "code-issue"\nregion = "${REGION}"\ncodes = ["${code}"]\nvalid_until_ms = ${Date.now() + validMs}`);
  await net.lines("entry", "draft", form, "--key", key("authority"), "--out", draft, "--yes");
  await net.lines("entry", "submit", draft);
}

extended("a holder whose code expires before the order lapses reads the order's end, and who renews the code", async (t) => {
  const code = "e8".repeat(32);
  await issue(code);
  await order(code, "yellow");
  for (const [locale, said] of [
    ["en-GB", /^The order ends on .*The code expires before that.*renew the code.*湖滨区疫情防控办$/],
    ["zh-CN", /^赋码决定到 .*期满。这个码在此之前.*申请续期.*湖滨区疫情防控办$/],
  ]) {
    const context = await browser.newContext({ ...CITIZEN, locale });
    t.after(() => context.close());
    const page = await open(context, `${net.nodes()[0]}/#/code/${net.chain.slice(0, 8)}-${code}`);
    await page.waitForSelector('[data-renewers="1"]');
    assert.match(await text(page, ".ways"), said);
    await isUsable(page, `holder-expires-first-${locale}`);
  }
});

let greenPass;
atGate({
  get net() {
    return net;
  },
  get browser() {
    return browser;
  },
  greenPass() {
    const code = "e9".repeat(32);
    greenPass ??= issue(code).then(async () => (await net.cairn("pass", "show", code)).pass);
    return greenPass;
  },
});

extended("a gate without a network asks for a change of members, and scans it from a phone without one", async () => {
  const gates = [];
  for (const locale of Object.keys(WORDS)) {
    const gate = await open(await phone(locale), `${net.nodes()[0]}/#/gate`);
    await gate.waitForSelector("#pass");
    await gate.evaluate(() => navigator.serviceWorker.ready);
    await gate.context().setOffline(true);
    gates.push(gate);
  }
  const [gate, other] = gates;
  const show = async (at, code) => {
    await at.fill("#pass", code);
    await at.keyboard.press("Enter");
    return at.locator(".pass").getAttribute("data-reason");
  };
  const draft = join(net.data, "change.draft");
  await net.lines("member", "propose", "--threshold", "4", "--key", key("author-1"), "--out", draft);
  for (const office of [2, 3]) await net.lines("entry", "sign", draft, "--key", key(`author-${office}`), "--yes");
  await net.lines("entry", "submit", draft);
  await until("the new members have certified a block", async () => (await net.cairn("checkpoint", "show")).epoch === 1);

  const codes = join(net.data, "later.csv");
  const links = join(net.data, "later-links.csv");
  const what = ["--region", REGION, "--count", "1", "--valid-days", "90", "--page", net.nodes()[0]];
  await net.cairn("code", "issue", "--key", key("authority"), ...what, "--out", codes, "--links", links);
  const page = await open(await phone("zh-CN"), readFileSync(links, "utf8").match(/http\S+#\/code\/[0-9a-f-]+/)[0]);
  await shows(page, "green");
  const pass = await photographed(page);
  await page.context().setOffline(true);
  for (const [at, locale] of Object.keys(WORDS).entries()) {
    assert.equal(await show(gates[at], pass), "UNKNOWN_EPOCH");
    await isUsable(gates[at], `gate-asks-${locale}`);
  }

  await page.locator("#changes summary").click();
  await page.waitForSelector(".change-code svg");
  const said = [];
  await darken(page);
  while (said.at(-1) !== "LEARNT" && said.length < 9) {
    await page.locator("#changes button").click();
    said.push(await show(gate, await photograph(page, ".change-code")));
  }
  assert.deepEqual([...new Set(said)], ["PART", "LEARNT"]);
  await page.evaluate(() => document.documentElement.removeAttribute("style"));
  await isUsable(page, "holder-change");
  await isUsable(gate, "gate-learnt");
  assert.equal(await show(gate, pass), "");

  // It keeps the change, which does not extend the trust file.
  await gate.context().clock.setSystemTime(Date.now() + 24 * 24 * HOUR);
  await gate.reload();
  await gate.waitForSelector("#ends-soon");
  assert.equal(await show(gate, pass), "TOO_OLD");
  await isUsable(gate, "gate-ends-soon");

  // With a network, a gate that stays open needs no scan.
  await other.context().setOffline(false);
  await until("the gate has renewed its trust file", async () => (await show(other, pass)) === "");
  assert.deepEqual([...page.errors, ...gate.errors, ...other.errors], []);
});

test("a node with old answers does not keep a gate from renewing its trust file", async (t) => {
  const rejection = `entry = "order-rejection"\nregion = "${REGION}"\ngenesis_hash = "${"ab".repeat(32)}"
    order_id = "${"cd".repeat(32)}"\nreason = "no legal basis"`;
  const [draft, file] = [join(net.data, "rejection.draft"), join(net.data, "rejection.trust")];
  await net.lines("entry", "draft", net.write("rejection.toml", rejection), "--key", key("authority"), "--out", draft, "--yes");
  await net.lines("entry", "sign", draft, "--key", key("health"), "--yes", "--submit");

  let repeats = () => false;
  const late = await behind(net.nodes()[0], (url, body) => repeats(url, body));
  const site = await files(net.chain, [late.address, net.nodes()[0]]);
  t.after(() => [late, site].forEach((server) => server.stop()));
  const gate = await open(await phone("en-GB"), `${site.address}/#/gate`);
  await gate.waitForSelector("#pass");
  const stored = () => gate.evaluate(() => localStorage.getItem("cairn.trust"));
  await net.lines("trust", "export", "--out", file);
  await gate.setInputFiles("#trust", file);
  await until("the gate has the file", async () => (await stored()) === readFileSync(file, "utf8"));

  const end = () => gate.getByText("It works without a network until").textContent();
  // The page asks for the newest checkpoint before its renewal does, and would leave a node whose first answer is old.
  let checkpoints = 0;
  const lies = {
    none: () => false,
    "an old proof": (url) => url.endsWith("/GetMapProof"),
    "an old checkpoint": (url, body) => url.endsWith("/GetCheckpoint") && body.length === 5 && ++checkpoints > 1,
  };
  for (const [name, lie] of Object.entries(lies)) {
    await net.cairn("evidence", "record", "--key", key("author-1"), "--file", net.write("later.txt", name), "--title", name);
    await net.advance(net.now() + 60_000);
    await gate.context().clock.setSystemTime(net.now());
    const before = await end();
    repeats = lie;
    await gate.reload();
    await until(`the gate has renewed its trust file despite ${name}`, async () => (await end()) !== before);
  }
  assert.deepEqual(gate.errors, []);
});

extended("a holder who cannot appeal reads the present granters, and not those of the genesis", async () => {
  const { members } = await net.cairn("member", "show");
  const { public_key } = await net.cairn("key", "new", "--purpose", "author", "--out", key("later-office"));
  const plan = net.write("office.toml", `[policy]\nthreshold = 4\n[[rotate]]\nraft_id = 4\noffice_key = "${public_key}"`);
  const draft = join(net.data, "office.draft");
  await net.lines("member", "propose", "--plan", plan, "--key", key("author-1"), "--out", draft);
  for (const office of [2, 3, 4]) await net.lines("entry", "sign", draft, "--key", key(`author-${office}`), "--yes");
  await net.lines("entry", "submit", draft);
  await net.cairn("evidence", "record", "--key", key("later-office"), "--file", net.write("office.txt", "新机构"));

  const page = await open(await phone("zh-CN"), holders[2].link);
  await shows(page, "red");
  await renew(page, '[data-appeal="impossible"]');
  const [, named] = (await text(page, ".restriction")).match(/须由(.*)中的 4 家签署地区规则/);
  for (const { institution } of members) assert.equal(named.split(institution).length, 2, `${institution} in ${named}`);
});
