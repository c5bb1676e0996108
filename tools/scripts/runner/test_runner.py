"""The runner, with real commands that fail, skip, or leave processes behind."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import campaigns
import rust
import selection
import stages
from needs import Need
from run import BuildFailed, Run

FAILS_ONCE = """
#[test]
fn fails_once() {
    assert!(std::fs::create_dir("../tried").is_err(), "the first error");
}
"""
PASSES, IGNORED = "#[test] fn passes() {}", "#[test] #[ignore] fn ignored() {}"


def module(path, tests):
    return "".join(f"mod {name} {{" for name in path.split("::")) + tests + "}" * len(path.split("::"))


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.root, self.folder = Path.cwd(), Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(os.chdir, self.root)
        self.addCleanup(mock.patch.stopall)
        os.chdir(self.folder)
        mock.patch("tempfile.tempdir", str(self.folder)).start()
        mock.patch.dict(os.environ).start()
        for name in ("run", "campaigns"):
            mock.patch(f"{name}.say").start()
        os.environ.pop("CAIRN_TEST_FULL", None)

    def use_campaigns(self, long_runs):
        mock.patch("campaigns.long_runs", long_runs).start()
        mock.patch("campaigns.sources", return_value="same").start()
        mock.patch("campaigns.new_seed", side_effect=[1, 2, 3]).start()
        mock.patch("campaigns.PROGRESS", self.folder / "progress").start()
        mock.patch("stages.ALL", {"unit": campaigns.command("true")}).start()
        mock.patch("stages.BUILT_BY", {}).start()

    def use_workspace(self, node="", library=""):
        """A small workspace with the real profiles, which name the two programs with real nodes."""
        Path("Cargo.toml").write_text('workspace = { members = ["node", "testnet"], resolver = "3" }')
        for name, tests in (("node", node), ("testnet", "")):
            Path(name, "tests").mkdir(parents=True)
            Path(name, "tests", f"{name}.rs").write_text(tests)
            Path(name, "Cargo.toml").write_text(f'package = {{ name = "cairn-{name}", edition = "2024" }}')
        Path("node/src").mkdir()
        Path("node/src/lib.rs").write_text(library)
        shutil.copytree(self.root / ".config", ".config")
        shutil.copy(self.root / "rust-toolchain.toml", ".")
        subprocess.check_call(["cargo", "generate-lockfile", "--quiet", "--offline"])
        rust.built.cache_clear()
        rust.listed.cache_clear()

    def test_a_suite_is_repeated_only_where_allowed_and_keeps_its_first_error_and_logs(self):
        line = "sh -c 'mkdir tried || exit 0; echo FAIL: first; touch $TMPDIR/node.log; exit 1'"
        for may_repeat, is_repeatable, word in ((True, True, "FLAKY"), (True, False, "FAILED"), (False, True, "FAILED")):
            run = Run(may_repeat)
            run.test(line, is_repeatable=is_repeatable)
            self.assertIn(f"{word}: {line}\n    FAIL: first", run.report.summary())
            self.assertEqual(run.finish(), int(word == "FAILED"))
            self.assertEqual([(it / "node.log").exists() for it in run.folders], [True])
            os.rmdir("tried")

    def test_a_suite_gets_no_third_attempt(self):
        run = Run(True)
        run.test("sh -c 'echo >>attempts; false'", is_repeatable=True)
        self.assertEqual((run.finish(), Path("attempts").read_text()), (1, "\n\n"))

    def test_a_rust_test_is_repeated_only_in_the_stage_nodes_and_not_in_campaigns(self):
        self.use_workspace(node=FAILS_ONCE + module("faults", FAILS_ONCE) + module("cluster", FAILS_ONCE))
        for stage, may_repeat, result in (
            ("nodes", True, "FLAKY: cairn-node::node "),
            ("nodes", False, "FAILED: cairn-node::node "),
            ("faults", True, "FAILED: cairn-node::node faults::"),
            ("cluster", True, "FAILED: cairn-node::node cluster::"),
        ):
            os.environ["NEXTEST_RETRIES"] = "5"
            run = Run(may_repeat)
            rust.stage(run, stage)
            self.assertRegex(run.report.summary(), f"{result}fails_once\n.*\n    the first error")
            self.assertEqual((len(run.report.passed), len(run.folders)), (int("FLAKY" in result), 1))
            os.rmdir("tried")

    def test_a_rust_test_has_the_stage_of_its_module_and_its_program(self):
        names = ("unit", "cluster", "faults", "long", "other")
        guarded = module("extended", "/// Guarded by `passes`.\n#[test]\nfn guarded() {}")
        self.use_workspace(
            node="".join(module(name, PASSES) for name in names) + guarded + module("by_hand", IGNORED),
            library=module("faults", PASSES) + module("a::slow", PASSES) + module("needs_softhsm", IGNORED) + guarded,
        )
        rust.compile_tests(Run(True))
        found = {name: sorted(map(str, rust.listed(f"--profile={name}"))) for name in selection.PROFILES}
        expected = {
            "unit": ["cairn-node faults::passes", "cairn-node::node unit::passes"],
            "cluster": ["cairn-node::node cluster::passes"],
            "slow": ["cairn-node a::slow::passes", "cairn-node needs_softhsm::ignored"],
            "faults": ["cairn-node::node faults::passes"],
            "nodes": ["cairn-node::node other::passes"],
            "extended": ["cairn-node extended::guarded", "cairn-node::node extended::guarded"],
            "long-tests": ["cairn-node::node long::passes"],
            "by-hand": ["cairn-node::node by_hand::ignored"],
        }
        self.assertEqual(found, expected)

    def test_a_rust_test_in_the_wrong_module_fails_the_build(self):
        cases = {
            "faults::long": (PASSES, "is in faults and long-tests"),
            "slow": (PASSES, "is in no stage"),
            "needs_a_misspelt_tool": (IGNORED, "must have #[ignore] exactly"),
            "needs_root": (PASSES, "must have #[ignore] exactly"),
            "by_hand": (PASSES, "must have #[ignore] exactly"),
            "cluster::needs_root": (IGNORED, "out of the stage cluster"),
            "a::extended": ("#[test] fn unguarded() {}", "must name a faster test"),
            "b::extended": ("/// Guarded by `renamed`.\n#[test]\nfn orphan() {}", "must name a faster test"),
            "c::extended": ("/// Guarded by `orphan`.\n#[test]\nfn outside() {}", "must name a faster test"),
        }
        self.use_workspace(node="".join(module(path, test) for path, (test, _) in cases.items()))
        run = Run(True)
        self.assertRaises(BuildFailed, rust.compile_tests, run)
        for path, (_, text) in cases.items():
            self.assertRegex(run.report.summary(), f" {path}::.*{re.escape(text)}")

    def test_a_name_selects_no_test_that_is_run_by_hand_or_lacks_what_it_needs(self):
        self.use_workspace(library="".join(module(name, IGNORED) for name in ("by_hand", "needs_a", "needs_b")))
        mock.patch("selection.NEEDS", {"needs_a": [Need("a", "true")], "needs_b": [Need("b", "false")]}).start()
        run = Run(True)
        rust.named(run, ["ignored"], is_quick=False)
        self.assertEqual([name for _, name in run.report.passed], ["cairn-node needs_a::ignored"])
        self.assertEqual((run.report.skipped, run.finish()), ([("cairn-node needs_b::ignored", "needs b")], 0))
        rust.named(run, ["ignored"], is_quick=True)
        self.assertIn("No test of these stages", run.report.summary())

    def test_what_cannot_run_is_skipped_and_fails_in_ci(self):
        run = Run(True)
        run.test("touch ran", Need("a tool", "false"))
        run.test("sh -c 'echo SKIPPED: no server; exit 77'")
        run.test("true", Need("another tool", "test -e installed", "touch installed"))
        self.assertFalse(Path("ran").exists())
        self.assertRegex(run.report.summary(), "(?s)needs a tool.*no server.*1 passed, 0 failed, 2 skipped")
        self.assertEqual(run.report.exit_code(), 0)
        run.report.fails_on_skips = True
        self.assertEqual(run.report.exit_code(), 1)

    def test_a_failed_build_ends_the_run_and_a_failed_test_does_not(self):
        run, passes = Run(True), campaigns.command("true")
        run.stages({"a": campaigns.command("false"), "b": passes, "c": lambda run: run.build("false"), "d": passes})
        self.assertEqual([it.result for it in run.report.stages], ["FAILED", "passed", "FAILED", "not run"])

    def test_work_for_a_later_stage_runs_when_idle_and_is_awaited(self):
        os.mkfifo("turn")
        mock.patch("stages.AHEAD", {"a": ("read line <turn; chrt --pid $$ >policy", "b")}).start()
        first, second = campaigns.command("sh -c 'echo >turn'"), campaigns.command("grep SCHED_IDLE policy")
        run = Run(False)
        run.stages(stages.working_ahead({"a": first, "b": second}))
        self.assertEqual([it.result for it in run.report.stages], ["passed", "passed"])
        run.stages(stages.working_ahead({"a": campaigns.command("true")}))
        self.assertIsNone(run.idle_work)

    def test_a_suite_of_the_second_lane_has_other_ports_and_counts_like_any_other(self):
        os.environ["CAIRN_TESTNET_PORTS"] = "20000"
        os.mkfifo("turn")
        Path("passes").write_text("read line <turn; echo passes $CAIRN_TESTNET_PORTS >>ran")
        Path("fails").write_text("echo fails $CAIRN_TESTNET_PORTS >>ran; echo FAIL: why; false")
        run = Run(True)
        for name in ("fails", "passes"):
            run.second_lane.add(["sh", name])
        for line in ("sh -c 'echo >turn'", "sh fails", "sh passes"):
            run.test(line, is_repeatable=True)
        self.assertEqual(Path("ran").read_text().splitlines(), ["fails 21200", "passes 21200", "fails 20000"])
        self.assertRegex(run.report.summary(), "(?s)FAILED: sh fails\n    FAIL: why.*2 passed, 1 failed")

    def test_the_second_lane_ends_with_the_run(self):
        os.environ["CAIRN_TESTNET_PORTS"] = "20000"
        subprocess.check_call(["mkfifo", "up", "never"])
        run = Run(True)
        run.second_lane.add(["flock", "lock", "sh", "-c", "echo >up; read line <>never"])
        run.second_lane.add(["touch", "later"])
        Path("up").read_text()
        run.finish()
        self.assertEqual(subprocess.call(["flock", "--wait", "60", "lock", "true"]), 0)
        self.assertEqual(sorted(os.listdir()), ["lock", "never", "up"])

    def test_only_the_processes_of_a_command_end_with_it(self):
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as other:
            Path("daemon").write_text("flock 9; echo >up; read line <>never")
            Run(True).test("sh -c 'mkfifo up never; setsid sh daemon 9>lock & read line <up'")
            self.assertEqual(subprocess.call(["flock", "--wait", "60", "lock", "true"]), 0)
            self.assertIsNone(other.poll())

    def test_campaigns_continue_with_their_seed_until_the_sources_change(self):
        def long_runs(seed):
            return {name: campaigns.command(f"sh -c 'echo {name}{seed} >>ran; test -e {name}'") for name in "ab"}

        self.use_campaigns(long_runs)
        for sources, repaired in (("old", "a"), ("old", "a"), ("new", "a"), ("new", "b"), ("new", "b")):
            Path(repaired).touch()
            with mock.patch("campaigns.sources", return_value=sources):
                campaigns.resume(Run(False))
        self.assertEqual(Path("ran").read_text().split(), ["a1", "b1", "b1", "a2", "b2", "b2", "a3", "b3"])

    def test_only_a_change_of_the_product_discards_the_results_of_campaigns(self):
        subprocess.check_call(["git", "init", "--quiet"])
        Path("node/tests").mkdir(parents=True)
        for name, is_product in (("node/a.rs", True), ("node/tests/a.rs", False), ("README.md", False), ("b", True)):
            for text in ("new", "changed"):
                before = campaigns.sources()
                Path(name).write_text(text)
                subprocess.check_call(["git", "add", "node"])
                self.assertEqual(campaigns.sources() != before, is_product, name)

    def test_an_interrupted_campaign_continues_but_not_at_another_size(self):
        first, second = mock.Mock(), mock.Mock(side_effect=[KeyboardInterrupt, None, None])
        self.use_campaigns(lambda _: {"first": first, "second": second})
        self.assertRaises(KeyboardInterrupt, campaigns.resume, Run(False))
        with mock.patch.dict(os.environ, CAIRN_TEST_FULL="1"):
            campaigns.resume(Run(False))
        self.assertEqual(first.call_count, 2)
        run = Run(False)
        campaigns.resume(run)
        self.assertEqual((first.call_count, second.call_count), (2, 3))
        self.assertRegex(run.report.summary(), "(?s)first +passed earlier.*second +passed.*passed with the seed 1")

    def test_damaged_progress_is_reported_and_a_given_seed_is_used(self):
        os.environ["PROPTEST_RNG_SEED"] = "17"
        for text in ("", "[]", '{"seed": 1}', '{"seed": null, "passed": []}', '{"seed": 1, "passed": [["unit"]]}'):
            Path("progress").write_text(text)
            self.assertEqual(campaigns.read_progress(Path("progress")), (17, []))
        self.assertEqual(campaigns.say.call_count, 5)

    def test_all_has_the_default_stages_and_every_stage_of_rust_tests(self):
        self.assertEqual([name for name in stages.ALL if name in stages.DEFAULT], list(stages.DEFAULT))
        self.assertEqual(set(selection.STAGES) & set(stages.DEFAULT), set(selection.DEFAULT_STAGES))
        self.assertEqual(set(selection.STAGES) & set(stages.ALL), set(selection.CI_STAGES))
        os.chdir(self.root)
        self.assertLessEqual(set(selection.STAGES), {*stages.ALL, *campaigns.long_runs(0)})
