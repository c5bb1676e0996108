// Records entries, and reads what is recorded.

import { type Fields, type Key, SignedEntry } from "./entry.js";
import { checked, InvalidProof, NotFound, Refused, Unknown, Usage } from "./errors.js";
import { id, index } from "./given.js";
import { type Judge, Nodes, type Question } from "./nodes.js";
import { Known, type Wanted } from "./program.js";
import { type Entry, type Facts, type Proof, verify } from "./proof.js";

/** How many entries are read at once. */
const PAGE = 200;
/** How long a node waits for the certificate of an entry. */
const CERTIFIED_MS = 10_000;
/** States of an entry that was submitted and not rejected. */
const SUBMITTED = ["pending", "committed", "certified"];
/** An older proof is from a node that is behind: members renew the newest certificate every 3 seconds. */
const OLD_MS = 20_000;

export type Options = {
  /** Limits each call, with all its retries. By default 60 seconds. */
  timeoutMs?: number;
  /**
   * A code's status, a lottery, a document and any other value of the ledger's map may change, so `Unknown` is thrown if
   * the newest certificate is older. By default 30 seconds; Infinity accepts any age.
   */
  maxAgeMs?: number;
};

export type Recording = {
  /** Keys of those who approve the entry. */
  approvers?: Key[];
  /**
   * Whether anybody may read the body. By default the kind decides: bodies that name people, such as health codes, are
   * for auditors and the nodes' operators only, and others are public.
   */
  public?: boolean;
};

/** The state of an entry. */
export type Status = {
  entry_id: string;
  state: "unknown" | "pending" | "committed" | "certified" | "rejected";
  /** 0 as long as the entry is in no block, and so is `height`. */
  leaf_index: number;
  /** Of the entry's block. */
  height: number;
  /** Why it was rejected, such as "EVIDENCE_EXISTS", or "". */
  reason: string;
  detail: string;
};

/** An entry of the log. It is proven, but not its block: `height` and `timestamp_ms` are as the node says. */
export type Recorded = Entry & {
  height: number;
  /** In milliseconds since 1970. */
  timestamp_ms: number;
};

declare const process: { env?: Record<string, string | undefined> } | undefined;

/** What was given, or an environment variable of Node.js. */
function setting(what: string, given: string | undefined, variable: string): string {
  const value = given || (typeof process === "undefined" ? undefined : process.env?.[variable]);
  if (!value) throw new Usage(`${what} is missing: pass it to connect, or set the environment variable ${variable}`);
  return value;
}

/** Why the rules reject an entry. */
function rejection({ reason, detail }: { reason: string; detail: string }): string {
  return detail ? `${reason}: ${detail}` : reason;
}

/**
 * Connects to a ledger. `nodes` are addresses such as "notary.example:7401" or "https://notary.example", and `chainId` is
 * the ledger's id, from a source that you trust. Without them, the environment variables CAIRN_NODE, with commas between
 * addresses, and CAIRN_CHAIN_ID count, as for the command `cairn`.
 */
export async function connect(
  nodes?: string | string[],
  chainId?: string,
  { timeoutMs = 60_000, maxAgeMs = 30_000 }: Options = {},
): Promise<Ledger> {
  const named = Array.isArray(nodes) ? nodes : setting("the address of a node", nodes, "CAIRN_NODE").split(",");
  const pinned = id("the chain id", setting("the chain id", chainId, "CAIRN_CHAIN_ID"));
  const asked = new Nodes(
    named.map((node) => node.trim()),
    timeoutMs,
  );
  const genesis: Judge<Known> = (answer) => checked(InvalidProof, () => new Known(answer, pinned));
  const known = await asked.ask({ path: "/api/v1/genesis" }, genesis, asked.deadline());
  return new Ledger(asked, known, pinned, maxAgeMs);
}

/** A connection to the nodes of one ledger. */
export class Ledger {
  readonly #nodes: Nodes;
  readonly #known: Known;
  readonly #maxAgeMs: number;

