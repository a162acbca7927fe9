"""A hospital group, set up with the commands of the manual. Only the SMS gateways and the tests' limits are in a file."""

import json
import re
import time
import urllib.parse

from testbed.building import HOUSE, NAME, Device, Machine, say, until
from testbed.client import ALERTS
from testbed.processes import shell, spawn
from testbed.receivers import Receiver

CLINIC_NAME = "chat.seeburg.test"
CALLBACK_TOKEN = "0123456789abcdef0123456789abcdef"
SETTINGS = """[limits]
rate_limits = false
[passwords]
memory_kib = 8
iterations = 1
[alerts]
country_code = 41
sms_prefixes = ["+417"]
[[alerts.sms_gateways]]
name = "Modem"
url = "{url}/"
body = '{{"to": "{{to}}", "text": "{{text}}"}}'
callback_token = "{token}"
reply_fields = ["from", "text"]
"""


class Site(Machine):
    """A machine with an SMS gateway of its own, which no cut affects."""

    def __init__(self, folder, number, host=NAME):
        self.sent = []
        gateway = Receiver(self.receive, (HOUSE, 0))
        super().__init__(folder, number, SETTINGS.format(url=gateway.url, token=CALLBACK_TOKEN))
        self.config.write_text(self.config.read_text().replace(NAME, host))

    def receive(self, _headers, body):
        self.sent.append(json.loads(body))
        return 200, ""

    def has_sent(self, number, title):
        return any(message["to"] == number and title in message["text"] for message in self.sent)

    def reply(self, number, text):
        query = urllib.parse.urlencode({"from": number, "text": text, "access_token": CALLBACK_TOKEN})
        return Device(self).responds(f"{ALERTS}/channels/sms/callback?{query}")

    def set_up(self, name, host):
        self.run(f"setup --server-name {name} --url https://{host}:8448 --admin admin --password-stdin")
        self.start()

    def person(self, name, roles=None):
        self.run(f"user add {name} --password-stdin")
        if roles:
            self.run(f"alert roles {name} {roles}")
        return Device(self).log_in(name)

    def start_standby(self):
        for words in ("cluster log-server", "serve"):
            self.processes[words] = spawn(self.command(words), f"{self.disk} {words}.log", env=self.environment)

    def last_record(self):
        """Returns 0 while the machine has no log."""
        found = re.search(r'"last": ?(\d+)', self.run("cluster status --json", check=False))
        return int(found[1]) if found else 0

    def doctor(self):
        return self.run("doctor", check=False)


def printed_command(output):
    return re.search(r"^  alphorn (.*)$", output, re.MULTILINE)[1]


def refuse_inbound(machine, *others):
    """A firewall that only lets responses in."""
    sources = ", ".join(other.address for other in others)
    shell(f"""ip netns exec {machine.name} nft 'add table ip firewall
        add chain ip firewall input {{ type filter hook input priority 0; }}
        add rule ip firewall input ip saddr {{ {sources} }} tcp flags & (syn | ack) == syn drop
        add rule ip firewall input ip saddr {{ {sources} }} meta l4proto udp drop'""")


def set_cuts(machines, cuts):
    """Lets all packets between these pairs vanish, and no others."""
    for machine in machines:
        others = [other.address for pair in cuts if machine in pair for other in pair if other is not machine]
        rule = f"add rule ip cuts input ip saddr {{ {', '.join(others)} }} drop" if others else ""
        shell(f"""ip netns exec {machine.name} nft 'add table ip cuts
            flush table ip cuts
            add chain ip cuts input {{ type filter hook input priority 1; }}
            {rule}'""")


class Group:
    def __init__(self, folder):
        self.hospital = Site(folder, 1)
        self.standby = Site(folder, 2)
        self.clinic = Site(folder, 3, CLINIC_NAME)
        self.edge = Machine(folder, 4)
        self.home = Machine(folder, 5)
        self.commands = 0

        (folder / "hosts").write_text(f"127.0.0.1 localhost\n{self.edge.address} {NAME} {CLINIC_NAME}\n")
        shell(f"mount --bind {folder}/hosts /etc/hosts")
        refuse_inbound(self.hospital, self.edge, self.standby, self.home)
        refuse_inbound(self.clinic, self.edge, self.home)
        refuse_inbound(self.standby, self.edge, self.home)

        self.hospital.set_up("hospital.test", NAME)
        self.clinic.set_up("seeburg.test", CLINIC_NAME)

    def type(self, machine, words):
        self.commands += 1
        return machine.run(words)

    def connect(self):
        invitation = printed_command(self.type(self.hospital, "site invite --name Hochmatt"))
        joined = self.type(self.clinic, f"{invitation} --name Seeburg")
        assert "hospital.test: both directions work" in joined, joined
        say("the clinic has joined")

    def add_standby(self):
        self.hospital.stop()
        self.type(self.hospital, "cluster create")
        self.hospital.start()

        self.type(self.standby, printed_command(self.type(self.hospital, f"cluster token --standby rented --at {self.standby.address}")))
        self.standby.start_standby()
        until("the standby site has all data", self.standby_has_caught_up)

    def standby_has_caught_up(self):
        written = self.hospital.last_record()
        return self.standby.last_record() >= written > 0 and Device(self.standby).responds("/readable")

    def add_edge(self):
        self.edge_command = printed_command(self.type(self.hospital, f"edge add {self.edge.address}"))
        self.start_edge()
        self.commands += 1
        self.type(self.clinic, f"edge add {self.edge.address}")
        for host in (NAME, CLINIC_NAME):
            until(f"{host} is reached through the edge", lambda host=host: Outsider(host).responds("/ready"))

    def start_edge(self):
        self.edge.processes["edge"] = spawn(self.edge.command(self.edge_command), f"{self.edge.disk} edge.log")


class Outsider(Device):
    """Somebody who knows only the public address, which leads to the edge."""

    def __init__(self, host, token=None):
        super().__init__(None, token)
        self.host = host

    @property
    def url(self):
        return f"https://{self.host}:8448"


def raise_alert(sender, title, audience):
    step = {"audience": audience, "sms": True, "wait_seconds": 3600}
    plan = {"severity": "critical", "title": title, "answers": ["Coming", "Cannot come"], "lifetime_seconds": 8 * 3600, "steps": [step]}
    return sender.call("POST", ALERTS, {"transaction_id": str(time.time_ns()), "plan": plan})["id"]


def inbox_entry(person, title):
    entries = person.call("GET", f"{ALERTS}/inbox")["entries"]
    return next((entry for entry in entries if entry["alert"]["title"] == title), None)
