// Waits for a condition, and fails if it never holds.
import { setTimeout as pause } from "node:timers/promises";

export const MINUTE = 60_000;
/** Only what hangs takes so long, also on a busy machine. */
export const PATIENCE_MS = MINUTE;

/** Calls `check` until it returns something, and returns that. */
export async function until(what, check, patience = PATIENCE_MS) {
  for (const end = performance.now() + patience; ; await pause(40)) {
    const found = await check();
    if (found) return found;
    if (performance.now() > end) throw new Error(`waited ${patience / 1_000} s until ${what}`);
  }
}
