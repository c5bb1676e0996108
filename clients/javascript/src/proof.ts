// Proofs, which anybody can verify offline with the ledger's chain id.

import type { Fields } from "./entry.js";
import { checked, InvalidProof, NotFound, Refused, Usage } from "./errors.js";
import { type Bytes, bytes, id, text, time, wellFormed } from "./given.js";
import * as program from "./program.js";
import type * as results from "./results.js";

/** Shows whose row an applicant's proof is about. All three values are in the applicant's secret receipt. */
export type Opening = { salt: string; identity: string; holderKey?: string };

/** The status of a health code, taking lapse and expiry into account. */
export type CodeStatus = results.CodeFacts["effective_status"];

/** The members' cosignatures of a state of the ledger. Times are in milliseconds since 1970. */
export type Certificate = results.CertificateFacts;

/** An entry that is proven to be recorded. */
export type Entry = Omit<results.ProvenEntryFacts, "kind" | "chain_id" | "ledger" | "not_shown">;

/** One write of an entry. The name and the value are null if they are restricted, and in the receipt of a transaction. */
export type RecordedWrite = results.WriteFacts;

/** The facts that a proof establishes. Their keys depend on the `kind` of the proof. */
export type Facts = Fields & { certificate: Certificate; not_shown: results.NotShown[] } & (
  | results.ProvenEntryFacts
  | results.ProvenMapFacts
  | results.ProvenApplicantFacts
  | results.ProvenNameFacts
  | results.ProvenPastFacts
  | results.ProvenAuthorEntriesFacts
  | results.ProvenCheckpointFacts
  | results.ProvenConsistencyFacts
);

/** A result whose value is bytes instead of hex digits. */
export type WithBytes<Result> = Omit<Result, "value"> & { value: Uint8Array | null };

/** A verified proof, and the proof file that contains it. */
export class Proof {
  /** @internal */
  constructor(
    /** The text of the proof file, which anybody can verify offline. */
    readonly file: string,
    /** The facts that the proof establishes. */
    readonly facts: Facts,
  ) {}

  /**
   * The stored record in the ledger's map, or null if the proof shows that the key has no value. For the status of a health
   * code, use `effectiveStatus` instead.
   */
  // biome-ignore lint/suspicious/noExplicitAny: it is whatever message the map has there.
  get value(): any {
    return this.facts["value"] ?? null;
  }

  /** The status of a health code at the time `facts.at_ms`. Only proofs of health codes have this property. */
  get effectiveStatus(): CodeStatus {
    const status = this.facts["effective_status"];
    if (!status) throw new Usage("only the proof of a health code has a status");
    return status;
  }

  /** The time up to which the proven state is known to be the latest, in milliseconds since 1970. */
  get latestAsOfMs(): number {
    return this.facts.certificate.latest_as_of_ms;
  }

  /** @internal */
  get treeSize(): number {
    return this.facts.certificate.tree_size;
  }
}

/** One proven version of a name. */
export type Version = WithBytes<results.VersionFacts>;

/** What the proofs of a latest and of a past version have in common. */
export abstract class NameProof extends Proof {
  declare readonly facts: Fields & (results.ProvenNameFacts | results.ProvenPastFacts);

  /** The number of the version, or 0 if the name has none. Throws `Refused` if the version is uncertain. */
  get version(): number {
    checkCertain(this.facts.state);
    return this.facts.version;
  }

  /** Why the name was deleted. Null if it was not, or if the reason is empty, withheld or erased. */
  get reason(): string | null {
    return this.facts.reason;
  }

  /** Whether the author's key is revoked. If the key was stolen, the thief may have written the value. */
  get authorRevoked(): boolean {
    return this.facts.author_revoked;
  }

  /** The id of the approver, who is required to co-sign every version and has done so. Null if there is no approver. */
  get approver(): string | null {
    return this.facts.approver;
  }

  /** The approver's name. */
  get approverName(): string | null {
    return this.facts.approver_name;
  }

  /**
   * The value, or null if the name is proven to have no version. Throws `Refused` if the value is deleted, withheld, erased or
   * uncertain.
   */
  override get value(): Uint8Array | null {
    return bytesOf(this.#ofAuthor());
  }

  /** Like `value`, but decoded as UTF-8. Throws `Usage` if the value is not valid UTF-8. */
  get text(): string | null {
    return textOf(this.#ofAuthor());
  }

  /** The versions in the proof, oldest first. */
  get versions(): Version[] {
    return this.facts.versions.map(withBytes);
  }

  #ofAuthor(): Content {
    if (this.facts.state === "no-author") throw new NotFound(`${this.facts.author} is no author's id`);
    return this.facts;
  }
}

/** The proof of the latest version of a name, or the proof that the name has no value. */
export class NamedValue extends NameProof {
  declare readonly facts: Fields & results.ProvenNameFacts;

