"""Makes random values with number formats as offices write them, and a workbook that has them."""

from __future__ import annotations

import random
import zipfile
from pathlib import Path
from typing import Union
from xml.sax.saxutils import escape, quoteattr

Case = tuple[str, Union[float, str]]

LITERALS = ['"A-"', '"第"', '"号"', '"/"', '"No. "', '"0"', '"a;b"', '"%"', '"."', '"General"', '"e+"', '"@"', '"年"']
LITERALS += ["\\-", "\\/", "\\A", "\\ ", "\\(", "\\#", "-", "(", ")", " ", "$", "¥", "室", "_)", "_ ", "* ", '""', "+"]
COLOURS = ["[Red]", "[Blue]", "[GREEN]", "[Color10]"]
LOCALES = ["[$-804]", "[$-409]", "[$-404]", "[$¥-804]", "[$$-409]", "[$€-2]"]
DIGITS = ["0", "00", "000000", "#", "###0", "0#", "??0", "0.0", "0.00", "0.000", "#.00", "0.0#", "0.##", "0.0?"]
DIGITS += ["#,##0", "#,##0.00", "#,###", "0,000", "0%", "0.00%", "000000000000000000"]
FIELDS = [["yyyy", "m", "d"], ["yy", "mm", "dd"], ["m", "d"], ["yyyy", "mm"], ["d", "mmm", "yy"], ["mmmm", "yyyy"]]
FIELDS += [["dddd", "d", "mm"], ["ddd", "d"], ["h", "mm"], ["hh", "mm", "ss"], ["mm", "ss"], ["h", "m", "s"]]
FIELDS += [["YYYY", "MM", "DD", "HH", "MM", "SS"], ["h", "mm", "AM/PM"], ["[h]", "mm", "ss"], ["[mm]", "ss"]]
FIELDS += [["mm", "ss.0"], ["h", "mm", "ss.000"], ["m", "d", "h", "mm"], ["yyyy"], ["mm"]]
FIELDS += [["h", "mm", "d", "m"], ["m", "s"], ["ss", "mm"], ["d", "h", "mm"], ["h", "AM/PM", "mmm"]]
SEPARATORS = ["-", "/", "\\-", "\\/", ":", " ", "\\ ", '"年"', '"月"', '"时"', "\\.", ", ", '"/"', "_ "]
# Most of these are a question to the person.
RARE = ["0.00E+00", "# ?/?", "#,##0,", "[DBNum1][$-804]General", "[DBNum2]0", "[$-804]aaaa", "*00", "[White]0"]
RARE += ['上午/下午h"时"mm"分"', "[$-411]ge.m.d", "[$-2000000]0", "0!.0", '"A-"@', "@", ";;;", "0;;", "General;;"]
TEXTS = ["@", '"A-"@', '@"号"', "_(@_)", '"无"', "General", "", "[Red]@", "@\\-@"]


def maybe(rng: random.Random, chance: float, choices: list[str]) -> str:
    return rng.choice(choices) if rng.random() < chance else ""


def section(rng: random.Random) -> str:
    kind = rng.random()
    if kind < 0.3:
        core = rng.choice(["General", "General", "G/通用格式"])
    elif kind < 0.55:
        groups = [rng.choice(["0", "00", "0000", "#", "###", "#0"]) for _ in range(rng.randint(2, 3))]
        core = rng.choice(LITERALS).join(groups)
    elif kind < 0.95:
        core = rng.choice(DIGITS)
    else:
        core = rng.choice(['"-"', '"无"', '"-"??'])
    before, after = ("".join(maybe(rng, 0.3, LITERALS) for _ in range(2)) for _ in range(2))
    code = maybe(rng, 0.2, COLOURS) + maybe(rng, 0.15, LOCALES) + before + core + after
    # Programs allow only one fill character in a section.
    return code if code.count("* ") < 2 else section(rng)


def number_format(rng: random.Random) -> str:
    sections = [section(rng) for _ in range(rng.choice([1, 1, 1, 2, 2, 3]))]
    if len(sections) > 1 and rng.random() < 0.3:
        for at in range(rng.randint(1, 2)):
            condition = f"[{rng.choice(['<', '<=', '=', '>', '>=', '<>'])}{rng.choice([0, 1, 100, 9999999])}]"
            sections[at] = condition + sections[at]
    elif len(sections) == 3 and rng.random() < 0.7:
        sections.append(rng.choice(TEXTS))
    elif rng.random() < 0.15:
        sections.append(rng.choice(TEXTS[:4]))
    return ";".join(sections)


