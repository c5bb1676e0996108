// Keeps a page of the desk up to date, and sends its forms without leaving it, so that nothing typed is lost.
// Everything also works without this script, except that one has to reload.

const BUSY_MS = 700;
const IDLE_MS = 5000;
const main = document.getElementById("main");
/** The HTML of each form as the desk sent it, which tells whether a newer page still has that form. */
const pristine = new WeakMap();
/** The forms that somebody has begun to fill in. */
const touched = new WeakSet();
/** The form that was sent last. If its step fails later, it comes back with its content. */
let lastSent = null;

/** The part of a page that is the desk's, from its HTML. */
const read = (text) => new DOMParser().parseFromString(text, "text/html");

/** Times as this machine writes them. */
function localise(part) {
  const locale = document.documentElement.lang === "en" ? "en-GB" : "zh-CN";
  for (const time of part.querySelectorAll("time[data-ms]")) {
    const moment = new Date(Number(time.dataset.ms));
    time.textContent = moment.toLocaleString(locale, { dateStyle: time.dataset.style ?? "long", timeStyle: "short" });
    time.dateTime = moment.toISOString();
  }
}

/** Prepares a page that has just come from the desk. */
function adopt(part) {
  for (const form of part.querySelectorAll("form")) pristine.set(form, form.outerHTML);
  localise(part);
}

/** What the desk sent last. The page itself differs from it where somebody has opened a part. */
let shown = main.innerHTML;

/** The time of the counter's answer that typing has cleared. No update brings it back. */
let dismissed = "";
/** The time of the green answer that this page has shown. A reload or another tab must not show it as a new one. */
let given = "";
/** How often somebody has typed into the counter's field. */
let typed = 0;
/** The counter's requests, which are sent one after the other, so that none is dropped. */
let turns = Promise.resolve();

/** The answer to the last scan must not pass for that of the next one. */
function dismissAnswer() {
  const answer = document.querySelector("#answer [data-at]");
  if (!answer || answer.querySelector(".wait")) return;
  dismissed = answer.dataset.at;
  answer.remove();
}

/** Counts the scans without an answer. A reload ends their requests, so the tab remembers them. */
function countOpenScans(change) {
  sessionStorage.openScans = Number(sessionStorage.openScans ?? 0) + change;
}

function sayUnanswered() {
  const place = main.querySelector("#answer");
  const notice = Object.assign(document.createElement("p"), { className: "notice unknown", textContent: place?.dataset.unanswered });
  notice.dataset.refusal = "";
  place?.after(notice);
}

/** Sends a form of the counter. Its field is free for the next scan at once. */
function takeTurn(form, clicked) {
  const [data, began, typedBefore] = [new FormData(form, clicked), Date.now(), typed];
  form.reset();
  countOpenScans(1);
  const green = async (next) => {
    const answer = next.querySelector("#answer [data-prompt-ms]");
    if (!answer) return next;
    // Otherwise somebody else may be at the counter, or nobody looks.
    const isSeen = typed === typedBefore && Date.now() - began < Number(answer.dataset.promptMs) && !document.hidden;
    const report = new FormData(answer.querySelector("form"));
    report.set("goods", isSeen ? "given" : "unseen");
    if (!isSeen) return read(await (await fetch(form.action, { method: "POST", body: report })).text());
    answer.querySelector("form").remove();
    delete answer.dataset.promptMs;
    given = answer.dataset.at;
    show(next);
    await fetch(form.action, { method: "POST", body: report, redirect: "manual" });
    return null;
  };
  turns = turns.then(async () => {
    sent += 1;
    waiting += 1;
    main.querySelector("[data-refusal]")?.remove();
    main.querySelector("#answer")?.setAttribute("aria-busy", "true");
    const givenBefore = given;
    try {
      const answer = await fetch(form.action, { method: "POST", body: data });
      countOpenScans(-1);
      const next = read(await answer.text());
      const rest = answer.ok ? await green(next) : null;
      if (rest) show(rest);
      const why = answer.ok ? null : next.querySelector(".page .notice");
      why?.setAttribute("data-refusal", "");
      if (why) main.querySelector("#answer").after(why);
    } catch {
      gone(document.body.dataset.gone);
      if (given === givenBefore) sayUnanswered();
    }
    main.querySelector("#answer")?.removeAttribute("aria-busy");
    main.querySelector("[data-scan]")?.focus();
    sent += 1;
    waiting -= 1;
    wake();
  });
}

