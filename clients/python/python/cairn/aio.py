"""The library for asyncio: `ledger = await cairn.aio.connect()`.

The methods have the same arguments and results as those of `cairn.Ledger`, and run them in threads.

Cancelling a task ends its call. The task raises `CancelledError` only once the call has ended, so nothing is sent
afterwards. A cancelled write may have sent its entry before, so its outcome is unknown.
"""

from __future__ import annotations

import asyncio
import functools
import itertools
from collections import deque
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast, overload

from . import ledger as blocking
from . import listing
from ._cairn import Interrupter, Key
from ._given import Time
from ._objects import ListingSummary, Version
from .errors import CairnError, Usage
from .proof import NamedValue, PastValue

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec, Self

    Arguments = ParamSpec("Arguments")

__all__ = ["Ledger", "Pages", "Stream", "Watch", "connect"]

#: How many calls of one session run at once. Further calls wait for their turn. Watches and listings do not count.
MAX_CALLS = 64

Item = TypeVar("Item")
Result = TypeVar("Result")


async def _run(threads: Executor, interrupter: Interrupter, function: Callable[[], Result]) -> Result:
    call = threads.submit(interrupter.run, function)
    try:
        return await asyncio.wrap_future(call)
    except asyncio.CancelledError:
        interrupter.interrupt()
        await asyncio.gather(asyncio.wrap_future(call), return_exceptions=True)
        raise


class Stream(AsyncIterator[Item]):
    """An asynchronous iterator, which sends requests only while a task waits for its next item.

    An `async with` block closes the iterator at its end. If the iterator was closed or cancelled before its last item,
    further reads raise a `CairnError` with the cause "SESSION_CLOSED".
    """

    def __init__(self, start: Callable[[], Iterator[Item]]) -> None:
        self._start = start
        self._items: Iterator[Item] | None = None
        #: A read may finish just when its task is cancelled. Its item then waits here.
        self._unread: deque[Item] = deque()
        self._has_ended = False
        self._is_closed = False
        self._reading: Interrupter | None = None
        # A watch waits for a long time, and must not take a thread from the session's other calls.
        self._thread = ThreadPoolExecutor(1, "cairn-stream")

    def close(self) -> None:
        """Ends the iteration, also in a task that is waiting for an item."""
        self._is_closed = True
        if (reading := self._reading) is not None:
            reading.interrupt()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_exception: object) -> None:
        self.close()

    async def __anext__(self) -> Item:
        if self._has_ended:
            raise StopAsyncIteration
        if self._is_closed:
            raise CairnError("the iterator is closed", cause="SESSION_CLOSED")
        if self._reading is not None:
            raise Usage("another task is reading from this iterator")
        self._reading = Interrupter()
        try:
            await _run(self._thread, self._reading, self._read)
        finally:
            self._reading = None
        if not self._unread:
            self._has_ended = True
            raise StopAsyncIteration
        return self._unread.popleft()

    def _read(self) -> None:
        if self._items is None:
            self._items = self._start()
        if not self._unread:
            self._unread.extend(itertools.islice(self._items, 1))


class Watch(Stream[Item]):
    """The iterator that `Ledger.watch` and `Ledger.follow` return.

    The iteration ends only when the watch or its session is closed. After an exception or a cancellation, the watch
    continues after the last item that it has delivered.
    """

    async def __anext__(self) -> Item:
        try:
            return await super().__anext__()
        except CairnError as error:
            if error.cause == "SESSION_CLOSED":
                raise StopAsyncIteration from None
            raise


class Pages(Stream[dict[str, Version]]):
    """The iterator that `Ledger.list_pages` returns."""

    @property
    def summary(self) -> ListingSummary:
        """The listing without its values. Raises `Usage` until the iteration has ended, because names may be missing."""
        if not isinstance(self._items, listing.Pages):
            raise Usage("the listing has not begun: read all pages first")
        return self._items.summary


def _call(
    method: Callable[Concatenate[blocking.Ledger, Arguments], Result],
) -> Callable[Concatenate[Ledger, Arguments], Coroutine[Any, Any, Result]]:
    @functools.wraps(method)
    async def call(self: Ledger, /, *given: Arguments.args, **named: Arguments.kwargs) -> Result:
        return await _run(self._threads, Interrupter(), lambda: method(self._ledger, *given, **named))

    return call


def _watch(
    method: Callable[Concatenate[blocking.Ledger, Arguments], Iterator[Item]],
) -> Callable[Concatenate[Ledger, Arguments], Watch[Item]]:
    @functools.wraps(method)
    def watch(self: Ledger, /, *given: Arguments.args, **named: Arguments.kwargs) -> Watch[Item]:
        return Watch(lambda: method(self._ledger, *given, **named))

    return watch


