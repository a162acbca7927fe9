"""Meetings with telephones, as their host and the phones see them."""

import secrets
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from testbed.client import CLIENT, Refused
from testbed.waiting import background
from house import House, Json
from patience import until
from pbx import SILENCE, VOICE, Call

MEETINGS = "/_alphorn/v1/meetings"
TELEPHONES = f"{MEETINGS}/telephones"
DIAL_IN = "4998"
WELCOME = "you are in the conference"
ASKS_FOR_PIN = "nine.digit code"

# Opus changes the shape of the voice, but not its pitch.
VOICE_PERIODS = ("1" * 10 + "0" * 10) * 4


class Meeting:
    def __init__(self, house: House, meeting_id: str, room: str) -> None:
        self.house = house
        self.id = meeting_id
        self.room = f"{CLIENT}/rooms/{room}"
        self.path = f"{TELEPHONES}/{meeting_id}"

    @classmethod
    def create(cls, house: House, telephones: bool = True, **further: object) -> "Meeting":
        body = {"transaction_id": secrets.token_hex(8), "title": "ward round", "telephones": telephones, **further}
        meeting = house.request(house.admin, "POST", MEETINGS, body)["meeting"]
        return cls(house, meeting["id"], meeting["room_id"])

    @classmethod
    def named(cls, house: House, title: str) -> "Meeting":
        def find() -> Json | None:
            return next((one for one in house.request(house.admin, "GET", MEETINGS)["meetings"] if one["title"] == title), None)

        meeting = until(f"the meeting {title} opens", find)
        return cls(house, meeting["id"], meeting["room_id"])

    def request(self, method: str, path: str, body: Json | None = None) -> Json:
        return self.house.request(self.house.admin, method, path, body)

    def details(self) -> Json:
        return self.request("GET", f"{MEETINGS}/{self.id}")

    def set_state(self, event_type: str, **content: object) -> None:
        self.request("PUT", f"{self.room}/state/{event_type}", content)

    def events(self) -> list[Json]:
        return self.request("GET", f"{self.room}/messages?dir=f&limit=200")["chunk"]

    def dial(self, number: str | None = None, **further: object) -> Json:
        return self.request("POST", self.path, {"transaction_id": secrets.token_hex(8), "number": number, **further})

    def telephone(self, number: str) -> Json:
        return next((one for one in self.request("GET", self.path)["telephones"] if one["number"] == number), {})

    def expect(self, number: str, state: str) -> Json:
        return until(f"{number} is {state}", lambda: (found := self.telephone(number)).get("state") == state and found)

    def expect_free_lines(self, count: int) -> None:
        until(f"{count} lines are free", lambda: self.request("GET", self.path)["free_lines"] == count)

    def accept(self, call: Call, question: str) -> Call:
        call.expect(question)
        call.press(1)
        call.expect(WELCOME)
        self.expect(call.number, "connected")
        return call

    def call(self, number: str) -> Call:
        self.dial(number)
        return self.accept(self.house.pbx.pick_up(number), "you are invited")

    def take_call_back(self, number: str) -> Call:
        return self.accept(self.house.pbx.pick_up(number), "was interrupted")

    def knock(self, number: str) -> Call:
        call = enter_pin(self.house, number, self.details()["dial_in"]["pin"])
        call.expect("please wait")
        return call

    def admit(self, call: Call) -> Call:
        self.request("POST", f"{MEETINGS}/{self.id}/admit", {"users": [self.expect(call.number, "waiting")["user_id"]]})
        call.expect(WELCOME)
        self.expect(call.number, "connected")
        return call


def enter_pin(house: House, number: str, pin: str) -> Call:
    call = house.pbx.dial(number, DIAL_IN)
    call.expect(ASKS_FOR_PIN)
    call.press(f"{pin}#")
    return call


def assert_refused(words: str, request: Callable[..., object], *arguments: object, **named: object) -> None:
    try:
        response = request(*arguments, **named)
    except Refused as refusal:
        assert words in str(refusal), refusal
    else:
        raise AssertionError(f"expected {words}, but got {response}")


def expect_end(call: Call, farewell: str = "") -> None:
    if farewell:
        call.expect(farewell)
    until(f"the call of {call.number} ends", call.ended.is_set)


@contextmanager
def speaking(call: Call) -> Iterator[None]:
    done = threading.Event()

    def speak() -> None:
        while not done.is_set() and not call.ended.is_set():
            call.play(VOICE, 0.2)
        call.play(SILENCE, 0.4)

    thread = background(speak)
    try:
        yield
    finally:
        done.set()
        thread.join()


def has_heard_voice(call: Call) -> bool:
    return VOICE_PERIODS in call.ear.signs


def assert_hears(listener: Call, speaker: Call) -> None:
    known = len(listener.ear.signs)
    with speaking(speaker):
        until(f"{listener.number} hears {speaker.number}", lambda: VOICE_PERIODS in listener.ear.signs[known:])
