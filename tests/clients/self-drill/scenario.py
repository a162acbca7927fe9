"""Self-drills of three machines with the packaged services, judged by a real watcher."""

import json
import re
import socket
import sys
import tempfile
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from testbed import debian
from testbed.client import CLIENT, Client
from testbed.debian import BRIDGE, build_packages, wait_for
from testbed.processes import end_of, run
from testbed.report import passed
from testbed.waiting import on_all
from outside import PUBLIC_URL, Capture, LoadBalancer, Person, Watcher

DRILLS = "/_alphorn/v1/drills"
KINDS = ["drain_node", "kill_node", "kill_leader"]
TOLERANCE_SECONDS = 0.3
# Six processes share the test machine, so the limits are higher than the reference values.
PLAN = "--notice 1s --call-participants 0 --usual-pause drain-node=10 --usual-pause kill-node=10 --usual-pause kill-leader=15"
# The watcher has to work with the default rate limits.
CONFIGURATION = f"""data_dir = "/var/lib/alphorn"
public_base_url = "{PUBLIC_URL}"
listeners = [{{ address = "0.0.0.0:8008", tls = false }}]
registration.mode = "open"
passwords = {{ memory_kib = 64, iterations = 1 }}
cluster.leave_seconds = 2
"""


def process_of(machine, service):
    return machine.run(f"systemctl show --value --property MainPID {service}").strip()


class Site:
    def __init__(self, machines, watcher):
        self.machines, self.first, self.watcher = machines, machines[0], watcher
        self.first.set_server_name()
        self.first.install("this")
        for machine, token in zip(machines[1:], self.first.json(f"cluster create --address {self.first.address}")["tokens"]):
            machine.install("this")
            machine.run(f"alphorn cluster join {self.first.address} --token {token}")
        wait_for("all replicas", lambda: self.first.json("cluster status").get("any_machine_can_fail"))
        self.balancer = LoadBalancer(machines)
        self.people = {name: Person(name) for name in ["anna", "mirjam", "ben", "judge"]}
        self.first.run("alphorn user admin anna && alphorn alert roles ben --sender information")
        self.first.run("alphorn alert roles mirjam --sender critical --officer --planner")
        step = {"audience": [{"kind": "person", "id": "@mirjam:example.org"}], "wait_seconds": 3600}
        template = {"severity": "urgent", "title": "Outage", "answers": ["Seen"], "lifetime_seconds": 86400, "steps": [step]}
        self.call("mirjam", "PUT", "/_alphorn/v1/alerts/templates/it", template)
        self.create_watcher()
        self.plan(PLAN)
        self.first.run("alphorn backup plan --to /mnt/alphorn-backup --keys /srv/keys && alphorn backup status --wait")
        self.is_refused("rehearsal", "rehearsal of a restore")
        self.first.run("alphorn backup rehearse --key /srv/keys/rehearsal.key")
        on_all(machines, lambda machine: machine.attempt("alphorn backup status --wait"))

    def call(self, name, method, path, body=None):
        return self.people[name].call(method, path, body)

    def create_watcher(self):
        self.token = self.first.json("source save watcher --template it --format watcher --heartbeat 3600 --from mirjam")["token"]
        self.watcher.start(self.token)

    def set_links(self, state):
        for machine in self.machines:
            run("ip", "link", "set", f"{BRIDGE}n{machine.number}", state)

    def status(self):
        return self.call("ben", "GET", f"{DRILLS}/status")

    def plan(self, options):
        terms = json.loads(self.first.run(f"alphorn --json drill plan {options}"))["plan"]["terms"]
        for name in ["anna", "mirjam"]:
            for kind in KINDS:
                self.call(name, "POST", f"{DRILLS}/approve", {"kind": kind, "terms": terms})

    def wait_until_unmet(self, expected):
        def unmet():
            response = Client(self.first.url).use(self.people["anna"]).request("GET", f"{DRILLS}/readiness", seconds=30)
            time.sleep(0.5)
            self.unmet = response.status == 200 and response.json()["kinds"][2]["unmet"]
            return isinstance(self.unmet, list) and [one["condition"] for one in self.unmet] == expected

        wait_for(f"unmet preconditions {expected}", unmet)

    def is_refused(self, condition, reason):
        self.wait_until_unmet([condition])
        refusal = self.first.refusal("alphorn drill now kill-leader")
        assert reason in refusal and not self.status()["current"], refusal
        passed(f"{condition}: {refusal.strip()}")

    def begin(self, kind):
        self.wait_until_unmet([])
        return json.loads(self.first.run(f"alphorn --json drill now {kind}"))["id"]

    def result(self, drill):
        return wait_for("the result", lambda: [one for one in self.status()["results"] if one["id"] == drill], 480)[0]

    def wait_for_target(self):
        """Returns the machine that the drill will hit."""
        return self.machines[wait_for("a target", lambda: (self.status()["current"] or {}).get("node")) - 1]

    def messages(self, name):
        """The texts of the server in the rooms of a person, newest first."""
        events = []
        for room in self.call(name, "GET", f"{CLIENT}/joined_rooms")["joined_rooms"]:
            events += self.call(name, "GET", f"{CLIENT}/rooms/{urllib.parse.quote(room)}/messages?dir=b&limit=50")["chunk"]
        events.sort(key=lambda event: -event["origin_server_ts"])
        return [event["content"]["body"] for event in events if "body" in event["content"]]

    def drill_messages(self, name):
        """Announcements and results. Officers get other messages too, for example if a failing node refuses the watcher."""
        return [text for text in self.messages(name) if re.match(r"\w+day \d\d:\d\d: ", text)]

    def published(self, name="anna"):
        return next(text for text in self.drill_messages(name) if "will be" not in text)

    def end_alerts(self):
        for alert in self.call("mirjam", "GET", "/_alphorn/v1/alerts")["alerts"]:
            self.first.attempt(f"alphorn alert end {alert['id']} --from mirjam")

    def close_incident(self, drill):
        self.wait_until_unmet(["alerts", "incidents"])
        self.first.run(f"alphorn incident close drill-{drill} Understood --from mirjam")
        assert "without sending" in self.first.run(f"alphorn incident report drill-{drill} --format csv")
        self.end_alerts()


