"""All that the observer knows: what has arrived at the far ends, and what people did there.

A far end records first and responds afterwards. So whatever the server can know is already in the record.
"""

import time
from dataclasses import dataclass, field

from pbx import CallToPhone, Pbx
from world import END_WORD, LANGUAGES, UPDATE_WORDS, Alert, Member


@dataclass
class Arrival:
    """`notices` holds "alert", the words of updates, or "end". A message that a gateway refuses is not `is_accepted`."""

    channel: str
    address: str
    text: str
    alert: Alert | None
    notices: set[str]
    is_accepted: bool
    gateway: str
    at: float = field(default_factory=time.monotonic)

    # Whose key or device has confirmed it.
    confirmed_by: str = ""


@dataclass
class Answer:
    name: str
    alert: Alert
    choice: int
    is_acknowledged: bool = False


def notices_in(text: str, alert: Alert) -> set[str]:
    if END_WORD in text:
        return {"end"}

    is_alert = not alert.template.languages or any(f"body{name}" in text for name in LANGUAGES.values())
    return {word for word in UPDATE_WORDS if word in text} | ({"alert"} if is_alert else set())


class Record:
    def __init__(self, pbx: Pbx) -> None:
        self.pbx = pbx
        self.alerts: list[Alert] = []
        self.arrivals: list[Arrival] = []
        self.answers: list[Answer] = []

        # Mailboxes and numbers for which messages are refused from now on.
        self.lost: set[str] = set()

        # Those of the lost numbers for which a gateway has accepted a message all the same.
        self.swallowed: set[str] = set()

        # The rehearsal has no marker word, so it runs alone.
        self.rehearsal: Alert | None = None

    def alert_in(self, text: str) -> Alert | None:
        words = "".join(letter if letter.isalpha() else " " for letter in text).split()
        return next((alert for alert in self.alerts if alert.word in words), self.rehearsal)

    def arrive(self, channel: str, address: str, text: str, is_accepted: bool = True, gateway: str = "") -> Arrival:
        alert = self.alert_in(text)
        arrival = Arrival(channel, address, text, alert, notices_in(text, alert) if alert else set(), is_accepted, gateway)
        self.arrivals.append(arrival)
        if channel != "voice":
            self.pbx.trace(f"{channel} {address} {gateway} {'gets' if is_accepted else 'refuses'} {text!r}")
        return arrival

    def answer(self, name: str, alert: Alert, choice: int) -> Answer:
        self.pbx.trace(f"{name} answers {alert.word} with {choice}")
        answer = Answer(name, alert, choice)
        self.answers.append(answer)
        return answer

    def about(self, alert: Alert, notice: str = "") -> list[Arrival]:
        return [one for one in self.arrivals if one.alert is alert and one.is_accepted and (not notice or notice in one.notices)]

    def got(self, member: Member, alert: Alert, notice: str, *channels: str) -> list[Arrival]:
        return [one for one in self.about(alert, notice) if one.channel in channels and one.address in member.addresses(one.channel)]

    def calls(self, alert: Alert, *numbers: str) -> list[CallToPhone]:
        """A call whose display names no alert may belong to any that was raised before it."""
        calls = [call for call in self.pbx.calls_to(*numbers) if call.at > alert.raised_at]
        return [call for call in calls if (self.alert_in(call.display) or alert) is alert]

    def answers_of(self, name: str, alert: Alert) -> list[Answer]:
        return [answer for answer in self.answers if answer.name == name and answer.alert is alert]