/** Shows another version of the page. Forms that it still has keep what was typed into them. */
function show(next) {
  const count = next.getElementById("to-sign");
  if (count) document.getElementById("to-sign").textContent = count.textContent;
  const fresh = next.getElementById("main");
  if (dismissed) fresh?.querySelector(`#answer [data-at="${dismissed}"]`)?.remove();
  fresh?.querySelector(`#answer [data-at="${given}"]`)?.removeAttribute("hidden");
  // Only the turn that has asked for a green answer shows it, and reports that.
  fresh?.querySelector("#answer [data-prompt-ms]")?.remove();
  if (!fresh || fresh.innerHTML === shown) return;
  const html = fresh.innerHTML;
  adopt(fresh);
  const twin = (form) => form && [...fresh.querySelectorAll("form")].find((one) => pristine.get(one) === pristine.get(form));
  const focused = document.activeElement;
  // Moving a field would interrupt whoever types or picks in it.
  if (focused?.matches("input:not([type=file]), select, textarea") && twin(focused.form)) {
    for (const part of main.querySelectorAll("[data-live]")) {
      const newer = fresh.querySelector(`#${part.id}`);
      if (newer?.querySelector(":scope > details") && part.querySelector(":scope > details[open]")) newer.firstElementChild.open = true;
      if (newer && newer.outerHTML !== part.outerHTML) part.replaceWith(newer);
    }
    // The page is now neither the old one nor the new one.
    shown = "";
    return;
  }
  shown = html;
  const name = (details) => details.querySelector("summary").textContent;
  const open = [...main.querySelectorAll("details[open]")].map(name);
  const refusal = main.querySelector("[data-refusal]");
  const kept = [...main.querySelectorAll("form")].filter((form) => touched.has(form) || form.contains(focused));
  if (lastSent && fresh.querySelector("[data-failed]")) kept.push(lastSent);
  for (const form of kept) {
    const place = twin(form);
    if (!place || place === form) continue;
    place.replaceWith(form);
    if (form === lastSent && fresh.querySelector("[data-failed]")) form.closest("details")?.setAttribute("open", "");
  }
  const scanning = main.querySelector("[data-scan]")?.value;
  main.replaceChildren(...fresh.childNodes);
  if (scanning && main.querySelector("[data-scan]")) main.querySelector("[data-scan]").value = scanning;
  // Without its refusal, a page that has moved on would look as if the click had worked.
  if (refusal && !refusal.isConnected) main.querySelector(".page > *")?.after(refusal);
  for (const details of main.querySelectorAll("details")) details.open ||= open.includes(name(details));
  if (main.contains(focused)) focused.focus({ preventScroll: true });
  document.title = next.title;
  main.querySelector("[data-scan]")?.focus();
}

/** The page below a check, whose form keeps its answers and files for "Go back and change them". */
let parked = null;
/** The address of the page that is shown, without its fragment. */
const here = () => location.pathname + location.search;
let address = here();

/** Shows the check of a form's answers in place of its page. */
function showCheck(next, url) {
  parked ??= { nodes: [...main.childNodes], shown, address, title: document.title, top: scrollY };
  history[address.startsWith("/check/") ? "replaceState" : "pushState"](null, "", url);
  address = here();
  main.replaceChildren();
  shown = "";
  show(next);
  scrollTo(0, 0);
  focusOn(main.querySelector("h1"));
}

function leaveCheck() {
  if (here() === address) return;
  if (here() !== parked?.address) return location.reload();
  main.replaceChildren(...parked.nodes);
  ({ shown, address } = parked);
  document.title = parked.title;
  scrollTo(0, parked.top);
  parked = null;
  // An update that is on its way belongs to the check.
  sent += 1;
}

function focusOn(heading) {
  heading.tabIndex = -1;
  heading.focus({ preventScroll: true });
}

/** Shows this step of a long form. */
function turnTo(part) {
  for (const one of part.parentElement.querySelectorAll(":scope > .part")) one.classList.toggle("current", one === part);
}

/** Goes to the next or the previous step. The next one only if this one is filled in. */
function turn(part, by) {
  const fields = [...part.querySelectorAll("input, select, textarea")];
  if (by > 0 && !fields.every((field) => field.reportValidity())) return;
  const next = by > 0 ? part.nextElementSibling : part.previousElementSibling;
  touched.add(part.closest("form"));
  turnTo(next);
  scrollTo(0, 0);
  focusOn(next.querySelector("h2"));
}

