// Passes: a health code's status with its proof in one QR code, which gates verify offline.

import { checked, Usage } from "./errors.js";
import { type Bytes, id, text, time } from "./given.js";
import * as program from "./program.js";
import { Proof } from "./proof.js";
import type { CreatedPass, GateVerdict } from "./results.js";

export type Pass = {
  /** The content of the QR code. */
  text: string;
  /** What the pass shows, with the same keys as `cairn pass show -o json`. */
  facts: CreatedPass;
};

/**
 * Creates a pass from the proof of a health code, as returned by `Ledger.code` or `verify`. Works offline.
 *
 * `salt` is the salt that the holder received with the health code. With the salt, a gate can match the pass to an ID card.
 * `paper` marks the pass as printed. Throws `NotFound` if the health code was never issued.
 */
export function makePass(proof: Proof, { salt, paper = false }: { salt?: string; paper?: boolean } = {}): Pass {
  if (!(proof instanceof Proof)) {
    throw new Usage("a pass is created from the proof of a health code: makePass(await ledger.code(code))");
  }
  if (typeof paper !== "boolean") throw new Usage("paper must be true or false, or be omitted");
  const opening = salt === undefined ? undefined : id("the salt", salt);
  const make = () => program.makePass(proof.file, proof.facts.chain_id, opening, paper, Date.now());
  const facts = JSON.parse(checked(Usage, make));
  return { text: facts.pass, facts };
}

/** A gate policy, which specifies what a gate accepts. `cairn pass verify --help` explains the keys. */
export type Policy = {
  max_age_s?: number;
  clock_tolerance_s?: number;
  accept?: ("green" | "yellow" | "red")[];
  regions?: string[];
  id_card?: boolean;
  region?: string;
  rejections_of?: string[];
  recognitions_of?: string[];
  paper?: { max_age_s: number; id_card?: boolean };
  recognised?: { chain_id: string; regions?: string[]; until: string | Date }[];
};

/** A gate's decision. */
export type Verdict = {
  accepted: boolean;
  /** Why the pass was rejected, as a stable name, or "". */
  reason: string;
  /** Why the pass was rejected, as a human-readable message, or "". */
  message: string;
  /** The keys of `cairn pass verify -o json`. If the proof is valid, they include `code` and `effective_status`. */
  facts: GateVerdict;
};

/** Verifies passes offline. */
export class Gate {
  readonly #gate: program.Gate;

  /**
   * `trust` is the content of a trust file, from `Ledger.trustFile` or `cairn trust export`. By default, the gate accepts green
   * passes of this ledger that are at most an hour old.
   */
  constructor(trust: string | Bytes, chainId: string, policy: Policy = {}) {
    const [file, pinned] = [text("the trust file", trust), id("the chain id", chainId)];
    this.#gate = checked(Usage, () => new program.Gate(file, pinned, JSON.stringify(policy)));
  }

  /** Accepts or rejects a scanned pass. If you pass `idCard`, it must be the number of the holder's ID card. */
  verify(pass: string, { idCard, nowMs }: { idCard?: string; nowMs?: number } = {}): Verdict {
    // A number would have lost digits.
    if (idCard !== undefined && typeof idCard !== "string") throw new Usage("idCard must be a string, or be omitted");
    const facts = JSON.parse(checked(Usage, () => this.#gate.judge(text("the pass", pass), time(nowMs), idCard)));
    return { accepted: facts.verdict === "accepted", reason: facts.reason ?? "", message: facts.message ?? "", facts };
  }
}
