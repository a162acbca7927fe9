"""A change of site and back as self-drills: two sites on loopback addresses, a load balancer and a real watcher."""

import os
import re
import shutil
import subprocess
import sys

import outside
from testbed.client import CLIENT
from testbed.debian import wait_for
from testbed.processes import spawn, workplace
from testbed.report import passed
from testbed.servers import Nats, Server
from scenario import must_fail

DRILLS = "/_alphorn/v1/drills"
NETWORK = f"127.77.{os.getpid() % 250}"
TOLERANCE_SECONDS = 0.3
outside.PUBLIC_ADDRESS, outside.WATCHER = f"{NETWORK}.254", "lo"
PUBLIC_URL = f"http://{outside.PUBLIC_ADDRESS}:8008"


def log_server(folder, domain, number, numbers, other_site):
    host = f"{NETWORK}.{number}"
    cluster = {"name": domain, "listen": f"{host}:6222", "routes": [f"nats://{NETWORK}.{one}:6222" for one in numbers]}
    remotes = [{"urls": [f"nats://{NETWORK}.{other}:7422" for other in other_site]}] if other_site else []
    leafnodes = {"listen": f"{host}:7422", "remotes": remotes}
    return Nats(folder, f"log{number}", host, 4222, domain=domain, cluster=cluster, leafnodes=leafnodes, jetstream={"sync_interval": "2m"})


