// Creates elements without a framework. Texts become text nodes, never markup, so text from a
// ledger cannot run scripts.

export type Child = Node | string | number | null | undefined | false;

type Props = {
  class?: string;
  on?: { [event: string]: (event: Event) => void };
  [attribute: string]: unknown;
};

/** An element with its attributes, listeners and children. */
export function h<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  props: Props | null,
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  set(element, props);
  element.append(...nodes(children));
  return element;
}

/** A drawing from its markup, which is this program's own. */
export function drawing(markup: string, label = ""): Element {
  const parsed = new DOMParser().parseFromString(markup, "image/svg+xml").documentElement;
  if (label) {
    parsed.setAttribute("role", "img");
    parsed.setAttribute("aria-label", label);
  } else {
    parsed.setAttribute("aria-hidden", "true");
  }
  return document.importNode(parsed, true);
}

/** Listens until the signal. Chrome before 90 ignores the option `signal`. */
export function listen<E extends Event>(target: EventTarget, type: string, listener: (event: E) => unknown, signal: AbortSignal): void {
  if (signal.aborted) return;
  target.addEventListener(type, listener as EventListener);
  signal.addEventListener("abort", () => target.removeEventListener(type, listener as EventListener));
}

/** Puts other children into an element. */
export function fill(element: Element, ...children: Child[]): void {
  element.replaceChildren(...nodes(children));
}

function set(element: Element, props: Props | null): void {
  for (const [name, value] of Object.entries(props ?? {})) {
    if (name === "on") {
      for (const [event, listener] of Object.entries(value as NonNullable<Props["on"]>)) {
        element.addEventListener(event, listener);
      }
    } else if (value === true) {
      element.setAttribute(name, "");
    } else if (value !== false && value !== undefined && value !== null) {
      element.setAttribute(name, String(value));
    }
  }
}

function nodes(children: Child[]): (Node | string)[] {
  return children
    .filter((child): child is Node | string | number => child !== null && child !== undefined && child !== false)
    .flatMap((child) => (typeof child === "object" ? [child] : withDates(String(child))));
}

/** A Chinese date, which a line must not break. */
const DATE = /(\d{4}年\d{1,2}月\d{1,2}日)/;

function withDates(text: string): (Node | string)[] {
  if (!text.includes("年")) return [text];
  const date = (part: string) => Object.assign(document.createElement("time"), { textContent: part });
  const parts = text.split(DATE).map((part, at) => (at % 2 ? date(part) : part));
  if (parts.length === 1) return parts;
  // One element, because the text may be an item of a flexible box.
  const whole = document.createElement("bdi");
  whole.append(...parts);
  return [whole];
}
