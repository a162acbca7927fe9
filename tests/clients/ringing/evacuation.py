"""A cluster without a way out, behind Asterisk: a phone raises an evacuation, and everybody follows it to the all-clear.

Then the node that took the call is killed, and the alarm number has to work again.
"""

import array
import json
import re
import signal
import subprocess
import time
import wave
from pathlib import Path

from desks import SERVER, announce
from machines import ALERTS, HOUSE, PASSWORD, Device, Machine, building, say, set_up, until
from phones import SECRET, Phone, start_asterisk
from staff import answers, connect, hire, spawn

ALARM_NUMBER = "2222"
OWN_NUMBER = "4999"
PLACE = "the laundry"
TITLE = f"Evacuate {PLACE}"
INSTRUCTION = "Leave the building now by the nearest exit."
PROMPT = "Say where and what has happened,"
REPORT = "Thick smoke is coming out of a dryer."
UPDATE = "The north stairs are blocked so take the ramp."
ALL_CLEAR = "The fire is out and you can go back to work."
RECORDED = "Your answer was recorded:"

ESPEAK_RATE = 22050
PHONE_RATE = 8000
WAV_HEADER_BYTES = 44
REPETITIONS = 120

# Long enough to hold the whole report once, wherever the recording begins.
SPEAKING_S = 6


class Handset(Phone):
    """A phone with one line, which rings until somebody picks up."""

    def __init__(self, folder: Path, port: int, number: str, codec: str = "PCMA") -> None:
        super().__init__(folder, port, codec, number, answer_mode="manual", settings="call_max_calls 1\n")

    def keeps_saying(self, text: str) -> None:
        sound = subprocess.check_output(["espeak-ng", "-v", "en", "-s", "150", "--stdout", text], stderr=subprocess.DEVNULL)
        samples = array.array("h", sound[WAV_HEADER_BYTES:])
        thinned = array.array("h", (samples[index * ESPEAK_RATE // PHONE_RATE] for index in range(len(samples) * PHONE_RATE // ESPEAK_RATE)))

        with wave.open(str(self.folder / "microphone.wav"), "w") as microphone:
            microphone.setparams((1, 2, PHONE_RATE, 0, "NONE", ""))
            microphone.writeframes(thinned.tobytes() * REPETITIONS)

    def forget(self) -> None:
        for recording in self.folder.glob("*dec.wav"):
            recording.unlink()

    def rings(self) -> None:
        until(f"{self.number} rings", lambda: "INCOMING" in self.command("listcalls"))

    def pick_up(self) -> None:
        self.rings()
        self.forget()
        self.command("accept")

    def dial(self, number: str) -> None:
        self.forget()
        self.command("dial", f"sip:{number}@{HOUSE}")

    def hears(self, text: str) -> None:
        until(f"{self.number} hears: {text}", lambda: self.has_heard(text), 90)

    def answer(self, key: str, text: str) -> None:
        self.command("sndcode", key)
        self.hears(f"{RECORDED} {text};")
        self.command("hangup")


class Browser:
    def __init__(self, folder: Path, name: str) -> None:
        command = ["node", Path(__file__).with_name("browser.mjs"), SERVER, name, PASSWORD]
        self.process = spawn(folder, "browser", command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.finish("signs in")

    def finish(self, what: str) -> None:
        assert self.process.stdout.readline() == "done\n", f"Chromium failed: {what}"
        say(f"Chromium: {what}")

    def step(self, step: str, text: str) -> None:
        print(json.dumps([step, text]), file=self.process.stdin, flush=True)
        self.finish(f"{step} {text}")


def registered_node(folder: Path, machines: list[Machine]) -> Machine | None:
    command = ["chroot", folder / "asterisk", "/usr/sbin/asterisk", "-rx", "pjsip show contacts"]
    addresses = re.findall(rf"{OWN_NUMBER}@([\d.]+)", subprocess.check_output(command, text=True))
    return next((machine for machine in machines if machine.address in addresses), None)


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
