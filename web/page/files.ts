// Saves data as files.

export type Cell = string | number;
export type Row = { [column: string]: string | number | boolean | string[] };

/** Hands a file to the browser. */
export function download(name: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

/** JSON lines. */
export function jsonl(rows: Row[]): string {
  return rows.map((row) => JSON.stringify(row)).join("\n");
}

/** Where a spreadsheet would begin a formula: at the start of a cell, also if its settings split cells at these marks. */
const FORMULA = /([;\t\r\n]|^)(?=[\s"]*[=+\-@＝＋－＠])/g;

function quoted(text: string): string {
  return `"${text.replace(FORMULA, "$1'").replaceAll('"', '""')}"`;
}

/** CSV (RFC 4180) for programs, with the keys as its header. Programs rely on these bytes. */
export function plainCsv(rows: Row[]): string {
  const field = (value: Row[string]) => {
    const text = Array.isArray(value) ? value.join("; ") : String(value);
    return quoted(text.replace(/^[\t\r]/, "'$&"));
  };
  return [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row).map(field))].map((row) => row.join(",")).join("\r\n");
}

/** CSV (RFC 4180) for spreadsheets. Without the byte order mark, Excel does not read it as UTF-8. */
export function csv(rows: Cell[][]): string {
  const field = (cell: Cell) => (typeof cell === "number" ? cell : quoted(cell));
  return `\ufeff${rows.map((row) => `${row.map(field).join(",")}\r\n`).join("")}`;
}
