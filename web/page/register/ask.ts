// What the parts about registers share when they ask nodes.

import { type Latest, askLatest } from "../../generated/cairn.js";
import type { Answer, Unknown } from "../answer.js";
import { h } from "../dom.js";
import { notice, unknown } from "../parts.js";
import type { Session } from "../session.js";
import { t } from "../words.js";

/** The latest versions of the first of these names, which are given by their hashes. */
export function latestOf(session: Session, hashes: string[]): Promise<Answer<Latest>> {
  return session.ask("KvService/BatchGetValues", askLatest(hashes), (answer) => session.ledger.latest(hashes, answer));
}

/** Why a register is unknown. With only a read replica, it would not help to try again. */
export function unread(session: Session, why: Unknown, again: () => void): HTMLElement {
  if (!session.hasOnlyReplica) return unknown(why, again);
  const advice = t("请用成员机构的网址打开本页。", "Open the page at the address of a member institution.");
  return notice("unknown", h("p", null, h("strong", null, t("还不知道：这台服务器不提供登记查询。", "Not known: this server does not serve registers."))), h("p", null, advice));
}

/** Of such a text, the ledger proves nothing. */
export function noName(): HTMLElement {
  const words = t("这不可能是一个编号：它太长，或者含有看不见的字符。请手动输入。", "This cannot be a number: it is too long, or has characters that are not seen. Type it by hand.");
  return notice("unknown", h("p", null, words));
}
