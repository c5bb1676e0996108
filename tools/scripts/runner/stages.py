"""The stages of tools/test. They run in turn, except that --all begins `pages` together with `packages`.

Tests with real nodes mostly wait, so --all compiles for later stages meanwhile, with the processor time that they leave.
The compilers have the policy SCHED_IDLE, so a node that wakes up takes their processor at once.
"""

from __future__ import annotations

import subprocess

import rust
import selection
from needs import CHROMIUM, CLANG, CURL, GRPCURL, JQ, LINTERS, NODE, NODE_20, SOFTHSM, SPIN, VENV, WASM32
from run import Run, Stage

WASM = (NODE, CLANG, WASM32)
PAGES = (*WASM, NODE_20, CHROMIUM, SOFTHSM)
#: Only campaigns run these suites. `privacy` takes ten minutes, and the others test files that seldom change.
EXTENDED_PACKAGES = ("dashboard", "java", "privacy", "proxies")
#: The Rust tests of the desk take the same steps without a browser. `holder`, `words` and `answers` also open the web UI.
EXTENDED_PAGES = ("desk", "desk-entries", "page")
#: With --all, this suite follows the pages in the second lane, so that both lanes take about as long.
LONGEST_PACKAGE = "clients/test --no-build javascript"
CLIPPY = "cargo clippy --workspace --all-targets --locked --quiet -- -D warnings"


def lints(run: Run) -> None:
    run.test("tools/scripts/lint", LINTERS, NODE)


def build(run: Run) -> None:
    """What only the tests of the packages and the pages use."""
    run.build("cargo build --workspace --locked --lib --bins --examples")
    if run.has("the builds for wasm32", WASM):
        run.build("web/build")
        run.build("clients/javascript/build")


def suites(script: str, *flags: str) -> list[str]:
    """The commands for a script's suites in CI."""
    names = subprocess.check_output([script, "--list"], text=True).split()
    return [" ".join([script, "--no-build", *flags, name]) for name in names if name not in EXTENDED_PACKAGES + EXTENDED_PAGES]


def pages(run: Run) -> None:
    for suite in suites("web/test", "--quick"):
        run.test(suite, *PAGES, is_repeatable=True)


def begin_second_lane(run: Run) -> None:
    if all(need.provide() for need in (*PAGES, CURL, JQ)):
        for suite in [*suites("web/test", "--quick"), LONGEST_PACKAGE]:
            run.second_lane.add(suite.split())


def packages(run: Run) -> None:
    # Few tests use these, and their suites report them as skipped without them.
    GRPCURL.provide()
    NODE_20.provide()
    CHROMIUM.provide()
    for suite in sorted(suites("clients/test"), key=lambda suite: suite == LONGEST_PACKAGE):
        run.test(suite, *WASM, CURL, JQ, is_repeatable=True)


DEFAULT: dict[str, Stage] = {
    "format": lambda run: run.test("cargo fmt --all --check"),
    "compile": rust.compile_tests,
    "unit": lambda run: rust.stage(run, "unit"),
    "cluster": lambda run: rust.stage(run, "cluster"),
}
ALL: dict[str, Stage] = {
    # It installs the packages from npm, which the work of `AHEAD` uses too.
    "lints": lints,
    **DEFAULT,
    "model": lambda run: run.test("consensus/model/check", SPIN),
    "slow": lambda run: rust.stage(run, "slow"),
    "faults": lambda run: rust.stage(run, "faults"),
    "nodes": lambda run: rust.stage(run, "nodes"),
    "releases": lambda run: run.test("testnet/releases/test --binaries target/debug", CURL),
    "draws": lambda run: run.test("verifiers/python/draw_tests/run", VENV, is_repeatable=True),
    "build": build,
    "packages": packages,
    "pages": pages,
    "clippy": lambda run: run.test(CLIPPY),
    "documentation": lambda run: run.test("cargo test --workspace --locked --doc --quiet"),
}
#: What is compiled from the beginning of a stage on, and the stage that needs it and waits for it.
AHEAD = {
    "cluster": (f"{CLIPPY}; web/build && clients/javascript/build", "build"),
    # These two are campaigns. The command is the first build of tools/package.
    "long-tests": ("cargo build --profile dist --locked -p cairn-node", "packaging"),
}
QUICK = {name: ALL[name] for name in ("format", "clippy", "unit")}
#: The stages with tests, and the stage that builds what they use.
BUILT_BY = {
    **dict.fromkeys((*selection.STAGES, "releases", "draws"), "compile"),
    **dict.fromkeys(("packages", "pages"), "build"),
}
#: The stages after which more dependencies are compiled, and no compiler runs.
COMPILING = ("compile", "build")


def with_builds(names: list[str]) -> list[str]:
    return list(dict.fromkeys(stage for name in names for stage in (BUILT_BY.get(name, name), name)))


def working_ahead(chosen: dict[str, Stage]) -> dict[str, Stage]:
    """The same stages, with the work of `AHEAD` whose two stages are among them. With all stages, `pages` begins early."""
    ahead = {name: work for name, work in AHEAD.items() if name in chosen and work[1] in chosen}

    def changed(name: str) -> Stage:
        def stage(run: Run) -> None:
            if any(name == user for _, user in ahead.values()):
                run.end_idle_work(waits=True)
            if name in ahead:
                run.begin_idle_work(ahead[name][0])
            # Both use the packages from npm, which `lints` has installed by now.
            if name == "packages" and list(chosen) == list(ALL):
                begin_second_lane(run)
            chosen[name](run)

        return stage

    return {name: changed(name) for name in chosen}
