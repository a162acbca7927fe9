"""Cuts the links of a hospital group in seeded combinations, promotes its standby site, and lets the old server return.

The observer knows only which links it has cut, what the SMS gateways were given, and what people see in their apps.
"""

import argparse
import itertools
import json
import random
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from group import CLINIC_NAME, Group, Outsider, inbox_entry, raise_alert, set_cuts
from testbed.building import NAME, Device, building, say, until
from testbed.client import ALERTS, NOT_YET
from testbed.waiting import until as quietly_until

COMMANDS_MAX = 8
SAMPLED_CUTS = 2
CUTS_BETWEEN_REPAIRS = 8
OFFICER = "--sender critical --officer --planner"


def wait(what, probe):
    return quietly_until(what, probe, 180, pause=0.5, despite=NOT_YET)


class Side:
    """A site as its people use it: an officer, and a doctor on call of whom only a private number is known."""

    def __init__(self, machine, server, number):
        self.machine = machine
        self.server = server
        self.number = number
        self.officer = machine.person("olga", OFFICER)
        self.doctor = machine.person("dario")

        self.doctor.call("PUT", f"{ALERTS}/contact", {"mobile": number})
        layer = {"name": "Weeks", "people": [self.doctor.user_id], "first_day": "2025-01-06", "weekdays": [1, 2, 3, 4, 5, 6, 7]}
        layer |= {"from": "08:00", "to": "08:00", "shifts_per_turn": 7}
        rota = {"name": "Anaesthetist", "zone": "Europe/Zurich", "fallback": self.officer.user_id, "public": True, "layers": [layer]}
        self.officer.call("PUT", f"{ALERTS}/rotas/duty", rota)

    def move_to(self, machine):
        self.machine = self.officer.machine = self.doctor.machine = machine

    def board(self, alert):
        return self.officer.call("GET", f"{ALERTS}/{alert}")

    def wait_for_counts(self, alert, counts):
        wait(f"the answers {counts} on the board of {alert}", lambda: self.board(alert)["answer_counts"] == counts)

    def wait_for_answer(self, title):
        answer = wait(f"the answer to {title} at the doctor's site", lambda: (inbox_entry(self.doctor, title) or {}).get("answer"))
        return answer["choice"]

    def sees_rota_of_other(self):
        return any(site["rotas"] for site in self.doctor.call("GET", f"{ALERTS}/sites")["sites"])


