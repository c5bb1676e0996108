// What people do with the page, each way in a real browser against real nodes.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { TAKES_PICTURE, after, before, extended, test } from "./time-limit.mjs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { HALL, PHONE, barriers, choose, closeAll, film, launch, open, reopen, scanned, shot, visitors } from "./browser.mjs";
import { connection } from "./connection.mjs";
import { counter } from "./counter.mjs";
import { explorer } from "./explorer.mjs";
import { housingDay } from "./housing-day.mjs";
import { housing } from "./housing.mjs";
import { phone as applicantsPhone } from "./phone.mjs";
import { register } from "./register.mjs";
import { reloads } from "./reloads.mjs";
import { screens } from "./screens.mjs";
import { files, liar } from "./servers.mjs";
import { Testnet } from "./testnet.mjs";
import { visit } from "./visit.mjs";
import { until } from "./wait.mjs";

const APPLICANTS = Number(process.env.CAIRN_TEST_APPLICANTS);
/** A phone that is four times slower than this machine. */
const SLOW = 4;
const PICTURES = "../docs/pictures/";

let net, browser, lottery, winner, loser;
const numbers = {};

before(async () => {
  net = new Testnet("demo");
  // The browser is there first, because the demo does not wait for its audience.
  browser = visitors(await launch(), net);
  await net.startDemo(APPLICANTS);
});

after(async () => {
  console.log(`numbers: ${JSON.stringify(numbers)}`);
  await closeAll();
  await net?.stop();
});

const phone = (more = {}) => browser.newContext({ ...PHONE, locale: "en-GB", ...more });

async function picture(page, name) {
  if (!process.env.CAIRN_TEST_PICTURES) return;
  mkdirSync(PICTURES, { recursive: true });
  await page.waitForTimeout(500);
  const { width, height } = page.viewportSize();
  const clip = { x: 0, y: await page.evaluate(() => scrollY), width, height, scale: Math.min(1, 1_200 / width) };
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", { format: "jpeg", quality: 75, clip });
  writeFileSync(`${PICTURES}${name}.jpg`, data, "base64");
}

// A tenth of it are tables of Unicode, with which names in another spelling open their row.
test("the first visit has less than 450 kB", () => {
  numbers.firstVisitBytes = ["index.html.br", "sw.js", "icon.svg", "app.webmanifest"].reduce(
    (sum, name) => sum + statSync(`dist/${name}`).size,
    0,
  );
  assert.ok(numbers.firstVisitBytes < 450_000, `${numbers.firstVisitBytes} bytes`);
});

test("the program has no path of this clone or of cargo's registry, which would change the page's hash", () => {
  const program = readFileSync("generated/cairn_bg.wasm");
  for (const folder of ["../target", "../ledger/src", "src"]) assert.ok(!program.includes(resolve(folder)), folder);
  assert.ok(program.includes("/crates/") && !program.includes("registry/src"));
});

test("the hall sees every stage as it happens, also when the node behind the screen dies", TAKES_PICTURE, async () => {
  const [first] = net.nodes();
  const hall = await browser.newContext({ ...HALL, locale: "zh-CN" });
  const page = await open(hall, `${first}/`);
  const listed = () => page.waitForSelector(".list a", { timeout: 1_000 }).catch(() => null);
  while (!(await listed())) {
    if (net.demo.exitCode) await net.done;
    await page.reload();
  }
  lottery = (await page.locator(".list a").first().getAttribute("href")).split("/").at(-1);
  await page.locator(".list a").first().click();
  await page.waitForSelector(".hall");
  const seen = new Set();
  // The demo does not wait for its audience, so no later moment is certain to be seen.
  await hall.route(`${first}/**`, (route) => route.abort());
  let hasPicture = false;
  for (; !seen.has("公证处确认"); await page.waitForTimeout(100)) {
    if (net.demo.exitCode) await net.done;
    const done = await page.locator(".steps .done strong").allTextContents();
    done.forEach((step) => seen.add(step));
    if (!hasPicture && (await page.locator(".contributors .given").count()) > 0) {
      await picture(page, "hall");
      hasPicture = true;
    }
  }
  assert.deepEqual([...seen], ["登记", "锁定名单", "提交随机数", "摇号并公布", "公证处确认"]);
  await page.locator(".winners li").nth(23).waitFor();
  await shot(page, "hall-certified");
  assert.deepEqual(await barriers(page), []);
  await hall.close();
  await net.done;
  const standing = async (serial) => (await net.cairn("lottery", "check", await net.receipt(lottery, serial))).result.verdict;
  for (let serial = 0; winner === undefined || loser === undefined; serial++) {
    if ((await standing(serial)) === "won") winner ??= serial;
    else loser ??= serial;
  }
});

