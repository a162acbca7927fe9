"""The invariants. Each check yields the violations that it finds in the record, or between the record and a claim of the server.

Some must hold at every moment (`report`). The others must come true without anybody doing anything more (`settle`).
A claim is always fetched before the record is read, so a slow machine cannot make a true claim look false.
"""

import time
from collections.abc import Callable, Iterable, Iterator

import patience
from house import House, Json
from record import Arrival, Record
from world import EMERGENCY_NUMBERS, EXTERNAL, LANGUAGES, Alert, Member, World

CHANNELS = (*EXTERNAL, "chat", "desktop")
REACHED = ("on_device", "seen", "answered")

# The server hands over ten messages at once, and they can arrive in any order.
IN_FLIGHT_MAX = 10


class Observer:
    def __init__(self, house: House, world: World, record: Record) -> None:
        self.house = house
        self.world = world
        self.record = record
        self.violations: set[str] = set()

    def report(self, violations: Iterable[str]) -> None:
        for violation in violations:
            if violation not in self.violations:
                self.violations.add(violation)
                self.house.trace(f"VIOLATION {violation}")
                print(f"seed {self.world.seed}: {violation}")

    def settle(self, check: Callable[[Alert], Iterable[str]], *alerts: Alert) -> None:
        deadline = time.monotonic() + patience.seconds
        for alert in alerts:
            while (missing := set(check(alert)) - self.violations) and time.monotonic() < deadline:
                time.sleep(1)
            self.report(sorted(missing))

    def check_arrivals(self) -> Iterator[str]:
        for call in self.house.pbx.calls_to(*EMERGENCY_NUMBERS):
            yield f"[emergency] {call.number} was dialled"

        for alert in self.record.alerts:
            ended = set()
            for arrival in self.record.about(alert):
                where = f"{arrival.channel} {arrival.address}"
                owners = [one for one in self.world.owners(arrival.channel, arrival.address) if one in alert.template.audience]
                if not owners:
                    yield f"[audience] {where} got {alert.word}, which is not for them"
                elif alert.template.languages:
                    yield from self.check_language(arrival, owners)

                if "end" in arrival.notices:
                    ended.add(where)
                elif arrival.notices and where in ended and arrival.channel != "desktop":
                    yield f"[end] {where} got {sorted(arrival.notices)} of {alert.word} after its end"

    def check_language(self, arrival: Arrival, owners: list[Member]) -> Iterator[str]:
        template = arrival.alert.template
        expected = {template.language_for(owner) for owner in owners}
        if len(self.world.owners(arrival.channel, arrival.address)) > 1:
            expected.add(template.languages[0])

        found = {code for code, name in LANGUAGES.items() if name in arrival.text}
        if found - expected:
            yield f"[language] {arrival.channel} {arrival.address} should get {sorted(expected)}, but got {arrival.text!r}"

    def check_alerted(self, alert: Alert) -> Iterator[str]:
        """Until somebody answers, each of their addresses on the template's channels is tried."""
        for member in alert.template.audience:
            if self.record.answers_of(member.name, alert):
                continue

            for channel in filter(alert.template.uses, CHANNELS):
                for address in member.addresses(channel):
                    if not self.was_tried(alert, channel, address):
                        yield f"[alert] {member.name} has not answered {alert.word}, but {channel} {address} did not get it"

    def was_tried(self, alert: Alert, channel: str, address: str) -> bool:
        if channel == "voice":
            return bool(self.record.calls(alert, address))
        return address in self.record.lost or any((one.channel, one.address) == (channel, address) for one in self.record.about(alert, "alert"))

    def check_followed_up(self, alert: Alert) -> Iterator[str]:
        """The end, or else every update, arrives wherever the alert did."""
        for notice in ["end"] if alert.is_closed else alert.updates:
            rule = "[end]" if alert.is_closed else "[update]"
            for channel, address in {(one.channel, one.address) for one in self.record.about(alert, "alert")}:
                owners = self.world.owners(channel, address)
                names = [owner.name for owner in owners]
                if self.was_told(alert, notice, channel, address):
                    continue

                if channel == "voice" or address not in self.record.lost:
                    yield f"{rule} {'/'.join(names)} got {alert.word} by {channel} {address}, but not its {notice}"
                elif alert.is_real and self.is_reachable(owners[0]) and not self.record.got(owners[0], alert, notice, *EXTERNAL):
                    yield f"{rule} {names[0]} has lost {channel} {address}, and no other channel brought the {notice} of {alert.word}"

    def was_told(self, alert: Alert, notice: str, channel: str, address: str) -> bool:
        """A key at another phone serves, too, if it comes from whoever was alerted at this one."""
        told = [one for one in self.record.about(alert, notice) if one.channel == channel]
        owners = {owner.name for owner in self.world.owners(channel, address) if owner in alert.template.audience}
        listeners = owners & {one.confirmed_by for one in self.record.about(alert, "alert") if one.address == address}
        return any(one.address == address or one.confirmed_by in (listeners or owners) for one in told)

    def is_reachable(self, member: Member) -> bool:
        has_phone = any(self.world.habits[number] == "attended" for number in member.addresses("voice"))
        return has_phone or bool({*member.addresses("sms"), *member.addresses("email")} - self.record.lost)

    def check_first_calls(self, alert: Alert) -> Iterator[str]:
        """While lesser calls never end by themselves."""
        for member in alert.template.audience:
            numbers = member.addresses("voice")
            if any(self.world.habits[number] != "unknown" for number in numbers):
                if not any(call.has_rung for call in self.record.calls(alert, *numbers)):
                    yield f"[priority] the call to {member.name} about {alert.word} waits behind lesser calls"

    def check_overtaking(self, alert: Alert) -> Iterator[str]:
        """While everything else is lesser. Only the batch under way, and the rest of the alert's own batch, may come before it."""
        for channel in ("sms", "email"):
            later = [one for one in self.record.arrivals if one.channel == channel and one.at > alert.confirmed_at]
            served = {one.address for one in self.record.about(alert) if one.channel == channel and one.at <= alert.confirmed_at}
            lesser = 0
            for arrival in later:
                if arrival.alert is not alert:
                    lesser += 1
                elif arrival.address not in served:
                    if lesser >= 2 * IN_FLIGHT_MAX:
                        yield f"[priority] {channel} {arrival.address} got {alert.word} after {lesser} lesser messages"
                    served.add(arrival.address)

    def check_claims(self, alert: Alert, rows: dict[str, Json]) -> Iterator[str]:
        """The board claims nothing that did not happen."""
        for member in alert.template.audience:
            if not (row := rows.get(member.name)):
                continue

            choices = [answer.choice for answer in self.record.answers_of(member.name, alert)]
            confirmed = {one.channel for one in self.record.about(alert) if one.confirmed_by == member.name}
            if row["answer"] and row["answer"]["choice"] not in choices:
                yield f"[answer] {member.name} never gave the answer {row['answer']['choice']} by {row['answer']['way']} to {alert.word}"
            elif row["stage"] in REACHED and not choices and not confirmed:
                yield f"[board] {member.name} is {row['stage']} in {alert.word}, but nothing of theirs has confirmed it"

            calls = self.record.calls(alert, *member.addresses("voice"))
            evidence = {
                ("email", "sent"): self.record.got(member, alert, "", "email"),
                ("sms", "sent"): self.record.got(member, alert, "", "sms") or member.mobile in self.record.swallowed,
                ("voice", "sent"): "voice" in confirmed,
                ("voice", "unconfirmed"): any(call.status == 200 for call in calls),
                ("voice", "no_answer"): any(call.has_rung for call in calls),
                ("voice", "busy"): any(call.status == 486 for call in calls),
                ("voice", "shared_phone"): any(call.has_rung and len(self.world.owners("voice", call.number)) > 1 for call in calls),
            }
            for attempt in row["attempts"]:
                if not evidence.get((attempt["channel"], attempt["outcome"]), True):
                    yield f"[board] {attempt['channel']} to {member.name} is `{attempt['outcome']}` in {alert.word}, which nobody saw"

    def check_board(self, alert: Alert) -> Iterator[str]:
        """The board of an open alert leaves out nothing that happened."""
        counts = self.house.get(f"/{alert.id}")["answer_counts"]
        rows = self.house.recipients(alert.id)
        self.report(self.check_claims(alert, rows))

        if set(rows) != {member.name for member in alert.template.audience}:
            yield f"[board] {alert.word} has the wrong recipients: {sorted(rows)}"
            return

        choices = [row["answer"]["choice"] for row in rows.values() if row["answer"]]
        if counts != [choices.count(index + 1) for index in range(len(counts))]:
            yield f"[board] {alert.word} counts {counts}, but lists the answers {choices}"

        for member in alert.template.audience:
            row = rows[member.name]
            arrivals = self.record.got(member, alert, "alert", "sms", "email", "chat", "desktop")
            if not row["answer"] and any(answer.is_acknowledged for answer in self.record.answers_of(member.name, alert)):
                yield f"[board] the answer of {member.name} to {alert.word} is missing"
            if row["stage"] not in REACHED and any(one.confirmed_by for one in arrivals):
                yield f"[board] a device of {member.name} has confirmed {alert.word}, but they are {row['stage']}"
            if row["stage"] == "waiting" and any(one.channel != "desktop" for one in arrivals):
                yield f"[board] {member.name} got {alert.word}, but is waiting"

    def check_untold(self, alert: Alert) -> Iterator[str]:
        count = self.house.get(f"/{alert.id}")["untold"]
        untold = self.house.recipients(alert.id, "?untold=true")
        if count != len(untold):
            yield f"[board] {alert.word} counts {count} untold, but lists {sorted(untold)}"

        for member in alert.template.audience:
            ends = self.personal(member, alert, "end")

            # At a shared phone, the server cannot know whose key has confirmed an end.
            if member.name in untold and any(len(self.world.owners(one.channel, one.address)) == 1 for one in ends):
                yield f"[board] {member.name} got the end of {alert.word}, but is listed as untold"
            if member.name not in untold and not ends and self.personal(member, alert, "alert"):
                yield f"[board] the end of {alert.word} has not reached {member.name}, who is not listed as untold"

    def personal(self, member: Member, alert: Alert, notice: str) -> list[Arrival]:
        return [one for one in self.record.got(member, alert, notice, *EXTERNAL) if one.channel != "voice" or one.confirmed_by == member.name]

    def rung(self, alert: Alert, or_dialled: bool = False) -> set[str]:
        """A prediction cannot know that a number is wrong, so it is compared with what was dialled."""
        return {
            member.name
            for member in alert.template.audience
            if self.record.got(member, alert, "alert", "sms")
            or (member.desktop == "works" and self.record.got(member, alert, "alert", "desktop"))
            or any(call.has_rung or or_dialled for call in self.record.calls(alert, *member.addresses("voice")))
        }

    def compare_reach(self, rule: str, claim: Json, rung: set[str]) -> Iterator[str]:
        reached = {member.name for member in self.world.members} - {person["name"] for person in claim["missed"]}
        for name in reached - rung:
            yield f"[{rule}] {name} counts as reached without the Internet, but nothing rang"
        for name in rung - reached:
            yield f"[{rule}] {name} counts as missed without the Internet, but something rang"
        if claim["reached"] != len(reached):
            yield f"[{rule}] {claim['reached']} count as reached, but {len(reached)} are not listed as missed"

    def check_rehearsal(self, alert: Alert, prediction: Json) -> Iterator[str]:
        yield from self.compare_reach("rehearsal", self.house.get("/readiness/rehearsal"), self.rung(alert))
        yield from self.compare_reach("readiness", prediction, self.rung(alert, or_dialled=True))

        for arrival in self.record.about(alert):
            if arrival.channel == "sms" and not (arrival.gateway == "modem" and self.world.has_modem):
                yield f"[rehearsal] it used the gateway {arrival.gateway}, which is outside"

    def check_readiness(self, alert: Alert, readiness: Json) -> Iterator[str]:
        """Nobody answers this alert, so it rings all that its template can."""
        template = alert.template
        rung = self.rung(alert, or_dialled=True)
        people = sorted(member.name for member in template.audience if member.name in rung and not member.is_place)
        if not template.languages and readiness["ringing"] != len(people):
            yield f"[readiness] {readiness['ringing']} people count as ringing, but {template.id} rang {len(people)}: {people}"
        if self.world.is_basic:
            return

        [run] = [run for run in readiness["template_runs"] if run["id"] == template.id]
        left_out = [member for member in template.audience if member.name not in rung and member.addresses("voice")]
        seen = {"people": len(template.audience), "ringing": len(rung), "left_out": len(left_out)}
        if run | seen != run:
            yield f"[readiness] the dry run says {run}, but the real one had {seen}, and rang {sorted(rung)}"