  /** @internal */
  constructor(
    nodes: Nodes,
    known: Known,
    readonly chainId: string,
    maxAgeMs: number,
  ) {
    this.#maxAgeMs = maxAgeMs;
    this.#nodes = nodes;
    this.#known = known;
  }

  /** The ledger's name. */
  get name(): string {
    return this.#known.name;
  }

  /** The node that is asked at present. */
  get node(): string {
    return this.#nodes.node;
  }

  /**
   * Signs an entry, submits it, and waits until it is certified. `kind` and `fields` are those of `cairn entry new`.
   * Whoever calls this again with the same arguments within five minutes, for example after an interruption, gets the result
   * of the first call: nothing is recorded twice.
   */
  async record(kind: string, fields: Fields, key: Key, options: Recording = {}): Promise<Status> {
    const until = this.#nodes.deadline();
    const wanted = this.#want(kind, fields, key, options);
    const earlier = await this.#notRejected(wanted, 0, until);
    if (earlier.isSubmitted) return this.#submit(earlier.entry, until);
    const { entry, isSubmitted } = await this.#notRejected(wanted, 1, until);
    if (!isSubmitted) await this.#checkNew(entry, until);
    return this.#submit(entry, until);
  }

  /** The first such entry that was not rejected: what was rejected can only be said again by another entry. */
  async #notRejected(wanted: Wanted, step: 0 | 1, until: number) {
    for (let attempt = 0; ; attempt++) {
      const entry = new SignedEntry(this.#known.signAgain(wanted, step, attempt));
      const { state } = await this.#status(entry.entryId, until);
      if (state !== "rejected") return { entry, isSubmitted: SUBMITTED.includes(state) };
    }
  }

