// What the frame gives to each part of the page.

import type { Answer } from "./answer.js";
import type { Session } from "./session.js";

/** What one entry of the history keeps, by name. */
export type Kept = Map<string, unknown>;

/** The environment of a part. */
export type Place = {
  /** The ledger, once the program is there and a node has answered. */
  readonly session: Promise<Answer<Session>>;
  name: string;
  /** Ends when another part replaces this one. */
  signal: AbortSignal;
  kept: Kept;
  /** Whether the page's program runs, with or without a ledger. */
  runs: () => boolean;
  /** Looks for the ledger again where it was not found. */
  reopen: () => Promise<void>;
  /** The same, and shows the part anew. */
  again: () => void;
};
