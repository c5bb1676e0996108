"""Nodes that misbehave, for the tests of the client packages."""

from __future__ import annotations

import contextlib
import socket
import threading
from typing import Callable, Optional

#: Sees what a node sent, and returns what the client gets. None: the connection breaks.
Answer = Callable[[bytes], Optional[bytes]]


class Silent:
    """Accepts connections and never answers."""

    def __init__(self) -> None:
        # The system accepts connections for a socket that listens.
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"

    def when_asked(self, action: Callable[[], None]) -> None:
        """Runs `action` once a client waits for an answer."""
        with self._listener.accept()[0] as client:
            client.recv(1)
            action()

    def close(self) -> None:
        self._listener.close()


class Proxy:
    """Passes connections on to a node. What the node sends goes through `answer`."""

    def __init__(self, node: str, answer: Answer = bytes) -> None:
        #: What clients have sent, by connection.
        self.received: list[bytearray] = []
        #: How many of the first connections are forgotten.
        self._forgotten = 0
        self._node = node
        self._answer = answer
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._serve, daemon=True).start()

    def forget(self) -> None:
        """Drops all bytes of the present connections without closing them, as a firewall does. New connections work."""
        self._forgotten = len(self.received)

    def close(self) -> None:
        # This wakes the thread that accepts connections.
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._connect, args=(client,), daemon=True).start()

    def _connect(self, client: socket.socket) -> None:
        host, port = self._node.split(":")
        with client, contextlib.suppress(OSError), socket.create_connection((host, int(port))) as node:
            self.received.append(received := bytearray())

            def is_forgotten() -> bool:
                return any(other is received for other in self.received[: self._forgotten])

            def note(sent: bytes) -> bytes:
                received.extend(sent)
                return b"" if is_forgotten() else sent

            requests = threading.Thread(target=_pass_on, args=(client, node, note), daemon=True)
            requests.start()
            _pass_on(node, client, lambda sent: b"" if is_forgotten() else self._answer(sent))
            requests.join()


def _pass_on(source: socket.socket, target: socket.socket, change: Answer) -> None:
    """Passes bytes on until one side ends, and then ends both."""
    with contextlib.suppress(OSError):
        while sent := source.recv(65_536):
            changed = change(sent)
            if changed is None:
                break
            target.sendall(changed)
    for end in (source, target):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)
