"""Asks every front end the questions that it offers, and compares its answers with one table of facts.

The ledgers and their tables are in situations.py. A front end that asks nodes is given the one that is behind first.
"""

from __future__ import annotations

import contextlib
import html
import json
import re
import sys
import unittest
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import cairn
from front_ends import Command, Desk, JavaScript
from protos import KINDS
from situations import NOTHING, Facts, RegisterSituations, Situation, Situations
from support import ROOT, get, in_ms, request

#: The schemas of the results that all other front ends share.
RESULTS = json.loads((ROOT / "ledger/json/results.schema.json").read_text())["$defs"]
#: The value of a fact that a front end does not state.
MISSING = "(missing)"
#: Facts that are in no row of the table, and on which all front ends that state them must agree.
AGREED = (
    "result.rank",
    "result.prize",
    "result.renunciation.leaf_index",
    "body",
    "signers.*.public_key",
    "effective_until_ms",
)
#: The first needs a ledger whose nodes were all lost, and test_verdicts.py verifies its receipt. The others need later
#: editions. `RegisterSituations` has a transaction.
NOT_RECORDED = {"membership-restart", "named-value", "transaction"}
#: The keys that a command may add to the facts of a proof, as docs/reference/clients.md lists them.
ADDED = {
    "proof verify": {"signers.*.name"},
    "entry get": {"signers.*.name", "height", "timestamp_ms", "erased_by_leaf", "author_id"},
    "code status": set(),
    "evidence show": {"recorded_by_ms", "author_name", "title"},
    "lottery show": {
        *("lottery_id", "what_comes_next", "beacon", "contributors", "notices"),
        *("contributions_open_ms", "objections_until_ms"),
    },
    "lottery check": {"node", "beacon", "notices", "registered_in", "tickets"},
}
#: `cairn lottery show` asks further questions, so these may have more elements than in the lottery's proof.
QUERIED = {"could_know", "could_choose", "other_lotteries"}
Rows = Sequence[Situation]


def at(value: Any, path: str) -> Any:
    """The value at a path in JSON."""
    name, _, rest = path.partition(".")
    if not path or value == MISSING:
        return value
    if name == "*":
        return [at(element, rest) for element in value]
    return at(value.get(name, MISSING) if isinstance(value, dict) else MISSING, rest)


def shape(value: Any, skipped: Collection[str] = (), prefix: str = "") -> set[str]:
    """The paths of all keys in JSON, without the `skipped` paths and what is below them."""
    if isinstance(value, list):
        return {path for element in value for path in shape(element, skipped, f"{prefix}*.")}
    if not isinstance(value, dict):
        return set()
    fields = {prefix + key: field for key, field in value.items() if prefix + key not in skipped}
    return set(fields).union(*(shape(field, skipped, f"{path}.") for path, field in fields.items()))


def caveats(answer: Facts) -> list[str]:
    """What an answer does not show, in its order. Whose row it is depends on whether the asker has the applicant's receipt."""
    return [key for key in at(answer, "not_shown.*.key") if key != "row-owner"]


def prove(ledger: cairn.Ledger, row: Situation) -> cairn.Proof:
    if row.question == "get":
        return ledger.get(*row.about, allow_revoked=True)
    if row.question == "past":
        return ledger.get(*row.about[:2], version=row.about[2], allow_revoked=True)
    proof: cairn.Proof = getattr(ledger, "receipt" if row.question == "entry" else row.question)(*row.about)
    return proof


def javascript_question(row: Situation) -> list[object]:
    if row.question == "past":
        return ["online", "get", [*row.about[:2], {"version": row.about[2], "allowRevoked": True}]]
    return ["online", row.question, row.about]


def marked(page: str) -> dict[str, list[str]]:
    """The facts that a page of the desk marks."""
    found: dict[str, list[str]] = {}
    for key, value in re.findall(r'data-fact="(\w+)" data-value="([^"]*)"', page):
        found.setdefault(key, []).append(html.unescape(value))
    return found


