// Reads several names of one author, as they were under one certificate.

import { authorOf, authorRecord, type Connection, latestValues } from "./connection.js";
import { checked, InvalidProof, Usage } from "./errors.js";
import { id, wellFormed } from "./given.js";
import type { Reading } from "./own.js";
import { hashName, NextValues } from "./program.js";
import { bytesOf, textOf } from "./proof.js";
import type { NamedVersion, ValuesFacts } from "./results.js";

/** The latest version of one name in the result of `getMany`. */
export class Value {
  /** @internal */
  constructor(
    /** The name, and the keys of its latest version. */
    readonly facts: NamedVersion,
  ) {}

  /** The number of the latest version, or 0 if the name was never written. */
  get version(): number {
    return this.facts.version;
  }

  /** The state of the latest value. There is a value only if the state is "present". */
  get state(): NamedVersion["state"] {
    return this.facts.state;
  }

  /** Why the name was deleted. Null if it was not, or if the reason is empty, withheld or erased. */
  get reason(): string | null {
    return this.facts.reason;
  }

  /** The value, or null if the name was never written. Throws `Refused` if the value is deleted, withheld or erased. */
  get value(): Uint8Array | null {
    return bytesOf(this.facts);
  }

  /** Like `value`, but decoded as UTF-8. Throws `Usage` if the value is not valid UTF-8. */
  get text(): string | null {
    return textOf(this.facts);
  }
}

/** The latest versions of several names, which are all proven under one certificate. */
export type Values = Omit<ValuesFacts, "values"> & {
  /** By name, in the order of the request. Every requested name is present, even if it has no value. */
  values: Map<string, Value>;
};

/** @internal */
export async function getMany(connection: Connection, authorKey: string, names: string[], options: Reading): Promise<Values> {
  const { ownKey, allowRevoked, ...others } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw new Usage(`${unknown} is unknown: the options are ownKey and allowRevoked`);
  if (!Array.isArray(names)) throw new Usage("the names must be an array of strings");
  const key = id("the author's id", authorKey);
  const given = names.map((name) => wellFormed("the name", name));
  const next = checked(Usage, () => new NextValues(given));
  try {
    const author = await authorOf(connection, key);
    const hashes = given.map((name) => hashName(author, name));
    // Large values need further responses, which show the state of the first one.
    let atTreeSize: number | undefined;
    while (hashes.length > 0) {
      const latest = connection.recent.current(await latestValues(connection, hashes, { ownKey, atTreeSize }));
      atTreeSize ??= latest.treeSize;
      hashes.splice(0, latest.count);
      next.add(latest);
    }
    const record = await authorRecord(connection, author, allowRevoked, atTreeSize);
    const approver = record.value.approver ? await authorRecord(connection, record.value.approver, true) : undefined;
    const facts: ValuesFacts = JSON.parse(checked(InvalidProof, () => next.finish(connection.known, author, record.file, approver?.value.name ?? "")));
    return { ...facts, values: new Map(facts.values.map((value) => [value.name, new Value(value)])) };
  } finally {
    next.free();
  }
}