test("a winner and a loser read their results on a slow phone, and no secret leaves it", TAKES_PICTURE, async () => {
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/receipt`);
  const sent = [];
  page.on("request", (request) =>
    sent.push(Buffer.concat([Buffer.from(request.url()), request.postDataBuffer() ?? Buffer.alloc(0)])),
  );
  const slow = await context.newCDPSession(page);
  await slow.send("Emulation.setCPUThrottlingRate", { rate: SLOW });
  for (const [serial, verdict] of [
    [loser, "not-won"],
    [winner, "won"],
  ]) {
    const file = await net.receipt(lottery, serial);
    const began = Date.now();
    const result = await choose(page, file);
    numbers.verdictMs = Date.now() - began;
    assert.equal(await result.getAttribute("data-verdict"), verdict);
    const { salt, identity } = JSON.parse(readFileSync(file, "utf8"));
    const secrets = [salt, identity, Buffer.from(salt, "hex")];
    assert.ok(sent.length > 0);
    for (const secret of secrets) assert.ok(!sent.some((bytes) => bytes.includes(secret)), "a secret was sent");
  }
  await picture(page, "won");
  assert.deepEqual(page.errors, []);
  await context.close();
  const home = await phone({ locale: "zh-CN" });
  const first = await open(home, net.nodes()[0]);
  await first.waitForSelector(".list a");
  await picture(first, "home");
  await home.close();
});

test("a damaged receipt, another ledger's and another file are told apart", async () => {
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/receipt`);
  const text = readFileSync(await net.receipt(lottery, winner), "utf8");
  const { salt, chain_id } = JSON.parse(text);
  const turned = (hash) => hash.replace(/^./, (digit) => (digit === "0" ? "1" : "0"));
  for (const [name, content, said] of [
    ["salt.json", text.replace(salt, turned(salt)), "did not pass the check"],
    ["chain.json", text.replace(chain_id, turned(chain_id)), "of another ledger"],
    ["cut.json", text.slice(0, 100), "no receipt, or it is damaged"],
    ["photo.jpg", Buffer.from([0xff, 0xd8, 0, 1]), "No QR code could be read"],
  ]) {
    await reopen(page, "#/receipt");
    const answer = await choose(page, net.write(name, content));
    assert.match(await answer.textContent(), new RegExp(said), name);
  }
  await context.close();
});

test("a receipt on paper opens on a phone, whose address then keeps nothing of it", async () => {
  const file = await net.receipt(lottery, winner, "--page", net.nodes()[0]);
  const link = scanned(readFileSync(file.replace(/json$/, "html"), "utf8"));
  assert.ok(link.startsWith(`${net.nodes()[0]}/#/receipt/`));
  const context = await phone();
  const page = await open(context, link);
  const result = await page.waitForSelector(".result");
  assert.equal(await result.getAttribute("data-verdict"), "won");
  assert.equal(page.url(), `${net.nodes()[0]}/#/receipt`);
  await context.close();
});

test("who knows a number and has no receipt finds it on the lottery's page", async () => {
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/lottery/${lottery}`);
  // Numbers begin with 1, serials with 0.
  for (const [number, said] of [
    [winner + 1, "This number won"],
    [loser + 1, "Not this time"],
    ["110101199001011237", "not that of an ID card"],
    [APPLICANTS + 1, "not on the list"],
  ]) {
    await page.fill("#serial", String(number));
    await page.keyboard.press("Enter");
    await page.locator(".search").getByText(said).waitFor();
  }
  assert.match(await page.locator("main").textContent(), /not on the list/);
  await context.close();
});

test("a node that lies is passed over, and named", async (t) => {
  const lies = await liar(net.nodes()[0]);
  t.after(lies.stop);
  const { chain_id } = await (await fetch(`${net.nodes()[1]}/nodes.json`)).json();
  const site = await files(chain_id, [lies.address, net.nodes()[1]]);
  t.after(site.stop);
  const context = await phone();
  const page = await open(context, `${site.address}/?chain=${"0".repeat(64)}#/receipt`);
  const result = await choose(page, await net.receipt(lottery, winner));
  assert.equal(await result.getAttribute("data-verdict"), "won");
  assert.match(await result.textContent(), /gave an answer that is not proven/);
  assert.ok((await result.textContent()).includes(lies.address));
  await context.close();
});

