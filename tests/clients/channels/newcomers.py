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
from ward import Ward

PEOPLE = 300
ENTRY_SECONDS_MAX = 300
# A number is trusted after seven days.
ELAPSED_S = 8 * 86_400
LDAPS_PORT = 636
ACTIONS_MAX = 4

# This nurse uses a browser, and the others make the request of its page.
IN_BROWSER = 0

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
    server = Server(FOLDER, settings=SETTINGS + domain.settings() + directory).start().sign_in("root")
    server.output("alert", "roles", "root", "--sender", "critical")

    def sizes():
        return [group["members"] for group in server.call("GET", f"{ADMIN}/directory/groups")["groups"]]

    until("the ward has its people", lambda: sizes() == [PEOPLE + 2])
    return server


def newest_link(kannel, index):
    links = re.findall(r"http://\S+/#/enter/\w{20}", kannel.text_at(number(index)))
    return links[-1] if links else None


def enter(server, kannel, index):
    """Returns the session, or None unless the newest link on this phone works."""
    link = newest_link(kannel, index)
    if not link:
        return None

    body = {"code": link.rpartition("/")[2], "name": f"nurse{index}"}
    response = Client(server.url).request("POST", f"{ALERTS}/entry/session", body)
    return response.json() if response.status == 200 else None


def seconds_for_alert(server, kannel, index):
    steps = [{"audience": [{"kind": "person", "id": f"@nurse{index}:example.test"}], "wait_seconds": 3600, "sms": True}]
    plan = {"severity": "critical", "title": "Smoke", "answers": ["Safe"], "steps": steps, "lifetime_seconds": 7200}

    started = time.monotonic()
    server.call("POST", ALERTS, {"transaction_id": uuid.uuid4().hex, "plan": plan})
    until("the alert", lambda: "Smoke" in kannel.text_at(number(index)))
    return time.monotonic() - started


def open_and_crash(server, kannel, group):
    server.call("PUT", f"{ALERTS}/entry", {"groups": [group], "hours": 4, "wifi": "Staff"})

    until("the first messages", lambda: programs.log("phones").count("/#/enter/") >= 10)
    server.kill()
    passed(f"the server is killed after {programs.log('phones').count('/#/enter/')} links")
    server.start()
    passed(f"an alert's text message arrives meanwhile, in {seconds_for_alert(server, kannel, 99):.1f} s")


def let_others_in(server, kannel):
    others = set(range(PEOPLE)) - {IN_BROWSER}
    sessions = {}
    durations = []

    def are_all_in():
        for index in others - set(sessions):
            started = time.monotonic()
            if session := enter(server, kannel, index):
                sessions[index] = session
                durations.append(time.monotonic() - started)
        return set(sessions) == others

    until("everybody is in", are_all_in, seconds=ENTRY_SECONDS_MAX)
    passed(f"the slowest of {len(others)} entries takes {max(durations) * 1000:.0f} ms")
    return sessions


def let_in(server, kannel, group, ward):
    started = time.monotonic()
    open_and_crash(server, kannel, group)
    sessions = let_others_in(server, kannel)

    actions = ward.welcome(newest_link(kannel, IN_BROWSER), f"nurse{IN_BROWSER}")
    assert len(actions) <= ACTIONS_MAX, actions
    passed(f"Chromium reads the ward's earlier message after {len(actions)} actions: {', '.join(actions)}")

    seconds = time.monotonic() - started
    assert seconds <= ENTRY_SECONDS_MAX, seconds
    passed(f"{PEOPLE} people are in after {seconds:.0f} s, although the server was killed")
    return sessions


def main():
    programs.run("mount -t tmpfs -o mode=755 none /mnt && mount -t tmpfs none /run && ip link set lo up")
    kannel = programs.Kannel()
    domain = Domain(FOLDER)
    fill(domain)
    server = import_people(domain)

    kill(domain.process)
    until("the directory is down", lambda: not is_listening(LDAPS_PORT))
    server.stop()
    server.prefix = ["faketime", "-m", "--exclude-monotonic", "-f", f"+{ELAPSED_S}"]
    server.start()
    assert server.call("GET", f"{ALERTS}/readiness")["could_be_let_in"] == PEOPLE

    group = server.call("GET", f"{ADMIN}/groups")["entries"][0]["group_id"]
    ward = Ward(server, group, PEOPLE + 2, ELAPSED_S)
    sessions = let_in(server, kannel, group, ward)
    ward.read_reply(f"@nurse{IN_BROWSER}:example.test")
    passed("matrix-nio decrypts her reply")

    for index, session in sessions.items():
        nurse = Client(server.url, session["access_token"])
        assert nurse.call("GET", f"{CLIENT}/account/whoami")["user_id"] == f"@nurse{index}:example.test"
    assert enter(server, kannel, IN_BROWSER) is None
    assert enter(server, kannel, min(sessions)) is None
    assert kannel.text_at(number(PEOPLE)) == ""
    assert "/#/enter/" not in programs.log("alphorn")
    passed("each link signs in its owner once, and a shared number gets none")


try:
    main()
except Exception:
    print(*map(end_of, sorted(FOLDER.glob("*.log"))), sep="\n")
    raise
