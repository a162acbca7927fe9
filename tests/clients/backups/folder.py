"""Backups of a single server to a folder."""

import base64
import gzip
import hashlib
import json
import random
import re
import shutil
import time
from pathlib import Path

from testbed.processes import kill, spawn
from testbed.report import passed
from testbed.waiting import until
from testbed.writers import Writer
from harness import Server, format_time, now_ms, read_log, restore_random_times, tool

FAST = ["--interval-seconds", "1"]


def start(folder, config=""):
    (folder / "target").mkdir()
    return Server(folder, "live", config).start().sign_in(), folder / "target"


def any_second(folder):
    """The server is killed again and again while people write."""
    live, target = start(folder)
    writers = [Writer([live]) for _ in range(2)]
    key, rehearsal_key = live.plan(target, *FAST)
    live.wait()
    for _ in range(8):
        time.sleep(random.uniform(3, 5))
        live.kill()
        live.start()
    for writer in writers:
        writer.stop()
    live.wait()
    assert "problem" not in (report := live.rehearse(rehearsal_key)), report
    until("the metric", lambda: live.metric("backup_last_rehearsal_timestamp_seconds") == report["finished_at_ms"] // 1000)
    live.kill()
    copy = Server(folder, "copy")
    restore_random_times(live, copy, key, 30)
    copy.restore(key, "latest")
    copy.start().use(live)
    for writer in writers:
        writer.check(copy)
    messages, files = sum(len(one.messages) for one in writers), sum(len(one.files) for one in writers)
    passed(f"after 8 kills, the restored server has all {messages} messages and {files} files")


def kills(folder):
    """kill -9 in the middle of a snapshot, of a file, and of each step of a restore."""
    live, target = start(folder)
    room, content = live.room(), random.randbytes(40 << 20)
    messages = [live.say(room, random.randbytes(30_000).hex()) for _ in range(200)]
    uri = live.upload(content)
    key, rehearsal_key = live.plan(target, *FAST)
    until("a part of the snapshot", lambda: any(target.glob("parts/*/*.age")), pause=0.001)
    live.kill()
    assert not any(target.glob("snapshots/*.age"))
    copy = Server(folder, "copy")
    assert "lacks a snapshot" in copy.refusal("restore", "--at", "latest", "--key", key)
    live.start()
    until("a part of the file", lambda: any(target.glob("files/*/*.age")), pause=0.001)
    live.kill()
    assert len(list(target.glob("files/*/*.age"))) < 10
    assert len(copy.run("restore", "--at", "latest", "--key", key, "--with-files")["media_problems"]) == 1
    live.start().wait()
    assert "problem" not in (report := live.rehearse(rehearsal_key)), report
    until("the interrupted snapshot is deleted", lambda: len(list(target.glob("parts/*"))) == 1)
    passed("a server that is killed during a snapshot and during a file completes its backup")
    shutil.rmtree(copy.data)
    # The signing key is written just before the database is checked.
    for step in ["alphorn.db", "signing.key", "media/**/*"]:
        restore = spawn(copy.command("restore", "--at", "latest", "--key", key, "--with-files"), copy.log)
        marker = copy.data / "restoring"
        until(step, lambda: any(copy.data.glob(step)), pause=0.001)
        kill(restore)
        assert marker.exists() and "incomplete restore" in copy.refusal("serve")
        shutil.rmtree(copy.data)
    copy.restore(key, "latest")
    copy.start().use(live)
    assert copy.events(room) == messages and copy.download(uri) == content
    passed("no server starts from a restore that was killed in one of its 3 steps, and the next restore is complete")


def other_programs(folder):
    """age, OpenSSL and SQLite read a backup."""
    live, target = start(folder)
    room = live.room()
    key, rehearsal_key = live.plan(target)
    live.wait()
    live.upload(b"a planted word in a file")
    live.say(room, "a planted word in a message")
    said = time.monotonic()
    until("the segment", lambda: (status := live.status())["records"] == status["last_record"])
    passed(f"with the default plan, a message is in the target after {time.monotonic() - said:.1f} s")
    live.kill()
    signer = re.search(r"# signer: (\w+)", Path(key).read_text())[1]
    (folder / "signer").write_bytes(bytes.fromhex("302a300506032b6570032100" + signer))
    contents = {}
    for path in sorted(target.glob("**/*.age")):
        name, signed = str(path.relative_to(target)), tool("age", "--decrypt", "--identity", key, path)
        assert signed == tool("age", "--decrypt", "--identity", rehearsal_key, path) and b"planted" not in path.read_bytes()
        line, compressed = signed.split(b"\n", 1)
        (folder / "signature").write_bytes(base64.b64decode(line.split()[1]))
        (folder / "text").write_text(f"alphorn-signed-1\n{name}\n{hashlib.sha256(compressed).hexdigest()}\n")
        tool(*"openssl pkeyutl -verify -pubin -keyform DER -inkey signer -rawin -in text -sigfile signature".split(), cwd=folder)
        contents[name] = gzip.decompress(compressed)
    below = lambda top: [content for name, content in contents.items() if name.startswith(top)]
    assert below("files") == [b"a planted word in a file"]
    (folder / "snapshot.db").write_bytes(b"".join(below("parts")))
    assert read_log(folder / "snapshot.db")[-1][1] == json.loads(below("snapshots")[0])["digest"]
    segment = next(name for name, content in contents.items() if b"a planted word in a message" in content)
    manual = (Path(__file__).parents[3] / "docs/reference/backup-format.md").read_text()
    command = re.search(r"^age --decrypt.*", manual, re.MULTILINE)[0].replace("segments/DAY/NAME.age", str(target / segment))
    assert b"a planted word in a message" in tool("sh", "-c", command, cwd=Path(key).parent)
    passed(f"age decrypts all {len(contents)} objects with both keys, OpenSSL verifies them, and SQLite opens the snapshot")


def damage(folder):
    """Each kind of damage fails the rehearsal, and alerts the administrator."""
    live, target = start(folder)
    room = live.room()
    live.upload(b"a file")
    key, rehearsal_key = live.plan(target, *FAST)
    for _ in range(4):
        live.wait()
        live.say(room, "text")
    live.wait()
    segments = [path for path in sorted(target.glob("segments/*/*.age")) if len(set(path.stem.split("-")[2:])) == 2]
    for path in [random.choice(segments[:-1]), *target.glob("snapshots/*"), *target.glob("parts/*/*"), *target.glob("files/*/*")]:
        original = path.read_bytes()
        flipped = bytearray(original)
        flipped[random.randrange(len(flipped))] ^= 1 << random.randrange(8)
        for wrong in [flipped, original[:-1], segments[-1].read_bytes(), None]:
            path.write_bytes(wrong) if wrong else path.unlink()
            assert "problem" in live.rehearse(rehearsal_key), path
        path.write_bytes(original)
    assert live.status()["alarms"] == ["rehearsal_failed"]
    until("the alert", lambda: live.is_alerted("The restore rehearsal has failed"))
    assert "problem" not in live.rehearse(rehearsal_key) and not live.status()["alarms"]
    passed("a flipped bit, a cut, another object and a loss each fail the rehearsal: in a segment, a snapshot and a file")
    away = target.rename(folder / "away")
    live.say(room, "while the disk is away")
    until("the alert", lambda: live.is_alerted("The backup has stalled"), pause=2)
    assert live.metric("backup_lag_seconds") > 30
    away.rename(target)
    until("the end of the alarm", lambda: not live.status()["alarms"])
    assert "problem" not in live.rehearse(rehearsal_key)
    passed("an absent target raises an alarm, which ends when the backup has caught up")


def weeks(folder):
    """The server's clock jumps from day to day, and no rehearsal runs."""
    live, target = start(folder)
    room, copy = live.room(), Server(folder, "copy")
    removed, kept = live.upload(b"removed"), live.upload(b"kept")
    key, _ = live.plan(target, *FAST, "--keep-days", "5", "--snapshot-days", "2")
    live.wait()
    live.call("DELETE", f"/_alphorn/admin/v1/media/{removed.rsplit('/', 1)[1]}", {})
    history = []
    for day in range(1, 11):
        live.kill()
        # A little more than a day, as between two real checks.
        offset = day * 86_460
        live.prefix = ["faketime", "-m", "--exclude-monotonic", "-f", f"+{offset}"]
        live.start()
        now = lambda: now_ms() + offset * 1000
        until("the snapshot", lambda: now() - live.status()["last_snapshot_at_ms"] < 2 * 86_400_000)
        history.append((live.say(room, f"day {day}"), now()))
        times = lambda pattern: [int(path.name[:13]) for path in target.glob(pattern)]
        until("the deletions", lambda: now() - min(times("snapshots/*.age") + times("segments/*/*") + times("parts/[0-9]*")) < 5 * 86_400_000)
        until("the segment", lambda: (status := live.status())["records"] == status["last_record"] and status["last_segment_at_ms"] > history[-1][1])
        assert ("rehearsal_overdue" in live.status()["alarms"]) == (day >= 2)
    until("the alert", lambda: live.is_alerted("No restore rehearsal has succeeded for 48 hours"))
    passed("without rehearsals, the administrator is alerted after 48 hours")
    assert len(list(target.glob("files/*/*"))) == 1
    copy.prefix = live.prefix
    assert "the backup begins at" in copy.refusal("restore", "--at", format_time(history[4][1]), "--key", key)
    for day in (8, 9, 10):
        copy.restore(key, format_time(history[day - 1][1]))
        copy.start().use(live)
        assert copy.events(room) == [event for event, _ in history[:day]] and copy.download(kept) == b"kept"
        copy.kill()
    passed("in 10 days, nothing stays longer than 5, a deleted file leaves the backup, and the last days are restored")


def wrong_clocks(folder):
    """The clock is ten years ahead, ten years behind, and two hours ahead, each for a moment."""
    live, target = start(folder)
    room, copy, messages = live.room(), Server(folder, "copy"), []
    key, rehearsal_key = live.plan(target, *FAST)
    live.wait()
    before_errors = format_time(now_ms())
    for offset in ["+3650d", "+0", "-3650d", "+0", "+2h", "+0"]:
        live.kill()
        live.prefix = ["faketime", "-m", "--exclude-monotonic", "-f", offset]
        before = live.start().status()["last_segment_at_ms"]
        messages.append(live.say(room, offset))
        until("the segment", lambda: (status := live.status())["records"] == status["last_record"] and status["last_segment_at_ms"] != before)
        time.sleep(3)
    assert abs(copy.restore(key, "latest")["restored_to_ms"] - now_ms()) < 60_000
    assert copy.start().use(live).events(room) == messages
    assert "problem" not in (report := live.rehearse(rehearsal_key, "--at", before_errors)), report
    passed("after three wrong clocks, the latest state is restored completely")


def changes(folder):
    """The plan changes, the server loses a file, and a restore brings back keys that were replaced."""
    live, target = start(folder)
    content, copy = random.randbytes(1000), Server(folder, "copy")
    live.upload(content)
    (file,) = [path for path in live.data.glob("media/**/*") if path.is_file() and path.read_bytes() == content]
    file.unlink()
    key, rehearsal_key = live.plan(target, *FAST)
    live.wait()
    until("the error", lambda: "has lost uploaded files" in str(live.status()["errors"]))
    assert "problem" in live.rehearse(rehearsal_key)
    file.write_bytes(content)
    until("the file", lambda: not live.status()["errors"])
    assert live.rehearse(rehearsal_key)["files"] == 1
    passed("a file that the server has lost is an error and fails the rehearsal, until it is back")
    for options, count in [(["--keep-days", "20"], 1), (["--new-chain"], 2)]:
        live.run("backup", "plan", *options)
        live.wait()
        assert len(copy.run("backup", "list", "--key", key)["periods"]) == count
    live.run("backup", folder / "single")
    live.plan(target)
    live.wait()
    live.room()
    live.wait()
    live.kill()
    assert "another chain" in copy.run("restore", "--at", "latest", "--key", key)["warnings"][0]
    other, objects = Server(folder, "other"), sorted(target.glob("**/*"))
    assert other.run("restore", folder / "single")["mute"]
    for server in [copy, other]:
        server.start().run("backup", "unmute")
    time.sleep(3)
    assert objects == sorted(target.glob("**/*")) and "paused" in copy.attempt("backup", "status").stdout
    passed("a changed plan continues its chain, and restored servers write nothing until their plan is confirmed")
