"""Records entries of any kind through each front end. Without `public`, all that a front end offers stays as it is."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from html.parser import HTMLParser
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlencode, urlsplit

import cairn
from support import PROGRAMS, attempts

#: The author of all entries that the front ends record.
AUTHOR = "authority"


class FrontEnd:
    """`test` is a class with a ledger. In fields, a path stands for the hash of the file."""

    def __init__(self, test, nodes: Sequence[str] = (), replicas: Sequence[str] = ()) -> None:
        self.test = test
        self.ledger = test.ledger
        self.folder = Path(tempfile.mkdtemp(prefix=type(self).__name__, dir=test.data))
        self.environment = {
            **os.environ,
            "CAIRN_NODE": ",".join(nodes or test.nodes[:1]),
            "CAIRN_REPLICA": ",".join(replicas),
            "CAIRN_CHAIN_ID": test.chain_id,
        }

    def key(self, name: str) -> cairn.Key:
        return cairn.Key.read(self.test.key(name))

    def run(self, *command: object, given: str = "", codes: tuple[int, ...] = (0,)) -> str:
        words = [str(word) for word in command]
        where = {"cwd": self.folder, "env": self.environment}
        done = subprocess.run(words, input=given, capture_output=True, text=True, timeout=120, check=False, **where)
        assert done.returncode in codes, f"{words}\n{done.stdout}\n{done.stderr}"
        self.test.settle()
        return done.stdout

    def submit(self, draft: Path, approvers) -> str:
        entry = cairn.Entry.load(draft)
        for name in approvers:
            entry = entry.approve(self.key(name), self.test.chain_id)
        return self.ledger.submit(entry).entry_id


def hashed(fields: dict) -> dict:
    return {name: cairn.hash_document(value) if isinstance(value, Path) else value for name, value in fields.items()}


def choice(public: bool | None) -> dict:
    return {} if public is None else {"public": public}


class Python(FrontEnd):
    def record(self, kind: str, fields: dict, approvers=(), public=None, author=AUTHOR) -> str:
        others = [self.key(name) for name in approvers]
        return self.ledger.record(kind, hashed(fields), self.key(author), approvers=others, **choice(public)).entry_id

    def sign(self, bodies: dict[str, dict], public=None) -> list[cairn.Entry]:
        return [self.ledger.sign(kind, fields, self.key(AUTHOR), **choice(public)) for kind, fields in bodies.items()]


class JavaScript(FrontEnd):
    def call(self, function: str, bodies: dict[str, dict], approvers, public) -> list[str]:
        signers = {"key": str(self.test.key(AUTHOR)), "approvers": [str(self.test.key(name)) for name in approvers]}
        wanted = [
            {"kind": kind, "fields": hashed(bodies[kind]), "options": choice(public), **signers} for kind in bodies
        ]
        return json.loads(self.run("node", Path(__file__).with_name("record.mjs"), function, given=json.dumps(wanted)))

    def record(self, kind: str, fields: dict, approvers=(), public=None) -> str:
        return self.call("record", {kind: fields}, approvers, public)[0]

    def sign(self, bodies: dict[str, dict], public=None) -> list[cairn.Entry]:
        entries, draft = [], self.folder / "entry.draft"
        for text in self.call("sign", bodies, (), public):
            draft.write_text(text)
            entries.append(cairn.Entry.load(draft))
        return entries


class Command(FrontEnd):
    def __call__(self, line: str, *more: object, codes: tuple[int, ...] = (0,)) -> dict:
        """Runs `cairn`. In the line, @name stands for the file of that key."""
        words = [self.test.key(word[1:]) if word.startswith("@") else word for word in line.split()]
        printed = self.run(PROGRAMS / "cairn", *words, *more, "-o", "json", codes=codes)
        return json.loads(printed.splitlines()[-1]) if printed else {}

    def record(self, kind: str, fields: dict, approvers=(), public=None) -> str:
        lines = [f"{name} = {json.dumps(value)}\n" for name, value in {"entry": kind, **hashed(fields)}.items()]
        (self.folder / "form.toml").write_text("".join(lines))
        flag = {None: "", True: "--public", False: "--restricted"}[public]
        self(f"entry draft form.toml --key @{AUTHOR} --out entry.draft --yes {flag}")
        return self.submit(self.folder / "entry.draft", approvers)


class Forms(HTMLParser):
    """The forms of a page by their addresses, each with what a browser sends if nothing is changed."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.found: dict[str, dict] = {}
        self.form: dict = {}
        self.select = None
        self.feed(page)

    def handle_starttag(self, tag: str, attrs) -> None:
        given = dict(attrs)
        is_sent = given.get("type") not in ("checkbox", "radio", "file") or "checked" in given
        if tag == "form":
            self.form = self.found[given.get("action", "")] = {}
        elif tag == "select":
            self.select = None if "multiple" in given else given["name"]
        elif tag == "option" and self.select and (self.select not in self.form or "selected" in given):
            self.form[self.select] = given["value"]
        elif tag == "input" and "name" in given and is_sent:
            self.form[given["name"]] = given.get("value", "")

    def handle_endtag(self, tag: str) -> None:
        if tag == "select":
            self.select = None


