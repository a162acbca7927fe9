"""A cluster without a way out, behind Asterisk: a phone raises an evacuation, and everybody follows it to the all-clear.

Then the node that took the call is killed, and the alarm number has to work again.
"""

import signal
import time
from pathlib import Path

from testbed.building import HOUSE, Device, Machine, building, say, set_up, until
from testbed.client import ALERTS
from desks import announce
from parties import OWN_NUMBER, Browser, Handset, registered_node
from phones import SECRET, start_asterisk
from staff import answers, connect, hire

ALARM_NUMBER = "2222"
PLACE = "the laundry"
TITLE = f"Evacuate {PLACE}"
INSTRUCTION = "Leave the building now by the nearest exit."
PROMPT = "Say where and what has happened,"
REPORT = "Thick smoke is coming out of a dryer."
UPDATE = "The north stairs are blocked so take the ramp."
ALL_CLEAR = "The fire is out and you can go back to work."

# Long enough to hold the whole report once, wherever the recording begins.
SPEAKING_S = 6


def raise_by_phone(admin: Device, phone: Handset) -> str:
    """Returns the path of the board."""
    phone.dial(ALARM_NUMBER)
    phone.hears(PROMPT)
    phone.hears("then press the hash key.")
    time.sleep(SPEAKING_S)
    phone.command("sndcode", "#")
    phone.hears("The alert is raised.")

    [alert] = [one for one in admin.call("GET", ALERTS)["alerts"] if one["title"] == TITLE and not one["closure"]]
    return f"{ALERTS}/{alert['id']}"


def all_get(text: str, phones: list[Handset], browser: Browser) -> None:
    for phone in phones:
        assert not phone.has_heard(text), "the comparison takes an earlier call for this text"
        phone.pick_up()
    for phone in phones:
        phone.hears(text)
        phone.command("sndcode", "1")

    browser.step("reads", text)
    until("the server has hung up", lambda: all(phone.is_idle() for phone in phones))


def evacuate(admin: Device, phones: list[Handset], browser: Browser) -> None:
    laundry, nina, olga = phones
    board = raise_by_phone(admin, laundry)
    olga.rings()
    nina.pick_up()
    nina.hears(INSTRUCTION)
    nina.hears(REPORT)
    nina.answer("1", "I am outside")

    laundry.command("hangup")
    until("Olga misses her call", olga.is_idle)
    olga.dial(OWN_NUMBER)
    olga.hears(INSTRUCTION)
    olga.answer("3", "I am not there")

    laundry.pick_up()
    laundry.hears(INSTRUCTION)
    laundry.answer("1", "I am outside")

    browser.step("alerted", TITLE)
    browser.step("looks", "alert")
    browser.step("presses", "I am outside")
    until("the board is right", lambda: answers(admin, board) == {"nina": 1, "olga": 3, "lars": 1, PLACE: 1})

    admin.call("POST", f"{board}/updates", {"transaction_id": "stairs", "text": UPDATE})
    all_get(UPDATE, phones, browser)
    admin.call("POST", f"{board}/end", {"note": ALL_CLEAR})
    all_get(ALL_CLEAR, phones, browser)
    until("nobody is untold", lambda: all(admin.call("GET", board)[count] == 0 for count in ("untold", "follow_ups_waiting")))


def main(folder: Path) -> None:
    phones = [Handset(folder, 5090, "4711"), Handset(folder, 5100, "4712", "PCMU"), Handset(folder, 5110, "4713")]
    laundry, nina, olga = phones
    laundry.keeps_saying(REPORT)
    start_asterisk(folder, *phones)

    machines = [Machine(folder, number) for number in (1, 2, 3)]
    announce(folder, *machines)
    admin = set_up(*machines)
    for name, extension in (("nina", nina.number), ("olga", olga.number), ("lars", None)):
        hire(machines[0], name, extension)
    browser = Browser(folder, "lars")

    admin.call("PUT", f"{ALERTS}/places/laundry", {"name": PLACE, "number": laundry.number})
    alarm = {"number": ALARM_NUMBER, "template": "evacuation-en", "callers": [laundry.number], "pin": None}
    error = connect(admin, HOUSE, registers=True, password=SECRET, call_back=True, alarm_numbers=[alarm])
    assert error is None, error
    until("a node is registered", lambda: registered_node(folder, machines))

    evacuate(admin, phones, browser)
    browser.process.stdin.close()

    lost = registered_node(folder, machines)
    lost.stop(signal.SIGKILL)
    say(f"{lost.name} is killed")
    machines.remove(lost)
    admin.machine = until("another node registers", lambda: registered_node(folder, machines))

    board = raise_by_phone(admin, laundry)
    nina.pick_up()
    nina.hears(REPORT)
    nina.answer("1", "I am outside")
    until("her answer is on the new board", lambda: answers(admin, board) == {"nina": 1})


with building() as temporary:
    main(temporary)
