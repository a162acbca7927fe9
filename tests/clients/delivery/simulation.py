"""A day in four acts: a rehearsal, runs of the templates, a real alert behind a backlog, and a storm of alerts and faults.

The seed decides the house and all that its people do. It does not decide how threads and the server interleave.
"""

import hashlib
import re
import time
from collections import Counter
from dataclasses import replace

from testbed.client import ALERTS, CLIENT
from testbed.waiting import background
from devices import Chat, Desktop, Phones
from gateways import SMS_GATEWAYS, Gateways
from house import House, Json
from observer import Observer
from patience import until
from record import Record
from world import ALERT_WORDS, END_WORD, EXTERNAL, LANGUAGES, UPDATE_WORDS, Alert, Member, Template, World

LINES = 10
JAMMED_LINES = 5
BACKLOG_ALERTS = 4
SLOW_GATEWAY_S = 1.5
STORM_PAUSES_S = [0, 0.1, 0.5, 2, 4]


class Simulation:
    def __init__(self, house: House, world: World) -> None:
        self.house = house
        self.world = world
        self.random = world.random
        self.record = Record(house.pbx)
        self.gateways = Gateways(house, world, self.record)
        self.phones = Phones(world, self.record)
        self.observer = Observer(house, world, self.record)
        self.words = iter(ALERT_WORDS)
        self.chats: list[Chat] = []

    def set_up(self) -> None:
        self.house.pbx.phone = self.phones.take
        self.house.open(self.gateways.start())
        self.house.connect(extensions=["100-999", "4000-4998"], lines=LINES)
        self.house.run("outage locate sms:cloud outside")
        self.house.run(f"outage locate sms:modem {'inside' if self.world.has_modem else 'outside'}")

        for member in self.world.members[1:]:
            self.house.trace(f"{member} {[self.world.habits[number] for number in member.addresses('voice')]}")
            key = self.add_place(member) if member.is_place else self.add_person(member)
            if member.desktop:
                desktop = Desktop(self.house, self.world, self.record, member, key)
                desktop.sync()
                background(desktop.run)

    def add_place(self, place: Member) -> str:
        self.house.put(f"/places/{place.name}", {"name": place.name} | ({"number": place.extension} if place.extension else {}))
        return self.house.post(f"/places/{place.name}/link")["key"] if place.desktop else ""

    def add_person(self, person: Member) -> str:
        profile = {field: getattr(person, field) for field in ("mobile", "extension", "phone", "email", "language")}
        token = self.house.hire(person.name, **profile)
        key = f"desktop-of-{person.name}"

        if person.desktop:
            self.house.request(token, "PUT", f"{ALERTS}/desktops/{hashlib.sha256(key.encode()).hexdigest()}", {"name": "desk"})
        if person.has_chat:
            self.chats.append(Chat(self.house, self.world, self.record, person, token))
            background(self.chats[-1].run)
        elif not person.desktop:
            self.house.request(token, "POST", f"{CLIENT}/logout", {})
        return key

    def template(self, **fixed: object) -> Template:
        template = replace(self.world.template(next(self.words)), **fixed)
        self.house.put(f"/templates/{template.id}", template.plan())
        return template

    def send(self, template: Template, is_drill: bool = False, is_ignored: bool = False) -> Alert:
        word = template.id if template.languages else next(self.words)
        alert = Alert(word, template, time.monotonic(), is_drill, is_ignored)
        self.record.alerts.append(alert)

        alert.id = self.house.post("", transaction_id=word, template=template.id, values={template.blank: word}, drill=is_drill)["id"]
        alert.confirmed_at = time.monotonic()
        self.house.trace(f"{word} is {alert.id}")
        return alert

    def update(self, alert: Alert) -> None:
        if self.world.is_basic or len(alert.updates) == len(UPDATE_WORDS):
            return

        word = UPDATE_WORDS[len(alert.updates)]
        own, *translations = [{"language": code, "text": word + LANGUAGES[code]} for code in alert.template.languages]
        alert.updates.append(word)
        self.house.post(f"/{alert.id}/updates", transaction_id=word, text=own["text"], translations=translations)

    def close(self, alert: Alert, how: str = "") -> None:
        alert.is_closed = True
        self.house.post(f"/{alert.id}/{how or self.random.choice(['end', 'end', 'withdraw'])}", note=END_WORD)

    def open_alerts(self) -> list[Alert]:
        return [alert for alert in self.record.alerts if not alert.is_closed]

    def wind_down(self) -> None:
        """Lets the open alerts arrive, closes them, and lets their ends arrive."""
        observer = self.observer
        for check in (observer.check_alerted, observer.check_followed_up, observer.check_board):
            observer.settle(check, *self.open_alerts())

        for alert in self.open_alerts():
            self.close(alert)
        observer.settle(observer.check_followed_up, *self.record.alerts)
        if not self.world.is_basic:
            observer.settle(observer.check_untold, *self.record.alerts)

        for alert in self.record.alerts:
            observer.report(observer.check_claims(alert, self.house.recipients(alert.id)))
        observer.report(observer.check_arrivals())

    def rehearse(self) -> None:
        """Those whose app happens to be open answer at once."""
        prediction = self.house.get("/readiness/without-internet")
        alert = Alert("rehearsal", Template("", "urgent", self.world.members, [], []), time.monotonic(), is_drill=True, is_ignored=True)
        self.record.rehearsal = alert
        alert.id = self.house.post("/readiness/rehearsal")["alert_id"]

        until("the rehearsal has recipients", lambda: self.house.recipients(alert.id))
        for chat in self.chats:
            chat.request("PUT", f"{ALERTS}/{alert.id}/answer", {"choice": 1})

        self.observer.settle(lambda alert: self.observer.check_rehearsal(alert, prediction), alert)
        self.close(alert, "end")
        self.record.rehearsal = None

    def standard_template(self) -> Template:
        self.house.post("/readiness/templates", language="en")
        [listed] = [one for one in self.house.get("/templates")["templates"] if one["id"].startswith("it-outage")]
        plan = listed["plan"]
        channels = [channel for channel in EXTERNAL if plan["steps"][0][channel]]
        return Template(listed["id"], plan["severity"], self.world.members, [channels], [], re.search("{(.*?)}", plan["title"])[1])

    def run_templates(self, templates: list[Template], readiness: Json) -> None:
        for template in templates:
            alert = self.send(template, is_ignored=True)
            self.observer.settle(self.observer.check_alerted, alert)
            self.observer.settle(lambda alert: self.observer.check_readiness(alert, readiness), alert)

    def jam(self, mistake: Alert) -> None:
        """A withdrawal, drills and information fill the lines and the queues of slow gateways. Then a real alert is raised."""
        staff = self.world.members[1:]
        real = self.template(severity=self.random.choice(["critical", "urgent"]), steps=[EXTERNAL])
        lesser = [self.template(steps=[["voice"]])]
        lesser += [self.template(audience=staff, steps=[["sms", "email"]]) for _ in range(BACKLOG_ALERTS)]

        self.phones.jammed_except = real.id
        self.gateways.delay_s = SLOW_GATEWAY_S
        self.close(mistake, "withdraw")
        for alert in self.open_alerts():
            self.close(alert)
        for template in lesser:
            self.send(template, is_drill=template.severity != "information")
        until("lesser calls hold the lines", lambda: sum(call.status == 180 for call in self.house.pbx.calls) >= JAMMED_LINES)

        alert = self.send(real, is_ignored=True)
        self.observer.settle(self.observer.check_first_calls, alert)
        self.phones.jammed_except = ""
        self.gateways.delay_s = 0

        self.wind_down()
        self.observer.report(self.observer.check_overtaking(alert))

    def storm(self) -> None:
        """One critical alert to everybody stays open throughout."""
        main = self.send(self.template(severity="critical", audience=self.world.members[1:], steps=[["voice", self.random.choice(["sms", "email"])]]))
        events = ["send"] * 3 + ["update"] * 2 + ["close"] * 2 + ["fail"] * 3 + ["repair"] * 2 + ["kill"] * 2 + ["lose"] * 2
        self.random.shuffle(events)

        for event in ["send", *events, "repair"]:
            time.sleep(self.random.choice(STORM_PAUSES_S))
            self.happen(event)
            watched = self.random.choice(self.open_alerts())
            self.observer.report(self.observer.check_claims(watched, self.house.recipients(watched.id)))

        if not main.updates:
            self.update(main)
        self.wind_down()

    def happen(self, event: str) -> None:
        match event:
            case "send":
                self.send(self.template(), is_drill=self.random.random() < 0.2)
            case "update":
                self.update(self.random.choice(self.open_alerts()))
            case "close" if others := self.open_alerts()[1:]:
                self.close(self.random.choice(others))
            case "fail":
                self.gateways.failing = set(self.random.sample([*SMS_GATEWAYS, "mail", "phones"], 2))
            case "repair":
                self.gateways.failing = set()
            case "lose":
                addresses = [address for member in self.world.members for address in (member.mobile, member.email) if address]
                self.record.lost.update(self.random.sample(addresses, 2))
            case "kill":
                self.house.kill()
                self.house.start()

        self.phones.is_failing = "phones" in self.gateways.failing
        self.house.trace(f"after {event}: failing {self.gateways.failing}, lost {self.record.lost}")


def simulate(house: House, seed: int, is_basic: bool) -> None:
    day = Simulation(house, World(seed, is_basic))
    day.set_up()
    templates = [day.standard_template(), day.template(severity="urgent", steps=[day.random.sample(EXTERNAL, 1)])]
    readiness = house.get("/readiness")

    day.rehearse()
    day.run_templates(templates, readiness)
    mistake = day.send(day.template(severity="critical", audience=day.world.members[1:], steps=[["voice"]]))
    day.observer.settle(day.observer.check_alerted, mistake)
    day.jam(mistake)
    day.storm()

    arrivals = Counter(arrival.channel for arrival in day.record.arrivals if arrival.is_accepted)
    answers = sum(answer.is_acknowledged for answer in day.record.answers)
    print(f"seed {seed}: {len(day.record.alerts)} alerts, {len(house.pbx.calls)} calls, {answers} answers, arrivals {dict(arrivals)}")

    broken = Counter(violation.split()[0] for violation in day.observer.violations)
    assert not broken, f"violations with --seed {seed}: {dict(broken)}"
    assert answers and all(arrivals[channel] for channel in EXTERNAL), "the observer has seen too little to judge"
