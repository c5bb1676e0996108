// The JavaScript package against real nodes.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "../../web/tests/time-limit.mjs";
import { dishonest } from "./dishonest.mjs";
import { failover } from "./failover.mjs";
import { page } from "./page.mjs";
import { registers } from "./registers.mjs";
import { behind, serve } from "./servers.mjs";
import { cairn, PackageTestnet, request } from "./package.mjs";
import { types } from "./types.mjs";
import { versions } from "./versions.mjs";

const { CairnError, InvalidProof, Key, NotFound, Refused, SignedEntry, Unknown, Usage, hashDocument, verify } = cairn;
const { Gate, makePass } = cairn;
const NOTHING = "00".repeat(32);
/** So many of the largest values do not fit into one answer. */
const LARGE_VERSIONS = 18;

/** What tests share: the testnet, and a connection to it. */
const world = {};

before(async () => {
  world.net = new PackageTestnet();
  await world.net.manage("up");
  await world.net.settled();
  world.ledger = await world.net.connect();
});

test("a document is recorded once and proven", async () => {
  const { net } = world;
  // Without the harness's wait: a connection reads its own writes.
  const ledger = await cairn.connect(net.nodes(), net.chain);
  const [hash, key] = [hashDocument("a permit"), net.key("author-1")];
  assert.equal((await ledger.document(hash)).value, null);
  const calls = [1, 2, 3].map(() => ledger.record("evidence", { hash, title: "Permit" }, key));
  const [entry, ...same] = await Promise.all(calls);
  assert.equal(entry.state, "certified");
  for (const status of same) assert.equal(status.entry_id, entry.entry_id);
  assert.deepEqual({ ...(await ledger.status(entry.entry_id)), is_new: entry.is_new }, entry);

  const receipt = await ledger.receipt(entry.entry_id.toUpperCase());
  assert.equal(receipt.facts.envelope.subject, hash);
  assert.equal(receipt.facts.body.title, "Permit");
  assert.equal((await ledger.receipt(entry.leaf_index)).facts.entry_id, entry.entry_id);
  const { value } = await ledger.document(hash);
  assert.deepEqual([value.author, value.leaf_index], [key.publicKey, entry.leaf_index]);
});

test("a proof file is verified without a node, and refused if it was altered or is of another ledger", async () => {
  const { ledger, net } = world;
  const { entry_id } = await ledger.record("evidence", { hash: hashDocument("a file") }, net.key("author-1"));
  const { file, facts } = await ledger.receipt(entry_id);
  for (const content of [file, Buffer.from(file), new TextEncoder().encode(file).buffer]) {
    assert.deepEqual(verify(content, net.chain).facts, facts);
  }
  const lines = file.split("\n");
  const middle = lines.length >> 1;
  lines[middle] = lines[middle].replace(/^./, (letter) => (letter === "A" ? "B" : "A"));
  assert.throws(() => verify(lines.join("\n"), net.chain), InvalidProof);
  assert.throws(() => verify(file, NOTHING), { name: "InvalidProof", message: /you pinned 0000/ });
  // Whoever expects the row of a person must not get a proof of something else.
  assert.throws(() => verify(file, net.chain, { salt: "", identity: "somebody" }), Usage);
});

test("the status of a health code is proven, or that it was never issued", async () => {
  const { ledger, net } = world;
  const [issued, other] = [hashDocument("a code"), hashDocument("another code")];
  const fields = { region: "lakeside", codes: issued, valid_until_ms: Date.now() + 86_400_000 };
  await ledger.record("code-issue", fields, net.key("authority"));
  assert.equal((await ledger.code(issued)).effectiveStatus, "green");
  assert.equal((await ledger.code(other)).value, null);
});

