"""Gives each test a server with an open mail port and one source."""

import re
import tempfile
import unittest
from functools import partial
from pathlib import Path

from testbed import waiting
from testbed.client import ALERTS, NOT_YET
from testbed.processes import free_port, is_listening, kill_all, spawn, stop
from testbed.servers import Server

SOURCE = f"{ALERTS}/sources/device"
TIMEOUT_S = 120

until = partial(waiting.until, seconds=30, despite=NOT_YET)


def wait_for_port(port):
    until(f"port {port}", lambda: is_listening(port))


class House(unittest.TestCase):
    first_program = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(kill_all, self.folder)
        self.server = Server(self.folder, "data", "server_name = 'localhost'")
        self.server.program = self.first_program or self.server.program
        self.server.start().sign_in()
        self.port = free_port()

        self.alphorn("alert roles anna --sender critical --officer --planner")
        step = {"audience": [{"kind": "everybody"}], "wait_seconds": 600}
        template = {"severity": "critical", "title": "{what}", "answers": ["Seen"], "lifetime_seconds": 3600}
        self.server.call("PUT", f"{ALERTS}/templates/t", {**template, "steps": [step]})
        saved = self.alphorn("source save device --template t --format email --from anna")
        self.address = re.search("E-mail: +(.*)", saved)[1]

        self.alphorn(f"source mail --listen 127.0.0.1:{self.port} --allow 127.0.0.0/8")
        wait_for_port(self.port)

    def alphorn(self, arguments):
        return self.server.output(*arguments.split())

    def restart(self):
        self.server.stop()
        self.server.start()
        wait_for_port(self.port)

    def write(self, name, text):
        """Replaces a private file in one step, because a running program may read it."""
        draft = self.folder / "draft"
        draft.write_text(text)
        draft.chmod(0o700)
        return draft.replace(self.folder / name)

    def spawn(self, *command, **options):
        self.addCleanup(stop, spawn(command, self.folder / "devices.log", stderr=None, **options))

    def inbox(self):
        """Returns the messages of the source, newest first."""
        return self.server.call("GET", f"{SOURCE}/inbox")["messages"]
