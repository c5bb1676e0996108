// The page behind the link on a licence: the present value first, then the office, the age and the history.
//
// It has no tick and no green. The page proves what an office wrote, and that can be a revocation. Only a deletion is
// interpreted: the licence is then shown as withdrawn.

import { type Certificate, type Named, askName, askVersions, isName, visible } from "../../generated/cairn.js";
import { type Answer, Unknown } from "../answer.js";
import { officeLink, officeOf } from "../authors.js";
import { type Child, h } from "../dom.js";
import { detectOnly } from "../explorer/overview.js";
import { limits } from "../facts.js";
import { Spot, type Words } from "../kept.js";
import { busy, cautions, connect, details, incomplete, notice, page, terms, unknown } from "../parts.js";
import type { Place } from "../place.js";
import { type Session, pause } from "../session.js";
import { age, t } from "../words.js";
import { type Address, addressOf, parse } from "./address.js";
import { noName, unread } from "./ask.js";
import { follow } from "./follow.js";
import { everywhere, numberForm } from "./form.js";
import { SHOWN, type Version, earlier, presentVersion, quoted, recorded, revoked, versionsOf, withdrawn } from "./versions.js";

/** The latest version waits so long for the one before it, which shows what has changed. */
const PREVIOUS_MS = 1_000;

type Proven = { named: Named; certificate: Certificate; previous?: Version };

export async function value(place: Place): Promise<Child> {
  const title = t("证照查询", "Look up a licence");
  const address = parse(location.hash);
  if (!address) return page(title, incomplete(), numberForm("", everywhere));
  const session = await connect(place, title);
  if (session instanceof Unknown) return page(title, unknown(session, place.again));
  const { chainId } = session.ledger;
  if (!chainId.startsWith(address.ledger)) {
    const words = t("这个链接属于另一个账本，这里查不到。请询问发证单位。", "This link is of another ledger, so nothing is known here. Ask the office that issued it.");
    return page(title, notice("unknown", h("p", null, words)));
  }
  if (!isName(address.name)) return page(title, noName(), numberForm("", (name) => addressOf(chainId, address.author, name)));
  const spot = Spot.in(place, "value");
  const load = () => void spot.answer(() => busy(), result(session, address, load));
  if (spot.isEmpty) load();
  return page(title, h("p", { class: "asked" }, t("编号：", "Number: "), quoted(visible(address.name))), spot.element);
}

async function present(session: Session, author: string, name: string): Promise<Answer<Proven>> {
  const found = await session.ask("KvService/GetValue", askName(author, name), (answer) => {
    const named = session.ledger.named(author, name, answer);
    return { named, certificate: named.certificate() };
  });
  return found instanceof Unknown || found.named.numbers().length > 0 ? found : session.absence(found.certificate, found);
}

/** Returns a query for the latest version, which also gets the version before it. That one is fetched only once. */
function withPrevious(session: Session, author: string, name: string): () => Promise<Answer<Proven>> {
  let previous: Version | undefined;
  return async () => {
    const found = await present(session, author, name);
    if (found instanceof Unknown) return found;
    const wanted = (found.named.numbers()[0] ?? 0) - 1;
    if (wanted > 0 && previous?.number !== wanted) {
      const fetched = withEarlier(session, found.named).then((longer) => {
        if (!(longer instanceof Unknown)) previous = versionsOf(longer)[1];
      });
      await Promise.race([fetched, pause(PREVIOUS_MS)]);
    }
    return previous?.number === wanted ? { ...found, previous } : found;
  };
}

/** Adds some of the versions before the known ones. */
function withEarlier(session: Session, known: Named): Promise<Answer<Named>> {
  const request = askVersions(known.authorId(), known.exactName(), (known.numbers()[0] ?? 1) - 1);
  return session.fetch("KvService/ListVersions", request, (answer) => session.ledger.withEarlier(known, answer));
}

