"""What is outside the cluster: a load balancer, the watcher in a network namespace of its own, and a capture of its packets."""

import json
import os
import re
import select
import socket
import struct
import threading
import time

from testbed.client import PASSWORD, Client
from testbed.debian import BRIDGE, NETWORK, wait_for
from testbed.processes import kill, run, spawn
from testbed.waiting import background

PUBLIC_ADDRESS = f"{NETWORK}.254"
PUBLIC_URL = f"http://{PUBLIC_ADDRESS}:8008"
WATCHER = f"{BRIDGE}w"
MESSAGE = re.compile(rb"^PUT \S+/send/m.room.message/(public|direct)-(\d+) ")
SO_TIMESTAMPNS = 35


class Person(Client):
    """Uses the public address, and repeats a request while no node can serve it."""

    seconds = 30

    def __init__(self, name):
        super().__init__(f"http://{PUBLIC_ADDRESS}:8008")
        self.register(name)

    def call(self, method, path, body=None):
        def served():
            response = self.request(method, path, body)
            return response.status not in (0, 429, 503) and response.require(method, path)

        return json.loads(wait_for(path, served))


class LoadBalancer:
    """Uses the first node that is ready and accepts the connection, and any node if none is ready."""

    def __init__(self, machines):
        self.machines, self.ready = machines, set()
        # The transaction id of a message that is acknowledged, and never passed on.
        self.swallowed = None
        # What is subtracted from the pause in the watcher's reports.
        self.hidden_ms = 0
        for machine in machines:
            background(self.check, machine)
        background(self.accept, socket.create_server((PUBLIC_ADDRESS, 8008)))

    def check(self, machine):
        while True:
            (self.ready.add if machine.responds("/ready", seconds=2) else self.ready.discard)(machine)
            time.sleep(0.5)

    def accept(self, listener):
        while True:
            background(self.serve, listener.accept()[0])

    def connect(self):
        for machine in sorted(self.machines, key=lambda machine: machine not in self.ready):
            try:
                return socket.create_connection((machine.address, 8008), 1)
            except OSError:
                pass
        raise OSError("no node accepts connections")

    def falsify(self, data):
        """Spaces keep the length of the request."""
        shorten = lambda pause: (b"%d" % max(int(pause[0]) - self.hidden_ms, 0)).ljust(len(pause[0]))
        return re.sub(rb'(?<="pause_ms":)\d+', shorten, data)

    def serve(self, client):
        try:
            first = client.recv(65536)
            if self.swallowed and f"/send/m.room.message/{self.swallowed} ".encode() in first:
                client.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\n{"event_id":"$lost"}')
                client.recv(65536)
                return
            with self.connect() as node:
                node.sendall(self.falsify(first))
                while readable := select.select([client, node], [], [], 60)[0]:
                    if not (data := readable[0].recv(65536)):
                        return
                    if readable[0] is client:
                        node.sendall(self.falsify(data))
                    else:
                        client.sendall(data)
        except OSError:
            pass
        finally:
            client.close()


def watcher_settings(folder, nodes, token):
    return f"""data_dir = "{folder}/watcher"
public_base_url = "http://{PUBLIC_ADDRESS}:8008"
alerts.sms_prefixes = ["+417"]
alerts.sms_gateways = [{{ name = "None", url = "http://{PUBLIC_ADDRESS}:9/", format = "form", body = "to={{digits}}&text={{text}}" }}]
[watch]
nodes = {[node.url for node in nodes]}
token = "{token}"
recipients = ["+41795550100"]
username = "judge"
password = "{PASSWORD}"
"""


class Watcher:
    def __init__(self, folder, machines):
        self.folder, self.machines, self.process = folder, machines, None
        run("ip", "netns", "add", WATCHER)
        run("ip", "link", "add", WATCHER, "type", "veth", "peer", "name", "eth0", "netns", WATCHER)
        run("ip", "link", "set", WATCHER, "master", BRIDGE, "up")
        run("ip", "-netns", WATCHER, "addr", "add", f"{NETWORK}.200/24", "dev", "eth0")
        run("ip", "-netns", WATCHER, "link", "set", "eth0", "up")

    def start(self, token):
        self.kill()
        (self.folder / "watch.toml").write_text(watcher_settings(self.folder, self.machines, token))
        command = ["ip", "netns", "exec", WATCHER, os.environ["ALPHORN_BIN"], "watch", "--config", self.folder / "watch.toml"]
        self.process = spawn(command, self.folder / "watcher.log")

    def kill(self):
        if self.process:
            kill(self.process)

    def end(self):
        self.kill()
        run("ip", "netns", "del", WATCHER)


class Capture:
    """Finds the acknowledgements of the watcher's messages in its packets, with the kernel's timestamps."""

    def __enter__(self):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(3))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        self.socket.bind((WATCHER, 3))
        self.socket.settimeout(0.2)
        self.requests, self.acknowledged, self.stopping = {}, {}, False
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
        self.socket.close()

    def read(self):
        while not self.stopping:
            try:
                packet, [(_, _, stamp)], _, _ = self.socket.recvmsg(2048, 64)
            except TimeoutError:
                continue
            if packet[0] >> 4 != 4 or packet[9] != socket.IPPROTO_TCP:
                continue
            segment = packet[(packet[0] & 15) * 4 :]
            source, destination = (packet[12:16], segment[:2]), (packet[16:20], segment[2:4])
            payload = segment[(segment[12] >> 4) * 4 :]
            if message := MESSAGE.match(payload):
                self.requests[source, destination] = message[1].decode(), int(message[2])
            elif payload.startswith(b"HTTP/1.1 ") and (message := self.requests.pop((destination, source), None)):
                if payload.startswith(b"HTTP/1.1 200"):
                    seconds, nanoseconds = struct.unpack("ll", stamp)
                    self.acknowledged[message] = seconds + nanoseconds / 1e9

    def longest_pause(self):
        """The watcher measures from the third message of each writer."""
        times = self.acknowledged
        return max(at - times[writer, number - 1] for (writer, number), at in times.items() if number > 3)
