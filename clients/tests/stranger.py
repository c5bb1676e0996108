"""Fetches all that a node tells somebody without credentials, and looks for secrets in it."""

from __future__ import annotations

import base64
import bisect
import itertools
import json
import os
import re
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPResponse
from urllib.parse import quote, urlencode

import cairn
from protos import MESSAGES, METHODS, Field, Method, encode, inside
from support import PATIENCE_S, ROOT, attempts

#: Statuses that say "ask again": such an answer shows nothing about what the node would tell.
BUSY_GRPC, BUSY_HTTP = {4, 8, 14}, {429, 503, 504}
PERMISSION_DENIED = 7
#: Fields that are hashes of other things, and no keys of anything.
NO_KEYS = {"body_hash", "parent_hash", "signature", "nonce", "checkpoint", "certificate", "header", "receipt"}
#: Names in registers, which anybody can guess.
GUESSED_NAMES = ["batch/1"]
IS_FULL = "CAIRN_TEST_FULL" in os.environ


@dataclass(frozen=True)
class Seen:
    """An answer with its headers, or a file."""

    where: str
    content: bytes
    #: The request, as far as it can name a secret.
    asked: bytes = b""


def folded(content: bytes) -> bytes:
    """Without the ends of lines, also those in JSON, in small letters, and in one alphabet of Base64."""
    return content.replace(b"\\n", b"").translate(bytes.maketrans(b"-_", b"+/"), b"\r\n").lower()