class Comparisons:
    """What the tests of both ledgers share."""

    maxDiff = None

    @classmethod
    def save_proofs(cls) -> None:
        cls.proven = [row for row in cls.table if row.question != "overview"]
        proofs = {row.name: prove(cls.ledger, row) for row in cls.proven}
        cls.reference = {name: proof.facts for name, proof in proofs.items()}
        cls.files = {name: cls.data / f"{number}.proof" for number, name in enumerate(proofs)}
        for name, proof in proofs.items():
            proof.save(cls.files[name])

    def rows(self, *questions: str) -> Rows:
        return [row for row in self.table if row.question in questions]

    def compare(self, rows: Rows, answers: Sequence[Facts], stated: str = "") -> None:
        """`stated` is a pattern for the paths that the front end has to state; by default, all."""
        self.assertEqual(len(answers), len(rows))
        self.assertTrue(rows)
        wrong = []
        for row, answer in zip(rows, answers):
            self.assertNotIn("error", answer, row.name)
            expected = {path: row.facts[path] for path in filter(re.compile(stated).match, row.facts)}
            self.assertTrue(expected, row.name)
            reference = self.reference.get(row.name, answer)
            expected = {**{path: at(reference, path) for path in AGREED if at(answer, path) != MISSING}, **expected}
            for path, value in expected.items():
                if at(answer, path) != value:
                    wrong.append(f"{row.name}: {path} is {at(answer, path)!r}, not {value!r}")
            if "not_shown" in answer and caveats(answer) != caveats(reference):
                wrong.append(f"{row.name}: the caveats are {caveats(answer)}, not {caveats(reference)}")
        if wrong:
            self.fail("\n".join(["", *wrong]))

    def compare_each(self, rows: Rows, ask: Callable[[Situation], Facts], stated: str = "") -> None:
        with ThreadPoolExecutor(4) as pool:
            self.compare(rows, list(pool.map(ask, rows)), stated)

    def ask_javascript(self, questions: Sequence[Sequence[object]], front_end: JavaScript | None = None) -> Any:
        script = Path(__file__).with_name("answers.mjs")
        return json.loads((front_end or self.javascript).run("node", script, given=json.dumps(questions)))

    def ask_http(self, path: str) -> Any:
        answer, content = get(self.nodes[0], f"/api/v1/{path}")
        self.assertEqual(answer.status, 200, content)
        return json.loads(content)

    def ask_verifier(self, row: Situation) -> Any:
        line = [ROOT / "verifiers/python/cairn_verify.py", self.files[row.name], "--chain-id", self.chain_id, "--json"]
        answer = json.loads(self.asked_command.run(sys.executable, *line, "--allow-revoked"))
        # The verifier is written by hand, so nothing else keeps its keys in step with the results.
        proofs = (result["properties"] for name, result in RESULTS.items() if name.startswith("Proven"))
        (keys,) = (keys for keys in proofs if keys["kind"]["enum"] == [answer["kind"]])
        self.assertEqual(answer.keys() - keys.keys(), set(), row.name)
        return answer

    def test_python(self) -> None:
        self.compare_each(self.proven, lambda row: prove(cairn.connect(self.named, self.chain_id), row).facts)
        self.compare_each(self.proven, lambda row: cairn.verify(self.files[row.name], self.chain_id).facts)

    def test_javascript(self) -> None:
        online = [javascript_question(row) for row in self.proven]
        files = [["file", str(self.files[row.name])] for row in self.proven]
        answers = self.ask_javascript(online + files)
        self.compare(self.proven * 2, answers)
        for row, answer in zip(self.proven * 2, answers):
            self.assertEqual(shape(answer), shape(self.reference[row.name]), row.name)


