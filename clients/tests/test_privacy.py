"""Fills a ledger through every front end with its defaults, and checks that a stranger learns nothing personal.

The secrets are all bytes in restricted bodies, as an operator reads them, except in the fields of which signers are
told that they become public, and identities and salts in files. test_parties.py is about others than strangers.
"""

from __future__ import annotations

import base64
import contextlib
import csv
import functools
import json
import os
import re
import time
import unittest
from pathlib import Path
from unittest import mock
from urllib.request import ProxyHandler, build_opener

import cairn
import debian
from front_ends import AUTHOR, Command, Desk, JavaScript, Python
from protos import KINDS, MESSAGES, Kind
from proxies import ReverseProxy
from stranger import GUESSED_NAMES, Seen, Stranger, find, values_of
from support import ROOT, LedgerTest, attempts

#: A transaction cannot be made from fields. Its body is public, and its values are beside the body.
FROM_FIELDS = {name: kind for name, kind in KINDS.items() if name != "transaction"}
RESTRICTED = [kind for kind in FROM_FIELDS.values() if kind.restricted]
#: What every order of the command has.
ORDER = f"code order --key @{AUTHOR} --region lakeside --basis law --status yellow --lapses-days 7 --on-lapse green"
ORDER_TEXTS = ["--reason", "close contact", "--contact", "12345", "--operator", "7", "--rule-version", "1"]
#: The other fields without which a client does not sign a body.
REQUIRED = {
    "status-order": {"status": "red", "mode": "all-or-nothing", "count": 1},
    "status-chunk": {"expected_sequences": [1]},
    "decision": {"granted": True},
}


def new_value() -> str:
    return os.urandom(32).hex()


def new_identity(number: int) -> str:
    """A valid number of a resident's ID card."""
    digits = f"{110101 + number}19{50 + os.urandom(1)[0] % 50}0307{100 + os.urandom(1)[0]}"
    return digits + "10X98765432"[sum(int(digit) * 2 ** (17 - at) for at, digit in enumerate(digits)) % 11]


def in_days(days: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + days * 86_400))


def made_up(kind: Kind) -> dict:
    """A body with a new value in each field of bytes or text. Its format is valid, but its rule rejects it."""
    fields = [field for field in MESSAGES[kind.body] if field.type in ("bytes", "string")]
    body = {field.name: [new_value()] if field.repeated else new_value() for field in fields}
    return {**body, **REQUIRED.get(kind.name, {})}


def signable(kind: Kind) -> dict:
    """Any body that a client signs. That is the empty one, unless clients check the kind's format."""
    if kind.name == "lottery-open":
        return {"notice_ms": 0}
    return made_up(kind) if kind.restricted or kind.name in ("evidence", "decision", "roster-chunk") else {}


