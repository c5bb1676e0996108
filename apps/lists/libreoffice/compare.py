"""Compares the cells that Cairn reads with those that LibreOffice shows."""

from __future__ import annotations

import collections
import dataclasses
import datetime
import re
from typing import Any

SAME = "same"
ASKED = "same, apart from cells that Cairn asks about"
REFUSED = "refused, and LibreOffice opens no workbook either"
REFUSED_ALONE = "refused, although LibreOffice opens it"
ALONE = "read, but LibreOffice opens no workbook"
TEXT = "no workbook, and read as text"
DIFFERENT = "different"


@dataclasses.dataclass
class Result:
    verdict: str
    lines: list[str] = dataclasses.field(default_factory=list)
    cells: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)


def workbook(ours: Any, theirs: Any) -> Result:
    if "refusal" in ours:
        return Result(REFUSED if theirs is None else REFUSED_ALONE, [ours["refusal"]])
    if ours["sheets"] is None:
        return Result(TEXT)
    if theirs is None:
        return Result(ALONE)
    result = Result(SAME)
    # Sheets are matched by their order, because LibreOffice changes names that it does not allow.
    named = {sheet["name"] for sheet in ours["sheets"]}
    shown = [it for it in theirs if it["name"] in named or any(cell["text"].strip() for cell in it["cells"])]
    if len(shown) != len(ours["sheets"]):
        names = [[sheet["name"] for sheet in sheets] for sheets in (ours["sheets"], shown)]
        return Result(DIFFERENT, [f"sheets with content: Cairn {names[0]}, LibreOffice {names[1]}"])
    for our_sheet, their_sheet in zip(ours["sheets"], shown):
        sheet(our_sheet, their_sheet, result)
    result.verdict = DIFFERENT if result.lines else ASKED if result.cells["asked about"] else SAME
    return result


def sheet(ours: Any, theirs: Any, result: Result) -> None:
    if ours["is_hidden"] != theirs["is_hidden"]:
        result.lines.append(f"{ours['name']}: only one program hides this sheet")
    our_cells, their_cells = ({(it["row"], it["column"]): it for it in one["cells"]} for one in (ours, theirs))
    for row, column in sorted(our_cells.keys() | their_cells.keys()):
        our, their = our_cells.get((row, column)), their_cells.get((row, column))
        kind = cell(our, their)
        result.cells[kind or DIFFERENT] += 1
        if kind is None:
            result.lines.append(f"{ours['name']} R{row + 1}C{column + 1}: Cairn {told(our)}, LibreOffice {told(their)}")


def told(cell: Any) -> str:
    if cell is None:
        return "nothing"
    marks = [name[3:] for name in ("is_hidden", "is_struck", "is_formula") if cell.get(name)]
    number = [] if cell.get("number") is None else [f"{cell['number']!r} as {cell['format']}"]
    return " ".join([repr(cell["text"]), *(f"({it})" for it in marks + number)])


def cell(ours: Any, theirs: Any) -> str | None:
    """How a cell compares. None: it differs, and not on purpose."""
    our_words, their_words = (("" if it is None else str(it["text"])).split() for it in (ours, theirs))
    if ours is not None and ours["is_asked"]:
        return "asked about"
    if ours is not None and ours["is_copy"] and not their_words:
        return "copy of a merged cell"
    if ours is None or theirs is None:
        return SAME if our_words == their_words else None
    if any(theirs[mark] and not ours[mark] for mark in ("is_hidden", "is_struck")):
        return None
    if our_words == their_words:
        return SAME
    if {"TRUE": 1, "FALSE": 0}.get(ours["text"], "") == theirs["number"]:
        return "TRUE or FALSE, which LibreOffice shows as 1 or 0"
    if theirs["number"] is None:
        return None
    if ours["is_date"]:
        return "date as in ISO 8601" if is_same_date(ours["text"], theirs) else None
    is_plain = theirs["format"] in ("General", "@") or abs(theirs["number"]) >= 1e15
    is_number = re.fullmatch(r"-?[0-9.]+(E\+[0-9]+)?", ours["text"])
    if is_plain and is_number and abs(float(ours["text"]) - theirs["number"]) <= abs(theirs["number"]) * 1e-14:
        return "number with all its digits"
    return None


def is_same_date(text: str, theirs: Any) -> bool:
    """Whether LibreOffice shows this date in the format of the system."""
    if not re.fullmatch(r"M/D/YYYY( H:MM)?|MM/DD/YYYY( HH:MM)?|\[\$-F800\].*", theirs["format"], re.IGNORECASE):
        return False
    seconds = datetime.timedelta(seconds=round(theirs["number"] * 86400))
    time = datetime.datetime.fromisoformat(theirs["epoch"]) + seconds
    return text in (f"{time:%Y-%m-%d}", f"{time:%Y-%m-%d} {time.hour}:{time:%M}")