test("a name gets one version for each change, and a loser is told", async () => {
  const { net } = world;
  const [ledger, key, name] = [await cairn.connect(net.nodes(), net.chain), net.key("author-1"), "许可/17?a=b"];
  const put = (value, ifVersion) => ledger.put(name, value, key, { public: true, ifVersion });
  const absent = await ledger.get(key.publicKey, name);
  assert.deepEqual([absent.version, absent.state, absent.value], [0, "absent", null]);
  const written = [];
  for (const value of ["valid", "valid", "suspended", "valid"]) written.push(await put(value));
  assert.deepEqual(
    written.map(({ version, is_new }) => `${version} ${is_new}`),
    ["1 true", "1 false", "2 true", "3 true"],
  );
  await assert.rejects(put("suspended", 1), { reason: "VERSION_CONFLICT", message: /version 2 had the same value/ });
  await assert.rejects(put("valid", 0), { reason: "VERSION_CONFLICT", message: /equal/ });

  const racers = await Promise.allSettled([..."abc"].map((value) => put(value, 3)));
  assert.deepEqual(racers.map(({ reason }) => reason?.reason).sort(), ["VERSION_CONFLICT", "VERSION_CONFLICT", undefined]);
  const history = verify((await ledger.history(key.publicKey, name)).file, net.chain);
  assert.deepEqual(
    history.versions.map(({ text }) => text),
    ["valid", "suspended", "valid", "abc"[racers.findIndex(({ value }) => value)]],
  );
  await assert.rejects(ledger.get(NOTHING, name), NotFound);
});

test("a node that is behind does not swallow a value", async (t) => {
  const { net } = world;
  const [old, key, name] = [await behind(t, net.nodes()[0]), net.key("author-1"), "licence/behind"];
  // A restricted value is always compared first.
  const put = (ledger, value, ifVersion) => ledger.put(name, value, key, { public: false, ifVersion });
  const [ledger, alone] = [await cairn.connect(net.nodes(), net.chain), await cairn.connect([old], net.chain, { maxAgeMs: Number.POSITIVE_INFINITY, timeoutMs: 10_000 })];
  await put(ledger, "revoked");
  // The node has the version before its answer is frozen.
  await (await cairn.connect([net.nodes()[0]], net.chain)).put(name, "revoked", key, { public: false });
  await assert.rejects(put(alone, "revoked", 0), { reason: "VERSION_CONFLICT" });
  await put(ledger, "valid");
  const strict = await cairn.connect([old], net.chain);

  const { now } = Date;
  const later = t.mock.method(Date, "now", () => now() + 60_000);
  await assert.rejects(put(alone, "revoked"), Unknown);
  await assert.rejects(put(strict, "revoked", 0), Unknown);
  later.mock.restore();
  assert.equal((await put(ledger, "revoked")).version, 3);
});

test("an author lists its values, and does not publish a restricted one", async (t) => {
  const { net } = world;
  const [ledger, key] = [await cairn.connect(net.nodes(), net.chain), net.key("registrar")];
  const items = (values) => Object.entries(values).map(([name, value]) => ({ name, value }));
  await ledger.putMany(items({ "shop/1": "valid", "shop/2": "valid", other: "x" }), key, { public: true });
  await ledger.put("shop/1", "revoked", key, { public: true });
  await ledger.put("shop/3", "suspected", key, { public: false });
  const disclosing = ledger.putMany(items({ "shop/3": "suspected", "shop/4": "valid" }), key, { public: true });
  await assert.rejects(disclosing, { reason: "VALUE_RESTRICTED", names: ["shop/3"] });

  await net.settled();
  const shown = ({ values }) => values.map(({ name, version, text }) => `${name} ${version} ${text}`);
  const listing = await ledger.listValues(key.publicKey, { prefix: "shop/" });
  assert.deepEqual([shown(listing), listing.withheld, listing.rests_on], [["shop/1 2 revoked", "shop/2 1 valid"], 1, "log"]);
  const alone = await cairn.connect([net.nodes()[0]], net.chain);
  const own = await alone.listValues(key.publicKey, { prefix: "shop/3", ownKey: key });
  assert.deepEqual([shown(own), own.withheld, own.rests_on], [["shop/3 1 suspected"], 0, "log"]);
  assert.equal((await alone.history(key.publicKey, "shop/3", { ownKey: key })).text, "suspected");
  await assert.rejects(alone.get(key.publicKey, "shop/3", { ownKey: net.key("author-1") }), { reason: "SENDER_NOT_INVOLVED" });
  // A body is empty if it was erased after its proof was made, so the proof is fetched again.
  const { fetch } = globalThis;
  let empty = 0;
  const emptied = t.mock.method(globalThis, "fetch", async (url, options) => {
    const answer = await fetch(url, options);
    const own = url.endsWith("/values/own") ? await answer.clone().json() : undefined;
    return own?.bodies.length > 0 && empty++ % 2 === 0 ? Response.json({ ...own, bodies: [""] }) : answer;
  });
  assert.equal((await alone.get(key.publicKey, "shop/3", { ownKey: key })).state, "present");
  assert.deepEqual([(await alone.listValues(key.publicKey, { ownKey: key })).withheld, empty], [0, 4]);
  emptied.mock.restore();
  await assert.rejects(ledger.put("shop/3", "suspected.", key, { public: true }), { reason: "VALUE_RESTRICTED" });
  assert.equal((await ledger.put("shop/3", "valid", key, { public: true, ifVersion: 1 })).version, 2);
});

