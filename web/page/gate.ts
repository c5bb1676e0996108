// A gate: verifies passes offline, from the camera or from a scanner that acts as a keyboard.

import { Gate, type GateResult } from "../generated/cairn.js";
import { Unknown } from "./answer.js";
import { camera, keepReader } from "./camera.js";
import { type Child, fill, h } from "./dom.js";
import type { Place } from "./place.js";
import { details, notice, page, refused, unknown } from "./parts.js";
import { type Shape, shape } from "./shapes.js";
import { status } from "./terms.js";
import { age, moment, t, titled } from "./words.js";

/** The trust file that this device has. */
const KEPT = "cairn.trust";
/** Then the green light goes out, so that nobody takes it for the next person's. */
const GREEN_MS = 4_000;
/** A clock that differs more from the ledger's time judges passes wrongly. */
const WRONG_MS = 60_000;
/** The same code stays before a camera for a while. */
const AGAIN_MS = 3_000;

export async function gate(environment: Place): Promise<Child> {
  const { signal } = environment;
  const title = t("查验通行码", "Check passes");
  const found = await environment.session;
  // Without the page's program, no pass can be read.
  if (found instanceof Unknown && !environment.runs()) return page(title, unknown(found, environment.again));
  const session = found instanceof Unknown ? null : found;
  const pinned = session?.pinned ? session.ledger.chainId : "";
  const place = h("div", null);
  const open = (trust: Uint8Array) => {
    const judge = new Gate(trust, pinned);
    keep(trust);
    fill(place, counter(judge, signal));
    place.querySelector<HTMLElement>("#pass")?.focus();
  };
  const file = h("input", {
    type: "file",
    id: "trust",
    on: {
      change: () =>
        void file.files?.[0]?.arrayBuffer().then((bytes) => {
          try {
            open(new Uint8Array(bytes));
          } catch (error) {
            fill(place, refused(t("这不是本账本的信任文件。", "This is no trust file of this ledger."), String(error)));
          }
        }),
    },
  });
  const stored = keepReader().catch(() => undefined);
  // The one from last time, unless a node has one that is at least as far.
  const newest = await session?.checkpoint();
  const trust = !session || newest instanceof Unknown ? kept() : session.ledger.trustFile(kept());
  try {
    if (trust.length) open(trust);
  } catch {
    // Stored by a page of another ledger.
  }
  await stored;
  if (!place.hasChildNodes())
    fill(
      place,
      notice(
        "unknown",
        h(
          "p",
          null,
          t(
            "还不能查验：这台设备要先联网打开一次本页，或选择一个信任文件。",
            "Passes cannot be checked yet: open this page once with a network, or choose a trust file.",
          ),
        ),
        h("button", { class: "second", on: { click: environment.again } }, t("再试一次", "Try again")),
      ),
    );
  const wrong = newest && !(newest instanceof Unknown) ? Math.abs(Date.now() - newest.asOfMs) : 0;
  return page(
    title,
    wrong > WRONG_MS &&
      notice(
        "care",
        h(
          "p",
          null,
          h("strong", null, t("请先校准本设备的时间。", "Set this device's clock first. ")),
          t(
            `它与账本的时间相差 ${age(wrong)}，可能误判通行码。`,
            `It differs from the ledger's time by ${age(wrong)}, so passes may be judged wrongly.`,
          ),
        ),
      ),
    place,
    details(
      t("使用信任文件", "Use a trust file"),
      h("p", null, t("由您的机构用 cairn trust export 生成。", "Your institution makes one with cairn trust export.")),
      h("label", { class: "button second", for: "trust" }, t("选择文件", "Choose the file")),
      file,
    ),
  );
}

