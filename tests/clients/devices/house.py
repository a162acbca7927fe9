"""Gives each test a server with an open mail port and one source."""

import re
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import Server, free_port, until

ALERTS = "/_alphorn/v1/alerts"
SOURCE = f"{ALERTS}/sources/device"
TIMEOUT_S = 120


def stop(process):
    process.terminate()
    process.wait(TIMEOUT_S)


def wait_for_port(port):
    until(f"port {port}", lambda: socket.create_connection(("127.0.0.1", port)).close() is None)


class House(unittest.TestCase):
    first_program = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server, self.port = Server(self.folder), free_port()
        self.server.program[0] = self.first_program or self.server.program[0]
        self.server.start()
        self.addCleanup(lambda: stop(self.server.process))
        self.server.sign_in()

        self.alphorn("alert roles anna --sender critical --officer --planner")
        step = {"audience": [{"kind": "everybody"}], "wait_seconds": 600}
        template = {"severity": "critical", "title": "{what}", "answers": ["Seen"], "lifetime_seconds": 3600}
        self.server.call(f"{ALERTS}/templates/t", {**template, "steps": [step]}, "PUT")
        saved = self.alphorn("source save device --template t --format email --from anna")
        self.address = re.search("E-mail: +(.*)", saved)[1]

        self.alphorn(f"source mail --listen 127.0.0.1:{self.port} --allow 127.0.0.0/8")
        wait_for_port(self.port)

    def alphorn(self, arguments):
        return subprocess.check_output([*self.server.program, *arguments.split()], text=True)

    def restart(self):
        stop(self.server.process)
        self.server.start()
        self.server.wait_ready()
        wait_for_port(self.port)

    def write(self, name, text):
        """Replaces a private file in one step, because a running program may read it."""
        draft = self.folder / "draft"
        draft.write_text(text)
        draft.chmod(0o700)
        return draft.replace(self.folder / name)

    def spawn(self, *command, **options):
        self.addCleanup(stop, subprocess.Popen(command, stdout=subprocess.DEVNULL, **options))

    def inbox(self):
        """Returns the messages of the source, newest first."""
        return self.server.call(f"{SOURCE}/inbox")["messages"]
