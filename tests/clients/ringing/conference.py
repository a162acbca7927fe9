"""Two phones behind Asterisk, and two people in Chromium who have never met, confer. Each sends one pitch.

Arguments select some of PARTS. Only `failover` needs a cluster, and it comes last because it kills a node.
"""

import functools
import json
import re
import signal
import sys
import time
from pathlib import Path

from testbed.building import HOUSE, Machine, building, say, set_up, until
from testbed.client import ALERTS
from testbed.processes import shell
from desks import SERVER, announce
from parties import OWN_NUMBER, Browser, registered_node
from phones import SECRET, start_asterisk
from pitches import PITCHES, RECENT_WINDOWS, TonePhone
from staff import answers, connect, hire, plan, spawn

MEETINGS = "/_alphorn/v1/meetings"

CAN_HEAR = "A telephone is connected: the server and the phone system can hear"
MAY_JOIN = "Telephones can take part."
CLAIM = '.call > header :text("End-to-end encrypted")'
INVITATION = "You are invited to a conference call."

# Of the web client's tones: "a telephone is connected", and ringing or busy.
WARNING_HZ = 1200
PROGRESS_HZ = 425

LINES = 4
KEY_PAUSE_S = 0.4


class Clinic:
    def __init__(self, folder: Path, nodes: int) -> None:
        self.folder = folder
        self.nina = TonePhone(folder, 5090, "4711", "PCMA", PITCHES["nina"])
        self.olga = TonePhone(folder, 5100, "4712", "PCMU", PITCHES["olga"])
        start_asterisk(folder, self.nina, self.olga)

        self.machines = [Machine(folder, number + 1) for number in range(nodes)]
        self.authority = announce(folder, *self.machines)
        self.admin = set_up(*self.machines)
        self.admin.call("PATCH", "/_alphorn/admin/v1/settings", {"signed_devices_only": True})

        self.host = hire(self.machines[0], "anna")
        for name, extension in (("beat", None), ("nina", self.nina.number), ("olga", self.olga.number)):
            hire(self.machines[0], name, extension)

        error = connect(self.admin, HOUSE, registers=True, password=SECRET, conference_lines=LINES, dial_in_number=OWN_NUMBER)
        assert error is None, error
        until("a node is registered", lambda: registered_node(folder, self.machines))

    @functools.cached_property
    def anna(self) -> Browser:
        return Browser(self.folder, "anna", PITCHES["anna"])

    @functools.cached_property
    def beat(self) -> Browser:
        return Browser(self.folder, "beat", PITCHES["beat"])

    def create_meeting(self, title: str, options: dict) -> dict:
        return self.host.call("POST", MEETINGS, {"transaction_id": title, "title": title, **options})["meeting"]

    def archive_status(self) -> dict:
        return json.loads(self.machines[0].run("--json archive status"))

    def start_archive(self) -> None:
        """For rooms of the class `records`."""
        machine = self.machines[0]
        keys = self.folder / "ceremony"
        machine.run(f"archive ceremony --out {keys} --officer=Ada --officer=Ben --officer=Cem --threshold=2")
        machine.run(f"archive install {keys}/archive.json --grace-seconds 1")

        (self.folder / "journal").mkdir()
        machine.run(f"journal plan --to {self.folder}/journal")

        files = f"--manifest {keys}/archive.json --key {keys}/archiver.key --state-dir {self.folder}/archiver --ca-file {self.authority}"
        spawn(self.folder, "archiver", machine.command(f"archive run --server {SERVER} {files}"))
        until("the archiver is connected", lambda: self.archive_status()["archive"]["archivers"])
        machine.run("class save records --name Records --days 3650 --archive")


def hear_each_other(*parties: Browser | TonePhone, muted: TonePhone | None = None) -> None:
    for party in parties:
        others = {one.hz for one in parties if one not in (party, muted)}
        if isinstance(party, Browser):
            party.step("hears", sorted(others), sorted(set(PITCHES.values()) - others))
        else:
            party.hears_exactly(others)


def enter(person: Browser, link: str, lobby_says: str = "Ready to join?") -> None:
    person.step("opens", link)
    person.step("reads", lobby_says)
    person.step("clicks", "switch", "Join with camera")
    person.step("looks", "lobby")
    person.step("forgets sounds")
    person.step("passes the lobby")


def dial(host: Browser, number: str) -> None:
    host.step("presses", "Call a phone")
    host.step("fills", "Extension or phone number", number)
    host.step("presses", "Call")


def accept(phone: TonePhone, prompt: str = INVITATION) -> None:
    phone.pick_up()
    phone.hears(prompt)
    phone.has_heard_nobody()
    phone.command("sndcode", "1")


def key_in(phone: TonePhone, keys: str) -> None:
    for key in keys:
        phone.command("sndcode", key)
        time.sleep(KEY_PAUSE_S)


