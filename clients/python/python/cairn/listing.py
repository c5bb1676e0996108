"""The current values of a register, at once or in pages."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar

from . import _cairn
from ._objects import ListingSummary, Version
from .errors import Usage
from .proof import version_of

Item = TypeVar("Item")


@dataclass(frozen=True)
class Listing(ListingSummary):
    """The current values in an author's register. Each value is proven to be the latest version of its name."""

    #: The latest versions, by name.
    values: dict[str, Version]


class AllOrError(Iterator[Item]):
    """An iterator that raises its exception again at each later read. A generator would end, as if it were complete."""

    def __init__(self, items: Iterator[Item]) -> None:
        self._items = items
        self._error: BaseException | None = None

    def __next__(self) -> Item:
        if self._error is not None:
            raise self._error
        try:
            return next(self._items)
        except BaseException as error:
            self._error = error
            raise


class Pages(AllOrError[dict[str, Version]]):
    """The iterator that `Ledger.list_pages` returns. Each page has the latest versions of some names, by name.

    A listing cannot continue after an exception, or in the child process after a fork.
    """

    def __init__(self, pages: _cairn.Pages) -> None:
        super().__init__(self._read(pages))
        self._summary: ListingSummary | None = None

    @property
    def summary(self) -> ListingSummary:
        """The listing without its values. Raises `Usage` until the iteration has ended, because names may be missing."""
        if self._summary is None:
            raise Usage("the listing is not complete: read all pages first")
        return self._summary

    def _read(self, pages: _cairn.Pages) -> Iterator[dict[str, Version]]:
        while self._summary is None:
            values, summary = pages.next_page()
            if summary is not None:
                self._summary = ListingSummary(**json.loads(summary))
            elif values:
                yield _by_name(values)


def listing_of(listing: _cairn.Listing) -> Listing:
    """Moves the values out of the native listing."""
    return Listing(**json.loads(listing.summary()), values=_by_name(iter(listing.take_value, None)))


def _by_name(values: Iterable[str]) -> dict[str, Version]:
    return {value["name"]: version_of(value) for value in map(json.loads, values)}
