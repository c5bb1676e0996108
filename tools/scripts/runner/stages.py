"""The stages of tools/test. They run in turn, so no compiler runs beside a cluster."""

from __future__ import annotations

import subprocess

import rust
from needs import CHROMIUM, CLANG, CURL, LINTERS, NODE, NODE_20, SOFTHSM, WASM32, Need
from run import Run, Stage

WASM = (NODE, CLANG, WASM32)
PAGES = (*WASM, NODE_20, CHROMIUM, SOFTHSM)


def lints(run: Run) -> None:
    run.test("tools/scripts/lint", LINTERS, NODE)
    run.test("python3 -B -m unittest discover --start-directory tools/scripts/runner")


def documentation(run: Run) -> None:
    run.test("tools/scripts/rustdoc")
    run.test("cargo test --workspace --locked --doc --quiet")


def build(run: Run) -> None:
    """What only the tests of the packages and the pages use."""
    run.build("cargo build --workspace --locked --lib --bins --examples")
    if run.has("the builds for wasm32", WASM):
        run.build("web/build")
        run.build("clients/javascript/build")


def suites(run: Run, script: str, *needs: Need) -> None:
    for suite in subprocess.check_output([script, "--list"], text=True).split():
        run.test(f"{script} --no-build {suite}", *needs, is_repeatable=True)


def packages(run: Run) -> None:
    # Only one test uses these, and its suite reports it as skipped without them.
    NODE_20.provide()
    CHROMIUM.provide()
    suites(run, "clients/test", *WASM, CURL)


DEFAULT: dict[str, Stage] = {
    "format": lambda run: run.test("cargo fmt --all --check"),
    "compile": rust.compile_tests,
    "unit": lambda run: rust.stage(run, "unit"),
    "cluster": lambda run: rust.stage(run, "cluster"),
}
ALL: dict[str, Stage] = {
    **DEFAULT,
    "lints": lints,
    "clippy": lambda run: run.test("cargo clippy --workspace --all-targets --locked --quiet -- -D warnings"),
    "documentation": documentation,
    "slow": lambda run: rust.stage(run, "slow"),
    "faults": lambda run: rust.stage(run, "faults"),
    "nodes": lambda run: rust.stage(run, "nodes"),
    "build": build,
    "packages": packages,
    "pages": lambda run: suites(run, "web/test", *PAGES),
}
QUICK = {name: ALL[name] for name in ("format", "clippy", "unit")}
#: The stages with tests, and the stage that builds what they use.
BUILT_BY = {
    **dict.fromkeys(("unit", "cluster", "slow", "faults", "nodes"), "compile"),
    **dict.fromkeys(("packages", "pages"), "build"),
}


def with_builds(names: list[str]) -> list[str]:
    return list(dict.fromkeys(stage for name in names for stage in (BUILT_BY.get(name, name), name)))
