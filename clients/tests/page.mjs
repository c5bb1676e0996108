// The package in a web page. `world` has the testnet and a connection to it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "../../web/tests/time-limit.mjs";
import { fileURLToPath } from "node:url";
import { serve } from "./servers.mjs";
import { cairn, NODE_MODULES } from "./package.mjs";

const BUNDLE = join(NODE_MODULES, "cairn-ledger/clients/javascript/dist/index.js");
const PLAYWRIGHT = fileURLToPath(new URL("../../web/node_modules/playwright-core/index.mjs", import.meta.url));

function chromium() {
  const find =
    "command -v chromium-headless-shell || command -v chromium || command -v chromium-browser || command -v google-chrome || true";
  return process.env.CAIRN_CHROMIUM || execFileSync("sh", ["-c", find], { encoding: "utf8" }).trim();
}

export function page(world) {
  const executablePath = chromium();
  const skip =
    (!executablePath && "Chromium is missing: apt-get install chromium, or name one with CAIRN_CHROMIUM") ||
    (Number.parseInt(process.versions.node, 10) < 20 && "Playwright needs Node.js 20") ||
    (!existsSync(PLAYWRIGHT) && "playwright-core is missing: run npm ci in the folder web");

  test("a web page records a document and verifies its receipt, also in an older Chromium", { skip }, async (t) => {
    const playwright = await import(PLAYWRIGHT);
    const browser = await playwright.chromium.launch({ executablePath, args: ["--no-sandbox"] });
    t.after(() => browser.close());
    const site = await serve(t, (asked, answer) => {
      const isBundle = asked.url === "/cairn.js";
      answer.setHeader("content-type", isBundle ? "text/javascript" : "text/html");
      answer.end(isBundle ? readFileSync(BUNDLE) : "<!doctype html><title>Portal</title>");
    });
    const tab = await browser.newPage();
    await tab.goto(site);
    // As in Chromium 97.
    await tab.evaluate(() => {
      AbortSignal.timeout = undefined;
      WebAssembly.Module = new Proxy(WebAssembly.Module, {
        construct() {
          throw new RangeError("WebAssembly.Compile is disallowed on the main thread");
        },
      });
    });
    const { net } = world;
    const given = { nodes: net.nodes(), chainId: net.chain, key: net.key("author-1").text };
    const { hash, file, facts } = await tab.evaluate(async ({ nodes, chainId, key }) => {
      const { connect, hashDocument, Key, verify } = await import("/cairn.js");
      const hash = hashDocument(new TextEncoder().encode("a page's permit").buffer);
      const ledger = await connect(nodes, chainId);
      const { entry_id } = await ledger.record("evidence", { hash }, Key.parse(key));
      const { file } = await ledger.receipt(entry_id);
      return { hash, file, facts: verify(file, chainId).facts };
    }, given);
    assert.equal(hash, cairn.hashDocument("a page's permit"));
    assert.equal(facts.envelope.subject, hash);
    assert.deepEqual(cairn.verify(file, net.chain).facts, facts);
  });
}
