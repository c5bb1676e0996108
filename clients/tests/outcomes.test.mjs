// The three outcomes of a write in the JavaScript package, and repetitions with an idempotency key.
import assert from "node:assert/strict";
import { before, test } from "../../web/tests/time-limit.mjs";
import { cairn, PackageTestnet } from "./package.mjs";
import { between } from "./servers.mjs";

const { hashDocument, Key } = cairn;
const PUBLIC = { public: true };

let net;
let ledger;

const connect = (nodes, options = {}) => cairn.connect(nodes, net.chain, options);
const decide = (kind, fields) => ledger.record(kind, fields, net.key("author-1"), { approvers: [2, 3, 4].map((member) => net.key(`author-${member}`)) });
const failureOf = (call) => call.then(assert.fail, (error) => error);

async function newAuthor(name) {
  const key = Key.create();
  await decide("author-register", { public_key: key.publicKey, name, role: "registrar" });
  return key;
}

/** A node that records entries, and loses the responses. */
const losing = (t, onLoss = () => undefined) =>
  between(t, net.nodes()[0], (response, path) => {
    if (!path.includes("wait_for")) return response;
    onLoss();
    return undefined;
  });

before(async () => {
  net = new PackageTestnet();
  await net.manage("up");
  await net.settled();
  ledger = await connect(net.nodes());
});

test("of several equal increments, exactly one succeeds", async () => {
  const key = await newAuthor("Counting Office");
  const results = await Promise.allSettled([1, 2, 3, 4].map(() => ledger.put("counter", "1", key, { ...PUBLIC, ifVersion: 0 })));
  const conflicts = results.filter(({ status }) => status === "rejected").map(({ reason }) => [reason.reason, reason.isOutcomeUnknown]);
  assert.deepEqual(conflicts, Array(3).fill(["VERSION_CONFLICT", false]));
});

test("a lost response gives an unknown outcome, which a repetition settles after the name has changed", async (t) => {
  const key = await newAuthor("Sales Office");
  const sell = (session, value = "4") => session.put("stock", value, key, { ...PUBLIC, ifVersion: 0, idempotencyKey: "order 1" });
  let onLoss;
  const isLost = new Promise((resolve) => {
    onLoss = resolve;
  });
  const unknown = await failureOf(sell(await connect([await losing(t, onLoss)], { timeoutMs: 5_000 })));
  await isLost;
  assert.deepEqual([unknown.name, unknown.isOutcomeUnknown, unknown.entryIds.length], ["Unknown", true, 1]);

  await ledger.put("stock", "3", key, { ...PUBLIC, ifVersion: 1 });
  const { entry_id, version, is_new, is_replaced } = await sell(ledger);
  assert.deepEqual([entry_id, version, is_new, is_replaced], [unknown.entryIds[0], 1, false, true]);
  await assert.rejects(sell(ledger, "5"), { reason: "IDEMPOTENCY_KEY_USED", isOutcomeUnknown: false });
  assert.equal((await ledger.get(key.publicKey, "stock")).version, 2);
});

test("a close leaves a sent write unknown, and fails a later write", async (t) => {
  const key = await newAuthor("Closing Office");
  const controller = new AbortController();
  const session = await connect([await losing(t, () => controller.abort())], { timeoutMs: Number.POSITIVE_INFINITY, signal: controller.signal });
  const unknown = await failureOf(session.put("sent", "valid", key, PUBLIC));
  const [recorded] = (await ledger.get(key.publicKey, "sent")).versions;
  assert.deepEqual([unknown.isOutcomeUnknown, unknown.entryIds], [true, [recorded.entry_id]]);
  await assert.rejects(session.put("late", "valid", key, PUBLIC), { cause: "SESSION_CLOSED", isOutcomeUnknown: false });
});

test("a repetition with a new signing key records nothing", async () => {
  const [first, next] = [await newAuthor("Rotating Office"), Key.create()];
  const put = (key) => ledger.put("licence", "valid", key, { ...PUBLIC, idempotencyKey: "case 1" });
  const record = (key, document) => ledger.record("evidence", { hash: hashDocument(document) }, key, { idempotencyKey: document });
  const [written, recorded] = [await put(first), await record(first, "a permit")];
  await ledger.put("licence", "revoked", first, PUBLIC);
  await decide("author-rekey", { author: first.publicKey, public_key: next.publicKey });

  for (const key of [next, first]) assert.deepEqual(await put(key), { ...written, is_new: false, is_replaced: true });
  assert.equal((await ledger.get(first.publicKey, "licence")).text, "revoked");
  await assert.rejects(record(next, "a permit"), { isOutcomeUnknown: true, entryIds: [recorded.entry_id] });
  assert.equal((await record(next, "another permit")).is_new, true);
});
