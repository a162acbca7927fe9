"""Prints the figures of bench/results/alerts.md. The simulated phones share the machine with the server."""

import itertools
import re
import socket
import struct
import subprocess
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testbed.building import HOUSE, Machine, building, say, set_up, until
from testbed.client import ALERTS
from desks import SERVER, Desk, announce
from staff import add_place, alert, connect, hire, spawn

CALLS, SO_TIMESTAMP = 100, 29


def memory_kb(watchdog):
    """That of the watchdog and the program which it has started."""
    processes = [watchdog, *subprocess.check_output(["pgrep", "-P", str(watchdog)], text=True).split()]
    return sum(int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[1]) for process in processes)


def one_desk():
    desk, delays = Desk(folder, "linux"), []
    desk.install_deb(SERVER=SERVER, AUTHORITY=announce(folder, machine), PLACE_KEY=add_place(admin, "Desk"))
    watchdog = desk.start(*desk.command, "--background").pid
    until("connected", lambda: admin.call("GET", f"{ALERTS}/places")["places"][0]["status"] == "connected")
    before = memory_kb(watchdog)
    for number in range(5):
        start, count = time.monotonic(), len(desk.tones)
        board = alert(admin, f"Alert {number}")
        delays.append(round(until("sound", lambda count=count: desk.tones[count:])[0][0] - start, 2))
        admin.call("POST", f"{board}/end", {})
        until("quiet", desk.is_quiet)
    say(f"seconds until the sound: {delays}; own memory: {before} kB before, {memory_kb(watchdog)} kB after")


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


with building() as folder, ThreadPoolExecutor(16) as pool:
    machine = Machine(folder, 1)
    admin = set_up(machine)
    one_desk()
    list(pool.map(lambda number: hire(machine, f"p{number}", str(4000 + number)), range(CALLS)))
    many_calls()