class Desk(FrontEnd):
    """The desk of the authority, used by plain requests."""

    def __init__(self, test, nodes: Sequence[str] = (), replicas: Sequence[str] = ()) -> None:
        super().__init__(test, nodes, replicas)
        office = self.folder / "office"
        (office / "keys").mkdir(parents=True)
        shutil.copy(test.key(AUTHOR), office / "keys")
        # Not the public relays, nor the socket of a node that is installed here.
        (office / "desk.toml").write_text(f'relay = "http://{test.nodes[0]}"\nnode_socket = "{test.socket}"\n')
        genesis = test.data / "local/genesis.bin"
        command = [str(PROGRAMS / "cairn"), "desk", "--no-browser", "--folder", str(office), "--genesis", str(genesis)]
        command += ["--node", self.environment["CAIRN_NODE"], "--unused", "1440"]
        del self.environment["CAIRN_CHAIN_ID"]
        process = subprocess.Popen(command, env=self.environment, stdout=subprocess.PIPE)
        assert process.stdout
        for end in (process.stdout.close, process.wait, process.kill):
            test.addClassCleanup(end)
        door = Path(process.stdout.readline().decode().strip()).read_text()
        ((address, secret),) = Forms(door).found.items()
        self.url = urlsplit(address)
        self.headers = {"Host": self.url.netloc, "Origin": f"http://{self.url.netloc}"}
        entered, _ = self.ask("POST", self.url.path, urlencode(secret).encode())
        self.headers["Cookie"] = entered["Set-Cookie"].partition(";")[0]

    def ask(self, verb: str, path: str, body: bytes | None = None, headers: dict | None = None):
        connection = HTTPConnection("127.0.0.1", self.url.port, timeout=120)
        connection.request(verb, path, body, {**self.headers, **(headers or {})})
        answer = connection.getresponse()
        content = answer.read().decode()
        connection.close()
        return answer.headers, content

    def get(self, path: str) -> str:
        return self.ask("GET", path)[1]

    def wait_for(self, page: str, pattern: str) -> str:
        for _ in attempts(f"{pattern} on the desk's page {page}"):
            if found := re.search(pattern, self.get(page)):
                break
        assert found
        return found[0]

    def post(self, page: str, address: str, typed: dict) -> str:
        """Sends a form of a page, and confirms its answers. Returns the address of the next page."""
        body, boundary = b"", os.urandom(16).hex()
        for name, value in {**Forms(self.get(page)).found[address], **typed}.items():
            file = f'; filename="{value.name}"' if isinstance(value, Path) else ""
            body += f'--{boundary}\r\nContent-Disposition: form-data; name="{name}"{file}\r\n\r\n'.encode()
            body += (value.read_bytes() if file else str(value).encode()) + b"\r\n"
        kind = {"Content-Type": f"multipart/form-data; boundary={boundary}"}
        headers, content = self.ask("POST", address, body + f"--{boundary}--\r\n".encode(), kind)
        assert "Location" in headers, re.sub(r"<.*?>", " ", content)
        if (next_page := headers["Location"]).startswith("/check/"):
            return self.post(next_page, address, {})
        self.test.settle()
        return next_page

    def download(self, draft_page: str) -> Path:
        (self.folder / "entry.draft").write_text(self.get(f"{draft_page}/file"))
        return self.folder / "entry.draft"

    def record(self, kind: str, fields: dict, approvers=(), public=None) -> str:
        typed = {f"body.{name}": ",".join(map(str, it)) if isinstance(it, list) else it for name, it in fields.items()}
        if public is not None:
            typed["publish" if public else "restricted"] = "yes"
        return self.submit(self.download(self.post(f"/entry/{kind}", f"/entry/{kind}", typed)), approvers)
