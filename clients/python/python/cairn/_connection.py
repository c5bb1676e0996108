"""The part of a session that connects, closes, and survives a fork."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from ._cairn import Closer, Session

if TYPE_CHECKING:
    from typing_extensions import Self


@dataclass(frozen=True)
class _Options:
    """The arguments of `connect`, with which a forked process connects again."""

    nodes: list[str]
    replicas: list[str]
    chain_id: str
    timeout: float
    max_age: float | None
    local: bool
    authority: bytes | None
    identity: tuple[bytes, bytes] | None = field(repr=False)


class Connection:
    """The methods of `Ledger` that send no request."""

    def __init__(self, options: _Options) -> None:
        self.chain_id = options.chain_id
        self._options = options
        self._closer = Closer()
        #: By process id, because connections do not survive a fork.
        self._sessions = {os.getpid(): Session.connect(options, self._closer)}

    @property
    def _session(self) -> Session:
        session = self._sessions.get(os.getpid())
        if session is None:
            session = self._sessions.setdefault(os.getpid(), Session.connect(self._options, self._closer))
        if self._closer.is_closed:
            # `close` may have run while this process was connecting.
            session.close()
        return session

    def close(self) -> None:
        """Closes the session. Any thread or signal handler can call this.

        The session's watches end, and its other calls raise a `CairnError` with the cause "SESSION_CLOSED". If a write has
        sent its entry, its outcome is unknown. After a fork, the parent and the child each close only their own session.
        """
        self._closer.close()
        session = self._sessions.get(os.getpid())
        if session is not None:
            session.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.close()

    @property
    def name(self) -> str:
        """The ledger's name."""
        return self._session.name

    @property
    def node(self) -> str:
        """The node that currently receives the requests."""
        return self._session.node