async function result(session: Session, address: Address, again: () => void): Promise<Words> {
  const { author, name } = address;
  const ask = withPrevious(session, author, name);
  const found = await ask();
  if (found instanceof Unknown) return () => unread(session, found, again);
  if (!found.named.hasRegisters()) {
    return () => notice("unknown", h("p", null, t("这个账本还没有启用登记功能。请询问发证单位。", "This ledger keeps no registers yet. Ask the office.")));
  }
  if (found.named.author() === undefined) {
    // It may be a later key of an office.
    const office = await officeOf(session, author);
    if (!office) return () => nobody(name);
    if (office instanceof Unknown) return () => unknown(office, again);
    if (office.id === author) return () => unknown(new Unknown("behind", `no author ${author} yet`), again);
    return result(session, { ...address, author: office.id }, again);
  }
  return follow(session, found, {
    ask,
    key: ({ named, previous }) => {
      const [latest] = versionsOf(named);
      return `${latest?.number} ${latest?.state} ${latest?.reason} ${named.authorRevoked()} ${previous?.number}`;
    },
    view: (proven, isOld, asOf) => view(session, proven, isOld, asOf),
  });
}

/** Under an id that is nobody's, every name would be absent. */
function nobody(name: string): Child {
  const words = t("这个链接指向的单位不在账本上，所以它不能说明证照的情况。链接可能有误。", "No office of this ledger has the id in this link, so it says nothing about the licence. The link may be wrong.");
  return h("div", { class: "page" }, notice("unknown", h("p", null, words)), numberForm(name, everywhere));
}

function view(session: Session, { named, certificate, previous }: Proven, isOld: boolean, asOf: HTMLElement): Child[] {
  const [latest] = versionsOf(named);
  const id = named.authorId();
  const office: [string, Child] = [t("登记单位", "Office"), h("div", null, officeLink({ id, name: named.author() ?? "" }), h("small", null, `ID ${id.slice(0, 8)}`))];
  const before = [withdrawn(latest), named.authorRevoked() && revoked(), cautions(session), detectOnly(certificate)];
  if (!latest) {
    const corrected = numberForm(named.exactName(), (name) => addressOf(session.ledger.chainId, id, name));
    return [...before, absent(), terms([office]), corrected, asOf];
  }
  const approverId = named.approverId();
  const approver: [string, Child][] = approverId
    ? [[t("批准单位", "Approved by"), h("div", null, officeLink({ id: approverId, name: named.approver() ?? "" }), h("small", null, `ID ${approverId.slice(0, 8)}`))]]
    : [];
  const ago = age(Math.max(Date.now(), certificate.asOfMs) - latest.timeMs);
  const checked = t(
    "您的设备核对了：框内的文字由这个单位写入，并且截至下面的时间没有更新的版本。证照是否有效，请看框内的文字。",
    "Your device checked that this office wrote the text in the frame, and had not replaced it at the time below. Only that text says whether a licence is valid.",
  );
  return [
    ...before,
    presentVersion(latest, { isOld, isRevoked: named.authorRevoked(), before: previous?.value }),
    terms([office, ...approver, [t("最后修改", "Last changed"), h("div", null, recorded(latest), h("small", null, t(`${ago}前`, `${ago} ago`)))]]),
    h("div", { class: "checked" }, latest.value && !named.authorRevoked() && h("p", { class: "hint" }, checked), asOf),
    latest.number > 1 && history(session, named),
    details(t("这不能说明的事", "What this does not show"), ...limits(named.notShown().filter((key) => key !== "earlier-versions")).map((limit) => h("p", null, limit))),
  ];
}

function absent(): HTMLElement {
  const words = t("只针对完全相同的写法：大小写、空格和标点都要一致。请核对编号。", "That holds for this exact spelling: capitals, spaces and signs count. Check the number.");
  const element = notice("care", h("p", null, h("strong", null, t("这个单位没有登记这个编号。", "This office has recorded nothing under this number."))), h("p", null, words));
  element.dataset["state"] = "absent";
  return element;
}

/** Asked for by itself, because a busy node refuses histories first. */
function history(session: Session, latest: Named): HTMLElement {
  const spot = new Spot(new AbortController().signal);
  const load = async (known: Named, wanted: number): Promise<Words> => {
    const versions = versionsOf(known).slice(1);
    const left = (known.numbers()[0] ?? 1) - 1;
    const go = (more: number) => () => void spot.answer(undefined, load(known, more));
    if (versions.length >= wanted || left === 0) {
      const further = h("button", { class: "second", on: { click: go(wanted + 4 * SHOWN) } }, t("更早的版本", "Show earlier ones"));
      return () => earlier(versions.slice(0, wanted), versions.length + left > wanted && further);
    }
    const longer = await withEarlier(session, known);
    return longer instanceof Unknown ? () => earlier(versions, unknown(longer, go(wanted))) : load(longer, wanted);
  };
  void spot.answer(() => busy(), load(latest, SHOWN));
  return spot.element;
}
