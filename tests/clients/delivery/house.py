"""One server with its phone system and its administrator."""

import atexit
import http.client
import json
import os
import secrets
import socket
import subprocess
import sys
import threading
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import waiting
from pbx import Pbx
from waiting import until

ALERTS = "/_alphorn/v1/alerts"
CLIENT = "/_matrix/client/v3"
OWN_NUMBER = "4999"

Json = dict[str, Any]


class Refused(Exception):
    """The server has responded with an error."""


class Closed(SystemExit):
    """The test is over, so the thread of a far end stops."""


def user_id(name: str) -> str:
    return f"@{name}:clinic.test"


def plan(title: str, **further: object) -> Json:
    step = {"audience": [{"kind": "everybody"}], "voice": True, "wait_seconds": 3600}
    return {"severity": "critical", "title": title, "answers": ["coming", "unable"], "lifetime_seconds": 7200, "steps": [step], **further}


class House:
    def __init__(self, folder: Path, cleanup: ExitStack) -> None:
        self.folder = folder
        self.cleanup = cleanup
        self.started_at = time.monotonic()
        self.lines: list[str] = []
        self.closed = threading.Event()
        self.pbx = Pbx(self.trace)
        self.process: subprocess.Popen[bytes] | None = None
        self.admin = ""

        # With a loopback address of its own, no other test takes the port during a restart.
        self.host = "127." + ".".join(str(1 + secrets.randbelow(254)) for _ in range(3))
        with socket.create_server((self.host, 0)) as probe:
            self.port = probe.getsockname()[1]

        cleanup.callback(self.close)
        atexit.register(self.kill)

    def trace(self, text: str) -> None:
        self.lines.append(f"{time.monotonic() - self.started_at:7.2f} {text}\n")

    def configure(self, settings: str = "", speech: str = "works", has_calls: bool = False) -> None:
        """Phones ring until the test ends the call, so that no result depends on the speed of the machine."""
        speech_command = [sys.executable, "-IS", str(Path(__file__).with_name("speech.py")), speech]
        (self.folder / "alphorn.toml").write_text(f"""
            server_name = "clinic.test"
            public_base_url = "http://{self.host}:{self.port}"
            data_dir = "{self.folder}/data"
            listeners = [{{ address = "{self.host}:{self.port}", tls = false }}]
            registration.mode = "open"
            limits.rate_limits = false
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

    def spawn(self, words: str) -> subprocess.Popen[bytes]:
        command = [os.environ["ALPHORN_BIN"], "--config", self.folder / "alphorn.toml", *words.split()]
        with open(self.folder / "server.log", "ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={"PATH": os.environ["PATH"]})

    def run(self, words: str) -> None:
        assert self.spawn(words).wait(waiting.patience_s) == 0, f"alphorn {words} failed"

    def start(self) -> None:
        self.process = self.spawn("serve")
        until("the server is ready", lambda: self.process.poll() is not None or self.exchange("", "GET", "/ready", None))
        assert self.process.poll() is None, "the server did not start"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.trace("the server is killed")
        self.pbx.drop_calls()

    def close(self) -> None:
        self.closed.set()
        self.kill()
        (self.folder / "trace.log").write_text("".join(self.lines))

    def exchange(self, token: str, method: str, path: str, body: Json | None) -> tuple[int, bytes] | None:
        """Returns nothing while the server is down, or too busy for a read."""
        if self.closed.is_set():
            raise Closed

        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
        try:
            with closing(http.client.HTTPConnection(self.host, self.port, timeout=120)) as connection:
                connection.request(method, path, None if body is None else json.dumps(body), headers)
                response = connection.getresponse()
                content = response.read()
                is_busy = (method, response.status) == ("GET", 429) and b"took too long" in content
                return None if response.status == 503 or is_busy else (response.status, content)
        except (OSError, http.client.HTTPException):
            return None

    def request(self, token: str, method: str, path: str, body: Json | None = None) -> Json:
        """Like a real client, it repeats the request across a restart."""
        status, content = until(f"{path} responds", lambda: self.exchange(token, method, path, body))
        if status >= 300:
            raise Refused(f"{method} {path}: {status} {content.decode()}")
        return json.loads(content) if content.startswith(b"{") else {}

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
        account = {"username": name, "password": "correct horse in the alps", "auth": {"type": "m.login.dummy"}}
        token = self.request("", "POST", f"{CLIENT}/register", account)["access_token"]

        fields = {"displayname": name} | {f"io.alphorn.{key}": value for key, value in profile.items() if value}
        for key, value in fields.items():
            self.request(token, "PUT", f"{CLIENT}/profile/{user_id(name)}/{key}", {key: value})
        if mobile:
            self.request(token, "PUT", f"{ALERTS}/contact", {"mobile": mobile})
        return token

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
