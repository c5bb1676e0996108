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
from needs import BROWSERS, CACHE, CURL, DENY, GO, JAVA, KUBERNETES, MOUNTS, NAMESPACES, SPIN, VENV, Need
from report import StageResult
from run import Run, Stage, say

#: Outside the clone, so that a new clone of the same sources continues, too.
PROGRESS = CACHE / "campaigns"
#: Documents, tests and what runs them. Correcting one of these does not discard hours of results.
NOT_PRODUCT = (
    *("*.md", "docs", "*/test", "*/tests/*", "*/tests.rs"),
    *("consensus/sim", "packaging/hosts", "testnet", "tools/scripts/runner"),
    *("packaging/*checks", "packaging/containers/kubectl.py"),
)


def new_seed() -> int:
    given = os.environ.get("PROPTEST_RNG_SEED", "")
    return int(given) if given.isdecimal() else random.randrange(1 << 31)


def command(line: str, *needs: Need) -> Stage:
    return lambda run: run.test(line, *needs)


def is_full() -> bool:
    return "CAIRN_TEST_FULL" in os.environ


def size(ordinary: int, full: int) -> int:
    return full if is_full() else ordinary


def long_runs(seed: int) -> dict[str, Stage]:
    chaos = f"testnet/chaos --seed {seed}"
    return {
        "extended": lambda run: rust.stage(run, "extended"),
        "extended-packages": command(f"clients/test {' '.join(stages.EXTENDED_PACKAGES)}", *stages.WASM, CURL, JAVA),
        "extended-pages": command("web/test desk desk-entries holder page", *stages.PAGES),
        "runner": command("python3 -B -m unittest discover --start-directory tools/scripts/runner"),
        "rustdoc": command("env RUSTDOCFLAGS=-Dwarnings cargo doc --workspace --no-deps --locked --quiet"),
        "long-tests": lambda run: rust.stage(run, "long-tests"),
        "kills": command(f"{chaos} --kills {size(50, 200)} --failovers {size(10, 30)}"),
        "damage": command(f"{chaos} --damage --flips {size(200, 1000)}"),
        "torn": command(f"{chaos} --torn 20"),
        "clocks": command(f"{chaos} --clocks 12"),
        "rolling": command(f"{chaos} --rolling 5"),
        "cuts": command(f"{chaos} --cuts {size(10, 20)}", NAMESPACES),
        "unfit-leader": command(f"{chaos} --unfit-leader {size(5, 20)}", NAMESPACES),
        "full-disk": command(f"{chaos} --full-disk", MOUNTS),
        "grow": command(f"{chaos} --grow {size(100_000, 1_000_000)}" + ("" if is_full() else " --copies 4")),
        "self-repair": command(f"{chaos} --self-repair {size(100_000, 1_000_000)} --nodes 3"),
        "put-back": command(f"{chaos} --self-repair 1000 --nodes 3 --values {size(200, 2000)} --backup"),
        "broken-repair": command(f"{chaos} --self-repair 1000 --nodes 3 --values {size(200, 2000)} --breaks", NAMESPACES),
        # A ledger needs all of its 125 steps to get through the editions.
        "admin": command(f"{chaos} --admin {size(250, 500)}"),
        "long": command(f"{chaos} --long {size(5, 60)}"),
        "histories": command(f"testnet/histories {size(180, 1200)} --seed {seed}", *stages.WASM),
        "surge": command("testnet/scenarios/surge"),
        "upgrade": command("testnet/upgrade"),
        # With fewer seeds, a rare situation may not occur, which fails the campaign.
        "simulations": command(f"cargo sim --seeds {size(1000, 3000)} --from {seed}"),
        "planted": command("cargo sim --planted"),
        "large-model": command("consensus/model/check --large", SPIN),
        "fuzz": command(f"cargo run --bin cairn-fuzz -- --seed {seed} --seconds {size(5, 30)}"),
        "tlog": command("testnet/tlog", GO),
        "backup-s3": command("testnet/backup-s3", VENV, CURL),
        "alerts": command("packaging/monitoring/check"),
        "dependencies": command("tools/scripts/dependencies", DENY),
        "install": command("clients/test --install", *stages.WASM),
        "browsers": command("web/test --browsers", *stages.PAGES, BROWSERS),
        "windows": command("tools/windows --test", *stages.PAGES),
        "packaging": command("packaging/test", MOUNTS, NAMESPACES),
        "kubernetes": command("packaging/containers/api-server", KUBERNETES),
        "containers": command("packaging/containers/test --compile", MOUNTS, NAMESPACES, *stages.WASM),
    }


def sources() -> str:
    """Identifies the product's code: results for other code do not count."""
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", "."]
    names = subprocess.check_output(listing + [f":!{pattern}" for pattern in NOT_PRODUCT], text=True).split("\0")
    digest = hashlib.sha256()
    for file in sorted(filter(Path.is_file, map(Path, names))):
        digest.update(os.fsencode(file) + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:16]


def read_progress(file: Path) -> tuple[int, list[StageResult]]:
    if file.exists():
        try:
            progress = json.loads(file.read_bytes())
            return int(progress["seed"]), [StageResult(*stage) for stage in progress["passed"]]
        except (ValueError, TypeError, KeyError):
            say(f"{file} is damaged, so the campaigns begin again.\n")
    return new_seed(), []


def resume(run: Run) -> None:
    file = PROGRESS / f"{sources()}{'-full' if is_full() else ''}.json"
    seed, passed = read_progress(file)

    def save(*ended: StageResult) -> None:
        passed.extend(it for it in ended if it.result == "passed" and it.name not in stages.BUILT_BY.values())
        PROGRESS.mkdir(parents=True, exist_ok=True)
        file.with_suffix(".new").write_text(json.dumps({"seed": seed, "passed": passed}), encoding="utf-8")
        file.with_suffix(".new").replace(file)

    def left() -> list[str]:
        # `unit` has the property-based tests. At their ordinary sizes, the other stages would only repeat CI.
        wanted = [*(stages.BUILT_BY if is_full() else ["unit"]), *long_runs(seed)]
        return [name for name in wanted if all(name != stage.name for stage in passed)]

    save()
    os.environ["PROPTEST_RNG_SEED"] = str(seed)
    earlier = ", ".join(stage.name for stage in passed) or "nothing"
    say(f"Campaigns with PROPTEST_RNG_SEED={seed}. Passed earlier, with this product code and these sizes: {earlier}.\n")
    run.report.stages += [stage._replace(result="passed earlier") for stage in passed]
    run.report.note = f"The seed is {seed}. The same command runs what has not passed; delete {file} to begin again."
    known = {**stages.ALL, **long_runs(seed)}
    run.stages(stages.working_ahead({name: known[name] for name in stages.with_builds(left())}), save)
    if not left():
        file.unlink()
        run.report.note = f"All campaigns have passed with the seed {seed}."
    elif not run.report.failed:
        run.report.note = f"All campaigns have passed, except for what was skipped. {run.report.note}"
