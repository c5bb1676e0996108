// gRPC-web: a POST whose answer consists of frames, each with a flag, four bytes of length and its
// content.

import { errorReason, isTemporary } from "../generated/cairn.js";
import type { Why } from "./answer.js";

/** Frames of a stream's answer are no longer than a node's largest answer. */
const MAX_FRAME = 16 << 20;

/** No message came: the node could not be reached, or said why. */
export class CallError extends Error {
  constructor(
    readonly why: Why,
    message: string,
  ) {
    super(message);
  }
}

/** The node is a read replica, and only members answer this method. */
export class MembersOnly extends CallError {}

/** HTTP's codes of a proxy that cannot answer now. */
const HTTP_BUSY = [429, 500, 502, 503, 504];

/** The messages of an answer, one by one. */
export async function* stream(
  node: string,
  method: string,
  message: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const body = new Uint8Array(5 + message.length);
  new DataView(body.buffer).setUint32(1, message.length);
  body.set(message, 5);
  let answer: Response;
  try {
    answer = await fetch(`${node}/cairn.v1.${method}`, {
      method: "POST",
      // The page shows the age of each response itself, also during an outage.
      headers: { "content-type": "application/grpc-web+proto", "x-grpc-web": "1", "cairn-max-age": "any" },
      body,
      signal,
      credentials: "omit",
      cache: "no-store",
    });
  } catch (error) {
    throw new CallError("offline", String(error));
  }
  check(answer.headers.get("grpc-status"), answer.headers);
  if (!answer.ok || !answer.body) {
    throw new CallError(HTTP_BUSY.includes(answer.status) ? "busy" : "offline", `HTTP ${answer.status}`);
  }
  const frames = new Frames(answer.body.getReader());
  try {
    for (let frame = await frames.next(); frame; frame = await frames.next()) {
      if ((frame.flag & 0x80) === 0) {
        yield frame.content;
        continue;
      }
      const trailers = new Map<string, string>();
      for (const line of new TextDecoder().decode(frame.content).split("\r\n")) {
        const colon = line.indexOf(":");
        trailers.set(line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim());
      }
      check(trailers.get("grpc-status") ?? "2", trailers);
      return;
    }
    throw new CallError("offline", "the answer was cut short");
  } catch (error) {
    if (error instanceof CallError) throw error;
    throw new CallError("offline", String(error));
  } finally {
    frames.end();
  }
}

/** The one message of an answer. */
export async function call(
  node: string,
  method: string,
  message: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  for await (const answer of stream(node, method, message, signal)) return answer;
  throw new CallError("offline", "the answer was empty");
}

function check(status: string | null, fields: Headers | Map<string, string>): void {
  const code = Number(status ?? "0");
  if (code === 0) return;
  let text = fields.get("grpc-message") ?? `status ${code}`;
  let details = new Uint8Array();
  try {
    text = decodeURIComponent(text);
    details = Uint8Array.from(atob(fields.get("grpc-status-details-bin") ?? ""), (c) => c.charCodeAt(0));
  } catch {
    // As it came.
  }
  if (errorReason(details) === "MEMBERS_ONLY") throw new MembersOnly("busy", text);
  throw new CallError(isTemporary(code, details) ? "busy" : "missing", text);
}

/** Splits a body into its frames, however its parts arrive. */
class Frames {
  private pieces: Uint8Array[] = [];
  private held = 0;

  constructor(private readonly body: ReadableStreamDefaultReader<Uint8Array>) {}

  async next(): Promise<{ flag: number; content: Uint8Array } | null> {
    const head = await this.take(5);
    if (!head) return null;
    const length = new DataView(head.buffer, head.byteOffset).getUint32(1);
    if (length > MAX_FRAME) throw new CallError("offline", "the answer is too long");
    const content = await this.take(length);
    return content && { flag: head[0] ?? 0, content };
  }

  end(): void {
    this.body.cancel().catch(() => undefined);
  }

  private async take(length: number): Promise<Uint8Array | null> {
    while (this.held < length) {
      const { value, done } = await this.body.read();
      if (done) return null;
      this.pieces.push(value);
      this.held += value.length;
    }
    const taken = new Uint8Array(length);
    let filled = 0;
    while (filled < length) {
      const piece = this.pieces.shift() as Uint8Array;
      const part = piece.subarray(0, length - filled);
      taken.set(part, filled);
      filled += part.length;
      if (part.length < piece.length) this.pieces.unshift(piece.subarray(part.length));
    }
    this.held -= length;
    return taken;
  }
}
