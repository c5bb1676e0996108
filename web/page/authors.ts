// Who is behind an author's key. Those that were registered after the genesis, and later keys, are proven from the map.

import { type Answer, Unknown } from "./answer.js";
import { type Child, h } from "./dom.js";
import { type Read, hex, read, strings, text } from "./message.js";
import type { Session } from "./session.js";
import { t } from "./words.js";

/** An author. Its id is its first key. */
export type Office = { id: string; name: string };

/** Finds the name for an author's key or id; undefined if it is not known. */
export type Names = (key: string) => Promise<string | undefined>;

/** A key belongs to one author for ever, and an author keeps its name. A page shows one ledger. */
const known = new Map<string, Promise<Answer<Office | undefined>>>();

/** The author with this key or id; undefined where the ledger proves that there is none. */
export async function officeOf(session: Session, key: string): Promise<Answer<Office | undefined>> {
  const name = session.ledger.firstAuthor(key);
  if (name) return { id: key, name };
  const asked = known.get(key) ?? registered(session, key);
  known.set(key, asked);
  const found = await asked;
  if (!found || found instanceof Unknown) known.delete(key);
  return found;
}

export function names(session: Session): Names {
  return async (key) => {
    const found = await officeOf(session, key);
    return found instanceof Unknown ? undefined : found?.name;
  };
}

async function registered(session: Session, key: string): Promise<Answer<Office | undefined>> {
  const owner = await session.value("author key", key);
  if (owner instanceof Unknown) return owner;
  if (!owner.bytes) return undefined;
  const id = hex(strings(read("AuthorKey", owner.bytes), "author")[0]);
  const found = await registration(session, id);
  return found instanceof Unknown ? found : { id, name: text(strings(found, "name")[0]) };
}

/** The fields of an author that is known to exist, as they are now. A revoked one has no `public_key`. */
export async function registration(session: Session, id: string): Promise<Answer<Read[]>> {
  const found = await session.value("author", id);
  if (found instanceof Unknown) return found;
  return found.bytes ? read("Author", found.bytes) : new Unknown("behind", `no author ${id} yet`);
}

/** Whether the key of an author that is known to exist is revoked. */
export async function isRevoked(session: Session, id: string): Promise<Answer<boolean>> {
  const fields = await registration(session, id);
  return fields instanceof Unknown ? fields : strings(fields, "public_key").length === 0;
}

export function officeLink({ id, name }: Office): HTMLElement {
  return h("a", { href: `#/office/${id}` }, name);
}

export function officeLinks(offices: Office[]): Child {
  return h("span", null, ...offices.flatMap((one, at) => [at > 0 && t("、", ", "), officeLink(one)]));
}

/** A link that shows the key until the name is there. */
export function author(names: Names, key: string): HTMLElement {
  const element = officeLink({ id: key, name: key });
  element.className = "code";
  void names(key).then((name) => name && Object.assign(element, { className: "", textContent: name }));
  return element;
}
