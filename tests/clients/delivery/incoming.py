"""Fixed scenarios in which a phone calls the server."""

import base64
import json

from testbed.client import ALERTS
from house import OWN_NUMBER, House, Json, plan, user_id
from patience import until
from pbx import SILENCE, VOICE, Call, key_for

ALARM_NUMBER = "2222"
PIN = "739155"
WRONG_PINS_MAX = 5
PROMPT = "say where"
ASKS_FOR_PIN = "enter the code"
RAISED = "is raised"
SPOKEN_S = 3


def prepare(house: House) -> str:
    """Returns the token of the team's member who has no phone."""
    house.open()
    house.hire("amsler", extension="4100")
    token = house.hire("brunner")
    house.put("/places/laundry", {"name": "laundry", "number": "4200"})

    team = [{"kind": "person", "id": user_id(name)} for name in ("amsler", "brunner")]
    house.put("/templates/arrest", plan("arrest in {place}", steps=[{"audience": team, "voice": True, "wait_seconds": 3600}]))
    return token


def set_alarm_number(house: House, pin: str | None = None) -> None:
    house.connect(registers=True, alarm_numbers=[{"number": ALARM_NUMBER, "template": "arrest", "callers": ["4200-4299"], "pin": pin}])


def raised(house: House) -> dict[str, Json]:
    """The alerts of the alarm number, by their places."""
    alerts = [alert for alert in house.get("")["alerts"] if alert["title"].startswith("arrest in ")]
    by_place = {alert["title"].removeprefix("arrest in "): alert for alert in alerts}
    assert len(by_place) == len(alerts), f"one call has raised several alerts: {alerts}"
    return by_place


def report(call: Call) -> None:
    assert "arrest" in call.expect(PROMPT)
    call.play(VOICE, SPOKEN_S)


def assert_turned_away(call: Call) -> None:
    assert call.status >= 400, f"the call from {call.number} got status {call.status}"


def alarm_number(house: House) -> None:
    brunner = prepare(house)
    set_alarm_number(house)

    caller = house.pbx.dial("4200", ALARM_NUMBER)
    report(caller)
    caller.press("#")
    caller.expect(RAISED)
    alert = raised(house)["laundry"]
    assert alert["has_recording"] and not alert["drill"], alert
    assert base64.b64decode(house.request(brunner, "GET", f"{ALERTS}/{alert['id']}/recording")["wav"]).startswith(b"RIFF")

    call = house.pbx.pick_up("4100")
    call.expect("arrest in laundry")
    until("the recipient hears the caller", lambda: call.voice_heard_s() >= SPOKEN_S / 2)
    assert "amsler" not in str(caller.heard), caller.heard
    call.press(1)
    assert "brunner" not in caller.expect("amsler")

    house.request(brunner, "PUT", f"{ALERTS}/{alert['id']}/answer", {"choice": 1})
    caller.expect("brunner")


def alarm_number_is_guarded(house: House) -> None:
    prepare(house)
    house.connect(registers=True)
    assert_turned_away(house.pbx.dial("4200", ALARM_NUMBER))
    assert_turned_away(house.pbx.dial("4100", OWN_NUMBER))

    set_alarm_number(house)
    for caller in ("4100", "42000", "+41445554200", "anonymous"):
        assert_turned_away(house.pbx.dial(caller, ALARM_NUMBER))
    assert_turned_away(house.pbx.dial("4200", "2223"))
    assert not raised(house)

    house.kill()
    house.start()
    house.pbx.dial("4200", ALARM_NUMBER).expect(PROMPT)


def caller_hangs_up_or_pauses(house: House) -> None:
    prepare(house)
    house.hire("caduff", extension="4201")
    set_alarm_number(house)

    call = house.pbx.dial("4201", ALARM_NUMBER)
    report(call)
    call.hang_up()
    [(place, alert)] = until("hanging up raises the alert", lambda: raised(house)).items()
    assert "caduff" in place and alert["has_recording"], alert

    call = house.pbx.dial("4202", ALARM_NUMBER)
    report(call)
    call.play(SILENCE, 5)
    call.expect(RAISED)
    assert any("4202" in place for place in raised(house)), raised(house)


def is_admitted(house: House, caller: str, pin: str) -> bool:
    call = house.pbx.dial(caller, ALARM_NUMBER)
    first = call.listen()
    assert PROMPT not in first.lower(), "no PIN was asked for"
    if ASKS_FOR_PIN not in first.lower():
        call.hang_up()
        return False

    call.press(f"{pin}#")
    is_asked = PROMPT in call.listen().lower()
    if is_asked:
        call.play(VOICE, SPOKEN_S)
        call.press("#")
        call.expect(RAISED)
    call.hang_up()
    return is_asked


def alarm_number_with_pin(house: House) -> None:
    prepare(house)
    set_alarm_number(house, PIN)
    form = house.get("/phone_system")
    assert PIN not in json.dumps(form) and form["settings"]["alarm_numbers"][0]["has_pin"], form

    # Saving the form as it was read keeps the PIN.
    house.put("/phone_system", form["settings"])
    call = house.pbx.dial("4203", ALARM_NUMBER)
    call.expect(ASKS_FOR_PIN)
    call.hang_up()
    assert not is_admitted(house, "4200", PIN[:-1])
    assert not raised(house)
    assert is_admitted(house, "4200", PIN)

    for attempt in range(WRONG_PINS_MAX):
        assert not is_admitted(house, "4201", f"{PIN}{attempt}")
    assert not is_admitted(house, "4201", PIN), "guessing is not locked out"
    assert list(raised(house)) == ["laundry"]
    assert PIN not in (house.folder / "server.log").read_text()


def call_back(house: House) -> None:
    house.open()
    house.connect(registers=True, call_back=True)
    for name, extension in (("amsler", "4100"), ("brunner", "4101"), ("caduff", "4101")):
        house.hire(name, extension=extension)
    house.pbx.phone = lambda call: call.ring_out()
    alert = house.alert("fire")
    until("the calls are missed", lambda: house.call_outcome(alert, "amsler") and house.call_outcome(alert, "caduff"))

    stranger = house.pbx.dial("4300", OWN_NUMBER)
    until("a stranger's call ends", stranger.ended.is_set)
    assert "fire" not in str(stranger.heard), stranger.heard

    for number, name in (("4100", None), ("4101", "caduff")):
        call = house.pbx.dial(number, OWN_NUMBER)
        call.expect("fire")
        call.press(2)
        if name:
            call.press(key_for(name, call.expect(name)))
        call.expect("recorded")
        call.hang_up()
    assert house.answers(alert) == {"amsler": 2, "caduff": 2}, house.answers(alert)

    house.post(f"/{alert}/end", note="come back")
    house.pbx.dial("4100", OWN_NUMBER).expect("come back")


SCENARIOS = [alarm_number_with_pin, alarm_number, alarm_number_is_guarded, caller_hangs_up_or_pauses, call_back]