  /** Checks an entry that was not submitted before, as far as is known. */
  async #checkNew(entry: SignedEntry, until: number): Promise<void> {
    try {
      await this.#check(entry, until);
    } catch (error) {
      // If an equal call submitted it since, the rules compare it with itself.
      if (!(error instanceof Refused)) throw error;
      const { state } = await this.#status(entry.entryId, until);
      if (!SUBMITTED.includes(state)) throw error;
    }
  }

  /** Signs an entry as its author, without submitting it. Each call makes another entry. */
  sign(kind: string, fields: Fields, key: Key, options: Recording = {}): SignedEntry {
    const random = crypto.getRandomValues(new Uint8Array(16));
    return new SignedEntry(this.#known.sign(this.#want(kind, fields, key, options), random));
  }

  #want(kind: string, fields: Fields, key: Key, options: Recording): Wanted {
    const approvers = (options.approvers ?? []).flatMap((approver) => [...approver.secret]);
    const isPublic = options.public;
    // WebAssembly would read the text "false" as true, and publish the body.
    if (typeof (isPublic ?? false) !== "boolean") throw new Usage("public must be true or false, or be left out");
    return checked(Usage, () =>
      this.#known.want(kind, JSON.stringify(fields), isPublic, Date.now(), key.secret, Uint8Array.from(approvers)),
    );
  }

  /** Whose approvals an entry lacks. Throws `Refused` if the rules would reject it for another reason. */
  async check(entry: SignedEntry): Promise<string[]> {
    return this.#check(entry, this.#nodes.deadline());
  }

  #check(entry: SignedEntry, until: number): Promise<string[]> {
    const question = { path: "/api/v1/entries/check", body: entry.file };
    const judge: Judge<string[]> = (text) => {
      const answer = JSON.parse(text);
      if (!answer.reason) return answer.awaited;
      const message = `the rules would reject this entry, so it was not submitted: ${rejection(answer)}`;
      throw new Refused(message, answer.reason);
    };
    return this.#nodes.ask(question, judge, until);
  }

  /** Submits a signed entry, and waits until it is certified. It is recorded once, however often it is submitted. */
  async submit(entry: SignedEntry): Promise<Status> {
    return this.#submit(entry, this.#nodes.deadline());
  }

  #submit(entry: SignedEntry, until: number): Promise<Status> {
    const question = { path: "/api/v1/entries?wait_for=certified", body: entry.file, waitsMs: CERTIFIED_MS };
    const id = entry.entryId;
    const judge: Judge<Status> = (answer) => {
      const status = statusOf(id, answer);
      if (status.state === "certified") return status;
      if (status.state === "rejected") {
        const message = `entry ${id} was rejected by the rules in block ${status.height}: ${rejection(status)}`;
        throw new Refused(message, status.reason);
      }
      throw new Unknown(`entry ${id} was submitted and is ${status.state}`);
    };
    return this.#nodes.ask(question, judge, until);
  }

  /** The state of an entry, as a node says it. `receipt` proves it. */
  async status(entryId: string): Promise<Status> {
    return this.#status(id("the entry's id", entryId), this.#nodes.deadline());
  }

  #status(id: string, until: number): Promise<Status> {
    return this.#nodes.ask({ path: `/api/v1/entries/${id}/status` }, (answer) => statusOf(id, answer), until);
  }

  /** Proves that an entry is recorded, by its id or its leaf index. */
  async receipt(entry: string | number): Promise<Proof> {
    const asked = typeof entry === "number" ? index("the leaf index", entry) : id("the entry's id", entry);
    const isAsked = (facts: Facts) => [facts["entry_id"], facts["leaf_index"]].includes(asked);
    return this.#prove(`/api/v1/entries/${asked}/receipt`, "receipt", isAsked, this.#nodes.deadline());
  }

  /** Proves the status of a health code, or that it was never issued: then `value` is null. */
  async code(code: string): Promise<Proof> {
    return this.value("code", id("the code", code));
  }

  /** Proves the state of a lottery, or that there is none. */
  async lottery(lotteryId: string): Promise<Proof> {
    return this.value("lottery", id("the lottery's id", lotteryId));
  }

  /** Proves that a document is recorded as evidence, or that it is not. See `hashDocument`. */
  async document(hash: string): Promise<Proof> {
    return this.value("evidence", id("the document's hash", hash));
  }

  /** Proves a value of the ledger's map, or that a key, in hex, has none. docs/formats.md lists the namespaces. */
  async value(namespace: string, key: string): Promise<Proof> {
    return this.#value(namespace, key, this.#nodes.deadline());
  }

  #value(namespace: string, key: string, until: number): Promise<Proof> {
    const digits = key.toLowerCase();
    if (!/^([0-9a-f]{2})*$/.test(digits)) throw new Usage("the key must be hex digits, two for each byte");
    const path = `/api/v1/map/${encodeURIComponent(namespace)}/${digits}`;
    const isAsked = (facts: Facts) => facts["namespace"] === namespace && facts["key"] === digits;
    return this.#prove(path, "receipt", isAsked, until);
  }

  /** Proves the result of one row of a lottery. Serials count from 0. */
  async applicant(lotteryId: string, serial: number): Promise<Proof> {
    const until = this.#nodes.deadline();
    const lottery = id("the lottery's id", lotteryId);
    const isAsked = (facts: Facts) => facts["lottery_id"] === lottery && facts["serial"] === serial;
    const path = `/api/v1/lotteries/${lottery}/applicants/${index("the serial", serial)}`;
    try {
      return await this.#prove(path, "proof", isAsked, until);
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
      // A node that finds nothing proves nothing.
      const { value } = await this.#value("lottery", lottery, until);
      if (value && serial < value.rows) throw new Unknown(`${error.message}, although the lottery has this row`);
      throw error;
    }
  }

  async #prove(path: string, field: string, isAsked: (facts: Facts) => boolean, until: number): Promise<Proof> {
    const judge: Judge<Proof> = (answer) => {
      const proof = verify(String(JSON.parse(answer)[field]), this.chainId);
      if (!isAsked(proof.facts)) throw new InvalidProof("the node proved something else");
      return proof;
    };
    const first = await this.#nodes.ask({ path }, judge, until).catch((error) => {
      if (error instanceof NotFound) return error;
      throw error;
    });
    if (!(first instanceof NotFound) && !mayHaveChanged(first)) return first;
    // The node may be behind, so all are asked, and the newest answer counts.
    const [newest = first] = (await this.#nodes.askAll({ path }, judge, until)).sort(
      (one, other) => other.latestAsOfMs - one.latestAsOfMs,
    );
    if (newest instanceof NotFound) throw newest;
    const ageMs = age(newest);
    if (newest.facts.kind === "entry" || ageMs <= this.#maxAgeMs) return newest;
    throw new Unknown(
      `the newest certificate is ${Math.round(ageMs / 1000)} s old, so this may have changed since: the ledger has no ` +
        "quorum, the node is cut off, or this machine's clock is wrong",
    );
  }

  /** How many entries are recorded. Whoever only wants new ones follows the log from there. */
  async size(): Promise<number> {
    const judge: Judge<number> = async (answer, more) => {
      try {
        return this.#known.size(answer);
      } catch {
        await this.#learn(more);
        return checked(InvalidProof, () => this.#known.size(answer));
      }
    };
    return this.#nodes.ask({ path: "/api/v1/checkpoint" }, judge, this.#nodes.deadline());
  }

  /** Learns the members that are not known yet. */
  async #learn(more: (question: Question) => Promise<string>): Promise<void> {
    const changes = () => more({ path: `/api/v1/epoch-changes?known_epoch=${this.#known.epoch}` });
    while (this.#known.learn(await changes())) {}
  }

  /** All verified entries from a leaf on, up to the newest. */
  async *entries(startLeaf = 0): AsyncGenerator<Recorded> {
    for (let start = index("the leaf index", startLeaf); ; ) {
      const page = await this.#page(start);
      yield* page;
      if (page.length === 0) return;
      start += page.length;
    }
  }

  /**
   * Like `entries`, but waits for new ones. It throws `Unknown` if no node answers in time. To continue later, store
   * `leaf_index` of the last entry, and start after it.
   */
  async *follow(startLeaf = 0, pauseMs = 1_000): AsyncGenerator<Recorded> {
    for (let start = startLeaf; ; ) {
      for await (const entry of this.entries(start)) {
        start = entry.leaf_index + 1;
        yield entry;
      }
      await new Promise((resume) => setTimeout(resume, pauseMs));
    }
  }

  #page(start: number): Promise<Recorded[]> {
    const judge: Judge<Recorded[]> = async (listing, more) => {
      const listed: Recorded[] = JSON.parse(listing).entries;
      if (listed.length === 0) return [];
      const body = JSON.stringify({ leaf_indexes: listed.map((entry) => entry.leaf_index) });
      const proofs = await more({ path: "/api/v1/inclusions", body });
      const prove = () => JSON.parse(this.#known.entries(start, listing, proofs));
      try {
        return prove();
      } catch {
        // Members may have changed since.
        await this.#learn(more);
        return prove();
      }
    };
    const path = `/api/v1/entries?page_size=${PAGE}&start_leaf=${start}`;
    return this.#nodes.ask({ path }, judge, this.#nodes.deadline());
  }
}

/** Whether another node may prove something newer. An entry does not change. */
function mayHaveChanged(proof: Proof): boolean {
  return proof.facts.kind !== "entry" && age(proof) > OLD_MS;
}

/** How old a proof's certificate is. This machine's clock may be behind. */
function age(proof: Proof): number {
  return Math.abs(Date.now() - proof.latestAsOfMs);
}

function statusOf(id: string, answer: string): Status {
  const { status } = JSON.parse(answer);
  if (status.entry_id !== id) throw new InvalidProof("the node answered about another entry");
  return status;
}