@contextmanager
def in_a_call(site):
    """The participant is on another node than the command."""
    room = site.call("anna", "POST", f"{CLIENT}/createRoom", {})["room_id"]
    member = {"room_id": room, "slot_id": "m.call#ROOM", "member": {"id": "x", "claimed_device_id": "PHONE"}}
    token = site.call("anna", "POST", "/_matrix/client/v1/rtc/livekit/get_token", member)["jwt"]
    with socket.create_connection((site.machines[1].address, 8008)) as connection:
        headers = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " + "A" * 22 + "=="
        connection.sendall(f"GET /_alphorn/v1/calls/rtc?access_token={token} HTTP/1.1\r\nHost: x\r\n{headers}\r\n\r\n".encode())
        assert (response := connection.recv(4096)).startswith(b"HTTP/1.1 101"), response
        yield


def preconditions(site):
    first, second, third = site.machines
    site.call("anna", "POST", f"{DRILLS}/withdraw", {"kind": "kill_leader"})
    site.is_refused("approval", "approval of 2 people, found 1")
    site.plan("")
    for service, condition, reason in [("alphorn", "nodes", "node 3 is not ready"), ("alphorn-log", "replicas", "")]:
        third.run(f"systemctl stop {service}")
        site.is_refused(condition, reason)
        third.run(f"systemctl start {service}")
    site.wait_until_unmet([])
    with ThreadPoolExecutor() as pool:
        wait = "until [ -e /srv/go ]; do sleep 0.5; done; systemctl restart alphorn"
        upgrade = pool.submit(second.run, f"alphorn upgrade restart --with '{wait}'")
        try:
            site.is_refused("maintenance", "node 2 has the turn")
        finally:
            second.run("touch /srv/go")
        upgrade.result()
    override, restart = "/run/systemd/system/alphorn.service.d", "systemctl daemon-reload && systemctl restart alphorn"
    first.run(f"mkdir {override} && printf '[Service]\\nType=exec\\nWatchdogSec=0\\n' >{override}/plain.conf && {restart}")
    site.is_refused("restart", "nothing would start it again")
    first.run(f"rm -r {override} && {restart}")
    with in_a_call(site):
        site.is_refused("calls", "at most 0 people in calls, found 1")
    first.run("alphorn alert send it --from mirjam")
    site.is_refused("alerts", "an alert is open")
    site.end_alerts()
    template = {"name": "Power", "severity": "urgent", "update_seconds": 3600, "roles": [{"name": "Lead"}], "checklist": []}
    first.run(f"echo '{json.dumps(template)}' >/tmp/power && alphorn incident save-template power /tmp/power --from mirjam")
    first.run("alphorn incident open power Power --template power --from mirjam")
    site.is_refused("incidents", "an incident is open")
    first.run("alphorn incident close power Repaired --from mirjam && alphorn source delete watcher --from mirjam")
    site.is_refused("judge", "no watcher")
    site.create_watcher()
    first.run("alphorn user admin mirjam && alphorn alert roles mirjam --planner")
    site.is_refused("duty_officer", "no duty officer")
    first.run("alphorn alert roles mirjam --sender critical --officer --planner")
    after_the_announcement(site)