/** Puts the answers of a draft that is being edited back into their form. Files have to be chosen again. */
async function restoreAnswers(draft) {
  const { address: action, fields } = await (await fetch(`/draft/${encodeURIComponent(draft)}/answers`)).json();
  // Of several forms for one step, the hidden fields tell which it was.
  const isSame = ({ name, value }) => fields[name]?.includes(value);
  const forms = [...main.querySelectorAll("form")].filter((form) => form.getAttribute("action") === action);
  const form = forms.find((one) => [...one.querySelectorAll("[type=hidden]")].every(isSame));
  if (!form) return;
  for (const items of form.querySelectorAll("[data-items]")) {
    while (Object.keys(fields).some((name) => name.startsWith(`${items.dataset.items}.${items.children.length}.`))) addItem(items);
  }
  for (const field of form.querySelectorAll("input:not([type=hidden], [type=file], [type=submit]), select, textarea")) {
    const values = fields[field.name] ?? [];
    if (field.type === "checkbox") field.checked = values.includes(field.value);
    else if (field.multiple) for (const option of field.options) option.selected = values.includes(option.value);
    else if (field.type === "datetime-local" && values[0]) field.valueAsNumber = asLocal(new Date(values[0]));
    else field.value = values.shift() ?? "";
  }
  touched.add(form);
  form.closest("details")?.setAttribute("open", "");
  form.scrollIntoView({ block: "center" });
}

const asLocal = (moment) => moment.getTime() - moment.getTimezoneOffset() * 60_000;

/** How many forms were sent, and how many of them wait for an answer. */
let [sent, waiting] = [0, 0];
/** Ends the pause between two updates. */
let wake = () => undefined;

async function follow() {
  for (;;) {
    await new Promise((resume) => {
      wake = resume;
      setTimeout(resume, main.querySelector("[data-busy], [data-soon]") ? BUSY_MS : IDLE_MS);
    });
    // The desk would count a green answer as sent to this page, although an update never shows one.
    if (waiting && main.querySelector("#answer")) continue;
    const before = sent;
    try {
      const answer = await fetch(location.href);
      const next = read(await answer.text());
      if (answer.status === 403) throw new Error("the desk was started anew");
      // A form that is being sent stays, so that its answer finds it.
      if (waiting || before !== sent) continue;
      if (answer.ok) show(next);
      // A page that cannot be updated must not look current.
      gone(answer.ok ? "" : (next.querySelector("#main .notice strong")?.textContent ?? ""));
    } catch {
      gone(document.body.dataset.gone);
    }
  }
}

/** Says above the page why it may be out of date. */
function gone(text) {
  const place = document.getElementById("gone") ?? document.createElement("div");
  place.id = "gone";
  place.className = text ? "notice unknown" : "";
  place.setAttribute("role", "status");
  if (place.textContent !== text) place.textContent = text;
  if (!place.isConnected) main.before(place);
}

async function send(form, clicked) {
  const data = new FormData(form, clicked);
  for (const { name, value } of form.querySelectorAll('[type="datetime-local"]')) if (value) data.set(name, new Date(value).toISOString());
  sent += 1;
  waiting += 1;
  const buttons = [...form.querySelectorAll("button")];
  const labels = buttons.map((button) => button.textContent);
  for (const button of buttons) {
    button.disabled = true;
    if (button === (clicked ?? buttons[0])) button.textContent = document.body.dataset.working;
  }
  main.querySelector("[data-refusal]")?.remove();
  try {
    const answer = await fetch(form.action, { method: "POST", body: data });
    const next = read(await answer.text());
    if (answer.redirected && next.querySelector("[data-check]")) {
      touched.add(form);
      return showCheck(next, answer.url);
    }
    if (answer.redirected && answer.ok) {
      touched.delete(form);
      lastSent = form;
      if (!form.closest("#outputs") && !next.querySelector("[data-failed]")) form.closest("details")?.removeAttribute("open");
      const to = new URL(answer.url);
      if (to.pathname !== location.pathname || to.search !== location.search) {
        // A check that is confirmed is gone, so "Back" must not lead to it.
        location[address.startsWith("/check/") ? "replace" : "assign"](answer.url);
        // Until the next page is there, a second click would send the form again. "Back" can return here.
        return await new Promise((back) => addEventListener("pageshow", back, { once: true }));
      }
      document.activeElement?.blur();
      // Files appear beside their form, and all else at the top.
      const stays = form.closest("#outputs");
      show(next);
      if (!stays) scrollTo(0, 0);
      main.querySelector("[data-failed]")?.scrollIntoView({ block: "nearest" });
      wake();
      return;
    }
    // What went wrong stands above the form, which keeps its content.
    const why = next.querySelector(".page .notice");
    touched.add(form);
    why?.setAttribute("data-refusal", "");
    if (why) form.prepend(why);
    why?.scrollIntoView({ block: "center" });
  } catch {
    gone(document.body.dataset.gone);
  } finally {
    sent += 1;
    waiting -= 1;
    buttons.forEach((button, at) => {
      button.disabled = false;
      button.textContent = labels[at];
    });
  }
}

