// Reads the QR code of a receipt from a photograph, a screenshot, or the sheet that an office prints.

import { reader } from "./camera.js";
import { CallError } from "./grpc.js";

/** The longer side to which a picture is scaled, one after the other: the reader fails at some sizes. */
const SIDES = [1280, 2000, 800, 3000];
/** A sheet has one code. More are those of a whole stack. */
const MOST = 3;

/** The text of the code in a picture; none if there is none, or it is no picture. */
export async function codeIn(picture: Blob): Promise<string | undefined> {
  const read = await reader().catch((error: unknown) => {
    throw new CallError("offline", `the reader of QR codes did not arrive: ${error}`);
  });
  const image = new Image();
  image.src = URL.createObjectURL(picture);
  const isPicture = await image.decode().then(
    () => true,
    () => false,
  );
  URL.revokeObjectURL(image.src);
  const canvas = document.createElement("canvas");
  const drawn = canvas.getContext("2d", { willReadFrequently: true });
  if (!isPicture || !drawn) return undefined;
  for (const side of SIDES) {
    const scale = side / Math.max(image.width, image.height);
    [canvas.width, canvas.height] = [Math.ceil(image.width * scale), Math.ceil(image.height * scale)];
    // What is transparent would be black.
    drawn.fillStyle = "#fff";
    drawn.fillRect(0, 0, canvas.width, canvas.height);
    drawn.drawImage(image, 0, 0, canvas.width, canvas.height);
    try {
      return read(drawn.getImageData(0, 0, canvas.width, canvas.height));
    } catch {
      // Not at this size.
    }
  }
  return undefined;
}

/** The texts of the first codes in an HTML file. They are drawn as pictures, in which nothing can run. */
export async function codesOnSheet(html: string): Promise<string[]> {
  const drawings = (html.match(/<svg .*?<\/svg>/gs) ?? []).slice(0, MOST);
  const sized = drawings.map((svg) => new Blob([svg.replace("<svg ", '<svg width="1280" height="1280" ')], { type: "image/svg+xml" }));
  return (await Promise.all(sized.map(codeIn))).filter((text) => text !== undefined);
}
