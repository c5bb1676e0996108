// Tables, which become cards on a phone, and their files. One list of columns makes both, so that they agree.

import { type Child, h } from "./dom.js";
import { type Cell, type Row, csv, download, jsonl, plainCsv } from "./files.js";
import { t } from "./words.js";

export type Column<T> = {
  head: string;
  /** The class of its cells. */
  name: string;
  /** What a spreadsheet gets. */
  text: (row: T) => Cell;
  /** What the screen shows, if that is more than the text. */
  show?: (row: T) => Child;
};

export function table<T>(name: string, label: string, columns: Column<T>[], rows: T[]): HTMLElement {
  const cell = (row: T, { head, name, text, show = text }: Column<T>) =>
    h("td", { class: name, "data-label": head }, text(row) !== "" && show(row));
  return h(
    "table",
    { class: `cards ${name}`, "aria-label": label },
    h("thead", null, h("tr", null, ...columns.map(({ head }) => h("th", { scope: "col" }, head)))),
    h("tbody", null, ...rows.map((row) => h("tr", null, ...columns.map((column) => cell(row, column))))),
  );
}

/** Buttons that save a table: for spreadsheets as it is shown, and for programs with keys that never change. */
export function saves<T>(name: string, columns: Column<T>[], rows: () => T[] | Promise<T[]>, plain: () => Row[]): HTMLElement[] {
  const sheet = h("button", { class: "second" }, t("下载表格（CSV）", "Save for spreadsheets"));
  sheet.addEventListener("click", async () => {
    const words = sheet.textContent;
    Object.assign(sheet, { disabled: true, textContent: t("正在核对……", "Checking…") });
    try {
      const cells = (await rows()).map((row) => columns.map(({ text }) => text(row)));
      download(`${name}-table.csv`, csv([columns.map(({ head }) => head), ...cells]));
    } finally {
      Object.assign(sheet, { disabled: false, textContent: words });
    }
  });
  const data = (kind: string, text: (rows: Row[]) => string) => {
    const click = () => download(`${name}.${kind.toLowerCase()}`, text(plain()));
    return h("button", { class: "second", on: { click } }, t(`下载数据（${kind}）`, `Save as ${kind}`));
  };
  return [sheet, data("CSV", plainCsv), data("JSONL", jsonl)];
}

/** A word that sorts a row into a kind. Its colour adds nothing to what it says. */
export function badge(colour: string, words: string): HTMLElement {
  return h("span", { class: "badge", "data-colour": colour }, words);
}
