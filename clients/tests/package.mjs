// The package as programs import it, and how its tests reach a testnet.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Testnet } from "../../web/tests/testnet.mjs";
import { MINUTE, until } from "../../web/tests/wait.mjs";

export const NODE_MODULES = process.env.CAIRN_NODE_MODULES;
const { resolve } = createRequire(join(NODE_MODULES, "tests.js"));

export const cairn = await import(pathToFileURL(resolve("cairn-ledger")));

// The testnet's clock does not reach Date by itself.
if (process.env.CAIRN_TESTNET_CLOCK) {
  const { now } = Date;
  const ahead = () => new BigInt64Array(Uint8Array.from(readFileSync(process.env.CAIRN_TESTNET_CLOCK)).buffer)[0];
  Date.now = () => now() + 1_000 * Number(ahead());
}

/** Only what hangs takes so long. */
const PATIENCE_MS = 2 * MINUTE;

/** Like fetch, but asks again while the node is OVERLOADED, as on a busy machine. */
export function request(url, options) {
  const ask = async () => {
    const answer = await fetch(url, options);
    if (answer.status !== 429) return answer;
    await answer.arrayBuffer();
  };
  return until(`${url} is not overloaded`, ask, PATIENCE_MS);
}

/** A testnet that is asked through the package. It runs until this process ends, also if that is interrupted. */
export class PackageTestnet extends Testnet {
  constructor() {
    super();
    process.once("exit", () => this.destroy());
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
  }

  /** A key that the ledger knows, such as "author-1". */
  key(name) {
    return cairn.Key.parse(readFileSync(join(this.folder, "keys", `${name}.key`)));
  }

  /** Connects to all nodes, or to those that are named. Its writes return when all nodes have them. */
  async connect(nodes = this.nodes(), options = {}) {
    const ledger = await cairn.connect(nodes, this.chain, options);
    for (const name of ["record", "submit"]) {
      const write = ledger[name].bind(ledger);
      ledger[name] = (...given) => write(...given).finally(() => this.settled());
    }
    return ledger;
  }

  /** For a test of a later call's timeout. A busy machine may need longer to connect. */
  connectWithTimeout(nodes, timeoutMs) {
    const retry = (error) => {
      if (!(error instanceof cairn.Unknown)) throw error;
    };
    return until("the package connects", () => this.connect(nodes, { timeoutMs }).catch(retry), PATIENCE_MS);
  }
}