def _stream(
    method: Callable[Concatenate[blocking.Ledger, Arguments], Iterator[Item]],
) -> Callable[Concatenate[Ledger, Arguments], Stream[Item]]:
    @functools.wraps(method)
    def stream(self: Ledger, /, *given: Arguments.args, **named: Arguments.kwargs) -> Stream[Item]:
        return Stream(lambda: listing.AllOrError(method(self._ledger, *given, **named)))

    return stream


def _pages(
    method: Callable[Concatenate[blocking.Ledger, Arguments], listing.Pages],
) -> Callable[Concatenate[Ledger, Arguments], Pages]:
    @functools.wraps(method)
    def pages(self: Ledger, /, *given: Arguments.args, **named: Arguments.kwargs) -> Pages:
        return Pages(lambda: method(self._ledger, *given, **named))

    return pages


class _Get(Protocol):
    """The type of `Ledger.get`. A wrapper passes only the first of several overloads on to a type checker."""

    @overload
    async def __call__(
        self, author: str, name: str, *, own_key: Key | None = ..., allow_revoked: bool = ...
    ) -> NamedValue: ...
    @overload
    async def __call__(
        self, author: str, name: str, *, at: Time, own_key: Key | None = ..., allow_revoked: bool = ...
    ) -> PastValue: ...
    @overload
    async def __call__(
        self, author: str, name: str, *, version: int, own_key: Key | None = ..., allow_revoked: bool = ...
    ) -> PastValue: ...


class Ledger:
    """A session like `cairn.Ledger`, whose calls are awaited. An `async with` block closes the session at its end.

    Any number of tasks can share a session. After a fork, the child process must connect again.
    """

    def __init__(self, ledger: blocking.Ledger) -> None:
        self._ledger = ledger
        self._threads = ThreadPoolExecutor(MAX_CALLS, "cairn-call")
        self.chain_id = ledger.chain_id
        #: The ledger's name.
        self.name = ledger.name
        # Closing does not wait, so a signal handler can call it.
        self.close = ledger.close

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_exception: object) -> None:
        self.close()

    @property
    def node(self) -> str:
        """The node that currently receives the requests."""
        return self._ledger.node

    def __repr__(self) -> str:
        return f"<cairn.aio.Ledger {self.chain_id}>"

    record = _call(blocking.Ledger.record)
    sign = _call(blocking.Ledger.sign)
    check = _call(blocking.Ledger.check)
    submit = _call(blocking.Ledger.submit)
    send_draft = _call(blocking.Ledger.send_draft)
    inbox = _call(blocking.Ledger.inbox)
    sign_draft = _call(blocking.Ledger.sign_draft)
    status = _call(blocking.Ledger.status)
    receipt = _call(blocking.Ledger.receipt)
    put = _call(blocking.Ledger.put)
    put_many = _call(blocking.Ledger.put_many)
    delete = _call(blocking.Ledger.delete)
    transaction = _call(blocking.Ledger.transaction)
    draft_transaction = _call(blocking.Ledger.draft_transaction)
    get = cast(_Get, _call(blocking.Ledger.get))
    get_many = _call(blocking.Ledger.get_many)
    history = _call(blocking.Ledger.history)
    cover = _call(blocking.Ledger.cover)
    list_values = _call(blocking.Ledger.list_values)
    find_author = _call(blocking.Ledger.find_author)
    author_entries = _call(blocking.Ledger.author_entries)
    code = _call(blocking.Ledger.code)
    lottery = _call(blocking.Ledger.lottery)
    document = _call(blocking.Ledger.document)
    applicant = _call(blocking.Ledger.applicant)
    value = _call(blocking.Ledger.value)
    trust_file = _call(blocking.Ledger.trust_file)
    size = _call(blocking.Ledger.size)
    list_pages = _pages(blocking.Ledger.list_pages)
    entries = _stream(blocking.Ledger.entries)
    watch = _watch(blocking.Ledger.watch)
    follow = _watch(blocking.Ledger.follow)


def _connect(function: Callable[Arguments, blocking.Ledger]) -> Callable[Arguments, Coroutine[Any, Any, Ledger]]:
    @functools.wraps(function, assigned=["__doc__"])
    async def connect(*given: Arguments.args, **named: Arguments.kwargs) -> Ledger:
        return Ledger(await _run(ThreadPoolExecutor(1), Interrupter(), lambda: function(*given, **named)))

    return connect


connect = _connect(blocking.connect)