test("a new name that looks like an existing one has to be confirmed", async () => {
  const ledger = await cairn.connect(world.net.nodes(), world.net.chain);
  const key = world.net.key("author-1");
  const lookAlike = "AB\u202f17";
  await ledger.put("AB 17", "valid", key, { public: true });
  const values = ["AB 18", lookAlike].map((name) => ({ name, value: "revoked" }));
  await assert.rejects(ledger.putMany(values, key, { public: true }), { reason: "NAME_CONFUSABLE", names: [lookAlike], message: /allowConfusable/ });
  for (const { name } of values) assert.equal((await ledger.get(key.publicKey, name)).version, 0);
  assert.ok((await ledger.put(lookAlike, "valid", key, { public: true, allowConfusable: true })).is_new);
});

test("a history of several pages is complete", async () => {
  const [ledger, key] = [await cairn.connect(world.net.nodes(), world.net.chain), world.net.key("author-1")];
  for (let version = 1; version <= LARGE_VERSIONS; version++) {
    await ledger.put("large", new Uint8Array(65_536).fill(version), key, { public: true });
  }
  const first = await (await request(`${world.net.nodes()[0]}/api/v1/kv/${key.publicKey}/versions?name=large`)).json();
  assert.ok(first.next_from_version > 0);
  assert.equal((await ledger.history(key.publicKey, "large")).versions.length, LARGE_VERSIONS);
  // These values need several responses, too.
  const { values } = await ledger.getMany(key.publicKey, [...Array(LARGE_VERSIONS).fill("large"), "no large"]);
  assert.deepEqual(Array.from(values.values(), ({ version }) => version), [LARGE_VERSIONS, 0]);
});

test("a restricted value is recognised when it is put again, and never taken for absent", async () => {
  const [ledger, key] = [await cairn.connect(world.net.nodes(), world.net.chain), world.net.key("author-1")];
  const values = ["batch/1", "batch/2"].map((name) => ({ name, value: "passed" }));
  for (const isNew of [true, false]) {
    for (const { version, is_new } of await ledger.putMany(values, key, { public: false })) assert.deepEqual([version, is_new], [1, isNew]);
  }
  const withheld = await ledger.get(key.publicKey, "batch/2");
  assert.equal(withheld.state, "withheld");
  assert.throws(() => withheld.value, { name: "Refused", reason: "VALUE_WITHHELD" });
  for (const options of [undefined, { public: "false" }, { public: true, if_version: 0 }]) {
    await assert.rejects(ledger.put("batch/3", "passed", key, options), Usage);
  }
  await assert.rejects(ledger.putMany([{ name: "batch/3", value: "passed", public: false }], key, { public: true }), Usage);
  await assert.rejects(ledger.putMany(values, key, { public: true, ifVersion: 0 }), Usage);
});

