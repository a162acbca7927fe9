"""Servers, people who write all the time, and a judge of restores that shares no code with Alphorn."""

import hashlib
import http.client
import itertools
import json
import os
import random
import shutil
import signal
import socket
import sqlite3
import subprocess
import threading
import time
import zlib
from contextlib import closing, suppress
from datetime import datetime, timezone

CLIENT = "/_matrix/client/v3"
PASSWORD = "anna-in-the-alps"
# A debug build on a busy machine needs minutes to decrypt a large file.
HANG_SECONDS = 900
processes = []


def passed(text):
    print(f"ok - {text}")


def now_ms():
    return time.time_ns() // 1_000_000


def format_time(ms):
    return datetime.fromtimestamp(ms // 1000, timezone.utc).strftime(f"%FT%T.{ms % 1000:03}Z")


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def until(what, condition, seconds=120, pause=0.1):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"waited {seconds} s in vain for {what}"
        time.sleep(pause)
    return result


def spawn(command, log, **options):
    with open(log, "ab") as output:
        processes.append(subprocess.Popen(command, stdout=output, stderr=output, start_new_session=True, **options))
    return processes[-1]


def kill(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def tool(*command, **options):
    done = subprocess.run(command, capture_output=True, **options)
    assert done.returncode == 0, f"{command}: {done.stderr.decode()}"
    return done.stdout


def request(port, method, path, body=None, headers=None, seconds=20):
    """Returns the status, which is 0 without a response, and the body."""
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)) as connection:
        with suppress(OSError, http.client.HTTPException):
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers or {})
            response = connection.getresponse()
            return response.status, response.read()
    return 0, b""


class Server:
    def __init__(self, folder, name, config=""):
        self.port, self.data, self.log = free_port(), folder / name, folder / f"{name}.log"
        self.config, self.token, self.prefix, self.process = folder / f"{name}.toml", None, [], None
        self.config.write_text(
            f"server_name = 'example.org'\ndata_dir = '{self.data}'\npublic_base_url = 'http://127.0.0.1:{self.port}'\n"
            f"listeners = [{{ address = '127.0.0.1:{self.port}', tls = false }}]\nlimits.rate_limits = false\n"
            "calls.enabled = false\nmetrics.enabled = true\npasswords = { memory_kib = 64, iterations = 1 }\n"
            + config.replace("NODE_URL", f"http://127.0.0.1:{self.port}")
        )

    def command(self, *words):
        return [*self.prefix, os.environ["ALPHORN_BIN"], "--config", self.config, *map(str, words)]

    def attempt(self, *words):
        return subprocess.run(self.command("--json", *words), capture_output=True, text=True, timeout=HANG_SECONDS)

    def run(self, *words):
        done = self.attempt(*words)
        assert done.returncode == 0, f"{words}: {done.stdout} {done.stderr}"
        return json.loads(done.stdout)

    def refusal(self, *words):
        done = self.attempt(*words)
        assert done.returncode == 1, f"{words} was not refused: {done.stdout} {done.stderr}"
        return done.stderr

    def start(self):
        self.process = spawn(self.command("serve"), self.log)
        until("the server", lambda: self.process.poll() is not None or request(self.port, "GET", "/ready")[0] == 200)
        assert self.process.poll() is None, "the server did not start"
        return self

    def kill(self):
        kill(self.process)

    def sign_in(self, name="anna"):
        tool(*self.command("user", "add", name, "--admin", "--password-stdin"), input=PASSWORD.encode())
        login = {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": name}, "password": PASSWORD}
        self.token = self.call("POST", f"{CLIENT}/login", login)["access_token"]
        return self

    def use(self, other):
        """Uses the session of another server."""
        self.token = other.token
        return self

    def request(self, method, path, body=None, **options):
        return request(self.port, method, path, body, {"Authorization": f"Bearer {self.token}"} if self.token else {}, **options)

    def call(self, method, path, body=None):
        status, response = self.request(method, path, body)
        assert status == 200, f"{method} {path}: {status} {response}"
        return json.loads(response)

    def room(self, **options):
        return self.call("POST", f"{CLIENT}/createRoom", options)["room_id"]

    def say(self, room, text):
        path = f"{CLIENT}/rooms/{room}/send/m.room.message/{time.time_ns()}"
        return self.call("PUT", path, {"msgtype": "m.text", "body": text})["event_id"]

    def upload(self, content):
        return self.call("POST", "/_matrix/media/v3/upload", content)["content_uri"]

    def download(self, uri):
        return self.request("GET", uri.replace("mxc://", "/_matrix/client/v1/media/download/"), seconds=HANG_SECONDS)[1]

    def events(self, room):
        """Returns the ids of the messages in a room, oldest first."""
        found, start = [], ""
        while (page := self.call("GET", f"{CLIENT}/rooms/{room}/messages?dir=f&limit=500{start}"))["chunk"]:
            found += [event["event_id"] for event in page["chunk"] if event["type"] == "m.room.message"]
            if "end" not in page:
                break
            start = f"&from={page['end']}"
        return found

    def status(self):
        return self.call("GET", "/_alphorn/admin/v1/backups/status")

    def metric(self, name):
        lines = request(self.port, "GET", "/metrics")[1].decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"alphorn_{name} "))

    def is_alerted(self, title):
        return title.encode() in self.request("GET", f"{CLIENT}/sync")[1]

    def plan(self, target, *options):
        """Starts backups, and returns the recovery key and the rehearsal key."""
        keys = self.data.with_name(f"keys-{time.time_ns()}")
        return self.run("backup", "plan", "--to", target, "--keys", keys, *options)["key_files"]

    def wait(self):
        return self.run("backup", "status", "--wait")

    def rehearse(self, key, *options):
        """Returns the result as the server has judged it."""
        done = self.attempt("backup", "rehearse", "--key", key, "--work-dir", self.data.parent, *options)
        report = json.loads(done.stdout)
        assert report["reported"] and (done.returncode == 0) == ("problem" not in report), done
        is_judged = lambda one: one["finished_at_ms"] == report["finished_at_ms"]
        return until("the result", lambda: next(filter(is_judged, self.status()["rehearsals"]), None))

    def restore(self, key, at, *options):
        shutil.rmtree(self.data, ignore_errors=True)
        result = self.run("restore", "--at", at, "--key", key, *options)
        assert not result["media_problems"] and not result["warnings"] and not result["files_gone"], result
        return result


