// A pass, a result and a gate in Debian's Firefox, WebKitGTK and QtWebEngine, which is Chromium 87 in Debian 12.
//
// The three have no driver in common. So each opens a page that has Cairn's page in a frame, and runs what this file
// sends it. The QR code is read from the pixels of the virtual screen.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import decodeQR from "qr/decode.js";
import { after, before, test } from "./time-limit.mjs";
import { Testnet } from "./testnet.mjs";
import { linksIn } from "./visit.mjs";
import { until } from "./wait.mjs";

const [WIDTH, HEIGHT] = [800, 1100];
const FRAME = `<!doctype html><body style="margin:0;background:#121212"><iframe style="border:0;width:460px;height:700px"></iframe><script>
  var frame = document.querySelector("iframe");
  function run(answer) {
    fetch("/next", { method: "POST", body: JSON.stringify(answer === undefined ? null : answer) }).then(function (next) { return next.text(); }).then(function (code) {
      var page = frame.contentDocument, result;
      try { result = eval(code); } catch (error) { result = { error: String(error) }; }
      run(result);
    });
  }
  run();
</script>`;
const QT = `import sys
from PyQt5.QtCore import QUrl
from PyQt5.QtWebEngineWidgets import QWebEngineView
from PyQt5.QtWidgets import QApplication
app = QApplication(["view"])
view = QWebEngineView()
view.resize(${WIDTH}, ${HEIGHT})
view.load(QUrl(sys.argv[1]))
view.show()
app.exec_()`;
/** Whatever Firefox asks of its makers goes to a closed port. */
const FIREFOX = { "network.proxy.type": 1, "network.proxy.http": "127.0.0.1", "network.proxy.http_port": 1, "network.proxy.ssl": "127.0.0.1", "network.proxy.ssl_port": 1, "datareporting.policy.dataSubmissionEnabled": false, "termsofuse.bypassNotification": true, "browser.aboutwelcome.enabled": false };

const BROWSERS = {
  Firefox(home, address) {
    writeFileSync(join(home, "user.js"), Object.entries(FIREFOX).map((pair) => `user_pref(${pair.map((one) => JSON.stringify(one))});\n`).join(""));
    return ["firefox-esr", "--profile", home, "--width", WIDTH, "--height", HEIGHT, address];
  },
  WebKitGTK(_, address) {
    const program = readdirSync("/usr/lib").map((folder) => `/usr/lib/${folder}/webkit2gtk-4.1/MiniBrowser`).find(existsSync);
    return [program, `--geometry=${WIDTH}x${HEIGHT}`, address];
  },
  QtWebEngine: (_, address) => ["/usr/bin/python3", "-c", QT, address],
};

let net, links;

before(async () => {
  net = new Testnet("demo");
  await net.startDemo(200);
  links = linksIn(await net.done);
});

after(() => net?.stop());

/** Serves the page and the frame around it. `run` evaluates a text in the browser, where `page` is the page's document. */
async function remote() {
  let asked;
  const server = createServer(async (request, answer) => {
    const name = request.url.slice(1).split("?")[0];
    if (name === "next") return server.emit("answer", JSON.parse(await text(request)), answer);
    if (name === "nodes.json") return answer.end(JSON.stringify({ chain_id: net.chain, nodes: net.nodes() }));
    if (name !== "frame" && name !== "") return answer.writeHead(404).end();
    answer.writeHead(200, { "content-type": "text/html; charset=utf-8" }).end(name ? FRAME : readFileSync("dist/index.html"));
  });
  const next = async () => {
    const [result, answer] = await once(server, "answer");
    asked = answer;
    return result;
  };
  await once(server.listen(0, "127.0.0.1"), "listening");
  const opened = next();
  const run = async (code) => {
    await opened;
    asked.end(code);
    return next();
  };
  return { address: `http://127.0.0.1:${server.address().port}/frame`, run, stop: () => server.close().closeAllConnections() };
}

/** What a camera reads from the screen. Xvfb keeps it in a file, behind a header and a table of colours. */
function photograph(folder) {
  const file = readFileSync(join(folder, "Xvfb_screen0"));
  const data = new Uint8ClampedArray(file.subarray(file.length - WIDTH * HEIGHT * 4)).map((value, at) => (at % 4 === 3 ? 255 : value));
  return decodeQR({ width: WIDTH, height: HEIGHT, data });
}

for (const [name, command] of Object.entries(BROWSERS)) {
  test(`${name}: a holder shows a pass, a gate judges it, and a winner reads the result`, async (t) => {
    const [home, { address, run, stop }] = [join(net.data, name), await remote()];
    mkdirSync(home);
    const screen = spawn("Xvfb", ["-displayfd", "1", "-nolisten", "tcp", "-screen", "0", `${WIDTH}x${HEIGHT}x24`, "-fbdir", home]);
    const DISPLAY = `:${String(await once(screen.stdout, "data")).trim()}`;
    // Their sandboxes refuse to work for root.
    const asRoot = process.getuid() === 0 && { QTWEBENGINE_DISABLE_SANDBOX: "1", WEBKIT_DISABLE_SANDBOX_THIS_IS_DANGEROUS: "1" };
    const [program, ...words] = command(home, address);
    const browser = spawn(program, words.map(String), { env: { PATH: process.env.PATH, HOME: home, DISPLAY, ...asRoot }, stdio: "ignore" });
    t.after(() => [browser.kill(), screen.kill(), stop()]);
    const shows = (selector) => until(`${name} shows ${selector}`, async () => (await run(`page.querySelector(${JSON.stringify(selector)}) !== null`)) === true);
    const go = (link) => run(`frame.src = ${JSON.stringify(`/${new URL(link).hash}`)}`);

    const passes = {};
    for (const status of ["green", "red"]) {
      await go(links[status]);
      await shows(`.held[data-status="${status}"][data-live="true"] svg[role=img]`);
      await until(`the ${status} pass is read`, async () => {
        const read = await Promise.resolve(home).then(photograph).catch(() => "");
        passes[status] = read;
        return read.startsWith("CAIRN1:") && (status === "green" || read !== passes.green);
      });
    }
    await go(`${net.nodes()[0]}/#/gate`);
    await shows("#pass");
    for (const [status, pass] of Object.entries(passes)) {
      await run(`page.querySelector("#pass").value = ${JSON.stringify(pass)}; page.querySelector("#pass ~ button").click()`);
      await shows(status === "green" ? ".pass.green" : '.pass.red[data-reason="STATUS"]');
    }
    await go(links.winner);
    await shows('.result[data-verdict="won"]');
    await go(`${net.nodes()[0]}/#/orders`);
    await shows(".acts tbody tr");

    const agent = await run("navigator.userAgent");
    const evaluated = await run("new frame.contentWindow.Function('return true')()");
    t.diagnostic(agent);
    assert.equal(evaluated === true, Number(agent.match(/Chrome\/(\d+)/)?.[1]) < 97, "only a browser that needs it has the weaker policy");
  });
}
