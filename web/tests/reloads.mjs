// Links as messages deliver them, reloads, and the browser's Back button. `world` has the testnet, the browser and a drawn
// lottery with a winner.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { extended, test } from "./time-limit.mjs";
import { ANSWERED, CITIZEN, barriers, choose, isOnScreen, open, shot } from "./browser.mjs";
import { linksIn } from "./visit.mjs";
import { MINUTE } from "./wait.mjs";

const CALLS = "**/cairn.v1.*/**";

export function reloads(world) {
  const home = () => `${world.net.nodes()[0]}/`;
  const device = async (t, locale = "en-GB") => {
    const context = await world.browser.newContext({ ...CITIZEN, locale });
    t.after(() => context.close());
    return context;
  };
  const receiptOf = async (serial) => {
    const file = await world.net.receipt(world.lottery, serial);
    const bytes = readFileSync(file);
    return { file, link: `${home()}#/receipt/${bytes.toString("base64url")}`, secret: bytes.toString("base64url"), ...JSON.parse(bytes) };
  };
  /** Waits until the page's final answer has these words. */
  const says = (page, words) => page.locator(ANSWERED, { hasText: words }).first().waitFor();

  extended("a reload shows this tab's result with its age, and then the nodes' present one", async (t) => {
    const winner = await receiptOf(world.winner);
    const loser = await receiptOf(world.loser);
    for (const [locale, won, lost, age] of [
      ["en-GB", "You won", "Not this time", /This result is .* old/],
      ["zh-CN", "您中签了", "这次没有中签", /这是上次查到的结果（.*前）/],
    ]) {
      const context = await device(t, locale);
      const page = await open(context, winner.link);
      await says(page, won);
      const other = await open(context, loser.link);
      await says(other, lost);

      let release;
      const held = new Promise((resume) => (release = resume));
      await context.route("**/GetApplicantProof", (route) => held.then(() => route.continue()));
      await page.reload();
      await page.locator("[data-preliminary] .stored", { hasText: age }).waitFor();
      assert.equal(await page.locator(".verdict h2").textContent(), won);
      assert.ok(await isOnScreen(page, ".verdict h2"));
      assert.deepEqual(await barriers(page), []);
      await shot(page, `reload-stored-${locale}`);
      release();
      await says(page, won);
      assert.equal(await page.locator(".stored").count(), 0);
      await shot(page, `reload-${locale}`);
      await other.reload();
      await says(other, lost);

      const lasting = await page.evaluate(() => JSON.stringify([localStorage, history.state, location.href, document.cookie]));
      for (const secret of [winner.salt, winner.identity, winner.secret]) assert.ok(!lasting.includes(secret));
      const later = await open(context, `${home()}#/receipt`);
      await later.waitForSelector(".last a");
      assert.equal(await later.locator(".result").count(), 0);
      assert.deepEqual(page.errors, []);
    }
  });

  test("a link never shows the result of an earlier link, after a reload or after Back", async (t) => {
    const winner = await receiptOf(world.winner);
    const loser = await receiptOf(world.loser);
    const page = await open(await device(t), winner.link);
    await says(page, "You won");
    await page.goto(`${home()}#/receipt/`);
    await page.getByText("Open the last receipt again").waitFor();
    assert.equal(await page.locator(".result").count(), 0);
    await shot(page, "reload-empty");
    await page.goBack();
    await says(page, "You won");

    await page.goto(loser.link.slice(0, -40));
    await says(page, "damaged or incomplete");
    await page.reload();
    await says(page, "damaged or incomplete");
    assert.doesNotMatch(await page.locator("main").textContent(), /won|Last result/);
    await shot(page, "reload-damaged");

    // Both entries of the history have the address #/receipt. The tab has only the later receipt.
    await page.goto(loser.link);
    await says(page, "Not this time");
    await page.evaluate(() => history.go(-2));
    await says(page, `Number ${world.winner + 1}This number won`);
  });

  extended("a link that was opened while the nodes were down survives a reload, and its number outlasts the receipt", async (t) => {
    const context = await device(t);
    await context.route(CALLS, (route) => route.abort());
    const page = await open(context, (await receiptOf(world.winner)).link);
    await says(page, "no connection");
    await context.unroute(CALLS);
    await page.reload();
    await says(page, "You won");

    await page.evaluate((hour) => {
      const kept = JSON.parse(sessionStorage["cairn.receipt"]);
      sessionStorage["cairn.receipt"] = JSON.stringify({ ...kept, sinceMs: kept.sinceMs - hour });
    }, 60 * MINUTE);
    await page.reload();
    await says(page, "This number won");
    assert.equal(await page.evaluate(() => sessionStorage.getItem("cairn.receipt")), null);
  });

  extended("a reload and Back repeat the look-up of a number and of a document", async (t) => {
    const { net } = world;
    const page = await open(await device(t), `${home()}#/lottery/${world.lottery}`);
    await page.fill("#serial", String(world.winner + 1));
    await page.keyboard.press("Enter");
    await says(page, "This number won");
    await page.reload();
    await says(page, "This number won");

    const deed = net.write("late-deed.txt", "Recorded after the first check");
    await page.goto(`${home()}#/check`);
    assert.match(await (await choose(page, deed)).textContent(), /not on the ledger/);
    await page.goto(`${home()}#/`);
    await net.cairn("evidence", "record", "--key", `${net.folder}/keys/author-1.key`, "--file", deed);
    await page.goBack();
    await says(page, "“late-deed.txt” existed by");
    await page.reload();
    await says(page, "“late-deed.txt” existed by");
  });

  extended("every link opens with the punctuation of a message after it", async (t) => {
    const { lottery, winner, green, licence } = linksIn(await world.net.done);
    const page = await open(await device(t), home());
    for (const [link, part] of [
      [winner, '.result[data-verdict="won"]'],
      [green, '.held[data-status="green"]'],
      [lottery, ".winners li"],
      [licence, ".latest"],
      [`${home()}#/entry/1`, '.entry[data-leaf="1"]'],
      [`${home()}#/gate`, "#pass"],
    ]) {
      for (const end of [".", "。", "），请勿转发"]) {
        await page.goto(`${home()}#/constructor`);
        await page.locator("h1", { hasText: "A public lottery" }).waitFor();
        await page.goto(link + end);
        await page.waitForSelector(part);
      }
    }
    assert.deepEqual(page.errors, []);
  });

  test("the secret of a pasted link never gets into an address, which the browser's history would keep", async (t) => {
    const { winner, green } = linksIn(await world.net.done);
    const page = await open(await device(t), `${home()}#/log`);
    const addresses = new Set();
    page.on("framenavigated", (frame) => addresses.add(new URL(frame.url()).hash));
    for (const [link, part] of [[winner, '.result[data-verdict="won"]'], [green, '.held[data-status="green"]']]) {
      await page.fill("#search", `${link}。`);
      await page.press("#search", "Enter");
      await page.waitForSelector(part);
      await page.goBack();
    }
    addresses.delete("#/log");
    assert.deepEqual([...addresses], ["#/receipt", "#/code"]);
  });
}
