// What people read while the connection is cut, slow or restored, and behind other servers. `world`
// has the testnet, the browser and a drawn lottery with a winner, once the tests before have run.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { extended, test } from "./time-limit.mjs";
import { brotliCompressSync } from "node:zlib";
import { transform } from "esbuild";
import { HALL, PHONE, barriers, choose, open, shot } from "./browser.mjs";
import { behind, city, dead, files } from "./servers.mjs";
import { MINUTE, until } from "./wait.mjs";

/** Bytes a second at 400 kbit/s. */
const SLOW = 50_000;
/** gRPC's "resource exhausted", as a browser sees it. */
const OVERLOADED = {
  status: 200,
  headers: {
    "access-control-allow-origin": "*",
    "access-control-expose-headers": "grpc-status, grpc-message",
    "content-type": "application/grpc-web+proto",
    "grpc-status": "8",
    "grpc-message": "busy",
  },
};

export function connection(world) {
  const phone = (more = {}) => world.browser.newContext({ ...PHONE, locale: "en-GB", ...more });
  const first = () => world.net.nodes()[0];

  test("without a connection a winner reads that the answer is unknown, and then that they won", async () => {
    const context = await phone();
    const page = await open(context, `${first()}/#/receipt`);
    const receipt = await world.net.receipt(world.lottery, world.winner);
    await context.setOffline(true);
    const answer = await choose(page, receipt);
    assert.equal(await answer.getAttribute("data-why"), "offline");
    assert.equal(await page.locator(".notice.no").count(), 0);
    assert.deepEqual(await barriers(page), []);
    await shot(page, "phone-offline");
    // It goes on by itself.
    await context.setOffline(false);
    await page.waitForSelector('.result[data-verdict="won"]');
    await context.close();
  });

  test("overloaded nodes are no answer either, and a button asks again", async () => {
    const context = await phone({ triesAgain: false });
    const page = await open(context, `${first()}/#/lottery/${world.lottery}`);
    await context.route("**/cairn.v1.LotteryService/GetApplicantProof", (route) => route.fulfill(OVERLOADED));
    await page.fill("#serial", String(world.winner + 1));
    await page.keyboard.press("Enter");
    const unknown = page.locator('.search .notice.unknown[data-why="busy"]');
    await unknown.waitFor();
    assert.doesNotMatch(await page.locator(".search").textContent(), /not on the list/);
    await shot(page, "phone-busy");
    await context.unroute("**/cairn.v1.LotteryService/GetApplicantProof");
    await unknown.getByRole("button", { name: "Try again" }).click();
    await page.locator(".search").getByText("This number won").waitFor();
    await context.close();
  });

  test("a list that did not arrive whole says nothing about the draw", async () => {
    const context = await phone();
    const page = await open(context, `${first()}/#/draw/${world.lottery}`);
    // Without an index, the page reads the blocks.
    await context.route("**/cairn.v1.IndexService/*", (route) => route.abort());
    await context.route("**/cairn.v1.LedgerService/StreamBlocks", (route) => route.abort());
    await page.getByText("Begin", { exact: true }).click();
    await page.waitForSelector('.notice.unknown[data-why="offline"]');
    assert.doesNotMatch(await page.locator("main").textContent(), /tell the notary/);
    await context.unroute("**/cairn.v1.LedgerService/StreamBlocks");
    await page.getByRole("button", { name: "Try again" }).click();
    await page.waitForSelector(".result");
    await context.close();
  });

  test("a draw is repeated without reading any block", async () => {
    const context = await phone();
    const page = await open(context, `${first()}/#/draw/${world.lottery}`);
    await context.route("**/cairn.v1.LedgerService/StreamBlocks", (route) => route.abort());
    await page.getByText("Begin", { exact: true }).click();
    await page.waitForSelector(".result");
    await context.close();
  });

  test("a result stays in another language and after a way back, also without a connection", async () => {
    const context = await phone();
    const page = await open(context, `${first()}/#/receipt`);
    await choose(page, await world.net.receipt(world.lottery, world.winner));
    await context.setOffline(true);
    await page.getByText("中文").click();
    await page.locator(".result").getByText("您中签了").waitFor();
    await page.locator(".result .lottery a").click();
    await page.waitForSelector(".hall");
    await page.goBack();
    await page.locator(".result").getByText("您中签了").waitFor();
    await context.close();
  });

  extended("a hall without a connection shows what was proven, and since when; its clock does not matter", async () => {
    const id = await world.net.lottery({ title: "Flats", contribution_window_ms: 10 * MINUTE }, "freeze");
    for (const [size, screen] of [
      ["hall", HALL],
      ["phone", PHONE],
    ]) {
      const context = await world.browser.newContext({ ...screen, locale: "en-GB" });
      const page = await context.newPage();
      await page.clock.install({ time: world.net.now() + 3 * 24 * 60 * MINUTE });
      await page.goto(`${first()}/#/lottery/${id}`);
      const time = page.locator(".countdown strong");
      await time.waitFor();
      assert.match(await time.textContent(), /^00:(09|10):\d\d$/);
      assert.equal(await page.locator(".age .notice").count(), 0);
      // The testnet's beacon is private.
      assert.match(await page.locator(".now").textContent(), /the holder of its key can know the result/);
      assert.doesNotMatch(await page.locator(".now").textContent(), /None of them can choose/);
      await shot(page, `${size}-contributing`);
      await context.setOffline(true);
      await page.clock.fastForward(3 * MINUTE);
      await page.locator(".age").getByText(/No connection since \d\d:\d\d/).waitFor();
      assert.match(await page.locator(".now h2").textContent(), /The institutions contribute/);
      assert.match(await time.textContent(), /^00:0[4-6]:\d\d$/);
      // Contributions have ended by now. What followed is not known.
      await page.clock.fastForward(20 * MINUTE);
      await page.locator(".countdown").getByText("not known without a connection").waitFor();
      assert.match(await page.locator(".now h2").textContent(), /The institutions contribute/);
      assert.deepEqual(await barriers(page), []);
      await shot(page, `${size}-cut`);
      await context.setOffline(false);
      await page.clock.fastForward(MINUTE);
      await page.waitForFunction(() => !document.querySelector(".age .notice"));
      assert.match(await time.textContent(), /^00:0\d:\d\d$/);
      await context.close();
    }
  });

  extended("a device that slept does not know the time that is left", async () => {
    const id = await world.net.lottery({ title: "Slept", contribution_window_ms: 10 * MINUTE }, "freeze");
    const context = await phone();
    // The clock goes on while the stopwatch stands still, as in some browsers.
    await context.addInitScript(() => {
      const now = Date.now.bind(Date);
      let slept = 0;
      Date.now = () => now() + slept;
      globalThis.sleep = (ms) => (slept += ms);
    });
    const page = await open(context, `${first()}/#/lottery/${id}`);
    await page.locator(".countdown strong").waitFor();
    // An answer that is on its way would tell the time again.
    const failed = page.waitForEvent("requestfailed", (request) => request.url().endsWith("GetMapProof"));
    await context.setOffline(true);
    await failed;
    await page.evaluate((ms) => globalThis.sleep(ms), 5 * MINUTE);
    await page.locator(".countdown").getByText("The time left is not known").waitFor();
    await page.locator(".age").getByText("This is how it was then").waitFor();
    assert.equal(await page.locator(".countdown strong").count(), 0);
    await context.setOffline(false);
    await page.locator(".countdown strong").waitFor();
    await context.close();
  });

  test("a node that is behind is compared with the others", async (t) => {
    const id = await world.net.lottery({ title: "Behind", closed: true, contribution_window_ms: 10 * MINUTE }, "freeze");
    const late = await behind(first());
    const [alone, both] = [
      await files(world.net.chain, [late.address]),
      await files(world.net.chain, [late.address, first()]),
    ];
    t.after(() => [late, alone, both].forEach((server) => server.stop()));
    const before = await phone();
    const page = await open(before, `${alone.address}/#/lottery/${id}`);
    await page.locator(".now").getByText("The institutions contribute").waitFor();
    await before.close();
    await world.net.contribute(id);
    const after = await phone();
    const other = await after.newPage();
    await other.clock.install({ time: world.net.now() + 10 * MINUTE });
    await other.goto(`${both.address}/#/lottery/${id}`);
    await other.locator(".now").getByText("The results are coming out").waitFor();
    await after.close();
  });

  test("what a node that is behind lacks is listed from another, or unknown, and never absent", async (t) => {
    const late = await behind(first());
    const [alone, both] = [
      await files(world.net.chain, [late.address]),
      await files(world.net.chain, [late.address, first()]),
    ];
    t.after(() => [late, alone, both].forEach((server) => server.stop()));
    const none = `${alone.address}/#/lottery/${"0".repeat(64)}`;
    const before = await phone();
    await (await open(before, `${alone.address}/`)).waitForSelector(".list a");
    await (await open(before, none)).getByText("The ledger proves that it has none").waitFor();
    await before.close();
    await world.net.lottery({ title: "Recent" }, "open");
    const later = async (address) => {
      const context = await phone();
      t.after(() => context.close());
      const page = await context.newPage();
      await page.clock.install({ time: world.net.now() + MINUTE });
      await page.goto(address);
      return page;
    };
    await (await later(`${both.address}/`)).locator(".list a").getByText("Recent").waitFor();
    await (await later(`${alone.address}/`)).getByText("later changes are not known").waitFor();
    await (await later(none)).waitForSelector('.notice.unknown[data-why="behind"]');
  });

  test("the answer to an earlier receipt does not replace that to a later one", async () => {
    const context = await phone();
    const page = await open(context, `${first()}/#/receipt`);
    const [winner, loser] = [
      await world.net.receipt(world.lottery, world.winner),
      await world.net.receipt(world.lottery, world.loser),
    ];
    let release;
    const held = new Promise((resume) => (release = resume));
    let calls = 0;
    await context.route("**/cairn.v1.LotteryService/GetApplicantProof", async (route) => {
      if (calls++ === 0) await held;
      await route.continue();
    });
    const asked = page.waitForRequest(/GetApplicantProof/);
    await page.setInputFiles("#file", winner);
    await asked;
    await page.setInputFiles("#file", loser);
    await page.waitForSelector('.result[data-verdict="not-won"]');
    const answered = page.waitForResponse(/GetApplicantProof/);
    release();
    // The page ends the call after the first message, so the response may never be reported as finished.
    await answered;
    // The page has judged the answer once it has handled another event.
    await page.evaluate(() => new Promise((resume) => setTimeout(resume, 500)));
    assert.equal(await page.locator(".result").getAttribute("data-verdict"), "not-won");
    await context.close();
  });

  test("a number that is not on an open list is not on it yet", async () => {
    const id = await world.net.lottery({ title: "Early" }, "open");
    const context = await phone();
    const page = await open(context, `${first()}/#/draw/${id}`);
    await page.getByText("The draw is still to come").waitFor();
    const receipt = JSON.parse(readFileSync(await world.net.receipt(world.lottery, world.winner), "utf8"));
    const early = world.net.write("early.json", JSON.stringify({ ...receipt, lottery_id: id }));
    await page.goto(`${first()}/#/receipt`);
    await page.waitForSelector("#file", { state: "attached" });
    await page.setInputFiles("#file", early);
    await page.getByText("This number is not on the list yet").waitFor();
    assert.equal(await page.locator(".notice.no").count(), 0);
    await context.close();
  });

  extended("an attempt that nobody attends waits for the beacon's round, and is not lost", async () => {
    const id = await world.net.lottery({ title: "Unattended" }, "freeze");
    await world.net.pass(id, "contributions");
    await world.net.pass(id, "round");
    const context = await phone();
    const page = await open(context, `${first()}/#/lottery/${id}`);
    await page.locator(".now").getByText("The private beacon's number is out").waitFor();
    assert.equal(await page.locator(".contributors .absent").count(), 4);
    await context.close();
  });

  extended("a lottery and its applicants name the organiser's other draw that is not certified", async () => {
    const other = await world.net.lottery({ title: "Abandoned", closed: true }, "publish");
    const chosen = await world.net.lottery({ title: "Chosen", closed: true }, "publish");
    const deed = ["--notary-key", `${world.net.folder}/keys/author-1.key`, "--document", world.net.write("deed.txt", "Chosen")];
    await world.net.cairn("lottery", "certify", chosen, ...deed, "--wait");
    const context = await phone();
    const page = await open(context, `${first()}/#/lottery/${chosen}`);
    const link = `a[href="#/lottery/${other}"]`;
    await page.locator(`.others ${link}`).getByText("Abandoned").waitFor();
    await page.fill("#serial", "1");
    await page.keyboard.press("Enter");
    await page.locator(`.search .result ${link}`).waitFor();
    await page.goto(`${first()}/#/lottery/${other}`);
    await page.locator(".now > .influence").getByText(/Together, .* could choose the result/).waitFor();
    await context.close();
  });

  extended("a contributor that is late is named, and a published result is not a confirmed one", async () => {
    const late = await world.net.lottery({ title: "Late", closed: true }, "freeze");
    await world.net.pass(late, "contributions");
    const heard = await world.net.lottery(
      { title: "Published", closed: true, objection_window_ms: 60 * MINUTE },
      "publish",
    );
    const context = await world.browser.newContext({ ...HALL, locale: "en-GB" });
    const page = await open(context, `${first()}/#/lottery/${late}`);
    await page.locator(".now").getByText("Contributions are missing").waitFor();
    assert.equal(await page.locator(".contributors .late").count(), 4);
    await shot(page, "hall-late");
    await page.goto(`${first()}/#/lottery/${heard}`);
    await page.locator(".now").getByText("not final yet").waitFor();
    await page.locator(".steps .here").getByText("Objections").waitFor();
    await page.waitForSelector(".winners li");
    await shot(page, "hall-published");
    await context.close();
    const applicant = await phone();
    const number = await open(applicant, `${first()}/#/lottery/${heard}`);
    const first_drawn = (await number.locator(".winners li").first().textContent()).replaceAll(",", "");
    await number.fill("#serial", first_drawn);
    await number.keyboard.press("Enter");
    await number.locator(".search").getByText("This number was drawn; it is not final yet").waitFor();
    await number.locator(".next").getByText(/Anybody can object .* until/).waitFor();
    await number.locator(".next").getByText("Lakeside Notary Office").waitFor();
    await shot(number, "phone-published");
    await applicant.close();
  });

  test("all winners are listed, in the order drawn", async () => {
    const told = await world.net.lines("lottery", "results", world.lottery, "--tier", "0");
    const context = await phone();
    const page = await open(context, `${first()}/#/lottery/${world.lottery}`);
    const more = page.locator(".ranks .more");
    await more.waitFor();
    await until("all winners are shown", async () => {
      // The button is disabled while winners are loaded, and gone after the last ones.
      if (await more.and(page.locator(":enabled")).count()) await more.click();
      return !(await more.count());
    });
    const shown = (await page.locator(".winners li").allTextContents()).map((text) => Number(text.replaceAll(",", "")));
    const { numbers } = JSON.parse(told);
    assert.ok(shown.length > 24);
    assert.deepEqual(shown, numbers.slice(0, shown.length));
    await context.close();
  });

  test("a link whose # was encoded leads to the same result", async () => {
    const receipt = readFileSync(await world.net.receipt(world.lottery, world.winner));
    const context = await phone();
    const page = await open(context, `${first()}/%23/receipt/${receipt.toString("base64url")}`);
    await page.waitForSelector('.result[data-verdict="won"]');
    assert.equal(page.url(), `${first()}/#/receipt`);
    await context.close();
  });

  extended("the page works below a path of a website, and if the first of its nodes is down", async (t) => {
    const below = await city(first());
    const down = await dead();
    const beside = await files(world.net.chain, [down.address, first()]);
    t.after(() => [below, down, beside].forEach((server) => server.stop()));
    for (const address of [`${below.address}/ledger/`, `${beside.address}/`]) {
      const context = await phone();
      const page = await open(context, `${address}#/receipt`);
      const result = await choose(page, await world.net.receipt(world.lottery, world.winner));
      assert.equal(await result.getAttribute("data-verdict"), "won", address);
      await context.close();
    }
  });

  test("a generated client on another page can call a node", async (t) => {
    const other = await files(world.net.chain, []);
    t.after(other.stop);
    const context = await phone();
    const page = await context.newPage();
    await page.goto(`${other.address}/nodes.json`);
    for (const [kind, body] of [
      ["application/grpc-web+proto", "\0\0\0\0\0"],
      ["application/grpc-web-text", "AAAAAAA="],
    ]) {
      const call = `${first()}/cairn.v1.LedgerService/GetCheckpoint`;
      const answer = await page.evaluate(
        async ([call, kind, body]) => {
          const headers = { "content-type": kind, "x-grpc-web": "1", "x-user-agent": "grpc-web-javascript/0.1" };
          const answer = await fetch(call, { method: "POST", headers, body });
          return [answer.headers.get("content-type"), (await answer.text()).length];
        },
        [call, kind, body],
      );
      assert.ok(answer[0].startsWith(kind.replace("+proto", "")) && answer[1] > 100, `${kind}: ${answer}`);
    }
    await context.close();
  });

  extended("an old browser asks for an update, and a slow connection shows the page first", async () => {
    const whole = readFileSync("dist/index.html", "utf8");
    const [boot, main] = [...whole.matchAll(/<script>(.*?)<\/script>/gs)].map(([, text]) => text);
    // It fails for anything newer.
    await transform(boot, { target: "es5" });
    assert.match(boot, /请更新浏览器.*Please update your browser/);
    const visible = brotliCompressSync(whole.slice(0, whole.indexOf('id="program"')));
    assert.ok(visible.length < SLOW * 2, `${visible.length} bytes before anything can be used`);
    const context = await phone();
    const old = await context.newPage();
    await context.route(`${first()}/`, (route) =>
      route.fulfill({ contentType: "text/html; charset=utf-8", body: whole.replace(main, () => "class {") }),
    );
    await old.goto(`${first()}/`);
    await old.getByText("Please update your browser").waitFor();
    await shot(old, "phone-old");
    await context.unroute(`${first()}/`);
    const page = await context.newPage();
    const slow = await context.newCDPSession(page);
    await slow.send("Network.enable");
    await slow.send("Network.emulateNetworkConditions", {
      offline: false,
      latency: 100,
      downloadThroughput: SLOW,
      uploadThroughput: SLOW,
    });
    const began = Date.now();
    await page.goto(`${first()}/`, { waitUntil: "commit" });
    await page.getByText("Did I win?").waitFor();
    world.numbers.firstUseMs = Date.now() - began;
    assert.equal(await page.locator("html[data-ready]").count(), 0);
    await shot(page, "phone-slow");
    await page.waitForSelector("html[data-ready]");
    await context.close();
  });
}
