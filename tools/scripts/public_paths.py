"""Lists the public paths of Rust crates from rustdoc's JSON, and checks them against the lists of promised ones.

A path is what another crate can write, wherever the item is defined: re-exports, globs and type aliases are followed,
though not into other crates. Signatures are not compared. The JSON has no items with #[doc(hidden)].
"""

from __future__ import annotations

import argparse
import json
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

RELEASED = Path(__file__).with_name("released-paths.txt")
ADDED = Path(__file__).with_name("added-paths.txt")
FORMAT_VERSION = 57  # of Rust 1.95
# Derives add these, and no program can name them.
UNSTABLE_TRAITS = {"StructuralPartialEq", "TrivialClone"}
HEADER = """\
# The public paths of all releases, written by `tools/api --record` and checked by tools/scripts/rustdoc.
# Each line has a module, type, trait or variant, and its members: name() is a function, +Name an implemented trait.
"""


class Crate:
    """The JSON of one crate, made without --document-private-items."""

    def __init__(self, document: Json) -> None:
        if document["format_version"] != FORMAT_VERSION:
            sys.exit(f"rustdoc's JSON has format {document['format_version']}: adapt {__file__} to it")
        self.index: dict[str, Json] = document["index"]
        self.definitions: dict[str, Json] = document["paths"]
        self.root = self.index[str(document["root"])]

    def paths(self) -> set[str]:
        return {path for path, _ in self.paths_below(self.root["name"], self.root, ())}

    def public(self, kind: str) -> Iterator[tuple[str, Json]]:
        """The items of one kind, under each of their paths."""
        found = self.paths_below(self.root["name"], self.root, ())
        return ((path, item) for path, item in found if item is not None and kind in item["inner"])

    def definition(self, id_: int) -> str:
        """Where a type is defined. Unlike its id, this is the same in the JSON of every crate."""
        return "::".join(self.definitions.get(str(id_), {}).get("path", []))

    def types_in(self, value: object) -> Iterator[str]:
        """The definitions of the types that a part of the JSON names."""
        if isinstance(value, dict):
            if "resolved_path" in value:
                yield self.definition(value["resolved_path"]["id"])
            value = list(value.values())
        if isinstance(value, list):
            for part in value:
                yield from self.types_in(part)

    def field_types(self, item: Json) -> Iterator[str]:
        """The definitions of the types in the fields of a struct, or of an enum's variants."""
        for _, member in self.paths_below("", item, ()):
            if member is not None:
                yield from self.types_in(member["inner"].get("struct_field"))

    def needs_full_literal(self, struct: Json) -> bool:
        """Whether programs can write a literal of this struct, but cannot end it with `..Default::default()`."""
        shape = struct["inner"]["struct"]["kind"]
        is_public = "plain" in shape and not shape["plain"]["has_stripped_fields"]
        return is_public and "non_exhaustive" not in struct["attrs"] and "+Default" not in dict(self.members(struct))

    def paths_below(self, path: str, item: Json, ancestors: tuple[int, ...]) -> Iterator[tuple[str, Json | None]]:
        # A module may re-export one that contains it.
        if item["id"] in ancestors:
            return
        for name, member in self.members(item):
            is_function = member is not None and "function" in member["inner"]
            yield f"{path}::{name}{'()' if is_function else ''}", member
            if member is not None:
                yield from self.paths_below(f"{path}::{name}", member, (*ancestors, item["id"]))

    def members(self, item: Json) -> Iterator[tuple[str, Json | None]]:
        """The names directly below an item, each with its definition if this crate has one."""
        ((kind, inner),) = item["inner"].items()
        if kind == "module":
            yield from self.exports(item, set())
        elif kind == "type_alias":
            for target in self.items([inner["type"].get("resolved_path", {}).get("id")]):
                yield from self.members(target)
        elif kind == "trait":
            yield from self.named(inner["items"])
        elif kind == "variant":
            yield from self.named(fields(inner["kind"]))
        elif kind == "struct":
            yield from self.named(fields(inner["kind"]))
            yield from self.implemented(item["id"], inner["impls"])
        elif kind == "enum":
            yield from self.named(inner["variants"])
            yield from self.implemented(item["id"], inner["impls"])

    def exports(self, source: Json, visited: set[int]) -> Iterator[tuple[str, Json | None]]:
        """What `use source::*` imports from a module or an enum."""
        if source["id"] in visited:
            return
        visited.add(source["id"])
        if "enum" in source["inner"]:
            yield from self.named(source["inner"]["enum"]["variants"])
            return
        for item in self.items(source["inner"]["module"]["items"]):
            if item["visibility"] != "public":
                continue
            use = item["inner"].get("use")
            if use is None:
                yield item["name"], item
                continue
            target = self.index.get(str(use["id"]))
            if not use["is_glob"]:
                yield use["name"], target
            elif target is not None:
                yield from self.exports(target, visited)

    def implemented(self, type_id: int, ids: list[int]) -> Iterator[tuple[str, Json | None]]:
        """A type's own methods and constants, and its traits except automatic and blanket ones."""
        for item in self.items(ids):
            impl = item["inner"]["impl"]
            is_for_type = impl["for"].get("resolved_path", {}).get("id") == type_id
            if impl["trait"] is None:
                yield from self.named(impl["items"])
            elif is_for_type and not impl["is_synthetic"] and impl["blanket_impl"] is None:
                trait = impl["trait"]["path"].rpartition("::")[2]
                if trait not in UNSTABLE_TRAITS:
                    yield f"+{trait}", None

    def named(self, ids: Iterable[int | None]) -> Iterator[tuple[str, Json]]:
        return ((item["name"], item) for item in self.items(ids))

    def items(self, ids: Iterable[int | None]) -> Iterator[Json]:
        """Private items and those of other crates are not in the index."""
        return (self.index[str(id_)] for id_ in ids if str(id_) in self.index)


