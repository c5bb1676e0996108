// Checks what a program hands over. The WebAssembly part would read a value of another type as an empty one.

import { Usage } from "./errors.js";

/** The content of a file. */
export type Bytes = Uint8Array | ArrayBuffer;

const NO_BYTES = "must be a string, a Uint8Array or an ArrayBuffer; if it is a promise, await it";

export function bytes(what: string, given: Bytes): Uint8Array {
  if (ArrayBuffer.isView(given)) return new Uint8Array(given.buffer, given.byteOffset, given.byteLength);
  if (given instanceof ArrayBuffer) return new Uint8Array(given);
  throw new Usage(`${what} ${NO_BYTES}`);
}

export function text(what: string, given: string | Bytes): string {
  return typeof given === "string" ? given : new TextDecoder().decode(bytes(what, given));
}

/** An id, a hash or a code, as nodes write it. */
export function id(what: string, given: string): string {
  const digits = String(given).trim().toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(digits)) throw new Usage(`${what} must be 64 hex digits`);
  return digits;
}

/** A time in milliseconds since 1970, by default now. */
export function time(given: number = Date.now()): number {
  if (!Number.isFinite(given) || given < 0) throw new Usage("nowMs must be milliseconds since 1970, as Date.now() returns");
  return given;
}

/** A `Date` or a number, in whole milliseconds since 1970. */
export function moment(what: string, given: Date | number): number {
  const ms = given instanceof Date ? given.getTime() : given;
  if (typeof ms !== "number" || !Number.isSafeInteger(Math.floor(ms)) || ms < 0) throw new Usage(`${what} must be a valid Date, or milliseconds since 1970`);
  if (typeof given === "number" && given > 0 && given < 1e11) throw new Usage(`${what} must be milliseconds since 1970, and ${given} looks like seconds`);
  return Math.floor(ms);
}

/** Half of a surrogate pair would be recorded as another character. */
export function wellFormed(what: string, given: string): string {
  if (typeof given !== "string" || /\p{Surrogate}/u.test(given)) throw new Usage(`${what} must be a string of whole characters`);
  return given;
}

/** An option that is off by default. The text "false" would count as true. */
export function flag(what: string, given: boolean | undefined): boolean {
  if (typeof (given ?? false) !== "boolean") throw new Usage(`${what} must be true or false, or be omitted`);
  return given ?? false;
}

/** A leaf index or a serial. */
export function index(what: string, given: number): number {
  if (!Number.isSafeInteger(given) || given < 0) throw new Usage(`${what} must be a whole number from 0 on`);
  return given;
}
