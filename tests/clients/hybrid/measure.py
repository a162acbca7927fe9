"""Measures an edge: its memory with idle devices, and what it adds to a message's delay."""

import asyncio
import re
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPSConnection
from pathlib import Path
from urllib.parse import quote

from group import Site, printed_command
from testbed.building import NAME, Machine, building, say, until
from testbed.client import CLIENT, UNVERIFIED
from testbed.processes import shell, spawn

DEVICES = 3000
SESSIONS = 12
MESSAGES = 300


class Line:
    """One connection that stays open, as a browser's does."""

    def __init__(self, host, token):
        self.connection = HTTPSConnection(host, 8448, context=UNVERIFIED)
        self.headers = {"Authorization": f"Bearer {token}"}

    def call(self, method, path, body=None):
        self.connection.request(method, CLIENT + path, body, self.headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        assert response.status == 200, text
        return text


class Conversation:
    """Measures the time from sending a message to the response of the other's sync."""

    def __init__(self, host, anna, beat):
        self.room = anna.room(invite=[beat.user_id])
        beat.join(self.room)
        self.sender, self.receiver = Line(host, anna.token), Line(host, beat.token)
        self.delays = []

    def receive(self, since):
        assert "measured" in self.receiver.call("GET", f"/sync?timeout=30000&since={since}")
        return time.perf_counter()

    def exchange(self, pool):
        since = re.search(r'"next_batch":"([^"]+)"', self.receiver.call("GET", "/sync?filter=" + quote('{"room":{"rooms":[]}}')))[1]
        arrival = pool.submit(self.receive, since)
        time.sleep(0.03)
        start = time.perf_counter()
        self.sender.call("PUT", f"/rooms/{quote(self.room)}/send/m.room.message/{time.time_ns()}", '{"msgtype":"m.text","body":"measured"}')
        self.delays.append(1000 * (arrival.result() - start))


def compare(conversations, count):
    with ThreadPoolExecutor(1) as pool:
        for _ in range(count):
            for conversation in conversations:
                conversation.exchange(pool)
    return [statistics.median(conversation.delays[-count:]) for conversation in conversations]


async def connect(number):
    source = (f"10.77.{140 + number // 250}.{1 + number % 250}", 0)
    reader, writer = await asyncio.open_connection(NAME, 8448, ssl=UNVERIFIED, local_addr=source)
    writer.write(f"GET /_matrix/client/versions HTTP/1.1\r\nHost: {NAME}\r\n\r\n".encode())
    await reader.readuntil(b"\r\n\r\n")
    return reader, writer


async def idle_devices(edge, tokens):
    """Each device has made a request, and then waits for a sync."""
    connections = []
    for number in range(DEVICES):
        reader, writer = await connect(number)
        token, since = tokens[number % len(tokens)]
        head = f"GET {CLIENT}/sync?timeout=120000&since={since} HTTP/1.1\r\nHost: {NAME}\r\nAuthorization: Bearer {token}\r\n\r\n"
        writer.write(head.encode())
        connections.append((reader, writer))

    await asyncio.sleep(5)
    peak_kib = int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{edge.pid}/status").read_text())[1])
    sockets = len(list(Path(f"/proc/{edge.pid}/fd").iterdir()))
    assert sockets > DEVICES, sockets
    say(f"with {DEVICES} idle devices, the edge has needed at most {peak_kib / 1024:.0f} MiB")
    for _, writer in connections:
        writer.transport.abort()


def main():
    with building() as folder:
        site, machine = Site(folder, 1), Machine(folder, 4)
        (folder / "hosts").write_text(f"127.0.0.1 localhost\n{machine.address} {NAME}\n")
        shell(f"mount --bind {folder}/hosts /etc/hosts")
        site.set_up("hospital.test", NAME)
        edge = spawn(machine.command(printed_command(site.run(f"edge add {machine.address}"))), f"{machine.disk} edge.log")
        until("the tunnel is open", lambda: re.search(r"tunnel to the edge at \S+ is open", site.doctor()))

        anna, beat = site.person("anna"), site.person("beat")
        direct, relayed = compare([Conversation(site.address, anna, beat), Conversation(NAME, anna, beat)], MESSAGES)
        say(f"a message takes {direct:.2f} ms directly, and {relayed:.2f} ms through the edge: {100 * (relayed / direct - 1):.0f}% more")

        # The edge sees only connections, so they can share sessions.
        devices = [site.person(f"nurse{number}") for number in range(SESSIONS)]
        asyncio.run(idle_devices(edge, [(one.token, one.call("GET", f"{CLIENT}/sync")["next_batch"]) for one in devices]))


if __name__ == "__main__":
    main()
