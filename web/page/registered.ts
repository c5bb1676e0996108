// The offices that a ledger has got after its genesis. On a ledger of institutions, these are all but the members.

import { type FirstAuthor, roleKey } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { registration } from "./authors.js";
import { receipt } from "./entry-proof.js";
import { lastLeaves } from "./leaves.js";
import { numbers, strings, text } from "./message.js";
import type { Session } from "./session.js";

/** The receipts that are fetched together. */
const AT_ONCE = 64;

export type Registered = Pick<FirstAuthor, "id" | "name" | "role">;

/** The authors that entries of a kind are about, the newest first, and the institutions whose indexes say so. */
export async function subjects(session: Session, kind: string, most = Number.POSITIVE_INFINITY): Promise<Answer<{ ids: string[]; by: string[] }>> {
  const newest = await session.checkpoint();
  if (newest instanceof Unknown) return newest;
  const ids = new Set<string>();
  let [by, left, wrong]: [string[], number, number] = [[], most, 0];
  for (let end = newest.entries; end > 0 && left > 0; ) {
    const named = await lastLeaves(session, { kind, signer: "" }, end);
    if (named instanceof Unknown) return named;
    // The weakest part counts.
    if (by.length === 0 || named.by.length < by.length) by = named.by;
    const leaves = named.leaves.slice(0, left);
    [left, end] = [left - leaves.length, named.first];
    while (leaves.length > 0) {
      for (const found of await Promise.all(leaves.splice(0, AT_ONCE).map((leaf) => receipt(session, String(leaf))))) {
        if (found instanceof Unknown) return found;
        if (found.entry.kind === kind) ids.add(found.entry.subject);
        else wrong++;
      }
      // Otherwise one index could have the page fetch the whole ledger.
      if (wrong >= AT_ONCE) return new Unknown("unproven", `an index of ${named.by.join(" or ")} names entries of other kinds`);
    }
  }
  return { ids: [...ids], by };
}

/** The offices of the genesis, and the `most` that were registered last. `gap` says why some of those are missing. */
export async function someOffices(session: Session, most: number): Promise<{ offices: Registered[]; gap: Unknown | undefined }> {
  const later = await subjects(session, "author-register", most);
  const one = async (id: string): Promise<Answer<Registered>> => {
    const fields = await registration(session, id);
    if (fields instanceof Unknown) return fields;
    return { id, name: text(strings(fields, "name")[0]), role: roleKey(numbers(fields, "role")[0] ?? 0) };
  };
  const answers = later instanceof Unknown ? [later] : await Promise.all(later.ids.map(one));
  const known = answers.flatMap((office) => (office instanceof Unknown ? [] : [office]));
  return { offices: [...session.ledger.firstAuthors, ...known], gap: answers.find((office) => office instanceof Unknown) };
}
