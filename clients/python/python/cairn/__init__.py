"""The Python client library of Cairn, a permissioned, append-only ledger.

The library connects to the nodes of a ledger, signs and records entries, and verifies the nodes' responses. It also
verifies proof files offline. docs/develop/clients.md has a guide with examples.
"""

from pkgutil import extend_path

from ._cairn import Key
from ._objects import Change, ChangedVersion, Version, Written
from .errors import CairnError, InvalidProof, NotFound, Refused, Unknown, Usage
from .ledger import Entry, Ledger, Status, connect
from .passes import Gate, Pass, Verdict, make_pass
from .proof import Listing, NamedValue, Proof, hash_document, verify
from .register import Write
from .watch import Watch

# Code that protoc generates from the .proto files is the package cairn.v1, in another directory.
__path__ = extend_path(__path__, __name__)

__all__ = [
    "CairnError",
    "Change",
    "ChangedVersion",
    "Entry",
    "Gate",
    "InvalidProof",
    "Key",
    "Ledger",
    "Listing",
    "NamedValue",
    "NotFound",
    "Pass",
    "Proof",
    "Refused",
    "Status",
    "Unknown",
    "Usage",
    "Verdict",
    "Version",
    "Watch",
    "Write",
    "Written",
    "connect",
    "hash_document",
    "make_pass",
    "verify",
]
