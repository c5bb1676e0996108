// The reads and sessions of the JavaScript package: consistency, replicas, silent connections and closing.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { before, test } from "../../web/tests/time-limit.mjs";
import { until } from "../../web/tests/wait.mjs";
import { cairn, PackageTestnet } from "./package.mjs";
import { behind, between, forgetful, serve } from "./servers.mjs";

const { hashDocument, Usage } = cairn;
const PUBLIC = { public: true };
const RECORDED = hashDocument("a recorded document");
const ABSENT = hashDocument("an absent document");
const CLOSED = { name: "CairnError", cause: "SESSION_CLOSED", retryable: false };
const DONE = { done: true, value: undefined };

let net;
let key;
let office;

const connect = (nodes = net.nodes(), options = {}) => cairn.connect(nodes, net.chain, options);
const texts = ({ values }) => values.map(({ text }) => text);

/** Reads up to the next "current", and leaves the watch open. Returns the changes before it. */
async function catchUp(watch) {
  const changes = [];
  for (;;) {
    const { value } = await watch.next();
    if (value.event === "current") return changes;
    changes.push(value);
  }
}

/** A node that stops responding after `hang`. That function resolves when a request is waiting. */
async function hanging(t) {
  let onRequest;
  const url = await between(t, net.nodes()[0], (answer) => {
    if (!onRequest) return answer;
    onRequest();
    return new Promise(() => undefined);
  });
  const hang = () =>
    new Promise((resolve) => {
      onRequest = resolve;
    });
  return { url, hang };
}

before(async () => {
  net = new PackageTestnet();
  await net.manage("up", "--replicas", "1");
  key = net.key("author-1");
  office = key.publicKey;
  const ledger = await net.connect();
  await ledger.put("licence/1", "valid", key, PUBLIC);
  await ledger.record("evidence", { hash: RECORDED }, key);
});

test("a session at another node sees each write at once", async () => {
  const writer = await connect(net.nodes().slice(0, 1));
  const readers = await Promise.all(net.nodes().slice(1).map((node) => connect([node])));
  const author = net.key("author-2");
  for (let count = 1; count <= 10; count++) {
    await writer.put("counter", String(count), author, PUBLIC);
    const read = (reader) => Promise.all([reader.get(author.publicKey, "counter"), reader.listValues(author.publicKey)]);
    for (const [value, listing] of await Promise.all(readers.map(read))) {
      assert.deepEqual([value.text, ...texts(listing)], [String(count), String(count)]);
    }
  }
});

test("with only replicas, a read that needs a member fails finally", async () => {
  const replica = net.address(101, "grpc");
  const final = { name: "CairnError", cause: "MEMBERS_ONLY", retryable: false, message: /replicas do not serve registers/ };
  const endless = { timeoutMs: Number.POSITIVE_INFINITY };
  for (const ledger of [await connect([replica], endless), await connect([], { ...endless, replicas: [replica] })]) {
    await assert.rejects(ledger.get(office, "licence/1"), final);
    await assert.rejects(ledger.history(office, "licence/1"), final);
    await assert.rejects(ledger.listValues(office), final);
    await assert.rejects(ledger.watch(office).next(), final);
    await assert.rejects(ledger.document(ABSENT), final);
    assert.equal((await ledger.document(RECORDED)).value.author, office);
  }
  assert.equal((await (await connect([replica], { local: true })).document(ABSENT)).value, null);
});

test("beside a replica, a member serves registers and the absence of a document", async () => {
  const mixed = () => connect([net.address(101, "grpc"), net.nodes()[0]]);
  assert.equal((await (await mixed()).get(office, "licence/1")).text, "valid");
  assert.deepEqual(texts(await (await mixed()).listValues(office)), ["valid"]);
  assert.equal((await (await mixed()).document(ABSENT)).value, null);
});

test("a session covers the write of another session, and is not spoiled by a leaf that does not exist", async (t) => {
  const author = net.key("organiser");
  const { leaf_index } = await (await connect()).put("covered", "valid", author, PUBLIC);
  const reader = await connect(net.nodes().slice(-1), { local: true });
  await reader.cover(leaf_index);
  const fetched = t.mock.method(globalThis, "fetch");
  assert.equal((await reader.get(author.publicKey, "covered")).text, "valid");
  assert.ok(fetched.mock.calls.some(({ arguments: [url] }) => url.includes(`min_tree_size=${leaf_index + 1}`)));

  const hasty = await net.connectWithTimeout(net.nodes(), 3_000);
  await assert.rejects(hasty.cover(leaf_index + 1_000), { name: "Unknown", cause: "SIZE_NOT_REACHED" });
  assert.ok((await hasty.size()) <= leaf_index + 1_000);
});

