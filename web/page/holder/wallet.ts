// The codes that this device holds, with their last proofs. A phone can hold those of a whole family.
//
// Every change reads the storage first, because another tab may have added a code.

const KEPT = "cairn.codes";
/** The label of the code that was shown last. */
const CHOSEN = "cairn.code";

/** A stored code. */
export type Stored = {
  /** The last part of the holder's link. */
  link: string;
  /** What `HeldCode.save` returned, in Base64. */
  proofs: string;
  /** When the newest proof of its state arrived, by the device's clock. */
  arrivedMs: number;
  /** What the holder calls it. */
  name?: string;
};

/** Takes the place of the storage where the browser keeps nothing. */
let unsaved: Stored[] | undefined;

/** All codes, in the order in which they were added. */
export function all(): Stored[] {
  if (unsaved) return unsaved;
  try {
    const found = JSON.parse(localStorage.getItem(KEPT) ?? "[]") as Stored[];
    return found.filter((stored) => typeof stored?.link === "string");
  } catch {
    return [];
  }
}

/** Whether the codes are lost when the page is closed. */
export function isUnsaved(): boolean {
  return unsaved !== undefined;
}

/** Adds a code, unless it is there. Asks the browser not to evict the storage. */
export function add(link: string): void {
  if (!all().some((stored) => stored.link === link)) write([...all(), { link, proofs: "", arrivedMs: 0 }]);
  void navigator.storage?.persist?.().catch(() => undefined);
}

/** Stores newer proofs of a code, unless it was removed meanwhile. */
export function update(link: string, proofs: Uint8Array, arrivedMs: number): void {
  const text = btoa(Array.from(proofs, (byte) => String.fromCharCode(byte)).join(""));
  write(all().map((stored) => (stored.link === link ? { ...stored, proofs: text, arrivedMs } : stored)));
}

export function rename(link: string, name: string): void {
  write(all().map((stored) => (stored.link === link ? { ...stored, name } : stored)));
}

/** The label of the code that this tab showed last. A new tab begins with the last one of any. */
export function chosen(): string {
  try {
    return sessionStorage.getItem(CHOSEN) ?? localStorage.getItem(CHOSEN) ?? "";
  } catch {
    return "";
  }
}

export function choose(label: string): void {
  try {
    for (const storage of [sessionStorage, localStorage]) storage.setItem(CHOSEN, label);
  } catch {
    // Private windows keep nothing.
  }
}

export function remove(link: string): void {
  write(all().filter((stored) => stored.link !== link));
}

/** The proofs of a stored code; none if they are damaged. */
export function proofsOf({ proofs }: Stored): Uint8Array {
  try {
    return Uint8Array.from(atob(proofs), (c) => c.charCodeAt(0));
  } catch {
    return new Uint8Array();
  }
}

function write(codes: Stored[]): void {
  try {
    localStorage.setItem(KEPT, JSON.stringify(codes));
    unsaved = undefined;
  } catch {
    unsaved = codes;
  }
}
