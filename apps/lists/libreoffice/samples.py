"""Has LibreOffice save small lists of invented people, in every format that it writes."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import calc
import uno  # type: ignore[import-not-found]

FILTERS = {
    "xlsx": "Calc MS Excel 2007 XML",
    "xls": "MS Excel 97",
    "ods": "calc8",
    "xlsm": "Calc MS Excel 2007 VBA XML",
    "xltx": "Calc MS Excel 2007 XML Template",
    "xlt": "MS Excel 97 Vorlage/Template",
    "ots": "calc8_template",
    "csv": "Text - txt - csv (StarCalc)",
    "fods": "OpenDocument Spreadsheet Flat XML",
    "html": "HTML (StarCalc)",
    "dif": "DIF",
    "slk": "SYLK",
    "dbf": "dBase",
    "iso.xlsx": "Calc Office Open XML",
    "xml": "MS Excel 2003 XML",
    "uos": "UOF spreadsheet",
    "xhtml": "XHTML Calc File",
}
# Commas, quotation marks and UTF-8.
OPTIONS = {"csv": "44,34,76", "dif": "UTF-8", "dbf": "UTF-8"}
WORKBOOKS = ["xlsx", "xls", "ods"]

# A name, a value and its format.
PEOPLE: list[tuple[str, float | str, str]] = [
    ("测试甲", "690101196001011076", "@"),
    ("测试𠮷", 123, "000000"),
    ("测试丙", 301, '"A-"General'),
    ("测试丁", 302, '"第"General"号"'),
    ("测试戊", 4301, '0"/"00'),
    ("Test <&> _x0041_", 690101196001, 'General"号"'),
    ("测试庚", "303", '"B-"@'),
    ("测试辛", 1.005, "0.00"),
    ("测试壬", 46093, 'YYYY"年"M"月"D"日"'),
    ("测试癸", '="M"&(6*7)', "General"),
]


def new_list(desktop: Any) -> Any:
    document = calc.load(desktop, "private:factory/scalc")
    sheet, codes = document.Sheets[0], document.NumberFormats
    sheet.Name = "名单"
    sheet.Columns[1].Width = 6000
    english = uno.createUnoStruct("com.sun.star.lang.Locale", "en", "US", "")
    for row, (name, value, code) in enumerate([("name", "id", "General"), *PEOPLE]):
        sheet.getCellByPosition(0, row).String = name
        cell, key = sheet.getCellByPosition(1, row), codes.queryKey(code, english, False)
        if not isinstance(value, str):
            cell.Value = float(value)
        elif value.startswith("="):
            cell.Formula = value
        else:
            cell.String = value
        cell.NumberFormat = codes.addNew(code, english) if key == -1 else key
    return document


def hide(document: Any) -> None:
    """Adds one of everything that a person is asked about."""
    sheet = document.Sheets[0]
    sheet.Rows[2].IsVisible = False
    sheet.getCellRangeByName("A4").CharStrikeout = 1
    sheet.getCellRangeByName("A5").CharColor = 0xFFFFFF
    sheet.getCellRangeByName("C1").String = "remarks"
    sheet.Columns[2].IsVisible = False
    sheet.Annotations.insertNew(sheet.getCellRangeByName("B2").CellAddress, "A comment")
    for name, area, look, value in [("Struck", "B7:B8", "CharStrikeout", 1), ("Red", "A9:A10", "CharColor", 0xFF0000)]:
        style = document.createInstance("com.sun.star.style.CellStyle")
        document.StyleFamilies["CellStyles"].insertByName(name, style)
        style.setPropertyValue(look, value)
        cells = sheet.getCellRangeByName(area)
        rules = cells.ConditionalFormat
        equal = uno.Enum("com.sun.star.sheet.ConditionOperator", "EQUAL")
        rules.addNew(calc.properties(Operator=equal, Formula1="1", StyleName=name))
        cells.ConditionalFormat = rules
    document.Sheets.insertNewByName("补报", 1)
    document.Sheets[1].getCellByPosition(0, 0).String = "M99"
    document.Sheets[1].IsVisible = False


def save(desktop: Any, folder: Path) -> None:
    def store(name: str, extension: str) -> None:
        options = calc.properties(FilterName=FILTERS[extension], FilterOptions=OPTIONS.get(extension, ""))
        document.storeToURL((folder / f"{name}.{extension}").as_uri(), options)

    document = new_list(desktop)
    for extension in FILTERS:
        store("list", extension)
    hide(document)
    for extension in WORKBOOKS:
        store("hiding", extension)
    document.close(True)
