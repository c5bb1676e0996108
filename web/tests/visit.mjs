// A first visit, with the links that the demo prints, on small phones in dark mode and with large type. `world` has the
// testnet and the browser.
import assert from "node:assert/strict";
import { test } from "./time-limit.mjs";
import { PHONE, choose, darken, enlarge, launch, open, photograph, shot, tooWide } from "./browser.mjs";
import { files } from "./servers.mjs";

const SMALL = { ...PHONE, viewport: { width: 360, height: 640 }, deviceScaleFactor: 3 };

/** The links in the demo's output, by what they open. */
export function linksIn(output) {
  return Object.fromEntries([...output.matchAll(/^ {2}(?:the|a) (lottery|green|red|licence|winner)\b.*?(http\S+)$/gm)].map(([, name, link]) => [name, link]));
}

export function visit(world) {
  const links = async () => linksIn(await world.net.done);
  const visitor = async (t, address, more = {}) => {
    const context = await world.browser.newContext({ ...SMALL, locale: "en-GB", ...more });
    t.after(() => context.close());
    return open(context, address);
  };

  test("the demo's links open the lottery, a win and two passes, and the page takes its slips", async (t) => {
    const { lottery, winner, green, red } = await links();
    const page = await visitor(t, lottery);
    await page.waitForSelector(".winners li");
    for (const [link, part] of [[green, '.held[data-status="green"]'], [red, '.held[data-status="red"]'], [winner, '.result[data-verdict="won"]']]) {
      await page.goto(link);
      await page.waitForSelector(part);
    }
    const slip = await choose(page, `${world.net.folder}/proofs/not-won-slip.csv`);
    assert.equal(await slip.getAttribute("data-verdict"), "not-won");
    assert.match(await (await choose(page, `${world.net.folder}/lottery/receipts.csv`)).textContent(), /several receipts/);

    await page.goto(`${world.net.nodes()[0]}/#/log`);
    await page.fill("#search", "Wang 110101199001011237");
    await page.press("#search", "Enter");
    await page.getByText("not searched by ID").waitFor();
    await page.fill("#search", green);
    await page.press("#search", "Enter");
    await page.waitForSelector('.held[data-status="green"]');
    assert.equal(new URL(page.url()).hash, "#/code");
  });

  for (const [pixels, locale] of [[16, "zh-CN"], [24, "zh-CN"], [32, "en-GB"]]) {
    test(`with type of ${pixels} px in dark mode, a pass is on the first screen, its code is read, and nothing is too wide`, async (t) => {
      const { green, red, winner, lottery } = await links();
      const page = await visitor(t, green, { locale, colorScheme: "dark" });
      await enlarge(page, pixels);
      await darken(page);
      const passes = [];
      for (const [status, link] of Object.entries({ green, red })) {
        await page.goto(link);
        await page.waitForSelector(`.held[data-status="${status}"][data-live="true"]`);
        await shot(page, `type-${pixels}-${status}`);
        const { y, height } = await page.locator(".pass-code").boundingBox();
        assert.ok(y + height <= SMALL.viewport.height, `the QR code ends at ${y + height}`);
        passes.push(await photograph(page, ".pass-code"));
        assert.deepEqual(await tooWide(page), []);
      }
      for (const [name, link, part] of [["winner", winner, ".result"], ["lottery", lottery, ".winners li"], ["home", `${world.net.nodes()[0]}/#/`, ".list a"]]) {
        await page.goto(link);
        await page.waitForSelector(part);
        await shot(page, `type-${pixels}-${name}`, true);
        assert.deepEqual(await tooWide(page), [], name);
      }
      await page.goto(`${world.net.nodes()[0]}/#/gate`);
      for (const [pass, said] of [[passes[0], ""], [passes[1], "STATUS"]]) {
        await page.fill("#pass", pass);
        await page.press("#pass", "Enter");
        assert.equal(await page.locator(".pass").getAttribute("data-reason"), said);
        assert.deepEqual(await tooWide(page), []);
      }
      await page.fill("#pass", passes[0].replace(":", "Ö"));
      await page.press("#pass", "Enter");
      assert.match(await page.locator(".pass").textContent(), /keyboard layouts|键盘布局/);
    });
  }

  test("a browser that runs WebAssembly under the strict policy gets that one", async (t) => {
    const page = await visitor(t, (await links()).green);
    await page.waitForSelector(".pass-code svg");
    // Commands of the test itself may evaluate text, but the page's own timers may not.
    const evaluates = () => new Promise((said) => setTimeout(() => said(Promise.resolve().then(() => new Function("return true")()).catch(() => false))));
    assert.equal(await page.evaluate(evaluates), false);
  });

  test("a browser that cannot run the page says what to do, and keeps the link", async (t) => {
    const { winner, green } = await links();
    for (const lack of [() => delete Element.prototype.replaceChildren, () => (WebAssembly.instantiate = () => Promise.reject(new Error("no")))]) {
      const context = await world.browser.newContext({ ...SMALL, locale: "en-GB" });
      t.after(() => context.close());
      await context.addInitScript(lack);
      for (const link of [winner, green]) {
        const page = await context.newPage();
        await page.goto(link);
        await page.getByText(/another browser.*pass on paper/).waitFor();
        assert.equal(page.url(), link);
      }
    }
  });

  test("without HTTPS, a gate says that it must stay open, and why it has no camera", async (t) => {
    const server = await files(world.net.chain, world.net.nodes());
    const browser = await launch("--host-resolver-rules=MAP gate.example 127.0.0.1");
    t.after(() => Promise.all([browser.close(), server.stop()]));
    const page = await open(await browser.newContext({ ...SMALL, locale: "en-GB" }), `${server.address.replace("127.0.0.1", "gate.example")}/#/gate`);
    await page.getByText("Do not close or reload this page").waitFor();
    await page.getByText("Open the camera").click();
    await page.getByText("only at an HTTPS address").waitFor();
  });

  test("the orders of authorities that came after the genesis are listed, and each claim says what it covers", async (t) => {
    const { net } = world;
    await net.done;
    const page = await visitor(t, `${net.nodes()[0]}/#/orders`);
    await page.getByText(/acts of Epidemic Control Office and Riverside Epidemic Control Office since .*none is left out/).waitFor();
    assert.match(await page.locator(".figure").textContent(), /^1,100codes changed/);
    assert.match(await page.locator("#authorities").textContent(), /indexes of .* and .*only together/);
    await page.route("**/ListLeaves", (route) => route.abort());
    await page.reload();
    await page.getByText("so some may be missing here").waitFor();
    assert.doesNotMatch(await page.locator("main").textContent(), /none is left out|No authority/);
    await page.unroute("**/ListLeaves");

    const codes = net.write("renewed.csv", `code\n${(await links()).green.split("-").pop()}\n`);
    await net.cairn("code", "renew", "--key", `${net.folder}/keys/authority.key`, "--region", "lakeside", "--from", codes, "--valid-days", "60");
    const { public_key } = await net.cairn("key", "show", `${net.folder}/keys/authority.key`);
    const receipts = [];
    page.on("request", (request) => request.url().endsWith("/GetReceipt") && receipts.push(request));
    await page.goto(`${net.nodes()[0]}/#/office/${public_key}`);
    await page.getByText(/Of the entries 0 to .*indexes of/).waitFor();
    const rows = await page.locator(".entries tbody tr").allTextContents();
    assert.ok(receipts.length <= rows.length + 2, `${receipts.length} receipts for ${rows.length} rows`);
    assert.match(rows[0], /Renewal of health codes.*lakeside · codes: 1 · valid until/);
    await page.locator(".entries .kind a", { hasText: /order/i }).last().click();
    await page.getByText("No document was given").waitFor();
  });
}
