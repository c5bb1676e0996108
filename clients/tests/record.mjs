// Lets tests in Python use the JavaScript package: node record.mjs record|sign, with entries as JSON on stdin.
import { readFileSync } from "node:fs";
import { cairn } from "./package.mjs";

const ledger = await cairn.connect();
const read = (path) => cairn.Key.parse(readFileSync(path));
const results = [];
for (const { kind, fields, key, approvers, options } of JSON.parse(readFileSync(0, "utf8"))) {
  const given = [kind, fields, read(key), { ...options, approvers: approvers.map(read) }];
  results.push(process.argv[2] === "sign" ? ledger.sign(...given).file : (await ledger.record(...given)).entry_id);
}
console.log(JSON.stringify(results));
