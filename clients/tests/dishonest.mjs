// Every question of the package through a dishonest node that is listed first, beside honest ones.
import assert from "node:assert/strict";
import { test } from "../../web/tests/time-limit.mjs";
import { between, serve } from "./servers.mjs";
import { cairn, request } from "./package.mjs";

const { hashDocument, InvalidProof, Refused, Unknown } = cairn;

/** The paths that the package asks for. */
const QUESTIONS = {
  genesis: /\/genesis$/,
  checkpoint: /\/checkpoint$/,
  submit: /\/entries\?wait_for/,
  check: /\/entries\/check$/,
  status: /\/status$/,
  receipt: /\/receipt$/,
  map: /\/map\//,
  value: /\/kv\/|\/values$/,
  list: /\/entries\?page_size/,
  inclusions: /\/inclusions$/,
};
const refusal = (status, code, reason) => async () => [status, JSON.stringify({ code, reason, message: "a lie" })];
const claim =
  (state) =>
  async ({ id }) => {
    const reason = state === "rejected" ? "FIELD_OUT_OF_RANGE" : "";
    const status = { entry_id: id, state, height: 1, leaf_index: 0, reason, detail: "" };
    return [200, JSON.stringify({ status, reason, detail: "", awaited: [] })];
  };
/** Each returns the HTTP status and the text, or ends the answer by itself. */
const LIES = {
  drop: async ({ answer }) => void answer.destroy(),
  success: claim("certified"),
  rejection: claim("rejected"),
  absence: refusal(404, "NOT_FOUND", "ENTRY_NOT_FOUND"),
  refusal: refusal(403, "PERMISSION_DENIED", "SIGNER_UNKNOWN"),
  flip: async ({ honest }) => {
    const [status, bytes] = await honest();
    bytes[bytes.length >> 1] ^= 1;
    return [status, bytes];
  },
  stall: async () => undefined,
  endless: async ({ answer }) => void answer.writeHead(200).write("{"),
};

/** Each changes a list at the item with this index. */
const EDITS = {
  omits: (list, at) => list.filter((_, index) => index !== at),
  repeats: (list, at) => [...list.slice(0, at + 1), ...list.slice(at)],
  moves: (list, at) => {
    const other = (at + 1) % list.length;
    return Object.assign([...list], { [at]: list[other], [other]: list[at] });
  },
};

