// Verifies a proof file without a node, and says what it proves: an entry, a value of the map, the values under a name, an
// applicant's result, or that members signed two ledgers.

import { Equivocations, type Lottery, ProofFile, type Value } from "../../generated/cairn.js";
import { type Names, names } from "../authors.js";
import { type Child, fill, h } from "../dom.js";
import { attempts, influence, limits } from "../facts.js";
import { enums } from "../fields.js";
import type { Words } from "../kept.js";
import { hex, numbers, read } from "../message.js";
import { compare, notice, refused, shows, signed, terms, verdict } from "../parts.js";
import { inFile, versionsInFile } from "../register/holds.js";
import { type Session, unanswered } from "../session.js";
import { told, written } from "../standing.js";
import { status } from "../terms.js";
import { count, moment, stageName, t, titled } from "../words.js";
import { content, lotteryOf, message } from "./content.js";
import { heading } from "./entry.js";
import { detectOnly } from "./overview.js";

/** Of a value that has no better form, so many bytes are shown. */
const LONGEST = 512;

/** What a file of `cairn proof get` proves. */
export function proof(session: Session | null, bytes: Uint8Array): Words {
  const pinned = session?.pinned ? session.ledger.chainId : "";
  const began = performance.now();
  try {
    const file = new ProofFile(bytes, pinned);
    if (file.isConsistency) return consistency;
    if (file.isAboutPeriod) return aboutPeriod;
    const which = () => !pinned && compare(file.chainId);
    const standing = file.standing(Date.now());
    if (standing) {
      const took = performance.now() - began;
      return () => told({ standing, took, session: null, beside: () => h("div", { class: "cautions" }, written(), which()) });
    }
    const same = session?.ledger.chainId === file.chainId ? session : null;
    const named: Names = same ? names(same) : async (key) => file.firstAuthor(key);
    const [entry, value, name] = [file.entry(), file.value(), file.named()];
    const states = file.codeStates();
    const lottery = entry && same ? lotteryOf(same, entry) : undefined;
    // A green verdict above a register's value would be taken for a valid licence.
    const first = () => (name ? versionsInFile(file.chainId, name) : entry?.valueStanding ? inFile(file.chainId, entry) : verified(file, value));
    const proven = (lottery?: Lottery) => (entry ? [heading(entry), ...content(entry, { names: named, lottery })] : value ? stored(file, value, states, named) : []);
    const all = (lottery?: Lottery) => [...(name ? [which(), first()] : [first(), which()]), ...proven(lottery)];
    return () => {
      const element = h("div", { class: "result", "data-verdict": "verified" }, ...all());
      // The verdict needs no node. The lottery only adds its title and its numbers.
      void lottery?.then((found) => found && fill(element, ...all(found)));
      return element;
    };
  } catch (error) {
    return failed(error);
  }
}

/** The proof is about a checkpoint that its reader has saved, which the page does not have. */
function consistency(): Child {
  const words = t(
    "这是两个检查点之间的一致性证明，本页不核对它。请运行：",
    "This is a consistency proof between two checkpoints, which this page does not check. Run ",
  );
  return notice("unknown", h("p", null, words, h("span", { class: "code" }, "cairn proof verify FILE --held CHECKPOINT")));
}

/** A list of acts comes with a value of the map. A verdict on that value would pass for one on the list. */
function aboutPeriod(): Child {
  const words = t(
    "这个文件是过去某个时间的登记内容的证明，或一家单位全部记录的证明。本页不核对它，所以不知道它是否有效。请运行：",
    "This is a proof of a past value, or of all acts of an office. This page does not check it, and so cannot say whether it is valid. Run ",
  );
  return notice("unknown", h("p", null, words, h("span", { class: "code" }, "cairn proof verify FILE")));
}

/** What a file of `cairn audit evidence` proves. */
export function equivocations(session: Session | null, bytes: Uint8Array): Words {
  const pinned = session?.pinned ? session.ledger.chainId : "";
  try {
    const { chainId, members, heights } = new Equivocations(bytes, pinned);
    const one = (member: string, at: number) => {
      const height = count(heights[at] ?? 0);
      return h("p", null, t(`${member}签署了两个不同的 ${height} 号区块。`, `${member} signed two different blocks number ${height}.`));
    };
    return () =>
      h(
        "div",
        { class: "result", "data-verdict": "equivocation" },
        verdict("care", "red", t("已证实：有成员机构签署了互相矛盾的区块", "Proven: members signed conflicting blocks"), ...members.map(one)),
        !pinned && compare(chainId),
      );
  } catch (error) {
    return failed(error);
  }
}

