"""Two ledgers with every situation that people ask about, and the table of the facts that they must be told."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import cairn
from front_ends import Command, Python
from servers import Silent
from support import PROGRAMS, LedgerTest, attempts, in_ms

NOTARY, INSTITUTE = "author-1", "author-4"
MEMBERS = ["author-2", "author-3", "author-4"]
#: The two institutions that contribute to every seed, by their numbers.
CONTRIBUTORS = {3: "Department of Civil Affairs", 4: "Institute of Information Security"}
REGISTRAR = "Citizen Service Centre"
DAY_MS = 86_400_000
#: An id that nothing has.
NOTHING = "ab" * 32

Facts = dict[str, Any]


@dataclass(frozen=True)
class Situation:
    """A row of the table."""

    name: str
    #: "code", "lottery", "applicant", "entry", "document", "get" (a name), "past" (a version of a name), or "overview":
    #: all that a node knows of a lottery.
    question: str
    #: What is asked about: an id, and for an applicant also the serial, for a name the name, and the version.
    about: tuple[Any, ...]
    #: The values by their paths in JSON. `*` in a path stands for each element of a list.
    facts: Facts


def new_id() -> str:
    return os.urandom(32).hex()


class Situations(LedgerTest):
    """Records the ledger. It begins in edition 4, so that it has an entry that changes the rules."""

    up_flags = ("--rules", "4")
    moves_clock = True
    table: list[Situation]
    #: Fields of the entries, by their ids.
    written: dict[str, Facts]
    #: Those of the last lottery, with the keys of a rules file.
    rules: Facts
    #: The address of a node that knows the codes as they were issued, and nothing later.
    behind: str
    #: From this time on, the table is true, and the node that is behind has an old certificate.
    settled_at_ms = 0

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.table, cls.written = [], {}
        cls.ledger = cls.connect(cls.nodes[:1])
        cls.socket = next(cls.data.glob("local/nodes/1/**/admin.sock"))
        cls.python, cls.command = Python(cls), Command(cls)
        cls.govern()
        codes = cls.issue_codes()
        cls.cut_off_a_node(codes["red"])
        vouchers, finish_vouchers = cls.begin_vouchers()
        cls.change_codes(codes)
        annulled, voided = cls.draw_what_does_not_count()
        cls.correct_a_roster()
        cls.allot_flats([annulled], [vouchers, voided])
        finish_vouchers()
        cls.list_entries()
        for question in ("lottery", "document"):
            cls.expect(f"no such {question}", question, NOTHING, value=None)
        cls.advance_to(cls.settled_at_ms)

    @classmethod
    def expect(cls, name: str, question: str, *about: object, **facts: Any) -> None:
        """Adds a row. In the names of `facts`, two underscores stand for a dot, and `each` for `*`."""
        paths = {path.replace("__", ".").replace(".each", ".*"): value for path, value in facts.items()}
        cls.table.append(Situation(name, question, about, paths))

    @classmethod
    def record(cls, kind: str, author: str, approvers: Sequence[str] = (), /, **fields: Any) -> str:
        entry = cls.python.record(kind, fields, approvers, author=author)
        # Durations are shown as numbers, and the other values as they were given.
        plain = {
            name: value for name, value in fields.items() if type(value) in (str, int) and not name.endswith("_ms")
        }
        cls.written[entry] = plain
        return entry

    @classmethod
    def record_in_time(cls, kind: str, author: str, approvers: Sequence[str], /, **fields: Any) -> str:
        """Records an entry for which a period has to end first."""
        for _ in attempts(f"the end of the period before {kind}"):
            try:
                return cls.record(kind, author, approvers, **fields)
            except cairn.Refused as refused:
                if refused.reason not in ("OBJECTIONS_OPEN", "RULING_EARLY", "HEARING_REQUIRED"):
                    raise
            # Periods are in the time of blocks.
            cls.document()
        raise AssertionError

    @classmethod
    def soon_ms(cls) -> int:
        """A time that has passed when the questions are asked, also for a gate with its tolerance."""
        end_ms = in_ms(120_000)
        cls.settled_at_ms = max(cls.settled_at_ms, end_ms + 2_000)
        return end_ms

    @classmethod
    def document(cls) -> str:
        cls.record("evidence", NOTARY, hash=(document := new_id()), title="Minutes")
        return document

    @classmethod
    def govern(cls) -> None:
        members = cls.ledger.value("members", bytes(8)).value
        cls.seed_keys = {member["institution"]: member["seed_key"] for member in members["members"]}
        members["members"][1].update(seed_key="", seed_key_proof="")
        cls.record("membership-change", NOTARY, MEMBERS, next_members={**members, "epoch": 1})
        height = cls.ledger.status(cls.record("evidence", NOTARY, hash=new_id())).height + 8
        cls.record("rules-change", NOTARY, MEMBERS, rules_version=5, from_height=height)
        while cls.ledger.status(cls.record("evidence", NOTARY, hash=new_id())).height < height:
            pass
        members["members"][0].update(seed_key="", seed_key_proof="")
        cls.record("membership-preparation", NOTARY, MEMBERS, next_members={**members, "epoch": 2})
        first, second = (cairn.Key.create(cls.key(name)).public_key for name in ("first", "second"))
        cls.record("author-register", NOTARY, MEMBERS, public_key=first, name="Hill Office", role="authority")
        cls.record(
            "mandate-grant", NOTARY, ["author-2"], authority=first, region="hill", reasons=["a"], statuses=["red"]
        )
        cls.record("mandate-revoke", NOTARY, ["author-2"], authority=first, region="hill")
        cls.record("author-rekey", NOTARY, MEMBERS, author=first, public_key=second)
        cls.record("author-revoke", NOTARY, MEMBERS, author=first)
        other = {"region": "lakeside", "genesis_hash": new_id()}
        until = {"regions": ["coast"], "statuses": ["green"], "not_after_ms": in_ms(DAY_MS)}
        cls.record("recognition", "authority", **other, **until)
        cls.record("order-rejection", "authority", **other, order_id=new_id(), reason="no legal basis")
        cls.record("recognition-revoke", "authority", **other)

    @classmethod
    def cut_off_a_node(cls, issued: str) -> None:
        """Starts node 4 again where no member finds it, and with addresses at which no member answers."""
        cls.behind = cls.nodes[3]
        nowhere = Silent()
        cls.addClassCleanup(nowhere.close)
        assert cls.connect([cls.behind]).code(issued).effective_status == "green"
        cls.awaited.remove(cls.behind)
        # A clean stop, so that the certificate is on its disk.
        cls.stop_node(cls.behind, signal.SIGTERM)
        folder = cls.data / "local/nodes/4"
        peers = [f"--peer={number}={nowhere.address}" for number in (1, 2, 3)]
        command = [PROGRAMS / "cairn-node", "run", "--config", folder / "node.toml", "--listen=127.0.0.1:0", *peers]
        node = None
        for _ in attempts("the node that is behind"):
            # It does not start until its old process has released the folder.
            if node is None or node.poll() is not None:
                node = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                cls.addClassCleanup(node.wait)
                cls.addClassCleanup(node.kill)
            with contextlib.suppress(cairn.Unknown):
                as_of_ms = cairn.connect([cls.behind], cls.chain_id, timeout=1).code(NOTHING).latest_as_of_ms
                break
        cls.settled_at_ms = max(cls.settled_at_ms, as_of_ms + 21_000)

    # --- Health codes --------------------------------------------------------

    @classmethod
    def issue_codes(cls) -> dict[str, str]:
        codes = {name: new_id() for name in ("green", "yellow", "red", "lapsed", "released")}
        issue = {"region": "lakeside", "codes": list(codes.values()), "valid_until_ms": in_ms(30 * DAY_MS)}
        cls.record("code-issue", "authority", **issue)
        return codes

    @classmethod
    def order(cls, code: str, status: str, lapses_at_ms: int) -> str:
        (cls.command.folder / "codes.csv").write_text(f"code\n{code}\n")
        # The command computes the root of the changes.
        flags = f"--region lakeside --basis law --status {status} --lapses-days 7 --on-lapse green --contact 1"
        files = f"--from codes.csv --draft {new_id()[:8]}.draft --receipt {new_id()[:8]}.json"
        line = f"code order --key @authority {flags} --operator 7 --rule-version 1 {files}"
        cls.command(line, "--reason", "close contact", codes=(11,))
        body = cairn.Entry.load(cls.command.folder / files.split()[3]).fields["body"]
        order = cls.record("status-order", "authority", ["health"], **{**body, "lapses_at_ms": lapses_at_ms})
        cls.record("status-chunk", "authority", order_id=order, codes=code, expected_sequences=[1], blind=new_id())
        return order

    @classmethod
    def change_codes(cls, codes: dict[str, str]) -> None:
        def expect(name: str, effective: str, recorded: str | None, set_by: str | None, **more: Any) -> None:
            facts = {"effective_status": effective, "recorded_status": recorded, "set_by": set_by, **more}
            cls.expect(f"{name} code", "code", codes[name], **facts)

        release = {"check_ins": 1, "release_from": ["yellow"], "release_to": "green", "check_in_delay_ms": DAY_MS}
        who = {"stations": [cls.python.key("station").public_key], "appeals_role": "notary"}
        cls.record("region-rule", NOTARY, ["author-2"], region="lakeside", **release, **who)
        expect("green", "green", "green", "issue", set_by_order=None, region="lakeside")
        for status in ("yellow", "red"):
            order = cls.order(codes[status], status, in_ms(DAY_MS))
            expect(status, status, status, "order", set_by_order=order, ended_order=None)
        appeal = cls.record("appeal", "station", order_id=order, code=codes["red"], statement_commitment=new_id())
        order = cls.order(codes["lapsed"], "yellow", cls.soon_ms())
        expect("lapsed", "green", "yellow", "lapse", set_by_order=None, ended_order=order)

        order = cls.order(codes["released"], "yellow", in_ms(DAY_MS))
        cls.record("check-in", "station", region="lakeside", codes=codes["released"], observed_at_ms=in_ms(0))
        expect("released", "green", "green", "check-ins", ended_order=order)
        cls.record("decision", NOTARY, appeal_id=appeal, reasons_commitment=new_id())

        codes.update(expired=new_id(), unknown=NOTHING)
        issue = {"region": "lakeside", "codes": codes["expired"]}
        issued = cls.record("code-issue", "authority", valid_until_ms=cls.soon_ms(), **issue)
        expect("expired", "expired", "green", "issue")
        expect("unknown", "never-issued", None, None)
        cls.record("body-erasure", NOTARY, ["author-2"], entry_ids=issued, legal_basis="law")

    # --- Lotteries -----------------------------------------------------------

    @classmethod
    def open(cls, title: str, tiers: Sequence[int], **more: Any) -> str:
        """Opens a lottery, registers one applicant for each element of `tiers`, and freezes the roster."""
        keys = {"notary": NOTARY, "registrar": "registrar", "institute": INSTITUTE}
        rules = {
            "title": title,
            "identity_rule": "text",
            "rows_per_batch": 100,
            "max_rows": 100,
            "contribution_window_ms": "1 hour",
            "notice_ms": 0,
            "objection_window_ms": 1,
            "closed": True,
            "tier": [{"name": "all", "quota": 1}],
            "contributor": [{"institution": name, "seed_key": cls.seed_keys[name]} for name in CONTRIBUTORS.values()],
            **{task: cls.python.key(name).public_key for task, name in keys.items()},
            **{
                f"{task}_tag_key_commitment": cls.command(f"key show @{task}-tag")["commitment"]
                for task in list(keys)[:2]
            },
            **more,
        }
        lottery = cls.record("lottery-open", "organiser", [NOTARY], **rules)
        cls.rules = rules
        lines = [f"P{number:04},{rules['tier'][tier]['name']}\n" for number, tier in enumerate(tiers)]
        (cls.command.folder / "people.csv").write_text("".join(["id,tier\n", *lines]))
        keys_ = "--registrar-key @registrar --registrar-tag-key @registrar-tag --notary-tag-key @notary-tag"
        files = f"--csv people.csv --identity-column id --tier-column tier --with-holder-keys --receipts {lottery}.csv"
        cls.command(f"lottery register {lottery} {keys_} {files}")
        cls.command(f"lottery freeze {lottery} --registrar-key @registrar --notary-key @{NOTARY}")
        return lottery

    @classmethod
    def contribute(cls, lottery: str) -> None:
        for number in CONTRIBUTORS:
            cls.command(f"lottery contribute {lottery} --seed-key @seed-{number} --author-key @author-{number}")

    @classmethod
    def certify(cls, lottery: str, attempt: int) -> None:
        cls.command(f"lottery publish {lottery} --institute-key @{INSTITUTE}")
        cls.record_in_time(
            "lottery-certify", NOTARY, [], lottery_id=lottery, attempt=attempt, document_hash=cls.document()
        )

    @classmethod
    def void(cls, lottery: str) -> None:
        why = {"reason": "the hall lost power", "evidence_hash": cls.document()}
        cls.record("lottery-void", NOTARY, MEMBERS, lottery_id=lottery, attempt=1, **why)

    @classmethod
    def object_to(cls, of: Facts, *serials: int) -> str:
        return cls.record("objection", NOTARY, serials=list(serials), document_hash=cls.document(), **of)

    @classmethod
    def rule(cls, of: Facts, objection: str, decision: str) -> None:
        ruling = {"objection": objection, "decision": decision, "document_hash": cls.document()}
        cls.record_in_time("ruling", NOTARY, ["registrar"], **of, **ruling)

    @classmethod
    def begin_vouchers(cls) -> tuple[str, Callable[[], None]]:
        """A lottery with dice and a private beacon. Returns it, and the steps after its period for contributions."""
        beacon = {
            "closed": False,
            "beacon": "testnet",
            "contribution_window_ms": "3 minutes",
            "beacon_margin_ms": 600_000,
        }
        lottery = cls.open("Vouchers", [0], with_dice=True, redemption_window_ms="1 hour", **beacon)
        cls.command(f"lottery dice {lottery} --notary-key @{NOTARY} --digits 1,2,3,4,5,6 --evidence people.csv")
        cls.contribute(lottery)

        def finish() -> None:
            cls.close_contributions(lottery)
            cls.command(f"lottery beacon {lottery} --author-key @{NOTARY} --beacon-key @beacon --early")
            cls.certify(lottery, 1)
            cls.command(f"lottery receipt {lottery} --receipts {lottery}.csv --serial 0 --out winner.json")
            shown = cls.command(f"lottery present winner.json --shop {cls.python.key('shop').public_key}")
            cls.command(f"lottery redeem {lottery} --shop-key @shop --code", shown["code"])
            for question in ("lottery", "overview"):
                cls.expect(
                    f"{question} with a private beacon", question, lottery, attempt=1, seed_source="private-beacon"
                )
            cls.expect("redeemed", "applicant", lottery, 0, result__verdict="won", result__prize="redeemed")

        return lottery, finish

    @classmethod
    def draw_what_does_not_count(cls) -> tuple[str, str]:
        """Returns a lottery that was drawn and not certified, and one that was voided during its contributions."""
        annulled = cls.open("Parking", [0])
        cls.contribute(annulled)
        of = {"lottery_id": annulled, "attempt": 1}
        cls.rule(of, cls.object_to(of), "upheld")
        cls.expect("annulled", "applicant", annulled, 0, result__verdict="annulled", result__attempt=1)

        voided = cls.open("Stalls", [0], max_attempts=1)
        cls.void(voided)
        cls.expect("voided", "applicant", voided, 0, result__verdict="voided")
        return annulled, voided

    @classmethod
    def correct_a_roster(cls) -> None:
        lottery = cls.open("Nursery", [0, 0], notice_ms="1 hour", test_draw=True)
        correction = {"lottery_id": lottery, "attempt": 1, "removed": [1], "document_hash": cls.document()}
        cls.record("roster-correction", NOTARY, ["registrar"], **correction)
        cls.command(f"lottery freeze {lottery} --registrar-key @registrar --notary-key @{NOTARY}")
        cls.expect("not drawn", "applicant", lottery, 0, result__verdict="not-drawn-yet", result__test_draw=True)
        cls.expect("removed", "applicant", lottery, 1, result__verdict="removed", result__number=2)

    @classmethod
    def allot_flats(cls, uncertified: list[str], concurrent: list[str]) -> None:
        """Two rounds, a voided attempt, an order of choice, and all that can happen to a winner."""
        tiers = [{"name": "first", "quota": 1, "then": "all"}, {"name": "all", "quota": 5, "waiting_list": 2}]
        flats = [f"1-{number}" for number in range(101, 109)]
        lottery = cls.open("Flats", [0] * 3 + [1] * 7, tier=tiers, order_of_choice=True, units=flats)
        cls.contribute(lottery)
        cls.void(lottery)
        cls.contribute(lottery)
        cls.certify(lottery, 2)
        drawn = [cls.ledger.applicant(lottery, serial)["result"] for serial in range(10)]
        winners = sorted((row["choice_rank"], serial) for serial, row in enumerate(drawn) if row["verdict"] == "won")
        corrected, late, heard, renounced, struck, vacated = (serial for _, serial in winners)
        others = sorted((row["rank"], serial) for serial, row in enumerate(drawn) if row["verdict"] != "won")
        promoted, waiting, lost, _ = (serial for _, serial in others)
        of = {"lottery_id": lottery, "attempt": 2}

        def choose(serial: int, result: str, unit: str = "") -> str:
            chosen = {"choices": [{"serial": serial, "result": result, "unit": unit}], "document_hash": cls.document()}
            return cls.record_in_time("unit-choices", NOTARY, ["registrar"], **of, **chosen)

        choose(corrected, "chosen", "1-101")
        choose(corrected, "chosen", "1-102")
        absence = next(cls.ledger.entries(cls.ledger.status(choose(late, "absent")).leaf_index))
        choose(heard, "chosen", "1-103")
        choose(late, "chosen", "1-104")
        choose(renounced, "renounced")
        hearing = cls.object_to(of, heard)
        choose(heard, "chosen", "1-105")
        cls.rule(of, hearing, "dismissed")
        cls.rule(of, cls.object_to(of, struck, vacated), "upheld")
        cls.command(f"lottery promote {lottery} --author-key @{NOTARY} --vacate {vacated}")

        whole = {
            "attempt": 2,
            "voided_attempts__each__attempt": [1],
            "seed_source": "closed",
            "could_choose__each__name": [*CONTRIBUTORS.values(), REGISTRAR],
        }
        # The state alone does not show the organiser's other lotteries, and must not say that there are none.
        cls.expect("closed, second attempt", "lottery", lottery, **whole, other_lotteries__count=None)
        # Before edition 6, a proof lacks the lotteries that only ran meanwhile, or were voided. An overview asks a node for them.
        whole["other_lotteries__lotteries__each__lottery_id"] = uncertified
        beside = {"other_lotteries__concurrent__each__lottery_id": concurrent}
        cls.expect("overview with other draws", "overview", lottery, **whole, **beside)

        def expect(name: str, serial: int, verdict: str, **result: Any) -> None:
            result = {"verdict": verdict, "attempt": 2, "number": serial + 1, **result}
            cls.expect(name, "applicant", lottery, serial, **whole, **{f"result__{key}": result[key] for key in result})

        replaced = {"replacements__each__from": ["1-101"], "replacements__each__after_hearing": [False]}
        expect("flat corrected", corrected, "won", position=1, unit="1-102", first_unit="1-101", **replaced)
        absent = {"absence__at_ms": absence["timestamp_ms"], "absence__leaf_index": absence["leaf_index"]}
        expect("absent, chose later", late, "won", position=2, unit="1-104", chose_as=3, **absent)
        replaced = {"replacements__each__from": ["1-103"], "replacements__each__after_hearing": [True]}
        expect("flat replaced after a hearing", heard, "won", position=3, unit="1-105", absence=None, **replaced)
        expect("renounced", renounced, "renounced", unit=None)
        expect("struck", struck, "struck")
        expect("vacated", vacated, "vacated")
        expect("promoted", promoted, "promoted", round=2)
        expect("waiting", waiting, "waiting", place_on_waiting_list=1)
        expect("not won", lost, "not-won", round=2, tier_name="all")
        (first,) = (serial for serial in range(3) if len(cls.ledger.applicant(lottery, serial)["tiers"]) == 1)
        cls.expect(
            "first round", "applicant", lottery, first, result__attempt=2, result__round=1, result__tier_name="first"
        )

    # --- Entries -------------------------------------------------------------

    @classmethod
    def list_entries(cls) -> None:
        """One entry of each kind. A restricted body is shown to nobody."""
        last = {entry["envelope"]["kind"]: entry for entry in cls.ledger.entries()}
        for kind, entry in last.items():
            body = cls.written.get(entry["entry_id"], {}) if entry["envelope"]["visibility"] == "public" else None
            said = {"body": None} if body is None else {f"body__{name}": value for name, value in body.items()}
            cls.expect(kind, "entry", entry["entry_id"], entry_kind=kind, leaf_index=entry["leaf_index"], **said)


class RegisterSituations(LedgerTest):
    """Records a register. It needs the newest edition, in which the lotteries above would have other facts."""

    table: list[Situation]

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.ledger = cls.connect(cls.nodes[:1])
        python, key = Python(cls), cairn.Key.create(cls.key("office"))
        office = {"public_key": key.public_key, "name": "Licence Office", "role": "authority"}
        python.record("author-register", office, MEMBERS, author=NOTARY)
        for value in ("valid", "withdrawn"):
            cls.ledger.put("licence-17", value, key, public=True)
        cls.ledger.put("licence-18", "valid", key, public=True)
        cls.ledger.delete("licence-18", key, reason="expired")
        python.record("author-revoke", {"author": key.public_key}, MEMBERS, author=NOTARY)
        replaced = next(entry for entry in cls.ledger.entries() if entry["entry_kind"] == "transaction")
        receipt = {
            "entry_kind": "transaction",
            "transaction.standing": "may-be-replaced",
            "writes.*.version": [1],
            "writes.*.is_public": [True],
        }
        revoked = {"author_revoked": True, "version": 2, "text": "withdrawn", "position": 0, "approver": None}
        deleted = {"state": "deleted", "version": 2, "value": None, "text": None, "reason": "expired"}
        past = {"kind": "kv-past", "periods.*.version": [0, 1, 2], "periods.*.state": ["absent", "present", "present"]}
        cls.table = [
            Situation("receipt of a replaced value", "entry", (replaced["entry_id"],), receipt),
            Situation("value of a revoked author", "get", (key.public_key, "licence-17"), revoked),
            Situation("deleted name", "get", (key.public_key, "licence-18"), deleted),
            Situation("first version", "past", (key.public_key, "licence-17", 1), past),
        ]
