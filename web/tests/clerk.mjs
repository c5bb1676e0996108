// A clerk who reads only Chinese and has only the desk's page: no address bar, no terminal. Every click, field and chosen
// file is counted, and every screen is searched for what such a clerk cannot use.
import { barriers, shot } from "./browser.mjs";

/** Latin letters that Chinese offices read: the switch of the language, names of programs, files and the ledger, and examples of addresses. */
const KNOWN = /English|Excel|WPS|CSV|testnet|\.(xlsx|pdf|mp4|txt)|https:\/\/\S+\.example/g;

export class Clerk {
  /** `tally` is shared by all clerks of a draw. */
  constructor(office, tally) {
    this.office = office;
    this.page = office.page;
    this.tally = tally;
  }

  sees(wanted) {
    return this.office.sees(wanted);
  }

  /** The id of the lottery whose page is open. */
  get lottery() {
    return new URL(this.page.url()).pathname.split("/").pop();
  }

  /** Lets a period of that lottery pass. */
  waitsOut(period) {
    return this.office.net.pass(this.lottery, period);
  }

  text() {
    return this.page.locator("body").innerText();
  }

  /** Notes English, hex digits and paths on the screen. With a name, also takes its picture and looks for barriers. */
  async reads(name) {
    const foreign = (await this.text()).replace(KNOWN, "").match(/.{0,20}([A-Za-z]{2,}|\b(?=\d*[a-f])[0-9a-f]{8,}\b|\/\w+\/).{0,20}/g);
    for (const words of foreign ?? []) this.tally.unusable.add(words);
    if (!name) return;
    await shot(this.page, `desk-${name}`, true);
    const longest = await this.page.locator("form").evaluateAll((all) => Math.max(0, ...all.map((form) => form.offsetHeight)));
    if (longest > 2 * this.page.viewportSize().height) this.tally.unusable.add(`${name}: a form of ${longest} pixels`);
    for (const barrier of await barriers(this.page)) this.tally.unusable.add(`${name}: ${barrier}`);
  }

  /** Takes one action on an element, once it is there. */
  async act(element, action) {
    const found = await this.sees(element);
    await this.reads();
    this.tally.actions += 1;
    await action(found);
    await this.office.answered();
  }

  async press(name, within = this.page) {
    await this.act(within.getByRole("button", { name, exact: true }), (button) => button.click());
    await this.office.net.settled();
  }

  /** Follows a link. */
  open(name) {
    const from = this.page.url();
    return this.act(this.page.getByRole("link", { name }), (link) => Promise.all([this.page.waitForURL((url) => url.href !== from), link.click()]));
  }

  /** Unfolds a part of the page, and returns it. */
  async unfold(name) {
    const summary = this.page.locator("summary", { hasText: name });
    await this.act(summary, (found) => found.click());
    return this.page.locator("details", { has: summary });
  }

  type(label, value, within = this.page) {
    return this.act(within.getByLabel(label), (field) => field.fill(String(value)));
  }

  tick(label, within = this.page) {
    return this.act(within.getByLabel(label), (box) => box.click());
  }

  choose(label, option) {
    return this.act(this.page.getByLabel(label), (list) => list.selectOption({ label: option }));
  }

  attach(label, file, within = this.page) {
    return this.act(within.getByLabel(label), (field) => field.setInputFiles(file));
  }

  /** Saves a file for another office, and returns where it is. */
  async mails(name) {
    let file;
    await this.act(this.page.getByRole("link", { name, exact: true }), async () => (file = await this.office.save(name)));
    this.tally.mailed.push(name);
    return file;
  }

  /** Reads the review of the form that was just sent, which has to say this, and confirms it. */
  async confirms(words, picture) {
    await this.sees(this.page.locator("[data-check]", { hasText: words }));
    await this.reads(picture && `check-${picture}`);
    await this.press("确认并签名");
    await this.page.waitForURL((url) => !url.pathname.startsWith("/check/"));
  }

  /** Opens the draft with this title in the inbox, which has to say these words, and signs it. */
  async signsFromInbox(title, words, button = "签名并提交") {
    await this.open(title);
    await this.sees(words);
    await this.press(button);
  }

  /** Signs the draft with this title, which has come to the lottery's page by itself, and waits until it has left the page. */
  async signs(title, button = "签名并提交") {
    const card = this.page.locator("section.draft", { has: this.page.getByRole("heading", { name: `您将签名：${title}` }) });
    await this.press(button, card);
    await this.office.updatesUntil(`the draft ${title} is gone`, async () => !(await card.count()));
  }
}
