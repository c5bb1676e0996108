// An office at its desk: the program on its machine, and what a clerk sees in the browser.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync } from "node:fs";
import { join, resolve, win32 } from "node:path";
import { PATIENCE_MS, until } from "./wait.mjs";

// The Windows program, in a script that starts it under Wine: tools/windows.
const cairn = resolve(process.env.CAIRN_TEST_DESK ?? "../target/debug/cairn");

export class Office {
  /** Starts the desk of an office with these keys of the testnet, and opens it as the menu does. */
  static async open(net, browser, name, keys, language = "zh") {
    const folder = join(net.data, name);
    mkdirSync(join(folder, "keys"), { recursive: true, mode: 0o700 });
    for (const key of keys) copyFileSync(join(net.folder, "keys", `${key}.key`), join(folder, "keys", `${key}.key`));
    const office = new Office(net, folder, name);
    net.offices.push(office);
    await office.start();
    const context = await browser.newContext({
      viewport: { width: 1366, height: 768 },
      acceptDownloads: true,
      locale: language === "en" ? "en-GB" : "zh-CN",
      timezoneId: "Asia/Shanghai",
      reducedMotion: "reduce",
    });
    context.setDefaultTimeout(PATIENCE_MS);
    office.page = await context.newPage();
    office.errors = [];
    office.page.on("pageerror", (error) => office.errors.push(error.message));
    await office.enter();
    return office;
  }

  constructor(net, folder, name) {
    this.net = net;
    this.folder = folder;
    this.name = name;
  }

  /** Starts the program, and waits until it says which file opens the desk. */
  async start(...more) {
    const known = ["--genesis", join(this.net.folder, "genesis.bin"), "--node", this.relay ?? this.net.nodes().join(",")];
    const words = ["desk", "--folder", this.folder, "--no-browser", ...known, ...more];
    this.program = spawn(cairn, words, { env: this.net.env, stdio: ["ignore", "pipe", "pipe"] });
    this.program.stderr.on("data", (text) => process.stderr.write(`${this.name}: ${text}`));
    const printed = await new Promise((opened, failed) => {
      this.program.stdout.once("data", (text) => opened(String(text).trim()));
      this.program.once("exit", (code) => failed(new Error(`the desk of ${this.name} ended with ${code}`)));
    });
    this.file = join(this.folder, win32.basename(printed));
  }

  /** Opens the desk with the file that only this user can read. */
  async enter() {
    await this.page.goto(`file://${this.file}`);
    await this.page.waitForSelector("nav");
    this.address = new URL(this.page.url()).origin;
  }

  /** Goes to a page of the desk. */
  async go(path) {
    await this.page.goto(this.address + path);
  }

  /** Drops a file from another office into the inbox, and waits for the page that shows it. */
  async receive(file) {
    await this.go("/");
    await Promise.all([this.page.waitForURL((url) => url.pathname !== "/" || url.search !== ""), this.page.setInputFiles("[name=files]", file)]);
  }

  /** Presses a button that takes a step, and waits until the step has ended. */
  async press(name, within = this.page) {
    await within.getByRole("button", { name, exact: true }).click();
    await this.settled();
  }

  /** Sends a form that signs, and confirms its review. */
  async sign(name, within = this.page) {
    await this.press(name, within);
    await this.press("确认并签名");
    await this.page.waitForURL((url) => !url.pathname.startsWith("/check/"));
    await this.settled();
  }

  /** Opens the first draft that waits for this office's signature. */
  async openDraft() {
    await this.go("/");
    await (await this.sees(this.page.locator("#sign a"))).click();
    await this.page.waitForURL(/\/draft\//);
  }

  /** Waits for a condition. The page updates every few seconds, but at once when it gets the focus. */
  updatesUntil(what, check, patience) {
    const update = async () => {
      // This fails while the next page loads.
      await this.page.evaluate(() => dispatchEvent(new Event("focus"))).catch(() => undefined);
    };
    return until(what, async () => (await check()) || update(), patience);
  }

  /** Waits until the page shows a text or an element, and returns it. */
  async sees(wanted) {
    const found = (wanted.waitFor ? wanted : this.page.getByText(wanted)).filter({ visible: true }).first();
    await this.updatesUntil(`${this.name} sees ${wanted}`, () => found.isVisible()).catch(async (error) => {
      throw new Error(`${error.message} in:\n${await this.page.locator("body").innerText()}`);
    });
    return found;
  }

  /** Waits until the form that was sent has its answer, and the next page its script. */
  async answered() {
    const isReady = () => document.readyState === "complete" && !document.querySelector("form.step button:disabled");
    // waitForFunction would compile a large script in every new page. This fails while the next one loads.
    await until(`the desk of ${this.name} answers`, () => this.page.evaluate(isReady).catch(() => false));
  }

  /** Waits until no step runs, and all nodes have what it recorded. */
  async settled(patience) {
    await this.answered();
    await this.updatesUntil(`the step of ${this.name} ends`, async () => !(await this.page.locator("[data-busy]").count()), patience);
    await this.net.settled();
  }

  /** Saves a file that the page offers, and returns where it is. */
  async save(name) {
    const [download] = await Promise.all([
      this.page.waitForEvent("download"),
      this.page.getByRole("link", { name, exact: true }).click(),
    ]);
    const file = join(this.folder, "saved", download.suggestedFilename());
    await download.saveAs(file);
    return file;
  }

  /** Ends the program as a power cut does. */
  async kill() {
    if (this.program.kill("SIGKILL")) await once(this.program, "exit");
  }
}
