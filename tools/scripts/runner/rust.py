"""Runs the Rust tests with nextest."""

from __future__ import annotations

import functools
import json
import os
import subprocess
from pathlib import Path

import selection
from report import first_error
from run import BuildFailed, Run

#: Always the whole workspace: another selection of crates compiles libraries again, with other features.
TARGETS = ["--workspace", "--locked", "--tests"]
JUNIT = Path("target/nextest/junit.xml")
#: Many tests of commands wait, so one test for each core would leave a small machine idle.
MIN_UNIT_THREADS = 4


@functools.cache
def listed(*filters: str) -> list[str]:
    """The tests that pass nextest's filters, each as its program and its name."""
    command = ["cargo", "nextest", "list", *TARGETS, "--cargo-quiet", "--message-format=json", "--run-ignored=all"]
    suites = json.loads(subprocess.check_output([*command, *filters]))["rust-suites"]
    return [
        f"{program} {name}"
        for program, suite in suites.items()
        for name, case in suite["testcases"].items()
        if case["filter-match"]["status"] == "matches"
    ]


@functools.cache
def programs() -> Path:
    """A file that names the tests' programs. With it, nextest does not wait for cargo's lock, which clippy may hold."""
    command = ["cargo", "nextest", "list", *TARGETS, "--cargo-quiet", "--message-format=json", "--list-type=binaries-only"]
    file = JUNIT.with_name("programs.json")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(subprocess.check_output(command))
    return file


def compile_tests(run: Run) -> None:
    run.build(f"cargo nextest run {' '.join(TARGETS)} --no-run")
    if unused := selection.unused(listed()):
        run.report.failed.append((selection.__file__, "No test begins with:\n" + "\n".join(unused)))
        raise BuildFailed


def stage(run: Run, name: str) -> None:
    tests = [test for test in listed() if selection.stage_of(test) == name]
    # Clusters share the machine only where a test that fails because of that is repeated.
    options = ["--retries=1", "--profile=pairs"] if name == "nodes" and run.may_repeat else ["--retries=0"]
    if name == "unit" and len(os.sched_getaffinity(0)) < MIN_UNIT_THREADS:
        options.append(f"--test-threads={MIN_UNIT_THREADS}")
    exactly(run, tests, [f"--binaries-metadata={programs()}", *options, "--no-fail-fast"])


def named(run: Run, words: list[str], is_quick: bool) -> None:
    """Runs the tests that somebody has selected with nextest's own arguments."""
    compile_tests(run)
    if any(word.startswith(("-E", "--filter", "--run-ignored")) or word == "--" for word in words):
        # nextest would add these filters to ours.
        nextest(run, [*TARGETS, "--cargo-quiet", *words])
        return
    names = [word for word in words if not word.startswith("-") and not word.isdigit()]
    tests = [test for test in listed(*names) if selection.stage_of(test) != "manual"]
    tests = [test for test in tests if not is_quick or selection.stage_of(test) == "unit"]
    if not tests:
        run.report.failed.append((" ".join(words), "No test of these stages has such a name: see cargo nextest list"))
    exactly(run, tests, [*TARGETS, "--cargo-quiet", *words])


def exactly(run: Run, tests: list[str], options: list[str]) -> None:
    """Runs those of the tests that can run here, and reports the others as skipped."""
    needs = selection.NEEDS.items()
    tests = [test for test in tests if all(run.has(test, it) for pattern, it in needs if test.startswith(pattern))]
    if tests:
        nextest(run, ["--run-ignored=all", *selection.filtersets(tests), *options])


def nextest(run: Run, options: list[str]) -> None:
    report = run.report
    failed, flaky = len(report.failed), len(report.flaky)
    JUNIT.unlink(missing_ok=True)
    code, output, *_ = run.execute(["cargo", "nextest", "run", *options])
    if JUNIT.exists():
        report.add_junit(JUNIT.read_text(encoding="utf-8"))
    if code != 0 and not report.failed[failed:]:
        report.failed.append(("cargo nextest", first_error(output)))
    if code == 0 and not report.flaky[flaky:]:
        run.discard()
