"""How tools/setup chooses a C++ compiler, and how many compilers it starts."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

GIB = 1 << 30
#: Writes empty objects, because RocksDB would take minutes. A part of it ends with the exit code STATUS.
QUICK_COMPILER = """#!/bin/bash
case "$*" in *" -c "*) cc -x c -c /dev/null -o "${@: -1}"; exit "$STATUS" ;; *-fsyntax-only*) cat >/dev/null ;; esac
"""


class SetupTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}", "CXX": ""}

    def write(self, name, text):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def native(self, option, **variables):
        environment = {**self.environment, **variables}
        return subprocess.run(["tools/scripts/native", option], env=environment, capture_output=True, text=True, check=False)

    def test_clang_is_used_only_if_it_finds_the_standard_library(self):
        for options, chosen in (("", "clang++\n"), ("-nostdinc++", "c++\n")):
            self.write("clang++", f'#!/bin/sh\nexec c++ {options} "$@"\n')
            done = self.native("--compiler")
            self.assertEqual((done.stdout, done.stderr), (chosen, ""))

    def set_up_clone(self, **variables):
        """Runs the scripts in a clone of their own, with the dependencies of this one."""
        clone = self.folder / "clone"
        if not clone.exists():
            for name in ("Cargo.lock", ".cargo/config.toml", "tools/setup", "tools/scripts/native", "tools/scripts/jobs"):
                self.write(f"clone/{name}", Path(name).read_text())
            self.write("clone/tools/scripts/crate-folder", f'#!/bin/sh\nexec "{Path.cwd()}/tools/scripts/crate-folder" "$@"\n')
        environment = {**self.environment, "CAIRN_CACHE": str(self.folder / "a cache"), **variables}
        return subprocess.run(clone / "tools/setup", env=environment, capture_output=True, text=True, check=False)

    def test_cxx_is_obeyed_and_remembered_and_its_failure_leaves_no_library(self):
        self.write("quick", QUICK_COMPILER)
        failed = self.set_up_clone(CXX="env STATUS=1 quick")
        self.assertIn("RocksDB did not compile with env STATUS=1 quick", failed.stderr)
        self.assertEqual((failed.returncode, list(self.folder.rglob("librocksdb.a"))), (1, []))
        first = self.set_up_clone(CXX="env STATUS=0 quick")
        self.assertEqual(first.returncode, 0, first.stderr)
        library = (self.folder / "clone/.native").resolve()
        self.assertIn(f"'{library}'", (self.folder / "clone/.cargo/native.toml").read_text())
        for name in ("clang++", "c++"):
            self.write(name, "#!/bin/sh\nfalse\n")
        second = self.set_up_clone()
        self.assertEqual((second.returncode, second.stderr), (0, ""))
        self.assertEqual((self.folder / "clone/.native").resolve(), library)

    def test_a_broken_cxx_is_an_error_and_is_not_replaced(self):
        for command in ("c++ -nostdinc++", "no-such-compiler"):
            done = self.native(str(self.folder / "out"), CXX=command)
            self.assertEqual((done.returncode, (self.folder / "out").exists()), (1, False))
            self.assertIn(f"{command} is missing, or cannot compile C++20", done.stderr)

    def test_no_more_compilers_start_than_the_memory_holds(self):
        cases = (
            # The machine's GiB, its cores, the control group, a limit, and the number of compilers.
            (24, 2, "0::/", ("memory.max", "max"), 2),
            (4, 16, "0::/", ("memory.max", "max"), 2),
            (1, 16, "0::/", ("memory.max", "max"), 1),
            (64, 16, "0::/", ("memory.max", 6 * GIB), 4),
            (64, 16, "0::/user/shell", ("user/memory.max", 6 * GIB), 4),
            (64, 16, "4:memory:/docker/id", ("memory/memory.limit_in_bytes", 3 * GIB), 2),
            (64, 16, "4:memory:/", ("memory/memory.limit_in_bytes", (1 << 63) - 4096), 16),
        )
        for number, (gib, cores, group, (file, limit), expected) in enumerate(cases):
            self.write("nproc", f"#!/bin/sh\necho {cores}\n")
            self.write(f"{number}/proc/meminfo", f"MemTotal: {gib * GIB // 1024} kB\nMemFree: 1 kB\n")
            self.write(f"{number}/proc/self/cgroup", f"1:cpu:/\n{group}\n")
            self.write(f"{number}/sys/fs/cgroup/{file}", f"{limit}\n")
            printed = subprocess.check_output(["tools/scripts/jobs", self.folder / str(number)], env=self.environment)
            self.assertEqual(int(printed), expected, cases[number])
