// The names of authors. Those that were registered after the genesis, and later keys, are proven from the map.

import { Unknown } from "./answer.js";
import { h } from "./dom.js";
import { hex, read, strings, text } from "./message.js";
import type { Session } from "./session.js";

/** Finds the name for an author's key or id; undefined if it is not known. */
export type Names = (key: string) => Promise<string | undefined>;

/** A key belongs to one author for ever, and an author keeps its name. A page shows one ledger. */
const known = new Map<string, Promise<string | undefined>>();

export function names(session: Session): Names {
  return async (key) => {
    const first = session.ledger.firstAuthor(key);
    if (first) return first;
    const asked = known.get(key) ?? registered(session, key);
    known.set(key, asked);
    const name = await asked;
    if (name === undefined) known.delete(key);
    return name;
  };
}

async function registered(session: Session, key: string): Promise<string | undefined> {
  const field = async (namespace: string, key: string, message: string, name: string) => {
    const value = await session.value(namespace, key);
    return value instanceof Unknown || !value.bytes ? undefined : strings(read(message, value.bytes), name)[0];
  };
  const id = await field("author key", key, "AuthorKey", "author");
  const name = id && (await field("author", hex(id), "Author", "name"));
  return name && text(name);
}

/** Shows the key until the name is there. */
export function author(names: Names, key: string): HTMLElement {
  const element = h("bdi", { class: "code" }, key);
  void names(key).then((name) => {
    if (!name) return;
    element.className = "";
    element.textContent = name;
  });
  return element;
}
