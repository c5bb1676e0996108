// The address of a name, as `cairn kv link` writes it: #/value/LEDGER/NAME/AUTHOR.

/** Programs for messages often take the full stop after a link for a part of it. */
const ADDRESS = /^#\/value\/([0-9a-f]{8,64})\/([^/]+)\/([0-9a-f]{64})(?![0-9a-z/%])/i;
/** A whole link, also if a program has encoded its #. */
const LINK = /^https?:\/\/\S*?(?:#|%23)(\/value\/\S+)$/;

/** `ledger` is the beginning of the chain id, and `author` an id or a key. */
export type Address = { ledger: string; name: string; author: string };

export function addressOf(chainId: string, author: string, name: string): string {
  return `#/value/${chainId.slice(0, 8)}/${encodeURIComponent(name)}/${author}`;
}

/** Undefined if the address is cut or damaged. */
export function parse(fragment: string): Address | undefined {
  const [, ledger, name, author] = ADDRESS.exec(fragment) ?? [];
  if (!ledger || !name || !author) return undefined;
  try {
    return { ledger: ledger.toLowerCase(), name: decodeURIComponent(name), author: author.toLowerCase() };
  } catch {
    return undefined;
  }
}

/** The address in a scanned or pasted link, if it is that of a name. */
export function addressIn(text: string): string | undefined {
  const path = LINK.exec(text.trim())?.[1];
  return path && `#${path}`;
}
