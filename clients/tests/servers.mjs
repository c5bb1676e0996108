// Web servers that clients take for nodes.
import { createServer } from "node:http";
import { connect, createServer as createTcpServer } from "node:net";
import { request } from "./package.mjs";

/** Starts a server on a free port. It stops with the test. */
export async function serve(test, answer) {
  const server = createServer(answer);
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  test.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://127.0.0.1:${server.address().port}`;
}

/**
 * Passes requests on to a node. `change` gets each answer and its path, and returns what the client gets: nothing if the
 * connection is to break.
 */
export function between(test, node, change) {
  return serve(test, async (asked, answer) => {
    const parts = [];
    for await (const part of asked) parts.push(part);
    const body = parts.length > 0 ? Buffer.concat(parts) : undefined;
    const from = await request(node + asked.url, { method: asked.method, body });
    const changed = await change(Buffer.from(await from.arrayBuffer()), asked.url);
    if (!changed) return asked.socket.destroy();
    answer.writeHead(from.status).end(changed);
  });
}

/**
 * A firewall that can forget its connections: they stay open, but pass no more bytes. New connections work. `forget` returns the
 * number of connections. As some proxies do, it invites clients to keep idle connections for a long time.
 */
export async function forgetful(test, node) {
  const { hostname, port } = new URL(node);
  const sockets = [];
  const known = new Set();
  const server = createTcpServer((client) => {
    const upstream = connect(Number(port), hostname);
    sockets.push(client, upstream);
    known.add(client);
    client.on("data", (bytes) => known.has(client) && upstream.write(bytes));
    upstream.on("data", (bytes) => {
      const text = bytes.toString("latin1").replace(/^HTTP\/1\.1 .*\r\n/, "$&keep-alive: timeout=600\r\n");
      if (known.has(client)) client.write(text, "latin1");
    });
    client.on("error", () => undefined).on("close", () => known.delete(client) && upstream.destroy());
    upstream.on("error", () => undefined).on("close", () => known.has(client) && client.end());
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  test.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const forget = () => {
    const count = known.size;
    known.clear();
    return count;
  };
  return { url: `http://127.0.0.1:${server.address().port}`, forget };
}

/** A node that is behind: it repeats its first answer to each read, whatever consistency is requested. It passes entries on. */
export function behind(test, node) {
  const known = new Map();
  return serve(test, async (asked, answer) => {
    const parts = [];
    for await (const part of asked) parts.push(part);
    const body = parts.length > 0 ? Buffer.concat(parts) : undefined;
    const question = `${asked.url} ${body}`.replace(/[?&,]"?(min_tree_size|local)"?[=:]\w+/g, "");
    if (!known.has(question) || asked.url.includes("wait_for")) {
      const from = await request(node + asked.url, { method: asked.method, body });
      known.set(question, [from.status, await from.text()]);
    }
    const [status, text] = known.get(question);
    answer.writeHead(status).end(text);
  });
}
