"""Prints the figures of bench/results/alerts.md. The simulated programs and phones share the machine with the server."""

import asyncio
import hashlib
import itertools
import json
import re
import socket
import struct
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from desks import SERVER, Desk, announce
from machines import ALERTS, HOUSE, UNVERIFIED, Device, Machine, building, say, set_up, until
from staff import add_place, alert, connect, hire, spawn

PROGRAMS, PER_PERSON, CALLS, SO_TIMESTAMP = 10_000, 20, 100, 29


def one_desk():
    desk, delays = Desk(folder, "linux"), []
    desk.install_deb(SERVER=SERVER, AUTHORITY=announce(folder, machine), PLACE_KEY=add_place(admin, "Desk"))
    status = Path(f"/proc/{desk.start(*desk.command, '--background').pid}/status")
    until("connected", lambda: admin.call("GET", f"{ALERTS}/places")["places"][0]["status"] == "connected")
    before = re.search(r"RssAnon:\s*(.*)", status.read_text())[1]
    for number in range(5):
        start, count = time.monotonic(), len(desk.tones)
        board = alert(admin, f"Alert {number}")
        delays.append(round(until("sound", lambda count=count: desk.tones[count:])[0][0] - start, 2))
        admin.call("POST", f"{board}/end", {})
        until("quiet", desk.is_quiet)
    say(f"seconds until the sound: {delays}; own memory: {before} before, " + re.search(r"RssAnon:\s*(.*)", status.read_text())[1] + " after")


def many_calls():
    """The kernel notes when each packet arrives."""
    arrivals = defaultdict(list)
    scenario = spawn(folder, "sipp", ["sipp", "-sd", "uas"], stdout=-1, text=True).communicate()[0]
    (folder / "uas.xml").write_text(scenario.replace("[media_port]", "7000"))
    connect(admin, HOUSE, lines=CALLS)
    spawn(folder, "sipp", f"sipp -sf uas.xml -i {HOUSE} -mi {HOUSE} -p 5060 -nostdin".split())
    with socket.socket(type=socket.SOCK_DGRAM) as ear:
        ear.bind((HOUSE, 7000))
        ear.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        ear.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)
        board, end = alert(admin, "Fire on ward four"), time.monotonic() + 15
        while time.monotonic() < end:
            _, [(_, _, stamp)], _, source = ear.recvmsg(200, 64)
            seconds, micros = struct.unpack("ll", stamp)
            arrivals[source].append(1000 * seconds + micros / 1000)
    # The first second of a call is silence.
    gaps = sorted(later - earlier for times in arrivals.values() for earlier, later in itertools.pairwise(times[50:]))
    say(f"{len(arrivals)} calls, {len(gaps)} packets; between two: {gaps[len(gaps) * 999 // 1000]:.0f} ms at p99.9, {gaps[-1]:.0f} ms at most")
    admin.call("POST", f"{board}/end", {})
    admin.call("DELETE", f"{ALERTS}/phone_system")


async def program(secret, gate, waiting, reached):
    """Like the real one, it confirms the alert and asks again."""

    async def post(path, body):
        text = json.dumps(body)
        writer.write(f"POST {ALERTS}/desktop/{path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {secret}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), head
        return json.loads(await reader.readexactly(int(re.search(rb"content-length: (\d+)", head)[1])))

    async with gate:
        reader, writer = await asyncio.open_connection(machine.address, 8448, ssl=UNVERIFIED, local_addr=(Device(machine).address, 0))
        sync = await post("sync", {"can_sound": True})
    waiting.append(writer)
    while not sync["state"]["alerts"]:
        sync = await post("sync", {"can_sound": True, "known": sync["version"]})
    reached.append(time.monotonic())
    await post(f"receipts/{sync['state']['alerts'][0]['id']}", {"seen": False})


async def many_programs(secrets):
    gate, waiting, reached = asyncio.Semaphore(20), [], []
    programs = asyncio.gather(*(program(secret, gate, waiting, reached) for secret in secrets))
    while len(waiting) < len(secrets) and not programs.done():
        await asyncio.sleep(3)
    start = time.monotonic()
    await asyncio.gather(programs, asyncio.to_thread(alert, admin, "Evacuate"))
    say(f"{len(reached)} programs: half after {reached[len(reached) // 2] - start:.1f} s, all after {reached[-1] - start:.1f} s")


def equip(number):
    person = hire(machine, f"p{number}", str(4000 + number) if number < CALLS else None)
    for secret in [f"{number}-{index}" for index in range(PER_PERSON)]:
        person.call("PUT", f"{ALERTS}/desktops/{hashlib.sha256(secret.encode()).hexdigest()}", {"name": "Desk"})
        secrets.append(secret)


with building() as folder, ThreadPoolExecutor(16) as pool:
    machine, secrets = Machine(folder, 1), []
    admin = set_up(machine)
    one_desk()
    list(pool.map(equip, range(CALLS)))
    many_calls()
    list(pool.map(equip, range(CALLS, PROGRAMS // PER_PERSON)))
    asyncio.run(many_programs(secrets))
