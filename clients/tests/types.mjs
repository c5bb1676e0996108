// The package's types, as TypeScript reads them in other projects.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "../../web/tests/time-limit.mjs";
import { fileURLToPath } from "node:url";
import { NODE_MODULES } from "./package.mjs";

const TSC = fileURLToPath(new URL("../../web/node_modules/typescript/bin/tsc", import.meta.url));
const PROGRAM = `
import { connect, Gate, hashDocument, Key, makePass, NotFound, type Status, verify } from "cairn-ledger";

interface Permit { hash: string }
const permit: Permit = { hash: hashDocument(new Uint8Array()) };
const ledger = await connect(["notary.example:7401"], "5c0f", { timeoutMs: 5_000, local: true });
const { leaf_index, state }: Status = await ledger.record("evidence", permit, Key.create(), { public: false });
for await (const { envelope, timestamp_ms } of ledger.entries(leaf_index)) {
  const told: [string, number] = [envelope.subject, timestamp_ms];
}
const certified: number = verify("", "5c0f").facts.certificate.certified_by_ms;
const status: string = (await ledger.code("9f03")).effectiveStatus;
const gate = new Gate(await ledger.trustFile(), "5c0f", { accept: ["green"] });
const admitted: boolean = gate.verify(makePass(await ledger.code("9f03")).text).accepted;
const { version }: { version: number } = await ledger.put("licence/17", "valid", Key.create(), { public: true });
const texts: (string | null)[] = (await ledger.history("3b6a", "licence/17")).versions.map(({ text }) => text);
const listed: string[] = (await ledger.listValues("3b6a", { prefix: "licence/" })).values.map(({ name }) => name);
const [{ position }] = await ledger.transaction([{ name: "a", value: "b", ifVersion: 0, public: true }], Key.create());
for await (const { cursor, versions } of ledger.watch("3b6a", { prefix: "licence/", trustOneIndex: true })) {
  const change: [string, (string | null)[], number | null] = [cursor, versions.map(({ name }) => name), position];
}
await ledger.transaction([{ name: "a", delete: true, reason: "sold" }], Key.create(), { require: [{ name: "b", version: 0 }] });
const isUncertain: boolean = (await ledger.get("3b6a", "licence/17", { at: new Date() })).state === "uncertain";
const several: string | null | undefined = (await ledger.getMany("3b6a", ["a", "b"])).values.get("a")?.text;
const pages = ledger.listPages("3b6a");
for await (const values of pages) values.map(({ name }): string => name);
const deleted: number = pages.summary.deleted;
for (const { entry } of await ledger.inbox(Key.create())) await ledger.signDraft(entry, Key.create());
const reason = (error: unknown): string => (error instanceof NotFound ? error.reason : state);

// @ts-expect-error: the option has another name
await connect("notary.example:7401", "5c0f", { timeout: 5_000 });
// @ts-expect-error: a past value is selected in one way
await ledger.get("3b6a", "licence/17", { at: 0, version: 1 });
// @ts-expect-error: a document is no number
hashDocument(17);
`;

export function types() {
  for (const [module, moduleResolution] of [
    ["nodenext", "nodenext"],
    ["esnext", "bundler"],
  ]) {
    test(`TypeScript accepts a program with the module resolution ${moduleResolution}`, (t) => {
      const folder = mkdtempSync(join(tmpdir(), "cairn-types-"));
      t.after(() => rmSync(folder, { recursive: true }));
      symlinkSync(NODE_MODULES, join(folder, "node_modules"));
      writeFileSync(join(folder, "portal.mts"), PROGRAM);
      // The types need no browser's, which take long to read.
      const needs = { strict: true, target: "es2022", lib: ["es2022"], types: [] };
      const compilerOptions = { module, moduleResolution, ...needs, noEmit: true };
      writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["portal.mts"] }));
      execFileSync(process.execPath, [TSC, "--project", folder], { encoding: "utf8" });
    });
  }
}
