// "Did I win?": reads and verifies a receipt in the browser. Only the lottery and the number are
// sent to a node.

import { Receipt, type ApplicantResult } from "../generated/cairn.js";
import { Unknown, fault } from "./answer.js";
import { camera } from "./camera.js";
import { carried, carry, drop } from "./carried.js";
import { type Child, fill, h } from "./dom.js";
import { proof } from "./explorer/proofs.js";
import { CallError } from "./grpc.js";
import { Spot } from "./kept.js";
import { type Judge, earlier, lastLink, outcome } from "./last.js";
import type { Place } from "./place.js";
import { busy, cautions, contact, page, refused, unknown } from "./parts.js";
import { codeIn, codesOnSheet } from "./pictures.js";
import { addressIn } from "./register/address.js";
import { type Session, unanswered } from "./session.js";
import { shape } from "./shapes.js";
import { Absent, MAX_SERIAL, type Words, absent, mayRedeem, told, written } from "./standing.js";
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
  constructor(
    readonly words: () => string,
    readonly detail = "",
  ) {
    super(words());
  }
}

export function receipt(place: Place): Child {
  const { name, signal } = place;
  const answer = Spot.in(place, "answer");
  const read = async (given: Blob) => {
    const judged = judgeReceipt(place, given, () => void place.reopen().then(() => read(given)));
    // Another receipt may have been chosen meanwhile.
    if (!(await answer.answer(() => busy(t("正在核对……", "Checking…")), judged))) return;
    answer.element.querySelector<HTMLElement>("h2")?.focus();
    answer.element.scrollIntoView({ behavior: "smooth", block: "start" });
  };
  if (name) {
    // The receipt came in the link; a browser's history should not keep it.
    history.replaceState(history.state, "", "#/receipt");
    void read(new Blob([unlinked(name)]));
    // If this browser cannot check it, another one needs the link.
    void place.session.then(() => !place.runs() && !signal.aborted && history.replaceState(history.state, "", `#/receipt/${name}`));
  } else if (answer.isEmpty) {
    const text = carried();
    if (text) void read(new Blob([text]));
  }
  const chosen = () => {
    const given = file.files?.[0];
    // The same file can be chosen again.
    file.value = "";
    if (given) void read(given);
  };
  const file = h("input", { type: "file", id: "file", on: { change: chosen } });
  const scanned = (text: string) => {
    scanning.abort();
    fill(viewer);
    void read(new Blob([inCode(text)]));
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
        "请选择登记时拿到的凭证文件或它的照片，或扫描它的二维码。",
        "Choose the receipt that you got when you registered, or a picture of it, or scan its code.",
      ),
    ),
    h(
      "div",
      { class: "actions" },
      h("label", { class: "button", for: "file" }, shape("receipt"), t("选择凭证或照片", "Choose the receipt")),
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
    answer.isEmpty && lastLink(),
  );
}

/** Checks a receipt in any of its forms, and returns what to say about it. */
export function judgeReceipt(place: Place, given: Blob, again: () => void): Promise<Words> {
  return judge(place, given, again).catch((error: unknown): Words => {
    if (error instanceof Unread) return () => refused(error.words(), error.detail);
    const failed = error instanceof CallError ? unanswered(error) : fault(error);
    return () => unknown(failed, again);
  });
}

/** The text of a receipt's file, or of the QR code in a picture or on a sheet. */
async function textOf(given: Blob): Promise<string> {
  if (given.type.startsWith("image/")) {
    const code = await codeIn(given);
    if (code !== undefined) return inCode(code);
    throw new Unread(() =>
      t(
        "在这张图片里没有读出二维码。请正对二维码，拍得近一些、清楚一些。",
        "No QR code could be read in this picture. Take a sharp one from close by, straight from above.",
      ),
    );
  }
  if (given.size > MAX_FILE) throw new Unread(() => t("这个文件太大，不是凭证。", "This file is too large to be a receipt."));
  const text = await given.text();
  if (!/^\s*<!doctype html/i.test(text)) return text;
  const [code = "", ...others] = await codesOnSheet(text);
  if (others.length === 0) return inCode(code);
  throw several();
}

function several(): Unread {
  return new Unread(() => t("这个文件里有多份凭证。请选择其中一份。", "This file has several receipts. Choose that of one applicant."));
}

