"""Fixed scenarios with telephones in meetings."""

import json
import secrets

from testbed.client import ADMIN, CLIENT
from testbed.servers import Nats
from house import OWN_NUMBER, House, Person, plan, user_id
from meetings import (
    ASKS_FOR_PIN,
    DIAL_IN,
    MEETINGS,
    TELEPHONES,
    Meeting,
    assert_hears,
    assert_refused,
    enter_pin,
    expect_end,
    has_heard_voice,
)
from patience import until
from pbx import Call, key_for

ALLOWANCE = "io.alphorn.call.telephones"
RULES = "io.alphorn.call.rules"
OFFER = "conference call about this alert"
ABROAD = "+4915112345678"


def prepare(house: House, **form: object) -> None:
    house.open(has_calls=True)
    house.connect(**{"registers": True, "conference_lines": 4, "dial_in_number": DIAL_IN} | form)


def answer(call: Call, title: str) -> Call:
    call.expect(title)
    call.press(1)
    call.expect("was recorded")
    return call


def refused_calls(house: House) -> None:
    house.open(has_calls=True)
    house.connect()
    amsler = house.hire("amsler", mobile="+41795550100")
    meeting = Meeting.create(house, telephones=False, invitees=[user_id("amsler")])
    assert_refused('"unavailable"', meeting.dial, "4100")

    # A script that does not know the lines for conferences keeps them.
    house.connect(conference_lines=2)
    house.connect(extensions=["100-199", "4000-4999"])
    assert_refused('"off"', meeting.dial, "4100")
    meeting.set_state(ALLOWANCE, allowed=True)

    for number in ("144", "1 1 2", "5000", ABROAD, OWN_NUMBER):
        assert_refused('"not_allowed"', meeting.dial, number)
    assert_refused('"invalid_number"', meeting.dial, "reception")
    assert_refused('"no_number"', meeting.dial, user_id=user_id("amsler"))
    assert_refused("only hosts", house.request, amsler, "POST", meeting.path, {"transaction_id": "1", "number": "4100"})
    assert_refused("only hosts", house.request, amsler, "GET", meeting.path)

    house.run("role set admin --records-manager")
    for name, rules in {"care": {"invitees": "local"}, "trading": {"forbids_calls": True}}.items():
        meeting.request("POST", "/_alphorn/v1/compliance/changes", {"save_class": {"class_id": name, "class": {"name": name, **rules}}})
    assert_refused('"forbidden"', Meeting.create(house, **{"class": "care"}).dial, "4100")
    assert_refused("forbids calls", Meeting.create, house, **{"class": "trading"})
    assert not house.pbx.calls

    for number, status, state in [("4101", 486, "busy"), ("4102", 404, "unknown_number"), ("4103", 603, "no_answer")]:
        house.pbx.phone = lambda call, status=status: (status == 603 and call.ring(), call.respond(status))
        meeting.dial(number)
        meeting.expect(number, state)

    house.pbx.phone = lambda call: call.ring()
    first = meeting.dial("4104", transaction_id="once")
    assert meeting.dial("4104", transaction_id="once")["id"] == first["id"]
    assert_refused('"busy"', meeting.dial, "4104")
    meeting.dial("4105")
    assert_refused('"no_line"', meeting.dial, "4106")

    meeting.expect("4104", "ringing")
    meeting.request("DELETE", f"{meeting.path}/{first['id']}")
    [cancelled] = house.pbx.calls_to("4104")
    expect_end(cancelled)

    meeting.set_state("m.room.join_rules", join_rule="invite")
    assert_refused('"locked"', meeting.dial, "4106")
    meeting.request("PATCH", f"{ADMIN}/settings", {"meeting_guests": False})
    meeting.expect("4105", "closed")
    assert_refused('"forbidden"', meeting.request, "POST", TELEPHONES, {"transaction_id": "1", "number": "4106"})
    meeting.request("DELETE", f"{MEETINGS}/{meeting.id}")
    assert_refused('"over"', meeting.dial, "4106")

    audit = json.dumps(meeting.request("GET", f"{ADMIN}/audit?action=calls.dial"))
    assert user_id("admin") in audit and '"4104"' in audit, audit