test("one node proves that a listing and a watch are complete, without the log", async (t) => {
  const alone = await connect(net.nodes().slice(0, 1));
  const fetched = t.mock.method(globalThis, "fetch");
  for (const options of [{}, { trustOneIndex: true }]) {
    const listing = await alone.listValues(office, options);
    assert.deepEqual([texts(listing), listing.rests_on, listing.proven_from_leaf], [["valid"], "log", 0]);
    const watch = alone.watch(office, options);
    assert.deepEqual((await catchUp(watch)).map(({ rests_on, proven_from_leaf }) => [rests_on, proven_from_leaf]), [["log", 0]]);
    await watch.return();
  }
  assert.ok(!fetched.mock.calls.some(({ arguments: [url] }) => /page_size|\/leaves$/.test(url)));
  await assert.rejects(alone.listValues(office, { trustOneIndex: "false" }), Usage);
  await assert.rejects(connect(net.nodes(), { local: "false" }), Usage);
});

test("a read, a write and a watch continue after the only node's connections were forgotten", async (t) => {
  const proxy = await forgetful(t, net.nodes()[0]);
  const ledger = await connect([proxy.url], { timeoutMs: 30_000 });
  const author = net.key("author-3");
  // More connections than a call has time to try.
  await Promise.all(Array.from({ length: 8 }, () => ledger.size()));
  assert.ok(proxy.forget() >= 8);
  assert.equal((await ledger.get(office, "licence/1")).text, "valid");

  const watch = ledger.watch(author.publicKey);
  await catchUp(watch);
  proxy.forget();
  const [, changes] = await Promise.all([
    ledger.put("forgotten", "valid", author, PUBLIC),
    until("the watch delivers the write", async () => (await watch.next()).value.versions[0]),
  ]);
  assert.equal(changes.text, "valid");
  ledger.close();
});

test("a waiting watch ends at a signal, at return and with its session, and the session goes on without it", async (t) => {
  const closings = {
    signal: ({ controller }) => controller.abort(),
    return: ({ watch }) => watch.return(),
    session: ({ ledger }) => ledger.close(),
  };
  const openings = {
    watch: (ledger, signal) => ledger.watch(office, { signal }),
    follow: (ledger, signal) => ledger.follow(0, 1_000, { signal }),
  };
  for (const open of Object.values(openings)) {
    for (const close of Object.values(closings)) {
      // Only the close can end this watch.
      const node = await hanging(t);
      const ledger = await connect([node.url], { timeoutMs: Number.POSITIVE_INFINITY });
      const controller = new AbortController();
      const watch = open(ledger, controller.signal);
      const isWaiting = node.hang();
      const next = watch.next();
      await isWaiting;
      await close({ controller, watch, ledger });
      assert.deepEqual([await next, await watch.next()], [DONE, DONE]);
    }
    const ledger = await connect();
    const controller = new AbortController();
    const watch = open(ledger, controller.signal);
    assert.equal((await watch.next()).done, false);
    controller.abort();
    assert.deepEqual(await watch.next(), DONE);
    assert.equal((await ledger.get(office, "licence/1")).text, "valid");
  }
});

test("many watches of a session all get a change, and closing some leaves the others running", async () => {
  const ledger = await connect();
  const author = net.key("registrar");
  const watches = Array.from({ length: 12 }, () => ledger.watch(author.publicKey));
  await Promise.all(watches.map(catchUp));
  const delivered = watches.map(async (watch) => {
    for await (const { versions } of watch) if (versions.length > 0) return versions[0].text;
  });
  await Promise.all(watches.slice(6).map((watch) => watch.return()));
  await ledger.put("shared", "valid", author, PUBLIC);
  assert.deepEqual(await Promise.all(delivered), [...Array(6).fill("valid"), ...Array(6).fill(undefined)]);
});

test("a close fails the calls that wait, and all later calls", async (t) => {
  const node = await hanging(t);
  const controller = new AbortController();
  const ledger = await connect([node.url], { timeoutMs: Number.POSITIVE_INFINITY, signal: controller.signal });
  const isWaiting = node.hang();
  const calls = () => [ledger.get(office, "licence/1"), ledger.listValues(office), ledger.receipt(0), ledger.entries().next()];
  const waiting = calls().map((call) => assert.rejects(call, CLOSED));
  await isWaiting;
  controller.abort();
  await Promise.all(waiting);
  await Promise.all(calls().map((call) => assert.rejects(call, CLOSED)));
  assert.throws(() => ledger.watch(office), CLOSED);
  await assert.rejects(connect(net.nodes(), { signal: controller.signal }), CLOSED);

  const later = new AbortController();
  const silent = await serve(t, () => later.abort());
  await assert.rejects(connect([silent], { timeoutMs: Number.POSITIVE_INFINITY, signal: later.signal }), CLOSED);
});