class Answers(Comparisons, Situations):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.named = [cls.behind, cls.nodes[0]]
        cls.asked_command, cls.javascript = Command(cls, cls.named), JavaScript(cls, cls.named)
        cls.save_proofs()

    def test_the_table_has_every_situation(self) -> None:
        def keys(file: str, after: str) -> set[str]:
            source = (ROOT / "ledger/src" / file).read_text().partition(after)[2]
            return set(re.findall(r'=> "([a-z-]+)"', source.partition("pub fn key")[2].partition("\n    }\n")[0]))

        def told(path: str) -> set[str]:
            return {row.facts[path] for row in self.table if row.facts.get(path)}

        self.assertEqual(told("entry_kind"), KINDS.keys() - NOT_RECORDED)
        self.assertEqual(told("result.verdict"), keys("apps/lottery/check.rs", "impl Verdict"))
        self.assertEqual(told("set_by"), keys("verify/facts/code.rs", "impl SetBy"))
        self.assertEqual(told("effective_status"), {"green", "yellow", "red", "expired", "never-issued"})

    def test_http(self) -> None:
        paths = {"code": "codes/{}", "lottery": "map/lottery/{}", "document": "map/evidence/{}"}
        paths["applicant"] = "lotteries/{}/applicants/{}"

        def entry(row: Situation) -> Facts:
            found = self.ask_http(f"entries/{row.about[0]}")["entry"]
            signed = found["entry"]
            return {
                "entry_kind": signed["envelope"]["kind"],
                "leaf_index": found["leaf_index"],
                "body": signed["body"] or None,
            }

        self.compare_each(self.rows(*paths), lambda row: self.ask_http(paths[row.question].format(*row.about)))
        self.compare_each(self.rows("entry"), entry)

    def test_command(self) -> None:
        command = self.asked_command
        self.compare_each(self.proven, lambda row: command("proof verify", self.files[row.name], codes=(0, 3)))
        self.compare_each(self.rows("entry"), lambda row: command("entry get", *row.about))
        issued = [row for row in self.rows("code") if row.about != (NOTHING,)]
        self.compare_each(issued, lambda row: command("code status", *row.about))
        self.compare_each(self.rows("overview"), lambda row: command("lottery show", *row.about))

        def check(row: Situation) -> Facts:
            lottery, serial = row.about
            return command(
                f"lottery check {lottery} --serial {serial} --receipts", self.command.folder / f"{lottery}.csv"
            )

        self.compare_each(self.rows("applicant"), check, "result")

    def test_the_command_and_http_have_the_shape_of_the_libraries(self) -> None:
        commands = {"code": "code status", "document": "evidence show", "entry": "entry get", "lottery": "lottery show"}
        paths = {"code": "codes/{}", "document": "map/evidence/{}", "lottery": "map/lottery/{}"}
        paths["applicant"] = "lotteries/{}/applicants/{}"
        compared = set()

        def compare(row: Situation, command: str, *arguments: object) -> None:
            printed = self.asked_command(command, *arguments, codes=(0, 3))
            # For an absent code or lottery, a command prints only an error.
            if printed or row.about != (NOTHING,):
                skipped = QUERIED if command == "lottery show" else set()
                expected = shape(self.reference[row.name], skipped)
                self.assertEqual(shape(printed, ADDED[command] | skipped), expected, f"{command}: {row.name}")
                compared.add(command)

        def compare_all(row: Situation) -> None:
            compare(row, "proof verify", self.files[row.name])
            if row.question == "applicant":
                lottery, serial = row.about
                receipts = self.command.folder / f"{lottery}.csv"
                compare(row, "lottery check", lottery, "--serial", serial, "--receipts", receipts)
            else:
                compare(row, commands[row.question], *row.about)
            if row.question in paths:
                # HTTP also has the fields of the gRPC response, and the ledger only in the proof file.
                response = self.ask_http(paths[row.question].format(*row.about))
                missing = shape(self.reference[row.name]) - shape(response)
                self.assertEqual(missing, {"chain_id", "ledger"}, f"HTTP: {row.name}")

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(compare_all, self.proven))
        self.assertEqual(compared, ADDED.keys())

    def test_a_proof_file_has_the_status_of_its_own_time(self) -> None:
        file = self.files["red code"]
        for facts in (cairn.verify(file, self.chain_id).facts, *self.ask_javascript([["file", str(file)]])):
            self.assertEqual(facts["at_ms"], facts["certificate"]["latest_as_of_ms"])

    def test_gates(self) -> None:
        issued = [row for row in self.rows("code") if row.about != (NOTHING,)]
        ledger, command = cairn.connect(self.named, self.chain_id), self.asked_command
        gate = cairn.Gate(ledger.trust_file(), self.chain_id, {"clock_tolerance_s": 1})
        (command.folder / "gate.toml").write_text("clock_tolerance_s = 1\n")
        command("trust export --out gate.trust")
        shown = [command("pass show", *row.about) for row in issued]
        made = [cairn.make_pass(ledger.code(*row.about)) for row in issued]
        verdicts = [
            *(command("pass verify --trust gate.trust --policy gate.toml", one.text, codes=(0, 4)) for one in made),
            *(gate.verify(one["pass"]).facts for one in shown),
            *self.ask_javascript([["gate", *row.about] for row in issued]),
        ]
        self.compare(issued * 5, [*shown, *(one.facts for one in made), *verdicts], "effective_status")
        for verdict in verdicts:
            self.assertEqual(verdict["verdict"] == "accepted", verdict["effective_status"] == "green", verdict)

    def test_page(self) -> None:
        rows = self.rows("applicant")
        files = [self.files[row.name] for row in rows]
        script = ROOT / "web/tests/facts.mjs"
        answers = json.loads(self.javascript.run("node", script, self.chain_id, "--now-ms", in_ms(0), *files))
        # It names rounds in words.
        self.compare(rows, answers, r"(?!result\.(round|tier_name))")

    def test_python_verifier(self) -> None:
        # It decodes no bodies and values, and is slow: of the entries, two are enough.
        rows = [row for row in self.rows("code", "applicant", "lottery") if "value" not in row.facts]
        self.compare_each([*rows, *self.rows("entry")[-2:]], self.ask_verifier, "(?!body)")

    def test_desk(self) -> None:
        desk = Desk(self, self.named)

        def lottery(row: Situation) -> Facts:
            facts = marked(desk.get(f"/lottery/{row.about[0]}"))
            self.assertNotIn("old_since_ms", facts)
            applicant = next(other for other in self.rows("applicant") if other.about[0] == row.about[0])
            self.assertLessEqual(set(facts["caveat"]), set(caveats(self.reference[applicant.name])))
            # The desk shows one list, in which the uncertified draw comes first.
            uncertified, *concurrent = [{"lottery_id": other} for other in facts.get("other_lottery", [])] or [None]
            return {
                "attempt": int(facts["attempt"][0]),
                "voided_attempts": [{"attempt": 1 + at} for at in range(int(facts.get("voided_attempts", [0])[0]))],
                "seed_source": facts["seed_source"][0],
                "other_lotteries": {"lotteries": [uncertified] if uncertified else [], "concurrent": concurrent},
            }

        def winner(row: Situation) -> Facts:
            page = desk.get(f"/lottery/{row.about[0]}/choices")
            (line,) = re.findall(rf'<tr[^>]* data-number="{row.facts["result.number"]}".*?</tr>', page, re.DOTALL)
            facts = marked(line)
            replacements = [{"from": unit} for unit in facts.get("replaced_unit", [])]
            absence = {"at_ms": int(facts["absent_at_ms"][0])} if "absent_at_ms" in facts else None
            return {"result": {"unit": facts.get("unit", [None])[0], "replacements": replacements, "absence": absence}}

        self.compare_each(self.rows("overview"), lottery, "attempt|voided|seed|other")
        winners = [row for row in self.table if "result.unit" in row.facts]
        self.compare_each(winners, winner, r"result\.(unit|absence$|absence\.at_ms|replacements\.\*\.from)")

    def test_the_same_rules_give_the_same_lottery(self) -> None:
        def toml(value: object) -> str:
            return re.sub(r'"(\w+)": ', r"\1 = ", json.dumps(value))

        command = self.asked_command
        (command.folder / "rules.toml").write_text("".join(f"{key} = {toml(self.rules[key])}\n" for key in self.rules))
        command("lottery open --rules rules.toml --organiser-key @organiser --short-periods --out open.draft", codes=(0, 11))
        entries = [cairn.Entry.load(command.folder / "open.draft")]
        for package in (self.python, self.javascript):
            entries += package.sign({"lottery-open": self.rules})
        first, *others = (entry.fields["body"] for entry in entries)
        self.assertEqual(others, [first, first])
        self.assertEqual((first["first_number"], first["max_attempts"], len(first["units"])), (1, 2, 8))

    def test_the_log_is_complete_although_the_first_node_is_behind(self) -> None:
        log = [entry["entry_id"] for entry in self.ledger.entries()]

        def connect() -> cairn.Ledger:
            return cairn.connect(self.named, self.chain_id)

        python = [
            [entry["entry_id"] for entry in connect().entries()],
            connect().size(),
            connect().status(log[-1]).state,
        ]
        for answers in (python, self.ask_javascript([["log"], ["size"], ["status", log[-1]]])):
            self.assertEqual(answers, [log, len(log), "certified"])

    def test_an_old_answer_is_unknown_if_no_node_has_a_newer_one(self) -> None:
        rows = [row for row in self.table if row.name in ("red code", "closed, second attempt", "waiting", "ruling")]
        ledger = cairn.connect([self.behind], self.chain_id, max_age=20)
        calls = [lambda row=row: prove(ledger, row) for row in rows]
        found = []
        for call in (*calls, ledger.size, lambda: list(ledger.entries())):
            with self.assertRaises(cairn.Unknown) as unknown:
                call()
            found.append(("Unknown", unknown.exception.cause, unknown.exception.retryable))
        questions = [*(["online", row.question, row.about] for row in rows), ["size"], ["log"]]
        answers = self.ask_javascript(questions, JavaScript(self, [self.behind]))
        found += [(at(answer, "error"), at(answer, "cause"), at(answer, "retryable")) for answer in answers]
        self.assertEqual(found, [("Unknown", "OLD_ANSWER", True)] * 12)
        self.assertEqual(
            cairn.connect([self.behind], self.chain_id, max_age=None).code(*rows[0].about).effective_status, "green"
        )
        self.assertIn("old_since_ms", marked(Desk(self, [self.behind]).get("/")))


