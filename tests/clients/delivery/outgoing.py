"""Fixed scenarios in which the server calls. A phone rings until the scenario does something with it."""

from contextlib import suppress

from testbed.client import Refused
from house import OWN_NUMBER, House
from patience import until
from pbx import CallToPhone, key_for
from speech import RATE

MOBILE = "+41795550101"
HOME = "+41445550101"

# The server begins a check of its phone system only when it has judged the one before.
JUDGED_CHECKS = 1


def shared_phone(house: House) -> None:
    house.open()
    house.connect()
    for name in ("caduff", "amsler", "brunner"):
        house.hire(name, extension="4100")
    house.put("/places/ward", {"name": "bakery", "number": "4100"})

    for title, key, answers in (("fire", 2, {"brunner": 1}), ("flood", 0, {}), ("smoke", None, {}), ("storm", 4, {"bakery": 1})):
        alert = house.alert(title)
        call = house.pbx.pick_up("4100")
        call.expect(title)
        call.press(1)
        question = call.expect("amsler")
        assert [key_for(name, question) for name in ("amsler", "brunner", "caduff", "bakery", "somebody else")] == list("12340"), question
        assert house.answers(alert) == {}, "the key counted before anybody said who they are"

        if key is not None:
            call.press(key)
            call.listen()
        call.hang_up()
        until("the absent are marked", lambda: house.call_outcome(alert, "amsler") == house.call_outcome(alert, "caduff") == "shared_phone")
        assert house.answers(alert) == answers, house.answers(alert)

    assert len(house.pbx.calls) == 4, [call.display for call in house.pbx.calls]


def shared_phone_cancels_no_call_for_help(house: House) -> None:
    house.open()
    house.connect()
    for name in ("amsler", "brunner"):
        house.hire(name, extension="4100")
    alert = house.alert("fire", check_in=True, answers=["safe", "help", "away"])

    call = house.pbx.pick_up("4100")
    call.expect("fire")
    for choice, response in ((2, "recorded"), (1, "cannot be cancelled")):
        call.press(choice)
        call.expect("brunner")
        call.press(1)
        call.expect(response)

    assert house.answers(alert) == {"amsler": 2}


def colleague_does_not_stand_for_the_absent(house: House) -> None:
    house.open()
    house.connect()
    for name in ("amsler", "brunner"):
        house.hire(name, extension="4100")
    alert = house.alert("fire")

    call = house.pbx.pick_up("4100")
    call.expect("fire")
    call.press(1)
    call.press(key_for("amsler", call.expect("amsler")))
    call.expect("recorded")
    call.hang_up()

    house.post(f"/{alert}/end", note="come back")
    call = house.pbx.pick_up("4100")
    call.expect("come back")
    call.press(1)
    until("the board lists who may have left", lambda: "amsler" in house.recipients(alert, "?untold=true"))


def missed_update_comes_with_the_next(house: House) -> None:
    house.open()
    house.connect(registers=True, call_back=True)
    house.hire("amsler", extension="4100")
    alert = house.alert("fire")

    call = house.pbx.pick_up("4100")
    call.expect("fire")
    call.press(1)
    call.expect("recorded")
    call.hang_up()

    for news, expected in (("upstairs", "upstairs"), ("hurry", "upstairs"), (None, "come back")):
        if news:
            house.run(f"alert update {alert} {news} --from admin")
        else:
            house.post(f"/{alert}/end", note="come back")
        voicemail = house.pbx.pick_up("4100")
        voicemail.expect(expected)
        voicemail.hang_up()
        until("the board has the gap", lambda: house.get(f"/{alert}")["untold"] == 1)
        until("the outbox is empty", lambda: house.get(f"/{alert}")["follow_ups_waiting"] == 0)

    call = house.pbx.dial("4100", OWN_NUMBER)
    call.expect("come back")
    call.press(1)
    until("calling back closes the gap", lambda: house.get(f"/{alert}")["untold"] == 0)


def next_number(house: House) -> None:
    house.open()
    house.connect()
    house.hire("amsler", extension="4100", mobile=MOBILE, phone=HOME)
    alert = house.alert("fire")

    house.pbx.ringing("4100").ring_out()
    voicemail = house.pbx.pick_up(MOBILE)
    voicemail.expect("fire")
    voicemail.hang_up()

    call = house.pbx.pick_up(HOME)
    call.expect("fire")
    call.press(2)
    call.expect("recorded")
    call.hang_up()
    until("the call counts", lambda: house.call_outcome(alert, "amsler") == "sent")
    assert house.answers(alert) == {"amsler": 2}
    assert [call.number for call in house.pbx.calls] == ["4100", MOBILE, HOME]


def busy_phone_is_called_again(house: House) -> None:
    """Information is not repeated for any other reason."""
    house.open()
    house.connect()
    house.hire("amsler", extension="4100", mobile=MOBILE)
    house.alert("menu", severity="information")

    house.pbx.ringing("4100").respond(486)
    house.pbx.ringing(MOBILE).ring_out()
    house.pbx.pick_up("4100").expect("menu")


