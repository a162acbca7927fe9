"""Starts a cluster, and sends requests to it."""

import asyncio
import contextlib
import hashlib
import hmac
import json
import os
import shlex
import socket
import subprocess
import time

import aiohttp

# The secret of all servers that the tests start.
SHARED_SECRET = b"a shared secret for tests only"


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


@contextlib.contextmanager
def running(*command, **options):
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def cluster():
    """Yields the nodes, each with `url` and `pid`."""
    command = os.environ.get("ALPHORN_CLUSTER", "cargo run --quiet --locked --package alphorn-tests --bin cluster --")
    with running(*shlex.split(command), "--json", "--open", stdout=subprocess.PIPE) as process:
        yield json.loads(process.stdout.readline())["nodes"]


async def until(what, find, timeout_s=180):
    """Returns the first true result of `find`."""
    end = time.monotonic() + timeout_s
    while not (found := await find()):
        assert time.monotonic() < end, f"timed out waiting until {what}"
        await asyncio.sleep(0.2)
    return found


class User:
    def __init__(self, http: aiohttp.ClientSession, url):
        self.http, self.url, self.token, self.sent = http, url, "", 0

    async def call(self, method, path, body=None):
        path = path if path.startswith("/_") else f"/_matrix/client/v3{path}"
        headers = {"Authorization": f"Bearer {self.token}"}
        async with self.http.request(method, self.url + path, json=body, headers=headers) as response:
            assert response.ok, f"{method} {path}: {response.status} {await response.text()}"
            return await response.json()

    async def register_administrator(self, name):
        path = "/_synapse/admin/v1/register"
        nonce, password = (await self.call("GET", path))["nonce"], os.urandom(16).hex()
        mac = hmac.new(SHARED_SECRET, "\0".join([nonce, name, password, "admin"]).encode(), hashlib.sha1).hexdigest()
        body = {"nonce": nonce, "username": name, "password": password, "admin": True, "mac": mac}
        login = await self.call("POST", path, body)
        self.id, self.device, self.token = login["user_id"], login["device_id"], login["access_token"]
        self.password = password
        return self

    async def add_bridge(self, registration):
        await self.call("POST", "/_alphorn/v1/appservices/services", {"registration": registration})

    async def send(self, room, text):
        self.sent += 1
        await self.call("PUT", f"/rooms/{room}/send/m.room.message/{self.sent}", {"msgtype": "m.text", "body": text})
