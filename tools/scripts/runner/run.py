"""Runs stages and their commands one after another, and keeps the files of those that fail."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from commands import Finished, SecondLane, execute, new_folder
from needs import Need
from report import Report, StageResult, clock, first_error

Stage = Callable[["Run"], object]
#: With this exit code, a suite says that some of its tests could not run, and that none failed.
INCOMPLETE = 77


class BuildFailed(Exception):
    """Later stages would test old programs, or none."""


def say(text: str) -> None:
    # Nodes have to be stopped in order even if nobody reads any more.
    with contextlib.suppress(OSError), open(1, "wb", closefd=False) as out:
        out.write(text.encode())


def processor_seconds() -> float:
    """Of the whole machine, because nodes that run in the background count for no parent."""
    user, nice, system = Path("/proc/stat").read_text(encoding="ascii").split()[1:4]
    return (int(user) + int(nice) + int(system)) / os.sysconf("SC_CLK_TCK")


class Run:
    def __init__(self, may_repeat: bool) -> None:
        self.may_repeat = may_repeat
        self.report = Report()
        self.began = time.monotonic()
        self.folders: list[Path] = []
        self.idle_work: subprocess.Popen[bytes] | None = None
        self.second_lane = SecondLane()

    def stages(self, stages: Mapping[str, Stage], on_end: Callable[[StageResult], None] = lambda _: None) -> None:
        """Goes on after a failed test, so that one run shows all failures."""
        is_built, report = True, self.report
        for name, stage in stages.items():
            if not is_built:
                report.stages.append(StageResult(name, "not run"))
                continue
            began, failed, skipped = time.monotonic(), len(report.failed), len(report.skipped)
            say(f"\n[{clock(began - self.began)}] {name}\n")
            result, busy = "interrupted", processor_seconds()
            try:
                stage(self)
                result = "FAILED" if report.failed[failed:] else "incomplete" if report.skipped[skipped:] else "passed"
            except BuildFailed:
                is_built, result = False, "FAILED"
            finally:
                report.stages.append(StageResult(name, result, time.monotonic() - began, processor_seconds() - busy))
            on_end(report.stages[-1])

    def execute(self, command: Sequence[str]) -> Finished:
        """The command's temporary files and its output stay until `discard`."""
        if (finished := self.second_lane.take(command)) is not None:
            self.folders.append(finished.folder)
            say(finished.output)
            return finished
        self.folders.append(new_folder())
        return execute(command, self.folders[-1], os.environ, say)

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
        code, output, *_ = self.execute(shlex.split(line))
        if code != 0:
            self.report.failed.append((line, first_error(output)))
            raise BuildFailed
        self.discard()

    def test(self, line: str, *needs: Need, is_repeatable: bool = False) -> None:
        """Runs a command that counts as one test."""
        if not self.has(line, needs):
            return
        errors = list[str]()
        for _ in range(2 if is_repeatable and self.may_repeat else 1):
            say(f"$ {line}\n")
            code, output, seconds, folder = self.execute(shlex.split(line))
            if code in (0, INCOMPLETE):
                break
            errors.append(f"{first_error(output)}\nIts output and files are in {folder}")
            # A second attempt has the machine to itself.
            self.second_lane.wait()
        else:
            self.report.failed.append((line, errors[0]))
            return
        self.discard()
        self.report.flaky += [(line, error) for error in errors]
        if code == INCOMPLETE:
            reasons = [text for text in output.splitlines() if text.startswith("SKIPPED: ")]
            self.report.skipped.append((f"a part of {line}", "\n".join(reasons)))
        else:
            self.report.passed.append((seconds, line))

    def finish(self) -> int:
        self.end_idle_work(waits=False)
        self.second_lane.stop()
        self.report.note = "".join(f"Logs are kept in {folder}\n" for folder in self.folders) + self.report.note
        say(self.report.summary())
        return self.report.exit_code()
