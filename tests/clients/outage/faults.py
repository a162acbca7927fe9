"""A cluster heals itself or says what it needs: after a wrong clock, a full disk, a damaged replica and the loss of two machines."""

import contextlib
import glob
import http.client
import os
import signal

from machines import ALERTS, CLIENT, Device, Machine, building, say, set_up, shell, until
from services import start_name_servers


def wrong_clock():
    third.stop()
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
    third.environment.update(LD_PRELOAD=library, FAKETIME="-9h", FAKETIME_DONT_FAKE_MONOTONIC="1", NO_FAKE_STAT="1")
    third.start()
    alert = until("a node that is nine hours behind sends an alert", lambda: Device(third, admin.token).alert("Fire"))
    until("the page names the clock", lambda: "clock/cluster@3" in admin.findings())
    nurse.call("PUT", f"{ALERTS}/{alert}/answer", {"choice": 1})
    third.stop()
    third.environment = dict(os.environ)
    third.start()


def full_disk():
    with contextlib.suppress(OSError), open(second.disk / "filler", "wb", buffering=0) as filler:
        shell(f"mount -o remount,size=$(($(df --output=used {second.disk} | tail -1) + 1024))k {second.disk}")
        while filler.write(bytes(4096)):
            pass

    def is_noticed():
        with contextlib.suppress(http.client.HTTPException):
            admin.write(room, "x" * 30_000)
        return "replica/disk@2" in admin.findings()

    until("the page names the full disk", is_noticed)
    assert not first.any_can_fail()
    shell(f"mount -o remount,size=8g {second.disk}")
    until("the cluster heals without a command", first.any_can_fail)


def damaged_replica():
    events = [until("a message is sent", lambda text=text: admin.write(room, text)) for text in ("a-record-to-damage", "after")]
    blocks = third.disk.glob("data/cluster/log/jetstream/ALPHORN/streams/*/msgs/*.blk")
    until("the third machine has it", lambda: Device(third, admin.token).call("GET", f"{CLIENT}/rooms/{room}/event/{events[1]}"))
    until("its replica is complete", first.any_can_fail)
    third.stop()
    until("the healed machine carries the writes", lambda: admin.write(room))
    (block,) = [block for block in blocks if b"a-record-to-damage" in block.read_bytes()]
    block.write_bytes(block.read_bytes().replace(b"a-record-to-damage", b"a-record-is-broken"))
    (block.parent / "index.db").unlink(missing_ok=True)
    third.start()
    finding = until("the page names the damaged replica", lambda: admin.findings().get("replica@3"))
    assert "cluster replace 3" in finding["remedy"] and not first.any_can_fail()
    return events[0]


with building() as folder:
    first, second, third = machines = [Machine(folder, n) for n in (1, 2, 3)]
    shell(f"mount -t tmpfs -o size=8g disk {second.disk}")
    start_name_servers(machines)
    admin = set_up(*machines)
    first.run("user add nurse --password-stdin")
    nurse, content = Device(first).sign_in("nurse"), os.urandom(700_000)
    room = admin.call("POST", f"{CLIENT}/createRoom", {})["room_id"]
    file = until("a file is uploaded", lambda: Device(third, admin.token).call("POST", "/_matrix/media/v3/upload", content))["content_uri"]
    wrong_clock()
    until("any machine can fail again", first.any_can_fail)
    full_disk()
    event = damaged_replica()

    for machine in machines:
        machine.stop(signal.SIGKILL)
    say(first.run("cluster leave --alone"))
    first.start()
    assert admin.call("GET", f"/_matrix/client/v1/media/download/{file.removeprefix('mxc://')}") == content
    assert admin.call("GET", f"{CLIENT}/rooms/{room}/event/{event}")["content"]["body"] == "a-record-to-damage"
    admin.write(room)
    first.stop()
    shell(f"umount -l {second.disk}")