test("a lottery is proven, and who asks for a row that is not there learns what is missing", async () => {
  const { ledger, net } = world;
  const { genesis } = await (await request(`${net.nodes()[0]}/api/v1/genesis`)).json();
  const rules = {
    title: "Housing",
    notary: net.key("author-1").publicKey,
    registrar: net.key("registrar").publicKey,
    institute: net.key("author-4").publicKey,
    registrar_tag_key_commitment: hashDocument("a key"),
    notary_tag_key_commitment: hashDocument("another key"),
    identity_rule: "text",
    seed_profile: "closed",
    notice_ms: 0,
    contribution_window_ms: 1_000,
    max_attempts: 1,
    max_rows: 10,
    rows_per_batch: 10,
    tiers: [{ name: "Flats", quota: 1 }],
    contributors: genesis.members.members.map(({ institution, seed_key }) => ({ institution, seed_key })),
  };
  const approvers = [net.key("author-1")];
  const { entry_id: id } = await ledger.record("lottery-open", rules, net.key("organiser"), { approvers });
  const lottery = (await ledger.lottery(id)).value;
  assert.deepEqual([lottery.stage, lottery.rules.title, lottery.rules.first_number], ["open", "Housing", 1]);
  await assert.rejects(ledger.applicant(id, 0), { name: "NotFound", reason: "SERIAL_NOT_FOUND" });

  assert.equal((await ledger.lottery(NOTHING)).value, null);
  await assert.rejects(ledger.applicant(NOTHING, 0), { name: "NotFound", reason: "LOTTERY_NOT_FOUND" });
  await assert.rejects(ledger.applicant(id, -1), Usage);
});

test("a pass is made from a code's proof, and a gate verifies it by its policy", async () => {
  const { ledger, net } = world;
  const code = hashDocument("a code with a pass");
  const validUntil = Date.now() + 600_000;
  await ledger.record("code-issue", { region: "lakeside", codes: code, valid_until_ms: validUntil }, net.key("authority"));
  const proof = await ledger.code(code);
  assert.equal(verify(proof.file, net.chain, undefined, validUntil).effectiveStatus, "expired");
  const [pass, trust] = [makePass(proof, { paper: true }), await ledger.trustFile()];
  const gate = new Gate(Buffer.from(trust), net.chain);
  const { accepted, facts } = gate.verify(pass.text);
  assert.deepEqual([accepted, facts.code, facts.effective_status, facts.paper], [true, code, "green", true]);
  const late = gate.verify(pass.text, { nowMs: validUntil + 600_000 });
  assert.deepEqual([late.accepted, late.facts.effective_status], [false, "expired"]);
  const recognised = [{ chain_id: NOTHING, until: new Date() }];
  assert.equal(new Gate(trust, net.chain, { accept: ["red"], recognised }).verify(pass.text).accepted, false);

  const absent = await ledger.code(NOTHING);
  assert.throws(() => makePass(absent), NotFound);
  assert.throws(() => makePass(ledger.code(code)), { name: "Usage", message: /await/ });
  assert.throws(() => new Gate(trust, NOTHING), { name: "InvalidProof", message: /^the trust file is of/ });
  assert.throws(() => new Gate(trust, net.chain, { maxAge: 5 }), { name: "Usage", message: /unknown field/ });
  assert.throws(() => gate.verify(pass.text, { idCard: 17 }), Usage);
});

test("a trust file has the rejections in force, and the next one says which have ended", async (t) => {
  const { ledger, net } = world;
  const warn = t.mock.method(console, "warn", () => {});
  const rejection = { region: "lakeside", genesis_hash: hashDocument("a ledger"), order_id: hashDocument("an order"), reason: "none" };
  const reject = (revoke) => ledger.record("order-rejection", { ...rejection, revoke }, net.key("authority"), { approvers: [net.key("health")] });
  await reject(false);
  const previous = await ledger.trustFile(30, { previous: await ledger.trustFile() });
  assert.equal(warn.mock.callCount(), 0);
  await reject(true);
  await ledger.trustFile(30, { previous });
  assert.match(warn.mock.calls.map((call) => call.arguments).join(), /rejection .* by lakeside has ended/);
});

test("a second key approves a draft", async () => {
  const { ledger, net } = world;
  const draft = ledger.sign("region-rule", { region: "hillside", appeals_role: "health" }, net.key("author-1"));
  assert.match((await ledger.check(draft)).join(), /of whom 1 signed/);
  await assert.rejects(ledger.submit(draft), { name: "Refused", reason: "APPROVAL_MISSING" });

  const received = new SignedEntry(Buffer.from(draft.file));
  assert.equal(received.fields.body.region, "hillside");
  assert.throws(() => received.approve(net.key("author-2"), NOTHING), { name: "Usage", message: /another ledger/ });
  const approved = received.approve(net.key("author-2"), net.chain);
  assert.deepEqual(await ledger.check(approved), []);
  const { entry_id } = await ledger.submit(approved);
  assert.equal(entry_id, draft.entryId);
  const { signers } = (await ledger.receipt(entry_id)).facts;
  assert.deepEqual(signers.map((signer) => signer.purpose).sort(), ["approval", "author"]);
});

