"""The cache of dependencies, with cargo and a small workspace."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import cache


class CacheTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(os.chdir, Path.cwd())
        self.addCleanup(mock.patch.stopall)
        shutil.copy("rust-toolchain.toml", self.folder)
        mock.patch("cache.FOLDER", self.folder / "cache").start()
        self.say = mock.patch("cache.say").start()
        (self.folder / "library").mkdir()
        (self.folder / "library/Cargo.toml").write_text('package.name = "library"\nlib.path = "lib.rs"')
        (self.folder / "library/lib.rs").touch()

    def compiled_in_a_new_clone(self, version="1.0.0", level=0):
        os.chdir(tempfile.mkdtemp(dir=self.folder))
        Path("Cargo.toml").write_text(
            f'package = {{ name = "own", version = "{version}" }}\nlib.path = "lib.rs"\n'
            f'dependencies.library.path = "../library"\nprofile.web.inherits = "dev"\nprofile.dev.opt-level = {level}'
        )
        # To cargo, a file that is older than the cache has not changed.
        Path("lib.rs").touch()
        os.utime("lib.rs", (1, 1))
        cache.restore()
        builds = []
        for profile in ("dev", "web"):
            output = subprocess.check_output(["cargo", "build", "-q", "--message-format=json", "--profile", profile])
            # A crate can be finished before its dependency, whose metadata is enough for it.
            builds.append(sorted(it["target"]["name"] for it in map(json.loads, output.splitlines()) if it.get("fresh") is False))
        cache.save()
        self.assertEqual(*builds)
        return builds[0]

    def test_dependencies_outlast_a_changed_lock_file_and_own_crates_are_compiled_again(self):
        self.assertEqual(self.compiled_in_a_new_clone(), ["library", "own"])
        self.assertEqual(self.compiled_in_a_new_clone(), ["own"])
        self.assertEqual(self.compiled_in_a_new_clone(version="1.0.1"), ["own"])

    def test_it_is_renewed_for_another_profile_and_begins_again_when_it_is_too_large(self):
        self.compiled_in_a_new_clone()
        self.assertEqual(self.compiled_in_a_new_clone(level=1), ["library", "own"])
        self.assertEqual(self.compiled_in_a_new_clone(level=1), ["own"])
        with mock.patch("cache.MAX_BYTES", 1):
            self.assertEqual(self.compiled_in_a_new_clone(level=1), ["library", "own"])
        self.assertEqual(self.compiled_in_a_new_clone(), ["library", "own"])

    def test_a_failed_save_is_reported_and_keeps_the_earlier_copy(self):
        self.compiled_in_a_new_clone()
        with mock.patch("shutil.copyfile", side_effect=OSError("the disk is full")):
            cache.save()
        self.assertIn("the disk is full", self.say.call_args.args[0])
        self.assertEqual(self.compiled_in_a_new_clone(), ["own"])

    def test_a_cache_that_cannot_be_created_stops_no_build(self):
        cache.FOLDER.touch()
        self.assertEqual(self.compiled_in_a_new_clone(), ["library", "own"])
        self.assertIn("Could not save", self.say.call_args.args[0])
