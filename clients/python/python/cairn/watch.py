"""An endless iterator that another thread can close, and that continues after a fork."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from ._cairn import Closer
from .errors import CairnError, Usage

Item = TypeVar("Item")


class Watch(Iterator[Item]):
    """The iterator that `Ledger.watch` and `Ledger.follow` return. A `with` block closes the watch at its end.

    The iteration ends only when the watch or its session is closed. After an exception, and in the child process after a
    fork, the watch continues after the last item that it has delivered. Only one thread at a time can read from a watch.
    """

    def __init__(self, closer: Closer, start: Callable[[Any], Iterator[tuple[Item, Any]]], position: Any) -> None:
        """`start` reads from a position on, and pairs each item with the position after it."""
        self._closer = closer
        self._start = start
        self._position = position
        self._items: Iterator[tuple[Item, Any]] | None = start(position)
        self._process = os.getpid()
        self._reading = threading.Lock()

    def close(self) -> None:
        """Ends the iteration, also in a thread that is waiting for an item. Any thread or signal handler can call this."""
        self._closer.close()

    def __enter__(self) -> Watch[Item]:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.close()

    def __next__(self) -> Item:
        if self._process != os.getpid():
            # The connections belong to the parent, and a thread of the parent may hold the lock.
            self._items = None
            self._reading = threading.Lock()
            self._process = os.getpid()
        if self._closer.is_closed:
            raise StopIteration
        # Waiting for the lock would hide that an abandoned read, such as one that asyncio has cancelled, takes an item.
        if not self._reading.acquire(blocking=False):
            raise Usage("another thread is reading from this watch; to end that read, close the watch")
        try:
            return self._read()
        except CairnError:
            if self._closer.is_closed:
                raise StopIteration from None
            raise
        finally:
            self._reading.release()

    def _read(self) -> Item:
        items = self._items or self._start(self._position)
        # An exception finishes a generator, so the next read has to start another one.
        self._items = None
        item, self._position = next(items)
        self._items = items
        return item
