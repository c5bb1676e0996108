"""Creates and verifies passes. A pass is a QR code with a health code's status and proof, which gates verify offline."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from . import _cairn
from ._given import File, content_of, json_of, time_ms
from .errors import Usage
from .proof import Proof

if TYPE_CHECKING:
    from ._facts import CreatedPass, GateVerdict


@dataclass(frozen=True)
class Pass:
    """A pass. `text` is the content of its QR code."""

    text: str
    #: What the pass shows, with the same keys as `cairn pass show -o json`.
    facts: CreatedPass


def make_pass(proof: Proof[Any], *, salt: str | None = None, paper: bool = False) -> Pass:
    """Creates a pass from the proof of a health code, as returned by `Ledger.code` or `verify`. Works offline.

    `salt` is the salt that the holder received with the health code. With the salt, a gate can match the pass to an ID
    card. `paper` marks the pass as printed. Raises `NotFound` if the health code was never issued.
    """
    if not isinstance(proof, Proof):
        raise Usage("a pass is created from the proof of a health code: make_pass(ledger.code(code))")
    facts = json.loads(_cairn.make_pass(proof.file, proof["chain_id"], salt, paper, time_ms(None)))
    return Pass(facts["pass"], facts)


@dataclass(frozen=True)
class Verdict:
    """A gate's decision. The object is truthy only if the pass is accepted."""

    accepted: bool
    #: Why the pass was rejected, as a stable name and as a human-readable message. Both are "" for an accepted pass.
    reason: str
    message: str
    #: The keys of `cairn pass verify -o json`. If the proof is valid, they include `code` and `effective_status`.
    facts: GateVerdict

    def __bool__(self) -> bool:
        return self.accepted


class Gate:
    """Verifies passes offline. A gate is thread-safe."""

    def __init__(self, trust: bytes | File, chain_id: str, policy: Mapping[str, Any] | None = None) -> None:
        """`trust` is the content or the path of a trust file, from `Ledger.trust_file` or `cairn trust export`.

        `policy` is the gate policy, with the keys that `cairn pass verify --help` explains. By default, the gate accepts
        green passes of this ledger that are at most an hour old.
        """
        self._gate = _cairn.Gate(content_of(trust), chain_id, json_of("the policy", {} if policy is None else policy))

    def verify(self, text: str, *, id_card: str | None = None, now_ms: float | None = None) -> Verdict:
        """Accepts or rejects a scanned pass. If you pass `id_card`, it must be the number of the holder's ID card."""
        facts = json.loads(self._gate.judge(text, time_ms(now_ms), id_card))
        return Verdict(facts["verdict"] == "accepted", facts.get("reason", ""), facts.get("message", ""), facts)
