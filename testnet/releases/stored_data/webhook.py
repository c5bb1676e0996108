"""Receives the events that a monitor sends to its webhooks and chat robots."""

from __future__ import annotations

import base64
import hmac
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from email.message import Message
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

#: How each chat robot confirms a message.
ROBOTS = {"/dingtalk": b'{"errcode":0}', "/wecom": b'{"errcode":0}', "/feishu": b'{"code":0}', "/slack": b"ok"}


def is_signed(secret: Path, headers: Message, body: bytes) -> bool:
    key = base64.b64decode(secret.read_bytes())
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    signature = base64.b64encode(hmac.digest(key, signed, "sha256")).decode()
    return f"v1,{signature}" in headers.get("webhook-signature", "").split()


@contextmanager
def receiver(port: int, directory: Path) -> Iterator[None]:
    """Appends each request to webhook.jsonl, with its path, its authorization and its event."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            request = {"path": self.path, "authorization": self.headers["Authorization"], "event": json.loads(body)}
            if self.path == "/signed":
                request["signed"] = is_signed(directory / "monitor/webhook.secret", self.headers, body)
            with (directory / "webhook.jsonl").open("a", encoding="utf-8") as file:
                print(json.dumps(request), file=file)
            self.send_response(200 if self.path in ROBOTS else 204)
            self.end_headers()
            self.wfile.write(ROBOTS.get(self.path, b""))

        def log_message(self, *_: object) -> None:
            pass

    with HTTPServer(("127.0.0.1", port), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
