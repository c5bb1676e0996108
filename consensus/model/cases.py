"""The cases of the model, and what each must show."""

from __future__ import annotations

from dataclasses import dataclass, replace

#: The preconditions in signing.pml. All hold, unless a run leaves one out.
RULES = """
    guard_checks_height guard_checks_descent guard_is_synced
    rollback_check observations_are_written half_answer forgetful_do_not_count
    operator_tells_truth resume_needs_detect_only resume_needs_guard resume_needs_majority
    old_node_is_off all_answer policy_allows_return history_has_reports guard_is_restored
    receipt_between_recoveries document_is_new backup_has_receipt
    change_is_certified_first recorded_policy_allows_return history_has_known_change
"""
EVENTS = "certificate start stop resume recovery confirmation second_recovery new_epoch hidden_change"


@dataclass(frozen=True)
class Case:
    name: str
    #: A to D are honest, and L lies.
    old_members: str = "ABL"
    old_threshold: int = 3
    detect_only: bool = False
    #: The members after a change, if there is one.
    new_members: str = ""
    new_threshold: int = 0
    #: Blocks after the genesis in each history, at most 3.
    height: int = 2
    #: Who may start from an old copy or an empty folder, and how often in all.
    copied: str = ""
    copies: int = 1
    #: Who may lose a disk, and how often in all.
    lost: str = "ABCD"
    losses: int = 0
    power_losses: bool = False

    #: Property: no two certificates conflict.
    one_history: bool = True
    #: Property: no honest member contradicts a signature of its own that `witnesses` honest members received.
    signs_once: bool = False
    witnesses: int = 0

    #: Whether the properties hold. If not, the case shows a limit of the design.
    holds: bool = True
    #: The events that must occur, besides a certificate.
    reaches: str = ""
    #: Rules that the case leaves out.
    without: str = ""
    #: Leaving out any one of these must give a counterexample.
    needs: str = ""


SIGNS_ONCE = Case("", one_history=False, signs_once=True)
OLD_COPY = replace(SIGNS_ONCE, copied="A", witnesses=1, reaches="start stop")
TWO_OF_THREE = Case("", "ABC", 2, detect_only=True, height=1, copied="A", reaches="resume stop")
RECOVERIES = "recovery confirmation second_recovery"
CHANGE = Case("", losses=1, reaches="new_epoch recovery")

# fmt: off
SMALL = [
    Case("guard, 3 of 3", height=3, signs_once=True, power_losses=True,
         needs="guard_checks_height guard_checks_descent guard_is_synced"),
    Case("guard, 3 of 4", "ABCL", signs_once=True),
    Case("guard, 2 of 3 with a liar", old_threshold=2, holds=False),

    replace(OLD_COPY, name="old copy, 3 of 3", needs="rollback_check observations_are_written half_answer"),
    replace(OLD_COPY, name="old copy, no witness", witnesses=0, holds=False),
    replace(OLD_COPY, name="old copy, the witness loses power", power_losses=True, holds=False),
    replace(OLD_COPY, name="old copy, twice", copies=2, holds=False),
    replace(OLD_COPY, name="old copy, four honest members", old_members="ABCD", height=1, witnesses=2,
            lost="B", losses=1, needs="forgetful_do_not_count"),
    replace(OLD_COPY, name="old copy, 3 of 4, one witness", old_members="ABCL", height=1, holds=False),
    Case("old copy, certificates of 3 of 3", copied="A", power_losses=True, reaches="start stop"),
    Case("old copy, certificates of 3 of 4", "ABCL", height=1, copied="A", holds=False),
    Case("old copy and lost disk, 3 of 3", height=1, copied="A", losses=1, holds=False),

    replace(TWO_OF_THREE, name="resume, intact disks", copied="AB", copies=0, signs_once=True,
            reaches="resume"),
    replace(TWO_OF_THREE, name="resume, old copy", one_history=False, signs_once=True, witnesses=1,
            needs="operator_tells_truth"),
    replace(TWO_OF_THREE, name="resume, no majority", one_history=False, signs_once=True, witnesses=1,
            without="resume_needs_majority", needs="resume_needs_guard"),
    replace(OLD_COPY, name="resume, 3 of 3, false statement", without="operator_tells_truth",
            needs="resume_needs_detect_only"),

    Case("recover, 3 of 3", losses=3, reaches=RECOVERIES,
         needs="old_node_is_off all_answer history_has_reports guard_is_restored receipt_between_recoveries "
               "document_is_new"),
    Case("recover, 3 of 4 is refused", "ABCL", height=1, losses=1, needs="policy_allows_return"),
    Case("recover, 4 of 5", "ABCDL", 4, height=1, lost="AB", losses=2, reaches=RECOVERIES),
    replace(SIGNS_ONCE, name="recover, a second signature", losses=1, holds=False),

    Case("change, two members replaced", new_members="CDL", new_threshold=3, signs_once=True, reaches="new_epoch",
         needs="change_is_certified_first"),
    replace(CHANGE, name="change, one member replaced", new_members="ACL", new_threshold=3, losses=2,
            reaches=f"new_epoch hidden_change {RECOVERIES}", needs="backup_has_receipt history_has_known_change"),
    replace(CHANGE, name="change, 3 of 3 to 3 of 4", new_members="ABCL", new_threshold=3,
            needs="recorded_policy_allows_return"),
    replace(CHANGE, name="change, 3 of 4 to 3 of 3", old_members="ABCL", new_members="ACL", new_threshold=3,
            needs="history_has_known_change"),
]
LARGE = [
    Case("recover, 3 of 3, height 3", height=3, losses=1, reaches="recovery confirmation"),
    Case("recover, 4 of 5, three losses", "ABCDL", 4, height=1, losses=3, reaches=RECOVERIES),
    replace(OLD_COPY, name="old copy, 3 of 3, either member", copied="AB"),
    replace(CHANGE, name="change, 3 of 3 to 4 of 5", new_members="ABCDL", new_threshold=4, lost="AB", losses=2,
            reaches=f"new_epoch hidden_change {RECOVERIES}", needs="backup_has_receipt"),
    replace(CHANGE, name="change, 3 of 4 to 4 of 5", old_members="ABCL", new_members="ABCDL", new_threshold=4,
            lost="A", needs="history_has_known_change"),
]
# fmt: on