class Scene(LedgerTest):
    """A ledger with a rule for check-ins and appeals, and ways to fill and to search it."""

    @classmethod
    def setUpClass(cls) -> None:
        # Without a built page, nodes serve its sources, and the same list of nodes beside them.
        cls.page = ROOT / ("web/dist" if (ROOT / "web/dist/index.html").exists() else "web/page")
        settings = {"CAIRN_WEB": str(cls.page), "CAIRN_TESTNET_LOG": "info,cairn_node=debug,cairn_consensus=debug"}
        with mock.patch.dict(os.environ, settings):
            super().setUpClass()
        node = int((cls.data / "local/nodes/1/pid").read_text())
        assert b"\0CAIRN_LOG=" in b"\0" + Path(f"/proc/{node}/environ").read_bytes(), "the nodes log too little"
        cls.ledger = cls.connect(cls.nodes[:1])
        cls.socket = next(cls.data.glob("local/nodes/1/**/admin.sock"))
        cls.python, cls.command = Python(cls), Command(cls)
        #: What each secret is.
        cls.secrets = {}
        rule = {
            "region": "lakeside",
            "check_ins": 1,
            "release_from": ["yellow"],
            "release_to": "green",
            "stations": sorted(cls.python.key(name).public_key for name in (AUTHOR, "station")),
            "check_in_delay_ms": 86_400_000,
            "appeals_role": "notary",
        }
        cls.python.record("region-rule", rule, ["author-2"], author="author-1")

    @classmethod
    def file(cls, text: str, ending: str = "txt") -> Path:
        path = cls.data / f"{os.urandom(4).hex()}.{ending}"
        path.write_text(text)
        return path

    @classmethod
    def people(cls) -> Path:
        identities = [new_identity(number) for number in range(3)]
        cls.secrets.update(dict.fromkeys(map(str.encode, identities), "identity"))
        return cls.file("\n".join(["id_card", *identities, ""]), "csv")

    @classmethod
    def note_file(cls, text: str) -> list[dict]:
        """Notes the salts and keys in a list that an office keeps, and returns its lines."""
        lines = list(csv.DictReader(line for line in text.lstrip("\ufeff").splitlines() if not line.startswith("#")))
        for name, value in values_of(lines):
            if re.search("salt|secret", name) and value:
                cls.secrets[bytes.fromhex(value)] = name
        return lines

    @classmethod
    def public_fields(cls, kind: Kind) -> set[str]:
        """What the signer of a restricted body is told."""
        return set(cls.python.sign({kind.name: signable(kind)}, public=False)[0].fields["public_fields"])

    @classmethod
    def note_body(cls, kind: Kind, body: dict) -> None:
        public = cls.public_fields(kind)
        for name, value in values_of({name: body[name] for name in body.keys() - public}):
            # Padding is no secret.
            for digits in set(re.findall("[0-9a-f]{64}", str(value))) - {"0" * 64}:
                # A text is stored with its digits.
                is_text = any((field.name, field.type) == (name, "string") for field in MESSAGES[kind.body])
                cls.secrets[digits.encode() if is_text else bytes.fromhex(digits)] = f"{kind.name}.{name}"

    @classmethod
    def note_writes(cls, writes: list[dict]) -> None:
        for write in writes:
            if not write["is_public"]:
                cls.secrets[bytes.fromhex(write["value"])] = "transaction.value"
                if write["name"] not in GUESSED_NAMES:
                    cls.secrets[write["name"].encode()] = "transaction.name"

    @classmethod
    def order_fields(cls, code: str) -> dict:
        """An order for one code. The command computes the root of its changes."""
        draft, codes = cls.data / f"{code}.draft", cls.file(f"code\n{code}\n", "csv")
        cls.command(ORDER, *ORDER_TEXTS, "--from", codes, "--draft", draft, "--receipt", f"{code}.json", codes=(11,))
        body = {name: value for name, value in cairn.Entry.load(draft).fields["body"].items() if value}
        return {**body, "lapses_at_ms": in_days(7), "evidence_commitment": cls.file(new_value())}

    @classmethod
    def record_codes(cls, front_end) -> dict[str, str]:
        """Issues a code, orders its status, appeals and checks in. Returns the code and the entries by their kinds."""
        code, done = new_value(), {}
        issue = {"region": "lakeside", "codes": code, "holders": new_value(), "valid_until_ms": in_days(30)}
        done["code-issue"] = front_end.record("code-issue", issue)
        order = done["status-order"] = front_end.record("status-order", cls.order_fields(code), ["health"])
        chunk = {"order_id": order, "codes": code, "expected_sequences": [1], "blind": new_value()}
        done["status-chunk"] = front_end.record("status-chunk", chunk)
        appeal = {"order_id": order, "code": code, "statement_commitment": cls.file(new_value())}
        done["appeal"] = front_end.record("appeal", appeal)
        check_in = {"region": "lakeside", "codes": code, "observed_at_ms": in_days(-0.01)}
        done["check-in"] = front_end.record("check-in", check_in)
        return {"code": code, **done}

    @classmethod
    def search(cls) -> tuple[Stranger, dict[bytes, list[str]]]:
        """Fetches all that a stranger can, and the logs. Returns where each secret was found."""
        cls.recorded = list(cairn.connect([f"unix:{cls.socket}"], cls.chain_id).entries())
        for entry in cls.recorded:
            kind = KINDS[entry["envelope"]["kind"]]
            if kind.name == "transaction":
                cls.note_writes(entry["writes"])
            elif entry.get("body") and (kind.restricted or entry["envelope"]["visibility"] == "restricted"):
                cls.note_body(kind, entry["body"])
        codes = [secret for secret, what in cls.secrets.items() if re.search(r"\.codes?$", what)]
        stranger = Stranger(cls.nodes[0], codes)
        for path in ["", "nodes.json", "healthz", "readyz"]:
            assert stranger.http("GET", f"/{path}")[0] == 200, path
        for file in cls.page.iterdir():
            stranger.http("GET", f"/{file.name}")
        stranger.fetch_everything()
        seen = stranger.seen
        for number, node in enumerate(json.loads((cls.data / "local/cluster.json").read_text())["nodes"], 1):
            with build_opener(ProxyHandler({})).open(f"http://{node['metrics']}/metrics") as metrics:
                seen.append(Seen(f"metrics of node {number}", metrics.read()))
            seen.append(Seen(f"log of node {number}", (cls.data / f"local/nodes/{number}/node.log").read_bytes()))
        found = {}
        for secret, one in find(cls.secrets, seen):
            # A code's state has the commitment to its holder, which a gate compares with an ID card.
            if not (cls.secrets[secret] == "code-issue.holders" and any(code in one.asked for code in codes)):
                found.setdefault(secret, []).append(one.where)
        return stranger, found

    def assert_nothing(self, found: dict[bytes, list[str]]) -> None:
        leaks = [f"{self.secrets[secret]}: {len(places)} times, as in {places[0]}" for secret, places in found.items()]
        if leaks:
            self.fail("\n".join(["a stranger finds:", *sorted(leaks)]))


