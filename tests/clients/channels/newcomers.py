"""People from Active Directory enter with a text message through Kannel, while the directory and the mail server are down.

Start it with `run newcomers`.
"""

import re
import time
import uuid

import programs
from directory.domain import Domain, dn
from programs import FOLDER, until
from testbed.client import ADMIN, ALERTS, CLIENT, Client
from testbed.processes import end_of, is_listening, kill
from testbed.report import passed
from testbed.servers import Server

PEOPLE = 300
ENTRY_SECONDS_MAX = 300
DAY_S = 86_400
LDAPS_PORT = 636

SETTINGS = f"""
server_name = "example.test"
limits.rate_limits = true
[email]
server = "localhost"
sender = "Hospital <chat@example.test>"
[alerts]
sms_prefixes = ["+417"]
[[alerts.sms_gateways]]
name = "Kannel"
preset = "kannel"
url = "http://127.0.0.1:13013"
user = "alphorn"
password = "PASSWORD"
sender = "5000"
max_per_minute = 1200
callback_token = "{programs.TOKEN}"
"""


def number(index):
    return f"+4179555{index:04}"


def fill(domain):
    """The last two people share a number."""
    numbers = [*range(PEOPLE + 1), PEOPLE]
    domain.modify(
        "\n".join(
            f"dn: {dn(f'nurse{index}')}\nchangetype: add\nobjectClass: user\nsAMAccountName: nurse{index}\n"
            f"homePhone: {number(own)}\nuserAccountControl: 544\n"
            for index, own in enumerate(numbers)
        )
    )
    domain.add_group("Chat Ward", [f"nurse{index}" for index in range(len(numbers))])


def import_people(domain):
    directory = 'group_filter = "(&(objectClass=group)(cn=Chat *))"\nprofile.private_mobile = "homePhone"\n'
    server = Server(FOLDER, settings=SETTINGS + domain.settings() + directory).use_moving_clock().start().sign_in("root")
    server.output("alert", "roles", "root", "--sender", "critical")

    def sizes():
        return [group["members"] for group in server.call("GET", f"{ADMIN}/directory/groups")["groups"]]

    until("the ward has its people", lambda: sizes() == [PEOPLE + 2])
    return server


def enter(server, kannel, index):
    """Returns the session, or None unless the newest link on this phone works."""
    codes = re.findall(r"/#/enter/(\w{20})", kannel.text_at(number(index)))
    if not codes:
        return None

    response = Client(server.url).request("POST", f"{ALERTS}/entry/session", {"code": codes[-1], "name": f"nurse{index}"})
    return response.json() if response.status == 200 else None


def seconds_for_alert(server, kannel, index):
    steps = [{"audience": [{"kind": "person", "id": f"@nurse{index}:example.test"}], "wait_seconds": 3600, "sms": True}]
    plan = {"severity": "critical", "title": "Smoke", "answers": ["Safe"], "steps": steps, "lifetime_seconds": 7200}

    started = time.monotonic()
    server.call("POST", ALERTS, {"transaction_id": uuid.uuid4().hex, "plan": plan})
    until("the alert", lambda: "Smoke" in kannel.text_at(number(index)))
    return time.monotonic() - started


def let_in(server, kannel):
    group = server.call("GET", f"{ADMIN}/groups")["entries"][0]["group_id"]
    started = time.monotonic()
    server.call("PUT", f"{ALERTS}/entry", {"groups": [group], "hours": 4, "wifi": "Staff"})

    until("the first messages", lambda: programs.log("phones").count("/#/enter/") >= 10)
    server.kill()
    passed(f"the server is killed after {programs.log('phones').count('/#/enter/')} links")
    server.start()
    passed(f"an alert's text message arrives meanwhile, in {seconds_for_alert(server, kannel, 99):.1f} s")

    sessions = {}

    def are_all_in():
        for index in set(range(PEOPLE)) - set(sessions):
            if session := enter(server, kannel, index):
                sessions[index] = session
        return len(sessions) == PEOPLE

    until("everybody is in", are_all_in, seconds=ENTRY_SECONDS_MAX)
    passed(f"{PEOPLE} people are in after {time.monotonic() - started:.0f} s, although the server was killed")
    return sessions


def main():
    programs.run("mount -t tmpfs -o mode=755 none /mnt && mount -t tmpfs none /run && ip link set lo up")
    kannel = programs.Kannel()
    domain = Domain(FOLDER)
    fill(domain)
    server = import_people(domain)

    kill(domain.process)
    until("the directory is down", lambda: not is_listening(LDAPS_PORT))
    server.advance(8 * DAY_S, settle=False)
    assert server.call("GET", f"{ALERTS}/readiness")["could_be_let_in"] == PEOPLE

    sessions = let_in(server, kannel)
    for index, session in sessions.items():
        nurse = Client(server.url, session["access_token"])
        assert nurse.call("GET", f"{CLIENT}/account/whoami")["user_id"] == f"@nurse{index}:example.test"
    assert enter(server, kannel, 0) is None
    assert kannel.text_at(number(PEOPLE)) == ""
    assert "/#/enter/" not in programs.log("alphorn")
    passed("each link signs in its owner once, and a shared number gets none")


try:
    main()
except Exception:
    print(*map(end_of, sorted(FOLDER.glob("*.log"))), sep="\n")
    raise
