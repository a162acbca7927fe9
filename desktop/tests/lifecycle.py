#!/usr/bin/python3
"""Usage: desktop/tests/lifecycle.py PROGRAM. Kills, upgrades, locks and covers the Linux program on a screen of its own.

The server, logind and the speaker are mocks. Needs dbus-daemon, openbox, procps, python3-gi, x11-utils, x11-xserver-utils,
xdotool and xvfb.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from gi.repository import Gio, GLib

HANG_SECONDS = 120
# Longer than the program takes to restart, or to try a new file.
QUIET_SECONDS = 6
SERVER_TIME_MS = 1_700_000_000_000
HOUR_MS = 3_600_000
SCREEN = "1024x640"
RED_PIXEL = bytes.fromhex("1414b3")
LOGIND = """<node>
<interface name="org.freedesktop.login1.Manager"><method name="Inhibit">
<arg type="s"/><arg type="s"/><arg type="s"/><arg type="s"/><arg type="h" direction="out"/></method></interface>
<interface name="org.freedesktop.login1.Session">
<property name="LockedHint" type="b" access="read"/><property name="Active" type="b" access="read"/></interface></node>"""
OLD_ALERT = {"id": "a", "severity": "critical", "drill": False, "title": "Fire", "text": "Close the doors."}
OLD_ALERT |= {"answers": ["Done"], "sender": "Olga", "round": 1, "withdrawn": False}

state = {"name": "Ward 4B", "alerts": [], "is_cut_off": False}
response = {"version": "1", "state": state, "nodes": []}
session = {"LockedHint": False, "Active": True}
report = {}
paths = []
inhibitors = []
cleanup = contextlib.ExitStack()
home = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
program = home / "alphorn-desktop"
environment = {"HOME": str(home), "PATH": f"{home}:/usr/bin:/bin", "LANG": "C.UTF-8", "GTK_A11Y": "none"}


class Server(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        report.update(body, secret=self.headers["Authorization"])
        paths.append(self.path.split("/desktop/")[1])
        time.sleep(0.5)

        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + json.dumps(response).encode())


def until(what, condition):
    deadline = time.monotonic() + HANG_SECONDS
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.5)
    print(what, flush=True)


def stop(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
    process.wait()


def start(*command):
    process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True, start_new_session=True)
    cleanup.callback(stop, process)
    return process


def run(*command):
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False).stdout.strip()


def window(title):
    return run("xdotool", "search", "--onlyvisible", "--name", title)


def processes(first, flag="--"):
    return [int(line) for line in run("pgrep", "-g", str(first.pid), "-f", f"{program} {flag}").split()]


@contextlib.contextmanager
def new_instance(what):
    before = report.get("instance")
    yield
    until(what, lambda: report.get("instance") != before)


def launch(*prefix):
    with new_instance("it connects"):
        return start(*prefix, program, "--background", "--config", home / "settings")


def install(source):
    Path(shutil.copy(source, home / "new")).rename(program)


def configure(line):
    with (home / "settings").open("a") as file:
        print(line, file=file)


def inhibit(*call):
    arguments, invocation = call[-2:]
    reader, writer = os.pipe()
    inhibitors.append((arguments[0], arguments[3], reader))
    invocation.return_value_with_unix_fd_list(GLib.Variant("(h)", (0,)), Gio.UnixFDList.new_from_array([writer]))


def start_logind():
    address = start("dbus-daemon", "--session", "--print-address", f"--address=unix:path={home}/bus").stdout.readline().strip()
    environment.update(DBUS_SESSION_BUS_ADDRESS=address, DBUS_SYSTEM_BUS_ADDRESS=address)
    flags = Gio.DBusConnectionFlags.AUTHENTICATION_CLIENT | Gio.DBusConnectionFlags.MESSAGE_BUS_CONNECTION
    bus = Gio.DBusConnection.new_for_address_sync(address, flags)

    manager, properties = Gio.DBusNodeInfo.new_for_xml(LOGIND).interfaces
    bus.register_object("/org/freedesktop/login1", manager, inhibit)
    bus.register_object("/org/freedesktop/login1/session/auto", properties, None, lambda *call: GLib.Variant("b", session[call[-1]]))
    Gio.bus_own_name_on_connection(bus, "org.freedesktop.login1", Gio.BusNameOwnerFlags.NONE)
    threading.Thread(target=GLib.MainLoop().run, daemon=True).start()


def set_up():
    server = ThreadingHTTPServer(("127.0.0.1", 0), Server)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}"
    configure(f"SERVER={url}")
    install(sys.argv[1])

    folder = home / ".local/share/alphorn-desktop" / os.uname().nodename
    folder.mkdir(parents=True)
    (folder / "link.json").write_text(json.dumps({"server": url, "secret": "stored", "nodes": []}))
    for name, script in [("pactl", 'touch ~/"$1"; echo speaker'), ("pacat", "cat >~/played; sleep 1")]:
        (home / name).write_text(f"#!/bin/sh\n{script}\n")
        (home / name).chmod(0o755)

    start_logind()
    screen = start("Xvfb", "-displayfd", "1", "-noreset", "-screen", "0", f"{SCREEN}x24", "-fbdir", home)
    environment["DISPLAY"] = f":{screen.stdout.readline().strip()}"
    start("openbox")
    return screen


def show_alerts():
    assert report["secret"] == "Bearer stored"
    session["Active"] = False
    until("a session in the background is reported", lambda: not report["can_show"])
    session["Active"] = True
    until("so is its return", lambda: report["can_show"])
    session["LockedHint"] = True
    until("so is a lock", lambda: not report["can_show"])

    run("xset", "s", "noblank", "s", "activate")
    response["now"] = SERVER_TIME_MS
    state["alerts"] = [OLD_ALERT | {"title": "Lockdown", "silent": True, "raised_at": SERVER_TIME_MS - 7 * HOUR_MS}]
    until("an alert is on top", lambda: "_ABOVE" in run("xprop", "-id", window("Lockdown") or "1", "_NET_WM_STATE"))
    until("it wakes the display", lambda: (home / "Xvfb_screen0").read_bytes()[-4:-1] == RED_PIXEL)
    start("xev", "-name", "Chart", "-event", "button")
    until("another program opens", lambda: window("Chart"))
    run("xdotool", "windowactivate", window("Chart"))
    time.sleep(QUIET_SECONDS)
    until("the alert returns to the front", lambda: run("xdotool", "getactivewindow") == window("Lockdown"))
    assert "receipts/a" not in paths
    session["LockedHint"] = False
    until("it is confirmed after unlocking", lambda: "receipts/a" in paths)

    notice = {"key": "1", "kind": "ended", "title": "Lockdown", "text": "All clear.", "at": SERVER_TIME_MS}
    state.update(alerts=[], notices=[notice | {"drill": False, "silent": True}])
    until("the end is shown", lambda: window("Ended"))
    assert not (home / "played").exists()
    assert not (home / "set-sink-mute").exists()
    del state["notices"], response["now"]


def become_clinical_place():
    assert not inhibitors
    with new_instance("new settings are used"):
        configure("PLACE_KEY=ward\nCOVER_SCREEN=no")
    until("a place prevents sleep", lambda: inhibitors and inhibitors[0][:2] == ("sleep", "block"))

    run("xdotool", "windowactivate", window("Chart"))
    state["alerts"] = [OLD_ALERT]
    until("an older server's alert unmutes and sounds", lambda: (home / "set-sink-mute").exists() and (home / "played").exists())
    time.sleep(QUIET_SECONDS)
    until("its window is small", lambda: "520x" in run("xdotool", "getwindowgeometry", window("Fire")))
    assert run("xdotool", "getactivewindow") == window("Chart")
    state["alerts"] = []


def survive(first):
    for flag, cause in [("--worker", signal.SIGKILL), ("--background", signal.SIGKILL), ("--worker", signal.SIGSTOP)]:
        with new_instance(f"it is back after {cause.name} to {flag}"):
            os.kill(processes(first, flag)[0], cause)

    before = processes(first)
    assert start(program, "--background", "--config", home / "settings").wait(HANG_SECONDS) == 0
    install("/bin/false")
    time.sleep(QUIET_SECONDS)
    assert processes(first) == before, "neither a second start nor a broken file may disturb it"

    with new_instance("it is back after an upgrade"):
        install(sys.argv[1])
    assert [Path(f"/proc/{process}/exe").readlink() for process in processes(first)] == [program, program]


def end(first, screen):
    run(program, "--quit")
    until("--quit ends it", lambda: not processes(first))

    for flag in ["--worker", "--background"]:
        again = launch()
        os.kill(processes(again, flag)[0], signal.SIGTERM)
        until(f"SIGTERM to {flag} ends it", lambda again=again: not processes(again))

    last = launch()
    time.sleep(QUIET_SECONDS)
    stop(screen)
    until("it ends with its display", lambda: not processes(last))

    blind = launch("env", "-u", "DISPLAY")
    assert not report["can_show"]
    launch("env", "-u", "DISPLAY")
    until("without a display, it gives way to a new start", lambda: not processes(blind))


def main():
    with cleanup:
        screen = set_up()
        first = launch()
        show_alerts()
        become_clinical_place()
        survive(first)
        end(first, screen)


if __name__ == "__main__":
    main()
