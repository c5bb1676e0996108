// The framing of gRPC-Web. Only large reads use it, because both sides need several times as long for JSON with hex digits.

/** The media type of requests and responses. */
export const GRPC_WEB = "application/grpc-web";
/** The bytes before the content of a frame: a flag, and the length. */
const PREFIX = 5;
/** The flag of a frame with an uncompressed message. */
const MESSAGE = 0;

/** The body of a request with this message. */
export function frame(message: Uint8Array): Uint8Array {
  const body = new Uint8Array(PREFIX + message.length);
  new DataView(body.buffer).setUint32(1, message.length);
  body.set(message, PREFIX);
  return body;
}

/** The message in the body of a response. The response to a failed call has none. */
export function unframe(body: Uint8Array): Uint8Array | undefined {
  if (body.length < PREFIX || body[0] !== MESSAGE) return undefined;
  const end = PREFIX + new DataView(body.buffer, body.byteOffset).getUint32(1);
  return end <= body.length ? body.subarray(PREFIX, end) : undefined;
}
