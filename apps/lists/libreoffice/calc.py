"""Runs LibreOffice Calc without a window, and asks it what a workbook shows."""

from __future__ import annotations

import contextlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import uno  # type: ignore[import-not-found]

# com.sun.star.sheet.CellFlags: numbers, dates, texts and formulas.
CONTENT = 1 | 2 | 4 | 16
START_SECONDS = 120


def properties(**values: Any) -> tuple[Any, ...]:
    return tuple(uno.createUnoStruct("com.sun.star.beans.PropertyValue", name, 0, it, 0) for name, it in values.items())


@contextlib.contextmanager
def started() -> Iterator[Any]:
    """The desktop of a new process with an empty profile, so that nobody's settings change the result."""
    with tempfile.TemporaryDirectory(prefix="cairn-calc-") as profile:
        address = f"pipe,name={Path(profile).name};urp;"
        command = ["nice", "soffice", "--headless", "--norestore", f"--accept={address}"]
        command.append(f"-env:UserInstallation={Path(profile).as_uri()}")
        process = subprocess.Popen(command, env={"PATH": "/usr/bin:/bin", "HOME": profile, "LANG": "en_US.UTF-8"})
        local = uno.getComponentContext()
        resolver = local.ServiceManager.createInstanceWithContext("com.sun.star.bridge.UnoUrlResolver", local)
        for _ in range(START_SECONDS):
            with contextlib.suppress(uno.getClass("com.sun.star.connection.NoConnectException")):
                context = resolver.resolve(f"uno:{address}StarOffice.ComponentContext")
                break
            time.sleep(1)
        else:
            process.terminate()
            raise SystemExit("LibreOffice did not start")
        desktop = context.ServiceManager.createInstanceWithContext("com.sun.star.frame.Desktop", context)
        try:
            yield desktop
        finally:
            with contextlib.suppress(uno.getClass("com.sun.star.lang.DisposedException")):
                desktop.terminate()
            process.wait()


def load(desktop: Any, url: str, is_read_only: bool = False) -> Any:
    """Opens a document. It runs no macros, and follows no links."""
    options = properties(Hidden=True, ReadOnly=is_read_only, MacroExecutionMode=0, UpdateDocMode=0)
    return desktop.loadComponentFromURL(url, "_blank", 0, options)


def sheets(desktop: Any, file: Path) -> list[dict[str, Any]] | None:
    """All sheets with their cells. None if LibreOffice does not open the file as a workbook."""
    try:
        document = load(desktop, file.resolve().as_uri(), is_read_only=True)
    except (uno.getClass("com.sun.star.lang.IllegalArgumentException"), uno.getClass("com.sun.star.io.IOException")):
        return None
    if document is None:
        return None
    try:
        if not document.supportsService("com.sun.star.sheet.SpreadsheetDocument"):
            return None
        # Sheets with a link are LibreOffice's copies of other files.
        own = [sheet for sheet in document.Sheets if not sheet.getLinkUrl()]
        return [{"name": it.Name, "is_hidden": not it.IsVisible, "cells": list(cells(document, it))} for it in own]
    finally:
        document.close(True)


def cells(document: Any, sheet: Any) -> Iterator[dict[str, Any]]:
    visible = sheet.queryVisibleCells().RangeAddresses
    epoch = document.NullDate
    codes: dict[int, str] = {}
    for area in sheet.queryContentCells(CONTENT):
        start = area.RangeAddress
        for down, (values, formulas) in enumerate(zip(area.DataArray, area.FormulaArray)):
            for right, (value, formula) in enumerate(zip(values, formulas)):
                cell = area.getCellByPosition(right, down)
                row, column = start.StartRow + down, start.StartColumn + right
                strike, key = cell.getPropertyValues(("CharStrikeout", "NumberFormat"))
                if key not in codes:
                    codes[key] = document.NumberFormats.getByKey(key).FormatString
                around = (it for it in visible if it.StartRow <= row <= it.EndRow)
                yield {
                    "row": row,
                    "column": column,
                    "text": cell.getString(),
                    "number": value if isinstance(value, float) else None,
                    "format": codes[key],
                    "epoch": f"{epoch.Year}-{epoch.Month:02}-{epoch.Day:02}",
                    "is_formula": formula.startswith("="),
                    "is_struck": strike not in (0, 3, None),
                    "is_hidden": not any(it.StartColumn <= column <= it.EndColumn for it in around),
                }
