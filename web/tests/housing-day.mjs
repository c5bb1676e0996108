// The hall's screen during a housing draw, from the contributions to the last flat. `world` has the testnet and the browser.
import assert from "node:assert/strict";
import { TAKES_PICTURE, extended, test } from "./time-limit.mjs";
import { HALL, PHONE, barriers, open, shot } from "./browser.mjs";
import { MINUTE } from "./wait.mjs";

const ROUNDS = `[[tier]]
name = "无房家庭"
quota = 10
then = "全部家庭"

[[tier]]
name = "全部家庭"
quota = 20
waiting_list = 12

`;
const FLATS = Array.from({ length: 30 }, (_, at) => `${(at % 3) + 1}-${Math.floor(at / 3) + 1}01`);
const HEARING_MS = 10 * MINUTE;
/** A small projector. */
const SMALL = { ...HALL, viewport: { width: 1280, height: 720 } };

/** What the audience has to see, and is cut off by the screen's edge or by its cell. */
function cutOff(page) {
  return page.evaluate(() => {
    const shown = [...document.querySelectorAll(".screen :is(h1, .now > *, .qr, .steps li, .remarks li, .calling li, .called, .cells li)")];
    const outside = (one) => {
      const { top, bottom, right, height } = one.getBoundingClientRect();
      const spills = one.matches("li, .called") && (one.scrollHeight > one.clientHeight + 2 || one.scrollWidth > one.clientWidth);
      return height > 0 && (top < 0 || bottom > innerHeight || right > innerWidth || spills);
    };
    return shown.filter(outside).map((one) => `${one.className || one.tagName}: ${one.textContent.slice(0, 40)}`);
  });
}

