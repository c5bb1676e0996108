// Why a call failed.

import { isReady } from "./program.js";

/** The base class of the library's errors. The message explains what is wrong, and what to do. */
export class CairnError extends Error {
  /** @internal The cause if nothing more is known. */
  static readonly usualCause: string = "FAILED";
  /**
   * Like `reason`, but never empty. For an unknown outcome, `cause` gives the explanation, such as "NO_QUORUM" or
   * "OLD_ANSWER".
   */
  override readonly cause: string;
  /** Whether a retry of the same call may succeed. */
  readonly retryable: boolean;
  /**
   * Whether a write may have taken effect, or still may. Only `Unknown` can have this outcome. If false, the write has
   * failed for good.
   */
  isOutcomeUnknown = false;
  /** If the outcome is unknown, the ids of the entries that may be recorded. */
  entryIds: string[] = [];

  constructor(
    message: string,
    /** A stable, machine-readable name, such as "EVIDENCE_EXISTS", or "". */
    readonly reason = "",
    cause = "",
  ) {
    super(message);
    this.name = new.target.name;
    this.cause = cause || reason || new.target.usualCause;
    this.retryable = this instanceof Unknown;
  }
}

/** The ledger's rules or a node refused the request. `reason` identifies why. */
export class Refused extends CairnError {
  /** The names whose values were not written, if the call wrote to a register. */
  names: string[] = [];
  /** @internal The block in which the rules rejected an entry, as a node says, or 0. */
  height = 0;
}

/** The requested object does not exist, or is not recorded yet. */
export class NotFound extends CairnError {
  /** @internal */
  static override readonly usualCause = "NOT_FOUND";
}

/**
 * The nodes did not give the result in time. Never treat this error as a "no". After a write, `isOutcomeUnknown` says whether
 * the write may have taken effect. Repeat such a write only with the same idempotency key.
 */
export class Unknown extends CairnError {
  /** @internal */
  static override readonly usualCause = "NO_ANSWER";
  /** If the author's quota is used up: when a node expects the quota to reset, in milliseconds since 1970. */
  retryAtMs: number | undefined;
}

/** A response or a file failed verification. Keep it as evidence, and query another node. */
export class InvalidProof extends CairnError {
  /** @internal */
  static override readonly usualCause = "INVALID_PROOF";
}

/** The nodes respond in a newer format than this library can verify. Upgrade the library. */
export class Outdated extends CairnError {}

/** An argument is invalid. */
export class Usage extends CairnError {
  /** @internal */
  static override readonly usualCause = "USAGE";
}

/** The cause for an entry that was sent, and has no proven outcome. */
export const UNDECIDED = "UNDECIDED";

/** The error for a write that has stopped with `error`, and may have taken effect through these entries. */
export function undecided(error: CairnError, entryIds: string[], message = error.message, cause = error.cause): Unknown {
  const unknown = new Unknown(message, error instanceof Unknown ? error.reason : "", cause);
  if (error instanceof Unknown) unknown.retryAtMs = error.retryAtMs;
  unknown.isOutcomeUnknown = true;
  unknown.entryIds = [...new Set([...error.entryIds, ...entryIds])];
  return unknown;
}

type ErrorClass = new (message: string, reason?: string) => CairnError;

/** The classes that the WebAssembly part names, with a reason, in brackets before a message. */
const CLASSES: Record<string, ErrorClass> = { CairnError, InvalidProof, NotFound, Refused, Unknown, Usage };

/** Runs a function of the WebAssembly part, whose errors are those of a class unless they name another. */
export function checked<T>(kind: ErrorClass, run: () => T): T {
  if (!isReady()) throw new Usage("this browser is still loading the library: import ready, and await it first");
  try {
    return run();
  } catch (error) {
    // A crash says nothing about the argument.
    if (error instanceof WebAssembly.RuntimeError || error instanceof CairnError) throw error;
    const message = error instanceof Error ? error.message : String(error);
    const [prefix = "", name = "", reason = ""] = /^\[(\w+) (\w*)\] /.exec(message) ?? [];
    throw new (CLASSES[name] ?? kind)(message.slice(prefix.length), reason);
  }
}
