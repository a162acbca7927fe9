"""Runs the named scenarios, or all. The folder of one that fails remains, with the logs."""

import os
import random
import sys
import time

from testbed import servers
from testbed.buckets import Seaweed
from testbed.processes import kill, passes, spawn
from testbed.report import passed
from testbed.servers import Nats, nodes_of, start_nodes
from testbed.waiting import Failure, on_all, until
from testbed.writers import Writer
from verify import verify


class Server(servers.Server):
    seconds = 20


def archive(server, target, rooms):
    """Sets up an archive with a journal, and gives the rooms an archived class. Returns the journal's key."""
    ceremony = server.data.with_name("ceremony")
    server.run("archive", "ceremony", "--out", ceremony, *(f"--officer={name}" for name in "ABCDE"))
    server.run("archive", "install", ceremony / "archive.json")
    keys = ["--manifest", ceremony / "archive.json", "--key", ceremony / "archiver.key"]
    options = ["--server", server.url, "--state-dir", ceremony.with_name("archiver"), *keys]
    spawn([os.environ["ALPHORN_BIN"], "archive", "run", *options], ceremony.with_name("archiver.log"))
    key = server.run("journal", "plan", "--to", target, "--interval-seconds", 1)["plan"]["public_key"]
    until("the archiver", lambda: server.run("archive", "status")["archive"]["archivers"])
    server.run("class", "save", "trading", "--name", "Trading", "--days", 2, "--archive")
    for room in rooms:
        server.run("class", "assign", "trading", room)
    return key


def judge(entries, writers):
    """The journal has what the senders have recorded, once and in their order."""
    for writer in writers:
        own = [entry for entry in entries if entry["chain"] == writer.room and entry["kind"] == "event"]
        assert [entry["id"] for entry in own if entry["content"]["content"].get("msgtype") == "m.text"] == writer.messages
    files = [entry["id"] for entry in entries if entry["kind"] == "file"]
    assert len(files) == len(set(files))
    return set(files)


def status(server):
    return server.call("GET", "/_alphorn/v1/journal/status")


def entries_in(folder, key):
    """Returns the entries. The verifier is a script, and exits if it finds a problem."""
    try:
        return verify(folder, key)
    except SystemExit as problem:
        raise Failure(str(problem)) from None


def bucket(folder):
    """An attacker who has the server's access key deletes all that they can."""
    seaweed, live = Seaweed(folder), Server(folder, "live").start().sign_in()
    target, writer = seaweed.locked_bucket(), Writer([live])
    key = archive(live, target, [writer.room])
    large = live.upload(random.randbytes(9 << 20))
    until("the probe", lambda: status(live)["lock_verified"])
    kill(seaweed.process)
    until("the error", lambda: status(live)["errors"])
    seaweed.start()
    until("the bucket", lambda: not status(live)["errors"])
    for _ in range(8):
        time.sleep(random.uniform(0, 1.2))
        live.kill()
        live.start()
    writer.stop()
    until("the flush", lambda: live.attempt("journal", "flush").returncode == 0)
    found = live.run("journal", "verify")
    live.kill()
    seaweed.rclone("delete", "--s3-versions", ":s3:locked")
    assert seaweed.rclone("copy", ":s3:locked", folder / "rescued").returncode == 0
    assert large.rsplit("/")[-1] in judge(entries_in(folder / "rescued/site", key), [writer])
    passed(f"SeaweedFS: after 8 kills and an attack, {found['segments']} segments have all {len(writer.messages)} messages")


def locks(folder):
    """A hold extends the locks, and a wrong clock sets none."""
    seaweed, live = Seaweed(folder), Server(folder, "live").start().sign_in()
    archive(live, seaweed.locked_bucket(), [])
    live.run("role", "set", "anna", "--records-manager")
    rooms = {}
    for name in ["held", "free"]:
        rules = {"name": name, "lifetime_ms": 1000, "archive": "sealed"}
        live.call("POST", "/_alphorn/v1/compliance/changes", {"save_class": {"class_id": name, "class": rules}})
        rooms[name] = live.room(**{"io.alphorn.class": name})
    live.run("hold", "place", "Meier", "--room", rooms["held"])
    for name, room in rooms.items():
        live.say(room, f"a {name} message")
    live.run("journal", "flush")
    names = lambda: [name for name in seaweed.rclone("lsf", "-R", ":s3:locked").stdout.split() if name.endswith(".jsonl")]
    segments = lambda: "".join(seaweed.rclone("cat", f":s3:locked/{name}").stdout for name in names() if "segments" in name)
    assert "a free message" in segments()
    until("the disposal", lambda: '"class":"free"' not in segments(), seconds=200, pause=3)
    assert live.run("journal", "verify")["disposed"] > 0
    live.kill()
    seaweed.rclone("delete", "--s3-versions", "--exclude=*.txt", ":s3:locked")
    assert "a held message" in segments()
    passed("a segment is deleted when its lock ends, and the lock of a held one is extended")
    live.prefix, before = ["faketime", "-m", "--exclude-monotonic", "-f", "+3650d"], segments()
    live.start().say(rooms["free"], "from the future")
    assert "clock" in live.refusal("journal", "flush") and segments() == before
    passed("a server whose clock is ten years ahead locks nothing")


def cluster(folder):
    """Nodes are killed, and all of them write at the same time."""
    target = folder / "target"
    target.mkdir()
    nodes = start_nodes(nodes_of(folder, Nats(folder), kind=Server))
    nodes[0].sign_in()
    writers = [Writer([node.use(nodes[0]) for node in nodes]) for _ in range(3)]
    key = archive(nodes[0], target, [writer.room for writer in writers])
    early = {uri for writer in writers for uri in list(writer.files)}
    for _ in range(10):
        on_all(nodes, lambda node: node.attempt("journal", "flush"))
    pauses = []
    for index, victim in enumerate(nodes):
        victim.kill()
        killed = time.time()
        until("a round", lambda: (status(nodes[index - 1])["complete_until_ms"] or 0) > killed * 1000)
        pauses.append(time.time() - killed)
        victim.start()
    for writer in writers:
        writer.stop()
    nodes[1].run("journal", "flush")
    files = judge(entries_in(target, key), writers)
    assert files >= {uri.rsplit("/")[-1] for writer in writers for uri in writer.files if uri not in early} != set()
    count, found = sum(len(writer.messages) for writer in writers), nodes[2].run("journal", "verify")
    passed(f"{found['segments']} segments have {count} messages once; a kill paused the journal for at most {max(pauses):.1f} s")


SCENARIOS = {one.__name__: one for one in [bucket, locks, cluster]}
sys.exit(not all([passes(name, SCENARIOS[name]) for name in sys.argv[1:] or SCENARIOS]))
