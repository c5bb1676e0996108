// Draws every QR code of the page. biome.json forbids the encoder elsewhere.

// biome-ignore lint/style/noRestrictedImports: this is the one place
import encodeQR from "qr";
import { drawing } from "./dom.js";

/** Less error correction gives larger modules, and a screen does not get dirty. */
const ON_A_PHONE = { ecc: "low", border: 4 } as const;

/** It has its own background and colours, because a browser may darken those of the page. */
export function qrCode(text: string, label: string, options: { ecc: "low" | "medium"; border: number } = ON_A_PHONE): Element {
  const svg = encodeQR(text, "svg", options);
  return drawing(svg.replace(/<svg([^>]*)>/, '<svg$1 fill="#000"><rect width="100%" height="100%" fill="#fff"/>'), label);
}
