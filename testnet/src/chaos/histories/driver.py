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
    return {"version": found.version, "text": None if found.state == "deleted" else found.text}


def put(request: dict[str, Any]) -> dict[str, Any]:
    key = cairn.Key.read(request["key"])
    first = request["writes"][0]
    require = {condition["name"]: condition["version"] for condition in request["require"]}
    options: dict[str, Any] = {"idempotency_key": request["idempotency_key"]}
    if len(request["writes"]) > 1 or require:
        writes = [cairn.Write(**write) for write in request["writes"]]
        written = ledger().transaction(writes, key, public=True, require=require, **options)[first["name"]]
    elif first["value"] is None:
        written = ledger().delete(first["name"], key, if_version=first["if_version"], **options)
    else:
        options["if_version"] = first["if_version"]
        written = ledger().put(first["name"], first["value"], key, public=True, **options)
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
