// Runs the JavaScript library for `front_ends.rs`. The first line of stdin has the settings, and each later line a call.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";

const cairn = await import(pathToFileURL(process.env.LIBRARY));
let settings;
let ledger;

async function get(name) {
  const found = await ledger.get(settings.author, name);
  return { version: found.version, text: found.state === "deleted" ? null : found.text };
}

async function put(request) {
  const key = cairn.Key.parse(readFileSync(request.key, "utf8"));
  const writes = request.writes.map(({ name, value, if_version }) => ({ name, value, ifVersion: if_version ?? undefined }));
  const [{ name, value, ifVersion }] = writes;
  const idempotencyKey = request.idempotency_key ?? undefined;
  let written;
  if (writes.length > 1 || request.require.length > 0) {
    [written] = await ledger.transaction(writes, key, { public: true, require: request.require, idempotencyKey });
  } else if (value === null) {
    written = await ledger.delete(name, key, { ifVersion, idempotencyKey });
  } else {
    written = await ledger.put(name, value, key, { public: true, ifVersion, idempotencyKey });
  }
  return { entry_id: written.entry_id, is_new: written.is_new };
}

async function respond(request) {
  try {
    ledger ??= await cairn.connect(settings.nodes, settings.chain_id, { timeoutMs: 1000 * settings.timeout });
    return await (request.get ? get(request.get) : put(request));
  } catch (error) {
    if (!(error instanceof cairn.CairnError)) throw error;
    return { cause: error.cause, entry_ids: error.isOutcomeUnknown ? error.entryIds : undefined };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  const response = settings ? await respond(request) : {};
  settings ??= request;
  console.log(JSON.stringify(response));
}
