// QR codes before the camera.

import type Read from "qr/decode.js";
import { h } from "./dom.js";
import { notice } from "./parts.js";
import { t } from "./words.js";

/** Pictures are made no wider: a pass has 109 modules a side, of which each needs some four points. */
const WIDTH = 1280;
const PAUSE_MS = 60;

/** What reads codes. The page's policy permits this script by its hash. */
export async function reader(): Promise<typeof Read> {
  if (!globalThis.readCode) {
    const answer = await fetch("scan.js");
    document.head.append(h("script", null, await answer.text()));
  }
  if (!globalThis.readCode) throw new Error("this is not the page's script");
  return globalThis.readCode;
}

/** Stores it, so that a camera can be used without a network. */
export async function keepReader(): Promise<void> {
  if ("caches" in globalThis) await caches.open("cairn").then((kept) => kept.add("scan.js"));
}

/** A picture of what the camera sees, and `found` for each code that it reads, until `signal`. */
export function camera(signal: AbortSignal, found: (text: string) => void): HTMLElement {
  if (!isSecureContext) {
    const words = t(
      "网址不是 HTTPS，浏览器不允许使用摄像头。请改用 HTTPS 的网址，或改用文件或扫描枪。",
      "Browsers allow the camera only at an HTTPS address. Open the page at one, or use a file or a scanner.",
    );
    return notice("unknown", h("p", null, words));
  }
  const video = h("video", {
    autoplay: true,
    playsinline: true,
    muted: true,
    "aria-label": t("摄像头画面", "What the camera sees"),
  });
  const place = h("div", { class: "camera" }, video);
  void look(video, signal, found).catch(() => {
    const element = notice(
      "unknown",
      h(
        "p",
        null,
        t(
          "无法使用摄像头。请允许使用并检查网络，或改用文件或扫描枪。",
          "The camera cannot be used. Allow it and check your network, or use a file or a scanner.",
        ),
      ),
      h(
        "button",
        { class: "second", on: { click: () => element.replaceWith(camera(signal, found)) } },
        t("再试一次", "Try again"),
      ),
    );
    place.replaceWith(element);
  });
  return place;
}

async function look(video: HTMLVideoElement, signal: AbortSignal, found: (text: string) => void): Promise<void> {
  const read = await reader();
  const seen = await navigator.mediaDevices.getUserMedia({
    video: { facingMode: "environment", width: { ideal: 1280 } },
  });
  const stop = () => seen.getTracks().forEach((track) => track.stop());
  if (signal.aborted) return stop();
  signal.addEventListener("abort", stop);
  video.srcObject = seen;
  await video.play();
  const canvas = document.createElement("canvas");
  const picture = canvas.getContext("2d", { willReadFrequently: true });
  while (!signal.aborted && picture) {
    await new Promise((resume) => setTimeout(resume, PAUSE_MS));
    if (video.videoWidth === 0) continue;
    canvas.width = Math.min(WIDTH, video.videoWidth);
    canvas.height = Math.round((video.videoHeight * canvas.width) / video.videoWidth);
    picture.drawImage(video, 0, 0, canvas.width, canvas.height);
    try {
      found(read(picture.getImageData(0, 0, canvas.width, canvas.height)));
    } catch {
      // No code in this picture.
    }
  }
}
