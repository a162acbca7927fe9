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

from servers import Alphorn, Processes, free_port, request, start_synapse
from ward import Ward

SETTINGS = """[calls]
listen = "127.0.0.1:0"
[registration]
mode = "open"
[passwords]
memory_kib = 64
iterations = 1
"""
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
    log = Path(server.processes.folder, f"{server.name}.log")
    log.write_text("")
    server.start()
    deadline = time.monotonic() + 600

    def is_done():
        assert time.monotonic() < deadline, "the log is not compacted"
        return "log compacted" in log.read_text()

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
    server.processes.stop(server.name)
    usual, during = (statistics.quantiles(one, n=100)[98] for one in times.values())
    print(f"p99 of sending: {usual:.2f} ms, and {during:.2f} ms during compaction ({len(times[True])} messages)")


def measure_compaction(server, ward, path, messages):
    shutil.copytree(server.data_dir, f"{server.data_dir}.whole")
    measure_sending(server, ward, path)
    shutil.rmtree(server.data_dir)
    os.rename(f"{server.data_dir}.whole", server.data_dir)
    is_done = two_days_later(server)
    time.sleep(8)
    process = server.processes.running[server.name]
    start = cpu_ms(process)
    while not is_done():
        time.sleep(0.1)
    print(f"processor time of compaction: {(cpu_ms(process) - start) / messages:.2f} ms a message")
    server.processes.stop(server.name)


def timed(title, work):
    os.sync()
    start = time.monotonic()
    work()
    print(f"{title}: {time.monotonic() - start:.2f} s", flush=True)


def restore(server, source):
    server.run("restore", source)
    server.start()
    assert request(server.url, "GET", "/ready")[0] == 200


def measure_restores(server):
    folder, processes = server.data_dir, server.processes
    copy = Alphorn(server.command[0], processes, f"{server.name}.copy", server.port, SETTINGS)
    command = ["dd", f"if={folder}/alphorn.db", f"of={folder}.db", "bs=1M", "conv=fsync", "status=none"]
    timed(f"copying {os.path.getsize(f'{folder}/alphorn.db') // 10**6} MB", lambda: subprocess.run(command, check=True))
    server.run("backup", f"{folder}.backup")
    server.start()
    os.mkdir(f"{folder}.target")
    server.run("backup", "plan", "--to", f"{folder}.target", "--keys", f"{folder}.keys")
    server.run("backup", "status", "--wait")
    processes.stop(server.name)
    copy.environment = server.environment
    for kind, source in (("single", f"{folder}.backup"), ("continuous", f"--key={folder}.keys/recovery.key")):
        timed(f"restore of a {kind} backup, and start", functools.partial(restore, copy, source))
        processes.stop(copy.name)
        shutil.rmtree(copy.data_dir)


def measure_upgrade(server, program):
    server.command[0] = os.path.abspath(program)
    timed("upgrade", lambda: server.run("store", "new-epoch"))
    server.run("store", "check")
    timed("rebuild of all tables", lambda: server.run("store", "rebuild"))


def measure_churn(processes, program, count):
    server = Alphorn(os.path.abspath(program), processes, "churn", free_port(), SETTINGS)
    server.start()
    ward = Ward(server.port, is_plain=True)
    events = [ward.people[0].say(ward.room) for _ in range(WARM_UP + count // (2 * len(ward.people) - 2) + 1)]
    for part in (events[:WARM_UP], events[WARM_UP:]):
        added = ward.churn(part)
        processes.stop(server.name)
        print(f"after {added} read marks and keys: {server.run('store', 'compact', '--keep-hours', '0')}", flush=True)
        server.start()


def measure_alphorn(processes, program, options, compacts):
    port, messages = free_port(), options.messages
    server = Alphorn(os.path.abspath(program), processes, str(port), port, SETTINGS)
    path = f"{server.data_dir}/alphorn.db"
    server.start()
    ward = Ward(port, options.plain)
    ward.work(WARM_UP)
    ward.settle()
    kinds = {}
    by_fact(path, kinds)
    if compacts:
        processes.stop(server.name)
        server.run("store", "compact", "--keep-hours", "0")
        server.start()
    facts = by_fact(path, kinds)
    tables = work(ward, processes.running[server.name], path, messages)
    processes.stop(server.name)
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
    with tempfile.TemporaryDirectory() as folder:
        processes = Processes(folder)
        try:
            if options.churn:
                measure_churn(processes, options.program, options.churn)
                return
            print("# Alphorn")
            measure_alphorn(processes, options.program, options, compacts=True)
            if options.baseline:
                print("# Baseline")
                measure_alphorn(processes, options.baseline, options, compacts=False)
            if options.synapse_messages:
                print("# Synapse with SQLite")
                port = free_port()
                start_synapse(processes, port, None)
                ward = Ward(port, options.plain)
                ward.work(WARM_UP)
                ward.settle()
                work(ward, processes.running["synapse"], f"{folder}/homeserver.db", options.synapse_messages)
        finally:
            processes.stop_all()


if __name__ == "__main__":
    main()