def desk_phone(house: House) -> None:
    prepare(house, conference_lines=2)
    house.hire("amsler", extension="4100")

    def start(**callee: str) -> Meeting:
        direct = house.request(house.admin, "POST", TELEPHONES, {"transaction_id": secrets.token_hex(8), **callee})
        return Meeting(house, direct["meeting_id"], direct["room_id"])

    meeting = start(user_id=user_id("amsler"))
    call = house.pbx.pick_up("4100")
    telephone = meeting.expect("4100", "connected")
    assert call.display == "admin" and not meeting.request("GET", MEETINGS)["meetings"]
    assert_refused('"no_line"', start, number="4101")

    sent = [event for event in meeting.events() if event["sender"] == telephone["user_id"] and event["type"] != "m.room.member"]
    assert "the phone system can hear" in sent[0]["content"]["body"], sent

    keys = f"{meeting.path}/{telephone['id']}/keys"
    assert_refused("expected 1 to 32", meeting.request, "POST", keys, {"keys": "1a"})
    meeting.request("POST", keys, {"keys": "11#"})
    until("the keys arrive", lambda: call.keys_heard() == "11#")

    call.hang_up()
    meeting.expect("4100", "hung_up")
    room = meeting.room.rpartition("/")[2]
    until("the caller has left the room", lambda: room not in meeting.request("GET", f"{CLIENT}/joined_rooms")["joined_rooms"])

    house.run("person erase amsler --yes --reason request")
    assert meeting.expect("", "hung_up")["name"] == ""

    meeting = start(number="4101")
    call = house.pbx.pick_up("4101")
    meeting.request("DELETE", f"{meeting.path}/{meeting.expect('4101', 'connected')['id']}")
    expect_end(call)
    house.run("store check")


def hosted_telephones(house: House) -> None:
    prepare(house)
    meeting = Meeting.create(house)
    meeting.dial("4109")
    voicemail = house.pbx.pick_up("4109")

    speaker = meeting.call("4100")
    listener = meeting.call("4101")
    caller = meeting.knock("+41795550123")
    assert_hears(listener, speaker)
    assert not any(map(has_heard_voice, (caller, voicemail, speaker)))
    meeting.expect("4109", "unconfirmed")

    meeting.admit(caller)
    assert_hears(caller, speaker)
    assert "5550123" not in json.dumps(meeting.events())

    guest = meeting.telephone(caller.number)["user_id"]
    meeting.set_state(RULES, people={guest: False})
    caller.expect("you are muted")
    meeting.set_state(RULES)
    caller.expect("you can speak")
    meeting.request("POST", f"{meeting.room}/ban", {"user_id": guest})
    expect_end(caller, "you were removed")

    meeting.set_state(ALLOWANCE, allowed=False)
    expect_end(speaker, "closed to telephones")
    meeting.expect_free_lines(4)
    until("the guests have left", lambda: len(meeting.request("GET", f"{meeting.room}/joined_members")["joined"]) == 1)


