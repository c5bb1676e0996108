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
from selection import Test

#: Always the whole workspace: another selection of crates compiles libraries again, with other features.
TARGETS = ["--workspace", "--locked", "--tests"]
COMPILE = f"cargo nextest run {' '.join(TARGETS)} --no-run"
JUNIT = Path("target/nextest/junit.xml")
#: Many tests of commands wait, so one test for each core would leave a small machine idle.
MIN_UNIT_THREADS = 4


@functools.cache
def built() -> list[str]:
    """Options that describe the finished build. nextest then does not wait for cargo's lock, which clippy may hold."""
    commands = {
        "binaries": ["nextest", "list", *TARGETS, "--cargo-quiet", "--message-format=json", "--list-type=binaries-only"],
        "cargo": ["metadata", "--locked", "--format-version=1", "--no-deps"],
    }
    JUNIT.parent.mkdir(parents=True, exist_ok=True)
    for name, command in commands.items():
        JUNIT.with_name(f"{name}.json").write_bytes(subprocess.check_output(["cargo", *command]))
    return [f"--{name}-metadata={JUNIT.with_name(name)}.json" for name in commands]


@functools.cache
def listed(*filters: str) -> list[Test]:
    """The tests that pass nextest's filters."""
    command = ["cargo", "nextest", "list", *built(), "--message-format=json", "--run-ignored=all", *filters]
    return [
        Test(program, path, case["ignored"])
        for program, suite in json.loads(subprocess.check_output(command))["rust-suites"].items()
        for path, case in suite["testcases"].items()
        if case["filter-match"]["status"] == "matches"
    ]


def compile_tests(run: Run) -> None:
    run.build(COMPILE)
    profiles = {name: listed(f"--profile={name}") for name in selection.PROFILES}
    if mistakes := list(selection.mistakes(listed("--ignore-default-filter"), profiles)):
        run.report.failed.append(("the stages of the Rust tests", "\n".join(mistakes)))
        raise BuildFailed


def stage(run: Run, name: str) -> None:
    # It would override the profile, and a second attempt could hide lost data.
    os.environ.pop("NEXTEST_RETRIES", None)
    options = [*built(), f"--profile={name}", "--no-fail-fast"]
    if name == "nodes" and not run.may_repeat:
        options += ["--retries=0", "--test-threads=1"]
    if name == "unit" and len(os.sched_getaffinity(0)) < MIN_UNIT_THREADS:
        options.append(f"--test-threads={MIN_UNIT_THREADS}")
    run_or_skip(run, listed(f"--profile={name}"), options)


def named(run: Run, words: list[str], is_quick: bool) -> None:
    """Runs the tests that somebody has selected with nextest's own arguments."""
    run.build(COMPILE)
    profile = ["--profile=unit"] if is_quick else []
    options = [*TARGETS, "--cargo-quiet", *profile, *words]
    if any(word.startswith(("-E", "--filter", "--run-ignored")) or word == "--" for word in words):
        # nextest would add these filters to ours.
        nextest(run, options)
        return
    tests = listed(*profile, *(word for word in words if not word.startswith("-") and not word.isdigit()))
    if not tests:
        run.report.failed.append((" ".join(words), "No test of these stages has such a name: see cargo nextest list"))
    run_or_skip(run, tests, options)


def run_or_skip(run: Run, tests: list[Test], options: list[str]) -> None:
    """Runs the `tests` that the options select, and reports those that cannot run here as skipped."""
    skipped = [f" - test(={test.path})" for test in tests if not run.has(str(test), test.needs)]
    if len(skipped) < len(tests):
        nextest(run, ["--run-ignored=all", f"--filterset=all(){''.join(skipped)}", *options])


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
