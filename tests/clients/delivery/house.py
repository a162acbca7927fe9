"""One server with its phone system and its administrator."""

import json
import secrets
import sys
import threading
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import patience
from testbed.client import ALERTS, CLIENT, Client, Response
from testbed.servers import Server
from patience import until
from pbx import Pbx

OWN_NUMBER = "4999"

Json = dict[str, Any]


class Closed(SystemExit):
    """The test is over, so the thread of a far end stops."""


def user_id(name: str) -> str:
    return f"@{name}:clinic.test"


def plan(title: str, **further: object) -> Json:
    step = {"audience": [{"kind": "everybody"}], "voice": True, "wait_seconds": 3600}
    return {"severity": "critical", "title": title, "answers": ["coming", "unable"], "lifetime_seconds": 7200, "steps": [step], **further}


class Person(Client):
    """Like a real client, it repeats a request while the server is down, or too busy for a read."""

    seconds = 120

    def __init__(self, house: "House", token: str = "") -> None:
        super().__init__(house.server.url, token)
        self.closed = house.closed

    def exchange(self, method: str, path: str, body: Json | None) -> Response | None:
        if self.closed.is_set():
            raise Closed

        response = self.request(method, path, body)
        is_busy = (method, response.status) == ("GET", 429) and b"took too long" in response.body
        return None if response.status in (0, 503) or is_busy else response

    def fetch(self, method: str, path: str, body: Json | None = None) -> bytes:
        response = until(f"{path} responds", lambda: self.exchange(method, path, body))
        if response.status >= 300:
            raise response.refusal(method, path)
        return response.body

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        content = self.fetch(method, path, body)
        return json.loads(content) if content.startswith(b"{") else {}


class House:
    def __init__(self, folder: Path, cleanup: ExitStack) -> None:
        self.folder = folder
        self.cleanup = cleanup
        self.started_at = time.monotonic()
        self.lines: list[str] = []
        self.closed = threading.Event()
        self.pbx = Pbx(self.trace)
        self.admin = ""

        # With a loopback address of its own, no other test takes the port during a restart.
        host = "127." + ".".join(str(1 + secrets.randbelow(254)) for _ in range(3))
        self.server = Server(folder, "server", host=host)
        self.server.command_s = patience.seconds
        cleanup.callback(self.close)

    def trace(self, text: str) -> None:
        self.lines.append(f"{time.monotonic() - self.started_at:7.2f} {text}\n")

    def configure(self, settings: str = "", speech: str = "works", has_calls: bool = False) -> None:
        """Phones ring until the test ends the call, so that no result depends on the speed of the machine."""
        speech_command = [sys.executable, "-IS", str(Path(__file__).with_name("speech.py")), speech]
        self.server.configure(f"""
            server_name = "clinic.test"
            registration.mode = "open"
            calls.enabled = {json.dumps(has_calls)}
            calls.listen = "127.0.0.1:0"
            [alerts]
            country_code = 41
            sms_prefixes = ["+417"]
            voice.ring_seconds = 900
            voice.speech_command = {json.dumps(speech_command)}
            {settings}""")

    def open(self, settings: str = "", speech: str = "works", has_calls: bool = False) -> None:
        self.configure(settings, speech, has_calls)
        self.start()

        self.admin = self.hire("admin")
        self.run("user admin admin")
        self.run("alert roles admin --sender critical --officer --planner")

    def run(self, words: str) -> None:
        self.server.output(*words.split())

    def start(self) -> None:
        self.server.start(seconds=patience.seconds)

    def kill(self) -> None:
        if self.server.process:
            self.server.kill()
        self.trace("the server is killed")
        self.pbx.drop_calls()

    def close(self) -> None:
        self.closed.set()
        self.kill()
        (self.folder / "trace.log").write_text("".join(self.lines))

    def request(self, token: str, method: str, path: str, body: Json | None = None) -> Json:
        return Person(self, token).call(method, path, body)

    def get(self, path: str) -> Json:
        return self.request(self.admin, "GET", ALERTS + path)

    def put(self, path: str, body: Json) -> Json:
        self.trace(f"PUT {path} {body}")
        return self.request(self.admin, "PUT", ALERTS + path, body)

    def post(self, path: str, **body: object) -> Json:
        self.trace(f"POST {path} {body}")
        return self.request(self.admin, "POST", ALERTS + path, body)

    def hire(self, name: str, mobile: str = "", **profile: str) -> str:
        """Returns the access token."""
        person = Person(self).register(name)
        person.call("PUT", f"{CLIENT}/profile/{person.user_id}/displayname", {"displayname": name})
        person.set_profile(**profile)
        if mobile:
            person.call("PUT", f"{ALERTS}/contact", {"mobile": mobile})
        return person.token

    def connect(self, **further: object) -> None:
        form = {"address": self.pbx.address, "user": OWN_NUMBER, "password": "", "extensions": ["4000-4998"], "prefixes": ["+41"]}
        error = self.put("/phone_system", form | further)["error"]
        assert error is None, error

    def alert(self, title: str, **further: object) -> str:
        return self.post("", transaction_id=secrets.token_hex(8), plan=plan(title, **further))["id"]

    def recipients(self, alert: str, query: str = "") -> dict[str, Json]:
        return {row["person"]["name"]: row for row in self.get(f"/{alert}/recipients{query}")["recipients"]}

    def answers(self, alert: str) -> dict[str, int]:
        return {name: row["answer"]["choice"] for name, row in self.recipients(alert).items() if row["answer"]}

    def call_outcome(self, alert: str, name: str) -> str | None:
        return next((one["outcome"] for one in self.recipients(alert)[name]["attempts"] if one["channel"] == "voice"), None)
