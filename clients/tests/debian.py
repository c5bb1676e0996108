"""Servers from Debian's packages. They are unpacked into the cache, because installing them would start services."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import IO

from support import attempts

CACHE = Path(os.environ.get("CAIRN_CACHE") or Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "cairn"))


def command(name: str) -> list[str]:
    """The command that runs the program of the package `name`."""
    root = CACHE / "servers" / name
    if installed := shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin"):
        return [installed]
    if not root.exists():
        try:
            unpack(name, root)
        except subprocess.CalledProcessError as error:
            said = error.stderr.strip().rpartition("\n")[2]
            raise unittest.SkipTest(f"{name} is missing, and cannot be fetched: {said}") from None
    libraries = ":".join(str(folder) for folder in [root / "usr/lib", *root.glob("usr/lib/*-linux-*")])
    return ["env", f"LD_LIBRARY_PATH={libraries}", str(next(root.glob(f"usr/*bin/{name}")))]


def run(*words: object, cwd: str | None = None) -> str:
    return subprocess.run(list(map(str, words)), cwd=cwd, check=True, capture_output=True, text=True).stdout


def download(name: str, folder: str, *apt: str) -> None:
    plan = run(*apt, "install", "--simulate", "--no-install-recommends", name)
    run(*apt, "download", *re.findall(r"^Inst (\S+)", plan, re.MULTILINE), cwd=folder)


def unpack(name: str, root: Path) -> None:
    """Unpacks a package, and those that it needs and this machine lacks."""
    if not shutil.which("apt-get"):
        raise unittest.SkipTest(f"{name} is missing")
    root.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=root.parent) as folder:
        try:
            download(name, folder, "apt-get")
        except subprocess.CalledProcessError:
            # The machine's lists are missing or old. Lists in another folder need no root.
            Path(folder, "lists/partial").mkdir(parents=True)
            apt = ["apt-get", "-o", f"Dir::State::Lists={folder}/lists", "-o", f"Dir::Cache={folder}"]
            run(*apt, "update")
            download(name, folder, *apt)
        for archive in Path(folder).glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", archive, f"{folder}/root"], check=True)
        Path(folder, "root").rename(root)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def serve(test: unittest.TestCase, port: int, name: str, *arguments: object, output: IO[str] | None = None) -> None:
    """Runs a server until the end of the test, and waits until it listens on `port`."""
    process = subprocess.Popen([*command(name), *map(str, arguments)], stdout=output, stderr=output)
    test.addCleanup(process.wait)
    test.addCleanup(process.terminate)
    for _ in attempts(f"the start of {name}"):
        test.assertIsNone(process.poll(), f"{name} did not start: {Path(output.name).read_text() if output else ''}")
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
            return
