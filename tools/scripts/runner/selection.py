"""Which Rust test runs in which stage.

A pattern is a test program, a blank, and the beginning of a test's name. The first stage with a pattern for a test has
it, and `unit` has all others, so no test is left out or runs twice.
"""

from __future__ import annotations

from collections.abc import Iterable

from needs import CURL, GRPCURL, MOUNTS, NAMESPACES, PYTHON_GRPC, SOFTHSM, SQLITE

NODE = "cairn-node::node "
TESTNET = "cairn-testnet::testnet "
SIM = "cairn-sim::simulation "
CLI = "cairn-tools::cli "
LOTTERY = "cairn-ledger apps::lottery::rules::tests::"
CODES = "cairn-ledger apps::health_codes::code::tests::"

#: These have #[ignore], so that plain cargo reports them as not run.
NEEDS = {
    CLI + "softhsm::": [SOFTHSM],
    "cairn-office keys::token::tests::softhsm_": [SOFTHSM],
    TESTNET + "chaos::what_was_acknowledged_survives_cut_": [NAMESPACES],
    TESTNET + "chaos::a_node_whose_disk_is_full_": [MOUNTS],
    TESTNET + "operators::platform::": [MOUNTS, NAMESPACES],
    TESTNET + "manual::tutorial::the_example_of_every_method_": [GRPCURL, CURL],
    TESTNET + "auditing::the_guide_": [SQLITE, PYTHON_GRPC, GRPCURL, CURL],
}

#: Tests with real nodes that CI leaves to the stage `extended`, each with a faster test in CI for the same fault.
#: Tests of lost data, privacy and dishonest nodes do not belong here.
GUARDED_BY = {
    TESTNET + "scenarios::a_voided_attempt_": LOTTERY + "attempts::who_voids_after_the_draw_",
    TESTNET + "scenarios::who_does_not_come_": LOTTERY + "attacks::who_withholds_the_last_contribution_",
    TESTNET + "scenarios::a_draw_for_which_nobody_waited_": SIM + "lotteries::the_leader_certifies_a_close_",
    TESTNET + "scenarios::a_district_is_released_": CODES + "check_ins::seven_days_in_a_row_",
    TESTNET + "scenarios::a_gate_judges_passes_": CLI + "passes::a_pass_goes_from_a_node_through_a_gate_",
    TESTNET + "scenarios::phones_see_an_order_": NODE + "replicas::replicas_answer_like_members_",
}

STAGES = {
    # No stage runs these. They write test vectors, measure, or are started by a campaign.
    "manual": [
        CODES + "edition_8::write_the_vectors",
        CODES + "vectors::write_the_vectors",
        "cairn-ledger apps::kv::tests::write_the_vectors",
        "cairn-ledger tests::vectors::verdicts::write_the_vectors",
        "cairn-ledger apps::lottery::tests::edition_5::vectors::write_the_vectors",
        "cairn-ledger tests::vectors::print_the_vectors",
        "cairn-ledger tests::vectors::rejected::print_the_rejected_vectors",
        "cairn-ledger::ledger formats::print_the_vectors",
        "cairn-node commands::backup::store::tests::the_same_holds_in_a_bucket",
        NODE + "backup::how_long_a_backup_takes_",
        NODE + "erasure::erasure_under_load",
    ],
    # Only campaigns run these. On a slow machine they take ten minutes, which CI does not have.
    "long-tests": [
        TESTNET + "bench::",
        TESTNET + "chaos::a_node_whose_disk_is_full_",
        TESTNET + "chaos::a_round_of_the_long_run_",
    ],
    "unit": [TESTNET + "repository::", TESTNET + "manual::commands::", TESTNET + "manual::settings::"],
    # The main job, a kill, a catch-up and a restore.
    "cluster": [
        TESTNET + "manual::tutorial::the_tutorial_",
        TESTNET + "scenarios::codes_turned_red_",
        NODE + "process::four_members_certify_",
        NODE + "catch_up::",
        NODE + "backup::a_lost_member_",
    ],
    "slow": [
        # Each of these takes several seconds.
        SIM + "planted::planted_bugs_",
        SIM + "forged::a_member_that_keeps_raising_",
        SIM + "catch_up::an_install_that_is_interrupted_",
        SIM + "membership::",
        SIM + "lost_disk::a_member_returns_",
        SIM + "outage::every_likely_",
        CLI + "desk::model::",
        CLI + "desk::review::every_kind_",
        CLI + "desk::uploads::",
        CLI + "gates::year::",
        CLI + "outputs::",
        CLI + "proofs::an_edited_proof_file_",
        CLI + "saved::walk::",
        "cairn-ledger::ledger independent::both_verifiers_",
        "cairn-ledger::ledger python::",
        # These wait for timeouts on real sockets.
        CLI + "failover::",
        CLI + "desk::counter::of_two_counters_",
        CLI + "desk::counter::queue::",
        CLI + "desk::nodes::",
        CLI + "desk::orders::two_orders_",
        CLI + "gates::a_gate_with_nodes_",
        CLI + "monitor::findings::it_outlasts_",
        "cairn-desk::desk ",
        "cairn-load generator::",
        "cairn-node peers::tests::",
        # These need another program.
        CLI + "softhsm::",
        "cairn-office keys::token::tests::softhsm_",
    ],
    # These check that no data are lost. A second attempt could hide that.
    "faults": [
        TESTNET + "chaos::",
        TESTNET + "demo::",
        TESTNET + "operators::outage::a_backup_",
        TESTNET + "operators::outage::an_operator_",
        TESTNET + "scenarios::a_field_teams_journal_",
        TESTNET + "scenarios::a_ledger_of_one_disk_",
        TESTNET + "scenarios::nodes_are_replaced_",
        NODE + "backup::",
        NODE + "damaged_log::",
        NODE + "old_copies::",
        NODE + "power_loss::",
        NODE + "recovery::",
        NODE + "self_repair::",
    ],
    "extended": list(GUARDED_BY),
    "nodes": [NODE, TESTNET],
}


def stage_of(test: str) -> str:
    return next((stage for stage, patterns in STAGES.items() if test.startswith(tuple(patterns))), "unit")


def unused(tests: list[str]) -> list[str]:
    """The patterns without a test. A test that was renamed must not change its stage unnoticed."""
    patterns = [*NEEDS, *GUARDED_BY.values(), *(pattern for patterns in STAGES.values() for pattern in patterns)]
    return [pattern for pattern in patterns if not any(test.startswith(pattern) for test in tests)]


def filtersets(tests: Iterable[str]) -> list[str]:
    """The options with which nextest runs exactly these tests."""
    names: dict[str, list[str]] = {}
    for test in tests:
        program, name = test.split(" ", 1)
        names.setdefault(program, []).append(name)
    return [f"--filterset=binary_id(={program}) and test(/^({'|'.join(own)})$/)" for program, own in names.items()]
