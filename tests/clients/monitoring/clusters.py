"""Lasting faults of clusters and their sites. Each returns the nodes to watch, and the alerts that must fire."""

import http.client
import json
import socket
import time
from contextlib import suppress

from testbed.client import ALERTS, CLIENT
from testbed.processes import free_port
from testbed.servers import Nats
from testbed.waiting import background as in_background
from testbed.waiting import until
from harness import Server


class Link:
    """A connection between two sites, which can be cut or slow."""

    def __init__(self, to):
        self.listener, self.to, self.sockets = socket.create_server(("127.0.0.1", 0)), to, []
        self.port, self.bytes_per_second = self.listener.getsockname()[1], float("inf")
        in_background(self.accept)

    def accept(self):
        while True:
            near = self.listener.accept()[0]
            with suppress(OSError):
                if self.bytes_per_second:
                    far = socket.create_connection(("127.0.0.1", self.to))
                    self.sockets += [near, far]
                    in_background(self.forward, near, far)
                    in_background(self.forward, far, near)

    def forward(self, source, target):
        with suppress(OSError):
            while (data := source.recv(1000)) and (speed := self.bytes_per_second):
                target.sendall(data)
                time.sleep(len(data) / speed)
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def cut(self):
        self.bytes_per_second = 0
        for one in self.sockets:
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)


class Site:
    """A log server and a node. With `active`, it is a standby of that site."""

    def __init__(self, folder, name, active=None, prefix=()):
        self.name, self.leaf_port = name, free_port()
        self.link = active and Link(active.leaf_port)
        # With the real address, the standby site would find a way around the link.
        listener = {"listen": f"127.0.0.1:{self.leaf_port}", "advertise": "127.0.0.1:9", "compression": "off"}
        leaf = {"remotes": [{"url": f"nats://127.0.0.1:{self.link.port}"}]} if active else listener
        self.log_server = Nats(folder, f"{name}-nats", domain=name, leafnodes=leaf, jetstream={"sync_interval": "2m"})
        self.node = Server(folder, name, "cluster.site = 'second'" if active else "").join_cluster(self.log_server, 2 if active else 1)
        self.node.prefix = prefix
        self.node.run("cluster", *(["standby", "--domain", active.name] if active else ["init"]), "--replicas", 1)
        if active:
            self.node.use(active.node).launch()
            until("the standby node", lambda: self.node.request("GET", f"{CLIENT}/account/whoami")[0] == 200)
        else:
            self.node.start().sign_in()


def cloned(folder):
    """A second node has the number of the first."""
    site = Site(folder, "cloned")
    clone = Server(folder, "clone").join_cluster(site.log_server, 1)
    clone.launch()
    return [site.node, clone], ["NodeFenced"]


def lost_site(folder):
    """The active site is gone, and somebody raises an alert at the standby site."""
    first = Site(folder, "lost")
    first.node.run("alert", "roles", "anna", "--sender", "critical")
    second = Site(folder, "surviving", first)
    records = first.node.run("cluster", "status")["last"]
    until("the role", lambda: second.node.metric('cluster_node_last_sequence{node="2"}') >= records)
    first.node.kill()
    first.log_server.kill()
    step = {"audience": [{"kind": "everybody"}], "wait_seconds": 3600}
    plan = {"severity": "critical", "title": "Fire", "answers": ["Safe"], "lifetime_seconds": 86400, "steps": [step]}
    second.node.call("POST", ALERTS, {"plan": plan, "transaction_id": "fire"})
    return [first.node, second.node], ["ActiveSiteLost", "AlertsNotOnLog"]


def slow_link(folder):
    """The link between the sites fails while people work, and its replacement is slow."""
    first = Site(folder, "near")
    second = Site(folder, "far", first)
    second.link.cut()

    def work():
        connection, headers = http.client.HTTPConnection("127.0.0.1", first.node.port), {"Authorization": f"Bearer {first.node.token}"}
        for number in range(13_000):
            connection.request("PUT", f"{CLIENT}/user/@anna:example.org/account_data/x.count", json.dumps({"number": number}), headers)
            connection.getresponse().read()
        second.link.bytes_per_second = 2000

    in_background(work)
    return [first.node, second.node], ["StandbyLags", "NodeLags"]


def untrimmed(folder):
    """After nine days, the cluster still has neither a second node nor a backup."""
    offset = folder / "offset"
    offset.write_text("+0")
    clock = f"faketime -m --exclude-monotonic -f +0 env -u FAKETIME FAKETIME_NO_CACHE=1 FAKETIME_TIMESTAMP_FILE={offset}"
    site = Site(folder, "untrimmed", prefix=clock.split())
    offset.write_text("+9d")
    return [site.node], ["LogNotTrimmed"]
