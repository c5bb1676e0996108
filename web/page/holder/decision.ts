// Who decided an appeal, and when. The map names only the entry, so this needs a member, and is not stored.

import { type Answer, Unknown } from "../answer.js";
import { type Office, officeOf } from "../authors.js";
import { receipt } from "../entry-proof.js";
import type { Session } from "../session.js";

export type Decision = { leaf: number; office: Office; recordedByMs: number };

export async function decisionAt(session: Session, leaf: number): Promise<Answer<Decision>> {
  const found = await receipt(session, String(leaf));
  if (found instanceof Unknown) return found;
  const { signers: [key = ""], recordedByMs } = found.entry;
  const office = await officeOf(session, key);
  return office instanceof Unknown ? office : { leaf, office: office ?? { id: key, name: key }, recordedByMs };
}
