// The package as a module that a page imports directly. Its import waits until everything can be used.
//
// Bundlers and `require` do not always accept `await` at the top level, so they get index.ts.

import { ready } from "./ready.js";

await ready;

export * from "./index.js";