def pins(house: House) -> None:
    prepare(house, conference_lines=1)
    form = {"title": "Rapport", "language": "de", "schedule": {"start": "2098-03-17T09:00", "zone": "Europe/Zurich", "minutes": 30}}
    meeting = Meeting.create(house, telephones=False, **form)
    old = meeting.request("PUT", f"{MEETINGS}/{meeting.id}", form | {"telephones": True})["dial_in"]["pin"]
    pin = meeting.request("POST", f"{MEETINGS}/{meeting.id}/link", {})["dial_in"]["pin"]
    calendar = Person(house, house.admin).fetch("GET", f"{MEETINGS}/{meeting.id}/invitation.ics")
    assert f"{pin[:3]} {pin[3:6]} {pin[6:]}" in calendar.decode().replace("\r\n ", "")
    assert b"SEQUENCE:2" in calendar

    def enter(number: str, digits: str) -> Call:
        meeting.expect_free_lines(1)
        return enter_pin(house, number, digits)

    for _ in range(3):
        call = enter("4100", old)
        assert house.pbx.dial("4101", DIAL_IN).status == 486
        for _ in range(2):
            call.expect("not valid")
            call.press("1#")
        expect_end(call, "no valid code")
    expect_end(enter("4100", pin), "too many wrong codes")

    call = enter("anonymous", pin)
    call.expect("bitte warten")
    meeting.request("POST", f"{meeting.room}/kick", {"user_id": meeting.expect("", "waiting")["user_id"]})
    expect_end(call, "nicht eingelassen")

    meeting.set_state("m.room.join_rules", join_rule="invite")
    expect_end(enter("4101", pin), "gesperrt")
    assert meeting.request("PUT", f"{MEETINGS}/{meeting.id}", {"telephones": False})["dial_in"] is None
    enter("4101", pin).expect("not valid")
    assert pin not in (house.folder / "server.log").read_text()


def alert_conference(house: House) -> None:
    """The only line of alerts has to serve three phones, while two of them confer."""
    prepare(house, lines=1, conference_lines=2)
    for index, name in enumerate(["amsler", "brunner", "caduff"]):
        house.hire(name, extension=f"410{index}")

    def next_call() -> Call:
        call = until("a phone rings", lambda: next((call for call in house.pbx.calls if call.status == 180), None))
        call.pick_up()
        return call

    flood = house.alert("flood", conference=True)
    meeting = Meeting.named(house, "flood")
    first = meeting.accept(answer(next_call(), "flood"), OFFER)
    second = meeting.accept(answer(next_call(), "flood"), OFFER)
    expect_end(answer(next_call(), "flood"), "no free line")
    assert len(house.answers(flood)) == 3
    assert_hears(second, first)

    # Another alert is spoken in the running call, and has a conference of its own.
    name = meeting.telephone(first.number)["name"]
    step = {"audience": [{"kind": "person", "id": user_id(name)}], "voice": True, "wait_seconds": 3600}
    fire = house.alert("fire", conference=True, steps=[step])
    other = Meeting.named(house, "fire")
    other.accept(answer(first, "fire"), "separate conference")
    assert house.answers(fire) == {name: 1}
    meeting.expect(first.number, "hung_up")

    house.post(f"/{fire}/updates", transaction_id="1", text="north exit")
    first.expect("north exit")
    first.press(1)
    first.expect("thank you")
    assert len(house.pbx.calls) == 3 and "north exit" not in str(second.heard)

    other.set_state(RULES, ended=True)
    expect_end(first, "is over")


def one_number_for_all(house: House) -> None:
    """A phone raises the alert, a shared one answers, and the server's own number has the menus."""
    house.open(has_calls=True)
    house.hire("amsler", extension="4100")
    house.put("/places/laundry", {"name": "laundry", "number": "4100"})
    house.put("/templates/arrest", plan("arrest in {place}", conference=True))
    alarm = {"number": OWN_NUMBER, "template": "arrest", "callers": ["4200"]}
    house.connect(registers=True, conference_lines=4, dial_in_number=OWN_NUMBER, call_back=True, alarm_numbers=[alarm])

    def choose(number: str, item: str) -> Call:
        call = house.pbx.dial(number, OWN_NUMBER)
        call.press(key_for(item, call.expect("join a conference")))
        return call

    def answer_as(name: str, call: Call) -> Call:
        call.expect("arrest in")
        call.press(1)
        call.press(key_for(name, call.expect("who is answering")))
        return call

    for call in (choose("4200", "conference"), choose("4100", "conference"), house.pbx.dial("4300", OWN_NUMBER)):
        call.expect(ASKS_FOR_PIN)
        call.hang_up()

    caller = choose("4200", "raise")
    caller.expect("say where")
    caller.hang_up()
    meeting = Meeting.named(house, "arrest in 4200")
    meeting.accept(answer_as("laundry", house.pbx.pick_up("4100")), OFFER).hang_up()
    assert meeting.expect("4100", "hung_up")["name"] == "laundry"

    call = meeting.accept(answer_as("amsler", choose("4100", "hear your alerts")), OFFER)
    meeting.request("POST", f"{meeting.room}/ban", {"user_id": meeting.telephone("4100")["user_id"]})
    expect_end(call, "you were removed")

    call = answer_as("amsler", choose("4100", "hear your alerts"))
    call.expect(OFFER)
    call.press(1)
    call.expect("please wait")


