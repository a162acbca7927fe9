"""Three nodes are killed in turn while hooks are in use. Each request must have one effect."""

import json
import os
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import parse_qs, unquote

from harness import INTEGRATIONS, Server, free_port, receive, send, until
from report import ensure


def start_nodes(folder, nats_port):
    nodes = []
    for number in [1, 2, 3]:
        (folder / str(number)).mkdir()
        cluster = (
            f"[cluster]\nnats = ['nats://127.0.0.1:{nats_port}']\nname = 'alphorn'\nnode = {number}\n"
            "secret = 'the secret of a cluster for tests only'\n"
        )
        nodes.append(Server(folder / str(number), cluster))
    init = [*nodes[0].program, "cluster", "init", "--replicas", "1"]
    until("the log", lambda: subprocess.run(init, stdout=subprocess.DEVNULL).returncode == 0)
    return nodes


def drill(nodes):
    tickets, commands, expected = [], [], []

    def ticket(_, body):
        tickets.append(json.loads(body)["data"]["text"])
        return 200, ""

    def command(_, body):
        commands.append(parse_qs(body)["text"][0])
        return 200, ""

    nodes[0].sign_in()
    for node in nodes:
        node.token = nodes[0].token
    room, _ = nodes[0].hook("outgoing", receive(ticket), trigger="ticket")
    nodes[0].hook("command", receive(command))
    incoming = {"room_id": unquote(room), "settings": {"kind": "incoming", "name": "Monitor"}}
    path = nodes[0].call(f"{INTEGRATIONS}/hooks", incoming)["url"].removeprefix(nodes[0].url)
    for index, victim in enumerate(nodes):
        alerts = [{"labels": {"alertname": f"outage {index}"}, "startsAt": index}]
        for body in [{"text": f"message {index}"}, {"groupKey": "a", "status": "firing", "alerts": alerts}]:
            with ThreadPoolExecutor() as pool:
                list(pool.map(lambda node: send(node.url + path, body, {"Idempotency-Key": index}), nodes))
        victim.process.kill()
        victim.process.wait()
        survivor, killed_at = nodes[(index + 1) % len(nodes)], time.monotonic()
        survivor.say(room, f"ticket {index}")
        survivor.say(room, f"!beds {index}")
        until("the outgoing hook and the command", lambda: f"ticket {index}" in tickets and str(index) in commands)
        print(f"# node {index + 1} killed: the outgoing hook sent after {time.monotonic() - killed_at:.1f} s")
        expected += [f"message {index}", f"🔥 Firing (1)\n🔥 outage {index}", f"ticket {index}", f"!beds {index}"]
        ensure(survivor.texts(room) == expected, survivor.texts(room))
        victim.start()
        victim.wait_ready()
    ensure(commands == ["0", "1", "2"] and tickets == sorted(tickets), (commands, tickets))
    print(f"passed: {len(tickets) - len(nodes)} requests of the outgoing hook were repeated")


def main():
    with tempfile.TemporaryDirectory() as name:
        folder, port, nodes = Path(name), free_port(), []
        jetstream = {"store_dir": name, "sync_interval": "always", "max_file_store": 1 << 40}
        config = {"listen": f"127.0.0.1:{port}", "max_payload": 8 << 20, "jetstream": jetstream}
        (folder / "nats.conf").write_text(json.dumps(config, indent=1))
        nats = subprocess.Popen([os.environ["ALPHORN_NATS_SERVER"], "-c", folder / "nats.conf"], stderr=subprocess.DEVNULL)
        try:
            nodes = start_nodes(folder, port)
            for node in nodes:
                node.start()
                node.wait_ready()
            drill(nodes)
        finally:
            for process in [*(node.process for node in nodes if node.process), nats]:
                process.kill()
                process.wait()


main()
