"""A packet capture of a restored server, in a network namespace where every address leads to the loopback interface."""

import json
import os
import socket
import struct
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

from testbed.client import CLIENT
from testbed.processes import run
from testbed.report import passed
from testbed.waiting import background, until
from folder import FAST, start
from harness import Server

# Nothing listens on these ports, so each kind of traffic is known by its first packet.
PORTS = {"push": 9001, "e-mail": 9002, "webhook": 9003, "bridge": 9004, "federation": 9005, "federation over IPv6": 9006, "DNS": 53}
KINDS = {port: kind for kind, port in PORTS.items()}
ETH_P_ALL, SOL_PACKET, PACKET_STATISTICS = 3, 263, 6


class Capture:
    """Counts all packets of the namespace by kind, except those of connections to the server's own port."""

    def __init__(self, server):
        self.port, self.kinds, self.own_count, self.stopping = server.port, Counter(), 0, False

    def __enter__(self):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8 << 20)
        self.socket.settimeout(0.2)
        self.thread = background(self.read)
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
        received, dropped = struct.unpack("II", self.socket.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
        self.socket.close()
        assert self.own_count and not dropped, f"the capture has lost {dropped} of {received} packets"

    def read(self):
        while True:
            try:
                packet, (_, _, direction, *_) = self.socket.recvfrom(128)
            except TimeoutError:
                if self.stopping:
                    return
                continue
            # The interface shows each packet a second time when it arrives.
            if direction == socket.PACKET_OUTGOING:
                self.count(packet)

    def count(self, packet):
        protocol, header_bytes = (packet[9], (packet[0] & 15) * 4) if packet[0] >> 4 == 4 else (packet[6], 40)
        has_ports = protocol in (socket.IPPROTO_TCP, socket.IPPROTO_UDP)
        source, destination = struct.unpack_from("!HH", packet, header_bytes) if has_ports else (0, 0)
        if protocol == socket.IPPROTO_TCP and self.port in (source, destination):
            self.own_count += 1
        else:
            self.kinds[KINDS.get(destination, "other")] += 1


def configuration(folder):
    bridge = {"id": "bridge", "url": f"http://127.0.0.1:{PORTS['bridge']}", "as_token": "a" * 32, "hs_token": "h" * 32}
    bridge |= {"sender_localpart": "bridge", "namespaces": {"users": [{"regex": "@anna:.*", "exclusive": False}]}}
    (folder / "bridge.yaml").write_text(json.dumps(bridge))
    return (
        f"egress.allow_private_addresses = true\nappservices.files = ['{folder}/bridge.yaml']\nhooks.internal_hosts = ['127.0.0.1']\n"
        f"email = {{ server = '127.0.0.1', port = {PORTS['e-mail']}, encryption = 'none', sender = 'alphorn@example.org' }}\n"
        "addresses.validate = true\nfederation = { enabled = true, mode = 'open' }\n"
    )


def create_room(live):
    """Anna has a phone and a bridge, and the room a webhook. Afterwards, Ben is signed in."""
    anna, url = live.token, f"http://127.0.0.1:{PORTS['push']}/_matrix/push/v1/notify"
    live.set_pusher("k", {"url": url})
    room = live.sign_in("ben").room(invite=["@anna:example.org"])
    ben, live.token = live.token, anna
    live.join(room)
    live.token, settings = ben, {"kind": "outgoing", "name": "beds", "trigger": "text"}
    live.call("POST", "/_alphorn/v1/integrations/hooks", {"room_id": room, "url": f"http://127.0.0.1:{PORTS['webhook']}/", "settings": settings})
    return room


def cause_traffic(server, room, number):
    """`number` makes the names new, so that no earlier failure is remembered."""
    server.say(room, "text")
    email = {"client_secret": "secret", "email": f"anna{number}@example.org", "send_attempt": 1}
    server.request("POST", f"{CLIENT}/account/3pid/email/requestToken", email)
    for name in [f"10.0.0.{number}:{PORTS['federation']}", f"[fd00::{number}]:{PORTS['federation over IPv6']}", f"site{number}.example.com"]:
        for path in [f"{CLIENT}/profile/@carla:{name}", f"/_matrix/client/v1/media/download/{name}/file"]:
            assert server.request("GET", path)[0] != 200


def control(prepare, server, room, number):
    """Returns the seconds until each kind of traffic was seen."""
    begin = time.monotonic()
    with Capture(server) as capture:
        prepare()
        cause_traffic(server, room, number)
        try:
            until("each kind of traffic", lambda: PORTS.keys() <= capture.kinds.keys(), seconds=60)
        finally:
            print("# packets:", dict(capture.kinds))
    server.kill()
    return time.monotonic() - begin


def scenario(folder):
    for command in ["link set lo up", "route add local default dev lo", "-6 route add local default dev lo"]:
        run("ip", *command.split())
    config = configuration(folder)
    live, target = start(folder, config)
    room = create_room(live)
    key, _ = live.plan(target, *FAST)
    # Its deliveries fail, and so are still due in the backup.
    live.say(room, "text")
    live.wait()
    live.kill()
    seconds = control(live.start, live, room, 1)
    passed(f"the original server sends each kind of packet within {seconds:.0f} s of its start: {', '.join(PORTS)}")

    copy, objects, quiet_seconds = Server(folder, "copy", config).use(live), sorted(target.glob("**/*")), max(30, 2 * seconds)
    with Capture(copy) as capture:
        copy.restore(key, "latest")
        cause_traffic(copy.start(), room, 2)
        assert copy.request("GET", "/_matrix/federation/v1/version")[0] == 503
        time.sleep(quiet_seconds)
        assert copy.metric("muted") == 1
    assert not capture.kinds, f"the mute server has sent packets: {dict(capture.kinds)}"
    assert objects == sorted(target.glob("**/*"))
    passed(f"with the same requests, the restore and its server send none in {quiet_seconds:.0f} s, besides {capture.own_count} of the test's connections")

    control(lambda: copy.run("backup", "unmute"), copy, room, 3)
    passed("the restored server sends each kind when it is unmuted")


def mute(folder):
    """All processes of the namespace end with its first one."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    subprocess.run(["unshare", *user, *"--net --pid --fork --kill-child --mount-proc".split(), sys.executable, "-u", __file__, folder], check=True)


if __name__ == "__main__":
    scenario(Path(sys.argv[1]))
