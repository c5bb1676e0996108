// Sends, finds and signs drafts through the nodes' inbox, by the rules of the Rust client.
//
// A node cannot forge a message, but it can withhold one. So the library also queries a second node.

import { authorOf, authorRecord, type Connection } from "./connection.js";
import { type Key, SignedEntry } from "./entry.js";
import { CairnError, checked, InvalidProof, Refused, Usage } from "./errors.js";
import { FOR_MEMBERS, type Judge, type More, type Question } from "./nodes.js";
import { inboxQuery, openDraftMessage, refusalOfWithdrawn, shareRequest, withApproval, withoutApprovals } from "./program.js";
import { CHECKPOINT } from "./recent.js";

/** How often a query is sent to one address: enough to meet one member again among all behind a load balancer. */
const QUERY_ATTEMPTS = 64;
/** The header in which a member's node states its number. */
const MEMBER_HEADER = "cairn-member";

/** A draft in the inbox that can still be recorded. */
export type WaitingDraft = {
  entryId: string;
  /** The id of the draft's author. */
  sender: string;
  /** The registered name of the draft's author. */
  senderName: string;
  /** The draft, with the approvals so far. Review `entry.fields` before you sign. */
  entry: SignedEntry;
};

/** What happened after an approval. */
export type SignedDraft = {
  entryId: string;
  /** Whether the entry is certified. If not, the approval was sent to the other signers. */
  isRecorded: boolean;
  /** The entry's index in the log, if the entry is recorded. */
  leafIndex: number | null;
  /** A description of each approval that is still missing. */
  awaited: string[];
};

/** A verified message about a draft. */
type Message = {
  senderKey: string;
  sentMs: number;
  isShared: boolean;
  isWithdrawal: boolean;
  entryId: string;
  authorKey: string;
  notAfterMs: number;
  approverKeys: string[];
  file: string;
};

/** @internal */
export async function sendDraft(connection: Connection, entry: SignedEntry, key: Key): Promise<void> {
  // Sending a draft again would replace its author's withdrawal, and make the old signatures usable.
  await checkNotWithdrawn(connection, await messagesAbout(connection, entry, key));
  await connection.check(entry);
  await share(connection, entry, key);
}

/** @internal */
export async function waitingDrafts(connection: Connection, key: Key): Promise<WaitingDraft[]> {
  const all = await fetchMessages(connection, key);
  const waiting: WaitingDraft[] = [];
  for (const entryId of new Set(all.map((message) => message.entryId))) {
    const messages = all.filter((message) => message.entryId === entryId);
    const { file, authorKey, notAfterMs } = messages[0] as Message;
    if (notAfterMs <= Date.now() || (await connection.status(entryId)).state !== "unknown") continue;
    const draft = new SignedEntry(withoutApprovals(file));
    if (!(await isAccepted(checkNotWithdrawn(connection, messages).then(() => connection.check(draft))))) continue;
    const sender = await authorOf(connection, authorKey);
    const senderName = (await authorRecord(connection, sender, true)).value.name;
    waiting.push({ entryId, sender, senderName, entry: await withApprovals(connection, draft, messages) });
  }
  return waiting;
}

/** @internal */
export async function signDraft(connection: Connection, draft: SignedEntry, key: Key): Promise<SignedDraft> {
  const { entryId } = checkEntry(draft);
  const recorded = (leafIndex: number) => ({ entryId, isRecorded: true, leafIndex, awaited: [] });
  const submit = async (entry: SignedEntry) => recorded((await connection.submit(entry, connection.nodes.deadline())).leaf_index);
  let entry = draft.approve(key, connection.chainId);
  const { state, leaf_index } = await connection.status(entryId);
  if (state === "certified") return recorded(leaf_index as number);
  // The rules would compare this entry with itself.
  if (state === "committed") return submit(entry);

  const messages = await messagesAbout(connection, entry, key);
  await checkNotWithdrawn(connection, messages);
  entry = await withApprovals(connection, entry, messages);
  if ((await connection.check(entry)).length === 0) return submit(entry);

  await share(connection, entry, key);
  // Of two who sign at the same time, at least one finds the other's approval now.
  entry = await withApprovals(connection, entry, await messagesAbout(connection, entry, key));
  const awaited = await connection.check(entry);
  return awaited.length === 0 ? submit(entry) : { entryId, isRecorded: false, leafIndex: null, awaited };
}

function checkEntry(entry: SignedEntry): SignedEntry {
  if (!(entry instanceof SignedEntry)) throw new Usage("the draft must be a SignedEntry, such as the entry of a draft in the inbox");
  return entry;
}