class NewestEdition(Scene):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.javascript, cls.desk = JavaScript(cls), Desk(cls)
        for front_end in (cls.python, cls.javascript, cls.command, cls.desk):
            done = cls.record_codes(front_end)
        decision = {"appeal_id": done["appeal"], "reasons_commitment": new_value()}
        cls.restrict_public_kinds(decision)
        cls.use_the_commands_for_codes()
        cls.use_the_desks_page_for_codes()
        cls.put_restricted_values()
        cls.draw_and_redeem()
        cls.submit_what_is_rejected()
        cls.published = {}
        for front_end in (cls.python, cls.javascript, cls.command, cls.desk):
            issue = {"region": "lakeside", "codes": new_value(), "valid_until_ms": in_days(30)}
            cls.published[front_end.record("code-issue", issue, public=True)] = bytes.fromhex(issue["codes"])
        cls.stranger, cls.found = cls.search()

    @classmethod
    def restrict_public_kinds(cls, decision: dict) -> None:
        record = functools.partial(cls.python.record, public=False, author="author-1")
        documents = [record("evidence", {name: new_value() for name in ("hash", "title", "custodian")}) for _ in "12"]
        erasure = record("body-erasure", {"entry_ids": documents[0], "legal_basis": new_value()}, ["author-2"])
        cls.restricted = {*documents, erasure, record("decision", decision)}

    @classmethod
    def put_restricted_values(cls) -> None:
        """Under a name that the stranger guesses, and under one that is secret."""
        for name in (*GUESSED_NAMES, new_value()):
            cls.ledger.put(name, os.urandom(32), cls.python.key("author-1"), public=False)
            cls.command(f"kv put {name} --restricted --key @author-1 --file", cls.file(new_value()))
        # Beside a public value, and in a transaction that is rejected.
        key = cls.python.key("author-1")
        mixed = [cairn.Write("open", "valid", 0, public=True), cairn.Write(new_value(), os.urandom(32), 0, public=False)]
        loser = cls.ledger.draft_transaction([mixed[0], cairn.Write(new_value(), os.urandom(32))], key, public=False)
        winner = cls.ledger.draft_transaction(mixed, key)
        cls.ledger.submit(winner)
        with contextlib.suppress(cairn.Refused):
            cls.ledger.submit(loser)
        assert cls.ledger.status(loser.entry_id).state == "rejected"
        cls.note_writes(loser.fields["writes"])
        for fields in (winner.fields, loser.fields):
            for value in fields["values"]:
                if value["salt"]:
                    cls.secrets[bytes.fromhex(value["salt"])] = "transaction.salt"
        # Programs can still record the earlier kind. A draft that is not submitted gives the name's hash.
        (write,) = cls.ledger.draft_transaction([cairn.Write(new_value(), "x")], key, public=True).fields["writes"]
        body = {"name_hash": write["name_hash"], "name": write["name"], "version": 1, "value": new_value(), "salt": new_value()}
        cls.ledger.record("named-value", body, key)

    @classmethod
    def use_the_commands_for_codes(cls) -> None:
        command = cls.command
        issue = f"code issue --key @{AUTHOR} --region lakeside --valid-days 30 --out codes.csv --second-codes"
        command(f"{issue} --holders", cls.people())
        code = cls.note_file((command.folder / "codes.csv").read_text())[0]["code"]
        order = command(f"{ORDER} --approver-key @health --from codes.csv", *ORDER_TEXTS)["order_id"]
        command(f"code appeal --key @station --order {order} --code {code} --statement", cls.file(new_value()))
        command(f"code check-in --key @station --region lakeside {code}")
        journal = "--journal day.journal --key @station"
        command(f"intake begin {journal} --region lakeside")
        command(f"intake register {journal} --valid-days 30")
        command(f"intake test {journal} {code}")
        command(f"intake sync {journal} --authority-key @{AUTHOR}")

    @classmethod
    def use_the_desks_page_for_codes(cls) -> None:
        desk = cls.desk
        desk.post("/codes", "/codes/issue", {"people": cls.people(), "days": 30})
        code = cls.note_file(desk.get(desk.wait_for("/codes", r"/codes/file/\w+")))[0]["code"]
        texts = {"reason": "close contact", "basis": "law", "contact": "12345", "operator": "7", "version": "1"}
        codes = cls.file(f"code\n{code}\n", "csv")
        desk.post("/codes", "/codes/order", {"codes": codes, "status": 2, "lapses": 7, **texts})
        draft = desk.download(desk.wait_for("/codes", r"/draft/\w+"))
        cairn.Entry.load(draft).approve(desk.key("health"), cls.chain_id).save(draft)
        desk.post("/", "/", {"files": draft})
        desk.post("/codes", "/codes/continue", {})
        for _ in attempts("the desk's order"):
            if cls.ledger.code(code).value["status"] == "yellow":
                break

    @classmethod
    def draw_and_redeem(cls) -> None:
        command = cls.command
        genesis = command("genesis show", cls.data / "local/genesis.bin")
        contributors = [member for member in genesis["members"] if member["raft_id"] > 2]
        (number,) = [member["raft_id"] for member in contributors if member["role"] == "institute"]
        rules = {
            "title": "Vouchers",
            "notary": command.key("author-1").public_key,
            "registrar": command.key("registrar").public_key,
            "institute": command.key(f"author-{number}").public_key,
            "rows_per_batch": 10,
            "max_rows": 100,
            "max_attempts": 1,
            "notice_ms": 0,
            "contribution_window_ms": 3_600_000,
            "redemption_window_ms": 3_600_000,
            "identity_rule": "resident-id",
            "registrar_tag_key_commitment": command("key show @registrar-tag")["commitment"],
            "notary_tag_key_commitment": command("key show @notary-tag")["commitment"],
            "seed_profile": "closed",
            "tiers": [{"name": "all", "quota": 3}],
            "contributors": [{name: member[name] for name in ("institution", "seed_key")} for member in contributors],
        }
        lottery = cls.python.record("lottery-open", rules, ["author-1"], author="organiser")
        keys = "--registrar-key @registrar --registrar-tag-key @registrar-tag --notary-tag-key @notary-tag"
        files = "--with-holder-keys --receipts receipts.csv --identity-column id_card --csv"
        command(f"lottery register {lottery} {keys} {files}", cls.people())
        cls.note_file((command.folder / "receipts.csv").read_text())
        command(f"lottery freeze {lottery} --registrar-key @registrar --notary-key @author-1")
        for member in contributors:
            command(f"lottery contribute {lottery} --seed-key @seed-{member['raft_id']} --author-key @author-{number}")
        command(f"lottery publish {lottery} --institute-key @author-{number}")
        command(f"lottery certify {lottery} --notary-key @author-1 --document", cls.file(new_value()))
        cls.lottery = lottery
        cls.redeem(0)

    @classmethod
    def redeem(cls, serial: int, *flags: str) -> str:
        command = cls.command
        command(f"lottery receipt {cls.lottery} --receipts receipts.csv --serial {serial} --out {serial}.json")
        shown = command(f"lottery present {serial}.json --shop {command.key('shop').public_key}")
        return command(f"lottery redeem {cls.lottery} --shop-key @shop --code", shown["code"], *flags)["entry_id"]

    @classmethod
    def submit_what_is_rejected(cls) -> None:
        """Blocks keep rejected entries, and nodes explain their rejection."""
        entries = []
        for package in (cls.python, cls.javascript):
            entries += package.sign({kind.name: made_up(kind) for kind in RESTRICTED})
        # The explanation of this one names its code.
        code = new_value()
        cls.python.record("code-issue", {"region": "lakeside", "codes": code, "valid_until_ms": in_days(30)})
        orders = [cls.python.record("status-order", cls.order_fields(code), ["health"]) for _ in range(2)]
        chunks = [
            {"order_id": order, "codes": code, "expected_sequences": [1], "blind": new_value()} for order in orders
        ]
        cls.python.record("status-chunk", chunks[0])
        cls.explanations = []
        for entry in entries + cls.python.sign({"status-chunk": chunks[1]}):
            cls.note_body(KINDS[entry.fields["envelope"]["kind"]], entry.fields["body"])
            try:
                cls.ledger.submit(entry)
            except cairn.Refused as refused:
                cls.explanations.append(str(refused))

    def test_a_stranger_finds_nothing_personal(self) -> None:
        published = self.published.values()
        self.assert_nothing({secret: places for secret, places in self.found.items() if secret not in published})

    def test_proxies_log_neither_codes_nor_clients_also_while_the_node_is_down(self) -> None:
        code, client = new_value(), "127.0.0.77"
        for name, status_if_down in [("nginx", 502), ("haproxy", 503)]:
            for node, status in [(self.nodes[0], 200), (f"127.0.0.1:{debian.free_port()}", status_if_down)]:
                proxy = ReverseProxy(self, name, node)
                for _ in attempts(f"status {status} from {name}"):
                    if proxy.request("GET", f"/api/v1/codes/{code}", client=client).status == status:
                        break
                # A request is logged after its answer, so before the next one is answered.
                proxy.request("GET", "/healthz")
                found = find([bytes.fromhex(code), client.encode()], [Seen(name, proxy.logs())])
                self.assertEqual([where for _, where in found], [])

    def test_a_stranger_finds_what_was_published_on_purpose(self) -> None:
        for entry, code in self.published.items():
            for place in (f"GET /api/v1/entries/{entry}", "GET /api/v1/blocks/", "gRPC GetEntry", "gRPC StreamBlocks"):
                self.assertTrue(any(found.startswith(place) for found in self.found.get(code, [])), place)

    def test_a_stranger_reads_what_signers_are_told_for_every_kind(self) -> None:
        compared = set()
        for entry in self.recorded:
            if entry["envelope"]["visibility"] == "restricted" and entry.get("body") and entry["entry_kind"] in FROM_FIELDS:
                kind = KINDS[entry["envelope"]["kind"]]
                compared.add(kind.name)
                # That the other fields stay hidden is the result of test_a_stranger_finds_nothing_personal.
                told = {name: entry["body"][name] for name in self.public_fields(kind)}
                for name, value in values_of(told):
                    if isinstance(value, str) and value:
                        # A path is in proofs only, as bytes.
                        wanted = bytes.fromhex(value) if name == "path" else value.encode()
                        self.assertTrue(any(wanted in one.content for one in self.stranger.seen), (kind, name))
        for kind in (kind for kind in FROM_FIELDS.values() if kind.name not in compared):
            if self.public_fields(kind) != {field.name for field in MESSAGES[kind.body]}:
                with self.assertRaisesRegex(cairn.Refused, "MUST_BE_PUBLIC", msg=f"record a restricted {kind.name}"):
                    self.ledger.submit(self.python.sign({kind.name: signable(kind)}, public=False)[0])

    def test_command_packages_and_desk_tell_signers_the_same(self) -> None:
        draft = self.command.folder / "told.draft"
        for kind in FROM_FIELDS.values():
            self.python.sign({kind.name: signable(kind)}, public=False)[0].save(draft)
            told = self.command("entry show", draft)["public_fields"]
            self.assertEqual(set(told), self.public_fields(kind), kind)
        self.assertRegex(self.desk.get("/entry/status-order"), "任何人都能看到这条记录的全部内容|anybody can read all fields")

    def test_every_public_method_has_answered(self) -> None:
        # These answer only requests that a registered author has signed.
        signed = {(protocol, name) for protocol in ("gRPC", "HTTP") for name in ("SendMessage", "ListMessages", "GetMessage")}
        signed.add(("HTTP", "BatchGetOwnBodies"))
        self.assertEqual(self.stranger.unanswered(), signed, "give the stranger what these methods need")
        self.assertLessEqual({"GetHistory", "BatchGetOwnBodies"}, self.stranger.denied)
        of_people = {"code", "order", "appeal", "appeal of", "order counter", "mandate", "lottery", "place", "kv"}
        self.assertEqual(of_people - self.stranger.filled, set())

    def test_the_ledger_has_every_restricted_kind_and_rejections(self) -> None:
        missing = {kind.name for kind in RESTRICTED} - {entry["envelope"]["kind"] for entry in self.recorded}
        self.assertEqual(missing, set(), "record one in setUpClass, so that what its rule writes is searched")
        self.assertEqual(len(self.explanations), 2 * len(RESTRICTED) + 1)
        self.assertRegex(self.explanations[-1], "CODE_STALE_SEQUENCE.*code [0-9a-f]{64}")
        self.assertGreater(len(self.stranger.entries), len(self.recorded))
        expected = {"identity", "salt", "status-chunk.blind", "code-issue.holders", "redemption.identity_hash"}
        expected |= {"named-value.name", "named-value.value", "named-value.salt"}
        expected |= {"transaction.name", "transaction.value", "transaction.salt"}
        self.assertEqual(expected - set(self.secrets.values()), set())

    def test_every_recorded_body_has_the_visibility_of_its_kind(self) -> None:
        for entry in self.recorded:
            envelope = entry["envelope"]
            chosen = entry["entry_id"] in {*self.published, *self.restricted}
            restricted = KINDS[envelope["kind"]].restricted != chosen
            self.assertEqual(envelope["visibility"], "restricted" if restricted else "public", entry)

    def test_packages_sign_every_kind_with_its_default_or_as_chosen(self) -> None:
        bodies = {name: signable(kind) for name, kind in FROM_FIELDS.items()}
        for package in (self.python, self.javascript):
            for public in (None, True, False):
                signed = [entry.fields["envelope"] for entry in package.sign(bodies, public)]
                self.assertEqual(
                    {envelope["kind"]: envelope["visibility"] == "public" for envelope in signed},
                    {kind.name: not kind.restricted if public is None else public for kind in FROM_FIELDS.values()},
                )
            with self.assertRaisesRegex((AssertionError, TypeError), "true or false|[bB]ool"):
                package.sign(bodies, "false")

    def test_the_command_restricts_a_public_kind_if_asked(self) -> None:
        entry = self.command.record("evidence", {"hash": new_value()}, public=False)
        self.assertEqual(self.ledger.receipt(entry)["envelope"]["visibility"], "restricted")

    def test_the_command_publishes_a_redemption_if_asked(self) -> None:
        self.assertIn("holder_key", self.ledger.receipt(self.redeem(1, "--public"))["body"])


