// A citizen looks up a licence: by the link on its paper, by its number, by an entry, and in a proof file. `world` has the
// testnet with the demo's register, and the browser.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { extended, test } from "./time-limit.mjs";
import { PHONE, barriers, choose, isOnScreen, open, shot } from "./browser.mjs";
import { behind, files } from "./servers.mjs";
import { Testnet } from "./testnet.mjs";
import { linksIn } from "./visit.mjs";
import { MINUTE, until } from "./wait.mjs";

const SMALL = { ...PHONE, viewport: { width: 360, height: 640 } };
/** The demo has revoked it. */
export const LICENCE = "JY13205070012345";

export function register(world) {
  const first = () => world.net.nodes()[0];
  const key = (name) => `${world.net.folder}/keys/${name}.key`;
  const publicKey = async (name) => (await world.net.cairn("key", "show", key(name))).public_key;
  const put = (office, name, ...value) => world.net.cairn("kv", "put", name, ...value, "--key", key(office));
  const address = (name, author) => `${first()}/#/value/${world.net.chain.slice(0, 8)}/${encodeURIComponent(name)}/${author}`;
  const paper = async () => linksIn(await world.net.done).licence;
  const device = async (t, locale = "en-GB") => {
    const context = await world.browser.newContext({ ...SMALL, locale });
    t.after(() => context.close());
    return context;
  };
  /** Waits until the page says this, in this order. */
  const says = (page, words) => page.locator("main", { hasText: words }).waitFor();
  const decide = async (form) => {
    const { net } = world;
    const draft = `${net.data}/${form.match(/author-\w+/)[0]}.draft`;
    await net.cairn("entry", "draft", net.write("decision.toml", form), "--key", key("author-1"), "--out", draft, "--yes");
    for (const member of [2, 4]) await net.cairn("entry", "sign", draft, "--key", key(`author-${member}`), "--yes");
    await net.cairn("entry", "submit", draft);
  };

  test("the paper of a revoked licence shows that on the first screen, and so does the entry that made it valid", async (t) => {
    for (const [locale, present, replaced] of [
      ["zh-CN", /现在的登记内容Statusrevoked.*登记单位Citizen Service Centre.*第 2 版.*截至.*第 1 版（已被取代）Statusvalid/, /不再有效：第 2 版取代了它.*Statusvalid/],
      ["en-GB", /says nowStatusrevoked.*OfficeCitizen Service Centre.*Version 2.*As of.*Version 1 \(replaced\)Statusvalid/, /no longer holds: version 2.*Statusvalid/],
    ]) {
      const page = await open(await device(t, locale), await paper());
      await says(page, present);
      const { y, height } = await page.locator(".latest").boundingBox();
      assert.ok(y + height < SMALL.viewport.height, `the value ends at ${y + height}`);
      assert.equal(await page.locator("main :is(.shape-tick, .shape-yes)").count(), 0);
      assert.equal(await page.getByText("valid", { exact: true }).isVisible(), false);
      await page.locator(".earlier summary").click();
      await shot(page, `licence-${locale}`, true);
      await page.locator(".earlier a").click();
      await says(page, replaced);
      await shot(page, `licence-entry-${locale}`, true);
      assert.deepEqual(await barriers(page), []);
      // The demo has put its licences in one transaction.
      await page.locator('.write:has([data-standing="replaced"]) h3 a').click();
      await says(page, present);
      assert.deepEqual(page.errors, []);
    }
  });

  test("without an answer, neither a link nor an entry says what holds now", async (t) => {
    const page = await open(await device(t), await paper());
    await page.locator(".earlier summary").click();
    await page.route("**/cairn.v1.KvService/*", (route) => route.abort());
    await page.locator(".earlier a").click();
    await says(page, /Not known yet.*may no longer hold.*Statusvalid/);
    await page.locator(".write h3 a", { hasText: LICENCE }).click();
    await says(page, new RegExp(`“${LICENCE}”Not known yet: no connection`));
  });

  extended("a value is still shown after a long time without a quorum", async (t) => {
    const net = new Testnet();
    t.after(() => net.stop());
    await net.manage("up");
    const [node] = net.nodes();
    const office = `${net.folder}/keys/author-1.key`;
    await net.cairn("kv", "put", "licence/1", "valid", "--public", "--key", office);
    const { public_key: author } = await net.cairn("key", "show", office);
    for (const number of ["2", "3", "4"]) await net.manage("down", "--node", number);
    // A member's time follows that of the others, so moving the clock would not age its certificate.
    const reason = async () => (await (await fetch(`${node}/api/v1/kv/${author}?name=licence/1&local=true`)).json()).reason;
    await until("the node refuses other clients", async () => (await reason()) === "OLD_ANSWER", 2 * MINUTE);

    const page = await open(await device(t), `${node}/#/value/${net.chain.slice(0, 8)}/${encodeURIComponent("licence/1")}/${author}`);
    await says(page, /“valid”.*Version 1/);
  });

  test("any name and any value is shown as what it is, and a wrong link never says that there is none", async (t) => {
    const { net } = world;
    // This office has changed its key.
    const [name, later] = ["苏 A/7%2F#?", await publicKey("authority")];
    await put("authority", name, '{"2027": "<b>a\\u202e", "10": 12345678901234567890, "10": "x\\", \\"y"}', "--public");
    const { link } = await net.cairn("kv", "link", name, "--author", later, "--page", first());
    const page = await open(await device(t), `${link.replace("#", "%23")}.`);
    await page.waitForSelector(".latest");
    assert.deepEqual(await page.locator(".latest :is(th, td)").allTextContents(), ["2027", "<b>a[U+202E]", "10", "12345678901234567890", "10", 'x", "y']);

    const id = link.slice(-64);
    assert.notEqual(id, later);
    const values = ["1", "2", "3", "4", "5", '{"a": {"b": 1}}'].map((text) => [text, "--public"]);
    values.push(["--file", net.write("binary.bin", Buffer.from([0xff, 0])), "--public"], ["secret", "--restricted"]);
    for (const value of values) await put("authority", "many", ...value);
    for (const [to, said] of [
      [address(name, later), /“苏 A\/7%2F#\?”What the register says now2027.*Epidemic Control Office/],
      [address(name, "0".repeat(64)), /No office of this ledger has the id/],
      [link.slice(0, -1), /not complete/],
      [address("a\u200b", id), /cannot be a number/],
      [link.replace(/value\/./, (start) => (start.endsWith("0") ? "value/1" : "value/0")), /of another ledger/],
      [address("MANY", id), /recorded nothing under this number.*exact spelling/],
    ]) {
      await page.goto(to);
      await says(page, said);
      assert.equal(await page.locator('[data-state="absent"]').count(), to.includes("MANY") ? 1 : 0, to);
    }
    await shot(page, "licence-absent", true);
    assert.deepEqual(await barriers(page), []);
    await page.fill("#number", "many");
    await page.press("#number", "Enter");
    await says(page, /says nowThe content of this version is withheld.*Version 7 \(replaced\)2 bytes of data.*“\{"a": \{"b": 1\}\}”/);
    assert.equal(await page.locator(".earlier details").count(), 5);
    await shot(page, "licence-withheld", true);
    await page.getByText("Show earlier ones").click();
    await says(page, /Version 1 \(replaced\)“1”/);

    // The scanner for receipts takes the paper's code, too.
    const png = `${net.data}/licence.png`;
    await net.cairn("kv", "link", name, "--author", id, "--page", first(), "--png", png);
    await page.goto(`${first()}/#/receipt`);
    await page.setInputFiles("#file", png);
    await says(page, /says now2027/);
    assert.deepEqual(page.errors, []);
  });

  test("a page that stays open follows a revocation, and says first when its answer is old", async (t) => {
    const { net } = world;
    await put("registrar", "open", "valid", "--public");
    const stale = await behind(first());
    const sites = [await files(net.chain, [stale.address]), await files(net.chain, [stale.address, first()])];
    t.after(() => [stale, ...sites].forEach((server) => server.stop()));
    const [alone, both] = await Promise.all(
      sites.map(async (site) => {
        const context = await device(t);
        await context.clock.install({ time: net.now() });
        const page = await open(context, address("open", await publicKey("registrar")).replace(first(), site.address));
        await says(page, /”What the register says now“valid”/);
        return page;
      }),
    );
    await put("registrar", "open", "revoked", "--public");
    // Only a later certificate replaces the answer.
    await net.advance(net.now() + 40_000);
    for (const page of [alone, both]) await page.clock.fastForward(41_000);
    await says(both, /”What the register says now“revoked”/);
    await says(alone, /”This may be out of date.*What the register last said“valid”/);
    await shot(alone, "licence-old", true);
  });

  extended("the same look-up again and Back show what holds now, with the changed field first", async (t) => {
    const number = "00731942";
    const licence = (Status) => JSON.stringify({ Holder: "Bakery", Address: "1 Harbour Street", Scope: "Food", Issued: "2025", "Valid until": "2030", Status });
    const page = await open(await device(t), `${first()}/#/register`);
    await page.fill("#number", number);
    await page.press("#number", "Enter");
    await says(page, /None of the \d+ offices/);
    await put("registrar", number, licence("valid"), "--public");
    await page.press("#number", "Enter");
    await page.locator(".found section a").click();
    await says(page, /says nowHolderBakery.*Statusvalid/);

    await page.locator(".register .terms a").first().click();
    await page.waitForSelector(".entries");
    await put("registrar", number, licence("revoked"), "--public");
    await page.goBack();
    assert.match(await page.locator(".latest").textContent(), /revoked/);
    await says(page, /says nowStatusrevokedchangedHolderBakery/);
    assert.ok(await isOnScreen(page, ".latest .changed"));
    assert.deepEqual(await barriers(page), []);
    await shot(page, "licence-changed");

    // Digits in the search box are the number of an entry or of a licence.
    await page.goto(`${first()}/#/log`);
    await page.fill("#search", number);
    await page.press("#search", "Enter");
    await says(page, /Choose the office that issued it.*Citizen Service Centre/);
    assert.deepEqual(page.errors, []);
  });

  extended("a number is found from the start page, the search box and the office, and namesakes are told apart", async (t) => {
    const { net } = world;
    const { public_key: namesake } = await net.cairn("key", "new", "--purpose", "author", "--out", key("namesake"));
    await decide(`entry = "author-register"\npublic_key = "${namesake}"\nname = "Citizen Service Centre"\nrole = "registrar"\n`);
    const { leaf_index } = await put("namesake", LICENCE, "valid", "--public");
    await decide(`entry = "author-revoke"\nauthor = "${namesake}"\n`);

    const page = await open(await device(t), `${first()}/#/`);
    const enter = async (field, text) => {
      await page.fill(field, text);
      await page.press(field, "Enter");
    };
    await page.getByText("Look up a licence").click();
    await enter("#number", LICENCE);
    const offices = page.locator(".found section a");
    await offices.first().waitFor();
    assert.deepEqual((await offices.allTextContents()).map((office) => /key is revoked.*same name/.test(office)), [true, false]);
    await shot(page, "licence-offices", true);
    await offices.filter({ hasText: namesake.slice(0, 8) }).click();
    await says(page, /key is revoked.*thief.*“valid”/);
    assert.equal(await page.locator(".latest").isVisible(), false);
    await shot(page, "licence-revoked-office", true);
    await page.getByText("Show its last value anyway").click();
    assert.equal(await page.locator(".latest").isVisible(), true);
    await page.goto(`${first()}/#/entry/${leaf_index}`);
    await says(page, /latest version of its name.*key is revoked.*“valid”/);

    await enter("#search", LICENCE);
    await says(page, new RegExp(`${LICENCE} · version 1`));
    assert.doesNotMatch(await page.locator(".entries").textContent(), /valid/, "a list shows no value");
    await page.getByText("Look it up as a licence").click();
    await offices.first().waitFor();

    await page.goto(`${first()}/#/office/${await publicKey("registrar")}`);
    await page.waitForSelector(".entries");
    const asked = [];
    page.on("request", (request) => request.url().includes("KvService") && asked.push(request));
    for (const field of ["#search", "#number"]) await enter(field, "110101199001011237");
    assert.equal(await page.getByText("not searched by ID or phone numbers").count(), 2);
    assert.deepEqual(asked, []);
    assert.doesNotMatch(page.url(), /110101199001011237/);
    await page.locator(".bar").getByText("Look it up as a licence").click();
    await says(page, /None of the \d+ offices below.*Citizen Service Centre/);
    await page.goBack();
    await page.waitForSelector(".entries");
    await enter("#number", LICENCE);
    await says(page, /says nowStatusrevoked/);
    assert.deepEqual(page.errors, []);

    // Without an index, the offices that were registered later are unknown.
    await page.route("**/cairn.v1.IndexService/*", (route) => route.abort());
    await page.goto(`${first()}/#/register/nobody-has-this`);
    await page.waitForSelector(".notice.unknown");
    assert.doesNotMatch(await page.locator("main").textContent(), /None of the/);
  });

  test("a transaction says for each write whether it still holds, and is found among the values under names", async (t) => {
    const { net } = world;
    const rows = Array.from({ length: 21 }, (_, at) => `stall/${at},valid\n`);
    await net.cairn("kv", "put", "--from", net.write("stalls.csv", `name,value\n${rows.join("")}`), "--atomic", "--public", "--key", key("organiser"));
    const { leaf_index } = await net.cairn("kv", "get", "stall/7", "--author", await publicKey("organiser"));
    await put("organiser", "stall/7", "revoked", "--public");
    for (const [locale, all, next] of [
      ["zh-CN", /同时写入了 21 个名称/, "后面的写入项"],
      ["en-GB", /wrote 21 names at once/, "Next writes"],
    ]) {
      const page = await open(await device(t, locale), `${first()}/#/entry/${leaf_index}`);
      await says(page, all);
      const replaced = [];
      for (const count of [20, 1]) {
        if (count === 1) await page.getByText(next).click();
        await page.waitForFunction((wanted) => document.querySelectorAll(".write").length === wanted, count);
        const old = page.locator('.write:has([data-standing="replaced"])');
        replaced.push(...(await old.locator(".quoted").allTextContents()));
        assert.equal(await page.locator(".write .written:visible").count(), count - (await old.count()));
        assert.deepEqual(await barriers(page), []);
        await shot(page, `transaction-${count}-${locale}`, true);
      }
      assert.deepEqual(replaced, ["“stall/7”"]);
      await page.goto(`${first()}/#/search/${encodeURIComponent("stall/7")}`);
      await page.selectOption("#kind", "named-value");
      await says(page, /stall\/7 · (version|第) 2.*stall\/7 · (version|第) 1/);
      assert.deepEqual(page.errors, []);
    }
  });

  test("a deleted licence is shown as withdrawn before anything else, also in its entries and in a proof file", async (t) => {
    const { net } = world;
    const author = await publicKey("registrar");
    const { leaf_index: issued } = await put("registrar", "closed", "valid", "--public");
    const { leaf_index: deleted } = await net.cairn("kv", "delete", "closed", "--reason", "<b>shop closed", "--key", key("registrar"));
    const page = await open(await device(t), address("closed", author));
    await says(page, /“closed”WithdrawnThe office withdrew this number on .*Reason: “<b>shop closed”.*Version 1 \(replaced\)“valid”/);
    assert.ok(await isOnScreen(page, ".withdrawn"));
    assert.equal(await page.locator(".latest").count(), 0);
    assert.equal(await page.getByText("“valid”").isVisible(), false);
    assert.deepEqual(await barriers(page), []);
    await shot(page, "licence-withdrawn", true);

    await page.goto(`${first()}/#/entry/${issued}`);
    await says(page, /Withdrawn.*shop closed.*version 2 has withdrawn the name.*“valid”/);
    await page.goto(`${first()}/#/entry/${deleted}`);
    await says(page, /Withdrawn.*latest version of its name.*A withdrawal of the name/);
    assert.deepEqual(page.errors, []);

    const { proof } = await (await fetch(`${first()}/api/v1/kv/${author}?name=closed`)).json();
    const offline = await open(await device(t, "zh-CN"), `${pathToFileURL("dist/index.html")}#/check`);
    assert.match(await (await choose(offline, net.write("closed.proof", proof))).textContent(), /已撤销.*理由：“<b>shop closed”.*的情况/);
  });

  test("a proof file says first that its value may no longer hold, and a withheld value is not absent", async (t) => {
    const { net } = world;
    const { leaf_index } = await put("author-1", "licence/17", "<b>valid", "--public");
    await put("author-1", "licence/17", "revoked", "--restricted");
    const history = `${net.data}/licence.proof`;
    await net.cairn("kv", "history", "licence/17", "--author", await publicKey("author-1"), "--out", history);
    const entry = await open(await device(t), `${first()}/#/entry/${leaf_index}`);
    await says(entry, /version 2 has replaced it.*withheld.*licence\/17.*“<b>valid”/);
    const [saved] = await Promise.all([entry.waitForEvent("download"), entry.getByText("Save the proof").click()]);

    const page = await open(await device(t), `${pathToFileURL("dist/index.html")}#/check`);
    const check = async (file) => (await choose(page, file)).textContent();
    assert.match(await check(await saved.path()), /^This value may no longer hold.*does not have the name and the value/);
    assert.equal(await page.locator(".verdict").count(), 0);
    assert.match(await check(history), /may no longer hold.*withheld.*“licence\/17”.*Version 2.*Version 1 \(replaced\)“<b>valid”/);
    assert.deepEqual(await barriers(page), []);
    await shot(page, "proof-register-en", true);

    const vectors = [8, 10].map((edition) => JSON.parse(readFileSync(`../ledger/vectors/kv-${edition}.json`, "utf8")));
    const valid = vectors.flatMap((file) => file.valid);
    const invalid = vectors.flatMap((file) => file.invalid);
    const told = [];
    for (const { file } of valid) told.push(await check(net.write("vector.proof", file)));
    for (const said of [/had no value under/, /was erased/, /Approved byauthor 2/]) assert.ok(told.some((one) => said.test(one)), said);
    for (const { file } of invalid) {
      await page.locator(".notice.no").evaluateAll((before) => before.forEach((one) => one.remove()));
      assert.match(await check(net.write("vector.proof", file)), /did not pass the check/);
    }
  });
}
