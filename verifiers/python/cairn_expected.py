"""Compares a valid proof with what the user expects: a limit for its age, a name, and an author."""

from __future__ import annotations

import argparse
import unicodedata

from cairn_facts import Facts
from cairn_kv import quoted
from cairn_messages import Message, format_time


class WrongOption(Exception):
    """An option does not fit the file."""


class NotExpected(Exception):
    """The proof is authentic, but it is not the one that the user can accept."""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--max-age", type=parse_max_age, metavar="SECONDS", help="fail if the proven state is older (default: any)"
    )
    parser.add_argument("--name", help="for a register: fail unless the proof is about this name")
    parser.add_argument("--author", metavar="ID|NAME", help="for a register: fail unless it is this author's")
    parser.add_argument("--allow-revoked", action="store_true", help="for a register: accept a revoked author")


def parse_max_age(text: str) -> int | None:
    if text == "any":
        return None
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError('must be a whole number of seconds, at least 1, or "any"')
    return int(text)


def is_about_state(proof: Message) -> bool:
    """Whether later entries can change what the proof shows."""
    return bool(proof.kv or proof.map_receipt or proof.applicant)


def check_options(proof: Message | None, options: argparse.Namespace) -> None:
    """Raises WrongOption for an option that could not take effect. `proof` is None for the record of a lottery."""
    if options.max_age is not None and not (proof and is_about_state(proof)):
        raise WrongOption("--max-age needs a proof of a state; this file is about past events, and never becomes stale")
    if (options.name is not None or options.author is not None) and not (proof and proof.kv):
        raise WrongOption("--name and --author need the proof of a name in a register")


def check(facts: Facts, options: argparse.Namespace, now_ms: int) -> None:
    """Raises NotExpected unless the facts of a state meet the options."""
    if facts["kind"] == "kv":
        check_register(facts, options)
    as_of_ms = facts["certificate"]["latest_as_of_ms"]
    # A clock that is behind would make an old proof look recent.
    if options.max_age is not None and abs(now_ms - as_of_ms) > 1000 * options.max_age:
        raise NotExpected(f"it is {describe_age(facts, now_ms)}, and --max-age is {options.max_age} s")


def check_register(facts: Facts, options: argparse.Namespace) -> None:
    if options.name is not None and options.name != facts["name"]:
        raise NotExpected(f"it is about the name {quoted(facts['name'])}, and not about {quoted(options.name)}")
    if options.author is not None and not is_author(options.author, facts):
        raise NotExpected(f"it is about another author: {quoted(facts['author_name'] or '')} ({facts['author']})")
    if facts["author_revoked"] and not options.allow_revoked:
        raise NotExpected(
            "the author's key is revoked, so its values may be out of date, or put by a thief; "
            "to see the value anyway, add --allow-revoked"
        )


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
