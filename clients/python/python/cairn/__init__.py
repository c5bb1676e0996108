"""The Python client library of Cairn, a permissioned, append-only ledger.

The library connects to the nodes of a ledger, signs and records entries, and verifies the nodes' responses. It also
verifies proof files offline. The module `cairn.aio` has the same calls for asyncio. docs/develop/clients.md has a guide
with examples.
"""

from pkgutil import extend_path

from ._cairn import Key
from ._objects import Change, ChangedVersion, ListingSummary, Version, Written
from .entry import Entry, SignedDraft, WaitingDraft
from .errors import CairnError, InvalidProof, NotFound, Refused, Unknown, Usage
from .ledger import Ledger, Status, connect
from .listing import Listing, Pages
from .passes import Gate, Pass, Verdict, make_pass
from .proof import NamedValue, PastValue, Proof, Value, Values, hash_document, verify
from .register import Delete, Write, hash_name
from .watch import Watch

# Code that protoc generates from the .proto files is the package cairn.v1, in another directory.
__path__ = extend_path(__path__, __name__)

__all__ = [
    "CairnError",
    "Change",
    "ChangedVersion",
    "Delete",
    "Entry",
    "Gate",
    "InvalidProof",
    "Key",
    "Ledger",
    "Listing",
    "ListingSummary",
    "NamedValue",
    "NotFound",
    "Pages",
    "Pass",
    "PastValue",
    "Proof",
    "Refused",
    "SignedDraft",
    "Status",
    "Unknown",
    "Usage",
    "Value",
    "Values",
    "Verdict",
    "Version",
    "WaitingDraft",
    "Watch",
    "Write",
    "Written",
    "connect",
    "hash_document",
    "hash_name",
    "make_pass",
    "verify",
]
