"""People who write all the time, and an observer who sees from outside which machines are down."""

import http.client
import itertools
import json
import socket
import threading
import time

CLIENT = "/_matrix/client/v3"


def request(machine, method, path, token=None, body=None, timeout=10):
    """Returns the status, which is 0 without a response, and the body."""
    connection = http.client.HTTPConnection(machine.address, 8008, timeout=timeout)
    try:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") else text
    except (OSError, http.client.HTTPException):
        return 0, None
    finally:
        connection.close()


def call(machine, method, path, token=None, body=None):
    status, response = request(machine, method, CLIENT + path, token, body, timeout=60)
    assert status == 200, f"{method} {path} on machine {machine.number}: {status} {response}"
    return response


class Writer(threading.Thread):
    """Signs in once, and sends each message until a node acknowledges it."""

    def __init__(self, machines, name, first):
        super().__init__(daemon=True)
        self.machines, self.node, self.stopping = machines, first, False
        account = {"username": name, "password": "correct horse battery staple", "auth": {"type": "m.login.dummy"}}
        self.session = call(machines[0], "POST", "/register", body=account)
        self.token = self.session["access_token"]
        self.room = call(machines[0], "POST", "/createRoom", self.token, {})["room_id"]
        self.since = call(machines[0], "GET", "/sync", self.token)["next_batch"]
        self.acknowledged, self.refusals = [], []
        self.start()

    def run(self):
        for number in itertools.takewhile(lambda _: not self.stopping, itertools.count()):
            path, message = f"{CLIENT}/rooms/{self.room}/send/m.room.message/{number}", {"msgtype": "m.text", "body": "text"}
            while True:
                time.sleep(0.1)
                status, body = request(self.machines[self.node % len(self.machines)], "PUT", path, self.token, message, 5)
                if status == 200:
                    break
                if status not in (0, 503):
                    self.refusals.append(body)
                self.node += 1
            self.acknowledged.append((body["event_id"], time.monotonic()))

    def stop(self):
        self.stopping = True
        self.join(60)

    def longest_pause(self, since):
        times = [since] + [at for _, at in self.acknowledged if at > since] + [time.monotonic()]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def check(self, machine):
        """The device is signed in, its first sync token works, and all messages are there once and in order."""
        assert not self.refusals, self.refusals[:3]
        assert call(machine, "GET", "/account/whoami", self.token)["device_id"] == self.session["device_id"]
        assert self.room in call(machine, "GET", f"/sync?since={self.since}", self.token)["rooms"]["join"]
        found, start = [], self.since
        while start:
            page = call(machine, "GET", f"/rooms/{self.room}/messages?dir=f&limit=500&from={start}", self.token)
            found += [event["event_id"] for event in page["chunk"]]
            start = page["chunk"] and page.get("end")
        sent = [event for event, _ in self.acknowledged]
        assert found == sent, f"machine {machine.number}: {len(sent)} acknowledged, {len(found)} found"


class Observer:
    """A machine is down while its node or its log server refuses connections."""

    def __init__(self, machines):
        self.machines, self.stopping, self.most_down, self.seen_down, self.samples = machines, False, 0, set(), 0
        self.thread = threading.Thread(target=self.observe, daemon=True)

    @staticmethod
    def is_down(machine):
        try:
            for port in (8008, 4222):
                socket.create_connection((machine.address, port), 2).close()
            return False
        except OSError:
            return True

    def observe(self):
        while not self.stopping:
            down = {machine.number for machine in self.machines if self.is_down(machine)}
            self.most_down, self.samples = max(self.most_down, len(down)), self.samples + 1
            self.seen_down |= down
            time.sleep(0.1)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