class Node(Server):
    seconds = 10
    command_s = 300

    def __init__(self, folder, site, number, log_servers):
        self.address = f"{NETWORK}.{number}"
        settings = f"""public_base_url = "{PUBLIC_URL}"
            registration.mode = "open"
            limits.rate_limits = true
            calls = {{ enabled = true, listen = "{self.address}:0" }}
            [cluster]
            nats = {[server.url for server in log_servers]}
            node = {number}
            secret = "{"7f" * 32}"
            {f'site = "{site}"' if site else ""}
            """
        super().__init__(folder, f"node{number}", settings, self.address, 8008)

    def begin(self, command):
        return spawn(self.command(*command.split()), self.log, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def outcome(self, command):
        process = self.begin(command)
        output, errors = process.communicate(timeout=self.command_s)
        return process.returncode == 0, output + errors

    def json(self, command):
        return self.run(*command.split())

    def refusal(self, command):
        has_worked, text = self.outcome(command)
        assert not has_worked, f"{command}: {text}"
        return text.strip()


class Site:
    def __init__(self, folder, name, domain, numbers, node_count, other_site):
        self.name, self.domain = name, domain
        self.log_servers = [log_server(folder, domain, number, numbers, other_site) for number in numbers]
        self.nodes = [Node(folder, name, number, self.log_servers) for number in numbers[:node_count]]
        self.first = self.nodes[0]

    def start_nodes(self, path):
        for node in self.nodes:
            node.launch()
        wait_for(f"{path} at {self.domain}", lambda: all(node.responds(path) for node in self.nodes))

    def follow(self, active, options=""):
        """The steps of docs/operate/site-drill.md."""
        for node in self.nodes:
            if node.process:
                node.kill()
            shutil.rmtree(node.data, ignore_errors=True)
        of = f"--of {active.name}" if active.name else ""
        self.first.json(f"cluster standby {of} --domain {active.domain} {options}")
        self.start_nodes("/readable")


class Service:
    def __init__(self, folder):
        self.active = Site(folder, "", "headquarters", [1, 2, 3], 3, [])
        self.standby = Site(folder, "seeburg", "seeburg", [4, 5, 6], 2, [1, 2, 3])
        self.nodes = self.active.nodes + self.standby.nodes
        first = self.active.first
        wait_for("the log", lambda: first.attempt("cluster", "init").returncode == 0)
        self.active.start_nodes("/ready")
        self.balancer = outside.LoadBalancer(self.nodes)
        self.people = {name: outside.Person(name) for name in ["anna", "mirjam", "judge"]}
        first.json("user admin anna")
        first.json("alert roles mirjam --sender critical --officer --planner")
        step = {"audience": [{"kind": "person", "id": "@mirjam:example.org"}], "wait_seconds": 3600}
        template = {"severity": "urgent", "title": "Outage", "answers": ["Seen"], "lifetime_seconds": 86400, "steps": [step]}
        self.call("mirjam", "PUT", "/_alphorn/v1/alerts/templates/it", template)
        token = first.json("source save watcher --template it --format watcher --heartbeat 3600 --from mirjam")["token"]
        (folder / "watch.toml").write_text(outside.watcher_settings(folder, self.nodes, token))
        spawn([first.program, "watch", "--config", folder / "watch.toml"], folder / "watcher.log")
        (folder / "backups").mkdir()
        for command in [f"plan --to {folder}/backups --keys {folder}/keys", "status --wait", f"rehearse --key {folder}/keys/rehearsal.key"]:
            assert (outcome := first.outcome(f"backup {command}"))[0], outcome
        # Twelve processes share the test machine, so the limit is higher than the reference value.
        terms = first.json("drill plan --notice 5s --usual-pause change-site=15")["plan"]["terms"]
        for name in ["anna", "mirjam"]:
            self.call(name, "POST", f"{DRILLS}/approve", {"kind": "change_site", "terms": terms})

    def call(self, name, method, path, body=None):
        return self.people[name].call(method, path, body)

    def status(self):
        return self.call("anna", "GET", f"{DRILLS}/status")

    def evidence(self):
        return next(line for line in self.active.first.json("evidence")["evidence"]["lines"] if line["id"] == "site_drills")

    def wait_until_unmet(self, expected):
        def unmet():
            self.unmet = next(one for one in self.active.first.json("drill plan")["readiness"] if one["kind"] == "change_site")["unmet"]
            return [one["condition"] for one in self.unmet] == expected

        wait_for(f"unmet preconditions {expected}", unmet)

    def announce(self):
        self.wait_until_unmet([])
        return self.active.first.json("drill now change-site")["id"]

    def result(self, drill):
        return wait_for("the result", lambda: [one for one in self.status()["results"] if one["id"] == drill], 300)[0]

    def published(self):
        """The last result in the room of drills. Anna also has a room for alerts."""
        texts = []
        for room in self.call("anna", "GET", f"{CLIENT}/joined_rooms")["joined_rooms"]:
            events = self.call("anna", "GET", f"{CLIENT}/rooms/{room}/messages?dir=b&limit=20")["chunk"]
            texts += [(event["origin_server_ts"], event["content"].get("body", "")) for event in events]
        return max(text for text in texts if re.match(r"\w+day \d\d:\d\d: ", text[1]))[1]

    def check_unchanged(self):
        wait_for("the active site", lambda: all(node.responds("/ready") for node in self.active.nodes))
        assert not any(node.responds("/ready") for node in self.standby.nodes)

    def change(self):
        """Changes the site, and turns the previous one into the standby site. Returns the result."""
        drill = self.announce()
        with outside.Capture() as capture:
            has_passed, text = self.standby.first.outcome("drill promote")
            result = self.result(drill)
        assert has_passed == (result["outcome"] == "passed") and self.published() in text, (text, result)
        self.active, self.standby = self.standby, self.active
        change = result["site_change"]
        assert change and (change["from"], change["to"], change["has_happened"]) == (self.standby.name, self.active.name, True), result
        wait_for("the new site", lambda: all(node.responds("/ready") for node in self.active.nodes))
        assert not any(node.responds("/ready") for node in self.standby.nodes)
        captured = capture.longest_pause()
        assert abs(result["pause_ms"] / 1000 - captured) <= TOLERANCE_SECONDS, f"the capture differs: {captured:.3f} s, {result}"
        assert self.active.first.json("cluster lost")["records"] == 0
        passed(f"{self.published()} (reported {result['pause_ms']} ms, captured {captured * 1000:.0f} ms, {result['acknowledged']} messages)")
        assert "does not follow this site" in self.active.first.refusal("drill now change-site")
        self.standby.follow(self.active, "--discard-ended-log")
        return result


def preconditions(service):
    active, standby = service.active, service.standby
    service.wait_until_unmet(["standby"])
    assert "there is no standby site" in active.first.refusal("drill now change-site")
    standby.follow(active)
    service.wait_until_unmet([])
    standby.nodes[1].kill()
    service.wait_until_unmet(["nodes", "standby"])
    passed(active.first.refusal("drill now change-site"))
    standby.nodes[1].launch()
    for command, reason in [("drill now change-site", "this is a standby site"), ("drill promote", "no change of site is announced")]:
        assert reason in (refusal := standby.first.refusal(command)), refusal
        passed(refusal)
    assert service.status()["sites"]["is_overdue"] and service.evidence()["values"]["overdue"] == 1


def no_change(service):
    active, standby = service.active, service.standby
    standby.log_servers[2].kill()
    drill = service.announce()
    assert "not a standby site" in active.first.refusal("drill promote")
    assert "this site was not promoted" in (refusal := standby.first.refusal("drill promote")), refusal
    result = service.result(drill)
    assert result["outcome"] == "skipped", result
    service.check_unchanged()
    passed(f"a log server of the standby site is down: {refusal} {service.published()}")
    standby.log_servers[2].start()

    drill = service.announce()
    result = service.result(drill)
    assert (result["outcome"], [one["condition"] for one in result["unmet"]]) == ("skipped", ["operator"]), result
    service.check_unchanged()
    passed(f"without the operator: {service.published()}")

    drill = service.announce()
    command = standby.first.begin("drill promote")
    assert "Waiting for the drill" in (line := command.stderr.readline()), line
    service.call("mirjam", "POST", f"{DRILLS}/stop", {})
    assert "cancelled" in command.communicate(timeout=300)[0] and command.returncode != 0
    service.check_unchanged()
    passed(f"stopped while the command waits: {service.published()}")


def there_and_back(service):
    for is_return in (False, True):
        result = service.change()
        assert (result["outcome"], result["lost"], result["site_change"]["is_return"]) == ("passed", 0, is_return), result
        sites, line = service.status()["sites"], service.evidence()
        assert (sites["awaits_return"], sites["is_overdue"], line["values"]["overdue"]) == (not is_return,) * 3, (sites, line)
        passed(line["figure"])


def loss(service):
    service.balancer.swallowed = "public-5"
    result = service.change()
    assert (result["outcome"], result["lost"]) == ("failed", 1), result
    assert service.evidence()["values"]["lost"] == 1 and not service.status()["sites"]["awaits_return"]
    service.wait_until_unmet(["alerts", "incidents"])
    passed("a proxy acknowledges a message and drops it: the drill fails, and opens an incident at the new site")


def wrong_pause(service):
    service.standby.follow(service.active)
    service.change()
    service.balancer.hidden_ms = 500
    must_fail(Service.change, service, "the capture differs")


def main():
    parts = {(): [preconditions, there_and_back, no_change, loss], ("--sabotage",): [wrong_pause]}[tuple(sys.argv[1:])]
    with workplace("site-drill") as folder:
        service = Service(folder)
        try:
            for part in parts:
                part(service)
        except AssertionError as failure:
            failure.add_note(f"unmet: {getattr(service, 'unmet', None)}")
            raise


if __name__ == "__main__":
    main()