def is_cut_off(phone: TonePhone, farewell: str) -> None:
    until(f"the server hangs up on {phone.number}", phone.is_idle)
    phone.hears(farewell)
    phone.has_heard_nobody(start=-RECENT_WINDOWS)


def is_warned(person: Browser) -> None:
    person.step("reads", CAN_HEAR)
    person.step("sees no", CLAIM)
    person.step("has heard", WARNING_HZ)


def chat(clinic: Clinic) -> None:
    for person in (clinic.anna, clinic.beat):
        person.step("presses", "Chat")
        person.step("reads", CAN_HEAR)

    clinic.anna.step("writes", "Not for the phones")
    clinic.beat.step("reads", "Not for the phones")
    clinic.beat.step("reads", "joined the call. The server and the phone system can hear it.")
    clinic.anna.step("looks", "chat")
    until("the archive has all keys", lambda: any(one["messages"] and not one["missing"] for one in clinic.archive_status()["classes"]))

    for person in (clinic.anna, clinic.beat):
        person.step("presses", "Back to the call")


def meeting(clinic: Clinic) -> None:
    clinic.start_archive()
    anna, beat, nina, olga = clinic.anna, clinic.beat, clinic.nina, clinic.olga
    link = clinic.create_meeting("Crisis staff", {"class": "records"})["link"]

    enter(anna, link)
    anna.step("reads", "End-to-end encrypted, 1 person")
    anna.step("presses", "People")
    anna.step("clicks", "switch", "Allow telephones")
    dial(anna, "+19005550100")
    anna.step("reads", "only calls numbers that your administrator has allowed")
    anna.step("looks", "refusal")

    anna.step("fills", "Or call a colleague’s phone", "nina")
    anna.step("clicks", "option", "nina")
    anna.step("reads", "Ringing…")
    anna.step("has heard", PROGRESS_HZ)
    accept(nina)
    is_warned(anna)

    enter(beat, link, CAN_HEAR)
    is_warned(beat)
    dial(anna, olga.number)
    accept(olga)
    hear_each_other(anna, beat, nina, olga)
    anna.step("looks", "conference")

    anna.step("presses for", "nina", "Mute")
    hear_each_other(anna, beat, nina, olga, muted=nina)
    anna.step("presses for", "nina", "Let speak")
    hear_each_other(anna, beat, nina, olga)

    anna.step("presses for", "nina", "More actions")
    anna.step("clicks", "menuitem", "Remove from the meeting")
    anna.step("presses", "Remove from the meeting")
    is_cut_off(nina, "You were removed from the conference.")
    hear_each_other(anna, beat, olga)
    chat(clinic)

    anna.step("clicks", "switch", "Allow telephones")
    is_cut_off(olga, "The conference is over,")
    hear_each_other(anna, beat)
    for person in (anna, beat):
        person.step("reads", "End-to-end encrypted, 2 people")
    for person in (anna, beat):
        person.step("presses", "Leave")


def dial_in(clinic: Clinic) -> None:
    anna, nina = clinic.anna, clinic.nina
    anna.step("opens", "/calls")
    anna.step("presses", "New meeting")
    anna.step("fills", "Title", "Ward round")
    anna.step("clicks", "switch", "Allow telephones")
    anna.step("presses", "Create link")
    anna.step("reads", f"By phone: call {OWN_NUMBER}")

    [planned] = [one for one in clinic.host.call("GET", MEETINGS)["meetings"] if one["title"] == "Ward round"]
    pin = clinic.host.call("GET", f"{MEETINGS}/{planned['id']}")["dial_in"]["pin"]
    shown_pin = " ".join(re.findall("...", pin))
    anna.step("reads", shown_pin)
    anna.step("looks", "planned")
    anna.step("reads as a guest", planned["link"], MAY_JOIN, shown_pin)
    enter(anna, planned["link"], MAY_JOIN)

    nina.dial(OWN_NUMBER)
    nina.hears("Enter the nine-digit code of the conference.")
    key_in(nina, "110000000")
    nina.hears("This code is not valid.")
    key_in(nina, pin)
    nina.hears("Please wait until a host lets you in.")

    anna.step("reads", "is asking to join")
    anna.step("looks", "waiting")
    nina.hears_exactly(set())
    nina.has_heard_nobody()
    anna.step("has not heard", nina.hz)

    anna.step("presses", "Admit")
    is_warned(anna)
    hear_each_other(anna, nina)

    nina.command("hangup")
    anna.step("reads", "End-to-end encrypted, 1 person")
    anna.step("presses", "Leave")


