// Keeps a page of the desk up to date, and sends its forms without leaving it, so that nothing typed is lost.
// Everything also works without this script, except that one has to reload.

const BUSY_MS = 700;
const IDLE_MS = 5000;
const main = document.getElementById("main");
/** Whether somebody has begun to fill in a form, which an update would empty. */
let touched = false;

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

/** What the desk sent last. The page itself differs from it where somebody has opened a part. */
let shown = main.innerHTML;

/** Shows another version of the page, or of its live parts only. */
function show(next) {
  const fresh = next.getElementById("main");
  if (!fresh || fresh.innerHTML === shown) return;
  const html = fresh.innerHTML;
  localise(fresh);
  if (touched || main.contains(document.activeElement) && document.activeElement.matches("input, select, textarea")) {
    for (const part of main.querySelectorAll("[data-live]")) {
      const newer = fresh.querySelector(`#${part.id}`);
      if (newer && newer.outerHTML !== part.outerHTML) part.replaceWith(newer);
    }
    return;
  }
  shown = html;
  const open = [...main.querySelectorAll("details")].map((one) => one.open);
  main.replaceChildren(...fresh.childNodes);
  main.querySelectorAll("details").forEach((one, at) => {
    one.open ||= open[at] ?? false;
  });
  document.title = next.title;
}

/** How many forms were sent, and how many of them wait for an answer. */
let [sent, waiting] = [0, 0];

async function follow() {
  for (;;) {
    const busy = main.querySelector("[data-busy]");
    await new Promise((resume) => setTimeout(resume, busy ? BUSY_MS : IDLE_MS));
    const before = sent;
    try {
      const answer = await fetch(location.href);
      const next = read(await answer.text());
      if (answer.status === 403) throw new Error("the desk was started anew");
      // A form that is being sent stays, so that its answer finds it.
      if (answer.ok && !waiting && before === sent) show(next);
      gone(false);
    } catch {
      gone(true);
    }
  }
}

function gone(is) {
  const place = document.getElementById("gone") ?? document.createElement("div");
  place.id = "gone";
  place.className = is ? "notice unknown" : "";
  place.setAttribute("role", "status");
  const text = is ? document.body.dataset.gone : "";
  if (place.textContent !== text) place.textContent = text;
  if (!place.isConnected) main.before(place);
}

async function send(form) {
  const data = new FormData(form);
  for (const { name, value } of form.querySelectorAll('[type="datetime-local"]')) if (value) data.set(name, new Date(value).toISOString());
  sent += 1;
  waiting += 1;
  const buttons = [...form.querySelectorAll("button")];
  const labels = buttons.map((button) => button.textContent);
  for (const button of buttons) {
    button.disabled = true;
    button.textContent = document.body.dataset.working;
  }
  try {
    const answer = await fetch(form.action, { method: "POST", body: data });
    const next = read(await answer.text());
    if (answer.redirected && answer.ok) {
      touched = false;
      if (new URL(answer.url).pathname !== location.pathname) return location.assign(answer.url);
      document.activeElement?.blur();
      show(next);
      main.querySelector("h1")?.scrollIntoView();
      return;
    }
    // What went wrong stands above the form, which keeps its content.
    const why = next.querySelector(".notice");
    form.querySelector(":scope > .notice")?.remove();
    if (why) form.prepend(why);
    why?.scrollIntoView({ block: "center" });
  } catch {
    gone(true);
  } finally {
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

document.addEventListener("input", () => {
  touched = true;
});
document.addEventListener("submit", (event) => {
  if (!event.target.matches("form.step")) return;
  event.preventDefault();
  void send(event.target);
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
  touched = true;
  if (field.name === "files") field.form.requestSubmit();
});
document.addEventListener("change", (event) => {
  // Files from other offices need no further question.
  if (event.target.name === "files" && event.target.files.length) event.target.form.requestSubmit();
});

localise(main);
void follow();