class Drill:
    def __init__(self, group, options):
        self.group = group
        self.options = options
        self.random = random.Random(options.seed)
        self.machines = [group.hospital, group.standby, group.clinic, group.edge]
        self.hospital = Side(group.hospital, "hospital.test", "+41795550101")
        self.clinic = Side(group.clinic, "seeburg.test", "+41795550102")
        self.unsettled = []
        self.numbers = itertools.count(1)
        for side in (self.hospital, self.clinic):
            until(f"{side.server} has the other's rota", side.sees_rota_of_other)

    def has_path(self, cuts):
        active, clinic, edge = self.hospital.machine, self.group.clinic, self.group.edge
        return {active, clinic} not in cuts or ({active, edge} not in cuts and {clinic, edge} not in cuts)

    def alert(self, sender, receiver, has_path):
        """The doctor gets a text message in any case, and answers the gateway that has sent it."""
        title = f"Case {next(self.numbers):03}"
        alert = raise_alert(sender.officer, title, [{"kind": "remote", "id": f"{receiver.server}/on_call/duty"}])
        gateways = [receiver.machine, sender.machine]
        gateway = wait(f"the text message of {title}", lambda: next((one for one in gateways if one.has_sent(receiver.number, title)), None))
        if has_path:
            wait(f"{title} in the doctor's app", lambda: inbox_entry(receiver.doctor, title))
        else:
            assert gateway is sender.machine, f"{title} has crossed a cut"

        choice = self.random.choice([1, 2])
        code = next(message["text"] for message in gateway.sent if title in message["text"])
        wait(f"the reply to {title}", lambda: gateway.reply(receiver.number, reply_for(code, choice)))
        self.unsettled.append((sender, receiver, alert, title, choice))

    def settle(self):
        set_cuts(self.machines, [])
        for sender, receiver, alert, title, choice in self.unsettled:
            sender.wait_for_counts(alert, [int(choice == 1), int(choice == 2)])
            assert sender.board(alert)["totals"]["recipients"] == 1, sender.board(alert)
            assert receiver.wait_for_answer(title) == choice
            sender.officer.call("POST", f"{ALERTS}/{alert}/end", {})
        say(f"the boards of {len(self.unsettled)} alerts agree")
        self.unsettled = []

    def cut_in_turn(self, machines):
        links = [set(pair) for pair in itertools.combinations(machines, 2)]
        combinations = [list(cuts) for count in range(len(links) + 1) for cuts in itertools.combinations(links, count)]
        self.random.shuffle(combinations)
        if not self.options.all_cuts:
            # The edge as the only path, and no path at all, are always tried.
            combinations = [[{self.hospital.machine, self.group.clinic}], links, *combinations[:SAMPLED_CUTS - 1]]

        for index, cuts in enumerate(combinations, 1):
            set_cuts(self.machines, cuts)
            with ThreadPoolExecutor() as pool:
                directions = [(self.hospital, self.clinic), (self.clinic, self.hospital)]
                list(pool.map(lambda sides, cuts=cuts: self.alert(*sides, self.has_path(cuts)), directions))
            self.check_outsiders(cuts)
            say(f"both doctors are reached with these cuts: {sorted('-'.join(sorted(one.name for one in cut)) for cut in cuts)}")
            if index % CUTS_BETWEEN_REPAIRS == 0 or index == len(combinations):
                self.settle()

    def check_outsiders(self, cuts):
        for side, host in ((self.hospital, NAME), (self.clinic, CLINIC_NAME)):
            if {side.machine, self.group.edge} not in cuts:
                wait(f"{host} through the edge", lambda host=host: Outsider(host).responds("/ready", seconds=3))

    def promote(self):
        group = self.group
        until("the standby site has all records", group.standby_has_caught_up)
        group.hospital.stop(signal.SIGKILL)
        set_cuts(self.machines, [{group.hospital, other} for other in self.machines[1:]])
        group.standby.run("cluster promote --other-site-is-gone")
        self.hospital.move_to(group.standby)
        until("the public address leads to the promoted site", lambda: Outsider(NAME).responds("/ready", seconds=3))

    def return_of_the_old_server(self):
        """It reaches nobody at first, and accepts an evacuation and a lock."""
        group = self.group
        isolation = [{group.hospital, other} for other in self.machines[1:]]
        set_cuts(self.machines, isolation)
        group.hospital.start()
        officer, doctor = Device(group.hospital, self.hospital.officer.token), Device(group.hospital, self.hospital.doctor.token)
        alert = raise_alert(officer, "Evacuate Ward 3", [{"kind": "everybody"}])
        doctor.call("PUT", f"{ALERTS}/{alert}/answer", {"choice": 2})
        group.hospital.run("user leave rita --yes")

        set_cuts(self.machines, [{group.hospital, group.standby}, {group.hospital, group.edge}])
        until("the clinic has fenced the old server", lambda: officer.request("GET", f"{ALERTS}/inbox").status == 503)

        set_cuts(self.machines, [])
        self.hospital.wait_for_counts(alert, [0, 1])
        until("the administrators learn of the lost lock", lambda: "the lock of @rita:hospital.test" in group.standby.doctor())
        assert "the lock of @rita:hospital.test" in group.standby.run("cluster lost")

    def switch_back(self):
        group = self.group
        group.hospital.run("cluster standby --of rented --discard-ended-log")
        group.hospital.stop()
        group.hospital.start_standby()
        until("the old site is the standby site", lambda: Device(group.hospital).responds("/readable"))

        assert "Nothing is lost" in group.hospital.run("cluster promote")
        self.hospital.move_to(group.hospital)
        until("the hospital is active again", lambda: Device(group.hospital).responds("/ready"))
        until("the doctor misses the spare", lambda: "rented, which does not mirror the log yet" in group.hospital.doctor())
        self.alert(self.clinic, self.hospital, True)
        self.settle()

    def lose_the_edge(self):
        self.group.edge.stop(signal.SIGKILL)
        self.alert(self.clinic, self.hospital, True)
        until("the doctor reports the edge", lambda: "people outside cannot connect" in self.hospital.machine.doctor())
        self.group.start_edge()
        self.check_outsiders([])
        assert not list(self.group.edge.disk.iterdir()), "the edge has written a file"
        assert Outsider(NAME).request("GET", "/metrics").status == 404


