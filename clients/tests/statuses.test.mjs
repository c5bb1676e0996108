// All clients agree on which errors are refusals, and which leave the outcome unknown. It needs no node.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http2";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { test } from "../../web/tests/time-limit.mjs";
import { serve } from "./servers.mjs";
import { cairn } from "./package.mjs";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const CHAIN_ID = "1".repeat(64);
/** gRPC's codes, by their numbers. */
const CODES = `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED
  FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED`.split(/\s+/);

/** The reasons of each code. "+" adds a retry delay, and "-" is an error without details. */
const statuses = (table) =>
  Object.entries(table).flatMap(([code, reasons]) =>
    reasons.split(/\s+/).map((word) => ({ code, reason: word.replace(/[+-]/, ""), hasDelay: word.endsWith("+") })),
  );
const UNKNOWN = statuses({
  UNAVAILABLE: `NO_CERTIFIED_VIEW+ STATE_UNREADABLE READ_NOT_RECORDED VALUE_WITHHELD+ SIZE_NOT_REACHED INDEX_NOT_READY NODE_STOPPING+
    NODE_BEHIND+ NODE_REMOVED OLD_ANSWER+ STREAM_IDLE MESSAGE_NOT_STORED ERASURE_PENDING REBUILD_PENDING NOT_COMPACTED
    INITIALIZE_REJECTED READ_NOT_CONFIRMED+ OUTCOME_UNKNOWN+`,
  INTERNAL: "STATE_UNREADABLE NOT_COMPACTED REQUEST_REJECTED -",
  RESOURCE_EXHAUSTED: "OVERLOADED+ OVERLOADED INBOX_FULL+ -",
  DEADLINE_EXCEEDED: "DEADLINE_EXCEEDED REQUEST_TOO_SLOW",
  CANCELLED: "DEADLINE_EXCEEDED",
  UNKNOWN: "REQUEST_REJECTED",
  ABORTED: "-",
  DATA_LOSS: "-",
});
const REFUSED = statuses({
  INVALID_ARGUMENT: "FIELD_INVALID PAGE_TOKEN_INVALID MUST_BE_PUBLIC",
  NOT_FOUND: "ENTRY_NOT_FOUND BLOCK_NOT_FOUND LOTTERY_NOT_FOUND SERIAL_NOT_FOUND TIER_NOT_FOUND ATTEMPT_NOT_FOUND",
  FAILED_PRECONDITION: "DRAFT_OUTDATED DRAFT_WITHDRAWN BODY_WITHHELD NOT_DRAWN MESSAGE_REPLACED NOT_TRANSFERRED NOT_RESUMED INITIALIZE_REJECTED MEMBERS_ONLY",
  // Final only because these tests specify no other node.
  UNAVAILABLE: "MEMBERS_ONLY",
  PERMISSION_DENIED: "METHOD_RESTRICTED TLS_REQUIRED",
  RESOURCE_EXHAUSTED: "INBOX_FULL REQUEST_REJECTED",
  OUT_OF_RANGE: "REQUEST_REJECTED CHANGES_NOT_KEPT",
  UNIMPLEMENTED: "METHOD_UNKNOWN",
  ALREADY_EXISTS: "-",
  UNAUTHENTICATED: "-",
});
const ALL = [...UNKNOWN, ...REFUSED];
const MESSAGE = "the text of the node";

/** A field of protobuf with less than 128 bytes. */
const field = (number, text) => String.fromCharCode(8 * number + 2, text.length) + text;

function grpcHeaders({ code, reason, hasDelay }) {
  const detail = (name, value) => field(3, field(1, `type.googleapis.com/google.rpc.${name}`) + field(2, value));
  const delay = hasDelay ? detail("RetryInfo", field(1, "\x08\x01")) : "";
  const details = delay + detail("ErrorInfo", field(1, reason) + field(2, "cairn"));
  return {
    "content-type": "application/grpc",
    "grpc-status": CODES.indexOf(code),
    "grpc-message": encodeURIComponent(MESSAGE),
    ...(reason && { "grpc-status-details-bin": btoa(details).replaceAll("=", "") }),
  };
}

