// Who holds a lottery, where its rules are, and its objections.

import type { Lottery } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { author, names } from "./authors.js";
import { type Child, fill, h } from "./dom.js";
import { hex, numbers, read, strings } from "./message.js";
import { terms, unknown } from "./parts.js";
import type { Session } from "./session.js";
import { decision, role } from "./terms.js";
import { count, t, titled } from "./words.js";

/** So many objections are listed, the newest ones. */
const LISTED = 20;

export class Offices {
  readonly element: HTMLElement;
  private readonly objections = h("div", { class: "spot objections" });
  private askedAt = "";

  constructor(
    private readonly session: Session,
    state: Lottery,
  ) {
    const tasks = [titled(role, "organiser"), titled(role, "notary"), titled(role, "registrar"), t("公布单位", "Publishes the results")];
    this.element = h(
      "section",
      { class: "offices" },
      h("h2", null, t("谁在办理", "Who holds this lottery")),
      terms(state.offices.map((id, at) => [tasks[at] ?? "", author(names(session), id)])),
      h("p", null, h("a", { href: `#/entry/${state.openedBy}` }, t("摇号前记入账本的全部规则", "All rules, as recorded before the draw"))),
      this.objections,
    );
  }

  /** Asks for the objections again if their numbers have changed. */
  async update(state: Lottery): Promise<void> {
    const { attempt, objections, objectionsOpen } = state;
    const at = `${attempt} ${objections} ${objectionsOpen}`;
    if (at === this.askedAt) return;
    this.askedAt = at;
    if (objections === 0 && attempt === 1) return fill(this.objections);
    const found = await standing(this.session, state);
    if (at !== this.askedAt) return;
    if (found instanceof Unknown) this.askedAt = "";
    else if (objections === 0 && found.length === 0) return fill(this.objections);
    const [all, open] = [count(objections), count(objectionsOpen)];
    fill(
      this.objections,
      h("h3", null, t("异议", "Objections")),
      h("p", null, t(`这一次摇号有 ${all} 项异议，其中 ${open} 项未处理。`, `Objections in this attempt: ${all}. Not decided yet: ${open}.`)),
      found instanceof Unknown ? unknown(found, () => void this.update(state)) : h("ul", null, ...found),
      !(found instanceof Unknown) &&
        found.length < objections &&
        h(
          "p",
          { class: "hint" },
          t("这里不列出已驳回的异议，和公证处确认之后的异议。", "Dismissed objections, and those after the notary's confirmation, are not listed here."),
        ),
    );
  }
}

/** The objections that the map lists for a lottery: those that are open, or were upheld against single rows. */
async function standing(session: Session, state: Lottery): Promise<Answer<Child[]>> {
  const list = await session.value("objections standing", state.id);
  if (list instanceof Unknown) return list;
  const ids = strings(read("StandingObjections", list.bytes ?? new Uint8Array()), "objections").slice(-LISTED);
  const items: Child[] = [];
  for (const value of await Promise.all(ids.map((id) => session.value("objection", hex(id))))) {
    if (value instanceof Unknown) return value;
    const fields = read("ObjectionState", value.bytes ?? new Uint8Array());
    const rows = numbers(fields, "serials").map((serial) => state.numberOf(serial));
    const about = rows.length > 0 ? t(`针对 ${rows.join("、")} 号`, `Against number ${rows.join(", ")}`) : t("针对整次摇号", "Against the whole draw");
    const ruled = ["unspecified", "dismissed", "upheld"][numbers(fields, "decision")[0] ?? 0] ?? "";
    items.push(h("li", null, h("a", { href: `#/entry/${value.key}` }, about), t("：", ": "), titled(decision, ruled)));
  }
  return items;
}