/** A slip as a receipt's file: the header of the registrar's file, and one of its lines. Any other text stays. */
function fromSlip(text: string, chain_id: string): string {
  const [header = "", line = "", ...others] = text.trim().split(/\r?\n/);
  const [, lottery_id] = /^"?serial in ([0-9a-f]{64})/.exec(header) ?? [];
  if (!lottery_id) return text;
  if (others.length > 0) throw several();
  // An apostrophe marks what a spreadsheet program would change.
  const field = ([, quoted, plain = ""]: string[]) => (quoted?.replaceAll('""', '"') ?? plain).replace(/^'/, "");
  const [serial, identity, salt, holder_key, fifth] = [...line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(field);
  const holder_secret = header.includes(",holder_secret") ? fifth : "";
  return JSON.stringify({ format: "cairn-receipt-v1", chain_id, lottery_id, serial: Number(serial), identity, salt, holder_key, holder_secret });
}

async function judge(place: Place, given: Blob, again: () => void): Promise<Words> {
  const [read, session] = [await textOf(given), await place.session];
  const licence = addressIn(read);
  if (licence) {
    if (!place.signal.aborted) location.assign(licence);
    return () => null;
  }
  const text = fromSlip(read, session instanceof Unknown ? "0".repeat(64) : session.ledger.chainId);
  // Without the page's program, nothing can be read.
  if (session instanceof Unknown && !place.runs()) return () => unknown(session, again);
  const began = performance.now();
  if (text.includes("-----BEGIN CAIRN PROOF-----"))
    return proof(session instanceof Unknown ? null : session, new TextEncoder().encode(text));
  const { receipt, fields } = parse(text);
  if (carried() !== text) drop();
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
  const row: Judge = (answer, nowMs) =>
    ledger.standing(receipt, answer, nowMs) ?? ledger.standingOf(lotteryId, serial, answer, nowMs);
  const found = await outcome(session, lotteryId, serial, row, true);
  if (found instanceof Absent) return () => absent(found);
  if ("failed" in found) {
    const { failed, stored } = found;
    const inFile = fields.proof ? enclosed(session, receipt, fields.proof) : null;
    if (inFile === undefined || (stored && !stored.opened)) return mismatch(session, lotteryId);
    const standing = inFile && inFile.certificate.asOfMs > (stored?.certificate.asOfMs ?? 0) ? inFile : stored;
    if (!standing) return () => unknown(failed, again);
    const took = performance.now() - began;
    const beside = () => h("div", { class: "cautions" }, standing === inFile ? written() : earlier(standing), unknown(failed, again));
    return carrying(text, receipt, standing, (signal) => told({ standing, took, session, beside, receipt: { receipt, signal, now: Date.now } }));
  }
  const { fresh } = found;
  if (!fresh.opened) return mismatch(session, lotteryId);
  const took = performance.now() - began;
  const time = new LedgerTime(fresh.certificate);
  const beside = () => cautions(session, fresh.certificate);
  return carrying(text, receipt, fresh, (signal) =>
    told({ standing: fresh, took, session, beside, receipt: { receipt, signal, now: () => time.toSign() } }),
  );
}

/** Keeps the receipt if a counter will need it, and then says so below the result. */
function carrying(text: string, receipt: Receipt, standing: ApplicantResult, result: Words): Words {
  if (!receipt.hasSecret || !mayRedeem(standing) || !carry(text)) {
    drop();
    return result;
  }
  const forget = () => {
    drop();
    // The page's memory has it too.
    location.reload();
  };
  return (signal) =>
    h(
      "div",
      { class: "page" },
      result(signal),
      h(
        "div",
        { class: "carried" },
        h("p", null, t("这个标签页会保留凭证一小时。用的是别人的手机？请清除它。", "This tab keeps the receipt for an hour. On somebody else's phone, remove it.")),
        h("button", { class: "second small", on: { click: forget } }, t("清除凭证", "Remove the receipt")),
      ),
    );
}

/**
 * The result by the proof in the receipt's file; undefined where the receipt does not fit its row. Null: it proves
 * nothing, which may be due to new members, whom only a node names.
 */
function enclosed(session: Session, receipt: Receipt, proof: string): ApplicantResult | undefined | null {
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

function parse(text: string): { receipt: Receipt; fields: Fields } {
  try {
    const fields = JSON.parse(text) as Fields;
    if (fields.format !== "cairn-receipt-v1") throw new Error(`its format is ${fields.format}`);
    const { chain_id, lottery_id, serial, identity, salt, holder_key, holder_secret } = fields;
    if (!(serial >= 0 && serial <= MAX_SERIAL)) throw new Error("it has no number");
    const [key, secret] = [holder_key ?? "", holder_secret ?? ""];
    return { fields, receipt: new Receipt(chain_id, lottery_id, serial, identity, salt, key, secret) };
  } catch (error) {
    throw new Unread(() => t("这个文件不是登记凭证，或者已经损坏。", "This file is no receipt, or it is damaged."), String(error));
  }
}

/** The receipt in a QR code, which has a link or the file itself. */
function inCode(text: string): string {
  const link = text.split(/(?:#|%23)\/receipt\//)[1];
  return link ? unlinked(link) : text;
}

/** The receipt in a link: its file in Base64 for addresses. */
function unlinked(text: string): string {
  try {
    const bytes = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    return new TextDecoder().decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0)));
  } catch {
    return "";
  }
}