/** A node that answers each call with the error that `next` returns. */
async function grpcNode(t, next) {
  const server = createServer().on("stream", (stream) => {
    stream.on("error", () => undefined).resume();
    stream.on("end", () => stream.closed || stream.respond(grpcHeaders(next()), { endStream: true }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Like `grpcNode`, for the HTTP API. */
function httpNode(t, next) {
  return serve(t, (_, answer) => {
    const { code, reason, hasDelay } = next();
    answer.writeHead(400, hasDelay ? { "retry-after": 1 } : {}).end(JSON.stringify({ code, reason, message: MESSAGE }));
  });
}

const run = promisify(execFile);
const PYTHON = `
import cairn, json, sys
try:
    cairn.connect(sys.argv[1], "${CHAIN_ID}", timeout=int(sys.argv[2]))
except Exception as error:
    print(json.dumps({"retryable": isinstance(error, cairn.Unknown), "cause": error.cause, "message": str(error)}))
`;

/** `ask` returns the error of a call. */
const CLIENTS = {
  "the command": {
    node: grpcNode,
    async ask(nodes, seconds) {
      const words = ["checkpoint", "show", "--node", nodes, "--chain-id", CHAIN_ID, "--timeout", seconds, "-o", "json"];
      const { stderr } = await run(join(process.env.CAIRN_PROGRAMS, "cairn"), words).catch((error) => error);
      return JSON.parse(stderr.trim().split("\n").at(-1)).error;
    },
  },
  Python: {
    node: grpcNode,
    ask: async (nodes, seconds) => JSON.parse((await run("python3", ["-c", PYTHON, nodes, seconds])).stdout),
  },
  JavaScript: {
    node: httpNode,
    ask: (nodes, seconds) => cairn.connect(nodes, CHAIN_ID, { timeoutMs: 1_000 * seconds }).catch((error) => error),
  },
};

/** Fails with all statuses for which `isUnknown` contradicts the tables. */
async function compare(isUnknown) {
  const wrong = [];
  for (const status of ALL) {
    if ((await isUnknown(status)) !== UNKNOWN.includes(status)) wrong.push(Object.values(status).join(" "));
  }
  assert.deepEqual(wrong, []);
}

test("the tables have every code, and every reason of the API", () => {
  const files = ["node/reads/src/errors.rs", "ledger/src/engine/outdated.rs"];
  const source = files.map((file) => readFileSync(join(ROOT, file), "utf8")).join("");
  const reasons = [...source.matchAll(/pub const \w+: &str =\s+"([A-Z\d_]+)"/g)].map(([, reason]) => reason);
  assert.deepEqual(new Set(ALL.map(({ reason }) => reason)), new Set(["", ...reasons]));
  assert.deepEqual(new Set(ALL.map(({ code }) => code)), new Set(CODES.slice(1)));
});

for (const [name, { node, ask }] of Object.entries(CLIENTS)) {
  test(`${name} asks again exactly if the outcome is unknown`, async (t) => {
    const queue = [];
    // A refusal ends the second attempt, so that no case waits for a timeout.
    const address = await node(t, () => queue.pop() ?? { code: "PERMISSION_DENIED", reason: "ASKED_AGAIN" });
    await compare(async (status) => {
      queue.push(status);
      const { retryable, cause, message } = await ask(address, 120);
      // The question is for the genesis, whose absence proves nothing about what the caller wants to know.
      if (status.code === "NOT_FOUND") {
        assert.deepEqual([retryable, cause], [true, "WRONG_ANSWER"], message);
        return false;
      }
      assert.ok(!retryable && message.includes(MESSAGE), message);
      return cause === "ASKED_AGAIN";
    });
  });

  test(`${name} tries each damaged node, and reports an unknown outcome with their messages`, async (t) => {
    const damaged = () => node(t, () => ({ code: "INTERNAL", reason: "STATE_UNREADABLE" }));
    const nodes = [await damaged(), await damaged()];
    // A busy machine needs more time to reach both.
    for (let seconds = 1; ; seconds *= 4) {
      const { retryable, cause, message } = await ask(nodes.join(), seconds);
      assert.ok(retryable, message);
      if (nodes.every((address) => message.includes(`${address}: ${MESSAGE}`))) return assert.equal(cause, "STATE_UNREADABLE");
      assert.ok(seconds < 60, message);
    }
  });
}

test("the page takes a node for busy exactly if the outcome is unknown", async (t) => {
  const { build } = createRequire(join(ROOT, "web/package.json"))("esbuild");
  const contents = 'export * from "./page/grpc.ts"; export { initSync } from "./generated/cairn.js";';
  const built = await build({ stdin: { contents, resolveDir: join(ROOT, "web") }, bundle: true, format: "esm", write: false });
  const page = await import(`data:text/javascript,${encodeURIComponent(built.outputFiles[0].text)}`);
  page.initSync({ module: readFileSync(join(ROOT, "web/generated/cairn_bg.wasm")) });
  const queue = [];
  const address = await serve(t, (_, answer) => answer.writeHead(200, grpcHeaders(queue.pop())).end());
  await compare(async (status) => {
    queue.push(status);
    const error = await page.call(address, "LedgerService/GetGenesis", new Uint8Array()).catch((error) => error);
    assert.deepEqual([error.message, error instanceof page.MembersOnly], [MESSAGE, status.reason === "MEMBERS_ONLY"]);
    return error.why === "busy" && !(error instanceof page.MembersOnly);
  });
});
