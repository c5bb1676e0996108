// The ranks of a tier, or of the order of choice, loaded page by page. Each page is proven before it is used: two proofs
// show all ranks between them.

import { type Lottery, ResultsPage, askApplicant, askResults } from "../generated/cairn.js";
import { type Answer, Unknown } from "./answer.js";
import { type Session, unanswered } from "./session.js";

/** A node sends no more at once. */
const MOST = 10_000;

export class Ranking {
  private serials: number[] = [];
  private token = "";
  private loading: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly session: Session,
    private readonly lottery: Lottery,
    private readonly tier: number,
  ) {}

  /** The serials from one rank up to another, which is left out. */
  slice(from: number, to: number): Promise<Answer<number[]>> {
    const loaded = this.loading.then(async () => {
      while (from < to && this.serials.length < to) {
        const more = await this.page(Math.min(MOST, to - this.serials.length));
        if (more instanceof Unknown) return more;
        this.serials = this.serials.concat(more);
      }
      return this.serials.slice(from, to);
    });
    this.loading = loaded.catch(() => undefined);
    return loaded;
  }

  /** The next serials, proven. */
  private async page(size: number): Promise<Answer<number[]>> {
    const { session, tier } = this;
    const lottery = this.lottery.id;
    const asked = askResults(lottery, tier, size, this.token);
    const page = await session.fetch("LotteryService/ListResults", asked, (answer) => new ResultsPage(answer));
    if (page instanceof Unknown) return page;
    const serials = [...page.serials];
    const [first, last] = [serials[0], serials[serials.length - 1]];
    if (first === undefined || last === undefined) {
      session.passOver(session.node);
      return new Unknown("missing", "the node does not have the ranks that are published");
    }
    const prove = (serial: number) =>
      session.fetch("LotteryService/GetApplicantProof", askApplicant(lottery, serial), (answer) => {
        session.ledger.standingOf(lottery, serial, answer);
        return answer;
      });
    const [top, end] = await Promise.all([prove(first), prove(last)]);
    if (top instanceof Unknown) return top;
    if (end instanceof Unknown) return end;
    try {
      const rank = session.ledger.ranks(this.lottery, tier, page, top, end);
      if (rank !== this.serials.length) throw new Error(`the list begins at rank ${rank}`);
    } catch (error) {
      session.passOver(session.node);
      return unanswered(error);
    }
    this.token = page.more;
    return serials;
  }
}
