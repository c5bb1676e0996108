"""Runs the Python library for `front_ends.rs`. The first line of stdin has the settings, and each later line a call."""

from __future__ import annotations

import functools
import json
import sys
from typing import Any

import cairn

settings: dict[str, Any] = json.loads(sys.stdin.readline())


@functools.cache
def ledger() -> cairn.Ledger:
    return cairn.connect(settings["nodes"], settings["chain_id"], timeout=settings["timeout"])


def get(name: str) -> dict[str, Any]:
    found = ledger().get(settings["author"], name)
    return {"version": found.version, "text": found.text}


def put(request: dict[str, Any]) -> dict[str, Any]:
    key = cairn.Key.read(request["key"])
    writes = [cairn.Write(**write) for write in request["writes"]]
    first = writes[0]
    options: dict[str, Any] = {"public": True, "idempotency_key": request["idempotency_key"]}
    if len(writes) == 1:
        written = ledger().put(first.name, first.value, key, if_version=first.if_version, **options)
    else:
        written = ledger().transaction(writes, key, **options)[first.name]
    return {"entry_id": written.entry_id, "is_new": written.is_new}


def respond(request: dict[str, Any]) -> dict[str, Any]:
    try:
        return get(request["get"]) if "get" in request else put(request)
    except cairn.CairnError as error:
        if error.is_outcome_unknown:
            return {"cause": error.cause, "entry_ids": error.entry_ids}
        return {"cause": error.cause}


print("{}", flush=True)
for line in sys.stdin:
    print(json.dumps(respond(json.loads(line))), flush=True)