def reply_for(text, choice):
    """A text message lists a code before each answer."""
    label = ["Coming", "Cannot come"][choice - 1]
    return re.search(rf"(\d+) = {label}", text)[1]


def check_link_refuses_deletion(group):
    """The standby site's own login asks the hospital's log server to delete and to purge its log."""
    credentials = json.loads((group.standby.disk / "data/cluster/cluster.json").read_text())["credentials"]
    ask = [Path(__file__).with_name("ask_nats.py"), group.standby.address, credentials["node_password"]]

    def request(subject):
        return subprocess.run(["python3", *ask, f"$JS.first.API.STREAM.{subject}"], capture_output=True, text=True).stdout

    def state():
        return json.loads(request("INFO.ALPHORN_alphorn"))["state"]

    before = state()
    for subject in ("PURGE", "DELETE"):
        assert "success" not in request(f"{subject}.ALPHORN_alphorn"), subject
    assert state()["first_seq"] == before["first_seq"] and state()["messages"] >= before["messages"] > 0
    say("the standby site can read the hospital's log, but not delete it")


class Browser:
    """Two people at home, whose machine reaches only the edge."""

    def __init__(self, group, hospital):
        self.hospital = hospital
        for name in ("anna", "beat"):
            group.hospital.person(name)
        script = Path(__file__).parents[3] / "web/e2e/throughEdge.mjs"
        command = ["ip", "netns", "exec", group.home.name, "node", script, f"https://{NAME}:8448", "hospital.test"]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.expect("signed in")

    def expect(self, line):
        found = self.process.stdout.readline().strip()
        assert found == line, f"the browser was to say `{line}`, and said `{found}`"
        say(f"through the edge: {line}")

    def work(self, title):
        print(title, file=self.process.stdin, flush=True)
        self.expect("chatted")
        self.expect("called")
        alert = raise_alert(self.hospital.officer, title, [{"kind": "person", "id": "@anna:hospital.test"}])
        self.expect("answered")
        self.hospital.wait_for_counts(alert, [1, 0])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--all-cuts", action="store_true", help="try every combination, instead of three before and after the promotion")
    parser.add_argument("--browser", action="store_true", help="also chat, call and answer in Chromium through the edge")
    options = parser.parse_args()

    with building() as folder:
        group = Group(folder)
        group.connect()
        group.add_standby()
        group.add_edge()
        assert group.commands <= COMMANDS_MAX, group.commands
        check_link_refuses_deletion(group)

        group.hospital.person("rita")
        drill = Drill(group, options)
        browser = Browser(group, drill.hospital) if options.browser else None
        if browser:
            browser.work("Before the promotion")
        drill.cut_in_turn(drill.machines)
        drill.lose_the_edge()
        drill.settle()

        drill.promote()
        if browser:
            browser.work("After the promotion")
            browser.process.stdin.close()
        drill.cut_in_turn(drill.machines[1:])
        drill.return_of_the_old_server()
        drill.switch_back()
        say(f"ok, with seed {options.seed}")


if __name__ == "__main__":
    main()
