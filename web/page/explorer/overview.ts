// What a ledger is: its members with their quorum policy, its offices, and whether the nodes agree.

import type { Certificate } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { officeLink } from "../authors.js";
import { type Child, h } from "../dom.js";
import { details, notice, terms } from "../parts.js";
import type { Registered } from "../registered.js";
import type { Session } from "../session.js";
import { shape } from "../shapes.js";
import { role } from "../terms.js";
import { OLD_MS } from "../time.js";
import { count, moment, named, t } from "../words.js";
import { copyable } from "./copy.js";

/** `nodes` gets the comparison of the nodes, for which nothing else waits. */
export function overview({ ledger }: Session, newest: Certificate, nodes: HTMLElement): Child {
  const { name, createdAtMs, roles, threshold, minRoles, changes, edition } = ledger.overview;
  const members = ledger.institutions.map((institution, at) =>
    h("li", null, h("strong", null, institution), h("small", null, named(role, roles[at] ?? ""))),
  );
  const ofRoles = minRoles > 1 && t(`，且至少有 ${minRoles} 种不同角色`, `, with at least ${minRoles} different roles`);
  return h(
    "section",
    { class: "overview" },
    h("h2", null, t("成员机构", "Members")),
    h("ul", { class: "members" }, ...members),
    h(
      "p",
      null,
      t(`至少 ${threshold} 家成员机构签名`, `A block counts once ${threshold} members have signed it`),
      ofRoles,
      t("，区块才算得到认证。", "."),
    ),
    detectOnly(newest),
    details(t("建账时登记的单位", "Offices that the ledger began with"), offices(ledger.firstAuthors)),
    details(
      t("账本详情", "More about the ledger"),
      terms([
        [t("名称", "Name"), name],
        [t("账本编号", "Ledger number"), copyable(ledger.chainId)],
        [t("建立时间", "Created"), moment(createdAtMs)],
        [t("规则版本", "Edition of the rules"), edition],
        [t("成员变更次数", "Changes of members"), count(changes)],
        [t(`区块 ${count(newest.height)} 的指纹`, `Hash of block ${count(newest.height)}`), copyable(newest.hash)],
      ]),
    ),
    details(t("各服务器是否一致", "Do the nodes agree?"), nodes),
  );
}

export function offices(all: Registered[]): HTMLElement {
  return h("ul", { class: "members" }, ...all.map((one) => h("li", null, officeLink(one), h("small", null, named(role, one.role)))));
}

/** Warns of a quorum policy that one institution can break. */
export function detectOnly(certificate: Certificate): Child {
  const words = t(
    "按这个账本的签名规则，一家机构就能使两份互相矛盾的账本得到认证。",
    "With this ledger's quorum policy, one institution alone could get two conflicting ledgers certified.",
  );
  return certificate.detectOnly && notice("care", h("p", null, words));
}

/** Asks every node for its newest checkpoint, which must continue the previous one. */
export async function agreement(session: Session, newest: Certificate): Promise<() => Child> {
  const all: [string, Answer<Certificate>][] = [];
  for (const node of session.nodes) all.push([node, await session.checkpointOf(node)]);
  return () => terms(all.map(([node, found]) => [node, agreed(found, newest)]));
}

function agreed(certificate: Answer<Certificate>, newest: Certificate): HTMLElement {
  if (certificate instanceof Unknown) {
    const wrong = certificate.why === "unproven";
    return h(
      "span",
      null,
      shape(wrong ? "care" : "unknown"),
      wrong ? t("回答没有通过核对：", "its answer is not proven: ") : t("没有回答：", "no answer: "),
      certificate.detail,
    );
  }
  if (newest.asOfMs - certificate.asOfMs > OLD_MS) {
    const since = moment(certificate.asOfMs);
    return h("span", null, shape("care"), t(`落后：没有 ${since} 之后的数据`, `is behind: it has nothing after ${since}`));
  }
  const last = count(certificate.entries - 1);
  const words = certificate.entries > 0 ? t(`一致，到第 ${last} 条`, `agrees, up to entry ${last}`) : t("一致", "agrees");
  return h("span", null, shape("tick"), words);
}