class Edition4(Scene):
    up_flags = ("--rules", "4")

    def add_block(self) -> int:
        return self.ledger.status(self.python.record("evidence", {"hash": new_value()})).height

    def test_the_map_shows_codes_until_the_ledger_switches(self) -> None:
        done = self.record_codes(self.python)
        places = self.search()[1][bytes.fromhex(done["code"])]
        for path in (f"order/{done['status-order']}", f"appeal/{done['appeal']}"):
            self.assertIn(f"GET /api/v1/map/{path}", places)

        height = self.add_block() + 10
        members = ["author-2", "author-3", "author-4"]
        self.python.record("rules-change", {"rules_version": 5, "from_height": height}, members, author="author-1")
        while self.add_block() < height:
            pass
        stranger, found = self.search()
        self.assert_nothing(found)
        self.assertLessEqual({"order", "appeal"}, stranger.filled)


class Finding(unittest.TestCase):
    def test_a_secret_is_found_in_every_spelling_unless_it_was_asked(self) -> None:
        secret = bytes(range(224, 256))
        spellings = [secret, secret.hex().encode(), secret.hex().upper().encode()]
        for before in range(60):
            for inner in (secret, secret.hex().encode()):
                lines = base64.encodebytes(b"\xff" * before + inner + b"\xff")
                spellings += [
                    lines,
                    json.dumps(lines.decode()).encode(),
                    base64.urlsafe_b64encode(bytes(before) + inner),
                ]
        for content in spellings:
            self.assertTrue(list(find([secret], [Seen("", content)])), content)
            self.assertFalse(list(find([secret], [Seen("", content, asked=secret)])), content)
            self.assertFalse(list(find([secret[::-1]], [Seen("", content)])), content)


if __name__ == "__main__":
    unittest.main()
