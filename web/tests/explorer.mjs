// Reading the ledger in a browser: the overview, the search, the page of an entry, and checking documents and proofs.
// `world` has the testnet, the browser and a drawn lottery.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { TAKES_PICTURE, extended, test } from "./time-limit.mjs";
import { ANSWERED, HALL, PHONE, barriers, open, shot } from "./browser.mjs";
import { files, liar } from "./servers.mjs";

const DISK = `${pathToFileURL("dist/index.html")}#/check`;

export function explorer(world) {
  const first = () => world.net.nodes()[0];
  const key = (name) => `${world.net.folder}/keys/${name}.key`;
  const visit = async (t, address, locale = "en-GB", size = HALL) => {
    const context = await world.browser.newContext({ ...size, locale });
    t.after(() => context.close());
    return open(context, address);
  };
  const ANSWER = `.entry, ${ANSWERED}, form .notice`;
  /** The text of the page's next answer. */
  const answer = async (page, act) => {
    await page.locator(ANSWER).evaluateAll((before) => before.forEach((one) => one.remove()));
    await act();
    return (await page.waitForSelector(ANSWER)).textContent();
  };
  const check = (page, file) => answer(page, () => page.setInputFiles("#file", file));
  const search = async (page, wanted) => {
    await page.fill("#search", wanted);
    await page.press("#search", "Enter");
  };
  const find = (page, wanted) =>
    answer(page, () => search(page, wanted));

  extended("the overview names members and policy, and every entry of the ledger has a page in Chinese", TAKES_PICTURE, async (t) => {
    await world.net.done;
    const page = await visit(t, `${first()}/#/log`, "zh-CN");
    await page.waitForSelector(".progress .shape");
    const newest = Number(await page.locator(".entries .leaf").first().textContent());
    await page.waitForSelector(".state");
    await world.picture(page, "explorer");
    await page.getByText("各服务器是否一致").click();
    await page.getByText(`一致，到第 ${newest} 条`).first().waitFor();
    const overview = await page.locator(".overview").textContent();
    assert.match(overview, /Lakeside Notary Office公证处.*至少 3 家成员机构签名，且至少有 2 种不同角色/);
    await shot(page, "log-hall-zh", true);

    assert.ok((await page.locator(".entries tbody tr").first().boundingBox()).y < 768, "the entries begin on the first screen");
    await search(page, "masks FOR");
    await page.locator(".list a", { hasText: "Masks for" }).waitFor();
    await page.selectOption("#kind", "batch-result");
    await page.getByText("条符合").waitFor();
    const lines = await page.locator(".entries tbody tr").allTextContents();
    assert.ok(lines.length > 0 && lines.every((line) => /公布结果.*\d+ 号.*Masks for/.test(line)), lines.join("\n"));

    const kinds = new Map();
    for (let last = newest; last >= 0; last -= 20) {
      await page.goto(`${first()}/#/log/${last}`);
      await page.waitForSelector(`.entries tbody tr:first-child a[href="#/entry/${last}"]`);
      const rows = await page.locator(".entries .kind a").evaluateAll((all) => all.map((one) => [one.textContent, one.href]));
      for (const [kind, href] of rows) kinds.set(kind, href);
    }
    assert.ok(kinds.size >= 12, [...kinds.keys()].join());
    for (const [kind, href] of kinds) {
      await page.goto(href);
      await page.locator(".entry h2", { hasText: kind }).waitFor();
      const labels = await page.locator(".entry :is(h2, dt)").allTextContents();
      assert.doesNotMatch(labels.join(), /[a-z]/, kind);
      assert.match(await page.locator(".entry").textContent(), /最迟记入时间\d{4}年/);
      assert.doesNotMatch(await page.locator(".entry").textContent(), /undefined|NaN|Invalid/, kind);
      await shot(page, `entry-${href.split("/").at(-1)}-zh`, true);
    }
    await page.goto(kinds.get("发放健康码"));
    await page.locator(".content", { hasText: "内容不公开" }).waitFor();
    // The entry of an order is restricted, and the map has what it says.
    await page.goto(kinds.get("赋码决定"));
    await page.locator(".content", { hasText: /法律依据.*[黄红绿]码/ }).waitFor();
    // People know numbers, which count from 1, and not the serials in the entry.
    const { numbers } = await world.net.cairn("lottery", "results", world.lottery, "--tier", "0");
    await page.goto(kinds.get("公布结果"));
    await page.locator(".content", { hasText: `编号${numbers[0]} 号、${numbers[1]} 号` }).waitFor();
    assert.deepEqual(page.errors, []);
  });

  extended("an entry is found by its number, its id and its document, and its proof convinces another program", async (t) => {
    const { net } = world;
    // Its author is not in the genesis, and its length is no multiple of the pieces in which the page hashes.
    const clerk = `${net.data}/archive.key`;
    const { public_key } = await net.cairn("key", "new", "--purpose", "author", "--out", clerk);
    const form = net.write("archive.toml", `entry = "author-register"\npublic_key = "${public_key}"\nname = "City Archive"\nrole = "registrar"\n`);
    const draft = `${net.data}/archive.draft`;
    await net.cairn("entry", "draft", form, "--key", key("author-1"), "--out", draft, "--yes");
    for (const member of [2, 4]) await net.cairn("entry", "sign", draft, "--key", key(`author-${member}`), "--yes");
    await net.cairn("entry", "submit", draft);
    const bytes = Buffer.alloc(9_000_001, "A recording. ");
    const recording = net.write("recording.bin", bytes);
    const { entry_id, leaf_index } = await net.cairn("evidence", "record", "--key", clerk, "--file", recording, "--title", "<b>Hall</b>");

    const page = await visit(t, `${first()}/#/check`, "en-GB", PHONE);
    const sent = [];
    page.on("request", (request) => sent.push(request.postDataBuffer() ?? Buffer.alloc(0)));
    const isIt = new RegExp(`Entry ${leaf_index}: Record of a document.*${entry_id}.*Title<b>Hall</b>`);
    assert.match(await check(page, recording), isIt);
    await page.locator(".result", { hasText: /is on the ledger.*AuthorCity Archive/ }).waitFor();
    assert.deepEqual(await barriers(page), []);
    await shot(page, "document-phone-en", true);
    const hash = await page.locator(".content a").textContent();
    bytes[8_999_999] ^= 1;
    assert.match(await check(page, net.write("edited.bin", bytes)), /not on the ledger“edited.bin” was not recorded/);
    await shot(page, "no-document-phone-en");
    const dropped = await page.evaluateHandle((text) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([text], "deed.txt"));
      return transfer;
    }, readFileSync(`${net.folder}/lottery/deed.txt`, "utf8"));
    assert.match(await answer(page, () => page.dispatchEvent("h1", "drop", { dataTransfer: dropped })), /“deed.txt” existed by/);
    assert.ok(sent.length > 0 && sent.every((body) => body.length < 100), "a document was sent");

    assert.match(await find(page, "110101199001011237"), /not searched by ID or phone numbers/);
    assert.match(await find(page, "99,999,999"), /no such entry yet/);
    assert.match(await find(page, "0".repeat(64)), /no document has this hash.*cannot prove.*BLAKE3.*check the file itself/);
    assert.match(await find(page, world.lottery), /Opening of a lottery.*NotaryLakeside Notary Office/);
    assert.deepEqual(await barriers(page), []);
    await shot(page, "entry-phone-en", true);
    for (const wanted of [String(leaf_index), ` ${entry_id.toUpperCase()}`, hash]) assert.match(await find(page, wanted), isIt);
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Save the proof").click()]);
    const proven = await net.cairn("proof", "verify", await download.path());
    assert.equal(proven.leaf_index, leaf_index);

    // An office that came after the genesis, by its key, and by a link.
    await search(page, public_key);
    await page.locator("h1", { hasText: "City Archive" }).waitFor();
    await page.locator(".entries").waitFor();
    assert.deepEqual(await page.locator(".entries .leaf").allTextContents(), [String(leaf_index)]);
    await search(page, entry_id.slice(0, 20));
    await page.locator("h1", { hasText: entry_id.slice(0, 20) }).waitFor();
    await page.locator(".entries").getByRole("link", { name: "City Archive" }).click();
    await page.locator(".sheet", { hasText: `RoleRegistrarId${public_key}` }).waitFor();
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await page.getByRole("button", { name: "Copy" }).click();
    await page.getByText("Copied").waitFor();
    assert.equal(await page.evaluate(() => navigator.clipboard.readText()), public_key);

    // Without an answer, a document is not called unrecorded.
    await page.goto(`${first()}/#/check`);
    await page.context().setOffline(true);
    assert.match(await check(page, recording), /Not known yet: no connection/);
  });

  test("the ledger's state follows new blocks, and is not called current without a proof", async (t) => {
    const { net } = world;
    const context = await world.browser.newContext({ ...PHONE, locale: "en-GB" });
    t.after(() => context.close());
    await context.clock.install({ time: net.now() });
    const page = await open(context, `${first()}/#/log`);
    await page.waitForSelector('.page:has(.entries) .state[data-current="true"]');
    const { y } = await page.locator(".entries").boundingBox();
    assert.ok(y < PHONE.viewport.height * 0.7, `the entries begin at ${y}`);
    const { leaf_index } = await net.cairn("evidence", "record", "--key", key("author-1"), "--file", net.write("minutes.txt", "Minutes"));
    await page.clock.fastForward(10_000);
    await page.getByText("Show new entries: 1").click();
    await page.locator(".entries tr:first-child .leaf", { hasText: String(leaf_index) }).waitFor();
    const { height } = await net.cairn("checkpoint", "show");
    const state = await page.locator(".state").textContent();
    const [, shown] = state.match(new RegExp(`Newest block(\\d+)Its age\\d+ s ago.*Entries${leaf_index + 1}Members that signed it: [34].*Lakeside`)) ?? [];
    assert.ok(shown > 0 && shown <= height, state);

    await context.setOffline(true);
    await page.clock.fastForward(180_000);
    await page.locator('.state[data-current="false"]', { hasText: /3 min ago.*Later blocks are not known/ }).waitFor();
  });

  test("a body that a node has changed is not shown", async (t) => {
    const page = await visit(t, `${first()}/#/check`);
    await page.route("**/GetEntry", async (route) => {
      const response = await route.fetch();
      const body = await response.body();
      body.write("Tasks", body.indexOf("Masks"));
      await route.fulfill({ response, body });
    });
    await page.goto(`${first()}/#/entry/${world.lottery}`);
    await page.waitForSelector('.content .notice[data-why="unproven"]');
    assert.doesNotMatch(await page.locator("main").textContent(), /Tasks|content is what they signed/);
    const lies = await liar(first());
    const alone = await files(world.net.chain, [lies.address]);
    t.after(() => [lies, alone].forEach((server) => server.stop()));
    const other = await visit(t, `${alone.address}/#/entry/0`);
    await other.waitForSelector('.notice[data-why="unproven"]');
    assert.equal(await other.locator(".entry").count(), 0);
  });

  test("every kind of proof file is checked, also on a page from a disk, and no edited one passes", async (t) => {
    const { net } = world;
    const proof = (name) => `${net.folder}/proofs/${name}.proof`;
    const [served, disk] = [await visit(t, `${first()}/#/check`), await visit(t, DISK, "en-GB", PHONE)];
    for (const [name, said] of [
      ["opening", /proof is valid.*Opening of a lottery.*TitleMasks for/],
      ["evidence", /proof is valid/],
      ["lottery", /proof is valid.*Masks for.*Certified by the notary/],
      ["code-red", /Health code on .*: RedThe proof is valid. It is not a pass/],
      ["code-unknown", /Health code on .*: Never issued.*did not have this/],
      ["winner", /This number won/],
    ]) {
      assert.match(await check(served, proof(name)), said);
      const told = await check(disk, proof(name));
      assert.match(told, said);
      assert.ok(told.includes(net.chain), "a page without a ledger names that of the file");
      await shot(disk, `proof-${name}-en`, true);
      const lines = readFileSync(proof(name), "utf8").split("\n");
      lines[lines.length - 5] = lines.at(-5).replace(/^./, (letter) => (letter === "A" ? "B" : "A"));
      assert.match(await check(served, net.write("edited.proof", lines.join("\n"))), /did not pass the check/, name);
    }
    await check(disk, proof("opening"));
    assert.deepEqual(await barriers(disk), []);
    assert.match(await check(served, "../ledger/vectors/receipt.proof"), /did not pass the check/);
    const quoting = net.write("report.txt", `A forged report\n${readFileSync(proof("opening"))}`);
    const opening = readFileSync(proof("opening"), "utf8");
    for (const file of [quoting, net.write("signed.proof", `${opening}-- \nNotary`), net.write("two.proof", opening + opening)]) {
      assert.match(await check(served, file), /did not pass the check.*mixed with other text/s);
    }
    const [extension] = JSON.parse(readFileSync("../ledger/vectors/consistency.json", "utf8")).cases;
    assert.match(await check(disk, net.write("consistency.proof", extension.file)), /does not check.*cairn proof verify/);
    for (const json of [{ genesis: "Ch5B".repeat(20) }, { receipt: { leafIndex: "4" } }, { kind: "entry", receipt: opening }]) {
      assert.match(await check(served, net.write("grpcurl.json", JSON.stringify(json, null, 2))), /does not check.*cairn proof verify/);
    }
    assert.match(await check(served, net.write("shop.json", '{"receipt": "No. 7"}')), /not on the ledger/);
    assert.match(await check(served, await net.receipt(world.lottery, world.winner)), /You won/);
    const [{ given: { file } }] = JSON.parse(readFileSync("../ledger/vectors/files.json", "utf8")).equivocation;
    assert.match(await check(disk, net.write("fork.evidence", file)), /signed two different blocks/);
    assert.match(await check(served, net.write("fork.evidence", file)), /did not pass the check/);
  });
}
