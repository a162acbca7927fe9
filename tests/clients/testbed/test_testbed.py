"""Tests the package itself, without a server. `xtask/check-scripts` runs this."""

import asyncio
import contextlib
import io
import shutil
import unittest

import tomllib

from .client import NOT_YET, fetch, request
from .processes import attempt, free_port, serve, spawn, workplace
from .receivers import Receiver
from .servers import merged, write_settings
from .waiting import Failure, eventually, until


class FailedWait(unittest.TestCase):
    def reason(self, probe, **options):
        with self.assertRaises(Failure) as caught:
            until("the door opens", probe, seconds=0, **options)
        self.assertIn("the door opens", str(caught.exception))
        return str(caught.exception)

    def test_names_the_response_that_its_probe_has_dropped(self):
        receiver = Receiver(lambda *_: (503, "the disk is full"))
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        self.assertRegex(self.reason(lambda: request("POST", receiver.url, {}).status == 200), "503 POST .* the disk is full")
        self.assertIn("the disk is full", self.reason(lambda: fetch("POST", receiver.url, {}), despite=NOT_YET))

    def test_names_the_output_of_a_failed_command(self):
        self.assertIn("status 3:  42", self.reason(lambda: attempt("sh", "-c", "expr 6 \\* 7 >&2; exit 3").returncode == 0))

    def test_names_the_last_result_instead_of_an_earlier_error(self):
        attempt("false")
        self.assertIn("the last result: []", self.reason(list))

    def test_ends_at_an_unexpected_exception(self):
        self.assertRaises(ZeroDivisionError, until, "never", lambda: 1 / 0, despite=NOT_YET)

    def test_names_the_last_error_in_an_event_loop(self):
        async def probe():
            raise OSError("no route")

        with self.assertRaisesRegex(Failure, "the door opens.*OSError: no route"):
            asyncio.run(eventually("the door opens", probe, seconds=0, despite=NOT_YET))


class Processes(unittest.TestCase):
    def test_a_workplace_ends_its_own_processes_and_removes_its_files(self):
        with workplace("outer") as outer:
            survivor = spawn(["sleep", 600], outer / "sleep.log")
            with workplace("inner") as inner:
                victim = spawn(["sleep", 600], inner / "sleep.log")
            self.assertEqual((victim.poll(), survivor.poll(), inner.exists()), (-9, None, False))

    def test_a_program_that_exits_at_its_start_shows_its_log_and_leaves_it(self):
        with self.assertRaisesRegex(Failure, "(?s)status 1.*bad setting"), contextlib.redirect_stdout(io.StringIO()):
            with workplace("start") as folder:
                serve(["sh", "-c", "echo bad setting; exit 1"], folder / "program.log", free_port())
        self.assertTrue((folder / "program.log").exists())
        shutil.rmtree(folder)


class Settings(unittest.TestCase):
    def test_a_change_keeps_the_rest_of_its_section(self):
        changes = {"limits": {"rate_limits": True}, "sites": {"other.test": {"names": ['Zürich "Süd"']}}}
        with workplace("settings") as folder:
            write_settings(folder / "file", merged({"limits": {"rate_limits": False, "burst": 3}}, changes))
            found = tomllib.loads((folder / "file").read_text())
        self.assertEqual(found, changes | {"limits": {"rate_limits": True, "burst": 3}})
