"""Compares a valid proof with what the user expects: a limit for its age, a name, an author, and a past time."""

from __future__ import annotations

import argparse
import contextlib
import re
import unicodedata
from datetime import datetime

from cairn_facts import Facts
from cairn_messages import Message, format_time
from cairn_show import quoted

# Exit statuses for a valid proof.
NO_VALUE = 3
UNDECIDED = 5


class WrongOption(Exception):
    """An option does not fit the file."""


class NotExpected(Exception):
    """The proof is authentic, but it is not the one that the user can accept."""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--max-age", type=parse_max_age, metavar="SECONDS", help="fail if the proven state is older (default: any)"
    )
    parser.add_argument("--name", help="for a register: fail if the proof is about another name, or a deleted one")
    parser.add_argument("--author", metavar="ID|NAME", help="fail unless the register or the list is this author's")
    parser.add_argument("--allow-revoked", action="store_true", help="for a register: accept a revoked author")
    parser.add_argument(
        "--at",
        type=parse_time,
        metavar="TIME",
        help="for a proof of past values: say which value held at a time such as 2026-06-01T08:30:00+08:00, "
        "at the start of a day such as 2026-06-01 in this machine's time zone, or at milliseconds since 1970",
    )


def parse_time(text: str) -> int:
    """Milliseconds since 1970."""
    # A shorter number is more likely a year, a date or seconds.
    if re.fullmatch("[0-9]{12,19}", text):
        return int(text)
    parts = re.fullmatch(r"(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z| UTC|[+-]\d\d:\d\d))?", text)
    if parts:
        day, time, fraction, zone = parts.groups("")
        offset = "+00:00" if zone in ("Z", " UTC") else zone
        with contextlib.suppress(ValueError, OverflowError, OSError):
            seconds = int(datetime.fromisoformat(f"{day}T{time or '00:00:00'}{offset}").timestamp())
            if seconds >= 0:
                return 1000 * seconds + int(fraction[:3].ljust(3, "0"))
    raise argparse.ArgumentTypeError(
        "must be a time with its zone such as 2026-06-01T08:30:00+08:00, a date, or milliseconds since 1970"
    )


def parse_max_age(text: str) -> int | None:
    if text == "any":
        return None
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError('must be a whole number of seconds, at least 1, or "any"')
    return int(text)


def is_about_state(proof: Message) -> bool:
    """Whether later entries can change what the proof shows."""
    return bool(proof.kv or proof.map_receipt or proof.applicant or proof.author_entries)


def check_options(proof: Message | None, options: argparse.Namespace) -> None:
    """Raises WrongOption for an option that could not take effect. `proof` is None for the record of a lottery."""
    if options.max_age is not None and not (proof and is_about_state(proof)):
        raise WrongOption("--max-age needs a proof of a state; this file is about past events, and never becomes stale")
    has_name = proof and (proof.kv or proof.past)
    if options.name is not None and not has_name:
        raise WrongOption("--name needs the proof of a name in a register")
    if options.author is not None and not (has_name or (proof and proof.author_entries)):
        raise WrongOption("--author needs the proof of a name in a register, or of an author's entries")
    if options.at is not None and not (proof and proof.past):
        raise WrongOption("--at needs a proof of past values, such as the response of GetPastValue")
    # Otherwise a script that expects the proof of the current value would accept this one.
    if proof and proof.past and options.at is None and expects_name(options):
        raise WrongOption("this proof is about past values, and not the current one: with --name or --author, add --at")


def expects_name(options: argparse.Namespace) -> bool:
    return options.name is not None or options.author is not None


def exit_status(facts: Facts, options: argparse.Namespace) -> int:
    """For a valid proof. A script that passes a time, a name or an author goes on to rely on the value."""
    state = facts.get("state")
    if options.at is None:
        return NO_VALUE if state == "deleted" and expects_name(options) else 0
    if state in ("uncertain", "not-covered", "no-author"):
        return UNDECIDED
    return NO_VALUE if state in ("absent", "deleted") else 0


def check(facts: Facts, options: argparse.Namespace, now_ms: int) -> None:
    """Raises NotExpected unless the facts meet the options."""
    if facts["kind"] in ("kv", "kv-past"):
        check_register(facts, options)
    elif facts["kind"] == "author-entries":
        check_author(facts, options)
    as_of_ms = facts["certificate"]["latest_as_of_ms"]
    # A clock that is behind would make an old proof look recent.
    if options.max_age is not None and abs(now_ms - as_of_ms) > 1000 * options.max_age:
        raise NotExpected(f"it is {describe_age(facts, now_ms)}, and --max-age is {options.max_age} s")


def check_register(facts: Facts, options: argparse.Namespace) -> None:
    if options.name is not None and options.name != facts["name"]:
        raise NotExpected(f"it is about the name {quoted(facts['name'])}, and not about {quoted(options.name)}")
    check_author(facts, options)
    if facts["author_revoked"] and not options.allow_revoked:
        raise NotExpected(
            "the author's key is revoked, so its values may be out of date, or put by a thief; "
            "to see the value anyway, add --allow-revoked"
        )


def check_author(facts: Facts, options: argparse.Namespace) -> None:
    if options.author is not None and not is_author(options.author, facts):
        raise NotExpected(f"it is about another author: {quoted(facts['author_name'] or '')} ({facts['author']})")


def is_author(wanted: str, facts: Facts) -> bool:
    def simplified(name: str) -> str:
        return "".join(unicodedata.normalize("NFKC", name).casefold().split())

    simple = simplified(wanted)
    # Somebody could register another author's id as a name.
    if len(simple) == 64 and all(digit in "0123456789abcdef" for digit in simple):
        return bool(simple == facts["author"])
    return facts["author_name"] is not None and simple == simplified(facts["author_name"])


def describe_age(facts: Facts, now_ms: int) -> str:
    as_of_ms = facts["certificate"]["latest_as_of_ms"]
    minutes, seconds = divmod(abs(now_ms - as_of_ms) // 1000, 60)
    hours, minutes = divmod(minutes, 60)
    days, hours = divmod(hours, 24)
    if days:
        distance = f"{days} d {hours} h"
    elif hours:
        distance = f"{hours} h {minutes} min"
    else:
        distance = f"{minutes} min {seconds} s" if minutes else f"{seconds} s"
    direction = "ahead of this machine's clock" if as_of_ms > now_ms else "ago"
    return f"as of {format_time(as_of_ms)} ({distance} {direction})"
