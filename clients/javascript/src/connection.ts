// What the modules about registers need of a connection, and the reads that they share.

import type { Fields, Key, Submitted } from "./entry.js";
import { checked, InvalidProof, NotFound, Unknown } from "./errors.js";
import { type Checkpoint, proven } from "./log.js";
import { type Judge, type Nodes, type Question, WRONG_ANSWER } from "./nodes.js";
import { ownBodies } from "./own.js";
import { checkAuthor, type Known, LatestValues, valuesRequest } from "./program.js";
import type { Proof } from "./proof.js";
import { behind, type Recent } from "./recent.js";

/** The most names that a node proves at once. @internal */
export const BATCH = 1_000;
/** From this number of names on, values are read over gRPC-Web. */
const LARGE_READ = 100;
/** The proofs of the map that are requested at once. */
const PROOFS_IN_FLIGHT = 8;

/** @internal */
export type Connection = {
  chainId: string;
  known: Known;
  nodes: Nodes;
  recent: Recent<Checkpoint>;
  /** Whether the session reads registers and documents locally. */
  local: boolean;
  /** A local read: the newest proof of a value of the map, of any age, under a log of at least this size. */
  value(namespace: string, key: string, minTreeSize?: number): Promise<Proof>;
  receipt(entryId: string): Promise<Proof>;
  submit(entry: Submitted, until: number): Promise<{ leaf_index: number }>;
  /** The missing approvals of an entry. Throws `Refused` if the rules would reject it for another reason. */
  check(entry: Submitted): Promise<string[]>;
  status(entryId: string): Promise<{ state: string; leaf_index?: number }>;
  /** The proven id of each key's author, which never changes. */
  authorIds: Map<string, string>;
};

/** The fields of a request that say how recent the response has to be. @internal */
export type Consistency = { min_tree_size?: number; local?: true };

/** The fields for a read. A node refuses unknown fields, so each is sent only in an edition whose nodes all know it. @internal */
export async function consistency({ known, recent }: Connection, local: boolean, until: number): Promise<Consistency> {
  // If the edition has changed unnoticed, a read without the field would need a quorum.
  if (local && !known.hasLinearizableReads) await recent.settle(until);
  return {
    min_tree_size: (known.hasTransactions && recent.minTreeSize) || undefined,
    local: (local && known.hasLinearizableReads) || undefined,
  };
}

/** Adds these fields to the query of a path. @internal */
export function withQuery(path: string, fields: Consistency): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return given.reduce((url, [name, value]) => `${url}${url.includes("?") ? "&" : "?"}${name}=${value}`, path);
}

/**
 * Whether a verified response of this edition can be the result of the read. A node that has missed the change to linearizable
 * reads responds locally.
 * @internal
 */
export function satisfiesRead(known: Known, local: boolean, edition: number): boolean {
  const isUnconfirmed = known.noteEdition(edition);
  return local || !isUnconfirmed;
}

/** The id of the author that has or had this key. An id is its author's first key. @internal */
export async function authorOf(connection: Connection, key: string, minTreeSize = 0): Promise<string> {
  const cached = connection.authorIds.get(key);
  if (cached) return cached;
  const proof = await connection.value("author key", key, minTreeSize);
  if (!proof.value) {
    connection.recent.current(proof);
    throw new NotFound(`${key} is neither the id nor a key of an author`);
  }
  connection.authorIds.set(key, proof.value.author);
  return proof.value.author;
}

/** The proof of an author's record. Throws if its key is revoked, unless that is allowed. @internal */
export async function authorRecord(connection: Connection, author: string, allowRevoked: boolean | undefined, minTreeSize = 0): Promise<Proof> {
  const record = connection.recent.current(await connection.value("author", author, minTreeSize));
  if (!record.value) throw behind();
  checked(InvalidProof, () => checkAuthor(record.value.public_key === "", allowRevoked === true));
  return record;
}

/** Proves these namespaces and keys under a log of at least this size, and passes each file to `take`. @internal */
export function proveAll(connection: Connection, keys: [string, string][], minTreeSize: number, take: (file: string, index: number) => void): Promise<void> {
  const waiting = keys.entries();
  const prove = async ([index, [namespace, key]]: [number, [string, string]]) => {
    const { file } = await connection.value(namespace, key, minTreeSize);
    checked(InvalidProof, () => take(file, index));
  };
  return inParallel(PROOFS_IN_FLIGHT, () => waiting.next().value, prove);
}

/**
 * `isRecent` says whether a response is recent enough. If not, the nodes are asked again until the deadline. With `atTreeSize`, the
 * versions are those that were the latest when the log had that size, and the read is local. Otherwise, `local` overrides the
 * session's choice.
 * @internal
 */
export type LatestOptions = { ownKey?: Key; local?: boolean; atTreeSize?: number; isRecent?: (latest: LatestValues) => boolean; until?: number };

/** The latest versions of the first of at most `BATCH` names, under a certificate of any age. @internal */
export async function latestValues(connection: Connection, nameHashes: string[], options: LatestOptions = {}): Promise<LatestValues> {
  const { known, nodes, recent } = connection;
  const { ownKey, atTreeSize, isRecent = () => true, until = nodes.deadline() } = options;
  const local = Boolean(atTreeSize) || (options.local ?? connection.local);
  const digits = nameHashes.join("");
  const judge: Judge<LatestValues> = async (response, more, { message }) => {
    const versions: Fields[] = ownKey ? JSON.parse(response).page.versions : [];
    const lacking = versions.filter((version) => version["erased"]).map((version) => version["state"]);
    const bodies = await ownBodies(known, ownKey, lacking, more);
    const latest = await proven(known, more, () => new LatestValues(known, digits, atTreeSize, response, message, bodies));
    // An own value that is still withheld was erased after its proof was made.
    if (satisfiesRead(known, local, latest.edition) && isRecent(latest) && !(ownKey && latest.hasWithheld)) return latest;
    latest.free();
    throw behind();
  };
  const fields = await consistency(connection, local, until);
  const question: Question = { path: "/api/v1/values", body: JSON.stringify({ name_hashes: nameHashes, at_tree_size: atTreeSize, ...fields }) };
  if (nameHashes.length >= LARGE_READ && !ownKey) {
    const message = checked(InvalidProof, () => valuesRequest(digits, atTreeSize ?? 0, fields.min_tree_size ?? 0, fields.local ?? false));
    question.grpcWeb = { path: "/cairn.v1.KvService/BatchGetValues", message };
  }
  try {
    return await recent.newest(question, judge, until);
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    throw new Unknown(`no node proves the values or their absence: ${error.message}`, "", WRONG_ANSWER);
  }
}

/** Runs `work` for each item that `next` returns, for `limit` items at once. After an error, it waits for the others. @internal */
export async function inParallel<T>(limit: number, next: () => T | undefined, work: (item: T) => Promise<void>): Promise<void> {
  const errors: unknown[] = [];
  const worker = async () => {
    while (errors.length === 0) {
      const item = next();
      if (item === undefined) return;
      await work(item);
    }
  };
  await Promise.all(Array.from({ length: limit }, () => worker().catch((error) => errors.push(error))));
  if (errors.length > 0) throw errors[0];
}
