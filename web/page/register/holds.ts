// Says whether a value that was recorded still holds. This stands before the value of an entry or a proof file.

import type { Entry, Named } from "../../generated/cairn.js";
import { Unknown } from "../answer.js";
import { type Child, h } from "../dom.js";
import { detectOnly } from "../explorer/overview.js";
import { limits } from "../facts.js";
import { notice, shows, signed, terms } from "../parts.js";
import type { Session } from "../session.js";
import type { Words } from "../kept.js";
import { moment, t } from "../words.js";
import { addressOf } from "./address.js";
import { unread } from "./ask.js";
import { follow } from "./follow.js";
import { earlier, latestVersion, presentVersion, quoted, recorded, revoked, versionsOf, withdrawn } from "./versions.js";
import { keyOf, present, remark, severalWrites, withdrawal } from "./writes.js";

/** Asks for the latest version of each name under which an entry has put a value. */
export async function holds(session: Session, entry: Entry, again: () => void): Promise<Words> {
  const { writes } = entry;
  // Without its body, a transaction's names are unknown.
  if (!writes?.[0]) return () => h("div", { class: "page register" }, remark(entry.valueStanding));
  if (writes.length > 1) return severalWrites(session, entry, writes);
  const [write] = writes;
  const { nameHash } = write;
  const ask = () => present(session, entry, [nameHash]);
  const found = await ask();
  const link = () => linkOf(session.ledger.chainId, entry);
  if (found instanceof Unknown) return () => h("div", { class: "page register" }, remark(entry.valueStanding, write), unread(session, found, again), link());
  return follow(session, found, {
    ask,
    key: keyOf,
    view: ({ standings: [{ standing, latest } = { standing: entry.valueStanding, latest: undefined }], isRevoked }, isOld, asOf) => [
      withdrawal({ standing, latest }),
      !(isOld && standing === "latest") && remark(standing, write, latest),
      isRevoked && revoked(),
      standing !== entry.valueStanding && latest && presentVersion(latest, { isOld, isRevoked, before: write.value }),
      asOf,
      link(),
    ],
  });
}

function link(address: string): HTMLElement {
  return h("a", { class: "button", href: address }, t("查看现在的内容和历史", "See what holds now, and the history"));
}

/** Only a value has the name. */
function linkOf(chainId: string, { writes, signers: [key = ""] }: Entry): Child {
  const name = writes?.[0]?.name;
  return name !== undefined && link(addressOf(chainId, key, name));
}

/** What stands first if a file proves an entry with a value. No node is asked. */
export function inFile(chainId: string, entry: Entry): HTMLElement {
  const only = entry.writes?.length === 1 ? entry.writes[0] : undefined;
  return h("div", { class: "page register" }, remark(entry.valueStanding, only), linkOf(chainId, entry));
}

/** The versions in a proof file, which were the latest ones at its time. */
export function versionsInFile(chainId: string, named: Named): HTMLElement {
  const certificate = named.certificate();
  const when = moment(certificate.asOfMs);
  const office = named.author();
  const [latest, ...before] = versionsOf(named);
  const then = t(`这是 ${when} 的情况，现在可能已不再有效。`, `This is how it was on ${when}, and it may no longer hold.`);
  const none =
    office === undefined
      ? t("当时没有单位使用这个 ID，所以这个文件不能说明任何登记的情况。", "No office had this id, so the file says nothing about any register.")
      : t("当时，这个单位在这个名称下没有内容。", "This office had no value under this exact name.");
  const later =
    latest?.state === "deleted"
      ? t("之后的变化（例如重新登记）不在这个文件里。", "Later changes, such as a new value, are not in this file.")
      : t("之后的变化（例如撤销）不在这个文件里。", "Later changes, such as a revocation, are not in this file.");
  const facts: [string, Child][] = [
    [t("编号", "Number"), quoted(named.name())],
    [t("登记单位", "Office"), h("div", null, office, h("small", null, `ID ${named.authorId().slice(0, 8)}`))],
    [t("批准单位", "Approved by"), latest && named.approver() && h("div", null, named.approver(), h("small", null, `ID ${named.approverId()?.slice(0, 8)}`))],
    [t("最后修改", "Last changed"), latest && recorded(latest)],
  ];
  return h(
    "div",
    { class: "page register" },
    withdrawn(latest),
    notice("care", h("p", null, h("strong", null, then)), h("p", null, later)),
    named.authorRevoked() && revoked(),
    latest ? latestVersion(t("当时的登记内容", "What the register said then"), latest, before[0]?.value) : notice("unknown", h("p", null, none)),
    terms(facts.filter(([, fact]) => fact)),
    link(addressOf(chainId, named.authorId(), named.exactName())),
    before.length > 0 && earlier(before),
    detectOnly(certificate),
    shows([t(`这个文件与账本在 ${when} 的内容一致。`, `This file agrees with the ledger as it was on ${when}.`)], limits(named.notShown())),
    signed(certificate),
  );
}
