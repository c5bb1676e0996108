"""The long runs before a release. A file has their seed and those that have passed, so that they can be continued."""

from __future__ import annotations

import hashlib
import json
import os
import random
import subprocess
from pathlib import Path

import rust
import stages
from needs import DENY, GO, MOTO, MOUNTS, NAMESPACES, Need
from run import Run, Stage, say

PROGRESS = Path("target/campaigns.json")
RELEASES = Path("tools/scripts/releases.txt")


def new_seed() -> int:
    return random.randrange(1 << 31)


def command(line: str, *needs: Need) -> Stage:
    return lambda run: run.test(line, *needs)


def program(line: str) -> Stage:
    """A program of the tests' build. `cargo run` would compile its libraries again, with other features."""

    def stage(run: Run) -> None:
        run.build("cargo build --workspace --locked --bins")
        run.test(f"'{os.environ.get('CARGO_TARGET_DIR', 'target')}'/debug/{line}")

    return stage


def long_runs(seed: int) -> dict[str, Stage]:
    chaos = f"testnet/chaos --seed {seed}"
    releases = RELEASES.read_text(encoding="utf-8").split()
    return {
        "long-tests": lambda run: rust.stage(run, "long-tests"),
        "simulations": program(f"sim --seeds 300 --from {seed}"),
        "planted": program("sim --planted"),
        "fuzz": program(f"cairn-fuzz --seed {seed}"),
        "kills": command(chaos),
        "damage": command(f"{chaos} --damage"),
        "torn": command(f"{chaos} --torn 20"),
        "clocks": command(f"{chaos} --clocks 12"),
        "rolling": command(f"{chaos} --rolling 5"),
        "cuts": command(f"{chaos} --cuts 20", NAMESPACES),
        "unfit-leader": command(f"{chaos} --unfit-leader 20", NAMESPACES),
        "full-disk": command(f"{chaos} --full-disk", MOUNTS),
        "grow": command(f"{chaos} --grow 1000000"),
        "admin": command(f"{chaos} --admin 500"),
        "long": command(f"{chaos} --long 60"),
        "surge": command("testnet/scenarios/surge"),
        **{f"upgrade-{release}": command(f"testnet/upgrade {release}") for release in releases},
        "tlog": command("testnet/tlog", GO),
        "backup-s3": command("testnet/backup-s3", MOTO),
        "alerts": command("packaging/monitoring/check"),
        "api": command("tools/api"),
        "dependencies": command("cargo deny check", DENY),
        "install": command("clients/test --install", *stages.WASM),
        "windows": command("tools/windows --test", *stages.PAGES),
        "packaging": command("packaging/test", MOUNTS),
        "containers": command("packaging/containers/test", MOUNTS, NAMESPACES, *stages.WASM),
    }


def sources() -> str:
    """Identifies what is tested: results for other sources do not count."""
    changes = subprocess.run("git rev-parse HEAD: && git diff HEAD", shell=True, capture_output=True, check=False)
    return hashlib.sha256(changes.stdout).hexdigest()


def resume(run: Run) -> None:
    progress = json.loads(PROGRESS.read_bytes()) if PROGRESS.exists() else {}
    if progress.get("sources") != sources():
        if progress:
            say("The sources have changed, so the campaigns begin again.\n")
        progress = {"sources": sources(), "seed": new_seed(), "passed": []}

    def save(*passed: str) -> None:
        progress["passed"] += [name for name in passed if name not in stages.BUILT_BY.values()]
        PROGRESS.parent.mkdir(exist_ok=True)
        PROGRESS.with_suffix(".new").write_text(json.dumps(progress), encoding="utf-8")
        PROGRESS.with_suffix(".new").replace(PROGRESS)

    save()
    seed, earlier = progress["seed"], ", ".join(progress["passed"]) or "nothing"
    os.environ.update(CAIRN_TEST_FULL="1", PROPTEST_RNG_SEED=str(seed))
    say(f"Campaigns with CAIRN_TEST_FULL=1 PROPTEST_RNG_SEED={seed}. Passed earlier: {earlier}.\n")
    run.report.note = f"The seed is {seed}. The same command runs what has not passed; delete {PROGRESS} to begin again."
    known = {**stages.ALL, **long_runs(seed)}
    left = [name for name in [*stages.BUILT_BY, *long_runs(seed)] if name not in progress["passed"]]
    run.stages({name: known[name] for name in stages.with_builds(left)}, save)
    if set(left) <= set(progress["passed"]):
        PROGRESS.unlink()
        run.report.note = f"All campaigns have passed with the seed {seed}."
