"""A cluster without a way out, and no browser: one alert rings a Linux desk, a Windows desk and a phone."""

import signal
import time

from testbed.building import HOUSE, Machine, building, set_up, until
from testbed.client import ALERTS, CLIENT
from desks import SERVER, Desk, announce
from phones import SECRET, Phone, start_asterisk, start_kamailio
from staff import add_place, alert, answers, connect, hire, plan

PLACE = "Ward 4B, desk"


def ring_everything(title, meanwhile=None):
    board = until("the alert is raised", lambda: alert(admin, title, text="Use the stairs & <b>not</b> the lift.\nZürich"))
    until("the phone hears it", lambda: phone.has_heard(f"{title};"), 90)
    if meanwhile:
        meanwhile()
        phone.command("hangup")
        until("the phone is called again", lambda: phone.has_heard(f"CRITICAL (repeated): {title};"), 120)
    phone.command("sndcode", "2")
    for desk in (linux, windows):
        until(f"{desk.name} sounds and is covered", lambda desk=desk: desk.plays(700, 960) and "1366x768" in desk.shows(title), 60)
        time.sleep(1)
        desk.press("2", "Return", "Tab", "Tab", "space", "Down", "Return", "Escape", "ctrl+alt+2", "ctrl+2", "alt+c", "alt+F4")
        time.sleep(1)
        assert desk.shows(title), "a stray key has closed the alert"
        desk.look("alert")
        if meanwhile:
            desk.run("xdotool", "mousemove", "300", "595", "click", "1")
        else:
            desk.press("ctrl+shift+1")
    until("the board is right", lambda: answers(admin, board) == {"nina": 2, "lars": 1, PLACE: 1}, 60)
    until("all are quiet", lambda: linux.is_quiet() and windows.is_quiet() and phone.is_idle(), 60)


def kill_caller():
    """The node that calls is the one with a connection to the phone system."""
    connections = linux.run("ss", "-Htn", "state", "established", "sport = :5081 or sport = :5060")
    for machine in [machine for machine in machines if machine.address in connections][:1]:
        machine.stop(signal.SIGKILL)
    admin.machine = next(machine for machine in machines if machine.processes)


def ring_for_call():
    room = admin.call("POST", f"{CLIENT}/createRoom", {"invite": ["@lars:clinic.test"], "is_direct": True})["room_id"]
    lars.call("POST", f"{CLIENT}/join/{room}", {})
    admin.call("PUT", f"{CLIENT}/rooms/{room}/state/org.matrix.msc3401.call.member/_@admin:clinic.test_D", {"application": "m.call"})
    until("a call rings", lambda: linux.plays(520, 650), 30)
    linux.look("call")
    linux.press("ctrl+shift+1")
    until("it opens the chat", lambda: "/chats/%21" in (linux.home / "opened").read_text(), 30)


with building() as folder:
    linux, windows, phone = Desk(folder, "linux"), Desk(folder, "windows"), Phone(folder, 5090, "PCMU")
    windows.start("wineboot")
    start_asterisk(folder, phone)
    pbx_authority, machines = start_kamailio(folder, phone), [Machine(folder, number) for number in (1, 2, 3)]
    announce(folder, *machines)
    admin = set_up(*machines)
    # From here on the name leads only to the first node, so the programs have to learn the others.
    authority, lars, _ = announce(folder, machines[0]), hire(machines[0], "lars"), hire(machines[0], "nina", "4711")

    linux.install_deb(SERVER=SERVER, AUTHORITY=authority)
    linux.start(*linux.command, "--background")
    until("the Linux program asks to be paired", lambda: linux.shows("Not paired"), 60)
    time.sleep(1.5)
    linux.look("unpaired")
    linux.press("ctrl+shift+1")
    link = f"{ALERTS}/desktops/" + until("it opens the browser", (linux.home / "opened").read_text, 30).split("/")[-1][:64]
    lars.call("PUT", link, {"name": "Desk"})
    until("it is paired", lambda: linux.shows("Alerts ring"), 30)
    linux.run("pactl", "set-sink-mute", "null", "1")

    admin.call("PUT", f"{ALERTS}/templates/help", plan("Help in {where}", steps=[{"audience": [{"kind": "everybody"}], "wait_seconds": 600}]))
    windows.install_msi(SERVER=SERVER, PLACE_KEY=add_place(admin, PLACE, help_template="help"), AUTHORITY=f"Z:{authority}")
    windows.install_msi()
    windows.start(*windows.command)
    try:
        until("the upgraded Windows program is connected", lambda: windows.shows("Alerts ring"), 40)
    finally:
        windows.look("status")

    assert "user or the password" in connect(admin, HOUSE, registers=True, password="wrong")
    assert (error := connect(admin, HOUSE, registers=True, password=SECRET)) is None, error
    admin.machine = machines[2]
    until("another node counts all three", lambda: admin.call("GET", f"{ALERTS}/readiness/without-internet")["reached"] == 3, 30)
    ring_everything("Fire in the laundry")
    assert (error := connect(admin, HOUSE, registers=True, password=SECRET, transport="tcp")) is None, error
    ring_for_call()

    windows.start(*windows.command)
    until("a second start opens the window", lambda: windows.shows("Alerts ring"), 30)
    windows.press("Tab", "space")
    until("the button calls for help", lambda: linux.shows(f"Help in {PLACE}"), 30)
    until("it does so silently", lambda: windows.shows("Help has been") and windows.is_quiet(), 30)
    time.sleep(1.5)
    linux.press("ctrl+shift+1")

    # The first node has the server's name, and has been sending since the start.
    admin.machine = machines[0]
    assert "certificate" in connect(admin, f"{HOUSE}:5081", transport="tls", password=SECRET)
    assert (error := connect(admin, f"{HOUSE}:5081", transport="tls", password=SECRET, authority=pbx_authority)) is None, error
    windows.look("help")
    ring_everything("Water in the basement", kill_caller)
    assert (error := connect(admin, HOUSE, registers=True, password=SECRET, transport="tcp")) is None, error
    ring_everything("Power failure in the kitchen")

    lars.machine = admin.machine
    lars.call("DELETE", link)
    until("a revoked link is shown", lambda: linux.shows("Not paired"), 30)
    for machine in machines:
        machine.stop(signal.SIGKILL)
    windows.start(*windows.command)
    until("a lost server is shown", lambda: windows.shows("Not connected"), 60)
