// Fetches an entry with its proof.

import { type Entry, askReceipt } from "../generated/cairn.js";
import type { Answer } from "./answer.js";
import type { Session } from "./session.js";

/** An entry, and the node's receipt of it. */
export type Found = { entry: Entry; receipt: Uint8Array };

/** The entry at this leaf, or with this id. */
export function receipt(session: Session, wanted: string): Promise<Answer<Found>> {
  return session.fetch("LedgerService/GetReceipt", askReceipt(wanted), (receipt) => ({
    entry: session.ledger.entry(wanted, receipt),
    receipt,
  }));
}