def card(clinic: Clinic) -> None:
    anna, nina = clinic.anna, clinic.nina

    def call() -> None:
        anna.step("opens", "/people/@nina:clinic.test")
        anna.step("presses", f"Call extension {nina.number}")

    call()
    anna.step("reads", "Ringing…")
    anna.step("has heard", PROGRESS_HZ)
    nina.pick_up()
    is_warned(anna)
    hear_each_other(anna, nina)
    anna.step("looks", "desk-phone")

    anna.step("presses", "Keypad")
    for key in "55#":
        anna.step("presses", key)
    until("the keys arrive", lambda: re.findall(r"received event: '(.)' \(end=0", nina.log()) == list("55#"), 60)
    anna.step("looks", "keypad")
    anna.step("presses", "Close")

    # The server would take three minutes to end a call that nobody hangs up.
    anna.step("presses", "Leave")
    until("the phone is hung up", nina.is_idle, 120)

    nina.dial(clinic.olga.number)
    clinic.olga.pick_up()
    call()
    anna.step("reads", "The line is busy")
    anna.step("has heard", PROGRESS_HZ)
    anna.step("sees no", ".call")
    nina.command("hangup")
    until("both phones are free", lambda: nina.is_idle() and clinic.olga.is_idle())


def alert(clinic: Clinic) -> None:
    phones = (clinic.nina, clinic.olga)
    step = {"audience": [{"kind": "person", "id": f"@{name}:clinic.test"} for name in ("nina", "olga")], "voice": True, "wait_seconds": 3600}
    clinic.admin.call("PUT", f"{ALERTS}/templates/power", plan("Power failure in the kitchen", steps=[step], conference=True))
    board = f"{ALERTS}/" + clinic.admin.call("POST", ALERTS, {"transaction_id": "power", "template": "power"})["id"]

    for phone in phones:
        phone.pick_up()
    for phone in phones:
        phone.hears("Power failure in the kitchen;")
        phone.command("sndcode", "1")
        phone.hears("To join the conference call about this alert,")
        phone.has_heard_nobody()
        phone.command("sndcode", "1")

    hear_each_other(*phones)
    assert answers(clinic.admin, board) == {"nina": 1, "olga": 1}
    for phone in phones:
        phone.command("hangup")


def forms(clinic: Clinic) -> None:
    admin = Browser(clinic.folder, "admin")

    def set_lines(count: int) -> None:
        admin.step("opens", "/admin/phone-system")
        admin.step("fills", "Lines for conferences", str(count))
        admin.step("fills", "Dial-in number", OWN_NUMBER if count else "")
        admin.step("looks", "phone-system")
        admin.step("presses", "Save")

        wanted = {"available": count > 0, "dial_in_number": OWN_NUMBER if count else None}
        until(f"conferences have {count} lines", lambda: clinic.admin.call("GET", f"{MEETINGS}/telephones") == wanted, 60)

    def has_conference() -> bool:
        templates = clinic.admin.call("GET", f"{ALERTS}/templates")["templates"]
        return any(one["id"] == "storm" and one["plan"].get("conference") for one in templates)

    set_lines(0)
    set_lines(LINES)

    clinic.admin.call("PUT", f"{ALERTS}/templates/storm", plan("Storm"))
    admin.step("opens", "/alerts/templates/storm")
    admin.step("clicks", "checkbox", "Offer a phone conference")
    admin.step("looks", "template")
    admin.step("presses", "Save")
    until("the template has a conference", has_conference, 60)
    admin.process.stdin.close()


def failover(clinic: Clinic) -> None:
    browsers = (clinic.anna, clinic.beat)
    phones = (clinic.nina, clinic.olga)
    link = clinic.create_meeting("Night shift", {"telephones": True})["link"]

    for person in browsers:
        enter(person, link, MAY_JOIN)
    clinic.anna.step("presses", "People")
    for phone in phones:
        dial(clinic.anna, phone.number)
        accept(phone)
    hear_each_other(*browsers, *phones)

    lost = registered_node(clinic.folder, clinic.machines)
    lost.stop(signal.SIGKILL)
    say(f"{lost.name} is killed")

    # A phone has one line, so it rings only if another node has ended the dead call.
    for phone in phones:
        accept(phone, "Your conference call was interrupted.")
    hear_each_other(*browsers, *phones)


PARTS = {"alert": alert, "meeting": meeting, "dial-in": dial_in, "card": card, "forms": forms, "failover": failover}


def main(chosen: list[str]) -> None:
    if unknown := set(chosen) - set(PARTS):
        sys.exit(f"expected some of {', '.join(PARTS)}, found {', '.join(unknown)}")

    with building() as folder:
        # Chromium offers a call only the address of its default route. This one leads nowhere.
        shell("ip route add default dev lan")

        clinic = Clinic(folder, nodes=3 if "failover" in chosen else 1)
        for name, part in PARTS.items():
            if name in chosen:
                part(clinic)
                say(f"passed: {name}")


main(sys.argv[1:] or list(PARTS))
