"""Tests of cairn_messages."""

from __future__ import annotations

import unittest

import cairn_messages
from cairn_messages import KINDS, STAGES, InvalidProof, decode, open_file, visible
from test_support import ENUMS, MESSAGES, VECTORS, Declared, unwrap


class SchemaTest(unittest.TestCase):
    """The program has its own copy of the messages that it reads."""

    def test_every_field_is_that_of_the_proto_files(self) -> None:
        for message, fields in cairn_messages._SCHEMAS.items():
            own = {f.name: Declared(number, f.type, f.label == "repeated") for number, f in fields.items()}
            declared = MESSAGES[message]
            if message in cairn_messages._OPEN_MESSAGES:
                declared = {name: field for name, field in declared.items() if name in own}
            with self.subTest(message=message):
                self.assertEqual(own, declared)

    def test_every_field_in_the_text_of_the_schema_is_read(self) -> None:
        """One with a typing error, or with the number of another, would be left out silently."""
        read = sum(map(len, cairn_messages._SCHEMAS.values()))
        self.assertEqual(read, cairn_messages._SCHEMA_TEXT.count("="))

    def test_every_enum_has_the_values_of_the_proto_files(self) -> None:
        for name in cairn_messages._NUMBERS.keys() - {"bool", "uint32", "uint64"}:
            with self.subTest(enum=name):
                self.assertEqual({n for n in range(1000) if n in cairn_messages._NUMBERS[name]}, set(ENUMS[name]))

    def test_values_have_the_names_of_the_proto_files(self) -> None:
        for enum, prefix, names in (("EntryKind", "ENTRY_KIND_", KINDS), ("LotteryStage", "LOTTERY_STAGE_", STAGES)):
            own = {number: prefix + name.upper() for number, name in names.items()}
            with self.subTest(enum=enum):
                self.assertEqual({0: prefix + "UNSPECIFIED", **own}, ENUMS[enum])


class CanonicalEncodingTest(unittest.TestCase):
    def test_only_one_encoding_is_accepted(self) -> None:
        valid = bytes.fromhex("0801 1002")
        self.assertEqual(decode("QuorumPolicy", valid).min_roles, 2)
        for data, reason in (
            ("1002 0801", "out of order"),
            ("0801 0801", "out of order"),
            ("0800", "default"),
            ("088100", "shortest form"),
            ("880001", "shortest form"),
            ("08", "cut off"),
            ("08ffffffffffffffffff7f", "shortest form"),
            ("088080808010", "out of range"),
            ("1802", "out of range"),
            ("0a0101", "wrong wire type"),
            ("0d01000000", "wire type 5"),
            ("2001", "unknown field 4"),
            ("2a05", "longer than its message"),
        ):
            with self.subTest(data=data), self.assertRaisesRegex(InvalidProof, reason):
                decode("QuorumPolicy", bytes.fromhex(data))

    def test_text_is_utf8(self) -> None:
        self.assertEqual(decode("Member", b"\x12\x02\xc3\xa9").institution, "é")
        with self.assertRaisesRegex(InvalidProof, "UTF-8"):
            decode("Member", b"\x12\x02\xc3\x28")

    def test_a_list_of_numbers_is_packed(self) -> None:
        rules = bytes.fromhex("7a020a00".replace("0a00", "1801"))
        callers = bytes.fromhex("ea01")
        state = decode("LotteryState", rules + callers + bytes.fromhex("03008101"))
        self.assertEqual(state.callers, [0, 129])
        for data, reason in (
            ("00", "empty list"),
            ("028100", "shortest form"),
            ("0181", "cut off"),
            ("0101ea010101", "out of order"),
        ):
            with self.subTest(data=data), self.assertRaisesRegex(InvalidProof, reason):
                decode("LotteryState", rules + callers + bytes.fromhex(data))
        with self.assertRaisesRegex(InvalidProof, "wrong wire type"):
            decode("LotteryState", rules + bytes.fromhex("e80101"))


class FileTest(unittest.TestCase):
    def test_damaged_text_is_rejected(self) -> None:
        text = (VECTORS / "receipt.proof").read_bytes()
        open_file(text)
        for damaged in (b"", unwrap(text), text[:-9], text.replace(b"C", b"*")):
            with self.subTest(text=damaged[:40]), self.assertRaisesRegex(InvalidProof, "section 1"):
                open_file(damaged)

    def test_a_file_of_first_lines_is_rejected_in_one_pass(self) -> None:
        """With one search for each line, this test would run for hours."""
        with self.assertRaisesRegex(InvalidProof, "no text from BEGIN to END"):
            open_file(b"-----BEGIN CAIRN PROOF-----\n" * 300_000)

    def test_text_of_others_cannot_move_the_cursor(self) -> None:
        self.assertEqual(visible("a\x1b[2J\r\u202eb"), "a[U+001B][2J[U+000D][U+202E]b")
        for text in ("三期\u3000安居房", "№ 3-1201", "葛\U000e0100城"):
            self.assertEqual(visible(text), text)