test("the log is read from any leaf, and followed", async () => {
  const { ledger, net } = world;
  const record = (text) => ledger.record("evidence", { hash: hashDocument(text) }, net.key("author-1"));
  const first = await record("first");
  const following = ledger.follow(first.leaf_index, 10);
  const next = async () => (await following.next()).value;
  assert.equal((await next()).entry_id, first.entry_id);
  const [{ envelope }, second] = await Promise.all([next(), record("second")]);
  assert.equal(envelope.subject, hashDocument("second"));
  await following.return();

  const leaves = [];
  for await (const entry of ledger.entries()) leaves.push(entry.leaf_index);
  assert.deepEqual(leaves, [...Array(second.leaf_index + 1).keys()]);
});

test("each error has a class and says what to do", async (t) => {
  const { ledger, net } = world;
  const silent = await serve(t, () => undefined);
  const key = net.key("author-1");
  const hash = hashDocument("known");
  const { entry_id } = await ledger.record("evidence", { hash }, key);
  const record = (fields, by = key) => ledger.record("evidence", fields, by);
  for (const [run, kind, said] of [
    [() => record({ hash, title: "Again" }), Refused, /EVIDENCE_EXISTS/],
    [() => record({ hash: hashDocument("new") }, Key.create()), Refused, /cairn author add/],
    [() => ledger.receipt(NOTHING), NotFound, /not covered by the newest certified checkpoint/],
    [() => cairn.connect(net.nodes(), NOTHING), InvalidProof, /you pinned 0000/],
    [() => cairn.connect(silent, NOTHING, { timeoutMs: 100 }), Unknown, /no result within 0.1 s; http.*: no response/],
    [() => record({ hush: hash }), Usage, /the fields are hash,/],
    [() => record({ hash: 1n }), Usage, /BigInt/],
    [() => ledger.record("evidense", {}, key), Usage, /kinds of entries are/],
    [() => ledger.receipt(entry_id.slice(1)), Usage, /64 hex digits/],
    [() => ledger.value("author", "5c0"), Usage, /hex digits/],
    [() => cairn.connect(net.nodes(), "5c0f"), Usage, /the chain id must be 64 hex digits/],
    [() => cairn.connect([], NOTHING), Usage, /no node/],
    [() => cairn.connect("7401", NOTHING), Usage, /write HOST:PORT/],
    [() => cairn.connect("unix:/run/cairn.sock", NOTHING), Usage, /write HOST:PORT/],
    [() => cairn.connect(net.nodes(), NOTHING, { timeoutMs: 0 }), Usage, /timeoutMs/],
    [async () => Key.parse("cairn-seed-key-v1 00"), Usage, /no author key/],
    [async () => new SignedEntry("a draft"), Usage, /CAIRN DRAFT/],
    // Without an error, these would be hashes of an empty document.
    [async () => hashDocument(Promise.resolve("a permit")), Usage, /await it/],
    [async () => hashDocument(undefined), Usage, /the document must be/],
  ]) {
    await assert.rejects(run, (error) => {
      assert.ok(error instanceof kind && error instanceof CairnError, `${run}: ${error.stack}`);
      assert.match(error.message, said);
      return true;
    });
  }
});

test("a key is written as the command reads it, and does not change with the caller's bytes", () => {
  const secret = Buffer.alloc(32, 7);
  const key = new Key(secret);
  secret.fill(0);
  key.secret.fill(0);
  assert.equal(Key.parse(key.text).publicKey, key.publicKey);
  const file = join(world.net.data, "new.key");
  writeFileSync(file, key.text, { mode: 0o600 });
  const shown = execFileSync(join(process.env.CAIRN_PROGRAMS, "cairn"), ["key", "show", file], { encoding: "utf8" });
  assert.ok(shown.includes(key.publicKey), shown);
});

registers(world);
failover(world);
dishonest(world);
versions(world);
page(world);
types();
