"""A server with an administrator, and receivers for the requests that it sends."""

import json
import os
import socket
import subprocess
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote

from report import WAIT_TIMEOUT_S, Failure

INTEGRATIONS = "/_alphorn/v1/integrations"
CLIENT = "/_matrix/client/v3"
PASSWORD = "anna-in-the-alps"
START_TIMEOUT_S = 180


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def until(description, probe, timeout_s=WAIT_TIMEOUT_S):
    """Calls `probe` until it returns something true."""
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        try:
            if value := probe():
                return value
        except OSError:
            pass
        time.sleep(0.05)
    raise Failure(f"waited {timeout_s} s for {description}")


def send(url, body=None, headers=None, method=None):
    """Sends a request with JSON, and returns the body of the response."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})}, method=method)
    with urllib.request.urlopen(request) as response:
        return response.read()


def receive(handle):
    """Serves POST requests with `handle(headers, body)`, which returns a status and a text. Returns the URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            status, text = handle(dict(self.headers), body)
            self.send_response(status)
            self.send_header("Content-Length", len(text.encode()))
            self.end_headers()
            self.wfile.write(text.encode())

        def log_message(self, *_):
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/"


class Server:
    def __init__(self, folder, cluster=""):
        self.folder, self.token, self.process, port = folder, "", None, free_port()
        self.url = f"http://127.0.0.1:{port}"
        (folder / "alphorn.toml").write_text(
            f"server_name = 'localhost'\npublic_base_url = '{self.url}'\ndata_dir = '{folder / 'data'}'\n"
            f"listeners = [{{ address = '127.0.0.1:{port}', tls = false }}]\nlimits.rate_limits = false\n"
            "log.level = 'warn'\ncalls.enabled = false\nhooks.internal_hosts = ['127.0.0.1']\n"
            + (cluster and f"{cluster}node_url = '{self.url}'\n")
        )
        self.program = [os.environ["ALPHORN_BIN"], "--config", folder / "alphorn.toml"]

    def start(self):
        self.process = subprocess.Popen([*self.program, "serve"], stdout=subprocess.DEVNULL)

    def wait_ready(self):
        until("the server", lambda: send(f"{self.url}/ready"), START_TIMEOUT_S)

    def sign_in(self):
        self.wait_ready()
        command = [*self.program, "user", "add", "anna", "--admin", "--password-stdin"]
        subprocess.run(command, input=PASSWORD, text=True, check=True, stdout=subprocess.DEVNULL)
        login = {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": "anna"}, "password": PASSWORD}
        self.token = self.call(f"{CLIENT}/login", login)["access_token"]

    def call(self, path, body=None, method=None):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return json.loads(send(self.url + path, body, headers, method))

    def hook(self, kind, url="", **settings):
        """Creates a room and a hook. Returns the room and the hook's secrets."""
        room = self.call(f"{CLIENT}/createRoom", {})["room_id"]
        hook = {"room_id": room, "url": url, "settings": {"kind": kind, "name": "beds", **settings}}
        return quote(room), self.call(f"{INTEGRATIONS}/hooks", hook)

    def say(self, room, text):
        path = f"{CLIENT}/rooms/{room}/send/m.room.message/{time.monotonic_ns()}"
        self.call(path, {"msgtype": "m.text", "body": text}, "PUT")

    def messages(self, room):
        """Returns the messages of a room, oldest first."""
        events = self.call(f"{CLIENT}/rooms/{room}/messages?dir=f&limit=1000")["chunk"]
        return [event for event in events if event["type"] == "m.room.message"]

    def texts(self, room):
        return [event["content"]["body"] for event in self.messages(room)]
