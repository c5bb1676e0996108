// The package in Node.js. Version 18 has no global `crypto` in modules.

import { webcrypto } from "node:crypto";

globalThis.crypto ??= webcrypto;

export * from "../dist/bundle.js";
