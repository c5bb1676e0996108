// The writes of a transaction. Each says first whether its value still holds.

import { type Certificate, type Entry, type Write, visible } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { isRevoked, officeOf } from "../authors.js";
import { type Child, h } from "../dom.js";
import { Spot, type Words } from "../kept.js";
import { busy, details, notice, terms } from "../parts.js";
import type { Session } from "../session.js";
import { count, t } from "../words.js";
import { addressOf } from "./address.js";
import { latestOf, unread } from "./ask.js";
import { follow } from "./follow.js";
import { type Version, quoted, revoked, shownReason, shownValue, versionsOf, withdrawn } from "./versions.js";

/** So many writes are on the screen at a time. Each needs a proof, which is renewed while the page is open. */
const SHOWN = 20;

/** What holds now under the name of a write. `standing` is the key of a `ValueStatus` of the ledger. */
export type Standing = { standing: string | undefined; latest: Version | undefined };
export type Present = { standings: Standing[]; isRevoked: boolean; certificate: Certificate };

/** Asks for the latest versions of these names, which an entry has written. */
export async function present(session: Session, entry: Entry, nameHashes: string[]): Promise<Answer<Present>> {
  const [first, office] = await Promise.all([latestOf(session, nameHashes), officeOf(session, entry.signers[0] ?? "")]);
  if (first instanceof Unknown) return first;
  if (office instanceof Unknown) return office;
  const ended = office ? await isRevoked(session, office.id) : new Unknown("behind", "the entry's author is not known yet");
  if (ended instanceof Unknown) return ended;
  const versions = versionsOf(first).reverse();
  const standings = Array.from(first.found(), (isFound, at) => ({ standing: first.standing(at, entry.leaf), latest: isFound ? versions.shift() : undefined }));
  const { certificate } = first;
  if (standings.length === nameHashes.length) return { standings, isRevoked: ended, certificate };
  // A response has only the first ones of long values.
  const rest = await present(session, entry, nameHashes.slice(standings.length));
  if (rest instanceof Unknown) return rest;
  return { ...rest, standings: [...standings, ...rest.standings], certificate: rest.certificate.asOfMs < certificate.asOfMs ? rest.certificate : certificate };
}

/** Answers with the same key look the same. */
export function keyOf({ standings, isRevoked }: Present): string {
  return `${standings.map(({ latest }) => `${latest?.number} ${latest?.state} ${latest?.reason}`)} ${isRevoked}`;
}

/** Says that the name of a write is withdrawn, if that is proven. A node that is behind can show an earlier deletion. */
export function withdrawal({ standing, latest }: Standing): HTMLElement | undefined {
  return standing === "latest" || standing === "replaced" ? withdrawn(latest) : undefined;
}

/** The standing of a write in words. */
export function remark(standing: string | undefined, write?: Write, latest?: Version): HTMLElement {
  const element =
    standing === "latest"
      ? h("p", null, t("这条记录是这个名称下的最新版本。", "This entry is the latest version of its name."))
      : notice("care", h("p", null, h("strong", null, standing === "replaced" ? replaced(write, latest) : mayBeReplaced(write))));
  element.dataset["standing"] = standing;
  return element;
}

function replaced(write: Write | undefined, latest: Version | undefined): string {
  const number = count(latest?.number ?? 0);
  if (write?.isDeletion) {
    return t(`这条记录撤销了这个名称，但之后又有新的版本。最新的是第 ${number} 版。`, `This entry withdrew the name, but later versions followed. The latest is version ${number}.`);
  }
  if (latest?.state === "deleted") {
    return t(`这条记录的内容已不再有效：第 ${number} 版撤销了这个名称。`, `This entry's value no longer holds: version ${number} has withdrawn the name.`);
  }
  return t(`这条记录的内容已不再有效：第 ${number} 版取代了它。`, `This entry's value no longer holds: version ${number} has replaced it.`);
}

function mayBeReplaced(write: Write | undefined): string {
  return write?.isDeletion
    ? t("这条记录撤销了这个名称。它之后可能已重新登记。", "This entry withdrew the name. A later version may have given it a value again.")
    : t("这个内容可能已不再有效：它可能已被新的版本（例如撤销）取代。", "This value may no longer hold: a later version, such as a revocation, may have replaced it.");
}

/** The writes of a transaction that has several, some at a time. */
export function severalWrites(session: Session, entry: Entry, all: Write[]): Words {
  return (signal) => {
    const spot = new Spot(signal);
    const show = (first: number) => void spot.answer(() => busy(), someWrites(session, entry, all, first, show));
    show(0);
    return h("section", { class: "writes" }, spot.element);
  };
}

