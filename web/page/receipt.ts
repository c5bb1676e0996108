// "Did I win?": reads and verifies a receipt in the browser. Only the lottery and the number are
// sent to a node.

import { ProofFile, Receipt, type Standing } from "../generated/cairn.js";
import { Unknown, fault } from "./answer.js";
import { camera } from "./camera.js";
import { type Child, fill, h } from "./dom.js";
import { Spot } from "./kept.js";
import type { Place } from "./main.js";
import { busy, cautions, contact, notice, page, refused, unknown } from "./parts.js";
import type { Session } from "./session.js";
import { shape } from "./shapes.js";
import { Absent, MAX_SERIAL, type Words, absent, ask, told } from "./standing.js";
import { LedgerTime } from "./time.js";
import { t } from "./words.js";

/** A receipt with its proof has some 20 kB. */
const MAX_FILE = 1 << 20;

/** The fields of a receipt's file. */
type Fields = {
  format: string;
  chain_id: string;
  lottery_id: string;
  serial: number;
  identity: string;
  salt: string;
  holder_key?: string | null;
  holder_secret?: string | null;
  proof?: string | null;
};

/** The file is no receipt, or one of another ledger. The words are shown to the user, in any language. */
class Unread extends Error {
  constructor(readonly words: () => string) {
    super(words());
  }
}

