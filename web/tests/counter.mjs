// A winner's phone at a counter. `world` has the testnet.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { extended } from "./time-limit.mjs";
import { ANSWERED, PHONE, barriers, choose, darken, film, launch, open, photograph, shot, visitors } from "./browser.mjs";
import { MINUTE } from "./wait.mjs";

export function counter(world) {
  extended("a winner scans the counter inside the page, and the tab keeps the receipt only as long as it is needed", async (t) => {
    const { net } = world;
    const key = (name) => `${net.folder}/keys/${name}.key`;
    const id = await net.lottery({ title: "Vouchers", closed: true, contact: "Town hall", objection_window_ms: 0, redemption_window_ms: 600 * MINUTE }, "publish");
    await net.cairn("lottery", "certify", id, "--notary-key", key("author-1"), "--document", net.write("deed.txt", "Vouchers"));
    const [serial] = (await net.cairn("lottery", "results", id, "--tier", "0")).serials;
    const receipt = `${net.data}/voucher.json`;
    await net.cairn("lottery", "receipt", id, "--receipts", net.receipts(), "--serial", String(serial), "--out", receipt);
    const { holder_secret: secret } = JSON.parse(readFileSync(receipt, "utf8"));
    const { public_key: shop } = await net.cairn("key", "show", key("shop"));
    const browser = await launch(
      "--use-fake-device-for-media-stream",
      "--use-fake-ui-for-media-stream",
      `--use-file-for-fake-video-capture=${net.write("counter.y4m", film(shop))}`,
    );
    t.after(() => browser.close());
    const context = await visitors(browser, net).newContext({ ...PHONE, locale: "en-GB" });
    const page = await open(context, `${net.nodes()[0]}/#/receipt`);
    const isIn = (storage) => page.evaluate(([storage, secret]) => JSON.stringify(globalThis[storage]).includes(secret), [storage, secret]);
    const reload = async () => {
      await page.reload();
      await page.waitForSelector("html[data-ready]");
    };

    await choose(page, receipt);
    await page.locator(".shops", { hasText: "Harbour Street Pharmacy" }).waitFor();
    assert.deepEqual([await isIn("sessionStorage"), await isIn("localStorage")], [true, false]);
    await Promise.all([page.waitForEvent("load"), page.getByText("Remove the receipt").click()]);
    assert.equal(await isIn("sessionStorage"), false);
    await page.waitForSelector(".last a");
    await choose(page, receipt);
    await page.evaluate((hour) => {
      const kept = JSON.parse(sessionStorage["cairn.receipt"]);
      sessionStorage["cairn.receipt"] = JSON.stringify({ ...kept, sinceMs: kept.sinceMs - hour });
    }, 60 * MINUTE);
    await reload();
    await page.waitForSelector(ANSWERED);
    assert.equal(await isIn("sessionStorage"), false);

    await choose(page, receipt);
    await reload();
    await page.waitForSelector(".at-counter");
    // A keyboard scanner needs no tap on the field, which is folded away.
    for (const [typed, said] of [
      ["https://shop.example/", "not the counter's QR code"],
      ["ab".repeat(32), "no such counter"],
    ]) {
      await page.keyboard.type(typed);
      assert.equal(await page.inputValue("#shop"), typed);
      await page.keyboard.press("Enter");
      await page.locator(".redeem .notice.no", { hasText: said }).waitFor();
    }
    await page.getByText("Scan the counter's code").click();
    await page.locator(".shop", { hasText: "Counter: Harbour Street Pharmacy" }).waitFor();
    assert.equal(await page.locator("video").count(), 0);
    assert.deepEqual(await barriers(page), []);
    await shot(page, "counter-phone-en", true);
    await darken(page);
    await net.cairn("lottery", "redeem", id, "--shop-key", key("shop"), "--code", await photograph(page, ".redeem .qr svg"));

    await reload();
    await page.locator(ANSWERED, { hasText: "It was fetched on" }).waitFor();
    assert.equal(await isIn("sessionStorage"), false);
    assert.deepEqual(page.errors, []);
  });
}
