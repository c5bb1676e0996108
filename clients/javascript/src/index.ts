// The JavaScript client library of Cairn, a permissioned, append-only ledger.
//
// The library connects to the nodes of a ledger, signs and records entries, and verifies the nodes' responses. It runs in
// Node.js and in browsers. docs/develop/clients.md has a guide with examples.

export type { Period } from "./author-entries.js";
export { type Fields, Key, SignedEntry } from "./entry.js";
export { CairnError, InvalidProof, NotFound, Outdated, Refused, Unknown, Usage } from "./errors.js";
export type { Bytes } from "./given.js";
export type { SignedDraft, WaitingDraft } from "./inbox.js";
export type { IndexOptions } from "./indexes.js";
export type { Past } from "./kv.js";
export type { Signal } from "./lifetime.js";
export type { Listing, ListOptions, Pages } from "./listing.js";
export type { Reading } from "./own.js";
export { type Certified, connect, type Ledger, type Options, type Recorded, type Recording, type Status } from "./ledger.js";
export { Gate, makePass, type Pass, type Policy, type Verdict } from "./passes.js";
export type { Certificate, CodeStatus, Entry, Facts, NamedValue, Opening, PastValue, Proof, RecordedWrite, Version } from "./proof.js";
export { hashDocument, hashName, verify } from "./proof.js";
export type { Condition, Deleting, Deletion, Item, Putting, TransactionOptions, TransactionWrite } from "./put.js";
export { ready } from "./ready.js";
export type { Written } from "./results.js";
export type { Value, Values } from "./values.js";
export type { Change, ChangedVersion, WatchOptions } from "./watch.js";
