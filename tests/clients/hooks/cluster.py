"""Three nodes are killed in turn while hooks are in use. Each request must have one effect."""

import json
import time
from urllib.parse import parse_qs

from testbed.client import fetch
from testbed.processes import workplace
from testbed.receivers import Receiver
from testbed.report import ensure
from testbed.servers import Nats, nodes_of, start_nodes
from testbed.waiting import on_all
from harness import INTEGRATIONS, SETTINGS, Server, until


def drill(nodes):
    tickets, commands, expected = [], [], []

    def ticket(_, body):
        tickets.append(json.loads(body)["data"]["text"])
        return 200, ""

    def command(_, body):
        commands.append(parse_qs(body.decode())["text"][0])
        return 200, ""

    nodes[0].sign_in()
    for node in nodes:
        node.use(nodes[0])
    room, _ = nodes[0].hook("outgoing", Receiver(ticket).url, trigger="ticket")
    nodes[0].hook("command", Receiver(command).url)
    incoming = {"room_id": room, "settings": {"kind": "incoming", "name": "Monitor"}}
    path = nodes[0].call("POST", f"{INTEGRATIONS}/hooks", incoming)["url"].removeprefix(nodes[0].url)
    for index, victim in enumerate(nodes):
        alerts = [{"labels": {"alertname": f"outage {index}"}, "startsAt": index}]
        for body in [{"text": f"message {index}"}, {"groupKey": "a", "status": "firing", "alerts": alerts}]:
            on_all(nodes, lambda node: fetch("POST", node.url + path, body, {"Idempotency-Key": index}))
        victim.kill()
        survivor, killed_at = nodes[(index + 1) % len(nodes)], time.monotonic()
        survivor.say(room, f"ticket {index}")
        survivor.say(room, f"!beds {index}")
        until("the outgoing hook and the command", lambda: f"ticket {index}" in tickets and str(index) in commands)
        print(f"# node {index + 1} killed: the outgoing hook sent after {time.monotonic() - killed_at:.1f} s")
        expected += [f"message {index}", f"🔥 Firing (1)\n🔥 outage {index}", f"ticket {index}", f"!beds {index}"]
        ensure(survivor.texts(room) == expected, survivor.texts(room))
        victim.start()
    ensure(commands == ["0", "1", "2"] and tickets == sorted(tickets), (commands, tickets))
    print(f"passed: {len(tickets) - len(nodes)} requests of the outgoing hook were repeated")


with workplace("hooks") as folder:
    drill(start_nodes(nodes_of(folder, Nats(folder), settings=SETTINGS, kind=Server)))
