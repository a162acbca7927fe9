"""The simulated people at their phones, chat clients and desktop programs."""

import json
import re
import secrets
import time
from contextlib import suppress
from urllib.parse import quote

from testbed.client import ALERTS, CLIENT, Refused
from house import House, Json, user_id
from pbx import CallToPhone, key_for
from record import Arrival, Record
from world import ANSWER_WORDS, END_WORD, Member, World

SYNC_FILTER = quote(json.dumps({"room": {"timeline": {"limit": 100, "types": ["m.room.message"]}}, "presence": {"types": []}}))
SYNC_PAUSE_S = 1
SOMEBODY_ELSE = "0"


class Phones:
    def __init__(self, world: World, record: Record) -> None:
        self.world = world
        self.record = record
        self.is_failing = False

        # If set, calls keep their lines, except those that bring the alert with this word.
        self.jammed_except = ""

    def take(self, call: CallToPhone) -> None:
        habit = self.world.habits.get(call.number, "unknown")
        is_first = next(one for one in self.record.pbx.calls_to(call.number) if one.display == call.display) is call

        if self.is_failing:
            call.respond(503)
        elif habit == "unknown":
            call.respond(404)
        elif self.jammed_except and self.jammed_except not in call.display:
            call.ring()
            while self.jammed_except and not call.ended.wait(0.3):
                pass
            self.behave(call, habit)
        elif habit == "busy_once" and is_first:
            call.respond(486)
        else:
            self.behave(call, habit)

    def behave(self, call: CallToPhone, habit: str) -> None:
        if habit == "rings_out":
            call.ring_out()
            return

        call.pick_up()
        if text := self.message(call):
            arrival = self.record.arrive("voice", call.number, text)
            if habit != "voicemail" and arrival.notices:
                self.react(call, arrival)
        call.hang_up()

    def react(self, call: CallToPhone, arrival: Arrival) -> None:
        """Whoever picks up presses keys only for themselves, and says truthfully who they are."""
        attendant = self.world.attendants[call.number]
        name = attendant.name if attendant else "visitor"
        is_question = "alert" in arrival.notices
        key = self.world.choice(name, arrival.alert, "voice") if is_question else 1
        if not key:
            return

        arrival.confirmed_by = name
        answer = self.record.answer(name, arrival.alert, key) if is_question else None
        call.press(key)
        response = self.response(call, arrival.text)

        if any(key_for(owner.name, response) for owner in self.world.owners("voice", call.number)):
            own_key = key_for(name, response)
            call.press(own_key or SOMEBODY_ELSE)
            response = self.response(call, response)
            if not own_key:
                return

        if answer:
            answer.is_acknowledged = [word for word in ANSWER_WORDS if word in response] == [ANSWER_WORDS[key - 1]]

    @staticmethod
    def message(call: CallToPhone) -> str:
        """A message can be spoken in parts, of which the last offers a key. One that is cut short does not count as heard."""
        parts = []
        while part := call.listen():
            parts.append(part)
            if re.search(r"\d\W*$", part) or part in parts[:-1]:
                return " ".join(parts)
        return ""

    @staticmethod
    def response(call: CallToPhone, prompt: str) -> str:
        """On a busy machine, the prompt can be repeated before the key has arrived."""
        while (text := call.listen()) and text in prompt:
            pass
        return text


class Client:
    def __init__(self, house: House, world: World, record: Record, member: Member, token: str) -> None:
        self.house = house
        self.world = world
        self.record = record
        self.member = member
        self.token = token
        self.known: set[str] = set()

    def request(self, method: str, path: str, body: Json | None = None) -> Json:
        return self.house.request(self.token, method, path, body)

    def is_new(self, key: str) -> bool:
        is_new = key not in self.known
        self.known.add(key)
        return is_new

    def choice(self, arrival: Arrival) -> int | None:
        return self.world.choice(self.member.name, arrival.alert, arrival.channel) if "alert" in arrival.notices else None


class Chat(Client):
    """Any Matrix client that is open, without notifications."""

    def run(self) -> None:
        since = ""
        while True:
            sync = self.request("GET", f"{CLIENT}/sync?timeout=30000&filter={SYNC_FILTER}{since}")
            since = f"&since={quote(sync['next_batch'])}"

            for room in sync.get("rooms", {}).get("invite", {}):
                self.request("POST", f"{CLIENT}/join/{quote(room)}", {})
            for room, news in sync.get("rooms", {}).get("join", {}).items():
                for event in news.get("timeline", {}).get("events", []):
                    if event["sender"] != user_id(self.member.name) and self.is_new(event["event_id"]):
                        self.read(room, event)
            time.sleep(SYNC_PAUSE_S)

    def read(self, room: str, event: Json) -> None:
        arrival = self.record.arrive("chat", self.member.name, event["content"].get("body", ""))
        if choice := self.choice(arrival):
            answer = self.record.answer(self.member.name, arrival.alert, choice)
            reply = {"msgtype": "m.text", "body": str(choice), "m.relates_to": {"m.in_reply_to": {"event_id": event["event_id"]}}}
            self.request("PUT", f"{CLIENT}/rooms/{quote(room)}/send/m.room.message/{secrets.token_hex(8)}", reply)
            answer.is_acknowledged = True


class Desktop(Client):
    def sync(self, version: str = "") -> Json:
        report = {"can_sound": self.member.desktop != "no_sound", "known": version}
        if not self.world.is_basic:
            report |= {"can_show": self.member.desktop != "no_screen", "instance": self.member.name}
        return self.request("POST", f"{ALERTS}/desktop/sync", report)

    def run(self) -> None:
        version = ""
        while True:
            sync = self.sync(version)
            version = sync["version"]

            for entry in sync["state"]["alerts"] + sync["state"].get("notices", []):
                text = " ".join([entry["title"], entry["text"], *entry.get("answers", []), END_WORD if entry.get("withdrawn") else ""])
                if self.is_new(text):
                    self.show(entry, self.record.arrive("desktop", self.member.name, text))
            time.sleep(SYNC_PAUSE_S)

    def show(self, entry: Json, arrival: Arrival) -> None:
        if "id" not in entry or "alert" not in arrival.notices or self.member.desktop == "no_screen":
            return

        # The alert may have ended meanwhile.
        with suppress(Refused):
            arrival.confirmed_by = self.member.name
            receipt = {"seen": False, "sound_blocked": self.member.desktop == "no_sound"}
            self.request("POST", f"{ALERTS}/desktop/receipts/{entry['id']}", receipt)

            if choice := self.choice(arrival):
                answer = self.record.answer(self.member.name, arrival.alert, choice)
                self.request("POST", f"{ALERTS}/desktop/answers/{entry['id']}", {"choice": choice})
                answer.is_acknowledged = True
