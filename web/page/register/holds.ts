// Says whether a value that was recorded still holds. This stands before the value of an entry or a proof file.

import type { Certificate, Entry, Named } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { isRevoked, officeOf } from "../authors.js";
import { type Child, h } from "../dom.js";
import { detectOnly } from "../explorer/overview.js";
import { limits } from "../facts.js";
import { read, strings } from "../message.js";
import { notice, shows, signed, terms } from "../parts.js";
import type { Session } from "../session.js";
import type { Words } from "../standing.js";
import { count, moment, t } from "../words.js";
import { addressOf } from "./address.js";
import { latestOf, unread } from "./ask.js";
import { follow } from "./follow.js";
import { type Version, earlier, latestVersion, presentVersion, quoted, recorded, revoked, versionsOf } from "./versions.js";

type Present = { standing: string | undefined; latest: Version | undefined; isRevoked: boolean; certificate: Certificate };

/** Asks for the latest version of the name under which an entry has put a value. */
export async function holds(session: Session, entry: Entry, again: () => void): Promise<Words> {
  const ask = () => present(session, entry);
  const found = await ask();
  const link = () => linkOf(session.ledger.chainId, entry);
  if (found instanceof Unknown) return () => h("div", { class: "page register" }, remark(entry.valueStanding), unread(session, found, again), link());
  return follow(session, found, {
    ask,
    key: ({ latest, isRevoked }) => `${latest?.number} ${latest?.state} ${isRevoked}`,
    view: ({ standing, latest, isRevoked }, isOld, asOf) => [
      !(isOld && standing === "latest") && remark(standing, latest),
      isRevoked && revoked(),
      standing !== entry.valueStanding && latest && presentVersion(latest, isOld, isRevoked),
      asOf,
      link(),
    ],
  });
}

async function present(session: Session, entry: Entry): Promise<Answer<Present>> {
  const [found, office] = await Promise.all([latestOf(session, [entry.subject]), officeOf(session, entry.signers[0] ?? "")]);
  if (found instanceof Unknown) return found;
  if (office instanceof Unknown) return office;
  const ended = office ? await isRevoked(session, office.id) : new Unknown("behind", "the entry's author is not known yet");
  if (ended instanceof Unknown) return ended;
  return { standing: found.standing(entry.leaf), latest: versionsOf(found)[0], isRevoked: ended, certificate: found.certificate };
}

/** A `ValueStanding` of the ledger in words. */
function remark(standing: string | undefined, latest?: Version): HTMLElement {
  const number = count(latest?.number ?? 0);
  const warning = (words: string) => notice("care", h("p", null, h("strong", null, words)));
  const element =
    standing === "latest"
      ? h("p", null, t("这条记录是这个名称下的最新版本。", "This entry is the latest version of its name."))
      : standing === "replaced"
        ? warning(t(`这条记录的内容已不再有效：第 ${number} 版取代了它。`, `This entry's value no longer holds: version ${number} has replaced it.`))
        : warning(t("这个内容可能已不再有效：它可能已被新的版本（例如撤销）取代。", "This value may no longer hold: a later version, such as a revocation, may have replaced it."));
  element.dataset["standing"] = standing;
  return element;
}

function link(address: string): HTMLElement {
  return h("a", { class: "button", href: address }, t("查看现在的内容和历史", "See what holds now, and the history"));
}

/** Only a body has the name. */
function linkOf(chainId: string, { body, signers: [key = ""] }: Entry): Child {
  if (!body) return null;
  const [name] = strings(read("NamedValue", body), "name");
  return link(addressOf(chainId, key, new TextDecoder().decode(name)));
}

/** What stands first if a file proves an entry with a value. No node is asked. */
export function inFile(chainId: string, entry: Entry): HTMLElement {
  return h("div", { class: "page register" }, remark(entry.valueStanding), linkOf(chainId, entry));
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
  const facts: [string, Child][] = [
    [t("编号", "Number"), quoted(named.name())],
    [t("登记单位", "Office"), h("div", null, office, h("small", null, `ID ${named.authorId().slice(0, 8)}`))],
    [t("最后修改", "Last changed"), latest && recorded(latest)],
  ];
  return h(
    "div",
    { class: "page register" },
    notice("care", h("p", null, h("strong", null, then)), h("p", null, t("之后的变化（例如撤销）不在这个文件里。", "Later changes, such as a revocation, are not in this file."))),
    named.authorRevoked() && revoked(),
    latest ? latestVersion(t("当时的登记内容", "What the register said then"), latest) : notice("unknown", h("p", null, none)),
    terms(facts.filter(([, fact]) => fact)),
    link(addressOf(chainId, named.authorId(), named.exactName())),
    before.length > 0 && earlier(before),
    detectOnly(certificate),
    shows([t(`这个文件与账本在 ${when} 的内容一致。`, `This file agrees with the ledger as it was on ${when}.`)], limits(named.notShown())),
    signed(certificate),
  );
}
