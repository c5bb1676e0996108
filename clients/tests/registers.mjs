// Transactions, deletions, past values, approvers and watches of the JavaScript package. `world` has the testnet and a connection to it.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "../../web/tests/time-limit.mjs";
import { cairn } from "./package.mjs";
import { behind, between, serve } from "./servers.mjs";

const { hashName, Key, NotFound, SignedEntry, Unknown, Usage, verify } = cairn;
const PUBLIC = { public: true };

/** The changes up to the next "current", and the cursor after them. */
async function caughtUp(watch) {
  const changes = [];
  for await (const change of watch) {
    if (change.event === "current") return { changes, cursor: change.cursor };
    changes.push(change);
  }
}

const described = ({ event, versions }) => [event, ...versions.map(({ name, state }) => name ?? state).sort()].join(" ");

export function registers(world) {
  const connect = (nodes = world.net.nodes(), options = {}) => cairn.connect(nodes, world.net.chain, options);
  const decide = (kind, fields, members = [2, 3, 4]) =>
    world.ledger.record(kind, fields, world.net.key("author-1"), { approvers: members.map((member) => world.net.key(`author-${member}`)) });
  const newAuthor = async (name, more = {}) => {
    const key = Key.create();
    await decide("author-register", { public_key: key.publicKey, name, role: "registrar", ...more });
    return key;
  };
  /** Counts the requests to the paths that match. */
  const counter = (t, path) => {
    const fetched = t.mock.method(globalThis, "fetch");
    return () => fetched.mock.calls.filter(({ arguments: [url] }) => path.test(url)).length;
  };

  test("a transaction writes all names or none", async (t) => {
    const ledger = await connect();
    const key = await newAuthor("Licence Office");
    await ledger.put("old", "valid", key, PUBLIC);
    const transfer = (to) => [
      { name: "old", value: "transferred", ifVersion: 1 },
      { name: to, value: "valid", ifVersion: 0 },
    ];
    const reads = counter(t, /\/values$/);
    const written = await ledger.transaction(transfer("new"), key, PUBLIC);
    assert.equal(reads(), 0);
    assert.deepEqual(written.map(({ version, entry_id, is_new }) => [version, entry_id, is_new]), [2, 1].map((version) => [version, written[0].entry_id, true]));
    assert.equal((await ledger.get(key.publicKey, "new")).versions[0].position, written[1].position);
    await assert.rejects(ledger.transaction(transfer("new"), key, PUBLIC), { reason: "VERSION_CONFLICT", names: ["old", "new"] });

    // The old licence has the wanted value already, but this is another transfer.
    await assert.rejects(ledger.transaction(transfer("third"), key, PUBLIC), { reason: "VERSION_CONFLICT", names: ["old"] });
    const stale = [...transfer("third"), { name: "new", value: "revoked", ifVersion: 7 }];
    await assert.rejects(ledger.transaction(stale, key, { public: false }), { reason: "VERSION_CONFLICT", names: ["old", "new"] });
    assert.equal((await ledger.get(key.publicKey, "third")).version, 0);

    const mixed = [{ name: "new", value: "valid" }, { name: "holder", value: "Li", public: false }];
    assert.deepEqual((await ledger.transaction(mixed, key, PUBLIC)).map(({ version }) => version), [2, 1]);
    assert.equal((await ledger.get(key.publicKey, "holder")).state, "withheld");
    assert.equal((await ledger.get(key.publicKey, "holder", { ownKey: key })).text, "Li");
    for (const writes of [[], mixed, [{ name: "a", value: "b", public: "false" }], [{ name: "a", value: "b", public: true, if_version: 0 }]]) {
      await assert.rejects(ledger.transaction(writes, key), Usage);
    }
  });

  test("a deleted name is never read as a value, and a transaction can require the versions of other names", async () => {
    const ledger = await connect();
    const key = await newAuthor("Permit Office");
    const author = key.publicKey;
    await ledger.transaction([{ name: "a", value: "valid" }, { name: "b", value: "valid" }, { name: "case", value: "open", public: false }], key, PUBLIC);
    const deletion = await ledger.delete("a", key, { reason: "sold", ifVersion: 1 });
    assert.deepEqual([deletion.version, deletion.is_new, (await ledger.delete("a", key)).is_new], [2, true, false]);
    await assert.rejects(ledger.delete("c", key), { reason: "NAME_ABSENT", names: ["c"] });
    await assert.rejects(ledger.delete("b", key, { if_version: 7 }), Usage);

    const writes = [{ name: "case", delete: true, reason: "closed" }, { name: "c", value: "valid" }];
    const requiring = (version) => ({ ...PUBLIC, require: [{ name: "b", version }, { name: "d", version: 0 }] });
    await assert.rejects(ledger.transaction(writes, key, requiring(2)), { reason: "VERSION_CONFLICT", names: ["b"] });
    await assert.rejects(ledger.putMany(writes.slice(1), key, requiring(1)), Usage);
    assert.deepEqual((await ledger.transaction(writes, key, requiring(1))).map(({ version }) => version), [2, 1]);

    const { values } = await ledger.getMany(author, ["a", "b", "case", "d"]);
    const shown = Array.from(values, ([name, { state, version, reason }]) => `${name} ${state} ${version} ${reason}`);
    assert.deepEqual(shown, ["a deleted 2 sold", "b present 1 null", "case deleted 2 null", "d absent 0 null"]);
    assert.deepEqual([values.get("b").text, values.get("d").value], ["valid", null]);
    for (const deleted of [values.get("a"), await ledger.get(author, "a")]) {
      for (const property of ["value", "text"]) assert.throws(() => deleted[property], { name: "Refused", cause: "VALUE_DELETED" });
    }
    assert.equal((await ledger.get(author, "case", { ownKey: key })).reason, "closed");
    const listing = await ledger.listValues(author);
    assert.deepEqual([listing.values.map(({ name }) => name), listing.deleted], [["b", "c"], 2]);
    const { changes } = await caughtUp(ledger.watch(author));
    assert.deepEqual(changes[1].versions.map(({ name, state, reason }) => [name, state, reason]), [["a", "deleted", "sold"]]);
  });

  test("a past value and an author's entries are files that verify offline", async () => {
    const ledger = await connect();
    const key = await newAuthor("Court Registry");
    const author = await ledger.findAuthor("court  registry");
    assert.equal(author, key.publicKey);
    const written = [await ledger.put("licence", "valid", key, PUBLIC), await ledger.delete("licence", key)];
    const first = await ledger.get(author, "licence", { version: 1 });
    assert.deepEqual([first.facts.kind, first.text], ["kv-past", "valid"]);
    assert.equal((await ledger.get(author, "licence", { at: new Date(1_000) })).value, null);
    assert.equal((await ledger.get(author, "licence", { at: Date.now() })).state, "deleted");
    await assert.rejects(ledger.get(author, "licence", { version: 3 }), { name: "NotFound", cause: "VERSION_NOT_FOUND" });
    for (const options of [{ at: "yesterday" }, { at: null }, { at: Date.now() + 60_000 }, { at: Date.now() / 1_000 }, { at: 1, version: 1 }]) {
      await assert.rejects(ledger.get(author, "licence", options), Usage);
    }
    // The file shows nothing after its certificate, and without a time it has no answer.
    for (const [nowMs, state] of [[first.latestAsOfMs + 60_000, "uncertain"], [undefined, "no-question"]]) {
      const read = verify(first.file, ledger.chainId, undefined, nowMs);
      assert.equal(read.state, state);
      for (const property of ["value", "text", "version"]) assert.throws(() => read[property], { name: "Refused", cause: "VALUE_UNCERTAIN" });
    }

    const { entries } = verify((await ledger.authorEntries(author)).file, ledger.chainId).facts;
    assert.deepEqual(entries.map(({ entry_id }) => entry_id), written.map(({ entry_id }) => entry_id));
    assert.deepEqual((await ledger.authorEntries(author, { until: entries[0].timestamp_ms })).facts.entries, []);

    const namesake = await newAuthor("Court Registry");
    const ambiguous = (error) => error.cause === "AUTHOR_AMBIGUOUS" && [key, namesake].every(({ publicKey }) => error.message.includes(publicKey));
    await assert.rejects(ledger.findAuthor("Court Registry"), ambiguous);
    await assert.rejects(ledger.findAuthor("No Registry"), NotFound);
  });

  test("a list is packed into transactions, and keeps the values beside a conflict", async (t) => {
    const ledger = await connect();
    const key = await newAuthor("Large Office");
    await ledger.put("n5", "taken", key, PUBLIC);
    const items = Array.from({ length: 1_001 }, (_, at) => ({ name: `n${at}`, value: "valid", ifVersion: 0 }));
    await assert.rejects(ledger.transaction(items, key, PUBLIC), { reason: "ENTRY_TOO_LARGE" });
    const start = await ledger.size();
    const binaryReads = counter(t, /BatchGetValues$/);
    await assert.rejects(ledger.putMany(items, key, PUBLIC), { reason: "VERSION_CONFLICT", names: ["n5"] });
    const sizes = [];
    for await (const { writes } of ledger.entries(start)) sizes.push(writes.length);
    assert.deepEqual([sizes, binaryReads() > 0], [[1_000], true]);

    await world.net.settled();
    const listing = await ledger.listValues(key.publicKey);
    assert.deepEqual([listing.values.length, listing.rests_on], [1_001, "log"]);
    // This proxy drops the headers, so gRPC-Web does not get through.
    const proxy = await between(t, world.net.nodes()[0], (answer) => answer);
    const pages = (await connect([proxy])).listPages(key.publicKey);
    const paged = [];
    for await (const values of pages) {
      assert.throws(() => pages.summary, Usage);
      assert.ok(values.length <= 1_000);
      paged.push(...values.map(({ name }) => name));
    }
    assert.deepEqual([paged.sort(), pages.summary.rests_on], [listing.values.map(({ name }) => name), "log"]);
    const narrow = await ledger.listValues(key.publicKey, { prefix: "n100", allowIncomplete: true });
    assert.deepEqual([narrow.values.map(({ name }) => name), narrow.rests_on], [["n100", "n1000"], "one-index"]);
    await assert.rejects(ledger.listValues(key.publicKey, { allowIncomplete: true, ownKey: key }), Usage);

    const fromLog = await ledger.listValues(key.publicKey, { withoutIndex: true });
    assert.deepEqual([fromLog.values, fromLog.rests_on], [listing.values, "log"]);
    const { changes } = await caughtUp(ledger.watch(key.publicKey));
    assert.deepEqual(changes.map(({ versions, rests_on }) => `${versions.length} ${rests_on}`), ["1 log", "1000 log"]);
  });

  test("before edition 10, values are put one by one, and no read names a log size", async (t) => {
    const net = new world.net.constructor();
    await net.manage("up", "--nodes", "1", "--rules", "9");
    const ledger = await cairn.connect(net.nodes(), net.chain);
    const key = net.key("author-1");
    const sized = counter(t, /min_tree_size/);
    const items = ["a", "b"].map((name) => ({ name, value: "secret" }));
    const written = await ledger.putMany(items, key, { public: false });
    assert.deepEqual([written[0].position, written[0].entry_id === written[1].entry_id], [null, false]);
    await assert.rejects(ledger.put("a", "open", key, { public: true, ifVersion: 0 }), { reason: "VERSION_CONFLICT", names: ["a"] });
    await assert.rejects(ledger.transaction(items, key, PUBLIC), { reason: "EDITION_TOO_EARLY" });
    assert.deepEqual([(await ledger.get(key.publicKey, "b", { ownKey: key })).text, sized()], ["secret", 0]);
    await net.manage("down");
  });

  test("the writes of an author with an approver need a draft that the approver signs", async (t) => {
    const ledger = await connect();
    const approver = await newAuthor("Quality Manager");
    const key = await newAuthor("Laboratory", { approver: approver.publicKey });
    const writes = [{ name: "batch/7", value: "passed", public: false }];
    const submissions = counter(t, /wait_for/);
    await assert.rejects(ledger.transaction(writes, key), { reason: "APPROVAL_MISSING", message: /draftTransaction/ });
    const draft = new SignedEntry((await ledger.draftTransaction(writes, key, { idempotencyKey: "batch 7" })).file);
    assert.deepEqual([submissions(), draft.fields.writes.map(({ name, text }) => `${name} ${text}`)], [0, ["batch/7 passed"]]);
    await assert.rejects(ledger.submit(draft), { reason: "APPROVAL_MISSING" });
    await ledger.submit(draft.approve(approver, ledger.chainId));

    const proof = await ledger.get(key.publicKey, "batch/7", { ownKey: approver });
    assert.deepEqual([proof.text, proof.approverName, proof.versions[0].approved_by], ["passed", "Quality Manager", approver.publicKey]);
    assert.equal((await ledger.listValues(key.publicKey)).approver_name, "Quality Manager");
    await assert.rejects(ledger.draftTransaction([{ ...writes[0], ifVersion: 0 }], key), { reason: "VERSION_CONFLICT" });
    assert.equal(await ledger.draftTransaction(writes, key, { idempotencyKey: "batch 7" }), null);
  });

  test("an approver finds a draft in the inbox, reviews all of it, and records it", async () => {
    const ledger = await connect();
    const approver = await newAuthor("Head of Licensing");
    const key = await newAuthor("Licensing Clerk", { approver: approver.publicKey });
    const record = async (writes, options) => {
      const draft = await ledger.draftTransaction(writes, key, { ...PUBLIC, ...options });
      await ledger.sendDraft(draft, key);
      const [waiting, ...others] = await ledger.inbox(approver);
      assert.deepEqual([waiting.entryId, waiting.sender, waiting.senderName, others], [draft.entryId, key.publicKey, "Licensing Clerk", []]);
      const signed = await ledger.signDraft(waiting.entry, approver);
      assert.deepEqual([signed.isRecorded, signed.leafIndex], [true, (await ledger.receipt(draft.entryId)).facts.leaf_index]);
      assert.deepEqual(await ledger.signDraft(waiting.entry, approver), signed);
      return waiting.entry.fields;
    };
    await record([{ name: "old", value: "valid" }]);
    const transfer = [{ name: "old", delete: true, reason: "sold" }, { name: "new", value: "valid" }];
    const { writes, body } = await record(transfer, { require: [{ name: "ban", version: 0 }] });
    const shown = writes.map(({ name, is_deletion, text, reason }) => `${name} ${is_deletion} ${text} ${reason}`);
    assert.deepEqual(shown.sort(), ["new false valid null", "old true null sold"]);
    assert.deepEqual(body.conditions, [{ name_hash: hashName(key.publicKey, "ban"), version: 0 }]);
  });

  test("approvals meet in the inbox, and a withdrawn draft is neither offered nor signed", async () => {
    const { net } = world;
    const ledger = await connect();
    const [author, ...others] = [1, 2, 3, 4].map((member) => net.key(`author-${member}`));
    const registration = (name) => ledger.sign("author-register", { public_key: Key.create().publicKey, name, role: "registrar" }, author);
    const withdrawn = registration("Withdrawn Office");
    await ledger.sendDraft(withdrawn, author);
    await net.cairn("inbox", "withdraw", withdrawn.entryId, "--key", join(net.folder, "keys", "author-1.key"));
    await assert.rejects(ledger.signDraft(withdrawn, others[0]), { reason: "DRAFT_WITHDRAWN" });
    await assert.rejects(ledger.sendDraft(withdrawn, author), { reason: "DRAFT_WITHDRAWN" });

    const draft = registration("Shared Office");
    await ledger.sendDraft(draft, author);
    const first = await ledger.signDraft(draft, others[0]);
    assert.deepEqual([first.isRecorded, first.leafIndex, first.awaited.length > 0], [false, null, true]);
    const waiting = await ledger.inbox(others[1]);
    assert.deepEqual(waiting.map(({ entryId, entry }) => [entryId, entry.fields.signatures.length]), [[draft.entryId, 2]]);
    // Each signs the copy without approvals.
    await ledger.signDraft(draft, others[1]);
    assert.ok((await ledger.signDraft(draft, others[2])).isRecorded);
  });

  test("personal data in a new restricted name, and an erasure of all values, need an option", async () => {
    const ledger = await connect();
    const key = await newAuthor("Clinic");
    const name = "patient/13800138000";
    await assert.rejects(ledger.put(name, "positive", key, { public: false }), { reason: "NAME_GUESSABLE" });
    await ledger.put(name, "positive", key, { public: false, allowGuessable: true });
    assert.equal((await ledger.put(name, "negative", key, { public: false })).version, 2);

    const erasure = { kind: "named-value", through_height: 1, before_ms: 1, legal_basis: "retention" };
    const record = (options) => ledger.record("body-erasure", erasure, key, options);
    await assert.rejects(record(), { reason: "BODIES_IN_USE" });
    // With the option, the erasure reaches the node, which knows that this author is no granter.
    await assert.rejects(record({ eraseInUse: true }), { reason: "MANDATE_WRONG_GRANTER" });
  });

  test("a watch resumes from its cursor, and follows a key change and an erasure, as the log does", async () => {
    const ledger = await connect();
    const key = await newAuthor("Watched Office");
    const author = key.publicKey;
    const writes = ["shop/1", "shop/2", "other"].map((name) => ({ name, value: "valid" }));
    const secrets = ["case/1", "case/2"].map((name) => ({ name, value: "suspected", public: false }));
    const [secret] = await ledger.transaction([...secrets, ...writes], key, PUBLIC);
    const first = await caughtUp(ledger.watch(author, { prefix: "shop/" }));
    assert.deepEqual(first.changes.map(described), ["write shop/1 shop/2 withheld withheld"]);
    assert.deepEqual((await caughtUp(ledger.watch(author, { prefix: "case/", ownKey: key }))).changes.map(described), ["write case/1 case/2"]);

    const next = Key.create();
    await decide("author-rekey", { author, public_key: next.publicKey });
    await decide("body-erasure", { values: secret.entry_id + secret.position.toString(16).padStart(4, "0"), legal_basis: "a request" }, [2]);
    await ledger.put("shop/1", "revoked", next, PUBLIC);
    const { changes } = await caughtUp(ledger.watch(author, { prefix: "shop/", cursor: first.cursor }));
    assert.deepEqual(changes.map(described), ["key-change", "erasure erased", "write shop/1"]);
    await assert.rejects(ledger.watch(author, { cursor: first.cursor }).next(), Usage);

    const logged = [];
    for await (const entry of ledger.entries(secret.leaf_index)) if (entry.writes) logged.push(entry);
    assert.deepEqual(logged.map(({ author_id }) => author_id), [author, author]);
    assert.deepEqual(logged[0].writes.map(({ state }) => state).sort(), ["erased", "present", "present", "present", "withheld"]);
  });

  test("a node that omits a transaction's body, or claims an erasure, does not mislead a reader of the log", async (t) => {
    const { net } = world;
    const [node] = net.nodes();
    const { leaf_index } = await (await connect([node])).put("claimed", "secret", net.key("author-1"), { public: false });
    const changing = (change) =>
      between(t, node, (answer, path) => {
        if (!path.includes("page_size")) return answer;
        const page = JSON.parse(answer);
        change(page.entries[0]);
        return JSON.stringify(page);
      });
    const first = async (url) => (await (await connect([url])).entries(leaf_index).next()).value;
    const claiming = await changing((entry) => Object.assign(entry, { erased_values: [0], author_id: "00".repeat(32) }));
    const { writes, author_id } = await first(claiming);
    assert.deepEqual([writes[0].state, author_id], ["withheld", net.key("author-1").publicKey]);
    await assert.rejects(first(await changing(({ entry }) => Object.assign(entry, { body: "", values: [] }))), { name: "InvalidProof", message: /public body/ });
  });

  test("a connection reads its own write, or nothing, from a node that ignores the log size", async (t) => {
    const { net } = world;
    const key = net.key("author-1");
    const old = await behind(t, net.nodes()[0]);
    const alone = await net.connectWithTimeout([old], 5_000);
    const both = await connect([old, net.nodes()[1]]);
    assert.equal((await alone.get(key.publicKey, "own write")).version, 0);
    const draft = await (await connect()).draftTransaction([{ name: "own write", value: "valid" }], key, PUBLIC);
    for (const ledger of [alone, both]) await ledger.submit(draft);
    const sized = counter(t, /min_tree_size/);
    assert.equal((await both.get(key.publicKey, "own write")).text, "valid");
    assert.ok(sized() > 0);
    await assert.rejects(alone.get(key.publicKey, "own write"), Unknown);
  });

  test("a quota that is renewed after the timeout fails the call at once", async (t) => {
    const { net } = world;
    const spent = JSON.stringify({ code: "RESOURCE_EXHAUSTED", reason: "ALLOWANCE_SPENT", message: "the quota is used up" });
    let refusals = 0;
    const node = await serve(t, (asked, answer) => {
      if (!asked.url.includes("wait_for")) return answer.writeHead(307, { location: net.nodes()[0] + asked.url }).end();
      refusals++;
      answer.writeHead(429, { "retry-after": "1800" }).end(spent);
    });
    const put = (await connect([node])).put("quota", "valid", net.key("author-1"), { public: true, ifVersion: 0 });
    await assert.rejects(put, (error) => error instanceof Unknown && error.cause === "ALLOWANCE_SPENT" && error.retryAtMs > Date.now());
    assert.equal(refusals, 1);
  });

  test("a spent quota that the dry run reports is not a final refusal", async (t) => {
    const { net } = world;
    const node = await serve(t, (asked, answer) => {
      if (!asked.url.includes("/entries/check")) return answer.writeHead(307, { location: net.nodes()[0] + asked.url }).end();
      answer.end(JSON.stringify({ reason: "ALLOWANCE_SPENT", awaited: [] }));
    });
    const recorded = (await connect([node])).record("evidence", { hash: "cd".repeat(32), title: "quota" }, net.key("author-1"));
    await assert.rejects(recorded, (error) => error instanceof Unknown && error.cause === "ALLOWANCE_SPENT");
  });
}