def after_the_announcement(site):
    first, before = site.first, on_all(site.machines, lambda machine: process_of(machine, "alphorn"))
    site.plan("--notice 10s")
    for condition, damage, repair in [
        ("alerts", lambda: first.run("alphorn alert send it --from mirjam"), site.end_alerts),
        ("duty_officer", lambda: first.run("alphorn alert roles anna --officer"), lambda: first.run("alphorn alert roles anna --none")),
        ("judge", site.watcher.kill, lambda: site.watcher.start(site.token)),
    ]:
        drill = site.begin("kill-node")
        wait_for("the announcement", lambda: (site.status()["current"] or {}).get("stage") == "announced")
        damage()
        result = site.result(drill)
        assert result["outcome"] == "skipped" and [one["condition"] for one in result["unmet"]] == [condition], result
        passed(f"{condition}, after the announcement: {site.published()}")
        repair()
    drill = site.begin("kill-node")
    first.run("alphorn drill stop")
    assert site.result(drill)["outcome"] == "cancelled"
    assert before == on_all(site.machines, lambda machine: process_of(machine, "alphorn"))
    passed(f"no node was stopped: {site.published()}")
    site.plan(PLAN)


def compare(site, result, capture):
    sentence, captured = site.published(), capture.longest_pause()
    published = float(re.search(r"([\d.]+) s without sending", sentence)[1])
    difference = max(abs(published - captured), abs(result["pause_ms"] / 1000 - captured))
    assert difference <= TOLERANCE_SECONDS, f"the capture differs: {captured:.3f} s, published {published} s, {result}"
    assert result["acknowledged"] == len(capture.acknowledged), (result, len(capture.acknowledged))
    assert {writer for writer, _ in capture.acknowledged} == {"public", "direct"}
    passed(f"{sentence} (reported {result['pause_ms']} ms, captured {captured * 1000:.0f} ms, {result['acknowledged']} messages)")


def faults(site):
    for kind, ending in zip(KINDS, ["status=1/FAILURE", "status=9/KILL", "status=9/KILL"]):
        site.wait_until_unmet([])
        before, start = on_all(site.machines, lambda machine: process_of(machine, "alphorn")), int(time.time())
        with Capture() as capture:
            result = json.loads(site.first.run(f"alphorn --json drill now {kind} --wait"))
        assert (result["outcome"], result["lost"]) == ("passed", 0), result
        restarted = [machine for machine, old in zip(site.machines, before) if process_of(machine, "alphorn") != old]
        assert [machine.number for machine in restarted] == [result["node"]]
        log = restarted[0].run(f"journalctl --since @{start}")
        assert ending in log and ("a drill has killed the NATS server" in log) == (kind == "kill_leader"), log
        # Only an election takes seconds.
        assert kind != "kill_leader" or result["pause_ms"] > 2000, result
        # The public address can lead to a node that has not applied the result yet.
        wait_for("the result after its announcement", lambda: "will be" in site.drill_messages("mirjam")[1])
        compare(site, result, capture)


def stop(site):
    site.plan("--usual-pause kill-leader=60")
    drill = site.begin("kill-leader")
    target = site.wait_for_target()
    wait_for("the fault", lambda: not target.has_log_server())
    start = time.monotonic()
    wait_for("the node", lambda: target.responds("/ready"))
    assert f"node {target.number} has the turn" in target.refusal("alphorn upgrade restart --wait 20s")
    assert not target.has_log_server()
    assert site.call("ben", "POST", f"{DRILLS}/stop", {})["stopped"]
    wait_for("the log server", lambda: target.has_log_server())
    seconds = time.monotonic() - start
    assert seconds < 110 and site.result(drill)["outcome"] == "stopped"
    passed(f"an upgrade waits for the drill; a sender ends a fault of 120 s after {seconds:.0f} s: {site.published()}")
    # Otherwise the abandoned restart raises an alert, which prevents the next drill.
    target.run("alphorn upgrade restart")
    site.plan(PLAN)


def loss(site):
    """Unlike `unreachable`, this failure calls a rota."""
    rota = {"name": "IT", "zone": "UTC", "layers": [], "fallback": "@ben:example.org"}
    site.first.run(f"echo '{json.dumps(rota)}' >/tmp/rota && alphorn oncall save it /tmp/rota --from mirjam")
    site.plan("--rota it")
    site.balancer.swallowed = "public-5"
    drill = site.begin("drain-node")
    result, site.balancer.swallowed = site.result(drill), None
    assert (result["outcome"], result["lost"]) == ("failed", 1), result
    passed(f"a proxy acknowledges a message and drops it: {site.published()}")
    assert any("will be drained" in text for text in site.messages("ben"))
    wait_for("the call of the rota", lambda: any("A failover drill has failed" in text for text in site.messages("ben")))
    site.close_incident(drill)
    site.plan("--rota ''")


