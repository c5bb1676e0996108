// A testnet for the tests of pages and packages, and what the offices of its lottery hand out.
import { execFile, execFileSync, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { MINUTE, until } from "./wait.mjs";

/** Whether tests have the sizes of a campaign. */
export const FULL = process.env.CAIRN_TEST_FULL === "1";

const inWeb = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url));
const programs = process.env.CAIRN_PROGRAMS ?? inWeb("../target/debug");
const run = promisify(execFile);
const launcher = join(programs, "cairn-testnet");

/** When each period ends, from the answer of `cairn lottery show`. */
const ENDS = {
  notice: (lottery) => lottery.notices.at(-1).until_ms,
  contributions: (lottery) => lottery.value.contributions_close_ms,
  round: (lottery) => Date.parse(lottery.beacon.round_time),
  objections: (lottery) => lottery.objections_until_ms,
};

/** The cause comes first, because reports of tests cut long messages. */
function failure(output) {
  const cause = output.match(/^error: .*/ms)?.[0] ?? "it printed no error\n";
  return new Error(`the testnet failed: ${cause}Its whole output:\n${output}`);
}

async function certifiedHeight(metrics) {
  const text = await (await fetch(`${metrics}/metrics`)).text();
  return Number(text.match(/^cairn_certified_height (\d+)/m)[1]);
}

export class Testnet {
  /** Lotteries that tests opened. */
  lotteries = 0;
  /** Their desks stop with the testnet. */
  offices = [];
  /** How far its clock is ahead of real time. */
  aheadMs = 0;

  /** Makes its folder and its clock. `name` is what `cairn-testnet` calls the cluster. */
  constructor(name = "local") {
    this.data = mkdtempSync(join(tmpdir(), "cairn-web-"));
    this.name = name;
    this.folder = join(this.data, name);
    const clock = JSON.parse(execFileSync(launcher, ["--data", this.data, "clock", "new"]));
    /** For all of its nodes, commands and desks. */
    this.env = { ...process.env, ...clock, CAIRN_TESTNET_DATA: this.data, CAIRN_WEB: inWeb("dist") };
  }

  /** What a `cairn-testnet` command prints. */
  async manage(...words) {
    return (await run(launcher, words, { env: this.env })).stdout;
  }

  /** Starts a ledger as institutions make it: its offices are registered after the genesis, and one has changed its key. */
  up(...words) {
    return this.manage("up", "--late-offices", ...words);
  }

  /** Starts the demo, and waits for its nodes. Its lottery goes on until `done`, which has its output. */
  async startDemo(applicants) {
    const sizes = ["--applicants", String(applicants), "--winners", String(Math.ceil(applicants * 0.15))];
    const told = [];
    this.demo = spawn(launcher, ["demo", ...sizes, "--keep", "--busy-machine", "--late-offices"], { env: this.env });
    for (const stream of [this.demo.stdout, this.demo.stderr]) stream.on("data", (text) => told.push(text));
    this.done = new Promise((resolve, reject) => {
      this.demo.on("close", (code) => (code === 0 ? resolve(told.join("")) : reject(failure(told.join("")))));
    });
    this.done.catch(() => undefined);
    const isReady = (node) => fetch(`${node}/readyz`).then((answer) => answer.ok, () => false);
    await until("the demo's nodes are ready", async () => {
      if (this.demo.exitCode) await this.done;
      // Nodes start after their plan is written.
      return existsSync(join(this.folder, "nodes/1/data")) && (await Promise.all(this.nodes().map(isReady))).every(Boolean);
    });
  }

  plan() {
    this.planned ??= JSON.parse(readFileSync(join(this.folder, "cluster.json"), "utf8"));
    return this.planned;
  }

  /** Their addresses for clients. */
  nodes() {
    return this.plan().nodes.map((node) => `http://${node.grpc}`);
  }

  get chain() {
    return this.plan().chain_id;
  }

  /** Where a member or replica has this listener. */
  address(node, listener) {
    const settings = readFileSync(join(this.folder, "nodes", String(node), "node.toml"), "utf8");
    return `http://${settings.match(new RegExp(`^${listener} = "(.*)"`, "m"))[1]}`;
  }

  /** Waits until all members and replicas have certified what one of them has, so that a test can ask any. */
  async settled() {
    const nodes = readdirSync(join(this.folder, "nodes"));
    let height;
    await until("all nodes have certified the last write", async () => {
      const heights = await Promise.all(nodes.map((node) => certifiedHeight(this.address(node, "metrics"))));
      height ??= Math.max(...heights);
      return Math.min(...heights) >= height;
    });
  }

  /** The time on its clock. */
  now() {
    return Date.now() + this.aheadMs;
  }

  /** Moves its clock past this time, and waits until the members have certified that. */
  async advance(ms) {
    this.aheadMs = JSON.parse(await this.manage("clock", "advance", this.name, "--to-ms", String(ms + 1_000))).ahead_ms;
  }

  /** Moves its clock past the end of a lottery's period, which is a key of `ENDS`. */
  async pass(id, period) {
    const show = () => this.cairn("lottery", "show", id);
    // A round counts only if the close was certified well before it.
    if (period === "round") await until("the close is certified", async () => (await show()).value.close_certified);
    // The ledger postpones a period if the clock moves before a block has confirmed its beginning.
    await until(`the period "${period}" has begun and ended`, async () => {
      const end = ENDS[period](await show());
      if (end >= this.now()) return this.advance(end);
      return end > 0;
    });
  }

