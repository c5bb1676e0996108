"""Generates the types of the Python and JavaScript libraries from ledger/json/results.schema.json.

tools/scripts/lint runs this script, and installs the generators. With --store, the script writes the files. Otherwise it
fails if one of them is out of date.
"""

from __future__ import annotations

import copy
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
NOTICE = "tools/generate writes this file from the Rust types in ledger/json. Do not edit it."
#: The results that Python returns as objects. It returns all others as dictionaries.
OBJECTS = ["Change", "ChangedVersion", "ListingSummary", "Status", "VersionFacts", "Written"]

Schemas = dict[str, Any]


def in_declared_order(schema: dict[str, Any]) -> dict[str, Any]:
    """The file sorts properties by name, but lists the required ones in the order of the Rust type."""
    properties = schema["properties"]
    return {**schema, "properties": {**{name: properties[name] for name in schema["required"]}, **properties}}


def generate(command: list[str], schemas: Schemas) -> str:
    root = {"title": "Results", "anyOf": [{"$ref": f"#/$defs/{name}"} for name in schemas], "$defs": schemas}
    return subprocess.check_output(command, input=json.dumps(root), text=True)


def with_bare_references(schema: dict[str, Any]) -> dict[str, Any]:
    """For a reference with a description, json2ts would declare a copy of the type."""
    fields = schema["properties"].items()
    return {**schema, "properties": {name: {"$ref": field["$ref"]} if "$ref" in field else field for name, field in fields}}


def typescript(schemas: Schemas) -> str:
    schemas = {name: with_bare_references(schema) for name, schema in schemas.items()}
    options = ["--no-additionalProperties", "--no-unknownAny", "--style.printWidth=120", f"--bannerComment=// {NOTICE}"]
    return generate([str(ROOT / "web/node_modules/.bin/json2ts"), *options], schemas)


def python(schemas: Schemas, *options: str) -> str:
    command = [
        str(Path(sys.executable).with_name("datamodel-codegen")),
        "--input-file-type=jsonschema",
        "--skip-root-model",
        "--enum-field-as-literal=all",
        "--use-schema-description",
        "--use-field-description",
        "--use-single-line-docstring",
        "--use-double-quotes",
        *["--formatters", "ruff-check", "ruff-format"],
        f"--custom-file-header=# {NOTICE}",
    ]
    return generate([*command, *options], schemas)


def python_objects(schemas: Schemas) -> str:
    objects = {name: copy.deepcopy(schemas[name]) for name in OBJECTS}
    # The library decodes the hex digits of values.
    for name in ("ChangedVersion", "VersionFacts"):
        objects[name]["properties"]["value"]["format"] = "binary"
    objects["Version"] = objects.pop("VersionFacts")
    return python(objects, "--output-model-type=dataclasses.dataclass", "--frozen-dataclasses")


def python_dictionaries(schemas: Schemas) -> str:
    # The facts of a name contain versions, too.
    omitted = {*OBJECTS, "ListedValue"} - {"VersionFacts"}
    dictionaries = {name: schema for name, schema in schemas.items() if name not in omitted}
    return python(dictionaries, "--output-model-type=typing.TypedDict")


def main() -> None:
    described = json.loads((ROOT / "ledger/json/results.schema.json").read_text(encoding="utf-8"))["$defs"]
    schemas = {name: in_declared_order(schema) for name, schema in described.items()}
    files = {
        "clients/javascript/src/results.ts": typescript(schemas),
        "clients/python/python/cairn/_objects.py": python_objects(schemas),
        "clients/python/python/cairn/_facts.pyi": python_dictionaries(schemas),
    }
    for name, text in files.items():
        if "--store" in sys.argv:
            (ROOT / name).write_text(text, encoding="utf-8")
        elif (ROOT / name).read_text(encoding="utf-8") != text:
            sys.exit(f"{name} is out of date: run tools/generate")


if __name__ == "__main__":
    main()
