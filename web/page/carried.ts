// The receipt of a winner who is on the way to a counter, so that a reload does not lose it.
//
// It has an identity, and the key that redeems a prize. So only this tab has it, and only while the prize can be
// redeemed. The page deletes it after an hour, or on request.

const KEPT = "cairn.receipt";
const LIFE_MS = 3_600_000;

type Carried = { text: string; sinceMs: number };

/** The text of the receipt. Deletes one that is too old. */
export function carried(): string | undefined {
  const found = read();
  // A clock that was set back must not prolong it.
  if (found && Math.abs(Date.now() - found.sinceMs) < LIFE_MS) return found.text;
  drop();
  return undefined;
}

/** Returns whether the browser keeps it. A reload does not begin the hour anew. */
export function carry(text: string): boolean {
  try {
    if (carried() !== text) sessionStorage.setItem(KEPT, JSON.stringify({ text, sinceMs: Date.now() }));
    return true;
  } catch {
    return false;
  }
}

export function drop(): void {
  try {
    sessionStorage.removeItem(KEPT);
  } catch {
    // Private windows keep nothing.
  }
}

/** Deletes it in time, whatever part of the page is open. */
export function expire(): void {
  carried();
  setInterval(carried, 60_000);
}

function read(): Carried | null {
  try {
    return JSON.parse(sessionStorage.getItem(KEPT) ?? "null") as Carried | null;
  } catch {
    return null;
  }
}