def fields(shape: Json | str) -> list[int | None]:
    """The ids of a struct's or a variant's fields. Private fields of a tuple are None."""
    if isinstance(shape, str):
        return []
    ((kind, inner),) = shape.items()
    return list(inner if kind == "tuple" else inner["fields"])


def argument_structs(crates: list[Crate]) -> set[str]:
    """The paths of the structs that need a full literal and that a function takes, also inside another type."""
    contents: dict[str, list[str]] = {}
    pending: list[str] = []
    for crate in crates:
        for _, item in (*crate.public("struct"), *crate.public("enum")):
            contents[crate.definition(item["id"])] = list(crate.field_types(item))
        for _, item in crate.public("function"):
            pending += crate.types_in(item["inner"]["function"]["sig"]["inputs"])
    taken = set()
    while pending:
        taken.add(definition := pending.pop())
        pending += contents.pop(definition, [])
    return {
        path
        for crate in crates
        for path, item in crate.public("struct")
        if crate.definition(item["id"]) in taken and crate.needs_full_literal(item)
    }


def new_argument_fields(released: list[Crate], current: list[Crate]) -> list[str]:
    """The fields that the literals of released programs lack."""
    old, new = ({path for crate in it for path, _ in crate.public("struct_field")} for it in (released, current))
    structs = argument_structs(released)
    return sorted(path for path in new - old if path.rpartition("::")[0] in structs)


def read_crates(folder: Path) -> list[Crate]:
    return [Crate(json.loads(file.read_bytes())) for file in folder.glob("cairn_*.json")]


def read_paths(files: Iterable[Path]) -> set[str]:
    return {path for file in files for path in Crate(json.loads(file.read_bytes())).paths()}


def format_list(paths: set[str]) -> str:
    members = defaultdict(list)
    for path in paths:
        parent, _, name = path.rpartition("::")
        members[parent].append(name)
    return "".join(f"{parent}: {' '.join(sorted(names))}\n" for parent, names in sorted(members.items()))


def parse_list(text: str) -> set[str]:
    lines = (line.partition(": ") for line in text.splitlines() if not line.startswith("#"))
    return {f"{parent}::{name}" for parent, _, names in lines for name in names.split()}


def outermost(paths: set[str]) -> list[str]:
    """The paths, without the members of any of them."""
    return sorted(path for path in paths if path.rpartition("::")[0] not in paths)


def problems(released: set[str], added: set[str], current: set[str]) -> Iterator[str]:
    """Says where the current paths differ from those that are released or were added on purpose."""
    if gone := released - current:
        yield (
            "These public paths were released and are gone. Keep each with `pub use` or a #[deprecated] wrapper:\n"
            + "".join(f"{path}\n" for path in outermost(gone))
        )
    if new := current - released - added:
        yield (
            "These paths are new, and the next release would promise them for ever. Make them private, or\n"
            f"#[doc(hidden)] if only Cairn's own crates need them. If users need them, add these lines to {ADDED}:\n"
            + format_list(new)
        )
    if obsolete := added - (current - released):
        yield f"These paths are released by now, or do not exist. Remove them from {ADDED}:\n" + format_list(obsolete)


def check(folder: Path) -> int:
    released, added = (parse_list(file.read_text(encoding="utf-8")) for file in (RELEASED, ADDED))
    if not released:
        sys.exit(f"{RELEASED} has no paths: run tools/api --record")
    crates = {path.partition("::")[0] for path in released}
    if found := list(problems(released, added, read_paths(folder / f"{crate}.json" for crate in crates))):
        print(*found, sep="\n", file=sys.stderr)
        return 1
    print(f"{len(crates)} crates have exactly the {len(released)} released and {len(added)} added public paths")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    command = commands.add_parser("list", help="print the paths that any of these files has")
    command.add_argument("json", type=Path, nargs="+")
    command = commands.add_parser("check", help="fail if a released path is gone, or a new one is not listed")
    command.add_argument("folder", type=Path, help="has a JSON file for each crate")
    command = commands.add_parser("arguments", help="print the new fields of argument structs without Default")
    command.add_argument("released", type=Path, help="has a JSON file for each crate of a release")
    command.add_argument("current", type=Path, help="has those of the work tree")
    options = parser.parse_args()
    if options.command == "arguments":
        for path in new_argument_fields(read_crates(options.released), read_crates(options.current)):
            print(path)
        return 0
    if options.command == "check":
        return check(options.folder)
    sys.stdout.write(HEADER + format_list(read_paths(options.json)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