/** Adds an empty item to a list of parts of a form. */
function addItem(items) {
  const at = items.children.length;
  const path = `${items.dataset.items}.`;
  const item = items.lastElementChild.cloneNode(true);
  for (const input of item.querySelectorAll("[name]")) {
    input.name = `${path}${at}${input.name.slice(path.length).replace(/^\d+/, "")}`;
    if (input.type === "checkbox") input.checked = false;
    else if (input.tagName !== "SELECT" || !input.name.endsWith("-unit")) input.value = "";
  }
  const title = item.querySelector("legend");
  title.textContent = title.textContent.replace(/\d+$/, at + 1);
  items.append(item);
  item.querySelector("[name]")?.focus();
}

/** Names the files that were chosen, and sends a form that needs nothing else. */
function filesChosen(field) {
  field.parentElement.querySelector(".pick bdi").textContent = [...field.files].map((file) => file.name).join(", ");
  const isAuto = field.name === "files" || field.form.matches("[data-auto]");
  if (isAuto && field.files.length && field.form.checkValidity()) field.form.requestSubmit();
}

document.addEventListener("input", (event) => {
  if (event.target.form) touched.add(event.target.form);
  if (!event.target.matches("[data-scan]")) return;
  typed += 1;
  dismissAnswer();
});
// A scanner types wherever the focus is. No code begins with a blank, which presses a button.
for (const type of ["keydown", "paste"]) {
  document.addEventListener(type, (event) => {
    const isText = type === "paste" || (/^(\S|Process)$/.test(event.key) && !event.ctrlKey && !event.metaKey);
    if (isText && !event.target.closest?.("input, select, textarea")) main.querySelector("[data-scan]")?.focus();
  });
}
// A field that is missing may be in another step.
document.addEventListener("invalid", (event) => {
  const part = event.target.form.querySelector("input:invalid, select:invalid, textarea:invalid")?.closest(".part");
  if (part) turnTo(part);
}, true);
addEventListener("popstate", leaveCheck);
addEventListener("focus", () => wake());
document.addEventListener("submit", (event) => {
  if (!event.target.matches("form.step")) return;
  event.preventDefault();
  // The Enter key, in a step that is not the last one.
  const part = event.target.querySelector(":scope > .part.current:not(:last-child)");
  if (part) return turn(part, 1);
  if (!event.target.closest(".till")) return void send(event.target, event.submitter);
  dismissAnswer();
  takeTurn(event.target, event.submitter);
});
document.addEventListener("click", (event) => {
  const more = event.target.closest("[data-more]");
  if (more) addItem(more.previousElementSibling);
  const turning = event.target.closest("[data-turn-by]");
  if (turning) turn(turning.closest(".part"), Number(turning.dataset.turnBy));
  if (event.target.closest("[data-back]")) {
    event.preventDefault();
    history.back();
  }
});
// A file can be dropped anywhere if the page has one place for it.
document.addEventListener("dragover", (event) => {
  event.preventDefault();
  document.body.classList.add("dropping");
});
document.addEventListener("dragleave", () => document.body.classList.remove("dropping"));
document.addEventListener("drop", (event) => {
  document.body.classList.remove("dropping");
  const fields = [...main.querySelectorAll('input[type="file"]')];
  const field = event.target.closest?.(".drop")?.querySelector("input") ?? (fields.length === 1 ? fields[0] : null);
  event.preventDefault();
  if (!field || !event.dataTransfer?.files.length) return;
  field.files = event.dataTransfer.files;
  touched.add(field.form);
  filesChosen(field);
});
document.addEventListener("change", (event) => {
  if (event.target.type === "file") filesChosen(event.target);
});

document.body.classList.add("scripted");
adopt(main);
if (main.querySelector("#answer")) {
  if (Number(sessionStorage.openScans) > 0) sayUnanswered();
  sessionStorage.openScans = 0;
}
const edited = new URLSearchParams(location.search).get("answers");
if (edited) void restoreAnswers(edited);
void follow();
