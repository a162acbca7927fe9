"""Measures how soon 10,000 simulated desktop programs have an alert. They share the machine with the server."""

import asyncio
import hashlib
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor

from testbed.building import Machine, building, say, set_up
from testbed.client import ALERTS, UNVERIFIED
from staff import alert, hire

PROGRAMS, PER_PERSON = 10_000, 20


async def program(secret, gate, waiting, reached):
    """Like the real one, it confirms the alert and asks again."""

    async def post(path, body):
        text = json.dumps(body)
        writer.write(f"POST {ALERTS}/desktop/{path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {secret}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), head
        return json.loads(await reader.readexactly(int(re.search(rb"content-length: (\d+)", head)[1])))

    async with gate:
        reader, writer = await asyncio.open_connection(machine.address, 8448, ssl=UNVERIFIED, local_addr=(addresses[secret], 0))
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
    person = hire(machine, f"p{number}")
    for secret in [f"{number}-{index}" for index in range(PER_PERSON)]:
        person.call("PUT", f"{ALERTS}/desktops/{hashlib.sha256(secret.encode()).hexdigest()}", {"name": "Desk"})
        addresses[secret] = person.source


with building() as folder, ThreadPoolExecutor(8) as pool:
    machine, addresses = Machine(folder, 1), {}
    admin = set_up(machine)
    list(pool.map(equip, range(PROGRAMS // PER_PERSON)))
    say("the programs are paired")
    asyncio.run(many_programs(list(addresses)))
