// The changes of members that lead to a pass, as QR codes for a gate without a network that asks for them.

import type { HeldCode } from "../../generated/cairn.js";
import { fill, h } from "../dom.js";
import { qrCode } from "../qr-code.js";
import { t } from "../words.js";

/** So long each code is shown. A gate takes them in any order, and waits for those that it has missed. */
const TURN_MS = 1_500;
const DAY_MS = 86_400_000;
/** A usual trust file lasts so long, and lacks no earlier change. */
const USUAL_MS = 31 * DAY_MS;
/** No trust file lasts longer. */
const LONGEST_MS = 367 * DAY_MS;

type Change = { epoch: number; atMs: number; parts: string[] };

export class Changes {
  private changes: Change[] = [];
  private turn = 0;
  private timer = 0;
  private readonly from = h("select", { id: "changes-from", on: { change: () => this.begin() } });
  private readonly code = h("div", { class: "change-code" });
  private readonly caption = h("p", { class: "hint" });
  readonly element = h(
    "details",
    { id: "changes", hidden: true, on: { toggle: () => this.begin() } },
    h("summary", null, t("如果查验点要求出示成员变更", "If the gate asks for a change of members")),
    this.code,
    this.caption,
    h("div", { class: "field" }, h("label", { for: "changes-from" }, t("起始编号", "From number")), this.from),
    h("button", { class: "second", on: { click: () => this.next(false) } }, t("暂停并显示下一个", "Stop, and show the next code")),
  );

  /** Takes the changes from the proof of a pass. Without one, or without changes, nothing is shown. */
  update(held: HeldCode | undefined): void {
    const asOfMs = held?.certificate?.asOfMs ?? 0;
    const all = (held?.changes() ?? []).map(({ epoch, atMs, parts }) => ({ epoch, atMs, parts: parts.split("\n") }));
    const changes = all.filter(({ atMs }) => asOfMs - atMs < LONGEST_MS);
    this.element.hidden = changes.length === 0;
    // The codes of a change stay the same while a gate scans them, also if another node has other signatures.
    const epochs = (list: Change[]) => list.map(({ epoch }) => epoch).join();
    if (epochs(changes) === epochs(this.changes)) return;
    this.changes = changes;
    const first = changes.find(({ atMs }) => asOfMs - atMs < USUAL_MS) ?? changes[changes.length - 1];
    fill(this.from, ...changes.map((change) => h("option", { value: change.epoch, selected: change === first }, change.epoch)));
    this.begin();
  }

  private begin(): void {
    this.turn = 0;
    this.next(true);
    if (this.element.open) this.element.scrollIntoView();
  }

  private next(goesOn: boolean): void {
    clearTimeout(this.timer);
    if (!this.element.open || !this.element.isConnected) return;
    const changes = this.changes.filter(({ epoch }) => epoch >= Number(this.from.value));
    const parts = changes.flatMap((change) => change.parts);
    const at = this.turn++ % parts.length;
    const part = parts[at];
    if (part === undefined) return;
    fill(this.code, qrCode(part, t("成员变更的二维码", "The change of members as a QR code")));
    this.caption.textContent = t(
      `第 ${at + 1} 个，共 ${parts.length} 个。请对准查验设备，直到它提示再次出示通行码。这些码不含您的信息。`,
      `Code ${at + 1} of ${parts.length}. Show them until the gate asks for your pass again. They say nothing about you.`,
    );
    if (goesOn) this.timer = setTimeout(() => this.next(true), TURN_MS);
  }
}
