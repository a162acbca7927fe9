"""A cluster heals itself or says what it needs: after a wrong clock, a full disk, a damaged replica and the loss of two machines."""

import contextlib
import glob
import os
import signal

from testbed.building import Device, Machine, building, say, set_up, until
from testbed.client import ALERTS, CLIENT, Refused
from testbed.processes import shell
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
        with contextlib.suppress(Refused):
            admin.say(room, "x" * 30_000)
        return "replica/disk@2" in admin.findings()

    until("the page names the full disk", is_noticed)
    assert not first.any_can_fail()
    shell(f"mount -o remount,size=8g {second.disk}")
    until("the cluster heals without a command", first.any_can_fail)


def damaged_replica():
    """The third node is away while the record is written, and so has to read it afterwards."""
    node = third.processes.pop("serve")
    node.terminate()
    node.wait()
    events = [until("a message is sent", lambda text=text: admin.say(room, text)) for text in ("a-record-to-damage", "the-next-one")]

    def blocks_with(text):
        return [block for block in third.disk.glob("data/cluster/log/*/jetstream/ALPHORN/streams/*/msgs/*.blk") if text in block.read_bytes()]

    until("the third replica has them", lambda: blocks_with(b"the-next-one"))
    third.stop()
    until("the healed machine carries the writes", lambda: admin.say(room, "hello"))
    (block,) = blocks_with(b"a-record-to-damage")
    block.write_bytes(block.read_bytes().replace(b"a-record-to-damage", b"a-record-is-broken"))
    third.start()
    assert Device(third, admin.token).call("GET", f"{CLIENT}/rooms/{room}/event/{events[0]}")["content"]["body"] == "a-record-to-damage"
    until("it is repaired, or the page names it", lambda: blocks_with(b"a-record-to-damage") or "replica@3" in admin.findings())
    assert blocks_with(b"a-record-to-damage") or not first.any_can_fail()
    return events[0]


with building() as folder:
    first, second, third = machines = [Machine(folder, n) for n in (1, 2, 3)]
    shell(f"mount -t tmpfs -o size=8g disk {second.disk}")
    start_name_servers(folder, machines)
    admin = set_up(*machines)
    first.run("user add nurse --password-stdin")
    nurse, content = Device(first).log_in("nurse"), os.urandom(700_000)
    room = admin.room()
    file = until("a file is uploaded", lambda: Device(third, admin.token).upload(content))
    wrong_clock()
    until("any machine can fail again", first.any_can_fail)
    full_disk()
    event = damaged_replica()

    for machine in machines:
        machine.stop(signal.SIGKILL)
    say(first.run("cluster leave --alone"))
    first.start()
    assert admin.download(file) == content
    assert admin.call("GET", f"{CLIENT}/rooms/{room}/event/{event}")["content"]["body"] == "a-record-to-damage"
    admin.say(room, "hello")
    first.stop()
    shell(f"umount -l {second.disk}")