test("a process with many watches exits after one signal, without a warning", async () => {
  const program = `
    const { cairn } = await import("${new URL("package.mjs", import.meta.url)}");
    const stop = new AbortController();
    const ledger = await cairn.connect("${net.nodes()[0]}", "${net.chain}");
    const follow = async () => {
      for await (const _ of ledger.follow(await ledger.size(), Infinity, { signal: stop.signal }));
    };
    const followers = Array.from({ length: 12 }, follow);
    await ledger.listValues("${office}");
    stop.abort();
    await Promise.all(followers);
    console.log("stopped");`;
  const printed = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program]);
  assert.deepEqual(printed, { stdout: "stopped\n", stderr: "" });
});

test("a very large timeout means no limit", async () => {
  for (const timeoutMs of [2 ** 31, Number.MAX_SAFE_INTEGER, Number.POSITIVE_INFINITY]) {
    const ledger = await connect(net.nodes().slice(0, 1), { timeoutMs });
    await ledger.put("timeout", String(timeoutMs), net.key("author-4"), PUBLIC);
    assert.equal((await ledger.get(net.key("author-4").publicKey, "timeout")).text, String(timeoutMs));
  }
  await assert.rejects(connect(net.nodes(), { timeoutMs: Number.NaN }), Usage);
});

test("without a quorum, only local reads have a result", async () => {
  const [node] = net.nodes();
  const strict = await net.connectWithTimeout([node], 6_000);
  const local = await connect([node], { local: true });
  const relaxed = await connect([node], { maxAgeMs: 600_000 });
  await net.settled();
  for (const number of ["2", "3", "4"]) await net.manage("down", "--node", number);

  const reads = (ledger) => [
    ledger.get(office, "licence/1").then(({ text }) => text),
    ledger.history(office, "licence/1").then(({ text }) => text),
    ledger.listValues(office).then((listing) => texts(listing).join()),
    ledger.document(ABSENT).then(({ value }) => value),
  ];
  for (const ledger of [local, relaxed]) assert.deepEqual(await Promise.all(reads(ledger)), ["valid", "valid", "valid", null]);
  assert.equal((await strict.document(RECORDED)).value.author, office);
  assert.equal((await strict.code(ABSENT)).effectiveStatus, "never-issued");
  const watch = strict.watch(office);
  assert.equal((await catchUp(watch)).length, 1);
  await watch.return();
  await Promise.all(reads(strict).map((read) => assert.rejects(read, { name: "Unknown", cause: "READ_NOT_CONFIRMED" })));
  await net.manage("down");
});

test("across the change to edition 11, no node gets an unknown field, and no earlier response counts as linearizable", async (t) => {
  const old = new PackageTestnet();
  await old.manage("up", "--nodes", "1", "--rules", "10");
  const author = old.key("author-1");
  const ledger = await old.connect();
  await ledger.put("licence/1", "valid", author, PUBLIC);
  const reads = (session) => [session.get(author.publicKey, "licence/1"), session.listValues(author.publicKey), session.document(ABSENT)];
  const fetched = t.mock.method(globalThis, "fetch");
  const localReads = () => fetched.mock.calls.filter(({ arguments: [url, options] }) => /[?&"]local"?[=:]true/.test(`${url}${options?.body}`));
  const local = await old.connect(old.nodes(), { local: true });
  await Promise.all(reads(local));
  assert.equal(localReads().length, 0);
  // One institution has no second index to wait for.
  assert.equal((await ledger.listValues(author.publicKey)).rests_on, "one-index");

  const frozen = await behind(t, old.nodes()[0]);
  const stale = await old.connectWithTimeout([frozen], 5_000);
  await Promise.all(reads(stale));
  let blocks = 0;
  const addBlock = async () => (await ledger.record("evidence", { hash: hashDocument(`block ${blocks++}`) }, author)).height;
  const height = (await addBlock()) + 5;
  await ledger.record("rules-change", { rules_version: 11, from_height: height }, author);
  await until("edition 11 has begun", async () => (await addBlock()) >= height);

  // The frozen node has no response to this read yet, so the session sees edition 11.
  await stale.get(author.publicKey, "licence/2");
  await Promise.all(reads(stale).map((read) => assert.rejects(read, { name: "Unknown", cause: "OLD_ANSWER" })));
  await Promise.all(reads(local));
  await local.get(author.publicKey, "licence/1");
  assert.ok(localReads().length > 0);

  // The earlier part still rests on the index, and the result says so.
  await ledger.put("licence/1", "revoked", author, PUBLIC);
  const { leaf_index } = await ledger.put("licence/3", "valid", author, PUBLIC);
  const listing = await ledger.listValues(author.publicKey);
  assert.deepEqual([texts(listing), listing.rests_on], [["revoked", "valid"], "one-index"]);
  assert.ok(listing.proven_from_leaf > 0 && listing.proven_from_leaf < leaf_index);
  const watch = ledger.watch(author.publicKey);
  assert.deepEqual((await catchUp(watch)).map(({ versions }) => versions[0].text), ["valid", "revoked", "valid"]);
  await watch.return();
  await old.manage("down");
});
