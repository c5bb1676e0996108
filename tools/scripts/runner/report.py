"""What the stages found, and the summary of it."""

from __future__ import annotations

import re
import textwrap
from dataclasses import dataclass, field
from typing import NamedTuple
from xml.etree import ElementTree

SLOWEST = 20
ERROR_LINES = 30
#: Where an error begins in the output of Rust's tests, unittest and node:test.
ERROR = re.compile(r"^(thread .* panicked|FAIL: |ERROR: | *not ok )", re.MULTILINE)


def clock(seconds: float) -> str:
    return f"{int(seconds) // 60:3}:{int(seconds) % 60:02}"


def first_error(output: str) -> str:
    """The beginning of the first error, or else the end of the output."""
    found = ERROR.search(output)
    lines = output[found.start() :].splitlines()[:ERROR_LINES] if found else output.splitlines()[-ERROR_LINES:]
    return "\n".join(line[:400] for line in lines)


class StageResult(NamedTuple):
    name: str
    result: str
    seconds: float = 0
    processor_seconds: float = 0


@dataclass
class Report:
    stages: list[StageResult] = field(default_factory=list)
    #: Seconds and name.
    passed: list[tuple[float, str]] = field(default_factory=list)
    #: These three have a name, and an error or a reason.
    failed: list[tuple[str, str]] = field(default_factory=list)
    flaky: list[tuple[str, str]] = field(default_factory=list)
    skipped: list[tuple[str, str]] = field(default_factory=list)
    fails_on_skips: bool = False
    is_interrupted: bool = False
    note: str = ""

    def add_junit(self, xml: str) -> None:
        """Adds the tests of a run of nextest."""
        for case in ElementTree.fromstring(xml).iter("testcase"):
            name = f"{case.get('classname')} {case.get('name')}"
            for tags, results in ((("failure", "error"), self.failed), (("flakyFailure", "flakyError"), self.flaky)):
                for attempt in [child for child in case if child.tag in tags][:1]:
                    results.append((name, first_error("".join(attempt.itertext()).strip() or attempt.get("type", ""))))
            if not any(child.tag in ("failure", "error", "skipped") for child in case):
                self.passed.append((float(case.get("time", "0")), name))

    def exit_code(self) -> int:
        if self.is_interrupted:
            return 130
        return 1 if self.failed or (self.skipped and self.fails_on_skips) else 0

    def summary(self) -> str:
        lines = ["", "The slowest tests:"] if self.passed else []
        lines += [f"{clock(seconds)}  {name}" for seconds, name in sorted(self.passed, reverse=True)[:SLOWEST]]
        lines += ["", "Stages, with their time and the machine's processor time:"]
        seconds, busy = sum(it.seconds for it in self.stages), sum(it.processor_seconds for it in self.stages)
        lines += [f"{clock(it.seconds)} {clock(it.processor_seconds)}  {it.name:<18}{it.result}" for it in self.stages]
        lines += [f"{clock(seconds)} {clock(busy)}  in all", ""]
        for word, results in (("SKIPPED", self.skipped), ("FLAKY", self.flaky), ("FAILED", self.failed)):
            lines += [f"{word}: {name}\n{textwrap.indent(text, '    ')}" for name, text in results]
        if self.skipped and self.fails_on_skips:
            lines.append("With CI=true, a skipped test fails the run.")
        if self.flaky:
            lines.append(f"Tests that passed only when they were repeated: {len(self.flaky)}")
        lines += self.note.splitlines()
        counts = f"{len(self.passed)} passed, {len(self.failed)} failed, {len(self.skipped)} skipped"
        return "\n".join([*lines, f"interrupted after {counts}" if self.is_interrupted else counts]) + "\n"