def value(rng: random.Random) -> float | str:
    kind = rng.random()
    if kind < 0.1:
        return rng.choice(["301", "M1", "测试甲"])
    if kind < 0.3:
        return rng.choice([0, 1, 100, 0.5, 1.005, 2.675, 9.995, 999.5, 0.004, 0.045, 9999999])
    digits = rng.randint(1, 15)
    decimals = rng.choice([0, 0, 0, 1, 2, 3]) if digits < 10 else 0
    return float(f"{rng.choice([1, 1, 1, -1]) * rng.randrange(10**digits)}e-{decimals}")


def date(rng: random.Random) -> Case:
    first, *others = rng.choice(FIELDS)
    code = first + "".join(rng.choice(SEPARATORS) + field for field in others) + maybe(rng, 0.2, ['"日"', "_)"])
    code = maybe(rng, 0.1, COLOURS) + maybe(rng, 0.3, LOCALES[:3]) + code + maybe(rng, 0.3, [";@"])
    # LibreOffice counts the days before March 1900 in another way than Excel, and cuts seconds off where
    # Excel rounds them.
    seconds = rng.choice([0, rng.randrange(86400)]) + (rng.choice([0, 0.5]) if ".0" in code else 0)
    return code, rng.randrange(61, 400 if "[h]" in code or "[mm]" in code else 80_000) + seconds / 86400


def cases(seed: int, count: int) -> list[Case]:
    rng = random.Random(seed)
    made: list[Case] = []
    for _ in range(count):
        kind = rng.random()
        code, it = date(rng) if kind < 0.2 else (rng.choice(RARE) if kind < 0.24 else number_format(rng), value(rng))
        # LibreOffice multiplies a percentage in binary, so that it rounds 100.5% down.
        made.append((code, round(it, 2) if "%" in code and isinstance(it, float) else it))
    return made


def write(rows: list[Case], file: Path) -> None:
    """Writes an .xlsx file with one case in each row, so that the codes reach both programs as they are."""
    spaces = "http://schemas.openxmlformats.org"
    main, kinds = f'xmlns="{spaces}/spreadsheetml/2006/main"', f"{spaces}/officeDocument/2006/relationships"

    def links(*targets: tuple[str, str]) -> str:
        each = (f'<Relationship Id="{kind}" Type="{kinds}/{kind}" Target="{path}"/>' for kind, path in targets)
        return f'<Relationships xmlns="{spaces}/package/2006/relationships">{"".join(each)}</Relationships>'

    def row(at: int, it: float | str) -> str:
        content = f't="inlineStr"><is><t>{escape(it)}</t></is>' if isinstance(it, str) else f"><v>{it!r}</v>"
        return f'<row r="{at}"><c r="A{at}" s="{at}" {content}</c></row>'

    codes = "".join(f'<numFmt numFmtId="{at}" formatCode={quoteattr(it[0])}/>' for at, it in enumerate(rows, 200))
    styles = "".join(f'<xf numFmtId="{200 + at}" xfId="0" applyNumberFormat="1"/>' for at in range(len(rows)))
    cells = "".join(row(at, it[1]) for at, it in enumerate(rows, 1))
    workbook = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet.main+xml"
    parts = {
        "[Content_Types].xml": f'<Types xmlns="{spaces}/package/2006/content-types">'
        f'<Override PartName="/xl/workbook.xml" ContentType="{workbook}"/></Types>',
        "_rels/.rels": links(("officeDocument", "xl/workbook.xml")),
        "xl/_rels/workbook.xml.rels": links(("worksheet", "sheet.xml"), ("styles", "styles.xml")),
        "xl/workbook.xml": f'<workbook {main} xmlns:r="{kinds}"><sheets>'
        '<sheet name="cases" sheetId="1" r:id="worksheet"/></sheets></workbook>',
        "xl/styles.xml": f"<styleSheet {main}><numFmts>{codes}</numFmts><cellStyleXfs><xf/></cellStyleXfs>"
        f"<cellXfs><xf/>{styles}</cellXfs></styleSheet>",
        "xl/sheet.xml": f"<worksheet {main}><sheetData>{cells}</sheetData></worksheet>",
    }
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in parts.items():
            archive.writestr(name, content)
