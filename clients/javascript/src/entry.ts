// Keys, and signed entries that are not recorded yet.

import { checked, Usage } from "./errors.js";
import { type Bytes, bytes, id, text } from "./given.js";
import * as program from "./program.js";

const KEY_FILE = /^cairn-author-key-v1 ([0-9a-f]{64})\s*$/;

/** An author's signing key. */
export class Key {
  readonly #secret: Uint8Array;
  /** The public key, 64 hex digits. */
  readonly publicKey: string;

  /** Creates a key from 32 secret bytes. */
  constructor(secret: Bytes) {
    // A copy: the caller may overwrite its own.
    this.#secret = Uint8Array.from(bytes("the key", secret));
    this.publicKey = checked(Usage, () => program.publicKey(this.#secret));
  }

  /** Generates a new key. To keep the key, save `text` to a file. */
  static create(): Key {
    return new Key(crypto.getRandomValues(new Uint8Array(32)));
  }

  /** Parses the content of a key file, in the format that `cairn key new` writes. */
  static parse(file: string | Bytes): Key {
    const digits = KEY_FILE.exec(text("the key file", file))?.[1];
    if (!digits) throw new Usage("this is no author key: the file has one line, cairn-author-key-v1 and 64 hex digits");
    return new Key(Uint8Array.from(digits.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16)));
  }

  /** The text of the key file. Store it in a file that only the owner can read. */
  get text(): string {
    const digits = Array.from(this.#secret, (byte) => byte.toString(16).padStart(2, "0"));
    return `cairn-author-key-v1 ${digits.join("")}\n`;
  }

  /** A copy of the 32 secret bytes. */
  get secret(): Uint8Array {
    return this.#secret.slice();
  }
}

/** A signed entry that is not recorded yet. Others may have to approve it first. */
export class SignedEntry {
  /** The text of the draft file, in the format that `cairn entry draft` writes. Others can read and approve the draft. */
  readonly file: string;
  /** The id under which the entry will be recorded. */
  readonly entryId: string;

  /** Parses the content of a draft file. */
  constructor(file: string | Bytes) {
    this.file = text("the draft file", file);
    this.entryId = checked(Usage, () => program.entryId(this.file));
  }

  /**
   * The content of the entry: the envelope, the body and the signatures. `public_fields` lists the fields of `body` that
   * everybody can read. The body of a transaction has only hashes. Its names and values are in `writes`, where `is_public`
   * says who can read each, and `is_deletion` marks a deletion. `body.conditions` lists the versions that the transaction
   * requires of other names. Conditions have only the hashes of the names, which `hashName` computes.
   */
  get fields(): Fields {
    return JSON.parse(program.showEntry(this.file));
  }

  /** Returns the entry with one more approval. Review `fields` before you sign an entry that somebody else wrote. */
  approve(key: Key, chainId: string): SignedEntry {
    const pinned = id("the chain id", chainId);
    return new SignedEntry(checked(Usage, () => program.approve(this.file, pinned, key.secret)));
  }
}

/** What a node needs of a signed entry. @internal */
export type Submitted = Pick<SignedEntry, "file" | "entryId">;

/** The fields of a message, as in docs/spec/formats.md. */
// biome-ignore lint/suspicious/noExplicitAny: they depend on the kind of the entry.
export type Fields = Record<string, any>;
