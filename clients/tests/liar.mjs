// Dishonest nodes for clients that speak gRPC: node liar.mjs HONEST_NODE FILE_FOR_THE_RPCS_ASKED
//
// Each line of input is a JSON object with `rpc`, `lie`, and for the lie "message" its bytes in `hex`. It starts a node
// that tells this lie in its answers to this RPC, and prints its address.
import { appendFileSync } from "node:fs";
import { connect, createServer } from "node:http2";
import { createInterface } from "node:readline";

const [honestNode, askedFile] = process.argv.slice(2);
const HEADERS = { ":status": 200, "content-type": "application/grpc" };
/** The bytes before each message of gRPC. */
const PREFIX = 5;
/** By RPC: the first honest answer of any of the nodes. */
const firstAnswers = new Map();

const ignore = () => undefined;

function send(stream, { data, status }) {
  if (stream.destroyed) return;
  stream.respond(HEADERS, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers(status));
  stream.end(data);
}

const failure = (code) => async () => ({ data: Buffer.alloc(0), status: { "grpc-status": code } });

const flip =
  (percent) =>
  async ({ honest }) => {
    const { data, status } = await honest();
    const flipped = Buffer.from(data);
    if (data.length > PREFIX) flipped[PREFIX + Math.floor(((data.length - PREFIX) * percent) / 100)] ^= 1;
    return { data: flipped, status };
  };

/** Each returns the answer, or nothing if it never ends. */
const LIES = {
  drop: failure(14),
  absence: failure(5),
  refusal: failure(7),
  message: async ({ hex }) => {
    const data = Buffer.concat([Buffer.alloc(PREFIX), Buffer.from(hex, "hex")]);
    data.writeUInt32BE(data.length - PREFIX, 1);
    return { data, status: { "grpc-status": 0 } };
  },
  "early flip": flip(30),
  "late flip": flip(90),
  past: async ({ rpc, honest }) => firstAnswers.get(rpc) ?? honest(),
  stall: async () => undefined,
  endless: async ({ stream }) => {
    stream.respond(HEADERS);
    stream.write(Buffer.from([0, 0, 1, 0, 0]));
  },
};

function askHonest(session, stream, headers) {
  return new Promise((resolve) => {
    const call = session.request({ ":method": "POST", ":path": headers[":path"], "content-type": "application/grpc" });
    const [parts, status] = [[], {}];
    const note = (fields) => Object.assign(status, Object.fromEntries(Object.entries(fields).filter(([name]) => name.startsWith("grpc-"))));
    call.on("response", note).on("trailers", note).on("error", ignore);
    call.on("data", (part) => parts.push(part));
    call.on("close", () => resolve({ data: Buffer.concat(parts), status: { "grpc-status": 14, ...status } }));
    stream.pipe(call);
  });
}

function start({ rpc: target, lie, hex }) {
  const server = createServer();
  server.on("session", (client) => {
    const session = connect(`http://${honestNode}`).on("error", ignore);
    client.on("close", () => session.destroy());
    client.on("stream", async (stream, headers) => {
      stream.on("error", ignore);
      const rpc = headers[":path"].split("/").at(-1);
      appendFileSync(askedFile, `${rpc}\n`);
      const honest = async () => {
        const answer = session.destroyed ? await LIES.drop() : await askHonest(session, stream, headers);
        if (!firstAnswers.has(rpc)) firstAnswers.set(rpc, answer);
        return answer;
      };
      const answer = await (rpc === target ? LIES[lie]({ rpc, hex, stream, honest }) : honest());
      if (answer) send(stream.resume(), answer);
    });
  });
  server.listen(0, "127.0.0.1", () => console.log(`127.0.0.1:${server.address().port}`));
}

createInterface({ input: process.stdin })
  .on("line", (line) => start(JSON.parse(line)))
  .on("close", () => process.exit());
