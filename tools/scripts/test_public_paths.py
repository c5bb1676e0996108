"""Tests of public_paths, on small documents in rustdoc's format. tools/scripts/rustdoc runs them."""

from __future__ import annotations

import unittest
from typing import Any

from public_paths import FORMAT_VERSION, Crate, format_list, new_argument_fields, parse_list, problems

FOREIGN = 9999  # an item of another crate


class PathsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.index: dict[str, Any] = {}

    def add(self, name: str | None, kind: str, visibility: str = "public", /, **inner: Any) -> int:
        id_ = len(self.index)
        self.index[str(id_)] = {"id": id_, "name": name, "visibility": visibility, "inner": {kind: inner}}
        return id_

    def module(self, name: str, *items: int, visibility: str = "public") -> int:
        return self.add(name, "module", visibility, items=list(items))

    def use(self, name: str, target: int) -> int:
        return self.add(None, "use", name=name, id=target, is_glob=name == "*")

    def inner(self, id_: int) -> Any:
        return next(iter(self.index[str(id_)]["inner"].values()))

    def implement(self, type_: int, trait: str | None, *items: int, **other: Any) -> None:
        impl = {"for": {"resolved_path": {"id": type_}}, "is_synthetic": False, "blanket_impl": None, **other}
        id_ = self.add(None, "impl", "default", trait=trait and {"path": trait}, items=list(items), **impl)
        self.inner(type_)["impls"].append(id_)

    def crate(self, *items: int) -> Crate:
        paths = {id_: {"path": ["c", item["name"]]} for id_, item in self.index.items()}
        root = self.module("c", *items)
        return Crate({"format_version": FORMAT_VERSION, "root": root, "index": self.index, "paths": paths})

    def paths(self, *items: int) -> set[str]:
        return {path.removeprefix("c::") for path in self.crate(*items).paths()}

    def struct(self, name: str, types: dict[str, int], *attrs: str) -> int:
        ids = [self.add(field, "struct_field", resolved_path={"id": id_}) for field, id_ in types.items()]
        id_ = self.add(name, "struct", kind={"plain": {"fields": ids, "has_stripped_fields": False}}, impls=[])
        self.index[str(id_)]["attrs"] = list(attrs)
        return id_

    def test_only_an_argument_that_needs_a_full_literal_cannot_grow(self) -> None:
        def release(more: dict[str, int]) -> list[Crate]:
            inner, default, result = (self.struct(name, more) for name in ("Inner", "WithDefault", "Result"))
            self.implement(default, "Default")
            options = self.struct("Options", more, "non_exhaustive")
            export = self.struct("Export", {"a": inner, "b": default, "c": options, **more})
            inputs = [["what", {"borrowed_ref": {"type": {"resolved_path": {"id": export}}}}]]
            run = self.add("run", "function", sig={"inputs": inputs, "output": {"resolved_path": {"id": result}}})
            return [self.crate(inner, default, result, options, export, run)]

        self.assertEqual(new_argument_fields(release({}), release({})), [])
        self.assertEqual(new_argument_fields(release({}), release({"x": FOREIGN})), ["c::Export::x", "c::Inner::x"])

    def test_a_type_has_fields_methods_and_its_own_traits(self) -> None:
        point = self.add("P", "struct", kind={"plain": {"fields": [self.add("x", "struct_field")]}}, impls=[])
        self.implement(point, None, self.add("x", "function"), self.add("ZERO", "assoc_const"))
        self.implement(point, "fmt::Debug", self.add("fmt", "function"))
        self.implement(point, "Send", is_synthetic=True)
        self.implement(point, "Into", blanket_impl={"generic": "T"})
        self.implement(point, "From", **{"for": {"primitive": "u8"}})
        self.assertEqual(self.paths(point), {"P", "P::x", "P::x()", "P::ZERO", "P::+Debug"})

    def test_variants_trait_items_and_aliases(self) -> None:
        unit = self.add("A", "variant", "default", kind="plain")
        pair = self.add("B", "variant", "default", kind={"tuple": [self.add("0", "struct_field"), None]})
        enum = self.add("E", "enum", variants=[unit, pair], impls=[])
        alias = self.add("Old", "type_alias", type={"resolved_path": {"id": enum}})
        trait = self.add("T", "trait", items=[self.add("run", "function", "default")])
        self.assertEqual(self.paths(alias, trait), {"Old", "Old::A", "Old::B", "Old::B::0", "T", "T::run()"})
        self.assertEqual(self.paths(self.use("*", enum)), {"A", "B", "B::0"})

    def test_a_module_keeps_its_paths_in_a_private_folder(self) -> None:
        log = self.module("log", self.add("root", "function"))
        folder = self.module("data", log, visibility="crate")
        expected = {"log", "log::root()"}
        self.assertEqual(self.paths(log), expected)
        self.assertEqual(self.paths(folder, self.use("log", log)), expected)
        self.assertEqual(self.paths(folder, self.use("*", folder)), expected)
        self.assertEqual(self.paths(folder), set())

    def test_renamed_foreign_and_cyclic_re_exports(self) -> None:
        outer = self.module("m", self.use("old", self.add("new", "function")), self.use("Bytes", FOREIGN))
        self.inner(outer)["items"] += [self.use("*", outer), self.use("again", outer), self.use("*", FOREIGN)]
        self.assertEqual(self.paths(outer), {"m", "m::old()", "m::Bytes", "m::again"})


class ListTest(unittest.TestCase):
    def test_the_list_is_sorted_and_can_be_read_back(self) -> None:
        paths = {"c::b()", "c::S", "c::S::x", "c::S::+Eq"}
        self.assertEqual(format_list(paths), "c: S b()\nc::S: +Eq x\n")
        self.assertEqual(parse_list(format_list(paths)), paths)

    def test_what_is_gone_is_named_without_its_members(self) -> None:
        (problem,) = problems({"c::S", "c::S::x", "c::T", "c::T::run()"}, set(), {"c::T"})
        self.assertTrue(problem.endswith(":\nc::S\nc::T::run()\n"), problem)

    def test_a_new_path_fails_until_the_printed_lines_are_listed(self) -> None:
        released, current = {"c::S"}, {"c::S", "c::S::x", "c::new()"}
        (problem,) = problems(released, set(), current)
        lines = problem.partition(":\n")[2]
        self.assertEqual(lines, "c: new()\nc::S: x\n")
        self.assertEqual(list(problems(released, parse_list(lines), current)), [])

    def test_an_added_path_must_exist_and_not_be_released(self) -> None:
        (problem,) = problems({"c::S"}, {"c::S", "c::T", "c::U"}, {"c::S", "c::U"})
        self.assertTrue(problem.endswith(":\nc: S T\n"), problem)


if __name__ == "__main__":
    unittest.main()
