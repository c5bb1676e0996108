// The frame around all parts of the page, and the routing by address.
//
// The page is shown before its program has arrived, which is long: a part waits for `session` only
// where it needs the ledger.

import init from "../generated/cairn.js";
import { type Answer, Unknown, fault } from "./answer.js";
import { expire } from "./carried.js";
import { fill, h } from "./dom.js";
import { bar } from "./explorer/bar.js";
import { home } from "./home.js";
import { busy, unknown } from "./parts.js";
import type { Kept, Place } from "./place.js";
import { EXPLORER, PARTS } from "./routes.js";
import { Session } from "./session.js";
import { shape } from "./shapes.js";
import { language, speak, t } from "./words.js";

/** An entry of the browser's history. */
type Visit = { kept: Kept; scroll: number; fields: [string, string][] };

const [head, main, foot] = [h("header", null), h("main", { id: "main" }), h("footer", null)];
const ledgerName = h("bdi", null, "Cairn");
const visits = new Map<number, Visit>();
let session: Promise<Answer<Session>> = Promise.resolve(new Unknown("offline", "the page is starting"));
let shown = new AbortController();
let present: Visit | undefined;

async function show(): Promise<void> {
  shown.abort();
  shown = new AbortController();
  const { signal } = shown;
  leave();
  const visit = visited();
  present = visit;
  const [, part = "", name = ""] = location.hash.split("/");
  document.documentElement.className = `part-${part || "home"}`;
  frame();
  document.querySelector(".bar")?.remove();
  if (part in EXPLORER) {
    document.documentElement.classList.add("explorer");
    head.after(bar(part, name));
  }
  const make = PARTS[part] ?? home;
  fill(main, busy());
  const place: Place = {
    get session() {
      return session;
    },
    name,
    signal,
    kept: visit.kept,
    runs: () => started,
    reopen,
    again: () => void again(),
  };
  const made = await (async () => make(place))().catch((error: unknown) => unknown(fault(error), () => void again()));
  if (signal.aborted) return;
  fill(main, made);
  for (const [id, value] of visit.fields) {
    const field = document.getElementById(id);
    if (field instanceof HTMLInputElement || field instanceof HTMLSelectElement) field.value = value;
  }
  main.querySelector<HTMLElement>("h1")?.focus({ preventScroll: true });
  scrollTo(0, visit.scroll);
}

/** Notes how the reader leaves the present part. */
function leave(): void {
  if (!present) return;
  present.scroll = scrollY;
  const fields = main.querySelectorAll<HTMLInputElement | HTMLSelectElement>("input[data-kept], select[data-kept]");
  present.fields = [...fields].map((field) => [field.id, field.value]);
}

/** The present entry of the history. A link leads to a new one, and the browser's buttons to one that was there. */
function visited(): Visit {
  const known = visits.get(history.state as number);
  if (known) return known;
  const number = performance.timeOrigin + performance.now();
  history.replaceState(number, "");
  const visit = { kept: new Map(), scroll: 0, fields: [] };
  visits.set(number, visit);
  return visit;
}

/** Looks for the ledger again where it was not found. */
async function reopen(): Promise<void> {
  const found = await session;
  if (!(found instanceof Unknown)) return;
  // What was cut short on the way comes again only with the whole page.
  if (!started) return location.reload();
  session = Session.open().catch(fault);
  footer(await session);
}

async function again(): Promise<void> {
  await reopen();
  await show();
}

/** What stands around every part. */
function frame(): void {
  const other = language === "zh" ? "en" : "zh";
  const turn = h(
    "button",
    {
      class: "plain",
      lang: other === "zh" ? "zh-Hans" : "en",
      on: {
        click: () => {
          speak(other);
          void show();
        },
      },
    },
    other === "zh" ? "中文" : "English",
  );
  fill(head, h("a", { class: "brand", href: "#/" }, shape("cairn"), ledgerName), turn);
  const skip = h("a", { class: "skip", href: "#main", on: { click: skipped } }, t("跳到正文", "Skip to the content"));
  const place = document.getElementById("page");
  if (place && !main.isConnected) fill(place, skip, head, main, foot);
  else place?.firstElementChild?.replaceWith(skip);
  void session.then(footer);
}

function footer(found: Answer<Session>): void {
  if (found instanceof Unknown) {
    fill(foot);
    return;
  }
  const { ledger, pinned } = found;
  fill(ledgerName, ledger.overview.name);
  fill(
    foot,
    h(
      "p",
      null,
      t("本账本由这些机构共同保管：", "These institutions keep this ledger together: "),
      ledger.institutions.join(t("、", ", ")),
      t("。", "."),
    ),
    h("p", null, t("账本编号 ", "Ledger number "), h("span", { class: "code" }, ledger.chainId)),
    !pinned && h("p", null, t("请与各机构公布的编号对照。", "Compare it with the number that the institutions published.")),
  );
}

function skipped(event: Event): void {
  event.preventDefault();
  main.querySelector<HTMLElement>("h1")?.focus();
}

/** Visible ASCII without the character that begins a tag. */
const ASCII = 94;

/** The WebAssembly program, as encoded by `textOf` in assemble.mjs. */
function program(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length - ASCII);
  for (let at = 0; at < bytes.length; at++) {
    let code = text.charCodeAt(at + ASCII);
    if (code < 0x100) code = text.charCodeAt(code - (code > 0x3c ? 0x21 : 0x20));
    bytes[at] = code & 255;
  }
  return bytes;
}

/** Whether the program runs. */
let started = false;

/** Starts the program, which stands at the end of the page, and finds the ledger. */
async function start(): Promise<Answer<Session>> {
  if (document.readyState === "loading") {
    await new Promise((loaded) => document.addEventListener("DOMContentLoaded", loaded, { once: true }));
  }
  const text = document.getElementById("program");
  if (!text || !document.getElementById("end")) return new Unknown("offline", "the page was cut short");
  try {
    await init({ module_or_path: program(text.textContent ?? "") });
  } catch (error) {
    // Without memory, a new browser fails, too.
    return error instanceof RangeError ? fault(error) : new Unknown("old", String(error));
  }
  text.remove();
  started = true;
  return Session.open().catch(fault);
}

async function begin(): Promise<void> {
  history.scrollRestoration = "manual";
  speak(language);
  expire();
  session = start();
  const first = show();
  // Without the frame, this browser lacks something, and boot.js says that it is too old.
  if (!main.isConnected) return first.catch(() => undefined);
  document.documentElement.dataset["started"] = "yes";
  addEventListener("hashchange", () => void show());
  await Promise.all([first, session]);
  document.documentElement.dataset["ready"] = "yes";
  if (isSecureContext && location.protocol !== "file:") {
    await navigator.serviceWorker?.register("sw.js").catch(() => undefined);
  }
}

void begin();