export function receipt(place: Place): Child {
  const { name, signal } = place;
  const answer = Spot.in(place, "answer");
  const read = async (bytes: Uint8Array) => {
    const again = () => void place.reopen().then(() => read(bytes));
    const judged = judge(place, bytes, again).catch((error: unknown): Words => {
      if (error instanceof Unread) return () => refused(error.words(), String(error.cause ?? ""));
      const failed = fault(error);
      return () => unknown(failed, again);
    });
    // Another receipt may have been chosen meanwhile.
    if (!(await answer.answer(() => busy(t("正在核对……", "Checking…")), judged))) return;
    answer.element.querySelector<HTMLElement>("h2")?.focus();
    answer.element.scrollIntoView({ behavior: "smooth", block: "start" });
  };
  if (name) {
    // The receipt came in the link; a browser's history should not keep it.
    history.replaceState(history.state, "", "#/receipt");
    void read(unlinked(name));
  }
  const chosen = async () => {
    const bytes = await file.files?.[0]?.arrayBuffer();
    // The same file can be chosen again.
    file.value = "";
    if (bytes) await read(new Uint8Array(bytes));
  };
  const file = h("input", { type: "file", id: "file", on: { change: () => void chosen() } });
  const scanned = (text: string) => {
    scanning.abort();
    fill(viewer);
    const link = text.split(/(?:#|%23)\/receipt\//)[1];
    void read(link ? unlinked(link) : new TextEncoder().encode(text));
  };
  let scanning = new AbortController();
  signal.addEventListener("abort", () => scanning.abort());
  const viewer = h("div", null);
  const scan = () => {
    scanning.abort();
    scanning = new AbortController();
    fill(viewer, camera(scanning.signal, scanned));
  };
  return page(
    t("我中签了吗？", "Did I win?"),
    h(
      "p",
      { class: "lead" },
      t(
        "请选择登记时拿到的凭证文件，或扫描它的二维码。",
        "Choose the receipt that you got when you registered, or scan its code.",
      ),
    ),
    h(
      "div",
      { class: "actions" },
      h("label", { class: "button", for: "file" }, shape("receipt"), t("选择凭证文件", "Choose the receipt")),
      file,
      h("button", { class: "second", on: { click: scan } }, shape("gate"), t("扫描二维码", "Scan its code")),
    ),
    h(
      "p",
      { class: "hint" },
      t("凭证留在您的设备上，只会查询您的编号。", "The receipt stays on your device. Only your number is asked for."),
    ),
    viewer,
    answer.element,
  );
}

/** Checks what a file or a code says, and returns what to say about it. */
async function judge(place: Place, bytes: Uint8Array, again: () => void): Promise<Words> {
  if (bytes.length > MAX_FILE)
    throw new Unread(() => t("这个文件太大，不是凭证。", "This file is too large to be a receipt."));
  const session = await place.session;
  // Without the page's program, nothing can be read.
  if (session instanceof Unknown && !place.runs()) return () => unknown(session, again);
  const text = new TextDecoder().decode(bytes).replace(/^\ufeff/, "");
  const began = performance.now();
  if (text.includes("-----BEGIN CAIRN PROOF-----"))
    return judgeProof(session instanceof Unknown ? null : session, bytes, began);
  const { receipt, fields } = parse(text);
  if (session instanceof Unknown) return () => unknown(session, again);
  if (session.ledger.chainId !== receipt.chainId) {
    throw new Unread(
      () => t(
        "这份凭证属于另一个账本。请打开凭证上写明的网址。",
        "This receipt is of another ledger. Open the address that stands on it.",
      ),
    );
  }
  const { lotteryId, serial } = receipt;
  const { ledger } = session;
  // A receipt that does not open its row leaves the result of the number.
  const row = (answer: Uint8Array) => ledger.standing(receipt, answer) ?? ledger.standingOf(lotteryId, serial, answer);
  const fresh = await ask(session, lotteryId, serial, row);
  if (fresh instanceof Unknown) {
    const standing = fields.proof ? enclosed(session, receipt, fields.proof) : null;
    if (standing === null) return () => unknown(fresh, again);
    if (!standing) return mismatch(session, lotteryId);
    const took = performance.now() - began;
    return (signal) =>
      h(
        "div",
        { class: "page" },
        told({ standing, took, session, beside: old, receipt: { receipt, signal, now: Date.now } }),
        unknown(fresh, again),
      );
  }
  if (fresh instanceof Absent) return () => absent(fresh);
  if (!fresh.opened) return mismatch(session, lotteryId);
  const took = performance.now() - began;
  const time = new LedgerTime(fresh.certificate);
  const beside = () => cautions(session, fresh.certificate);
  return (signal) =>
    told({ standing: fresh, took, session, beside, receipt: { receipt, signal, now: () => time.toSign() } });
}

/**
 * The result by the proof in the receipt's file; undefined where the receipt does not fit its row. Null: it proves
 * nothing, which may be due to new members, whom only a node names.
 */
function enclosed(session: Session, receipt: Receipt, proof: string): Standing | undefined | null {
  try {
    return session.ledger.standingThen(receipt, proof, Date.now());
  } catch {
    return null;
  }
}

/** A proven no: the row is on the list, and is not this receipt's. */
async function mismatch(session: Session, lottery: string): Promise<Words> {
  const state = await session.lottery(lottery);
  return () =>
    h(
      "div",
      { class: "page" },
      refused(
        t(
          "这份凭证没有通过核对：它与名单上的这个编号不符。请保留它，并联系公证处。",
          "This receipt did not pass the check: it does not fit its number on the list. Keep it, and ask the notary.",
        ),
      ),
      state && !(state instanceof Unknown) && contact(state),
    );
}

function judgeProof(session: Session | null, bytes: Uint8Array, began: number): Words {
  const pinned = session?.pinned ? session.ledger.chainId : "";
  let file: ProofFile;
  let standing: Standing | undefined;
  try {
    file = new ProofFile(bytes, pinned);
    standing = file.standing(Date.now());
  } catch (error) {
    const unread = new Unread(
      () => t("这个证明没有通过核对，或者属于另一个账本。", "This proof did not pass the check, or is of another ledger."),
    );
    unread.cause = error;
    throw unread;
  }
  if (!standing)
    throw new Unread(
      () => t(
        "这个文件证明的是别的事情，不是一个人的摇号结果。",
        "This file proves something else than where somebody stands.",
      ),
    );
  const result = standing;
  const took = performance.now() - began;
  const which = () =>
    notice(
      "care",
      h(
        "p",
        null,
        t(
          "请核对账本编号是否与机构公布的一致：",
          "Compare the ledger's number with the one that the institutions published: ",
        ),
        h("span", { class: "code" }, file.chainId),
      ),
    );
  const beside = () => h("div", { class: "cautions" }, old(), !pinned && which());
  return () => told({ standing: result, took, session: null, beside });
}

function old(): HTMLElement {
  return notice(
    "care",
    h(
      "p",
      null,
      t(
        "这是凭证开具时的情况。之后的变化要联网才能知道。",
        "This is how it was when the file was written. What came later is not known without a network.",
      ),
    ),
  );
}

function parse(text: string): { receipt: Receipt; fields: Fields } {
  try {
    const fields = JSON.parse(text) as Fields;
    if (fields.format !== "cairn-receipt-v1") throw new Error(`its format is ${fields.format}`);
    const { chain_id, lottery_id, serial, identity, salt, holder_key, holder_secret } = fields;
    if (!(serial >= 0 && serial <= MAX_SERIAL)) throw new Error("it has no number");
    const [key, secret] = [holder_key ?? "", holder_secret ?? ""];
    return { fields, receipt: new Receipt(chain_id, lottery_id, serial, identity, salt, key, secret) };
  } catch (error) {
    const unread = new Unread(() => t("这个文件不是登记凭证，或者已经损坏。", "This file is no receipt, or it is damaged."));
    unread.cause = error;
    throw unread;
  }
}

/** The receipt in a link: its file in Base64 for addresses. */
function unlinked(text: string): Uint8Array {
  try {
    return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (c) => c.charCodeAt(0));
  } catch {
    return new Uint8Array();
  }
}
