"""Runs nginx and HAProxy with the files in packaging/proxies. Only addresses, folders and timeouts are replaced."""

from __future__ import annotations

import http.client
import re
import ssl
import tempfile
import unittest
from pathlib import Path

import debian
from support import PATIENCE_S, ROOT, TIME_LIMIT_S

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
# Both are like Debian's own files, which log every request, and to which the packaged ones are added.
NGINX = """daemon off; master_process off; pid nginx.pid; error_log error.log; %s
http { client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
access_log access.log; include site.conf; }"""
HAPROXY = "global\n log stdout local0\ndefaults\n log global\n mode http\n option httplog\n"


def self_signed(folder: Path, name: str) -> Path:
    """Makes NAME.pem and NAME.key for 127.0.0.1."""
    names = "-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1"
    line = f"openssl req -x509 {NEW_KEY} -subj /CN={name} {names} -keyout {name}.key -out {name}.pem"
    debian.run(*line.split(), cwd=str(folder))
    return folder / f"{name}.pem"


class ReverseProxy:
    """Runs until the end of the test. `more` is added to the packaged file."""

    def __init__(self, test: unittest.TestCase, name: str, member: str, replica: str = "", more: str = "") -> None:
        self.test, self.folder = test, Path(tempfile.mkdtemp(prefix=name, dir=test.folder))
        self.ca, self.port, self.replicas_port = self_signed(self.folder, "node"), debian.free_port(), debian.free_port()
        self.url = f"https://127.0.0.1:{self.port}"
        (self.folder / "node.pem.key").symlink_to("node.key")
        text = next((ROOT / "packaging/proxies").glob(f"{name}.*")).read_text()
        ports = {"443": self.port, "8443": self.replicas_port}
        text = re.sub(r"(listen|bind) :?(\d+)", lambda it: f"{it[1]} 127.0.0.1:{ports[it[2]]}", text)
        nodes = {"127.0.0.1:7401": member, "127.0.0.1:7411": replica or member}
        text = re.sub("|".join(nodes), lambda it: nodes[it[0]], text).replace("/etc/ssl/cairn", str(self.folder))
        text = text.replace(" 70s", f" {TIME_LIMIT_S}s")
        site = self.folder / "site.conf"
        if name == "nginx":
            site.write_text(text + more)
            (self.folder / "nginx.conf").write_text(NGINX % " ".join(re.findall(r"^#   (.*)", text, re.MULTILINE)))
            flags = ["-e", "stderr", "-p", self.folder, "-c", "nginx.conf"]
        else:
            site.write_text(HAPROXY + text + more)
            flags = ["-f", site]
        with (self.folder / "output.log").open("w") as output:
            debian.serve(test, self.port, name, *flags, output=output)

    def request(self, method, path, body=None, client="127.0.0.2", port=None, **headers) -> http.client.HTTPResponse:
        """Asks on a new connection, which stays open."""
        context = ssl.create_default_context(cafile=self.ca)
        where = {"source_address": (client, 0), "context": context, "timeout": PATIENCE_S}
        connection = http.client.HTTPSConnection("127.0.0.1", port or self.port, **where)
        self.test.addCleanup(connection.close)
        connection.request(method, path, body, {name.replace("_", "-"): value for name, value in headers.items()})
        return connection.getresponse()

    def logs(self) -> bytes:
        return b"".join(file.read_bytes() for file in self.folder.glob("*.log"))
