"""Measures what a working day leaves on the disk, and what it costs (bench/results/server.md). It needs libfaketime."""

import argparse
import collections
import contextlib
import functools
import glob
import json
import os
import shutil
import sqlite3
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

from testbed.processes import free_port, kill_all
from testbed.waiting import until
from servers import alphorn, start_synapse
from ward import Ward

SETTINGS = "registration.mode = 'open'"
COMPACTION_S = 600
WARM_UP = 20
CHECKSUM_BYTES = 5


def cpu_ms(process):
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) * 1000 / os.sysconf("SC_CLK_TCK")


def query(path, sql):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        return database.execute(sql).fetchall()


def by_table(path):
    """The bytes of the pages in use, with indexes counted as part of their table."""
    sql = "SELECT tbl_name, sum(pgsize) FROM dbstat JOIN sqlite_schema USING (name) GROUP BY 1"
    return collections.Counter(dict(query(path, sql)))


def by_fact(path, kinds):
    """`kinds` remembers the first fact of each record, from before it was deflated."""
    sizes = collections.Counter()
    for seq, body in query(path, "SELECT seq, body FROM log"):
        if seq not in kinds:
            content = body[5:] if body[0] == 2 else body
            facts = json.loads(content)["facts"] if content.startswith(b"{") else []
            kinds[seq] = next((kind for fact in facts for group in fact.values() for kind in group), "other")
        sizes[kinds[seq]] += len(body)
    return sizes


def show_checksums(path):
    [(count,)] = query(path, "SELECT count(*) FROM log WHERE substr(body, 1, 1) = x'02'")
    print(f"checksums: {CHECKSUM_BYTES * count / by_table(path).total():.2%} of the database")


def show(title, after, before, messages):
    parts = ", ".join(f"{name} {size // messages}" for name, size in (after - before).most_common(7))
    print(f"{title}: {(after.total() - before.total()) // messages} bytes a message ({parts})", flush=True)


def work(ward, process, path, messages):
    before, start = by_table(path), cpu_ms(process)
    ward.work(messages)
    ward.settle()
    print(f"processor time: {(cpu_ms(process) - start) / messages:.2f} ms a message")
    show("written", by_table(path), before, messages)
    return before


