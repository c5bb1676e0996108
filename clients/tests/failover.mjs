// What clients get while nodes are silent, behind or wrong. `world` has the testnet and a connection to it.
import assert from "node:assert/strict";
import { test } from "../../web/tests/time-limit.mjs";
import { behind, between, serve } from "./servers.mjs";
import { cairn } from "./package.mjs";

const { hashDocument, InvalidProof, NotFound, Outdated, Unknown } = cairn;
/** As long as an equal entry is the same one. */
const FIVE_MINUTES = 300_000;

/** Runs something by a clock that is ahead. */
async function later(ms, run) {
  const { now } = Date;
  Date.now = () => now() + ms;
  try {
    return await run();
  } finally {
    Date.now = now;
  }
}

export function failover(world) {
  /** The node that takes the writes. */
  const newest = () => world.ledger.node;
  const document = (text) => world.ledger.record("evidence", { hash: hashDocument(text) }, world.net.key("author-1"));
  // The ledger accepts the same rule again, so only the client can prevent a second one.
  const rule = (ledger, region, more = {}) =>
    ledger.record("region-rule", { region, ...more }, world.net.key("author-1"), {
      approvers: [world.net.key("author-2")],
    });
  const rules = async (region) => {
    const ids = [];
    for await (const { body, entry_id } of world.ledger.entries()) if (body?.region === region) ids.push(entry_id);
    return ids;
  };

  for (const [what, answer] of [
    ["never answers", () => undefined],
    ["is overloaded", (_, answer) => answer.writeHead(503).end("busy")],
    ["is another web server", (_, answer) => answer.writeHead(404).end("<html>")],
    ["is a web server with one page for every address", (_, answer) => answer.end("<html>")],
  ]) {
    test(`if the first address ${what}, the next one is asked`, async (t) => {
      const wrong = await serve(t, answer);
      const [node] = world.net.nodes();
      const ledger = await world.net.connect([wrong, node], { timeoutMs: 10_000 });
      assert.equal(ledger.node, node);
      assert.equal((await ledger.receipt(0)).facts.leaf_index, 0);
    });
  }

  test("a node that denies its genesis does not make anything absent", async (t) => {
    const denial = JSON.stringify({ code: "NOT_FOUND", reason: "ENTRY_NOT_FOUND", message: "a lie" });
    const liar = await serve(t, (_, answer) => answer.writeHead(404).end(denial));
    await assert.rejects(world.net.connect([liar]), Unknown);
  });

  test("what a node that is behind does not know, or knows no more, comes from the newest one", async (t) => {
    const { net, ledger } = world;
    const old = await behind(t, net.nodes()[0]);
    const anyAge = { maxAgeMs: Number.POSITIVE_INFINITY };
    const [only, both] = [await net.connect([old], anyAge), await net.connect([old, newest()], anyAge)];
    const recent = await net.connect([old]);
    await rule(ledger, "valley", { appeals_role: "health" });
    const hash = hashDocument("recorded later");
    const region = Buffer.from("valley").toString("hex");
    const draft = ledger.sign("evidence", { hash }, net.key("author-1"));
    assert.equal((await only.document(hash)).value, null);
    assert.equal((await only.value("region rule", region)).value.rule.appeals_role, "health");
    await assert.rejects(only.receipt(draft.entryId), NotFound);

    await ledger.submit(draft);
    await rule(ledger, "valley", { appeals_role: "notary" });
    assert.equal((await both.receipt(draft.entryId)).facts.entry_id, draft.entryId);
    await later(60_000, async () => {
      assert.equal((await both.document(hash)).value.author, net.key("author-1").publicKey);
      assert.equal((await both.value("region rule", region)).value.rule.appeals_role, "notary");
      // Without another node, nobody knows. Who wants an old answer all the same learns how old it is.
      await assert.rejects(recent.document(hash), Unknown);
      const absence = await only.document(hash);
      assert.equal(absence.value, null);
      assert.ok(absence.latestAsOfMs < (await both.document(hash)).latestAsOfMs);
    });
  });

  test("a stale certificate stops statements about the present, but not what stays true, nor a write", async () => {
    const { net } = world;
    const ledger = await net.connect();
    const relaxed = await net.connect(net.nodes(), { maxAgeMs: 300_000 });
    const key = net.key("author-1");
    const recorded = await document("recorded before the outage");
    const absent = hashDocument("never recorded");
    const stale = { name: "Unknown", cause: "OLD_ANSWER" };
    // This machine's clock is first ahead, and then behind.
    for (const shiftMs of [120_000, -120_000]) {
      await later(shiftMs, async () => {
        await assert.rejects(ledger.code(absent), stale);
        await assert.rejects(ledger.document(absent), stale);
        await assert.rejects(ledger.receipt(absent), stale);
        await assert.rejects(ledger.status(absent), stale);
        await assert.rejects(ledger.put("stale/1", "valid", key, { public: true }), stale);
        await assert.rejects(relaxed.receipt(absent), NotFound);
        assert.equal((await relaxed.code(absent)).value, null);

        assert.equal((await ledger.document(hashDocument("recorded before the outage"))).value.leaf_index, recorded.leaf_index);
        assert.equal((await ledger.status(recorded.entry_id)).state, "certified");
        assert.match(await ledger.trustFile(), /-----BEGIN/);
      });
    }
    await later(120_000, async () => {
      const { is_new } = await ledger.record("evidence", { hash: hashDocument("keyed") }, key, { idempotencyKey: "stale" });
      assert.equal(is_new, true);
      assert.equal((await ledger.put("stale/1", "valid", key, { public: true, ifVersion: 0 })).version, 1);
    });
  });

  test("a request has no header that needs a preflight, and a bare address means TLS unless it is loopback", async (t) => {
    const requests = [];
    t.mock.method(globalThis, "fetch", async (url, { headers }) => {
      requests.push([url, headers]);
      throw new Error("no connection");
    });
    for (const [address, url, hasAdvice] of [
      ["notary.example:7401", "https://notary.example:7401", true],
      ["192.0.2.1:7401/ledger", "https://192.0.2.1:7401/ledger", true],
      ["localhost.example:7401", "https://localhost.example:7401", true],
      ["http://notary.example:7401", "http://notary.example:7401", false],
      ["127.0.0.1:7401", "http://127.0.0.1:7401", false],
      ["[::1]:7401", "http://[::1]:7401", false],
    ]) {
      const { message } = await cairn.connect(address, world.net.chain, { timeoutMs: 1 }).catch((error) => error);
      assert.deepEqual(requests.pop(), [`${url}/api/v1/genesis`, {}]);
      assert.equal(message.includes(`write http://${address}`), hasAdvice, message);
    }
  });

  test("a read that a node refuses as stale is repeated for any age", async (t) => {
    const ledger = await cairn.connect(world.net.nodes()[0], world.net.chain);
    const original = globalThis.fetch;
    const limits = [];
    t.mock.method(globalThis, "fetch", async (url, options) => {
      limits.push(options.headers["cairn-max-age"]);
      return limits.length > 1 ? original(url, options) : Response.json({ reason: "OLD_ANSWER", code: "UNAVAILABLE", message: "stale" }, { status: 503 });
    });
    assert.equal((await ledger.get(world.net.key("author-1").publicKey, "never written")).state, "absent");
    assert.deepEqual(limits.slice(0, 2), [undefined, "any"]);
  });

  test("a rejected entry is refused with the rule's reason", async () => {
    const { net, ledger } = world;
    const hash = hashDocument("recorded twice");
    await document("recorded twice");
    const entry = ledger.sign("evidence", { hash }, net.key("author-1"));
    await assert.rejects(ledger.submit(entry), { name: "Refused", reason: "EVIDENCE_EXISTS" });
    const { state, leaf_index } = await ledger.status(entry.entryId);
    assert.deepEqual([state, leaf_index], ["rejected", undefined]);
  });

  test("an answer with a changed byte proves nothing, so the next node is asked", async (t) => {
    const { net } = world;
    const { entry_id, leaf_index } = await document("a true document");
    let place;
    const wrong = await between(t, net.nodes()[0], (answer, path) => {
      // Who gets a wrong genesis asks this node nothing else.
      if (!path.endsWith("/genesis")) answer[Math.floor(answer.length * place)] ^= 1;
      return answer;
    });
    for (place of [0.2, 0.5, 0.8]) {
      const [both, alone] = [await net.connect([wrong, newest()]), await net.connect([wrong])];
      // The changed byte may be the number of a field, which then looks like one of a later version.
      await assert.rejects(alone.receipt(entry_id), (error) => error instanceof InvalidProof || error instanceof Outdated);
      assert.equal((await both.receipt(entry_id)).facts.leaf_index, leaf_index);
      assert.equal(both.node, newest());
    }
  });

  test("a false entry in a listing is found", async (t) => {
    const { net } = world;
    const { leaf_index } = await world.ledger.record(
      "evidence",
      { hash: hashDocument("a listed document"), title: "Permit 17" },
      net.key("author-1"),
    );
    const wrong = await between(t, net.nodes()[0], (answer) => String(answer).replace("Permit 17", "Permit 18"));
    const first = async (nodes) => (await (await net.connect(nodes)).entries(leaf_index).next()).value;
    await assert.rejects(first([wrong]), { name: "InvalidProof", message: /not proven/ });
    assert.equal((await first([wrong, newest()])).body.title, "Permit 17");
  });

  test("an entry is recorded once if the answer to its submission is lost", async (t) => {
    const { net, ledger } = world;
    let lost = 0;
    const losing = await between(t, net.nodes()[0], (answer, path) => {
      if (!path.includes("wait_for")) return answer;
      lost += 1;
    });
    const { entry_id } = await rule(await net.connect([losing, net.nodes()[1]]), "shore");
    assert.equal(lost, 1);
    assert.deepEqual(await rules("shore"), [entry_id]);

    // Whoever learns nothing calls again, here when the next five minutes have begun.
    const nextMs = (Math.floor(Date.now() / FIVE_MINUTES) + 1) * FIVE_MINUTES;
    await assert.rejects(rule(await net.connectWithTimeout([losing], 2_000), "island"), Unknown);
    const again = await rule(ledger, "island");
    assert.equal((await later(Math.max(0, nextMs - Date.now()) + 1_000, () => rule(ledger, "island"))).entry_id, again.entry_id);
    assert.deepEqual(await rules("island"), [again.entry_id]);
  });

  test("an idempotency key finds its entry when an equal call no longer does, and tells which call recorded it", async () => {
    const { ledger, net } = world;
    const record = (region, idempotencyKey) =>
      ledger.record("region-rule", { region }, net.key("author-1"), { approvers: [net.key("author-2")], idempotencyKey });
    const together = await Promise.all([1, 2, 3].map(() => record("marsh", "case 17")));
    const [first, ...others] = together.sort((one, other) => other.is_new - one.is_new);
    const anyAge = await net.connect(net.nodes(), { maxAgeMs: Number.POSITIVE_INFINITY });
    const again = { approvers: [net.key("author-2")], idempotencyKey: "case 17" };
    const repeat = () => anyAge.record("region-rule", { region: "marsh" }, net.key("author-1"), again);
    others.push(await later(3 * FIVE_MINUTES, repeat));
    assert.equal(first.is_new, true);
    for (const other of others) assert.deepEqual(other, { ...first, is_new: false });
    assert.deepEqual(await rules("marsh"), [first.entry_id]);
    await assert.rejects(record("moor", "case 17"), { name: "Refused", cause: "IDEMPOTENCY_KEY_USED", retryable: false });
    await assert.rejects(record("moor", ""), { name: "Usage", message: /key is empty/ });
    assert.deepEqual([(await record("moor")).is_new, (await record("moor")).is_new], [true, false]);
  });

  test("all steps of a call together take no longer than its timeout", async (t) => {
    const { net } = world;
    let pause = 0;
    const slow = await between(t, net.nodes()[0], async (answer) => {
      await new Promise((resume) => setTimeout(resume, pause));
      return answer;
    });
    const ledger = await net.connectWithTimeout([slow], 2_000);
    // Each of the four steps would be in time.
    pause = 800;
    await assert.rejects(rule(ledger, "harbour"), { name: "Unknown", message: /no result within 2 s/ });
  });
}
