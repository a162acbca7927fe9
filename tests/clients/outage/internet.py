"""The day without the Internet. The settings only name the services: all limits and intervals are the defaults."""

import json
import signal
import statistics
import sys
import time

from testbed.building import HOUSE, Device, Machine, building, say, set_up, until
from testbed.client import ALERTS, CLIENT
from testbed.receivers import make_certificates
from services import CLOUD, Gateway, connect_line, cut_line, start_directory, start_name_servers

IS_SHORT = sys.argv[2] == "short"
PEOPLE, PHONES = (60, 30) if IS_SHORT else (3000, 300)
# One in ten has no number, and one in ten a number to which no text messages are allowed.
NUMBERS = {f"p{n}": {0: None, 1: f"+49151{n:08}"}.get(n % 10, f"+4179{n:07}") for n in range(PEOPLE)}
OWNERS = {number: user for user, number in NUMBERS.items()}


def gateway_settings(folder):
    settings = f'[egress]\nca_file = "{folder}/ca.pem"\n[alerts]\nsms_prefixes = ["+417"]\nsms_ca_file = "{folder}/ca.pem"\n'
    for name, host in (("modem", "modem.clinic.test"), ("cloud", "sms.cloud.test")):
        body = json.dumps({"to": "{to}", "text": "{text}"})
        settings += f"[[alerts.sms_gateways]]\nname = '{name}'\nurl = 'https://{host}:8443/'\nbody = '{body}'\n"
    return settings


def give_phone(machine, user):
    Device(machine).log_in(user).set_pusher(user, {"url": "https://push.cloud.test/_matrix/push/v1/notify"})


def texted(title, gateways):
    return {OWNERS[body["to"]]: at for gateway in gateways for at, body in list(gateway.received) if title in body["text"]}


def pushed(title):
    return {body["notification"]["devices"][0]["pushkey"] for _, body in list(push.received) if title in str(body)}


def reached_in(report):
    return set(NUMBERS) - {person["user_id"][1:].split(":")[0] for person in report["missed"]}


def alert_while_chatting(title):
    """Returns the median and longest time to send and read a message, and the time until the last text message."""
    start, chats = time.monotonic(), []
    admin.alert(title)
    while len(texted(title, [modem, cloud_sms])) < len(predicted) or time.monotonic() < start + (2 if IS_SHORT else 30):
        assert time.monotonic() < start + 600, f"{title}: only {len(texted(title, [modem, cloud_sms]))} text messages"
        at = time.monotonic()
        colleague.call("GET", f"{CLIENT}/rooms/{room}/event/{admin.say(room, 'hello')}")
        chats.append(time.monotonic() - at)
        assert colleague.responds("/health")
        time.sleep(0.2)
    times = statistics.median(chats), max(chats), max(texted(title, [modem, cloud_sms]).values()) - start
    say("{}: a message takes {:.3f} s, at most {:.2f} s; the last text message comes after {:.1f} s".format(title, *times))
    return times


with building() as folder:
    make_certificates(folder, "DNS:*.clinic.test,DNS:*.cloud.test")
    slapd, directory = start_directory(folder, NUMBERS)
    machines = [Machine(folder, n, gateway_settings(folder) + directory) for n in ([1] if sys.argv[1] == "alone" else [1, 2, 3])]
    start_name_servers(folder, machines)
    modem, cloud_sms, push = Gateway(folder, HOUSE, 8443), Gateway(folder, CLOUD, 8443), Gateway(folder, CLOUD, 443)
    admin, first = set_up(*machines), machines[0]
    until("everybody has an account", lambda: admin.call("GET", f"{ALERTS}/readiness")["people"] == PEOPLE + 1, 900)
    for n in range(PHONES):
        give_phone(first, f"p{n}")
    colleague = Device(first).log_in(f"p{PHONES}")
    room = admin.room(preset="public_chat")
    colleague.join(room)

    predicted = reached_in(admin.call("GET", f"{ALERTS}/readiness/without-internet"))
    line = until("the page has a prediction", lambda: admin.findings().get("phones/offline"))
    assert (len(predicted), line["values"]["count"], line["grade"]) == (PEOPLE * 0.8, PEOPLE * 0.8, "warning"), line
    assert reached_in(json.loads(first.run("--json outage rehearse --wait 500"))) == predicted
    assert set(texted("DRILL", [modem])) == predicted
    # The first alert also creates everybody's chat.
    for title in ["Before"] if IS_SHORT else ["Warm-up", "Before"]:
        before = alert_while_chatting(title)
        until("all phones ring", lambda title=title: len(pushed(title)) == PHONES)
    assert not pushed("DRILL") and not texted("DRILL", [cloud_sms]), "the rehearsal has used the cloud"

    cut_line()
    after = alert_while_chatting("After")
    assert set(texted("After", [modem, cloud_sms])) | pushed("After") == predicted
    say(f"exactly the {len(predicted)} predicted people are reached")
    Device(machines[-1]).log_in(f"p{PEOPLE - 1}")
    until("the page says that push fails", lambda: "push" in admin.faults())
    slapd.send_signal(signal.SIGSTOP)
    admin.alert("Restart")
    first.stop()
    first.start()
    until("an alert outlasts the restart", lambda: set(texted("Restart", [modem])) == predicted)
    until("a saved password works while the directory hangs", lambda: Device(first).log_in("p2").call("GET", f"{CLIENT}/joined_rooms"))
    until("the page says that the directory fails", lambda: "directory" in admin.faults())

    connect_line()
    slapd.send_signal(signal.SIGCONT)
    until("the waiting notifications arrive", lambda: len(pushed("Restart")) == PHONES, 600)
    until("nothing fails any more", lambda: not admin.faults() - {"disk"}, 600)
    for machine in machines:
        machine.stop(signal.SIGKILL)
    if not IS_SHORT:
        say(f"after the cut, messages take {after[0] / before[0]:.2f} times as long, and text messages {after[2] / before[2]:.2f} times")