class RegisterAnswers(Comparisons, RegisterSituations):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.named = cls.nodes[:1]
        cls.asked_command, cls.javascript = Command(cls), JavaScript(cls)
        cls.save_proofs()

    def test_a_receipt_begins_its_caveats_with_later_versions(self) -> None:
        self.assertEqual(caveats(self.reference["receipt of a replaced value"])[0], "later-versions")

    def test_every_front_end_gives_the_same_answer_for_a_past_time(self) -> None:
        (row,) = self.rows("past")
        author, name, _ = row.about
        absent, first, _ = self.reference[row.name]["periods"]
        for at_ms, state in [(absent["until_ms"], "absent"), (first["from_ms"] - 1, "uncertain")]:
            answers = [
                self.ledger.get(author, name, at=at_ms, allow_revoked=True).facts,
                cairn.verify(self.files[row.name], self.chain_id, now_ms=at_ms).facts,
                *self.ask_javascript([["online", "get", [author, name, {"at": at_ms, "allowRevoked": True}]]]),
                self.ask_http(f"kv/{author}/past?name={name}&at_ms={at_ms}"),
            ]
            self.assertEqual([(answer.get("state"), answer.get("text")) for answer in answers], [(state, None)] * 4)

    def test_python_reads_a_revoked_authors_values_only_on_request(self) -> None:
        row = self.rows("get")[0]
        for read in (self.ledger.get, self.ledger.history, self.ledger.list_values):
            with self.assertRaisesRegex(cairn.Refused, "allow_revoked=True") as refused:
                read(*row.about)
            self.assertEqual(refused.exception.reason, "AUTHOR_REVOKED")
            self.assertTrue(read(*row.about, allow_revoked=True).author_revoked)

    def test_javascript_reads_a_revoked_authors_values_only_on_request(self) -> None:
        row = self.rows("get")[0]
        author, name = row.about
        for options, key, expected in [({}, "cause", "AUTHOR_REVOKED"), ({"allowRevoked": True}, "author_revoked", True)]:
            questions = [
                ["online", "get", [author, name, options]],
                ["online", "history", [author, name, options]],
                ["listing", author, options],
            ]
            self.assertEqual([answer.get(key) for answer in self.ask_javascript(questions)], [expected] * 3)

    def test_http(self) -> None:
        self.compare_each(self.rows("get"), lambda row: self.ask_http("kv/{}?name={}".format(*row.about)))
        self.compare_each(self.rows("past"), lambda row: self.ask_http("kv/{}/past?name={}&version={}".format(*row.about)))
        (row,) = self.rows("entry")
        entry = self.ask_http(f"entries/{row.about[0]}")["entry"]
        leaf = entry["leaf_index"]
        with contextlib.closing(HTTPConnection(self.nodes[0])) as connection:
            _, batch = request(connection, "POST", "/api/v1/leaves/entries", json.dumps({"leaf_indexes": [leaf]}))
        listed = self.ask_http("entries")["entries"]
        answers = [
            entry,
            listed[leaf],
            *json.loads(batch)["entries"],
            *self.ask_http(f"blocks/{entry['height']}")["block"]["outcomes"],
            self.ask_http(f"entries/{leaf}/receipt"),
        ]
        self.compare([row] * 5, answers, "transaction|writes")
        self.assertEqual([at(answer, "writes.*.text") for answer in answers], [["valid"]] * 4 + [[None]])
        self.assertNotIn("writes", listed[0])

    def test_command(self) -> None:
        command = self.asked_command
        self.compare_each(self.table, lambda row: command("proof verify --allow-revoked", self.files[row.name], codes=(0, 3)))
        self.compare_each(self.rows("get"), lambda row: command("kv get --allow-revoked --author", *row.about, codes=(0, 3)))
        self.compare_each(self.rows("past"), lambda row: command("kv get --allow-revoked --author {} {} --version {}".format(*row.about)))
        # It asks for the latest version, so it knows more than a receipt.
        known = command("entry get", *self.rows("entry")[0].about)["transaction"]
        self.assertEqual((known["standing"], known["latest_version"], known["author_revoked"]), ("replaced", 2, True))

    def test_python_verifier(self) -> None:
        self.compare_each(self.table, self.ask_verifier)


if __name__ == "__main__":
    unittest.main()