test("anybody draws the lottery again, and sees what one digit changes", async () => {
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/draw/${lottery}`);
  await page.locator("main button").click();
  const result = await page.waitForSelector(".result, .notice.no", { timeout: 120_000 });
  const [rows, took] = [await result.getAttribute("data-rows"), await result.getAttribute("data-computing")];
  assert.equal(Number(rows), APPLICANTS, await result.textContent());
  numbers.rowsASecond = Math.round((Number(rows) / Number(took)) * 1_000);
  const first = await page.locator(".winners").first().textContent();
  await page.locator(".die").first().click();
  await page.waitForSelector(".otherwise .winners");
  assert.notEqual(await page.locator(".otherwise .winners").textContent(), first);
  await page.locator(".otherwise").scrollIntoViewIfNeeded();
  assert.deepEqual(await barriers(page), []);
  await context.close();
});

test("a gate reads passes by camera and by scanner, and goes on without a network", TAKES_PICTURE, async () => {
  await net.done;
  const codes = Object.fromEntries(
    ["green", "red"].map((status) => [status, readFileSync(`${net.folder}/proofs/code-${status}.proof`)]),
  );
  const pass = async (status) => {
    const proof = net.write(`${status}.proof`, codes[status]);
    const { code } = await net.cairn("proof", "verify", proof);
    return (await net.cairn("pass", "show", code)).pass;
  };
  const [green, red] = [await pass("green"), await pass("red")];
  const camera = await launch(
    "--use-fake-device-for-media-stream",
    "--use-fake-ui-for-media-stream",
    `--use-file-for-fake-video-capture=${net.write("pass.y4m", film(green))}`,
  );
  const context = await camera.newContext({ ...PHONE, locale: "zh-CN" });
  const page = await open(context, `${net.nodes()[0]}/#/gate`);
  await page.evaluate(() => navigator.serviceWorker.ready);
  await page.waitForSelector("#pass");
  await until("the gate has stored the reader of QR codes", () => page.evaluate(async () => Boolean(await caches.match("scan.js"))));
  await context.setOffline(true);
  await page.reload();
  await page.waitForSelector("html[data-ready]");
  await page.fill("#pass", red);
  await page.keyboard.press("Enter");
  await page.waitForSelector('.pass[data-reason="STATUS"]');
  assert.match(await page.locator(".pass").textContent(), /不能通行.*红码/);
  await page.getByText("打开摄像头").click();
  await page.waitForSelector(".pass[data-accepted]");
  assert.match(await page.locator(".pass").textContent(), /请通行.*绿码/);
  assert.deepEqual(await barriers(page), []);
  await picture(page, "gate");
  // The light goes out before the next person comes.
  await page.waitForSelector(".gate .idle");
  await camera.close();
});

test("a receipt with its proof is checked without a network, and a proof's file on a page from a disk", async () => {
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/receipt`);
  const file = await net.receipt(lottery, winner, "--with-proof");
  await context.route("**/cairn.v1.*/**", (route) => route.abort());
  const result = await choose(page, file);
  assert.equal(await result.getAttribute("data-verdict"), "won");
  assert.match(await result.textContent(), /when the file was written/);
  await context.close();
  const alone = await phone();
  const disk = await open(alone, `${pathToFileURL("dist/index.html")}#/receipt`);
  const proven = await choose(disk, `${net.folder}/proofs/winner.proof`);
  assert.equal(await proven.getAttribute("data-verdict"), "won");
  assert.ok((await proven.textContent()).includes(net.chain));
  await alone.close();
});

test("whoever watches the authorities sees all that they did, as another program does", async () => {
  await net.done;
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/#/orders`);
  await page.selectOption("#who", { label: "Epidemic Control Office" });
  await page.getByText("none is left out").waitFor();
  const told = await net.lines("audit", "authority", await page.locator("#who").inputValue());
  const acts = told.trim().split("\n").map(JSON.parse).reverse();
  assert.ok(acts.some(({ act_kind, codes }) => act_kind === "took-effect" && codes > 0));
  const entries = await page.locator("tbody td:last-child").allTextContents();
  assert.deepEqual(
    entries.map((entry) => Number(entry.replaceAll(",", ""))),
    acts.map(({ leaf_index }) => leaf_index),
  );
  await context.close();
});

test("a title that means harm is text, and hidden characters are shown", async () => {
  const rules = readFileSync(`${net.folder}/lottery/rules.toml`, "utf8");
  const title = "<img src=x onerror=alert(1)> \\u202Eabc 𠮷野家 👵🏽 {{script}}";
  const file = net.write("rules.toml", rules.replace(/^title = .*$/m, `title = "${title}"`));
  const key = (name) => `${net.folder}/keys/${name}.key`;
  await net.cairn(
    "lottery",
    "open",
    "--rules",
    file,
    "--organiser-key",
    key("organiser"),
    "--notary-key",
    key("author-1"),
  );
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/`);
  const shown = await page.locator(".list a strong").first().textContent();
  assert.equal(shown, "<img src=x onerror=alert(1)> [U+202E]abc 𠮷野家 👵🏽 {{script}}");
  assert.equal(await page.locator("main img").count(), 0);
  await context.close();
});

const world = {
  get net() {
    return net;
  },
  get browser() {
    return browser;
  },
  get lottery() {
    return lottery;
  },
  get winner() {
    return winner;
  },
  get loser() {
    return loser;
  },
  numbers,
  picture,
};
visit(world);
explorer(world);
applicantsPhone(world);
reloads(world);
connection(world);
housing(world, APPLICANTS);
housingDay(world);
counter(world);
register(world);
screens(world);

// The last test, because its cluster replaces the demo's.
extended("a ledger that others went on with says so on every page", async () => {
  await closeAll();
  await net.stop();
  net = new Testnet("scenario");
  await net.manage("scenario", "lost", "--keep");
  browser = visitors(await launch(), net);
  const context = await phone();
  const page = await open(context, `${net.nodes()[0]}/`);
  assert.match(await page.locator("main").textContent(), /This ledger has had a disaster recovery.*go on from block \d+/);
  assert.deepEqual(await barriers(page), []);
  await context.close();
});
