// Web servers that stand between the page and the nodes.
import { existsSync, readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { connect, createServer as createTcpServer } from "node:net";
import { extname } from "node:path";

const KINDS = { ".html": "text/html", ".js": "text/javascript", ".svg": "image/svg+xml" };

async function serve(answer) {
  const server = createServer(answer);
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { address: `http://127.0.0.1:${server.address().port}`, stop: () => server.close().closeAllConnections() };
}

/** A node that is down: every connection ends without an answer. */
export function dead() {
  return serve((asked) => asked.destroy());
}

/** Passes a request on to a node, and its answer back as `change` makes it. */
function pass(node, path, asked, answer, change) {
  const to = request(node + path, { method: asked.method, headers: asked.headers }, (from) => {
    const parts = [];
    from.on("data", (part) => parts.push(part));
    from.on("end", () => {
      const bytes = change(Buffer.concat(parts));
      answer.writeHead(from.statusCode, from.headers).end(bytes);
    });
  });
  asked.pipe(to);
}

/** A link to a node that drops all requests after so many bytes. */
export async function breaking(node, bytes) {
  const { hostname, port } = new URL(node);
  let left = bytes;
  const server = createTcpServer((from) => {
    const to = connect(port, hostname);
    to.pipe(from);
    from.on("data", (part) => {
      left -= part.length;
      if (left > 0) to.write(part);
    });
    for (const socket of [from, to]) socket.on("error", () => undefined).on("close", () => [from, to].map((one) => one.destroy()));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { address: `http://127.0.0.1:${server.address().port}`, stop: () => server.close() };
}

/** A node that lies: whatever it answers has one wrong bit. */
export function liar(node) {
  return serve((asked, answer) =>
    pass(node, asked.url, asked, answer, (bytes) => {
      // The genesis is needed to begin with; it could not be forged.
      if (!/GetGenesis|GetEpochChanges/.test(asked.url) && bytes.length > 600) bytes[500] ^= 1;
      return bytes;
    }),
  );
}

/** A stranger's server, which answers like a node. `received` has all requests. */
export async function stranger(node) {
  const received = [];
  const server = await serve((asked, answer) => {
    asked.on("data", (part) => received.push(part));
    pass(node, asked.url, asked, answer, (bytes) => bytes);
  });
  return { ...server, received: () => Buffer.concat(received) };
}

/** A node that is behind: it repeats its first answer to each question, or to those that `repeats` chooses. */
export function behind(node, repeats = () => true) {
  const known = new Map();
  return serve((asked, answer) => {
    const parts = [];
    asked.on("data", (part) => parts.push(part));
    asked.on("end", () => {
      const body = Buffer.concat(parts);
      const question = `${asked.method} ${asked.url} ${body.toString("hex")}`;
      const tell = ([status, headers, bytes]) => answer.writeHead(status, headers).end(bytes);
      if (repeats(asked.url, body) && known.has(question)) return tell(known.get(question));
      const to = request(node + asked.url, { method: asked.method, headers: asked.headers }, (from) => {
        const pieces = [];
        from.on("data", (piece) => pieces.push(piece));
        from.on("end", () => {
          const found = [from.statusCode, from.headers, Buffer.concat(pieces)];
          // An overloaded node has not answered the question.
          if (from.headers["grpc-status"] !== "8" && !known.has(question)) known.set(question, found);
          tell(found);
        });
      });
      to.end(body);
    });
  });
}

/** A city's website, with a node below /ledger/ and nothing else. */
export function city(node) {
  return serve((asked, answer) => {
    if (!asked.url.startsWith("/ledger/")) return answer.writeHead(404).end();
    pass(node, asked.url.slice("/ledger".length), asked, answer, (bytes) => bytes);
  });
}

/** Any web server with the page's files, whose `nodes.json` names these nodes. */
export function files(chain_id, nodes) {
  return serve((asked, answer) => {
    const name = asked.url.split("?")[0].slice(1) || "index.html";
    if (name === "nodes.json") return answer.end(JSON.stringify({ chain_id, nodes }));
    if (!/^[\w.]+$/.test(name) || !existsSync(`dist/${name}`)) return answer.writeHead(404).end();
    answer.writeHead(200, { "content-type": KINDS[extname(name)] ?? "text/plain" }).end(readFileSync(`dist/${name}`));
  });
}