async function someWrites(session: Session, entry: Entry, all: Write[], first: number, show: (first: number) => void): Promise<Words> {
  const writes = all.slice(first, first + SHOWN);
  const hashes = writes.map(({ nameHash }) => nameHash);
  const ask = () => present(session, entry, hashes);
  const found = await ask();
  const go = (to: number, words: string) => h("button", { class: "second", on: { click: () => show(to) } }, words);
  const range = { from: count(first + 1), to: count(first + writes.length), of: count(all.length) };
  const list = (standingAt: (at: number) => Standing, isFolded: boolean): Child[] => [
    h("p", null, t(`写入项：第 ${range.from} 至 ${range.to} 项，共 ${range.of} 项。`, `Writes ${range.from} to ${range.to} of ${range.of}.`)),
    ...writes.map((write, at) => oneWrite(session.ledger.chainId, entry, write, standingAt(at), isFolded)),
    all.length > SHOWN &&
      h(
        "div",
        { class: "actions" },
        first > 0 && go(first - SHOWN, t("前面的写入项", "Previous writes")),
        first + SHOWN < all.length && go(first + SHOWN, t("后面的写入项", "Next writes")),
      ),
  ];
  const unproven: Standing = { standing: entry.valueStanding, latest: undefined };
  if (found instanceof Unknown) return () => h("div", { class: "page register" }, unread(session, found, () => show(first)), ...list(() => unproven, true));
  return follow(session, found, {
    ask,
    key: keyOf,
    view: ({ standings, isRevoked }, isOld, asOf) => {
      const standingAt = (at: number) => (isOld && standings[at]?.standing === "latest" ? unproven : (standings[at] ?? unproven));
      return [isRevoked && revoked(), ...list(standingAt, isRevoked), asOf];
    },
  });
}

/** A value that does not hold, or may not, is folded, so that nobody takes it for the present one. */
function oneWrite(chainId: string, { signers: [key = ""] }: Entry, write: Write, { standing, latest }: Standing, isFolded: boolean): HTMLElement {
  const { name, nameHash, version = 0 } = write;
  const title = name === undefined ? t(`指纹 ${nameHash.slice(0, 8)}…`, `Hash ${nameHash.slice(0, 8)}…`) : h("a", { href: addressOf(chainId, key, name) }, quoted(visible(name)));
  const isErased = standing === "latest" && latest?.state === "erased";
  const value = isErased ? h("p", null, t("这一版的内容已被清除。", "The content of this version was erased.")) : shownContent(write);
  const isLatest = standing === "latest";
  const content = isLatest && !isFolded ? value : details(t("这条记录当时写入的内容", "What this entry recorded at its time"), value);
  return h(
    "section",
    { class: "write" },
    h("h3", null, title, t(` · 第 ${count(version)} 版`, ` · version ${count(version)}`)),
    withdrawal({ standing, latest }),
    remark(standing, write, latest),
    // The notice of the withdrawal has the reason already.
    !(isLatest && write.isDeletion) && content,
  );
}

function shownContent({ value, isPublic, isDeletion, reason }: Write): HTMLElement {
  if (isDeletion) {
    const why = isPublic && reason === undefined ? h("p", null, t("这个文件里没有名称和理由。", "This file does not have the name and the reason.")) : shownReason(reason);
    return h("div", null, h("p", null, h("strong", null, t("撤销这个名称。", "A withdrawal of the name."))), why);
  }
  if (value) return shownValue(value);
  const words = isPublic
    ? t("这个文件里没有名称和内容。", "This file does not have the name and the value.")
    : t("名称和内容不公开，或已被清除。", "The name and the value are restricted, or were erased.");
  return h("p", null, words);
}

/** The content of a transaction. With several writes, their values are shown with their standings instead. */
export function transactionContent(writes: Write[]): Child {
  const [write] = writes;
  if (!write || writes.length > 1) {
    const all = count(writes.length);
    const deletions = writes.filter(({ isDeletion }) => isDeletion).length;
    const withdrawals = deletions > 0 && t(`它撤销了其中的 ${count(deletions)} 个。`, ` It withdrew ${count(deletions)} of them.`);
    return h("p", null, t(`这个事务同时写入了 ${all} 个名称。`, `This transaction wrote ${all} names at once.`), withdrawals);
  }
  const facts: [string, Child][] = [
    [t("名称", "Name"), write.name !== undefined && visible(write.name)],
    [t("版本", "Version"), count(write.version ?? 0)],
    [write.isDeletion ? t("变更", "Change") : t("内容", "Value"), shownContent(write)],
  ];
  return terms(facts.filter(([, fact]) => fact));
}