  /** What a `cairn` command answers. */
  async cairn(...words) {
    return JSON.parse(await this.lines(...words));
  }

  /** The same as text, where each line is an answer. The command itself asks again if a node is overloaded. */
  async lines(...words) {
    const asked = [...words, ...(words.includes("--node") ? [] : ["--node", this.nodes().join(",")]), "--output", "json"];
    const env = { ...this.env, CAIRN_CHAIN_ID: this.chain };
    const { stdout } = await run(join(programs, "cairn"), asked, { env, maxBuffer: 1 << 26 });
    await this.settled();
    return stdout;
  }

  /** The receipt of one applicant, as a file. */
  async receipt(lottery, serial, ...more) {
    const file = join(this.data, `receipt-${serial}-${more.length}.json`);
    await this.cairn(
      "lottery",
      "receipt",
      lottery,
      "--receipts",
      join(this.folder, "lottery/receipts.csv"),
      "--serial",
      String(serial),
      "--out",
      file,
      ...more,
    );
    return file;
  }

  /**
   * Another lottery of the same offices: `rules` replaces or adds lines of the demo's, `tiers` replaces its tier, and
   * `through` names the last step, of "open", "freeze", "contribute" and "publish".
   */
  async lottery(rules, through, tiers = "") {
    const key = (name) => join(this.folder, "keys", `${name}.key`);
    let text = readFileSync(join(this.folder, "lottery/rules.toml"), "utf8");
    const periods = { contribution_window_ms: 10 * MINUTE, beacon_margin_ms: 10 * MINUTE };
    const all = { with_dice: false, max_rows: 10_000, ...periods, ...rules };
    if (tiers) text = text.replace(/^\[\[tier\]\][^[]*/m, () => tiers);
    for (const [name, value] of Object.entries(all)) {
      const [line, known] = [`${name} = ${JSON.stringify(value)}`, new RegExp(`^${name} = .*$`, "m")];
      text = known.test(text) ? text.replace(known, () => line) : `${line}\n${text}`;
    }
    if (all.closed) text = text.replace(/^(beacon|beacon_margin_ms) = .*$/gm, "");
    const file = this.write(`rules-${++this.lotteries}.toml`, text);
    const offices = ["--organiser-key", key("organiser"), "--notary-key", key("author-1")];
    const { lottery_id: id } = await this.cairn("lottery", "open", "--rules", file, ...offices, "--short-periods", "--without-units");
    if (through === "open") return id;
    const registrar = ["--registrar-key", key("registrar")];
    const applicants = join(this.folder, "lottery/applicants.csv");
    const source = tiers ? [this.inFirstTier(applicants, tiers), "--tier-column", "tier"] : [applicants];
    const list = ["--csv", ...source, "--identity-column", "id_number"];
    const tags = ["--registrar-tag-key", key("registrar-tag"), "--notary-tag-key", key("notary-tag")];
    const holders = all.redemption_window_ms ? ["--with-holder-keys"] : [];
    await this.cairn("lottery", "register", id, ...list, ...registrar, ...tags, ...holders, "--receipts", this.receipts());
    await this.cairn("lottery", "freeze", id, ...registrar, "--notary-key", key("author-1"));
    if (through === "freeze") return id;
    await this.contribute(id);
    if (through === "contribute") return id;
    await this.cairn("lottery", "publish", id, "--institute-key", key("author-4"));
    return id;
  }

  /** A copy of a list, with a column that puts everybody into the first of these tiers. */
  inFirstTier(list, tiers) {
    const [, name] = tiers.match(/^name = "(.*)"$/m);
    const [header, ...lines] = readFileSync(list, "utf8").trimEnd().split("\n");
    const copy = [`${header},tier`, ...lines.map((line) => `${line},${name}`)];
    return this.write(`applicants-${this.lotteries}.csv`, `${copy.join("\n")}\n`);
  }

  /** The registrar's file of the lottery that was opened last. */
  receipts() {
    return join(this.data, `receipts-${this.lotteries}.csv`);
  }

  /** All institutions contribute to the seed. */
  async contribute(id) {
    const key = (name) => join(this.folder, "keys", `${name}.key`);
    const keys = (n) => ["--seed-key", key(`seed-${n}`), "--author-key", key(`author-${n}`)];
    await Promise.all([1, 2, 3, 4].map((n) => this.cairn("lottery", "contribute", id, ...keys(n))));
  }

  /** A file that a test makes. */
  write(name, content) {
    const file = join(this.data, name);
    writeFileSync(file, content);
    return file;
  }

  async stop() {
    for (const office of this.offices) await office.kill();
    this.demo?.kill("SIGINT");
    await this.done?.catch(() => undefined);
    this.destroy();
  }

  /** Stops its nodes, and deletes its folder. It does not return before that, so an ending process can call it. */
  destroy() {
    if (existsSync(join(this.folder, "cluster.json"))) execFileSync(launcher, ["down", this.name], { env: this.env, stdio: "pipe" });
    if (process.env.CAIRN_TEST_KEEP !== "1") rmSync(this.data, { recursive: true, force: true });
  }
}
