"""The verifier repeats a draw from the responses of GetLotteryRecord, as grpcurl and curl save them."""

from __future__ import annotations

import base64
import json
import unittest

from cairn_json import encode
from cairn_messages import decode
from test_cairn_responses import answer, of_genesis
from test_records import Sample, fields_of, join, run_verifier, samples

GENESIS, PAGES, AUTHORS = 1, 4, 5  # fields of a LotteryFile
SAMPLE = samples()["housing-7"]


def parts() -> list[tuple[bytes, int]]:
    """The sample in parts of three entries, each with its next_leaf. Every part repeats the authors."""
    fields = fields_of(SAMPLE)
    authors = [field for field in fields if field[0] == AUTHORS]
    found = []
    for page in (decode("LotteryPage", value) for number, value in fields if number == PAGES):
        for start in range(0, len(page.entries), 3):
            entries = page.entries[start : start + 3]
            part = join([(PAGES, encode("LotteryPage", vars(page) | {"entries": entries})), *authors])
            found.append((part, entries[-1].inclusion.leaf_index + 1))
    return [*found, (join([field for field in fields if field[0] != PAGES]), 0)]


def from_curl(record: bytes, next_leaf: int) -> str:
    return json.dumps({"next_leaf": next_leaf, "record": base64.b64encode(record).decode()})


def from_grpcurl(record: bytes, next_leaf: int) -> str:
    return answer("GetLotteryRecord", record=record, next_leaf=next_leaf)


def verify(*responses: str, encoding: str = "utf-8") -> tuple[int, str]:
    return run_verifier(Sample("".join(responses).encode(encoding), SAMPLE.chain_id))


class SavedPartsTest(unittest.TestCase):
    def test_the_parts_give_the_result_of_the_exported_record(self) -> None:
        expected = run_verifier(SAMPLE)
        self.assertEqual(expected[0], 0)
        self.assertEqual(verify(*(from_curl(*part) for part in parts())), expected)
        responses = [of_genesis(dict(fields_of(SAMPLE))[GENESIS]), *(from_grpcurl(*part) for part in parts())]
        self.assertEqual(verify(*responses, encoding="utf-16"), expected)

    def test_a_file_that_lacks_a_part_says_so(self) -> None:
        responses = [from_curl(*part) for part in parts()]
        self.assertGreater(len(responses), 3)
        for index in range(len(responses)):
            with self.subTest(index=index):
                status, printed = verify(*responses[:index], *responses[index + 1 :])
                self.assertEqual(status, 1)
                self.assertIn("may lack a part" if index < len(responses) - 1 else '{"start_leaf": ', printed)

    def test_the_parts_are_in_the_order_of_the_calls(self) -> None:
        first, second, *rest = (from_curl(*part) for part in parts())
        for responses in ([second, first, *rest], [first, first, second, *rest], [first, second, *rest, rest[-1]]):
            self.assertIn("repeated, or not in the order", verify(*responses)[1])
        self.assertIn("next_leaf contradicts", verify(from_curl(parts()[0][0], 1), second, *rest)[1])
