"""What Rust tests need, and checks of their stages. The profiles in .config/nextest.toml select the tests."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from needs import CURL, GRPCURL, MOUNTS, NAMESPACES, PYTHON_GRPC, SOFTHSM, SQLITE, Need

DEFAULT_STAGES = ("unit", "cluster")
CI_STAGES = (*DEFAULT_STAGES, "slow", "faults", "nodes")
STAGES = (*CI_STAGES, "extended", "long-tests")
PROFILES = (*STAGES, "by-hand")

#: What the tests in a module of this name need.
NEEDS = {
    "needs_audit_tools": [SQLITE, GRPCURL, CURL],
    "needs_grpcio": [PYTHON_GRPC],
    "needs_grpcurl": [GRPCURL, CURL],
    "needs_mounts": [MOUNTS],
    "needs_namespaces": [NAMESPACES],
    "needs_root": [MOUNTS, NAMESPACES],
    "needs_softhsm": [SOFTHSM],
}
TEST_DIRECTORIES = ("*/tests", "*/*/tests")
GUARD = re.compile(r"/// Guarded by `(\w+)`\.\s+(?:#\[.*\]\s+)+(?:async )?fn (\w+)")


class Test(NamedTuple):
    program: str
    path: str
    is_ignored: bool

    def __str__(self) -> str:
        return f"{self.program} {self.path}"

    @property
    def function(self) -> str:
        return self.path.split("::")[-1]

    @property
    def needs(self) -> list[Need]:
        return [need for module in self.path.split("::") for need in NEEDS.get(module, [])]


def guards() -> dict[str, str]:
    """The faster test that each test in the stage `extended` names in its comment."""
    files = (file for directory in TEST_DIRECTORIES for file in Path().glob(f"{directory}/**/*.rs"))
    sources = (file.read_text(encoding="utf-8") for file in files)
    return {test: guard for source in sources for guard, test in GUARD.findall(source)}


def mistakes(tests: list[Test], profiles: Mapping[str, list[Test]]) -> Iterator[str]:
    """Checks all tests against those that each profile selects."""
    selected = {name: set(own) for name, own in profiles.items()}
    in_ci = {test.function for stage in CI_STAGES for test in selected[stage]}
    guard_of = guards()
    for test in tests:
        stages = [name for name in selected if test in selected[name]]
        if len(stages) != 1:
            yield f"{test} is in {' and '.join(stages) or 'no stage'}. Put it into the module of one stage."
        elif test.is_ignored != (bool(test.needs) or stages == ["by-hand"]):
            yield f"{test} must have #[ignore] exactly if it is in one of the modules by_hand, {', '.join(NEEDS)}."
        elif test.needs and stages[0] in DEFAULT_STAGES:
            yield f"{test} needs root or another program, so move it out of the stage {stages[0]}."
        elif stages == ["extended"] and guard_of.get(test.function) not in in_ci:
            yield f"{test} must name a faster test that CI runs, in the comment: /// Guarded by `name`."
