// A testnet of its own, and what the offices of its lottery hand out.
import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

const programs = resolve("../target/debug");
const run = promisify(execFile);
const pause = (ms) => new Promise((resume) => setTimeout(resume, ms));

/** The cause comes first, because reports of tests cut long messages. */
function failure(output) {
  const cause = output.match(/^error: .*/ms)?.[0] ?? "it printed no error\n";
  return new Error(`the testnet failed: ${cause}Its whole output:\n${output}`);
}

export class Testnet {
  /** Starts it; the lottery goes on while the nodes are there already. */
  static async start(applicants) {
    const data = mkdtempSync(join(tmpdir(), "cairn-web-"));
    const net = new Testnet(data);
    const winners = String(Math.ceil(applicants * 0.15));
    const told = [];
    const environment = { ...process.env, CAIRN_TESTNET_DATA: data, CAIRN_WEB: resolve("dist") };
    const demo = spawn(
      join(programs, "cairn-testnet"),
      ["demo", "--applicants", String(applicants), "--winners", winners, "--keep", "--busy-machine"],
      { env: environment },
    );
    for (const stream of [demo.stdout, demo.stderr]) stream.on("data", (text) => told.push(text));
    net.done = new Promise((resolve, reject) => {
      demo.on("close", (code) => (code === 0 ? resolve() : reject(failure(told.join("")))));
    });
    net.done.catch(() => undefined);
    net.demo = demo;
    for (const until = Date.now() + 60_000; Date.now() < until; await pause(100)) {
      const ready = await Promise.all(
        net.nodes().map((node) =>
          fetch(`${node}/readyz`).then(
            (answer) => answer.ok,
            () => false,
          ),
        ),
      );
      if (ready.length > 0 && ready.every(Boolean)) return net;
      if (demo.exitCode) await net.done;
    }
    await net.stop();
    throw new Error(`no node was ready within a minute:\n${told.join("")}`);
  }

  /** One whose ledger goes on with other nodes than it began with. */
  static async restarted() {
    const net = new Testnet(mkdtempSync(join(tmpdir(), "cairn-web-")), "scenario-new");
    const environment = { ...process.env, CAIRN_TESTNET_DATA: net.data, CAIRN_WEB: resolve("dist") };
    await run(join(programs, "cairn-testnet"), ["scenario", "lost", "--keep"], { env: environment });
    return net;
  }

  /** Lotteries that tests opened. */
  lotteries = 0;

  constructor(data, name = "demo") {
    this.data = data;
    this.name = name;
    this.folder = join(data, name);
  }

  plan() {
    const file = join(this.folder, "cluster.json");
    return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { nodes: [] };
  }

  /** Their addresses for clients. */
  nodes() {
    return this.plan().nodes.map((node) => `http://${node.grpc}`);
  }

  get chain() {
    return this.plan().chain_id;
  }

  /** What a `cairn` command answers. */
  async cairn(...words) {
    return JSON.parse(await this.lines(...words));
  }

  /** The same as text, where each line is an answer. */
  async lines(...words) {
    const asked = [...words, "--node", this.nodes().join(","), "--chain-id", this.chain, "--output", "json"];
    const { stdout } = await run(join(programs, "cairn"), asked, { maxBuffer: 1 << 26 });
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
    const all = { with_dice: false, max_rows: 10_000, ...rules };
    if (tiers) text = text.replace(/^\[\[tier\]\][^[]*/m, () => tiers);
    for (const [name, value] of Object.entries(all)) {
      const [line, known] = [`${name} = ${JSON.stringify(value)}`, new RegExp(`^${name} = .*$`, "m")];
      text = known.test(text) ? text.replace(known, () => line) : `${line}\n${text}`;
    }
    if (all.closed) text = text.replace(/^(beacon|beacon_margin_ms) = .*$/gm, "");
    const file = this.write(`rules-${++this.lotteries}.toml`, text);
    const offices = ["--organiser-key", key("organiser"), "--notary-key", key("author-1")];
    const { lottery_id: id } = await this.cairn("lottery", "open", "--rules", file, ...offices);
    if (through === "open") return id;
    const registrar = ["--registrar-key", key("registrar")];
    const list = ["--csv", join(this.folder, "lottery/applicants.csv"), "--identity-column", "id_number"];
    const tags = ["--registrar-tag-key", key("registrar-tag"), "--notary-tag-key", key("notary-tag")];
    const receipts = join(this.data, `receipts-${this.lotteries}.csv`);
    await this.cairn("lottery", "register", id, ...list, ...registrar, ...tags, "--receipts", receipts);
    await this.cairn("lottery", "freeze", id, ...registrar, "--notary-key", key("author-1"));
    if (through === "freeze") return id;
    await this.contribute(id);
    if (through === "contribute") return id;
    await this.cairn("lottery", "publish", id, "--institute-key", key("author-4"));
    return id;
  }

  /** All institutions contribute to the seed. */
  async contribute(id) {
    const key = (name) => join(this.folder, "keys", `${name}.key`);
    for (const n of [1, 2, 3, 4])
      await this.cairn("lottery", "contribute", id, "--seed-key", key(`seed-${n}`), "--author-key", key(`author-${n}`));
  }

  /** A file that a test makes. */
  write(name, content) {
    const file = join(this.data, name);
    writeFileSync(file, content);
    return file;
  }

  async stop() {
    this.demo?.kill("SIGINT");
    const environment = { ...process.env, CAIRN_TESTNET_DATA: this.data };
    await run(join(programs, "cairn-testnet"), ["down", this.name], { env: environment }).catch(() => undefined);
    rmSync(this.data, { recursive: true, force: true });
  }
}