class Writer(threading.Thread):
    """Sends each message until a node acknowledges it, and sometimes uploads a file."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.room, self.stopping, self.messages, self.files = nodes, nodes[0].room(), False, [], {}
        self.start()

    def insist(self, method, path, body):
        while (response := random.choice(self.nodes).request(method, path, body))[0] != 200:
            time.sleep(0.1)
        return json.loads(response[1])

    def run(self):
        for number in itertools.takewhile(lambda _: not self.stopping, itertools.count()):
            path = f"{CLIENT}/rooms/{self.room}/send/m.room.message/{number}"
            self.messages.append(self.insist("PUT", path, {"msgtype": "m.text", "body": f"text {number}"})["event_id"])
            if number % 20 == 0:
                content = random.randbytes(random.randrange(1, 50_000))
                self.files[self.insist("POST", "/_matrix/media/v3/upload", content)["content_uri"]] = content
            time.sleep(0.15)

    def stop(self):
        self.stopping = True
        self.join(60)
        assert not self.is_alive()

    def check(self, server):
        assert server.events(self.room) == self.messages
        assert all(server.download(uri) == content for uri, content in self.files.items())


def read_log(database):
    """Returns the time of each record, and the digest of the log up to it."""
    digest, log = bytes(32), []
    with closing(sqlite3.connect(database)) as connection:
        for seq, body in connection.execute("SELECT seq, body FROM log ORDER BY seq"):
            if body[0] == 2:
                assert zlib.crc32(seq.to_bytes(8, "big") + body[5:]).to_bytes(4, "big") == body[1:5]
                body = body[5:]
            digest = hashlib.sha256(digest + seq.to_bytes(8, "big") + hashlib.sha256(body).digest()).digest()
            log.append((json.loads(body)["time"], digest.hex()))
    return log


def restore_random_times(live, copy, key, count):
    """Each restored log is the live one up to the first record after that time."""
    log, (period,) = read_log(live.data / "alphorn.db"), copy.run("backup", "list", "--key", key)["periods"]
    seconds = range(period["from_ms"] // 1000 + 1, period["until_ms"] // 1000)
    for second in random.sample(seconds, count):
        result = copy.restore(key, format_time(second * 1000))
        count_at = lambda ms: len(list(itertools.takewhile(lambda record: record[0] <= second * 1000 + ms, log)))
        # A record that was being written in that moment can be on either side.
        assert count_at(-500) <= (records := result["records"]) <= count_at(200), (result, count_at(0))
        assert result["digest"] == log[records - 1][1] and read_log(copy.data / "alphorn.db")[:records] == log[:records]
    passed(f"{count} random seconds of {len(seconds)} restored: each equals the live log of {len(log)} records")
