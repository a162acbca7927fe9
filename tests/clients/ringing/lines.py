"""One server and a phone system that is silent, wrong, busy or lossy. SIPp plays it, and fails if a message is missing."""

import signal
import socket
import subprocess
from select import select

from testbed.building import HOUSE, Machine, building, say, set_up, until
from testbed.client import ALERTS
from phones import Phone
from staff import alert, answers, connect, hire, spawn

AUDIO = "v=0\no=- 1 1 IN IP4 [local_ip]\ns=-\nc=IN IP4 [local_ip]\nt=0 0\nm=audio [media_port] RTP/AVP 0\n"
INVITE = '<recv request="INVITE" rrs="true"><action><ereg regexp=".*" search_in="hdr" header="From:" assign_to="caller"/></action></recv>'
# A key counts only from the first word on.
LISTEN = '<pause milliseconds="4000"/>'
ACK, OK = '<recv request="ACK"/>', '<recv response="200"/>'


def send(head, body, kind="sdp"):
    return f"<send><![CDATA[\n{head}\nCall-ID: [call_id]\nContact: <sip:[local_ip]:[local_port]>\nContent-Type: application/{kind}\nContent-Length: [len]\n\n{body}\n]]></send>"


def respond(status, body="", sequence="[last_CSeq:]"):
    return send(f"SIP/2.0 {status} Status\n[last_Via:]\nFrom:[$caller]\nTo: <sip:4711@{HOUSE}>;tag=phone\n{sequence}", body)


def request(number, method, body="", kind="sdp"):
    via = "Via: SIP/2.0/UDP [local_ip]:[local_port];branch=[branch]"
    return send(f"{method} [next_url] SIP/2.0\n{via}\nFrom: <sip:4711@{HOUSE}>;tag=phone\nTo:[$caller]\nCSeq: {number} {method}", body, kind)


def play(*steps):
    (folder / "scenario.xml").write_text('<?xml version="1.0"?>\n<scenario>\n' + "\n".join(steps) + "\n</scenario>\n")
    return spawn(folder, "sipp", f"sipp -sf scenario.xml -i {HOUSE} -p 5060 -m 1 -nostdin -timeout 200 -timeout_error".split())


def test_call(number="4711"):
    return admin.call("POST", f"{ALERTS}/phone_system/test", {"number": number})["error"]


def ask_for_options(sender, address):
    sender.bind((address, 5099))
    headers = f"Via: SIP/2.0/UDP {address}:5099;branch=z9hG4bK{address}\r\nFrom: <sip:a@b>;tag=1\r\nTo: <sip:c@d>\r\nCall-ID: {address}\r\nCSeq: 1 OPTIONS"
    sender.sendto(f"OPTIONS sip:c@d SIP/2.0\r\n{headers}\r\nContent-Length: 0\r\n\r\n".encode(), (machine.address, 5070))


def hears_only_its_system():
    """The stranger asks first. So when the phone system has its response, the server has dealt with both."""
    with socket.socket(type=socket.SOCK_DGRAM) as stranger, socket.socket(type=socket.SOCK_DGRAM) as system:
        ask_for_options(stranger, "10.77.200.1")
        ask_for_options(system, HOUSE)

        system.settimeout(30)
        assert (response := system.recv(2000)).startswith(b"SIP/2.0 200"), response
        assert not select([stranger], [], [], 0)[0], stranger.recv(2000)


with building() as folder:
    machine, phone = Machine(folder, 1), Phone(folder, 5090)
    admin = set_up(machine)
    hire(machine, "nina", "47 11")
    assert "refused" in connect(admin, HOUSE, transport="tcp")
    assert "does not respond" in connect(admin, HOUSE, local_port=5070)
    assert "not among the numbers" in test_call("144")
    for status, cause in ((404, "does not know this number"), (486, "busy"), (488, "G.711"), (503, "status 503")):
        sipp = play(INVITE, respond(183, AUDIO), respond(status), ACK)
        assert cause in (error := test_call()), error
        assert sipp.wait() == 0
    say("each refusal names its cause, also after an announcement")
    hears_only_its_system()

    sipp, board = play(INVITE, respond(486), ACK), alert(admin, "Flood")
    assert sipp.wait() == 0
    key = request(2, "INFO", "Signal=2\nDuration=160", "dtmf-relay")
    sipp = play(INVITE, respond(200, AUDIO), ACK, request(1, "INVITE"), OK, request(1, "ACK", AUDIO), LISTEN, key, OK, request(3, "BYE"), OK)
    assert sipp.wait() == 0
    until("a busy phone is called again, and answers by INFO after a transfer", lambda: answers(admin, board) == {"nina": 2})

    with socket.socket(type=socket.SOCK_DGRAM) as hole:
        hole.bind((HOUSE, 5060))
        hole.settimeout(120)
        board = alert(admin, "Gas")
        while not (lost := hole.recv(4000).decode()).startswith("INVITE"):
            pass
    picked_up = respond(200, AUDIO, next(line for line in lost.splitlines() if line.startswith("CSeq")))
    sipp = play(INVITE, respond(180), '<nop><action><exec command="touch rings"/></action></nop>', '<recv request="CANCEL"/>', respond(200), picked_up, ACK, '<recv request="BYE"/>')
    until("a lost INVITE is repeated", (folder / "rings").exists)
    admin.call("POST", f"{board}/end", {})
    assert sipp.wait() == 0
    say("a pickup that crosses the end of the alert is hung up")

    assert connect(admin, f"{HOUSE}:{phone.port}", transport="tcp") is None
    assert admin.call("GET", f"{ALERTS}/readiness")["ringing_without_internet"] == 1
    board = alert(admin, "Fire on ward four")
    until("baresip hears the alert", lambda: phone.has_heard("CRITICAL: Fire on ward four;"))
    assert not phone.has_heard("CRITICAL (repeated): Fire on ward four;")
    machine.stop(signal.SIGKILL)
    phone.command("hangup")
    machine.start()
    until("it is called again after a crash", lambda: phone.has_heard("CRITICAL (repeated): Fire on ward four;"))
    phone.command("sndcode", "1")
    until("its key is on the board", lambda: answers(admin, board) == {"nina": 1})
    until("it hears the confirmation", lambda: phone.has_heard("Your answer was recorded: Coming;"))
    until("the server hangs up", phone.is_idle)
    assert "PBX (SIP)" in machine.run("alert test --call 4711")
    assert subprocess.run(["grep", "-q", "sip:", folder / "m1 serve.log"]).returncode == 1
