// Reads verified messages of the ledger for display, by the generated table of their fields.

import { visible } from "../generated/cairn.js";
import { messages } from "./fields.js";

/** A field that is present. Numbers also stand for booleans and enums; bytes also for texts and messages. */
export type Read = { name: string; type: string; label: [zh: string, en: string]; values: (number | Uint8Array)[] };

const [VARINT, DELIMITED] = [0, 2];

/** The fields of a message in their order. Those that only a later version knows are left out. */
export function read(message: string, bytes: Uint8Array): Read[] {
  const found = new Map<number, Read>();
  for (const input = new Input(bytes); !input.isEmpty; ) {
    const key = input.varint();
    if (key % 8 !== VARINT && key % 8 !== DELIMITED) throw new Error(`this is no ${message}`);
    const value = key % 8 === VARINT ? input.varint() : input.bytes();
    const field = messages[message]?.find(([tag]) => tag === Math.floor(key / 8));
    if (!field) continue;
    const [tag, name, declared, zh = name, en = name] = field;
    const type = declared.replace("[]", "");
    const one = found.get(tag) ?? { name, type, label: [zh, en], values: [] };
    found.set(tag, one);
    if (typeof value === "number" || type === "bytes" || type === "text" || type in messages) one.values.push(value);
    else for (const packed = new Input(value); !packed.isEmpty; ) one.values.push(packed.varint());
  }
  return [...found.values()];
}

/** The numbers in a field. Zero is absent. */
export function numbers(fields: Read[], name: string): number[] {
  return values(fields, name).filter((value) => typeof value === "number");
}

/** The byte strings in a field. */
export function strings(fields: Read[], name: string): Uint8Array[] {
  return values(fields, name).filter((value) => typeof value !== "number");
}

function values(fields: Read[], name: string): Read["values"] {
  return fields.find((field) => field.name === name)?.values ?? [];
}

/** A text from others, with its hidden characters made visible. */
export function text(bytes: Uint8Array | undefined): string {
  return visible(new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes));
}

export function hex(bytes: Uint8Array | undefined): string {
  return Array.from(bytes ?? [], (byte) => byte.toString(16).padStart(2, "0")).join("");
}

class Input {
  private at = 0;

  constructor(private readonly all: Uint8Array) {}

  get isEmpty(): boolean {
    return this.at >= this.all.length;
  }

  varint(): number {
    let number = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.all[this.at++] ?? 0;
      number += (byte & 127) * factor;
      if (byte < 128) return number;
    }
  }

  bytes(): Uint8Array {
    const length = this.varint();
    this.at += length;
    return this.all.subarray(this.at - length, this.at);
  }
}
