#!/usr/bin/python3
"""Checks Cairn's reader of workbooks against LibreOffice.

It needs Debian's libreoffice-calc and python3-uno, and `store` also libreoffice-base-drivers.
"""

from __future__ import annotations

import argparse
import collections
import hashlib
import json
import random
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True

import calc
import compare
import formats
import samples

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
STORED_CASES = 1500


def build_reader() -> Path:
    command = ["cargo", "build", "--quiet", "--workspace", "--locked", "--example", "workbook_cells"]
    subprocess.run(command, cwd=ROOT, check=True)
    return ROOT / "target/debug/examples/workbook_cells"


def read(reader: Path, file: Path) -> Any:
    return json.loads(subprocess.run([reader, file], stdout=subprocess.PIPE, check=True).stdout)


def shown(desktop: Any, file: Path, cache: Path | None) -> Any:
    if cache is None:
        return calc.sheets(desktop, file)
    kept = cache / f"{hashlib.sha256(file.read_bytes()).hexdigest()}.json"
    if not kept.exists():
        cache.mkdir(parents=True, exist_ok=True)
        kept.write_text(json.dumps(calc.sheets(desktop, file)))
    return json.loads(kept.read_text())


def compare_folder(desktop: Any, reader: Path, options: argparse.Namespace) -> bool:
    counts: collections.Counter[str] = collections.Counter()
    cells: collections.Counter[str] = collections.Counter()
    for file in sorted(it for it in options.folder.rglob("*") if it.is_file()):
        result = compare.workbook(read(reader, file), shown(desktop, file, options.cache))
        counts[result.verdict] += 1
        cells.update(result.cells)
        print(f"{result.verdict}: {file.relative_to(options.folder)}", flush=True)
        for line in result.lines[: options.lines]:
            print(f"    {line}")
        if len(result.lines) > options.lines:
            print(f"    and {len(result.lines) - options.lines} more")
    for title, counted in [("files", counts), ("cells", cells)]:
        print(f"\n{title}")
        for name, count in counted.most_common():
            print(f"{count:9,}  {name}")
    return counts[compare.DIFFERENT] == 0


def expected(desktop: Any, cases: list[formats.Case], folder: Path) -> list[str]:
    """What LibreOffice shows for each case. In English it does not know the Chinese name of General."""
    file = folder / "expected.xlsx"
    formats.write([(code.replace("G/通用格式", "General"), value) for code, value in cases], file)
    texts = {cell["row"]: cell["text"] for sheet in calc.sheets(desktop, file) or [] for cell in sheet["cells"]}
    return [texts[row] for row in range(len(cases))]


def compare_formats(desktop: Any, reader: Path, options: argparse.Namespace) -> bool:
    cases = formats.cases(options.seed, options.cases)
    with tempfile.TemporaryDirectory() as name:
        theirs = expected(desktop, cases, Path(name))
        formats.write(cases, Path(name) / "cases.xlsx")
        ours = {cell["row"]: cell for cell in read(reader, Path(name) / "cases.xlsx")["sheets"][0]["cells"]}
    asked = {row for row, cell in ours.items() if cell["is_asked"]}
    texts = [ours[row]["text"] if row in ours else "" for row in range(len(cases))]
    wrong = [row for row, text in enumerate(texts) if row not in asked and text.split() != theirs[row].split()]
    # The shortest formats show a fault best.
    for row in sorted(wrong, key=lambda row: len(cases[row][0]))[: options.lines]:
        print(f"{cases[row][0]}  {cases[row][1]!r}: Cairn {texts[row]!r}, LibreOffice {theirs[row]!r}")
    same = len(cases) - len(asked) - len(wrong)
    print(f"seed {options.seed}: {same} same, {len(asked)} asked, {len(wrong)} different")
    return not wrong


def store(desktop: Any) -> None:
    cases = formats.cases(1, STORED_CASES)
    with tempfile.TemporaryDirectory() as name:
        rows = [[*case, text] for case, text in zip(cases, expected(desktop, cases, Path(name)))]
    lines = "".join(json.dumps(row, ensure_ascii=False) + "\n" for row in rows)
    (HERE / "saved/formats.jsonl").write_text(lines, encoding="utf-8")
    samples.save(desktop, HERE / "saved")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--reader", type=Path, help="the example workbook_cells, if it is built already")
    parser.add_argument("--lines", type=int, default=10, help="differences to print for each file")
    commands = parser.add_subparsers(dest="command", required=True)
    folder = commands.add_parser("compare", help="compare every cell of every workbook in a folder")
    folder.add_argument("folder", type=Path)
    folder.add_argument("--cache", type=Path, help="a folder that keeps what LibreOffice showed")
    live = commands.add_parser("formats", help="compare random values with random number formats")
    live.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    live.add_argument("--cases", type=int, default=5000, help="at most 9000: LibreOffice has a limit of formats")
    commands.add_parser("store", help="write the files in saved/ again, which the tests read")
    options = parser.parse_args()
    if options.command == "store":
        with calc.started() as desktop:
            store(desktop)
        return 0
    reader = options.reader or build_reader()
    with calc.started() as desktop:
        run = compare_folder if options.command == "compare" else compare_formats
        return 0 if run(desktop, reader, options) else 1


if __name__ == "__main__":
    sys.exit(main())