def unreachable(site):
    """As soon as the leader is dead, all machines lose their network, so that nothing can tell it to end the fault."""
    site.plan("--usual-pause kill-leader=8")
    with Capture() as capture:
        drill = site.begin("kill-leader")
        target = site.wait_for_target()
        node = process_of(target, "alphorn")
        wait_for("the fault", lambda: not target.has_log_server())
        start = time.monotonic()
        site.set_links("down")
        wait_for("the log server", lambda: target.has_log_server())
        seconds = time.monotonic() - start
        assert 10 < seconds < 26, f"the fault of 16 s lasted {seconds:.0f} s"
        assert process_of(target, "alphorn") not in (node, "0")
        assert all(machine.request("GET", "/health", seconds=1).status == 0 for machine in site.machines)
        passed(f"a fault of 16 s is undone after {seconds:.0f} s, while no machine can be reached")
        site.set_links("up")
        result = site.result(drill)
    assert (result["outcome"], result["exceeded_limit"], result["lost"]) == ("failed", True, 0), result
    compare(site, result, capture)
    site.close_incident(drill)
    site.plan(PLAN)


def unjudged(site):
    drill = site.begin("kill-node")
    wait_for("the fault", lambda: (site.status()["current"] or {}).get("stage") == "running")
    site.watcher.start(site.token)
    result = site.result(drill)
    assert (result["outcome"], result["pause_ms"]) == ("unknown", None), result
    passed(f"the watcher is restarted during the drill: {site.published()}")


def schedule(site):
    site.wait_until_unmet([])
    slot = (int(time.time()) + 75) // 60 * 60
    site.plan(time.strftime("--day %A --at %H:%M", time.gmtime(slot)))
    assert site.status()["next"]["at_ms"] == slot * 1000
    result = site.result(wait_for("the slot", lambda: site.status()["current"])["id"])
    assert result["outcome"] == "passed" and result["at_ms"] >= slot * 1000, result
    assert site.status()["next"]["at_ms"] == (slot + 7 * 86400) * 1000
    passed(f"on schedule: {site.published()}")


def must_fail(part, site, reason):
    try:
        part(site)
    except AssertionError as failure:
        if not str(failure).startswith(reason):
            raise
        passed(f"the sabotage fails the part {part.__name__}: {failure}")
    else:
        raise AssertionError(f"the part {part.__name__} has not noticed the sabotage")


def wrong_pause(site):
    site.balancer.hidden_ms = 500
    must_fail(faults, site, "the capture differs")
    site.balancer.hidden_ms = 0


def wrong_timer(site):
    """The service reads the duration of a fault when its NATS server has ended. A script around that server changes it first."""
    program, timer = "/usr/lib/alphorn/nats-server", "/var/lib/alphorn/cluster/drill"
    script = f'#!/bin/sh\n/usr/lib/programs/nats-server "$@"\ntest ! -e {timer} || printf 120000 >{timer}'
    for machine in site.machines:
        machine.run(f"mv {program} /usr/lib/programs\necho '{script}' >{program}\nchmod 755 {program}\nsystemctl restart alphorn-log")
        wait_for("the log server", lambda: machine.has_log_server())
        site.wait_until_unmet([])
    earlier = len(site.status()["results"])
    must_fail(unreachable, site, "the fault of 16 s lasted")
    site.set_links("up")
    wait_for("the result", lambda: len(site.status()["results"]) > earlier, 480)
    site.close_incident(max(result["id"] for result in site.status()["results"]))


def play(parts, folder, machines):
    watcher = Watcher(folder, machines)
    site = None
    try:
        site = Site(machines, watcher)
        for part in parts:
            part(site)
        site.wait_until_unmet([])
        passed("the cluster is ready for the next drill")
    except AssertionError:
        print(f"--- unmet: {getattr(site, 'unmet', None)}", *map(end_of, folder.glob("watcher.log")), sep="\n")
        raise
    finally:
        watcher.end()


def main():
    parts = {part.__name__: part for part in [preconditions, faults, stop, loss, unreachable, unjudged, schedule]}
    if sys.argv[1:] == ["--sabotage"]:
        chosen = [faults, unreachable, wrong_pause, wrong_timer]
    else:
        chosen = [parts[name] for name in sys.argv[1:] or parts]

    with tempfile.TemporaryDirectory(prefix="alphorn-self-drill-") as name:
        folder = Path(name)
        build_packages(folder, CONFIGURATION)
        (folder / "backups").mkdir()
        (folder / "backups").chmod(0o777)
        with debian.site(folder, 3, backups=folder / "backups") as machines:
            play(chosen, folder, machines)


if __name__ == "__main__":
    main()