export function dishonest(world) {
  /** A node that tells a lie at the paths that match. `asked` has all paths that it got. */
  async function liar(t, paths, lie, id) {
    const asked = [];
    const url = await serve(t, async (question, answer) => {
      const parts = [];
      for await (const part of question) parts.push(part);
      const honest = async () => {
        const body = parts.length > 0 ? Buffer.concat(parts) : undefined;
        const from = await request(world.net.nodes()[0] + question.url, { method: question.method, body });
        return [from.status, Buffer.from(await from.arrayBuffer())];
      };
      asked.push(question.url);
      const told = await (paths.test(question.url) ? lie({ id: id(), honest, answer }) : honest());
      if (told) answer.writeHead(told[0]).end(told[1]);
    });
    return { url, asked };
  }

  /** Asks every question, and checks the results with honest nodes. */
  async function work(t, question, name) {
    const { net } = world;
    const [hash, key] = [hashDocument(`${question} ${name}`), net.key("author-1")];
    const [entry, again] = [1, 2].map(() => world.ledger.sign("evidence", { hash }, key));
    let current = entry;
    const { url, asked } = await liar(t, QUESTIONS[question], LIES[name], () => current.entryId);
    const takesTime = ["stall", "endless"].includes(name);
    try {
      const ledger = await cairn.connect([url, ...net.nodes().slice(1, 3)], net.chain, takesTime ? { timeoutMs: 4_500 } : {});
      assert.deepEqual(await ledger.check(entry), []);
      const { state, leaf_index } = await ledger.submit(entry);
      assert.deepEqual([state, (await world.ledger.receipt(entry.entryId)).facts.leaf_index], ["certified", leaf_index]);
      await net.settled();
      assert.equal((await ledger.status(entry.entryId)).state, "certified");
      assert.equal((await ledger.document(hash)).value.leaf_index, leaf_index);
      assert.equal((await ledger.entries(leaf_index).next()).value.entry_id, entry.entryId);
      if (question === "value") {
        for (const status of ["valid", "revoked"]) await ledger.put(hash, status, key, { public: true });
        assert.equal((await ledger.history(key.publicKey, hash)).text, "revoked");
      }
      current = again;
      await ledger.check(again).then(assert.fail, (error) => {
        if (!(error instanceof Refused && error.reason === "EVIDENCE_EXISTS")) throw error;
      });
    } catch (error) {
      // On a busy machine, honest nodes can miss the short timeout, too.
      if (!(takesTime && error instanceof Unknown)) throw new Error(`${name} in ${question}: ${error.stack}`);
    }
    // Changes of members are asked for only after a proof that does not verify, which the flips cause.
    const patterns = [...Object.values(QUESTIONS), /\/epoch-changes/];
    for (const path of asked) assert.ok(patterns.some((known) => known.test(path)), `add ${path} to QUESTIONS`);
    return url;
  }

  test("every question gets its true answer beside a dishonest node, and only that node is named", async (t) => {
    const warned = t.mock.method(console, "warn", () => undefined);
    const named = () => warned.mock.calls.map(({ arguments: [text] }) => /the response of (\S+)/.exec(text)[1]);
    const dropper = await work(t, "submit", "success");
    assert.deepEqual(named(), [dropper]);
    for (const name of Object.keys(LIES)) {
      const questions = Object.keys(QUESTIONS).filter((question) => `${question} ${name}` !== "submit success");
      await Promise.all(questions.map((question) => work(t, question, name)));
    }
    assert.deepEqual(
      named().filter((node) => world.net.nodes().includes(node)),
      [],
    );
  });

  test("an only node that omits, repeats or moves a name or an entry makes a listing and a watch fail", async (t) => {
    t.mock.method(console, "warn", () => undefined);
    const { ledger, net } = world;
    const [honest] = net.nodes();
    const key = cairn.Key.create();
    const author = key.publicKey;
    const approvers = [2, 3, 4].map((member) => net.key(`author-${member}`));
    await ledger.record("author-register", { public_key: author, name: "Listed Office", role: "registrar" }, net.key("author-1"), { approvers });
    const names = ["a", "b", "c"];
    const leaves = [];
    for (const name of names) leaves.push((await ledger.put(name, "valid", key, { public: true })).leaf_index);
    await net.settled();

    const watchAll = async (session) => {
      for await (const { event } of session.watch(author)) if (event === "current") return;
    };
    await watchAll(await cairn.connect([await between(t, honest, (answer) => answer)], net.chain));
    for (const [name, edit] of Object.entries(EDITS)) {
      for (const [at, leaf] of leaves.entries()) {
        const url = await between(t, honest, (answer, path) => {
          if (!/\/(names|leaves\/entries)$/.test(path)) return answer;
          const { name_hashes, entries, ...others } = JSON.parse(answer);
          if (name_hashes) return JSON.stringify({ ...others, name_hashes: edit(name_hashes, at) });
          if (!entries) return answer;
          const index = entries.findIndex(({ leaf_index }) => leaf_index === leaf);
          return index < 0 ? answer : JSON.stringify({ entries: edit(entries, index) });
        });
        const what = `the node ${name} item ${at}`;
        const alone = await cairn.connect([url], net.chain);
        await assert.rejects(alone.listValues(author), InvalidProof, what);
        await assert.rejects(watchAll(alone), InvalidProof, what);
        const { values } = await (await cairn.connect([url, honest], net.chain)).listValues(author);
        assert.deepEqual(values.map((value) => value.name), names, what);
      }
    }

    const shortening = await serve(t, (question, answer) => {
      answer.writeHead(307, { location: honest + question.url.replace("from_ms=0", `from_ms=${Date.now()}`) }).end();
    });
    await assert.rejects((await cairn.connect([shortening], net.chain)).authorEntries(author), { name: "InvalidProof", message: /period/ });
  });

  test("a bare absence of a value is no proven one", async (t) => {
    const { url } = await liar(t, QUESTIONS.map, LIES.absence, () => "");
    const ledger = await cairn.connect([url], world.net.chain);
    await assert.rejects(ledger.code(hashDocument("a code")), { name: "Unknown", cause: "WRONG_ANSWER" });
  });
}
