// The package as programs import it, and a testnet for its tests.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

export const NODE_MODULES = process.env.CAIRN_NODE_MODULES;
const { resolve } = createRequire(join(NODE_MODULES, "tests.js"));

export const cairn = await import(pathToFileURL(resolve("cairn-ledger")));

// The testnet's clock does not reach Date by itself.
if (process.env.CAIRN_TESTNET_CLOCK) {
  const { now } = Date;
  const ahead = () => new BigInt64Array(Uint8Array.from(readFileSync(process.env.CAIRN_TESTNET_CLOCK)).buffer)[0];
  Date.now = () => now() + 1_000 * Number(ahead());
}

/** For a loop that ends by `break` or `return`. Only what hangs takes two minutes. */
async function* attempts(what) {
  for (const end = performance.now() + 120_000; performance.now() < end; await sleep(20)) yield;
  throw new Error(`gave up after 120 s: ${what}`);
}

/** Like fetch, but asks again while the node is OVERLOADED, as on a busy machine. */
export async function request(url, options) {
  for await (const _ of attempts(url)) {
    const answer = await fetch(url, options);
    if (answer.status !== 429) return answer;
    await answer.arrayBuffer();
  }
}

/** The height from which a node answers, or -1. */
async function certifiedHeight(node) {
  const answer = await request(`${node}/api/v1/checkpoint`);
  const { checkpoint } = await answer.json();
  return answer.ok ? checkpoint.header.height : -1;
}

/** Runs until this process ends, also if it is interrupted. */
export class Testnet {
  data = mkdtempSync(join(tmpdir(), "cairn-javascript-"));

  constructor() {
    process.once("exit", () => {
      this.#cluster("down");
      if (process.env.CAIRN_TEST_KEEP !== "1") rmSync(this.data, { recursive: true, force: true });
    });
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
    this.#cluster("up");
    const { nodes, chain_id } = JSON.parse(readFileSync(join(this.data, "local/cluster.json"), "utf8"));
    this.nodes = nodes.map((node) => `http://${node.grpc}`);
    this.chainId = chain_id;
  }

  #cluster(command) {
    const program = join(process.env.CAIRN_PROGRAMS, "cairn-testnet");
    execFileSync(program, ["--data", this.data, command], { encoding: "utf8", stdio: "pipe" });
  }

  /** A key that the ledger knows, such as "author-1". */
  key(name) {
    return cairn.Key.parse(readFileSync(join(this.data, "local/keys", `${name}.key`)));
  }

  /** Waits until every node has certified what one of them has. */
  async settle() {
    let newest;
    for await (const _ of attempts("the same height at all nodes")) {
      const heights = await Promise.all(this.nodes.map(certifiedHeight));
      newest ??= Math.max(0, ...heights);
      if (Math.min(...heights) >= newest) return;
    }
  }

  /** Connects to all nodes, or to those that are named. Its writes return when all nodes have them. */
  async connect(nodes = this.nodes, options = {}) {
    const ledger = await cairn.connect(nodes, this.chainId, options);
    for (const name of ["record", "submit"]) {
      const write = ledger[name].bind(ledger);
      ledger[name] = (...given) => write(...given).finally(() => this.settle());
    }
    return ledger;
  }

  /** For a test of a later call's timeout. A busy machine may need longer to connect. */
  async connectWithTimeout(nodes, timeoutMs) {
    for await (const _ of attempts("a connection")) {
      try {
        return await this.connect(nodes, { timeoutMs });
      } catch (error) {
        if (!(error instanceof cairn.Unknown)) throw error;
      }
    }
  }
}
