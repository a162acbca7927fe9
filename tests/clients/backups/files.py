"""Uploaded files of a cluster in SeaweedFS, and what they cost on the nodes."""

import os
import random
import shutil
import signal
import subprocess
import time
from pathlib import Path

from testbed.buckets import SECRET, Seaweed
from testbed.processes import kill, spawn
from testbed.report import passed
from testbed.servers import Nats, nodes_of, start_nodes
from testbed.waiting import until
from testbed.writers import Writer
from harness import Server

FILE_BYTES = 20_000_000
MEGABYTE = 1_000_000


def megabytes(folder: Path) -> int:
    return int(subprocess.run(["du", "-sb", folder], capture_output=True, check=False).stdout.split()[0]) // MEGABYTE


def peak_megabytes(server: Server) -> int:
    status = Path(f"/proc/{server.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) // 1000


def empty_bucket(seaweed: Seaweed) -> str:
    until("the bucket", lambda: seaweed.rclone("mkdir", ":s3:files").returncode == 0)
    return f"http://127.0.0.1:{seaweed.port}/files/site"


def count_objects(seaweed: Seaweed) -> int:
    names = seaweed.rclone("lsf", "--recursive", "--files-only", ":s3:files").stdout.split()
    return sum(not name.endswith(".txt") for name in names)


def cluster_of_three(folder: Path) -> list[Server]:
    nodes = start_nodes(nodes_of(folder, Nats(folder), kind=Server))
    nodes[0].sign_in()
    return [node.use(nodes[0]) for node in nodes]


def forget_copies(node: Server) -> None:
    node.kill()
    shutil.rmtree(node.data / "media")
    node.start()


def files_in_a_bucket(folder: Path) -> None:
    seaweed, nodes, target = Seaweed(folder), cluster_of_three(folder), folder / "target"
    bucket, writer = empty_bucket(seaweed), Writer(nodes)
    for size in [20 << 20, *[100_000] * 80]:
        content = random.randbytes(size)
        writer.files[nodes[0].upload(content)] = content

    interrupted = spawn(nodes[1].command("files", "move", "--to", bucket), folder / "move.log")
    until("the first objects", lambda: count_objects(seaweed), pause=0)
    kill(interrupted)
    assert not nodes[2].run("files", "move", "--to", bucket)["is_moving"]
    writer.stop()
    assert count_objects(seaweed) == len(writer.files)
    forget_copies(nodes[1])
    writer.check(nodes[1])
    passed("files move to the bucket while people write, also after an interruption")

    forget_copies(nodes[1])
    os.killpg(seaweed.process.pid, signal.SIGSTOP)
    assert nodes[1].request("POST", "/_matrix/media/v3/upload", b"refused")[0] >= 500
    nodes[1].say(nodes[1].room(), "words do not wait for files")
    until("the check", lambda: "files cannot be sent or opened" in nodes[1].attempt("doctor").stdout)
    os.killpg(seaweed.process.pid, signal.SIGCONT)
    until("the store", lambda: all(nodes[1].download(uri) == content for uri, content in writer.files.items()))
    passed("a silent store costs only the files, and the checks say so")

    target.mkdir()
    key, rehearsal_key = nodes[0].plan(target, "--interval-seconds", "1")
    before = count_objects(seaweed)
    nodes[2].sign_in("ben").upload(b"a file of ben")
    assert count_objects(seaweed) == before + 1
    nodes[2].use(nodes[0]).run("person", "erase", "ben", "--yes", "--reason", "17")
    until("the erasure", lambda: count_objects(seaweed) == before)
    nodes[0].wait()
    assert "problem" not in (report := nodes[0].rehearse(rehearsal_key)), report
    passed("an erasure deletes from the bucket, and its files are backed up")

    for node in nodes:
        node.kill()
    seaweed.rclone("delete", "--exclude", "*.txt", ":s3:files")
    copy = Server(folder, "copy").use(nodes[0])
    copy.restore(key, "latest")
    writer.check(copy.start())
    assert count_objects(seaweed) == 0, "a mute server has written to the bucket"
    copy.run("backup", "resume")
    until("the bucket is filled again", lambda: count_objects(seaweed) == len(writer.files))
    passed("a restored server takes the files that the bucket has lost from the backup")

    seaweed.rclone("deletefile", ":s3:files/site/alphorn-files.txt")
    copy.run("files", "move", "--to", bucket)
    assert count_objects(seaweed) == len(writer.files)
    seaweed.rclone("purge", ":s3:files/site")
    forget_copies(copy)
    assert "backup fetch" in copy.refusal("files", "move", "--to", f"{bucket}2", "--abandon-former")
    copy.run("backup", "fetch", "--key", key)
    assert count_objects(seaweed) == len(writer.files)
    passed("a lost marker costs nothing, and a lost bucket is replaced from the backup")

    copy.run("files", "move", "--to", "embedded")
    kill(seaweed.process)
    writer.check(copy)
    assert all(SECRET not in server.log.read_text() for server in [copy, *nodes])
    passed("the files move back, and no log has the secret")


def seconds_to_first_alert(folder: Path, live: Server, key: str) -> float:
    copy, began = Server(folder, "copy").use(live), time.monotonic()
    copy.restore(key, "latest")
    copy.start().run("backup", "unmute")
    copy.run("alert", "roles", "anna", "--sender", "critical")
    recipient = copy.sign_in("ben").token
    copy.use(live)

    step = {"audience": [{"kind": "everybody"}], "wait_seconds": 300}
    plan = {"severity": "critical", "title": "Back again", "answers": ["OK"], "steps": [step], "lifetime_seconds": 600}
    copy.call("POST", "/_alphorn/v1/alerts", {"transaction_id": "1", "plan": plan})
    copy.token = recipient
    until("the alert", lambda: copy.is_alerted("Back again"))

    seconds = time.monotonic() - began
    copy.kill()
    return seconds


def upload_and_open(nodes: list[Server], count: int) -> None:
    for number in range(count):
        content = random.randbytes(FILE_BYTES)
        uri = nodes[number % 3].upload(content)
        reader, path = nodes[(number + 1) % 3], uri.replace("mxc://", "/_matrix/client/v1/media/download/")

        status, body = reader.request("GET", path)
        assert (status, body == content) == (200, True), (status, body[:200])


def measure_bucket(folder: Path) -> None:
    """Prints what the nodes need at 0.5 and 5 GB of files."""
    seaweed, nodes, target = Seaweed(folder), cluster_of_three(folder), folder / "target"
    nodes[0].run("files", "move", "--to", empty_bucket(seaweed))
    target.mkdir()
    key, _ = nodes[0].plan(target, "--interval-seconds", "1")

    for count, total in [(25, "0.5"), (225, "5")]:
        upload_and_open(nodes, count)
        until("the backup", lambda: nodes[0].attempt("backup", "status", "--wait").returncode == 0, seconds=1800)
        disk, memory = [megabytes(node.data) for node in nodes], [peak_megabytes(node) for node in nodes]
        seconds = seconds_to_first_alert(folder, nodes[0], key)
        log = megabytes(folder / "nats")
        print(f"{total} GB: nodes' disks {disk} MB, peak memory {memory} MB, log {log} MB, first alert {seconds:.1f} s")


def measure_embedded(folder: Path) -> None:
    """Prints what one replica and the caches need for 1.5 GB of files."""
    nodes = cluster_of_three(folder)
    upload_and_open(nodes, 75)
    time.sleep(5)
    print(f"1500 MB of files: one replica {megabytes(folder / 'nats')} MB, nodes {[megabytes(node.data) for node in nodes]} MB")
