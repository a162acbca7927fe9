"""A private network with a Matrix user who writes all the time."""

import json
import socket
import ssl
import subprocess
import threading
import time
import urllib.request

PASSWORD = 'correct "horse" battery $taple'


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, text=True, stdout=subprocess.PIPE, **options).stdout


def check(what, holds, details=""):
    if not holds:
        raise SystemExit(f"not ok - {what}\n{details}")
    print(f"ok - {what}", flush=True)


def wait_for(what, attempt, seconds=120):
    end, failure = time.monotonic() + seconds, None
    while time.monotonic() < end:
        try:
            if result := attempt():
                return result
        except (OSError, subprocess.CalledProcessError) as error:
            failure = error
        time.sleep(0.5)
    raise SystemExit(f"not ok - {what}: {failure}")


def address(number):
    return f"10.20.0.{number}"


def create_bridge():
    for command in ["link set lo up", "link add bridge0 type bridge", f"addr add {address(254)}/24 dev bridge0", "link set bridge0 up"]:
        run("ip", *command.split())


def connect(process, number):
    """Gives the network namespace of a process an address."""
    run("ip", "link", "add", f"v{process}", "type", "veth", "peer", "name", "eth0", "netns", process)
    run("ip", "link", "set", f"v{process}", "master", "bridge0", "up")
    for command in [f"addr add {address(number)}/24 dev eth0", "link set eth0 up", "link set lo up"]:
        run("nsenter", "--net", "--target", process, "ip", *command.split())


def request(url, body=None, token="", method=None, seconds=5):
    data = None if body is None else json.dumps(body).encode()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl._create_unverified_context()))
    with opener.open(urllib.request.Request(url, data, headers, method=method), timeout=seconds) as response:
        return response.read()


def remove_log_server(host, password, name):
    """Does what `nats request` does in docs/operate/own-nats.md."""
    login, body = {"user": "operator", "pass": password, "verbose": False}, json.dumps({"peer": name})
    plain = socket.create_connection((host, 4222), 10)
    plain.makefile().readline()
    with ssl._create_unverified_context().wrap_socket(plain) as server:
        server.sendall(f"CONNECT {json.dumps(login)}\r\nSUB reply 1\r\nPUB $JS.API.SERVER.REMOVE reply {len(body)}\r\n{body}\r\n".encode())
        return json.loads(next(line for line in server.makefile() if line.startswith("{"))).get("success")


class Writer(threading.Thread):
    """Sends numbered messages, and turns to the next node after a failure. `urls` can change meanwhile."""

    def __init__(self, urls):
        super().__init__(daemon=True)
        self.urls, self.sent, self.pause, self.is_running = urls, [], 0, True
        login = {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": "anna"}, "password": PASSWORD}
        self.token = json.loads(request(f"{urls[0]}/_matrix/client/v3/login", login, seconds=60))["access_token"]
        room = json.loads(request(f"{urls[0]}/_matrix/client/v3/createRoom", {}, self.token, seconds=60))["room_id"]
        self.room = f"/_matrix/client/v3/rooms/{room}"
        self.start()

    def run(self):
        node, last = 0, time.monotonic()
        while self.is_running:
            number = str(len(self.sent))
            try:
                url = f"{self.urls[node % len(self.urls)]}{self.room}/send/m.room.message/{number}"
                request(url, {"msgtype": "m.text", "body": number}, self.token, "PUT")
                self.sent.append(number)
                self.pause, last = max(self.pause, time.monotonic() - last), time.monotonic()
            except OSError:
                node += 1
            time.sleep(0.5)

    def received(self, url):
        texts, position = [], ""
        while True:
            page = json.loads(request(f"{url}{self.room}/messages?dir=f&limit=100{position}", token=self.token, seconds=60))
            texts += [event["content"]["body"] for event in page["chunk"] if event["type"] == "m.room.message"]
            if not page["chunk"] or "end" not in page:
                return texts
            position = f"&from={page['end']}"

    def finish(self):
        count = len(self.sent)
        wait_for("another message", lambda: len(self.sent) > count)
        self.is_running = False
        self.join()
        for url in self.urls:
            wait_for(f"all messages at {url}", lambda: self.received(url)[: len(self.sent)] == self.sent)
        print(f"ok - each node has the {len(self.sent)} messages once; the longest pause was {self.pause:.1f} s", flush=True)