  /** The state of the latest value. The proof contains the value only if the state is "present". */
  get state(): results.ProvenNameFacts["state"] {
    return this.facts.state;
  }
}

/**
 * The proof of the version that a name had at a past time, or of a version with a given number.
 *
 * `versions` has that version. If the state is "uncertain", it has all versions that may have held. `facts.periods` says from
 * when until when each version certainly held.
 */
export class PastValue extends NameProof {
  declare readonly facts: Fields & results.ProvenPastFacts;

  /**
   * Like the state of a `NamedValue`, or "uncertain" if the proof does not show which version held at the time. After
   * `verify`, the state is "no-question" without `nowMs`, and "not-covered" if the file is about another time.
   */
  get state(): results.ProvenPastFacts["state"] {
    return this.facts.state;
  }
}

/** The keys of a version that decide whether it has a value. */
type Content = { version: number; state: string; value: string | null; text: string | null };

/** The states in which the proof of a past value shows neither a version nor an absence. */
const UNCERTAIN: Record<string, string> = {
  uncertain: "the proof does not show which version held at that time: read state first",
  "not-covered": "the proof does not cover that time: read state first",
  "no-question": "the file proves past versions: pass a time to verify as nowMs, or read versions",
};

function checkCertain(state: string): void {
  const why = UNCERTAIN[state];
  if (why !== undefined) throw new Refused(why, "VALUE_UNCERTAIN");
}

/** The value of a version, or null for an absent name. Throws `Refused` in every other state. @internal */
export function bytesOf({ state, version, value }: Content): Uint8Array | null {
  if (state === "present" || state === "absent") return unhex(value);
  checkCertain(state);
  if (state === "deleted") throw new Refused(`the name was deleted in version ${version}: read state first`, "VALUE_DELETED");
  throw new Refused(`version ${version} exists, but its value is ${state}: read state first`, `VALUE_${state.toUpperCase()}`);
}

/** Like `bytesOf`, but decoded as UTF-8. @internal */
export function textOf(content: Content): string | null {
  if (bytesOf(content) && content.text === null) throw new Usage(`version ${content.version} is no text: read value`);
  return content.text;
}

/** The facts of a version, with its value as bytes. @internal */
export function withBytes<Result extends { value: string | null }>(facts: Result): WithBytes<Result> {
  return { ...facts, value: unhex(facts.value) };
}

function unhex(digits: string | null): Uint8Array | null {
  if (digits === null) return null;
  const decoded = new Uint8Array(digits.length / 2);
  // The digits are from the WebAssembly part, so they are valid and in lower case.
  const nibble = (at: number) => digits.charCodeAt(at) - (digits.charCodeAt(at) < 97 ? 48 : 87);
  for (let at = 0; at < decoded.length; at++) decoded[at] = 16 * nibble(2 * at) + nibble(2 * at + 1);
  return decoded;
}

/**
 * Verifies the content of a proof file offline.
 *
 * An applicant's proof is about a numbered row. To verify also that the row belongs to a particular person, pass an
 * `opening`.
 *
 * By default, the effective status of a health code is the status at the proof's `latestAsOfMs`, because the file cannot
 * show later orders. With `nowMs`, the result is the status at that time, assuming that no later entry has changed the
 * code.
 *
 * The proof of a past value does not contain the time that was requested, so pass that time as `nowMs`.
 */
export function verify(file: string | Bytes, chainId: string, opening?: Opening, nowMs?: number): Proof {
  const pinned = id("the chain id", chainId);
  const content = text("the proof file", file);
  // Without a salt, the row would not be opened.
  const salt = opening ? id("the salt", opening.salt) : "";
  const { identity = "", holderKey = "" } = opening ?? {};
  const requestedMs = nowMs === undefined ? undefined : time(nowMs);
  const facts = checked(InvalidProof, () => program.verify(content, pinned, salt, identity, holderKey, requestedMs, Date.now()));
  const proven: Facts = JSON.parse(facts);
  if (proven.kind === "kv") return new NamedValue(content, proven);
  if (proven.kind === "kv-past") return new PastValue(content, proven);
  return new Proof(content, proven);
}

/** Returns the hash under which a document is recorded. */
export function hashDocument(document: string | Bytes): string {
  const content = typeof document === "string" ? new TextEncoder().encode(document) : bytes("the document", document);
  return checked(Usage, () => program.hashDocument(content));
}

/** Returns the hash of a name in the register of the author with this id. The conditions of a draft have only such hashes. */
export function hashName(author: string, name: string): string {
  return checked(Usage, () => program.hashName(id("the author's id", author), wellFormed("the name", name)));
}
