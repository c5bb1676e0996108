// Finds the organiser's other real lotteries, for a lottery's page.

import { type Lottery, type Others, askLotteries, moreLotteries } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { fill, h } from "./dom.js";
import { others } from "./facts.js";
import type { Session } from "./session.js";
import { t } from "./words.js";

export class OtherDraws {
  readonly element = h("div", { class: "others" });
  /** At which point of the lottery they were asked for. */
  private askedAt = "";

  /** Asks for them again if the lottery has moved on, or if they are not known yet. */
  async update(session: Session, state: Lottery): Promise<void> {
    const at = `${state.attempt} ${state.stage}`;
    if (this.askedAt === at || state.preparation.isTest) return;
    this.askedAt = at;
    const found = await find(session, state);
    if (this.askedAt !== at) return;
    if (!(found instanceof Unknown)) return fill(this.element, others(found));
    this.askedAt = "";
    const words = t("还不知道主办方是否另有摇号。", "It is not known yet whether the organiser has other draws.");
    fill(this.element, h("p", { class: "hint" }, words));
  }
}

/** Each of them is proven. For a lottery from before edition 5, their number is not. */
async function find(session: Session, state: Lottery): Promise<Answer<Pick<Others, "count" | "draws">>> {
  const asked = state.askOthers();
  if (asked) {
    const found = await session.ask("LedgerService/GetMapProof", asked, (answer) => session.ledger.others(state, answer));
    return found instanceof Unknown ? found : found.others;
  }
  const draws: Others["draws"] = [];
  for (let token = ""; ; ) {
    const page = await session.fetch("LotteryService/ListLotteries", askLotteries(token), (answer) => ({
      ids: state.othersIn(answer),
      more: moreLotteries(answer),
    }));
    if (page instanceof Unknown) return page;
    for (const id of page.ids) {
      const other = await session.lottery(id);
      if (other instanceof Unknown) return other;
      const draw = other && state.beside(other);
      if (draw) draws.push(draw);
    }
    token = page.more;
    if (!token) return { count: undefined, draws };
  }
}
