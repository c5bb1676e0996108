// A guard's device with a keyboard scanner, while nodes hang, the ledger stands still, or the device's clock is wrong. `world`
// has the testnet, the browser, and a function that returns a green pass.
import assert from "node:assert/strict";
import { extended, test } from "./time-limit.mjs";
import { CITIZEN, barriers, isOnScreen, open, shot } from "./browser.mjs";
import { behind, files } from "./servers.mjs";
import { MINUTE } from "./wait.mjs";

export function gate(world) {
  const device = async (t, locale = "en-GB") => {
    const context = await world.browser.newContext({ ...CITIZEN, locale });
    t.after(() => context.close());
    return context;
  };
  const openGate = async (context, site = world.net.nodes()[0]) => {
    const page = await open(context, `${site}/#/gate`);
    await page.waitForSelector("#pass");
    return page;
  };
  /** The first key finds the field, and the rest follows wherever the focus is then. */
  const scan = async (page, text, end = "Enter") => {
    await page.locator(".pass").evaluateAll((before) => before.forEach((verdict) => verdict.remove()));
    await page.keyboard.type(text.slice(0, 8));
    await page.keyboard.insertText(text.slice(8));
    await page.keyboard.press(end);
    return page.locator(".pass h2").textContent();
  };

  test("a gate judges what a keyboard scanner types, wherever the focus is", async (t) => {
    const pass = await world.greenPass();
    const page = await openGate(await device(t));
    assert.equal(await scan(page, pass), "Let through");
    await page.reload();
    await page.waitForSelector("#pass:focus");
    assert.equal(await scan(page, pass, "Tab"), "Let through");
    await page.getByText("Use a trust file").click();
    assert.equal(await scan(page, pass), "Let through");
    await page.keyboard.type("x");
    assert.equal(await scan(page, pass), "Let through");
    assert.ok(await isOnScreen(page, ".pass h2"));
    await shot(page, "gate-scanner");
  });

  extended("while the nodes hang, a gate works with its trust file, and every part has its title", async (t) => {
    const pass = await world.greenPass();
    const context = await device(t);
    await context.clock.install();
    const page = await openGate(context);
    await context.route("**/cairn.v1.*/**", () => undefined);
    // No timeout ends a call now, so whatever waits for a node waits for ever.
    await context.clock.pauseAt(Date.now() + MINUTE);
    await page.reload();
    await page.waitForSelector("#pass");
    assert.equal(await scan(page, pass), "Let through");

    const id = "ab".repeat(32);
    for (const part of ["code", "orders", "log", "lotteries", "search/a", "entry/1", "register/17", `value/${id}/17/${id}`, `office/${id}`, `lottery/${id}`, `draw/${id}`, `n/${id}/${id}/1`]) {
      await page.locator("h1").evaluate((title) => title.remove());
      await page.goto(`${world.net.nodes()[0]}/#/${part}`);
      await page.waitForSelector("main:has(h1) .busy");
    }
  });

  extended("a gate says that a stopped ledger is behind, and does not mention the clock", async (t) => {
    const stopped = await behind(world.net.nodes()[0]);
    const site = await files(world.net.chain, [stopped.address]);
    t.after(() => [stopped, site].forEach((server) => server.stop()));
    for (const [locale, said] of [
      ["en-GB", (minutes) => `The ledger is behind. Its newest certificate is ${minutes} min old`],
      ["zh-CN", (minutes) => `账本的数据不是最新的。它最新的认证是 ${minutes} 分钟前的`],
    ]) {
      const context = await device(t, locale);
      await context.clock.install();
      const page = await openGate(context, site.address);
      await context.clock.fastForward(2 * MINUTE);
      await page.reload();
      await page.locator("#ledger-behind", { hasText: new RegExp(said("\\d")) }).waitFor();
      await context.clock.fastForward(20 * MINUTE);
      await page.locator("#ledger-behind", { hasText: new RegExp(said("2\\d")) }).waitFor();
      assert.doesNotMatch(await page.locator("main").textContent(), /clock|时间/);
      await scan(page, await world.greenPass());
      assert.ok(await isOnScreen(page, ".pass h2"));
      await shot(page, `gate-behind-${locale}`);
      assert.deepEqual(await barriers(page), []);
    }
  });

  extended("a gate blames a slow clock at once, and a fast clock when the ledger has gone on", async (t) => {
    for (const [errorMs, said] of [[-150 * MINUTE, /clock is 2 h slow/], [150 * MINUTE, /clock is 2 h fast/]]) {
      const context = await device(t);
      await context.clock.setSystemTime(Date.now() + errorMs);
      const page = await openGate(context);
      await page.locator("#wrong-clock", { hasText: said }).waitFor();
      await shot(page, "gate-wrong-clock");
    }
  });
}