/** Where passes are shown, and their verdicts. */
function counter(judge: Gate, signal: AbortSignal): HTMLElement {
  const answer = h("div", { class: "gate", role: "status", "aria-live": "assertive" });
  let last = { text: "", at: 0 };
  let light = 0;
  const idle = () => fill(answer, h("p", { class: "idle" }, t("请出示通行码", "Show a pass")));
  signal.addEventListener("abort", () => clearTimeout(light));
  const show = (text: string, card?: string) => {
    const judged = judge.judge(text, Date.now(), card);
    fill(answer, told(judged), judged.asksForCard && cardField((number) => show(text, number)));
    clearTimeout(light);
    if (judged.accepted) light = setTimeout(idle, GREEN_MS);
    if ("vibrate" in navigator) navigator.vibrate(judged.accepted ? 80 : [80, 80, 200]);
  };
  const seen = (text: string) => {
    if (text === last.text && Date.now() - last.at < AGAIN_MS) {
      last.at = Date.now();
      return;
    }
    last = { text, at: Date.now() };
    show(text);
  };
  const pass = h("input", { id: "pass", autocomplete: "off", autocapitalize: "characters", spellcheck: "false" });
  const typed = (event: Event) => {
    event.preventDefault();
    const text = pass.value;
    pass.value = "";
    // A scanner may type with Caps Lock: a pass has no small letters.
    if (text.trim()) show(text.toUpperCase());
  };
  const viewer = h(
    "div",
    null,
    h(
      "button",
      { on: { click: () => fill(viewer, camera(signal, seen)) } },
      shape("gate"),
      t("打开摄像头", "Open the camera"),
    ),
  );
  idle();
  return h(
    "div",
    { class: "counter" },
    answer,
    viewer,
    h(
      "form",
      { class: "field", on: { submit: typed } },
      h("label", { for: "pass" }, t("或用扫描枪扫到这里", "Or scan it into this field")),
      pass,
      h("button", { class: "second" }, t("查验", "Check")),
    ),
    h(
      "p",
      { class: "hint" },
      t(
        `不联网可用到 ${moment(judge.notAfterMs)}。只放行一小时内更新过的绿码。`,
        `It works without a network until ${moment(judge.notAfterMs)}. Green passes that are at most an hour old are let through.`,
      ),
    ),
  );
}

/** The number of the ID card, where somebody has to look at it. */
function cardField(check: (number: string) => void): HTMLElement {
  const number = h("input", { id: "card", autocomplete: "off", inputmode: "text" });
  const typed = (event: Event) => {
    event.preventDefault();
    check(number.value);
  };
  return h(
    "form",
    { class: "field", on: { submit: typed } },
    h("label", { for: "card" }, t("证件号码", "Number of the ID card")),
    number,
    h("button", null, t("核对", "Check")),
  );
}

const REASONS: { [reason: string]: [string, string] } = {
  LAPSED: ["状态已过期", "The status has lapsed"],
  EXPIRED: ["此码已过期，请申请续期", "The code has expired: ask to have it renewed"],
  NOT_YET_VALID: ["此码尚未生效", "The code is not valid yet"],
  TOO_OLD: ["请刷新通行码后再出示", "Refresh the pass, and show it again"],
  NOT_A_PASS: ["这不是通行码", "This is no pass"],
  DAMAGED: ["没有读清，请再扫一次", "It was not read well: scan it again"],
  FORGED: ["此码是伪造的", "This pass is forged"],
  FORK: ["此码与账本矛盾，请报告", "This pass contradicts the ledger: report it"],
  QUORUM_NOT_MET: ["此码没有足够的机构签名", "Too few institutions signed this pass"],
  OTHER_LEDGER: ["此码属于另一个账本", "This pass is of another ledger"],
  ID_CARD: ["证件与此码不符", "The ID card is not the holder's"],
  ID_CARD_NEEDED: ["请核对证件", "Look at the ID card"],
  TRUST_EXPIRED: ["本设备太久没有联网，请联网后再用", "This device was without a network for too long"],
  CLOCK_BEHIND: ["本设备的时间不对，请校准", "This device's clock is wrong: set it"],
};

/** Read from two metres: a shape, a word, a colour. */
function told(judged: GateResult): HTMLElement {
  const [zh, en] = REASONS[judged.reason] ?? [judged.message, judged.message];
  const colour = judged.accepted ? "green" : judged.status === "yellow" ? "yellow" : "red";
  const kind: Shape = judged.accepted ? "yes" : colour === "yellow" ? "care" : "no";
  return h(
    "div",
    { class: `pass ${colour}`, "data-accepted": judged.accepted, "data-reason": judged.reason },
    shape(kind),
    h("h2", null, judged.accepted ? t("请通行", "Let through") : t("不能通行", "Stop")),
    h(
      "p",
      null,
      [judged.status && titled(status, judged.status), !judged.accepted && judged.reason !== "STATUS" && t(zh, en)]
        .filter(Boolean)
        .join(t("：", ": ")),
    ),
    judged.ageMs !== undefined &&
      h("p", { class: "small" }, t(`${age(judged.ageMs)}前更新`, `as of ${age(judged.ageMs)} ago`)),
  );
}

function keep(trust: Uint8Array): void {
  try {
    localStorage.setItem(KEPT, new TextDecoder().decode(trust));
  } catch {
    // Private windows keep nothing.
  }
}

/** Empty if there is none. */
function kept(): Uint8Array {
  try {
    return new TextEncoder().encode(localStorage.getItem(KEPT) ?? "");
  } catch {
    return new Uint8Array();
  }
}
