// The WebAssembly part. It is in the bundle as text, so that it loads the same way in Node.js and in browsers.

import init, { initSync } from "../generated/cairn.js";
import module from "../generated/cairn_bg.wasm";

let isLoaded = false;

async function load(): Promise<void> {
  try {
    initSync({ module });
  } catch {
    // Chromium before version 115 compiles only 4 KB synchronously on a page's main thread.
    await init({ module_or_path: module });
  }
  isLoaded = true;
}

export const loading: Promise<void> = load();

export function isReady(): boolean {
  return isLoaded;
}

export * from "../generated/cairn.js";
