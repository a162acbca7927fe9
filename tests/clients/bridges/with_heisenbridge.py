"""heisenbridge connects a room with a channel of ngircd. 1,000 lines go each way while the node that sends transactions
is killed. All must arrive, in order and once."""

import asyncio
import os
import random
import re
import secrets
import signal
import sys
import time

from cluster import User, until
from testbed.client import CLIENT, fetch
from testbed.processes import free_port, run, serve, spawn, workplace
from testbed.servers import start_cluster

LINES = 1_000

# heisenbridge waits 1.5 s between two lines to IRC, so that public networks do not ban it. Only that wait is removed.
HEISENBRIDGE = """
import asyncio, types, heisenbridge.irc, heisenbridge.__main__
heisenbridge.irc.asyncio = types.SimpleNamespace(**{**vars(asyncio), "sleep": lambda _: asyncio.sleep(0)})
heisenbridge.__main__.main()
"""

NGIRCD = """
[Global]
Name = irc.localhost
Info = Test
Listen = 127.0.0.1
Ports = {port}
MotdPhrase = Test
[Limits]
MaxPenaltyTime = 0
[Options]
DNS = no
Ident = no
PAM = no
"""


def find_sender(nodes):
    """Returns the node that has tried to send a transaction."""
    for node in nodes:
        if re.search(rb"^alphorn_appservice_failures\S* [1-9]", fetch("GET", node["url"] + "/metrics"), re.MULTILINE):
            return node


async def accept_invitation(anna):
    async def find():
        return next(iter((await anna.ask("GET", f"{CLIENT}/sync")).get("rooms", {}).get("invite", {})), None)

    room = await until("the bridge invites", find)
    await anna.ask("POST", f"{CLIENT}/join/{room}", {})
    return room


async def lines_in(anna, room):
    """Returns all lines of a room. heisenbridge joins lines that arrive together."""
    events = await asyncio.to_thread(anna.history, room)
    return [line for event in events for line in event["content"].get("body", "").split("\n")]


async def command(anna, room, text, response):
    async def has_responded():
        return any(response in line for line in await lines_in(anna, room))

    await anna.send(room, text)
    await until(f"{text} is answered", has_responded)


async def open_channel(anna, irc_port):
    control = await accept_invitation(anna)
    await command(anna, control, "ADDNETWORK test", "added")
    await command(anna, control, f"ADDSERVER test 127.0.0.1 {irc_port}", "Server added")
    await anna.send(control, "OPEN test")
    network = await accept_invitation(anna)
    await command(anna, network, "CONNECT", "Welcome to the Internet Relay")
    await anna.send(network, "JOIN #ward")
    return await accept_invitation(anna)


async def exchange(anna, room, irc_port, sender):
    reader, writer = await asyncio.open_connection("127.0.0.1", irc_port)
    writer.write(b"NICK beat\r\nUSER beat 0 * :Beat\r\nJOIN #ward\r\n")
    while b" 366 " not in await reader.readline():
        pass
    word, kill_at = secrets.token_hex(4), random.randrange(200, 800)
    to_irc, to_matrix = ([f"{word}-{way}-{number}" for number in range(LINES)] for way in ("irc", "matrix"))
    received = []
    last_line = f"{word}-end"
    has_last_line = asyncio.Event()

    async def receive():
        while line := await reader.readline():
            if line.startswith(b"PING"):
                writer.write(line.replace(b"PING", b"PONG", 1))
            if last_line.encode() in line:
                has_last_line.set()
            for text in re.findall(rf"{word}-irc-\d+", line.decode()):
                received.append((time.monotonic(), text))
                if len(received) == kill_at:
                    os.kill(sender["pid"], signal.SIGKILL)

    receiving = asyncio.create_task(receive())
    for one, other in zip(to_irc, to_matrix):
        writer.write(f"PRIVMSG #ward :{other}\r\n".encode())
        await anna.send(room, one)

    async def has_progressed():
        await asyncio.sleep(2)
        now = len(received), len(set(to_matrix) & set(await lines_in(anna, room)))
        return now != counts and now

    # heisenbridge sends one message at a time. On a busy machine, hundreds of lines are still in its queue.
    counts = 0, 0
    while min(counts) < LINES:
        counts = await until(f"IRC and the room have more than {counts} lines (kill at {kill_at})", has_progressed)

    # Each way keeps its order, so a repeated line would arrive before a later one.
    writer.write(f"PRIVMSG #ward :{word}-back\r\n".encode())
    await command(anna, room, last_line, f"{word}-back")
    await until("the last line reaches IRC", has_last_line.is_set)
    receiving.cancel()

    assert [text for _, text in received] == to_irc, "lines to IRC were lost, repeated or reordered"
    in_room = [line for line in await lines_in(anna, room) if line.startswith(f"{word}-matrix-")]
    assert in_room == to_matrix, "lines to Matrix were lost, repeated or reordered"
    gap = max(later - earlier for (earlier, _), (later, _) in zip(received, received[1:]))
    print(f"ok - {LINES} lines each way, in order and once; {sender['name']} killed at line {kill_at}, gap {gap:.1f} s")


async def main(nodes, folder):
    irc_port, registration = free_port(), folder / "heisenbridge.yaml"
    (folder / "ngircd.conf").write_text(NGIRCD.format(port=irc_port))
    bridge = [sys.executable, "-c", HEISENBRIDGE, "-c", registration, "-p", str(free_port())]
    run(*bridge, "--generate")

    anna = User(nodes[0]["url"], "anna")
    await anna.add_bridge(registration.read_text())
    anna.room(invite=["@heisenbridge:localhost"])
    sender = await until("a node sends transactions", lambda: find_sender(nodes))

    # heisenbridge does not repeat failed requests, so its own node has to survive.
    anna.url, bridge_url = (node["url"] for node in nodes if node is not sender)
    serve(["ngircd", "--nodaemon", "--config", folder / "ngircd.conf"], folder / "ngircd.log", irc_port)
    spawn([*bridge, "--owner", anna.user_id, bridge_url], folder / "heisenbridge.log")
    await exchange(anna, await open_channel(anna, irc_port), irc_port, sender)


with workplace("bridges") as folder:
    asyncio.run(main(start_cluster(folder), folder))
