"""People who write all the time while servers fail, and know what a server has to have afterwards."""

import itertools
import random
import threading
import time

from .client import CLIENT, Client
from .waiting import until


class Writer(threading.Thread):
    """Sends each message until a node acknowledges it, and sometimes uploads a file."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.room, self.stopping, self.messages, self.files = nodes, nodes[0].room(), False, [], {}
        self.start()

    def insist(self, method, path, body):
        while (response := random.choice(self.nodes).request(method, path, body)).status != 200:
            time.sleep(0.1)
        return response.json()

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
        assert [event["event_id"] for event in server.messages(self.room)] == self.messages
        assert all(server.download(uri) == content for uri, content in self.files.items())


class TimedWriter(threading.Thread):
    """Registers once, stays with a node until it fails, and records when each message is acknowledged."""

    def __init__(self, nodes, name, first):
        super().__init__(daemon=True)
        self.nodes = nodes
        self.position = first
        self.stopping = False
        self.acknowledged = []
        self.refusals = []

        self.account = Client(nodes[0].url).register(name)
        self.room = self.account.room()
        self.since = self.account.call("GET", f"{CLIENT}/sync")["next_batch"]
        self.start()

    def at(self, node):
        return Client(node.url).use(self.account)

    def run(self):
        while True:
            time.sleep(0.1)
            path = f"{CLIENT}/rooms/{self.room}/send/m.room.message/{len(self.acknowledged)}"
            node = self.nodes[self.position % len(self.nodes)]
            response = self.at(node).request("PUT", path, {"msgtype": "m.text", "body": "text"}, seconds=5)

            if response.status != 200:
                self.position += 1
                if response.status not in (0, 503):
                    self.refusals.append(response.body)
                continue

            self.acknowledged.append((response.json()["event_id"], time.monotonic()))
            if self.stopping:
                return

    def stop(self):
        self.stopping = True
        self.join(60)

    def longest_pause(self, since):
        times = [since, *(at for _, at in self.acknowledged if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def check(self, node):
        """The device is signed in, its first sync token works, and all messages are there once and in order."""
        assert not self.refusals, self.refusals[:3]
        client = self.at(node)
        sent = [event for event, _ in self.acknowledged]
        until("the last message", lambda: client.request("GET", f"{CLIENT}/rooms/{self.room}/event/{sent[-1]}").status == 200)

        assert client.call("GET", f"{CLIENT}/account/whoami")["device_id"] == self.account.device
        assert self.room in client.call("GET", f"{CLIENT}/sync?since={self.since}")["rooms"]["join"]
        found = [event["event_id"] for event in client.history(self.room, self.since)]
        assert found == sent, f"{node.url}: {len(sent)} acknowledged, {len(found)} found"


def wait_for_writes(writers):
    """Waits for ten more messages of each TimedWriter."""
    counts = {writer: len(writer.acknowledged) + 10 for writer in writers}
    until("messages", lambda: all(len(writer.acknowledged) >= count for writer, count in counts.items()), seconds=180)
