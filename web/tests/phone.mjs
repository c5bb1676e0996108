// The applicant's phone: the link in a text message, the last result without a connection, and pictures of a receipt.
// `world` has the testnet, the browser and a drawn lottery with a winner.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { extended, test } from "./time-limit.mjs";
import { PHONE, barriers, choose, open, shot } from "./browser.mjs";

export function phone(world) {
  const first = () => world.net.nodes()[0];
  const device = async (t, locale = "en-GB") => {
    const context = await world.browser.newContext({ ...PHONE, locale });
    t.after(() => context.close());
    return context;
  };
  /** Numbers begin with 1, serials with 0. */
  const link = (serial) => `/n/${world.net.chain.slice(0, 8)}/${world.lottery.slice(0, 16)}/${serial + 1}`;

  extended("a message's link opens the result of its number, and one that is wrong never opens another", async (t) => {
    const context = await device(t);
    const [chain, lottery] = [world.net.chain, world.lottery];
    const other = (id) => id.replace(/^./, (digit) => (digit === "0" ? "1" : "0")).slice(0, 16);
    for (const [address, selector, said] of [
      [`#${link(world.winner)}`, ".verdict", new RegExp(`Number ${world.winner + 1}This number won`)],
      [`%23${link(world.loser)}。`, ".verdict", /Not this time/],
      [`#/n/${chain}/${lottery}/${world.winner + 1}`, ".verdict", /This number won/],
      [`#${link(2_000_000)}`, ".notice.no", /not on the list/],
      [`#/n/${other(chain)}/${lottery}/1`, ".notice.no", /of another ledger/],
      [`#/n/${chain}/${other(lottery)}/1`, ".notice.unknown", /do not have this/],
      [`#/n/${chain.slice(0, 8)}/${lottery.slice(0, 16)}`, ".notice.unknown", /not complete/],
    ]) {
      const page = await open(context, `${first()}/${address}`);
      await page.locator(selector, { hasText: said }).waitFor();
      assert.doesNotMatch(await page.locator("main").textContent(), /You won/);
      assert.deepEqual(page.errors, []);
      await page.close();
    }
  });

  test("the last result stays without a connection, with its time and without any secret", async (t) => {
    const context = await device(t, "zh-CN");
    const page = await open(context, `${first()}/#/receipt`);
    const receipt = await world.net.receipt(world.lottery, world.winner);
    await choose(page, receipt);
    const kept = await page.evaluate(() => JSON.stringify(localStorage) + atob(JSON.parse(localStorage["cairn.result"]).answer));
    const { salt, identity } = JSON.parse(readFileSync(receipt, "utf8"));
    for (const secret of [salt, identity, Buffer.from(salt, "hex").toString("latin1")]) assert.ok(!kept.includes(secret));
    await page.evaluate(() => navigator.serviceWorker.ready);
    await context.setOffline(true);
    await context.route("**/cairn.v1.*/**", (route) => route.abort());
    const later = async (address) => {
      await page.goto(`${first()}/#${address}`);
      await page.reload();
      await page.waitForSelector("html[data-ready]");
    };
    const isKept = async (word) => {
      await page.waitForSelector('.result[data-verdict="won"] .notice.unknown[data-why="offline"]');
      assert.match(await page.locator(".result").textContent(), new RegExp(`这是上次查到的结果（.*前）.*${word}.*截至 \\d{4}年`));
    };
    await later("/");
    await shot(page, "phone-home-kept");
    await page.locator(".last a").click();
    await isKept("这个编号中签了");
    assert.deepEqual(await barriers(page), []);
    await shot(page, "phone-kept", true);
    await later("/receipt");
    await choose(page, receipt);
    await isKept("您中签了");

    // Neither another number nor an edited proof gets a result from it.
    await later(link(world.loser));
    await page.waitForSelector(".notice.unknown");
    assert.equal(await page.locator(".result").count(), 0);
    await page.evaluate(() => {
      const last = JSON.parse(localStorage["cairn.result"]);
      localStorage["cairn.result"] = JSON.stringify({ ...last, serial: last.serial + 1, number: last.number + 1 });
    });
    await later(link(world.winner + 1));
    await page.waitForSelector(".notice.unknown");
    assert.equal(await page.locator(".result").count(), 0);
    await later("/");
    await page.locator(".last button").click();
    assert.equal(await page.evaluate(() => localStorage.getItem("cairn.result")), null);
  });

  extended("the printed sheet opens as its file and as a picture", async (t) => {
    const context = await device(t);
    const sheet = (await world.net.receipt(world.lottery, world.winner, "--page", first())).replace(/json$/, "html");
    const html = readFileSync(sheet, "utf8");
    const paper = await (await world.browser.newContext({ viewport: { width: 900, height: 1270 }, deviceScaleFactor: 2 })).newPage();
    t.after(() => paper.context().close());
    await paper.setContent(html);
    await paper.evaluate(() => Object.assign(document.body.style, { rotate: "4deg", filter: "contrast(0.7) blur(0.3px)" }));
    const photo = world.net.write("photo-of-sheet.jpg", await paper.screenshot({ type: "jpeg", quality: 70 }));
    const page = await open(context, `${first()}/#/receipt`);
    for (const file of [sheet, photo]) {
      const result = await choose(page, file);
      assert.match(await result.textContent(), /You won/, file);
    }
    const stack = await choose(page, world.net.write("sheets.html", html + html));
    assert.match(await stack.textContent(), /several receipts/);

    // A genuine sheet is no recorded document, and must not look forged.
    await page.goto(`${first()}/#/check`);
    await page.waitForSelector(".drop");
    for (const file of [sheet, photo]) {
      assert.match(await (await choose(page, file)).textContent(), /You won/, file);
      await page.getByText("Its QR code was checked").waitFor();
    }
  });
}
