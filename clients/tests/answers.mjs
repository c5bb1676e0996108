// Lets test_answers.py ask the JavaScript package. Questions come as JSON on stdin, and the answers go to stdout.
import { readFileSync } from "node:fs";
import { cairn } from "./package.mjs";

/** Each question gets a new connection, so that it goes to the first node. */
const connect = () => cairn.connect(undefined, undefined, { maxAgeMs: 20_000 });

async function online(question, about) {
  const ledger = await connect();
  if (question === "get") {
    const [author, name, options = { allowRevoked: true }] = about;
    return (await ledger.get(author, name, options)).facts;
  }
  return (await ledger[question === "entry" ? "receipt" : question](...about)).facts;
}

async function gate(code) {
  const ledger = await connect();
  const pass = cairn.makePass(await ledger.code(code));
  return new cairn.Gate(await ledger.trustFile(), ledger.chainId, { clock_tolerance_s: 1 }).verify(pass.text).facts;
}

async function log() {
  const ledger = await connect();
  const entries = [];
  for await (const entry of ledger.entries()) entries.push(entry.entry_id);
  return entries;
}

const WAYS = {
  online,
  gate,
  log,
  listing: async (author, options) => (await connect()).listValues(author, options),
  size: async () => (await connect()).size(),
  status: async (id) => (await (await connect()).status(id)).state,
  file: async (path) => cairn.verify(readFileSync(path), process.env.CAIRN_CHAIN_ID).facts,
};

const answers = [];
for (const [way, ...given] of JSON.parse(readFileSync(0, "utf8"))) {
  const failed = ({ name, cause, retryable, stack }) => ({ error: name, cause, retryable, stack });
  answers.push(await WAYS[way](...given).catch(failed));
}
console.log(JSON.stringify(answers));
