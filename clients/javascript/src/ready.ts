// When the package can be used.

import { loading } from "./program.js";

/**
 * Settles when the package is loaded. That happens during the import, except in a bundled program in Chromium before
 * version 115: there, await this or `connect` before you use anything else.
 */
export const ready: Promise<void> = loading;