function failed(error: unknown): Words {
  const { why, detail } = unanswered(error);
  // The page failed, which says nothing about the file.
  if (why === "fault") throw error;
  return () =>
    refused(
      t(
        "这个证明没有通过核对：它已损坏、被改动、夹带了其他文字、属于另一个账本，或者格式比本页新。",
        "This proof did not pass the check: it is damaged, edited, mixed with other text, of another ledger, or newer than this page.",
      ),
      detail,
    );
}

function verified(file: ProofFile, value: Value | undefined): HTMLElement {
  // The file cannot show later orders, so the headline has the status of the proof's own time.
  const code = value && file.codeStatus(value.certificate.asOfMs);
  if (value && code) {
    const when = moment(value.certificate.asOfMs);
    // A green tick would be taken for a green code, and a file is no pass.
    const words = t("证明通过了核对。它不是通行码。", "The proof is valid. It is not a pass.");
    return verdict("receipt", "plain", t(`${when}的健康码：`, `Health code on ${when}: `) + titled(status, code), h("p", null, words));
  }
  const words = t("它证明的内容在下面。", "What it proves stands below.");
  return verdict("yes", "green", t("证明通过了核对", "The proof is valid"), h("p", null, words));
}

/** A value of the map, as of the time of the proof. */
function stored(file: ProofFile, value: Value, states: Float64Array, names: Names): Child[] {
  const { certificate } = value;
  const when = moment(certificate.asOfMs);
  const facts = file.lottery()?.facts;
  const what = value.bytes
    ? t(`${when}，账本里有这一项。`, `The ledger had this on ${when}.`)
    : t(`${when}，账本里没有这一项。`, `The ledger did not have this on ${when}.`);
  return [
    asOf(what),
    ...meaning(file, value, names),
    states.length > 0 && history(states),
    ...(facts ? [attempts(facts), influence(facts)] : []),
    detectOnly(certificate),
    shows([what], limits([...value.notShown, ...(states.length > 0 ? ["renewals"] : []), ...(facts?.notShown ?? [])])),
    signed(certificate),
  ];
}

/** All states of a health code. Each has five numbers. */
function history(states: Float64Array): HTMLElement {
  const rows: [string, Child][] = [];
  const colour = (number: number) => t(...(enums["CodeStatus"]?.[number] ?? ["", ""]));
  for (let at = 0; at < states.length; at += 5) {
    const [first = 0, from = 0, lapse = 0, then = 0, end = 0] = states.subarray(at);
    const lapses = lapse > 0 && `${moment(lapse)} → ${colour(then)}`;
    rows.push([moment(from), [colour(first), lapses, t(`有效至 ${moment(end)}`, `valid until ${moment(end)}`)].filter(Boolean).join(" · ")]);
  }
  return h("section", { class: "states" }, h("h3", null, t("全部状态", "All its states")), terms(rows));
}

function asOf(what: string): HTMLElement {
  return notice("care", h("p", null, h("strong", null, what), t("之后的变化不在这个文件里。", " Later changes are not in this file.")));
}

function meaning(file: ProofFile, { namespace, key, bytes, certificate }: Value, names: Names): Child[] {
  const code = (text: string) => h("span", { class: "code" }, text);
  const [lottery, shown] = [file.lottery(), file.codeStatus(Date.now())];
  if (lottery) {
    return [
      terms([
        [t("摇号", "Lottery"), h("a", { href: `#/lottery/${lottery.id}` }, lottery.title)],
        [t("阶段", "Stage"), stageName(lottery.stage, lottery.preparation, certificate.asOfMs)],
        [t("参加人数", "Took part"), count(lottery.people)],
      ]),
    ];
  }
  if (shown) {
    return [
      terms([
        [t("健康码", "Health code"), code(key)],
        [t("状态（如果之后没有变化）", "Status, unless it was changed since"), titled(status, shown)],
      ]),
    ];
  }
  if (namespace === "author" && bytes) return [message("Author", bytes, { names, lottery: undefined })];
  if (namespace === "evidence") {
    const [leaf = 0] = bytes ? numbers(read("EvidenceState", bytes), "leaf_index") : [];
    const entry = h("a", { href: `#/entry/${leaf}` }, t(`第 ${count(leaf)} 条`, `number ${count(leaf)}`));
    return [
      terms([
        [t("文件的指纹", "Document's hash"), code(key)],
        [t("记录", "Entry"), bytes ? entry : "–"],
      ]),
    ];
  }
  const raw = bytes && (bytes.length > LONGEST ? `${hex(bytes.subarray(0, LONGEST))}…` : hex(bytes));
  return [
    terms([
      [t("类别", "Namespace"), code(namespace)],
      [t("键", "Key"), code(key || "–")],
      [t("值", "Value"), code(raw ?? "–")],
    ]),
  ];
}