def alert_for_a_caller(house: House) -> None:
    """The number of a caller may be forged, so the alert dials it."""
    prepare(house)
    house.hire("amsler", extension="4100")
    meeting = Meeting.create(house)
    caller = meeting.admit(meeting.knock("4100"))

    house.alert("flood")
    expect_end(caller, "an alert is calling")
    call = answer(house.pbx.pick_up("4100"), "flood")
    expect_end(call)
    assert "flood" not in str(caller.heard) and "conference" not in str(call.heard)
    meeting.take_call_back("4100")


def drill_across_a_planned_restart(house: House) -> None:
    prepare(house)
    house.hire("amsler", extension="4100")
    house.post("", transaction_id="1", drill=True, plan=plan("flood", conference=True))
    meeting = Meeting.named(house, "DRILL · flood")
    call = meeting.accept(answer(house.pbx.pick_up("4100"), "flood"), "about this drill")

    house.server.stop()
    house.start()
    expect_end(call)
    meeting.take_call_back("4100")


def conference_after_restart(house: House) -> None:
    prepare(house, conference_lines=5)
    meeting = Meeting.create(house)
    meeting.call("4100")
    meeting.admit(meeting.knock("4101"))
    meeting.admit(meeting.knock(ABROAD))
    meeting.knock("4102")
    meeting.call("4103").hang_up()
    meeting.expect("4103", "hung_up")
    meeting.set_state("m.room.join_rules", join_rule="invite")

    house.kill()
    house.start()
    first = meeting.take_call_back("4100")
    second = meeting.take_call_back("4101")
    waiting = house.pbx.pick_up("4102")
    waiting.expect("was interrupted")
    waiting.press(1)
    waiting.expect("please wait")

    assert_hears(second, first)
    meeting.expect(ABROAD, "lost")
    assert not has_heard_voice(waiting) and len(house.pbx.calls_to("4103", ABROAD)) == 1
    house.run("store check")


def start_cluster(first: House) -> House:
    """Returns the second node. The first one has started alone, and so sends the alerts."""
    nats = Nats(first.folder)
    first.configure(has_calls=True)
    first.server.join_cluster(nats, 1).create_log()
    first.open(has_calls=True)

    (first.folder / "second").mkdir()
    second = House(first.folder / "second", first.cleanup)
    second.pbx = first.pbx
    second.admin = first.admin
    second.server.join_cluster(nats, 2)
    second.configure(has_calls=True)
    second.start()
    return second


def conference_in_a_cluster(house: House) -> None:
    other = start_cluster(house)
    other.connect(registers=True, conference_lines=2)
    meeting = Meeting.create(other)
    calls = [meeting.call("4100"), meeting.call("4101")]
    assert_refused('"no_line"', Meeting.create(house).dial, "4102")

    meeting.request("POST", f"{meeting.path}/{meeting.telephone('4100')['id']}/keys", {"keys": "7*"})
    until("the keys arrive", lambda: calls[0].keys_heard() == "7*")

    # The phone system does not notice it, so the other node has to end the silent calls.
    house.server.kill()
    for call in calls:
        expect_end(call)
    assert_hears(meeting.take_call_back("4100"), meeting.take_call_back("4101"))


SCENARIOS = [refused_calls, desk_phone]

# These take long, or have to press keys in time.
SLOW_SCENARIOS = [hosted_telephones, pins, alert_conference, one_number_for_all, alert_for_a_caller]
SLOW_SCENARIOS += [drill_across_a_planned_restart, conference_after_restart, conference_in_a_cluster]
