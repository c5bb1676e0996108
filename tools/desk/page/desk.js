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
    time.textContent = moment.toLocaleString(locale, { dateStyle: "long", timeStyle: "short" });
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

/** Shows another version of the page. Forms that it still has keep what was typed into them. */
function show(next) {
  const fresh = next.getElementById("main");
  if (!fresh || fresh.innerHTML === shown) return;
  const html = fresh.innerHTML;
  adopt(fresh);
  const twin = (form) => form && [...fresh.querySelectorAll("form")].find((one) => pristine.get(one) === pristine.get(form));
  const focused = document.activeElement;
  // Moving a field would interrupt whoever types or picks in it.
  if (focused?.matches("input:not([type=file]), select, textarea") && twin(focused.form)) {
    for (const part of main.querySelectorAll("[data-live]")) {
      const newer = fresh.querySelector(`#${part.id}`);
      if (newer && newer.outerHTML !== part.outerHTML) part.replaceWith(newer);
    }
    return;
  }
  shown = html;
  const name = (details) => details.querySelector("summary").textContent;
  const open = [...main.querySelectorAll("details[open]")].map(name);
  const kept = [...main.querySelectorAll("form")].filter((form) => touched.has(form) || form.contains(focused));
  if (lastSent && fresh.querySelector("[data-failed]")) kept.push(lastSent);
  for (const form of kept) {
    const place = twin(form);
    if (!place || place === form) continue;
    place.replaceWith(form);
    if (form === lastSent && fresh.querySelector("[data-failed]")) form.closest("details")?.setAttribute("open", "");
  }
  main.replaceChildren(...fresh.childNodes);
  for (const details of main.querySelectorAll("details")) details.open ||= open.includes(name(details));
  if (main.contains(focused)) focused.focus({ preventScroll: true });
  document.title = next.title;
}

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
    const before = sent;
    try {
      const answer = await fetch(location.href);
      const next = read(await answer.text());
      if (answer.status === 403) throw new Error("the desk was started anew");
      // A form that is being sent stays, so that its answer finds it.
      if (answer.ok && !waiting && before === sent) show(next);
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
  form.querySelector(":scope > .notice[data-refusal]")?.remove();
  try {
    const answer = await fetch(form.action, { method: "POST", body: data });
    const next = read(await answer.text());
    if (answer.redirected && answer.ok) {
      touched.delete(form);
      lastSent = form;
      if (!form.closest("#outputs") && !next.querySelector("[data-failed]")) form.closest("details")?.removeAttribute("open");
      const to = new URL(answer.url);
      if (to.pathname !== location.pathname || to.search !== location.search) {
        location.assign(answer.url);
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
});
addEventListener("focus", () => wake());
document.addEventListener("submit", (event) => {
  if (!event.target.matches("form.step")) return;
  event.preventDefault();
  void send(event.target, event.submitter);
});
document.addEventListener("click", (event) => {
  const more = event.target.closest("[data-more]");
  if (more) addItem(more.previousElementSibling);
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
void follow();
