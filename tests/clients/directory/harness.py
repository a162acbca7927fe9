"""Starts a server, and calls its API."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

ADMIN = "/_alphorn/admin/v1"
DIRECTORY = f"{ADMIN}/directory"
WHOAMI = "/_matrix/client/v3/account/whoami"
ROOT_PASSWORD = "the password of root"


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def until(what, check, seconds=60):
    """Returns the first true result of `check`."""
    start = time.monotonic()
    while not (result := check()):
        assert time.monotonic() < start + seconds, f"not within {seconds} s: {what}"
        time.sleep(0.2)
    print(f"ok - {what} ({time.monotonic() - start:.1f} s)", flush=True)
    return result


def expect(what, found, expected):
    assert found == expected, f"{what}: expected {expected!r}, found {found!r}"
    print(f"ok - {what}", flush=True)


def run(*command, stdin=None):
    result = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True)
    assert result.returncode == 0, f"{command[:2]}: {result.stderr[-2000:]}"
    return result.stdout


def make_certificates(folder):
    """Creates ca.pem, and cert.pem with key.pem for localhost."""
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]
    run(*request, "-subj", "/CN=Test CA", "-keyout", folder / "ca.key", "-out", folder / "ca.pem")
    run(
        *request, "-subj", "/CN=localhost", "-keyout", folder / "key.pem", "-out", folder / "cert.pem",
        "-CA", folder / "ca.pem", "-CAkey", folder / "ca.key",
        "-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=CA:FALSE",
    )


class Scenario(contextlib.ExitStack):
    """A temporary folder, and processes that end with the scenario."""

    def __enter__(self):
        super().__enter__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="alphorn-directory-")))
        return self

    def start(self, *command):
        log = self.enter_context(open(self.folder / f"{Path(command[0]).name}.log", "a"))
        process = subprocess.Popen([str(word) for word in command], stdout=log, stderr=log, start_new_session=True)
        self.callback(self.stop, process)
        return process

    @staticmethod
    def stop(process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


class Server:
    """A server with the administrator `root`. Nodes of a cluster are started later."""

    def __init__(self, scenario, config="", is_node=False):
        port = free_port()
        self.url = f"http://127.0.0.1:{port}"
        file = scenario.folder / f"alphorn-{port}.toml"
        file.write_text(f"""
server_name = "test.localhost"
public_base_url = "{self.url}"
data_dir = "{scenario.folder}/data-{port}"
listeners = [{{ address = "127.0.0.1:{port}" }}]
passwords = {{ memory_kib = 64, iterations = 1 }}
calls = {{ enabled = false }}
limits = {{ login = {{ per_second = 10.0, burst = 100 }} }}
{config.replace("OWN_URL", self.url)}""")
        self.scenario, self.program = scenario, [os.environ["ALPHORN_BIN"], "--config", file]
        if not is_node:
            self.start()
            self.add_root()

    def start(self):
        self.process = self.scenario.start(*self.program, "serve")
        until("the server starts", lambda: self.process.poll() is not None or self.is_ready())
        assert self.process.poll() is None, (self.scenario.folder / f"{Path(self.program[0]).name}.log").read_text()

    def is_ready(self):
        try:
            return urllib.request.urlopen(f"{self.url}/ready").status == 200
        except OSError:
            return False

    def add_root(self):
        run(*self.program, "user", "add", "root", "--admin", "--password-stdin", stdin=ROOT_PASSWORD)
        self.root = self.sign_in("root", ROOT_PASSWORD)

    def call(self, method, path, body=None, token=None):
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        data = None if method == "GET" else json.dumps(body or {}).encode()
        try:
            return json.load(urllib.request.urlopen(urllib.request.Request(self.url + path, data, headers, method=method)))
        except urllib.error.HTTPError as error:
            return json.load(error)

    def admin(self, method, path, body=None):
        response = self.call(method, path, body, self.root)
        assert "errcode" not in response, response
        return response

    def sign_in(self, name, password):
        """Returns an access token, or None."""
        body = {"type": "m.login.password", "user": name, "password": password}
        return self.call("POST", "/_matrix/client/v3/login", body).get("access_token")

    def is_locked(self, token):
        return self.call("GET", WHOAMI, token=token).get("errcode") == "M_USER_LOCKED"

    def report(self):
        return self.admin("GET", DIRECTORY)["ldap"]["report"] or {}

    def synchronise(self, what, check):
        self.admin("POST", f"{DIRECTORY}/run")
        until(what, lambda: not self.admin("GET", DIRECTORY)["ldap"]["is_running"] and check(self.report()), 300)

    def group_sizes(self):
        return {group["name"]: group["members"] for group in self.admin("GET", f"{DIRECTORY}/groups")["groups"]}
