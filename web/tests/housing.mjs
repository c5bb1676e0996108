// What people read about lotteries of the kind by which homes are given out: a list that is public first, rounds that
// follow each other, an order of choice, and test draws. `world` has the testnet and the browser.
import assert from "node:assert/strict";
import { test } from "./time-limit.mjs";
import { ANSWERED, HALL, PHONE, barriers, open, shot } from "./browser.mjs";

const DAY = 86_400_000;
const TEST = "测试摇号 TEST DRAW";
/** Who is not drawn in the first round enters the second one. */
const ROUNDS = `[[tier]]
name = "No home yet"
quota = 3
then = "Everybody"

[[tier]]
name = "Everybody"
quota = 4

`;

export function housing(world, people) {
  const first = () => world.net.nodes()[0];
  const phone = () => world.browser.newContext({ ...PHONE, locale: "en-GB" });
  /** Looks for a number, and returns its result once it is there. */
  const find = async (page, number) => {
    await page.fill("#serial", String(number));
    await page.keyboard.press("Enter");
    const result = page.locator(".search .result", { hasText: `result of the number ${number}.` });
    await result.waitFor();
    return result;
  };
  const numbers = async (list) => (await list.allTextContents()).map((text) => Number(text.replaceAll(",", "")));

  test("a family finds its number of the office's list, and reads the way through both rounds", async () => {
    const rules = { title: "Homes", closed: true, objection_window_ms: DAY, first_number: 1, order_of_choice: true };
    const id = await world.net.lottery(rules, "publish", ROUNDS);
    const context = await phone();
    const page = await open(context, `${first()}/#/lottery/${id}`);
    for (const [at, last] of [2, 3, 6].entries()) await page.locator(".tier").nth(at).locator(".winners li").nth(last).waitFor();
    const drawn = await Promise.all([0, 1, 2].map((at) => numbers(page.locator(".tier").nth(at).locator(".winners li"))));
    const [early, late, order] = drawn;
    assert.deepEqual(
      drawn.map((round) => round.length),
      [3, 4, 7],
    );
    const ascending = (all) => [...all].sort((a, b) => a - b);
    assert.deepEqual(ascending(order), ascending([...early, ...late]));
    const results = JSON.parse(await world.net.lines("lottery", "results", id, "--tier", "1"));
    assert.deepEqual(late, results.numbers.slice(0, 4));

    const family = await find(page, late[1]);
    assert.match(await family.locator(".verdict").textContent(), /This number was drawn; it is not final yet/);
    const steps = await family.locator(".steps li").allTextContents();
    assert.match(steps.at(-3), /No home yet3 places · not drawn/);
    assert.match(steps.at(-2), /Everybody4 places · drawn at position 2/);
    assert.match(steps.at(-1), new RegExp(`Order of choiceposition ${order.indexOf(late[1]) + 1} of 7`));
    assert.deepEqual(await barriers(page), []);
    await shot(page, "phone-homes");
    // The list goes from 1 to the number of people.
    await find(page, people);
    await page.fill("#serial", "0");
    await page.keyboard.press("Enter");
    await page.locator(".search").getByText("not on the list").waitFor();

    await page.goto(`${first()}/#/draw/${id}`);
    await page.getByText("Begin", { exact: true }).click();
    await page.waitForSelector(ANSWERED, { timeout: 120_000 });
    for (const [at, round] of drawn.entries()) {
      const again = await numbers(page.locator(".result .winners").nth(at).locator("li"));
      assert.deepEqual(again.slice(0, round.length), round);
    }
    await context.close();
  });

  test("a test draw says so first wherever it is shown, and nobody wins in it", async () => {
    const id = await world.net.lottery({ title: "Trial", closed: true, test_draw: true }, "publish");
    const context = await phone();
    const page = await open(context, `${first()}/`);
    await page.locator(".list a", { hasText: `${TEST} · Trial` }).click();
    await page.waitForSelector(".hall");
    assert.ok((await page.title()).startsWith(TEST));
    assert.ok((await page.locator("h1").textContent()).startsWith(TEST));
    await page.locator(".winners li").first().waitFor();
    const [winner] = await numbers(page.locator(".winners li").first());
    const result = await find(page, winner);
    assert.equal(await result.locator(".verdict h2").textContent(), TEST);
    assert.doesNotMatch(await page.locator("main").textContent(), /number won|was drawn|not final|notary confirms/);
    assert.deepEqual(await barriers(page), []);
    await page.goto(`${first()}/#/draw/${id}`);
    await page.locator(".test").getByText(TEST).waitFor();
    await context.close();
  });

  test("a hall sees until when the list is public", async () => {
    const id = await world.net.lottery({ title: "Noticed", closed: true, notice_ms: 3 * DAY }, "freeze");
    const context = await world.browser.newContext({ ...HALL, locale: "en-GB" });
    const page = await open(context, `${first()}/#/lottery/${id}`);
    await page.locator(".now").getByText("The list is public").waitFor();
    assert.match(await page.locator(".countdown strong").textContent(), /^(3 d 00:00:00|2 d 23:5\d:\d\d)$/);
    await page.locator(".steps .here").getByText(/public until/).waitFor();
    assert.match(await page.locator(".appointment").textContent(), /day,? \d+ \w+ \d{4} \d\d:\d\d to /);
    assert.deepEqual(await page.locator(".contributors small").allTextContents(), Array(4).fill("not due yet"));
    await shot(page, "hall-notice");
    await context.close();
  });
}
