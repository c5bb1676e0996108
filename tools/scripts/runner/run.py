"""Runs stages and their commands one after another, and keeps the files of those that fail."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from needs import Need
from report import Report, clock, first_error

Stage = Callable[["Run"], object]
#: With this exit code, a suite says that some of its tests could not run, and that none failed.
INCOMPLETE = 77


class BuildFailed(Exception):
    """Later stages would test old programs, or none."""


def say(text: str) -> None:
    # Nodes have to be stopped in order even if nobody reads any more.
    with contextlib.suppress(OSError), open(1, "wb", closefd=False) as out:
        out.write(text.encode())


class Run:
    def __init__(self, may_repeat: bool) -> None:
        self.may_repeat = may_repeat
        self.report = Report()
        self.began = time.monotonic()
        self.folders: list[Path] = []
        self.idle_work: subprocess.Popen[bytes] | None = None

    def stages(self, stages: Mapping[str, Stage], on_pass: Callable[[str], None] = lambda _name: None) -> None:
        """Goes on after a failed test, so that one run shows all failures."""
        is_built, report = True, self.report
        for name, stage in stages.items():
            if not is_built:
                report.stages.append((0, name, "not run"))
                continue
            began, failed, skipped = time.monotonic(), len(report.failed), len(report.skipped)
            say(f"\n[{clock(began - self.began)}] {name}\n")
            result = "interrupted"
            try:
                stage(self)
                result = "FAILED" if report.failed[failed:] else "incomplete" if report.skipped[skipped:] else "passed"
            except BuildFailed:
                is_built, result = False, "FAILED"
            finally:
                report.stages.append((time.monotonic() - began, name, result))
            if result == "passed":
                on_pass(name)

    def execute(self, command: Sequence[str]) -> tuple[int, str]:
        """Returns the exit code and the output. The command's temporary files and its output stay until `discard`."""
        folder = Path(tempfile.mkdtemp(prefix="cairn-"))
        self.folders.append(folder)
        environment = {**os.environ, "TMPDIR": str(folder), "CAIRN_TEST_KEEP": "1"}
        environment["CAIRN_TESTNET_DATA"] = str(folder / "data")
        log = folder / "output.log"
        # A file, because a pipe would stay open for as long as any process that a failed test has left behind.
        with log.open("ab") as writer, log.open(encoding="utf-8", errors="replace") as reader:
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=writer, stderr=writer)
            try:
                while process.poll() is None:
                    say(reader.read())
                    time.sleep(0.1)
            except KeyboardInterrupt:
                # The command got Ctrl-C, too. After a second signal, nextest would kill tests that still clean up.
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(10)
                raise
            finally:
                end_processes(folder)
                process.wait()
                say(reader.read())
            reader.seek(0)
            return process.returncode, reader.read()

    def begin_idle_work(self, line: str) -> None:
        """Runs a shell command only while a processor is idle. It fills caches, so a later stage reports its errors."""
        quiet = subprocess.DEVNULL
        command = ["chrt", "--idle", "0", "sh", "-c", line]
        self.idle_work = subprocess.Popen(command, stdin=quiet, stdout=quiet, stderr=quiet, start_new_session=True)
        # Linux may give each session the same share of the processors, whatever the priority of its processes.
        with contextlib.suppress(OSError):
            Path(f"/proc/{self.idle_work.pid}/autogroup").write_text("19", encoding="ascii")

    def end_idle_work(self, waits: bool) -> None:
        if self.idle_work is None:
            return
        if not waits:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.idle_work.pid, signal.SIGTERM)
        self.idle_work.wait()
        self.idle_work = None

    def discard(self) -> None:
        """Deletes the files of the last command."""
        shutil.rmtree(self.folders.pop(), ignore_errors=True)

    def has(self, name: str, needs: Sequence[Need]) -> bool:
        """Installs what the test `name` needs, or reports it as skipped."""
        missing = [need.what for need in needs if not need.provide()]
        if missing:
            self.report.skipped.append((name, "needs " + "; ".join(missing)))
        return not missing

    def build(self, line: str) -> None:
        code, output = self.execute(shlex.split(line))
        if code != 0:
            self.report.failed.append((line, first_error(output)))
            raise BuildFailed
        self.discard()

    def test(self, line: str, *needs: Need, is_repeatable: bool = False) -> None:
        """Runs a command that counts as one test."""
        if not self.has(line, needs):
            return
        began, errors = time.monotonic(), list[str]()
        for _ in range(2 if is_repeatable and self.may_repeat else 1):
            say(f"$ {line}\n")
            code, output = self.execute(shlex.split(line))
            if code in (0, INCOMPLETE):
                break
            errors.append(f"{first_error(output)}\nIts output and files are in {self.folders[-1]}")
        else:
            self.report.failed.append((line, errors[0]))
            return
        self.discard()
        self.report.flaky += [(line, error) for error in errors]
        if code == INCOMPLETE:
            reasons = [text for text in output.splitlines() if text.startswith("SKIPPED: ")]
            self.report.skipped.append((f"a part of {line}", "\n".join(reasons)))
        else:
            self.report.passed.append((time.monotonic() - began, line))

    def finish(self) -> int:
        self.end_idle_work(waits=False)
        self.report.note = "".join(f"Logs are kept in {folder}\n" for folder in self.folders) + self.report.note
        say(self.report.summary())
        return self.report.exit_code()


def end_processes(folder: Path) -> None:
    """Ends what a command has left running. Nodes leave its process group, but inherit its temporary folder."""
    variable = b"\0TMPDIR=" + os.fsencode(folder)
    signalled, deadline = set[Path](), time.monotonic() + 30
    is_running = True
    while is_running:
        is_running = False
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if variable in b"\0" + (process / "environ").read_bytes():
                    is_late = time.monotonic() > deadline
                    if is_late or process not in signalled:
                        os.kill(int(process.name), signal.SIGKILL if is_late else signal.SIGTERM)
                    signalled.add(process)
                    is_running = not is_late
        time.sleep(0.1 if is_running else 0)