async function share({ known, nodes, recent }: Connection, { file }: SignedEntry, key: Key): Promise<void> {
  const body = checked(Usage, () => shareRequest(known, key.secret, Date.now(), file));
  const judge: Judge<string> = (response) => String(JSON.parse(response).kept_until_ms);
  await recent.opinions({ path: "/api/v1/inbox", body, isPrivate: true }, judge, nodes.deadline(), () => "");
}

async function checkNotWithdrawn(connection: Connection, messages: Message[]): Promise<void> {
  const withdrawal = messages.find((message) => message.isWithdrawal);
  if (!withdrawal) return;
  const [reason, message = ""] = refusalOfWithdrawn(withdrawal.file, await authorOf(connection, withdrawal.authorKey));
  if (reason !== undefined) throw new Refused(message, reason);
}

/** Adds the approvals in these messages, as far as the rules accept them. The rules may permit only one of two approvals. */
async function withApprovals(connection: Connection, draft: SignedEntry, messages: Message[]): Promise<SignedEntry> {
  let entry = draft;
  for (const { file, approverKeys } of messages.filter((message) => message.isShared)) {
    for (const approverKey of approverKeys) {
      const both = new SignedEntry(withApproval(entry.file, file, approverKey));
      if (both.file !== entry.file && (await isAccepted(connection.check(both)))) entry = both;
    }
  }
  return entry;
}

async function isAccepted(check: Promise<unknown>): Promise<boolean> {
  try {
    await check;
    return true;
  } catch (error) {
    if (error instanceof Refused) return false;
    throw error;
  }
}

async function messagesAbout(connection: Connection, entry: SignedEntry, key: Key): Promise<Message[]> {
  const { entryId } = checkEntry(entry);
  return (await fetchMessages(connection, key)).filter((message) => message.entryId === entryId);
}

/** The messages about drafts whose senders are still registered, oldest first. */
async function fetchMessages(connection: Connection, key: Key): Promise<Message[]> {
  const { known, nodes, recent } = connection;
  /** By id. Null stands for a valid message about something else. */
  const opened = new Map<string, Message | null>();
  const judge: Judge<string> = async (_, more) => {
    const query = await queriesFor(connection, key, more);
    const ids: string[] = JSON.parse(await query("/api/v1/inbox/ids", {})).ids.map(String);
    for (const id of ids) {
      if (opened.has(id)) continue;
      const response = await query("/api/v1/inbox/message", { id });
      try {
        opened.set(id, JSON.parse(checked(InvalidProof, () => openDraftMessage(known, id, response)) ?? "null"));
      } catch (error) {
        // The message may have been replaced since it was listed, or another node may have a valid copy.
        if (!(error instanceof InvalidProof)) throw error;
      }
    }
    return ids.sort().join();
  };
  await recent.opinions(CHECKPOINT, judge, nodes.deadline(), (ids) => ids);

  const messages = [...opened.values()].filter((message): message is Message => message !== null);
  const registered = new Set<string>();
  for (const senderKey of new Set(messages.map((message) => message.senderKey))) {
    const { value } = recent.current(await connection.value("author key", senderKey));
    if (value && !value.ended) registered.add(senderKey);
  }
  return messages.filter(({ senderKey }) => registered.has(senderKey)).sort((one, other) => one.sentMs - other.sentMs);
}

/** Returns a function that sends a query to one node. The query is signed for that node, so nobody can repeat it elsewhere. */
async function queriesFor({ known }: Connection, key: Key, more: More): Promise<(path: string, fields: object) => Promise<string>> {
  let member = await memberOf(more);
  return async (path, fields) => {
    for (let attempt = 1; ; attempt++) {
      const query = JSON.parse(checked(Usage, () => inboxQuery(known, key.secret, Date.now(), member)));
      try {
        return await more({ path, body: JSON.stringify({ ...fields, query }), isPrivate: true });
      } catch (error) {
        if (!(error instanceof CairnError && error.reason === "MESSAGE_INVALID") || attempt === QUERY_ATTEMPTS) throw error;
      }
      // A load balancer has passed the call to another member, this once or from now on.
      if (attempt === QUERY_ATTEMPTS / 2) member = await memberOf(more);
    }
  };
}

async function memberOf(more: More): Promise<number> {
  let member = "";
  const onHeaders: Question["onHeaders"] = (headers) => {
    member = headers.get(MEMBER_HEADER) ?? "";
  };
  await more({ ...FOR_MEMBERS, onHeaders });
  if (/^\d+$/.test(member)) return Number(member);
  throw new Refused(`the node does not state its member; upgrade the node, or make its proxy pass on the header ${MEMBER_HEADER}`);
}