def attempts_are_not_arrivals(house: House) -> None:
    house.open()
    house.connect()
    for name, extension in (("amsler", "4100"), ("brunner", "4101"), ("caduff", "4102")):
        house.hire(name, extension=extension)
    alert = house.alert("fire")

    house.pbx.ringing("4102").respond(486)
    house.pbx.ringing("4100").ring_out()
    voicemail = house.pbx.pick_up("4101")
    voicemail.expect("fire")
    voicemail.hang_up()

    for name, outcome in (("amsler", "no_answer"), ("brunner", "unconfirmed"), ("caduff", "busy")):
        until(f"the call to {name} is {outcome}", lambda: house.call_outcome(alert, name) == outcome)
    assert {row["stage"] for row in house.recipients(alert).values()} <= {"waiting", "handed_over"}
    house.pbx.pick_up("4102").expect("fire")


def place_with_number(house: House) -> None:
    house.open()
    house.connect()
    house.put("/places/laundry", {"name": "laundry", "number": "4200"})
    alert = house.alert("fire")

    call = house.pbx.pick_up("4200")
    call.expect("fire")
    call.press(1)
    call.expect("recorded")
    call.hang_up()
    assert house.answers(alert) == {"laundry": 1}

    house.run(f"alert update {alert} upstairs --from admin")
    call = house.pbx.pick_up("4200")
    call.expect("upstairs")
    call.press(1)
    until("the server hangs up", call.ended.is_set)

    house.post(f"/{alert}/end", note="come back")
    house.pbx.pick_up("4200").expect("come back")


def display_and_alarm_headers(house: House) -> None:
    house.open()
    house.connect()
    house.hire("amsler", extension="4100")

    house.alert("menu", severity="information")
    ordinary = house.pbx.ringing("4100")
    assert "menu" in ordinary.display and ordinary.invite["Priority"] != "emergency", ordinary.invite.head

    house.alert('fire "east" <b> \\')
    until("the alert displaces the information", ordinary.ended.is_set)
    alarm = house.pbx.ringing("4100")
    assert "fire" in alarm.display and "east" in alarm.display, alarm.invite.head
    assert alarm.invite["From"].replace("\\\\", "").replace('\\"', "").count('"') == 2, alarm.invite.head
    assert alarm.invite["Alert-Info"] not in ("", ordinary.invite["Alert-Info"]), alarm.invite.head
    assert alarm.invite["Priority"] == "emergency", alarm.invite.head


def rings_without_speech(house: House, speech: str) -> None:
    house.open(speech=speech)
    house.put("/phone_system", {"address": house.pbx.address, "user": "4999", "password": "", "extensions": ["4000-4998"]})
    house.hire("amsler", extension="4100")
    house.alert("fire")

    call = house.pbx.pick_up("4100")
    assert "fire" in call.display, call.display
    until("the call has sound", lambda: call.ear.signs.count("0") > RATE // 10 and call.ear.signs.count("01") > 100)


def failing_speech(house: House) -> None:
    rings_without_speech(house, "fails")


def hanging_speech(house: House) -> None:
    rings_without_speech(house, "hangs")


def emergency_numbers(house: House) -> None:
    house.open()
    house.pbx.phone = CallToPhone.ring_out
    house.connect(extensions=["10-99", "100-999", "0000-9999"], excluded=["2222"])

    for number in ("112", "911", "117", "118", "144", "1414", "0112", "0144", "9911", "110", "999", "+41144", "2222"):
        with suppress(Refused):
            assert house.post("/phone_system/test", number=number)["error"], f"the test call to {number} was made"

    house.hire("amsler", extension="144", phone=HOME)
    house.hire("brunner", extension="2222", mobile=MOBILE, phone="0117")
    with suppress(Refused):
        house.put("/places/gate", {"name": "gate", "number": "118"})
    alert = house.alert("fire")

    until("the other numbers have rung", lambda: house.call_outcome(alert, "amsler") and house.call_outcome(alert, "brunner"))
    assert {call.number for call in house.pbx.calls} == {HOME, MOBILE}, [call.number for call in house.pbx.calls]


def failing_system_stays_failing(house: House) -> None:
    house.open()
    house.connect()
    for index, name in enumerate(("amsler", "brunner", "caduff", "dubois")):
        house.hire(name, extension=f"410{index}")
    assert house.get("/readiness")["ringing"] == 4

    house.pbx.phone = lambda call: call.respond(488)
    house.alert("fire")
    until("the system counts as failing", lambda: house.get("/phone_system")["error"])
    house.kill()
    earlier_checks = len(house.pbx.checks)
    house.start()

    def has_judged_a_check() -> bool:
        checks = len(house.pbx.checks) - earlier_checks
        assert house.get("/phone_system")["error"], "the system counts as healthy, although no call has rung"
        return checks > JUDGED_CHECKS

    until("the server has checked the system again", has_judged_a_check)
    assert house.get("/readiness")["ringing"] == 0

    house.pbx.phone = CallToPhone.ring_out
    house.alert("flood")
    until("a call that rings clears the error", lambda: not house.get("/phone_system")["error"])
    assert house.get("/readiness")["ringing"] == 4


SCENARIOS = [
    failing_system_stays_failing,
    hanging_speech,
    failing_speech,
    shared_phone,
    shared_phone_cancels_no_call_for_help,
    colleague_does_not_stand_for_the_absent,
    missed_update_comes_with_the_next,
    next_number,
    busy_phone_is_called_again,
    attempts_are_not_arrivals,
    place_with_number,
    display_and_alarm_headers,
    emergency_numbers,
]
