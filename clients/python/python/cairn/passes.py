"""Passes: a health code's status with its proof in one QR code, which gates verify offline."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from . import _cairn
from ._given import File, content_of, json_of, time_ms
from .errors import Usage
from .proof import Proof


@dataclass(frozen=True)
class Pass:
    """A pass. `text` is the content of its QR code."""

    text: str
    #: What it shows, with the keys of `cairn pass show -o json`.
    facts: dict[str, Any]


def make_pass(proof: Proof, *, salt: str | None = None, paper: bool = False) -> Pass:
    """Makes a pass from the proof of a health code, as `Ledger.code` or `verify` return it. Needs no node.

    With the `salt` that the holder received with the code, a gate can match an ID card. `paper` marks the pass as
    printed. Raises `NotFound` if the code was never issued.
    """
    if not isinstance(proof, Proof):
        raise Usage("a pass is made from the proof of a health code: make_pass(ledger.code(code))")
    facts = json.loads(_cairn.make_pass(proof.file, proof["chain_id"], salt, paper, time_ms(None)))
    return Pass(facts["pass"], facts)


@dataclass(frozen=True)
class Verdict:
    """What a gate decided. It is true only if the pass is accepted."""

    accepted: bool
    #: Why the pass was rejected, as a stable name and for people, or "".
    reason: str
    message: str
    #: The keys of `cairn pass verify -o json`. If the proof is valid, they include `code` and `effective_status`.
    facts: dict[str, Any]

    def __bool__(self) -> bool:
        return self.accepted


class Gate:
    """Verifies passes without a node. Threads may share a gate."""

    def __init__(self, trust: bytes | File, chain_id: str, policy: Mapping[str, Any] | None = None) -> None:
        """`trust` is a trust file, from `Ledger.trust_file` or `cairn trust export`, as its bytes or its path.

        `policy` has the keys that `cairn pass verify --help` explains. By default, the gate accepts green passes of this
        ledger that are at most an hour old.
        """
        self._gate = _cairn.Gate(content_of(trust), chain_id, json_of("the policy", {} if policy is None else policy))

    def verify(self, text: str, *, id_card: str | None = None, now_ms: float | None = None) -> Verdict:
        """Decides about a scanned pass. If the number of an ID card is given, it must be the holder's."""
        facts = json.loads(self._gate.judge(text, time_ms(now_ms), id_card))
        return Verdict(facts["verdict"] == "accepted", facts.get("reason", ""), facts.get("message", ""), facts)