def two_days_later(server):
    """Starts the server, and returns a function that says whether it has compacted its log since."""
    [library] = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    server.environment |= {"LD_PRELOAD": library, "FAKETIME": "+2d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    server.log.write_text("")
    server.start()
    deadline = time.monotonic() + COMPACTION_S

    def is_done():
        assert time.monotonic() < deadline, "the log is not compacted"
        return "log compacted" in server.log.read_text()

    return is_done


def measure_sending(server, ward, path):
    horizon = "SELECT value ->> 'seq' FROM meta WHERE key = 'horizon'"
    before, is_done = query(path, horizon), two_days_later(server)
    times = {False: [], True: []}
    ward.reconnect()
    while not is_done():
        is_compacting = bool(times[True]) or query(path, horizon) != before
        for _ in range(20):
            start = time.perf_counter()
            ward.people[0].say(ward.room)
            times[is_compacting].append((time.perf_counter() - start) * 1000)
            time.sleep(0.002)
    server.stop()
    usual, during = (statistics.quantiles(one, n=100)[98] for one in times.values())
    print(f"p99 of sending: {usual:.2f} ms, and {during:.2f} ms during compaction ({len(times[True])} messages)")


def measure_compaction(server, ward, path, messages):
    shutil.copytree(server.data, f"{server.data}.whole")
    measure_sending(server, ward, path)
    shutil.rmtree(server.data)
    os.rename(f"{server.data}.whole", server.data)
    is_done = two_days_later(server)
    time.sleep(8)
    process = server.process
    start = cpu_ms(process)
    until("the compaction", is_done, COMPACTION_S)
    print(f"processor time of compaction: {(cpu_ms(process) - start) / messages:.2f} ms a message")
    server.stop()


def timed(title, work):
    os.sync()
    start = time.monotonic()
    work()
    print(f"{title}: {time.monotonic() - start:.2f} s", flush=True)


def restore(server, source):
    server.run("restore", source)
    server.start(pause=0.01)


def measure_restores(server):
    folder = server.data
    copy = alphorn(folder.parent, f"{folder.name}.copy", server.port, SETTINGS, server.program)
    command = ["dd", f"if={folder}/alphorn.db", f"of={folder}.db", "bs=1M", "conv=fsync", "status=none"]
    timed(f"copying {os.path.getsize(f'{folder}/alphorn.db') // 10**6} MB", lambda: subprocess.run(command, check=True))
    server.run("backup", f"{folder}.backup")
    server.start()
    os.mkdir(f"{folder}.target")
    server.run("backup", "plan", "--to", f"{folder}.target", "--keys", f"{folder}.keys")
    server.run("backup", "status", "--wait")
    server.stop()
    copy.environment = server.environment
    for kind, source in (("single", f"{folder}.backup"), ("continuous", f"--key={folder}.keys/recovery.key")):
        timed(f"restore of a {kind} backup, and start", functools.partial(restore, copy, source))
        copy.stop()
        shutil.rmtree(copy.data)


def measure_upgrade(server, program):
    server.program = os.path.abspath(program)
    timed("upgrade", lambda: server.run("store", "new-epoch"))
    server.run("store", "check")
    timed("rebuild of all tables", lambda: server.run("store", "rebuild"))


def measure_churn(folder, program, count):
    server = alphorn(folder, "churn", None, SETTINGS, program)
    server.start()
    ward = Ward(server.port, is_plain=True)
    events = [ward.people[0].say(ward.room) for _ in range(WARM_UP + count // (2 * len(ward.people) - 2) + 1)]
    for part in (events[:WARM_UP], events[WARM_UP:]):
        added = ward.churn(part)
        server.stop()
        print(f"after {added} read marks and keys: {server.run('store', 'compact', '--keep-hours', '0')}", flush=True)
        server.start()


def measure_alphorn(folder, program, options, compacts):
    port, messages = free_port(), options.messages
    server = alphorn(folder, str(port), port, SETTINGS, program)
    path = f"{server.data}/alphorn.db"
    server.start()
    ward = Ward(port, options.plain)
    ward.work(WARM_UP)
    ward.settle()
    kinds = {}
    by_fact(path, kinds)
    if compacts:
        server.stop()
        server.run("store", "compact", "--keep-hours", "0")
        server.start()
    facts = by_fact(path, kinds)
    tables = work(ward, server.process, path, messages)
    server.stop()
    show("records", by_fact(path, kinds), facts, messages)
    show_checksums(path)
    if compacts:
        measure_compaction(server, ward, path, messages)
        show("compacted", by_table(path), tables, messages)
        show("remaining records", by_fact(path, kinds), facts, messages)
        show_checksums(path)
    measure_restores(server)
    if compacts:
        server.run("store", "compact")
        show("after `store compact`", by_table(path), tables, messages)
    else:
        measure_upgrade(server, options.program)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--baseline", help="the program of version 1.0.0")
    parser.add_argument("--messages", type=int, default=1_200)
    parser.add_argument("--synapse-messages", type=int, default=240, help="0 leaves Synapse out")
    parser.add_argument("--plain", action="store_true", help="without key backups, dehydrated devices and m.fully_read")
    parser.add_argument("--churn", type=int, help="instead, adds this many read marks and delivered keys")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        try:
            if options.churn:
                measure_churn(folder, options.program, options.churn)
                return
            print("# Alphorn")
            measure_alphorn(folder, options.program, options, compacts=True)
            if options.baseline:
                print("# Baseline")
                measure_alphorn(folder, options.baseline, options, compacts=False)
            if options.synapse_messages:
                print("# Synapse with SQLite")
                port = free_port()
                synapse, _ = start_synapse(folder, port, None)
                ward = Ward(port, options.plain)
                ward.work(WARM_UP)
                ward.settle()
                work(ward, synapse, f"{folder}/homeserver.db", options.synapse_messages)
        finally:
            kill_all(folder)


if __name__ == "__main__":
    main()