export function housingDay(world) {
  const key = (name) => `${world.net.folder}/keys/${name}.key`;
  let drafts = 0;
  /** A step of the notary that cites a document. */
  const notary = (...words) =>
    world.net.cairn("lottery", ...words, "--notary-key", key("author-1"), "--document", world.net.write("minutes.txt", `Minutes ${++drafts}`));
  const draft = () => `${world.net.data}/day-${drafts}.draft`;
  /** Records lines of "number,unit,result". */
  const choose = async (id, ...lines) => {
    const file = draft();
    await notary("choose", id, "--csv", world.net.write("choices.csv", ["number,unit,result", ...lines].join("\n")), "--out", file);
    await world.net.cairn("entry", "sign", file, "--key", key("author-4"), "--yes");
    await world.net.cairn("entry", "submit", file);
  };
  const strike = async (id, number) => {
    const { entry_id } = await notary("object", id, "--numbers", String(number));
    const [file, decided] = [draft(), ["--objection", entry_id, "--decision", "upheld"]];
    // Twice, because the ledger postpones a period if the clock moves before a block has confirmed its beginning.
    for (const _ of [1, 2]) await world.net.advance(world.net.now() + HEARING_MS);
    await notary("rule", id, ...decided, "--out", file);
    await world.net.cairn("lottery", "countersign", file, "--key", key("author-4"), ...decided);
  };

  test("a lottery's page names its offices, and lists the objections by the numbers that people know", async (t) => {
    const id = await world.net.lottery({ title: "Contested", closed: true, first_number: 1, objection_window_ms: 3_600_000 }, "publish");
    await notary("object", id, "--numbers", "1,107");
    const context = await world.browser.newContext({ ...PHONE, locale: "zh-CN" });
    t.after(() => context.close());
    const page = await open(context, `${world.net.nodes()[0]}/#/lottery/${id}`);
    await page.locator(".offices", { hasText: /公证处Lakeside Notary Office.*有 1 项异议，其中 1 项未处理/ }).waitFor();
    await page.getByText("针对 1、107 号").click();
    await page.locator(".content", { hasText: "异议涉及1 号、107 号" }).waitFor();
    await shot(page, "objection-phone-zh", true);
  });

  extended("the hall's screen calls each family, shows the free flats, and fits from the first stage to the last", TAKES_PICTURE, async (t) => {
    const { net, browser } = world;
    const title = "湖滨花园 2026 年第一批保障性住房公开摇号";
    const rules = { title, closed: true, order_of_choice: true, first_number: 1, with_dice: true, representatives: 6, units: FLATS };
    const id = await net.lottery({ ...rules, contribution_window_ms: 600_000, objection_window_ms: HEARING_MS }, "freeze", ROUNDS);
    const screen = async (size, locale) => {
      const context = await browser.newContext({ ...size, locale });
      t.after(() => context.close());
      return open(context, `${net.nodes()[0]}/#/lottery/${id}`);
    };
    const [hall, small, phone] = [await screen(HALL, "zh-CN"), await screen(SMALL, "en-GB"), await screen(PHONE, "zh-CN")];
    /** All three screens show what `selector` finds, and those of halls show all of it at once. */
    const sees = async (name, selector) => {
      for (const [size, page] of Object.entries({ hall, small, phone })) {
        await page.locator(selector).first().waitFor();
        await page.waitForFunction(() => !document.querySelector("[data-updating]"));
        await shot(page, `day-${name}-${size}`, page === phone);
        if (page !== phone) assert.deepEqual(await cutOff(page), [], `${name} on the ${size} screen`);
      }
    };
    const called = (number) => `.called strong:text-is("${number}")`;

    const video = ["--evidence", net.write("video.txt", id), "--notary-key", key("author-1")];
    await net.cairn("lottery", "dice", id, "--digits", "3,0,7,9,1,4", "--callers", "11,222,33,444,55,1666", ...video);
    await sees("contributing", ".now .dice");
    await net.contribute(id);
    await net.cairn("lottery", "publish", id, "--institute-key", key("author-4"));
    const results = async (tier) => (await net.cairn("lottery", "results", id, "--tier", String(tier), "--ranks", "30")).numbers;
    const [order, waiting] = [await results(2), (await results(1)).slice(20)];

    // One page has all winners in the order of choice, which alone has positions.
    await sees("published", ".winners li");
    await hall.locator(".pager h3", { hasText: "选房顺序" }).waitFor();
    assert.equal(await hall.locator('.pager [data-tier="全部家庭"]').count(), 20);
    assert.equal(await hall.locator(".below .tier:not(:last-of-type) [data-at]").count(), 0);
    const cells = await hall.locator(".pager li").evaluateAll((all) => all.map((one) => [one.dataset.at, one.textContent]));
    assert.deepEqual(
      cells.map(([at, number]) => [at, Number(number)]),
      order.map((number, at) => [`第 ${at + 1} 位`, number]),
    );
    assert.equal(await hall.evaluate(() => scrollY), 0);
    await shot(hall, "day-order-hall");

    // The first in the order is struck before anybody chooses.
    await net.pass(id, "objections");
    await notary("certify", id);
    await sees("certified", called(order[0]));
    await strike(id, order[0]);
    await sees("first", called(order[1]));
    assert.deepEqual((await hall.locator(".ready strong").allTextContents()).map(Number), order.slice(2, 7));

    await choose(id, `${order[1]},${FLATS[4]},`, `${order[2]},,absent`, `${order[3]},,renounced`, `${order[4]},${FLATS[0]},`);
    await sees("choosing", called(order[5]));
    await sees("choosing", ".below .taken + .free + .free + .free + .taken");
    await hall.locator(".pager", { hasText: "共 30 套，可选 28 套" }).waitFor();
    assert.equal(await hall.locator(".below .taken").last().textContent(), `${FLATS[4]}${order[1]} 号已选`);
    assert.ok((await hall.locator(".pager .flat").count()) > 0);
    assert.deepEqual((await hall.locator(".aside li").allTextContents()).slice(0, 4), [
      `未到场，可以补选：${order[2]}`,
      `即将递补：${waiting[0]}、${waiting[1]}`,
      `已放弃名额：${order[3]}`,
      `资格已取消：${order[0]}`,
    ]);
    const marked = phone.locator(".tier").last().locator(".lost");
    await marked.nth(1).waitFor();
    assert.deepEqual(await marked.allTextContents(), [`${order[0]}资格已取消`, `${order[3]}已放弃名额`]);
    for (const page of [hall, small, phone]) assert.deepEqual(await barriers(page), []);
    await world.picture(hall, "calling");

    // If the prizes of a newer state cannot be had, the screen calls nobody, and shows no flat as free.
    const prizes = (route) => (route.request().postDataBuffer().includes("place") ? route.abort() : route.continue());
    await hall.route("**/GetMapProof", prizes);
    const free = FLATS.filter((_, at) => at !== 0 && at !== 4);
    await choose(id, ...order.slice(5).map((number) => `${number},${free.pop()},`));
    await hall.locator(".call .notice.unknown").waitFor();
    assert.equal(await hall.locator(".called, .free:visible").count(), 0);
    await hall.unroute("**/GetMapProof");

    // Everybody had a turn, and three flats are left.
    await sees("left", ".now:not(:has(.called, .call .notice))");
    await hall.locator(".said", { hasText: "选房还没有结束1 户可以补选。2 个名额等待递补。" }).waitFor();
    await phone.locator(".steps .here", { hasText: "选房" }).waitFor();
    await net.cairn("lottery", "promote", id, "--author-key", key("registrar"), "--all-free");
    await sees("promoted", called(waiting[0]));
    assert.match(await hall.locator(".said").textContent(), /30 \/ 32/);
    await choose(id, ...[waiting[0], waiting[1], order[2]].map((number) => `${number},${free.pop()},`));
    await sees("over", ".beside:not(:has(.here))");

    // The family that chose first reads its number, the title and its position without scrolling.
    await phone.goto(`${net.nodes()[0]}/#/n/${net.chain.slice(0, 8)}/${id.slice(0, 16)}/${order[1]}`);
    const card = phone.locator(".verdict");
    await card.waitFor();
    assert.ok((await card.textContent()).startsWith(`${title}编号 ${order[1]}这个编号中签了选房顺序号 2这个编号选了：${FLATS[4]}`));
    const { y, height } = await card.locator(".position").boundingBox();
    assert.ok(y + height < 664, `the position ends at ${y + height}, below a small phone's window`);
    await shot(phone, "day-family-phone", true);
    for (const page of [hall, small, phone]) assert.deepEqual(page.errors, []);
  });
}
