// The ledger's state: its newest block, how old that is, and who signed it. All of it comes from one verified certificate.

import type { Certificate } from "../../generated/cairn.js";
import { Unknown } from "../answer.js";
import { type Child, fill, h } from "../dom.js";
import { keep } from "../kept.js";
import type { Place } from "../place.js";
import { type Session, pause } from "../session.js";
import { shape } from "../shapes.js";
import { OLD_MS } from "../time.js";
import { age, count, instant, stamp, t } from "../words.js";

/** The interval of updates while the page is visible. */
const LOOK_MS = 10_000;

/** Follows the ledger until the place is left, and calls `seen` with each certificate. */
export function state(place: Place, session: Session, seen: (newest: Certificate) => void): HTMLElement {
  const known = keep<{ newest?: Certificate }>(place, "state", () => ({}));
  const [tiles, line, since] = [h("dl", null), h("p", null), h("strong", null)];
  const element = h("section", { class: "state", hidden: true, "aria-label": t("账本现状", "State of the ledger") }, tiles, line);
  const tick = () => {
    const { newest } = known;
    if (!newest) return;
    // A slow clock cannot make the block younger than the certificate shows it to be.
    since.textContent = ago(Math.max(Date.now(), newest.asOfMs) - newest.timeMs);
    const isCurrent = !session.wasOld(newest) && Date.now() - newest.asOfMs < OLD_MS + LOOK_MS;
    const key = `${isCurrent} ${newest.asOfMs}`;
    if (line.dataset["shown"] !== key) fill(line, ...currency(newest, isCurrent));
    line.dataset["shown"] = key;
    element.dataset["current"] = String(isCurrent);
  };
  const show = (newest: Certificate) => {
    known.newest = newest;
    element.hidden = false;
    fill(tiles, ...figures(newest, since));
    tick();
    seen(newest);
  };
  const follow = async () => {
    for (; !place.signal.aborted; await pause(LOOK_MS)) {
      if (document.hidden && known.newest) continue;
      const found = await session.checkpoint();
      if (!(found instanceof Unknown) && found.asOfMs > (known.newest?.asOfMs ?? 0)) show(found);
    }
  };
  if (known.newest) show(known.newest);
  void follow();
  const ticks = setInterval(tick, 1_000);
  place.signal.addEventListener("abort", () => clearInterval(ticks));
  return element;
}

function figures({ height, timeMs, entries, signers }: Certificate, since: HTMLElement): HTMLElement[] {
  const tile = (name: string, label: string, ...value: Child[]) => h("div", { class: name }, h("dt", null, label), h("dd", null, ...value));
  return [
    tile("height", t("最新区块", "Newest block"), h("strong", null, count(height))),
    tile("since", t("区块时间", "Its age"), since, h("small", null, stamp(timeMs))),
    tile("size", t("记录总数", "Entries"), h("strong", null, count(entries))),
    tile("signers", t(`${signers.length} 家成员机构签名`, `Members that signed it: ${signers.length}`), signers.join(t("、", ", "))),
  ];
}

function currency({ asOfMs }: Certificate, isCurrent: boolean): Child[] {
  const when = instant(asOfMs);
  if (!isCurrent) {
    const words = t(`这是 ${when} 的情况，之后的区块还不知道。`, `This is how it was on ${when}. Later blocks are not known.`);
    return [shape("care"), h("span", null, words)];
  }
  const asOf = h("span", { class: "as-of" }, t(`截至 ${when}。`, `As of ${when}.`));
  return [shape("tick"), h("span", null, t("签名已在您的设备上核对。", "Your device checked the signatures.")), asOf];
}

function ago(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  return seconds < 60 ? t(`${seconds} 秒前`, `${seconds} s ago`) : t(`${age(ms)}前`, `${age(ms)} ago`);
}