def spellings(secret: bytes) -> Iterator[bytes]:
    """As bytes, as hex digits, and both in Base64. Of a random value the beginning counts: messages may shorten it."""
    short, longer = (secret, secret) if secret.isascii() else (secret[:8], secret[:12])
    yield from (short, short.hex().encode())
    for value, before in itertools.product((longer, longer.hex().encode()), range(3)):
        # The characters that do not depend on what is before and behind the value.
        yield base64.b64encode(bytes(before) + value)[(4 * before + 2) // 3 : 4 * (before + len(value)) // 3]


def find(secrets: Iterable[bytes], seen: list[Seen]) -> Iterator[tuple[bytes, Seen]]:
    """Where secrets occur that the request did not name."""
    texts = [folded(one.content) for one in seen]
    everything, ends = b"".join(texts), list(itertools.accumulate(map(len, texts)))
    for secret in secrets:
        for spelling in map(folded, spellings(secret)):
            at = 0
            while (at := everything.find(spelling, at)) >= 0:
                index = bisect.bisect(ends, at)
                if secret not in seen[index].asked:
                    yield secret, seen[index]
                at = ends[index]


def values_of(fields: object, name: str = "") -> Iterator[tuple[str, object]]:
    """All numbers and texts in JSON, each with the name of its field."""
    if isinstance(fields, dict):
        for key in fields.keys() - NO_KEYS:
            yield from values_of(fields[key], key)
    elif isinstance(fields, list):
        for value in fields:
            yield from values_of(value, name)
    else:
        yield name, fields


def namespaces() -> Iterator[tuple[str, list[str]]]:
    """Each namespace of the map with the parts of its key. A test of the repository keeps this table complete."""
    table = (ROOT / "docs/spec/formats.md").read_text().partition("| namespace | raw key | value |")[2].partition("\n\n")[0]
    rows = re.findall(r"^\| `(.+?)` \| (.+?) \|", table, re.MULTILINE)
    assert len(rows) > 20, "docs/spec/formats.md has no table of namespaces"
    return ((namespace, key.split(" ‖ ")) for namespace, keys in rows for key in keys.split("; "))


class Stranger:
    """Asks one node. `codes` are health codes that it knows, such as its own."""

    def __init__(self, node: str, codes: Iterable[bytes]) -> None:
        self.connection = HTTPConnection(node, timeout=PATIENCE_S)
        self.codes = sorted(codes)
        self.seen: list[Seen] = []
        #: The methods that gave an answer other than an error, and those that are not for strangers.
        self.answered: set[tuple[str, str]] = set()
        self.denied: set[str] = set()
        #: The namespaces in which it found a value.
        self.filled: set[str] = set()
        #: What it has read, by the names of the fields.
        self.learnt: dict[str, set[object]] = {}
        #: Signed entries as blocks show them, also rejected ones.
        self.entries: list[bytes] = []
        self.height = self.size = 0
        paths = json.loads(self.http("GET", "/api/v1/openapi.json")[1])["paths"]
        self.routes = {how["operationId"]: (verb, path) for path in paths for verb, how in paths[path].items()}
        assert self.routes.keys() <= {method.name for method in METHODS}, "the node has methods of other sources"

    def send(self, verb: str, path: str, body: str | bytes | None, headers: dict[str, str]) -> HTTPResponse:
        for _ in attempts(f"{verb} {path}"):
            try:
                self.connection.request(verb, path, body, headers)
                answer = self.connection.getresponse()
                break
            except ConnectionError:
                # A node that has denied a call without reading it closes the connection.
                self.connection.close()
        return answer

    def http(self, verb: str, path: str, body: str | None = None, asked: bytes = b"") -> tuple[int, bytes]:
        for _ in attempts(f"{verb} {path}"):
            answer = self.send(verb, path, body, {"Content-Type": "application/json"} if body else {})
            content = answer.read()
            self.seen.append(Seen(f"{verb} {path} {body or ''}".strip()[:200], headers_of(answer) + content, asked))
            if answer.status not in BUSY_HTTP:
                break
        return answer.status, content

    def grpc(self, method: Method, values: dict) -> bytes | None:
        """The answer, or the first one of a stream, which may never end. None for an error."""
        request = encode(method.request, values)
        path, frame = f"/cairn.v1.{method.service}/{method.name}", len(request).to_bytes(5, "big") + request
        for _ in attempts(path):
            answer = self.send("POST", path, frame, {"Content-Type": "application/grpc-web"})
            head = answer.read(5)
            first = answer.read(int.from_bytes(head[1:], "big"))
            message = first if head[:1] == b"\0" else None
            content = headers_of(answer) + first
            if method.streams:
                self.connection.close()
            else:
                content += answer.read()
            self.seen.append(Seen(f"gRPC {method.name} {shown(values)}"[:200], content, request))
            if message is not None:
                self.answered.add(("gRPC", method.name))
                break
            status = int(re.findall(rb"grpc-status: ?(\d+)", content)[0])
            if status == PERMISSION_DENIED:
                self.denied.add(method.name)
            if status not in BUSY_GRPC:
                break
        return message

    def json(self, method: Method, values: dict) -> dict | None:
        """The answer over HTTP. None for an error, and if the method has no address for these values."""
        if method.name not in self.routes:
            return None
        (verb, path), fields = self.routes[method.name], shown(values)
        for part in re.findall(r"\{(\w+)\}", path):
            given = [name for name in part.split("_or_") if name in fields]
            if not given:
                return None
            path = path.replace(f"{{{part}}}", quote(str(fields.pop(given[0]))))
        asked = encode(method.request, values)
        if verb == "get":
            query = urlencode({name: "true" if value is True else value for name, value in fields.items()})
            status, content = self.http("GET", f"{path}?{query}".rstrip("?"), None, asked)
        else:
            lists = {field.name for field in MESSAGES[method.request] if field.repeated}
            body = {name: [value] if name in lists else value for name, value in fields.items()}
            status, content = self.http(verb.upper(), path, json.dumps(body), asked)
        if status != 200:
            return None
        self.answered.add(("HTTP", method.name))
        return json.loads(content)

    def unanswered(self) -> set[tuple[str, str]]:
        """Public methods that only gave errors: nothing is known about what they would tell."""
        public = {("gRPC", method.name) for method in METHODS if method.name not in self.denied}
        return (public | {("HTTP", name) for name in self.routes}) - self.answered

    def fetch_everything(self) -> None:
        self.read_blocks()
        self.read_tiles()
        for method in METHODS:
            if method.name == "GetConsistencyReceipt":
                self.send_checkpoint(method)
            else:
                self.ask_in_every_way(method)
        self.connection.close()

    def read_blocks(self) -> None:
        (get_block,) = [method for method in METHODS if method.name == "GetBlock"]
        self.learn(json.loads(self.http("GET", "/api/v1/genesis")[1]))
        while block := self.grpc(get_block, {"height": self.height + 1}):
            self.height += 1
            self.learn(self.json(get_block, {"height": self.height}))
            self.entries += inside(block, "GetBlockResponse", "block", "proposal", "entries")
        self.size = len(json.loads(self.http("GET", "/api/v1/entries?page_size=1000")[1])["entries"])
        self.learn({"entry_id": [cairn.Entry(entry).entry_id for entry in self.entries]})

    def learn(self, fields: object) -> None:
        for name, value in values_of(fields):
            self.learnt.setdefault(name, set()).add(value)

    def read_tiles(self) -> None:
        assert self.size < 256, "the log is expected to fit into one tile"
        for _ in attempts("a published checkpoint that covers all entries"):
            if int(self.http("GET", "/checkpoint")[1].split(b"\n")[1]) >= self.size:
                break
        for path in (f"/tile/0/000.p/{self.size}", f"/tile/entries/000.p/{self.size}"):
            assert self.http("GET", path)[0] == 200, path

    def send_checkpoint(self, method: Method) -> None:
        """Calls a method whose request is a saved response of GetCheckpoint."""
        (get_checkpoint,) = [known for known in METHODS if known.name == "GetCheckpoint"]
        (checkpoint,) = inside(self.grpc(get_checkpoint, {}), "GetCheckpointResponse", "checkpoint")
        self.grpc(method, {"checkpoint": checkpoint})
        saved = self.http("GET", self.routes[get_checkpoint.name][1])[1]
        if self.http("POST", self.routes[method.name][1], saved.decode())[0] == 200:
            self.answered.add(("HTTP", method.name))

    def ask_in_every_way(self, method: Method) -> None:
        """Tries each value of each field that names something, and each number. The two are also combined."""
        fields = MESSAGES[method.request]
        numbers = [field for field in fields if field.type in ("uint32", "uint64", "bool")]
        if {"namespace", "key"} <= {field.name for field in fields}:
            # One namespace after the other, because values name keys of later ones.
            named = ({"namespace": name, "key": key} for name, parts in namespaces() for key in self.keys(parts))
        elif {"author", "name"} <= {field.name for field in fields}:
            # A past value needs a version or a time.
            question = {"version": 1} if method.name == "GetPastValue" else {}
            named = ({"author": author, "name": name, **question} for author in self.ids("author") for name in GUESSED_NAMES)
        else:
            named = ({field.name: value} for field in fields for value in self.candidates(field))
        for values in itertools.chain([{}], named):
            exists = self.ask(method, values)
            if method.name in self.denied:
                return
            for field in numbers if exists or not values else []:
                tried = [] if values and field.alternative else list(self.numbers(field))
                if values and not IS_FULL:
                    # Each id with each height and each leaf would take minutes.
                    tried = sorted({*tried[:3], *tried[-1:]})
                for number in tried:
                    self.ask(method, {**values, field.name: number})

    def ask(self, method: Method, values: dict) -> bool:
        fields = self.json(method, values) or {}
        if method.name == "ListVersions" and fields.get("version", 0) > 1:
            self.ask(method, {**values, "from_version": 1})
        if "namespace" in values and fields:
            if fields["value"] is None:
                # One of thousands of proofs of absence, whose file has all that gRPC would send.
                return IS_FULL
            self.filled.add(values["namespace"])
            self.learn(fields["value"])
        return self.grpc(method, values) is not None

    def numbers(self, field: Field) -> Iterable[int]:
        if field.type == "bool":
            return [True]
        if "height" in field.name:
            return range(self.height + 1)
        if "leaf" in field.name:
            return range(self.size)
        if field.name == "min_tree_size":
            return [self.size]
        # For a version that no other follows, or a page that does not exist, a node says that it may be behind.
        return [] if field.name.endswith("_ms") or field.name in ("from_version", "before_page") else range(3)

    def candidates(self, field: Field) -> list:
        if field.name == "entry":
            return self.entries
        if field.name == "author":
            return self.ids("author")
        if field.type == "bytes":
            return self.ids()
        return self.texts("region", "reason") if field.type == "string" else []

    def texts(self, *names: str) -> list[str]:
        """What it has read in fields with these names; without names, in all."""
        found = {value for name in names or self.learnt for value in self.learnt.get(name, [])}
        return sorted(value for value in found if isinstance(value, str) and value)

    def ids(self, *names: str, length: int = 32) -> list[bytes]:
        found = [bytes.fromhex(text) for text in self.texts(*names) if re.fullmatch("[0-9a-f]{2}" * length, text)]
        return found if names or length != 32 else found + self.codes

    def keys(self, parts: list[str]) -> Iterator[bytes]:
        """A key of one part is tried with everything; of several parts, with what each can be."""
        if len(parts) == 1 and re.search(r"\(32\)|\bid\b", parts[0]):
            return iter(self.ids())
        return map(b"".join, itertools.product(*map(self.key_part, parts)))

    def key_part(self, part: str) -> list[bytes]:
        today = int(time.time()) // 86_400
        for pattern, values in {
            "empty": lambda: [b""],
            "^u64.UTC day": lambda: [day.to_bytes(8, "big") for day in (today - 1, today)],
            "^u64": lambda: [number.to_bytes(8, "big") for number in range(3)],
            "^u32": lambda: [number.to_bytes(4, "big") for number in range(1, 3)],
            "^name hash": lambda: self.ids("subject", "name_hash"),
            "^u16": lambda: [number.to_bytes(2, "big") for number in range(3)],
            "^entry id": lambda: self.ids("entry_id"),
            "^region|^reason|name": lambda: [text.encode() for text in self.texts("region", "reason", "unit")],
            "^code": lambda: self.codes,
            "^chain id": lambda: self.ids("chain_id", "genesis_hash"),
            "^authority": lambda: self.ids("authority"),
            "^order id|^lottery id": lambda: self.ids("subject"),
            "^public key|^id": lambda: self.ids("author"),
            "^nonce": lambda: self.ids("nonce", length=16),
            r"\(96\)": lambda: self.ids(length=96),
        }.items():
            if re.search(pattern, part):
                return values()
        raise AssertionError(f"say in key_part which values this part of a key can have: {part}")


def headers_of(answer: HTTPResponse) -> bytes:
    return "".join(f"{name}: {value}\n" for name, value in answer.getheaders()).encode()


def shown(values: dict) -> dict:
    return {name: value.hex() if isinstance(value, bytes) else value for name, value in values.items()}
