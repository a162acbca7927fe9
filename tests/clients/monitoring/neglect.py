"""A real Prometheus with the unchanged rules watches servers that nobody looks after, for a little more than an hour."""

import json
import os
import shutil
import socket
import sys
import tempfile
import time
import urllib.parse
from contextlib import suppress
from pathlib import Path

from harness import CLIENT, Server, free_port, request, spawn, tool, until

FOLDER = Path(tempfile.mkdtemp(prefix="alphorn-neglect-"))
CLOSED_PORT = 9
MINUTES_MAX = 75
# What has to be repeated for a fault to last.
chores = []


def start(name, config=""):
    return Server(FOLDER, name, config).start().sign_in()


def small_disk(name):
    disk = FOLDER / f"{name}-disk"
    disk.mkdir()
    tool("mount", "-t", "tmpfs", "-o", "size=400m", "tmpfs", disk)
    (disk / "data").mkdir()
    (FOLDER / name).symlink_to(disk / "data")
    return disk


def fill(disk, free_share):
    usage = shutil.disk_usage(disk)
    tool("fallocate", "--length", str(int(usage.free - free_share * usage.total)), disk / "filling")


def back_up(server):
    """Returns the target, and the keys for recovery and rehearsals."""
    target = FOLDER / f"{server.data.name}-backups"
    target.mkdir()
    keys = server.plan(target)
    server.wait()
    return target, *keys


def keep_writing(server):
    room = server.room()
    message = {"msgtype": "m.text", "body": "x" * 2000}
    chores.append(lambda: server.request("PUT", f"{CLIENT}/rooms/{room}/send/m.room.message/{time.time_ns()}", message))
    return room


def healthy():
    """It has its own disk, because other programs can fill that of the machine."""
    small_disk("healthy")
    server = start("healthy", "limits.disk_reserve_bytes = 1000000\n")
    _, _, key = back_up(server)
    assert "problem" not in server.rehearse(key)
    keep_writing(server)
    return server, []


def records():
    """The targets of backup and journal are unmounted, the archiver has ended, and a message has no key."""
    server, ceremony, journal = start("records"), FOLDER / "ceremony", FOLDER / "journal"
    journal.mkdir()
    server.run("archive", "ceremony", "--out", ceremony, *(f"--officer={name}" for name in "ABCDE"))
    server.run("archive", "install", ceremony / "archive.json")
    options = ["--server", f"http://127.0.0.1:{server.port}", "--state-dir", FOLDER / "archiver"]
    options += ["--manifest", ceremony / "archive.json", "--key", ceremony / "archiver.key"]
    archiver = spawn([os.environ["ALPHORN_BIN"], "archive", "run", *options], FOLDER / "archiver.log")
    server.run("journal", "plan", "--to", journal, "--interval-seconds", 10)
    until("the archiver", lambda: server.run("archive", "status")["archive"]["archivers"], pause=1)
    server.run("class", "save", "trading", "--name", "Trading", "--days", 2, "--archive")
    room = server.room(**{"io.alphorn.class": "trading"})
    server.call("PUT", f"{CLIENT}/rooms/{room}/send/m.room.encrypted/1", {"algorithm": "unknown"})
    for target in (journal, back_up(server)[0]):
        target.rename(target.with_suffix(".away"))
    archiver.kill()
    server.say(room, "text")
    return server, ["BackupLags", "RehearsalMissing", "JournalAtRisk", "ArchiverSilent", "ArchiveHasGaps"]


def alone():
    """The directory, a bridge and another site are gone, the certificate has five days left, and there is no backup."""
    bridge = {"id": "bridge", "url": f"http://127.0.0.1:{CLOSED_PORT}", "as_token": "a" * 32, "hs_token": "h" * 32}
    bridge |= {"sender_localpart": "bridge", "namespaces": {"users": [{"regex": "@anna:.*", "exclusive": False}]}}
    (FOLDER / "bridge.yaml").write_text(json.dumps(bridge))
    create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=example.org -days 90 -keyout key.pem"
    tool("faketime", "-f", "-85d", *create.split(), "-addext", "subjectAltName=DNS:example.org", "-out", "cert.pem", cwd=FOLDER)
    server = Server(FOLDER, "alone", f"""appservices.files = ['{FOLDER}/bridge.yaml']
tls = {{ cert_file = '{FOLDER}/cert.pem', key_file = '{FOLDER}/key.pem' }}
directory.ldap = {{ urls = ['ldap://127.0.0.1:{CLOSED_PORT}'], bind_dn = 'cn=a', bind_password = 'b', base_dn = 'dc=c' }}
[federation]
enabled = true
site_listeners = []
[federation.sites.'other.test']
addresses = ['127.0.0.1:{CLOSED_PORT}']
mutual_tls = false
keys = {{ 'ed25519:a' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }}
""")
    listeners = f"tls = false }}, {{ address = '127.0.0.1:{free_port()}', tls = true }}]"
    server.config.write_text(server.config.read_text().replace("tls = false }]", listeners))
    server.start().sign_in()
    server.say(server.room(), "text")
    return server, ["DirectoryFails", "BridgeFails", "SiteUnreachable", "CertificateExpires", "BackupMissing"]


def restored():
    """Nobody has unmuted a restored server, and a tenth of its disk is free."""
    original = start("original")
    _, key, _ = back_up(original)
    original.kill()
    disk, server = small_disk("restored"), Server(FOLDER, "restored", "limits.disk_reserve_bytes = 1000000\n")
    server.run("restore", "--at", "latest", "--key", key)
    server.start()
    fill(disk, 0.1)
    return server, ["Muted", "StorageLow"]


def full():
    """People keep writing although the disk is full."""
    disk, server = small_disk("full"), start("full", "limits.disk_reserve_bytes = 50000000\n")
    keep_writing(server)
    fill(disk, 0)
    return server, ["RequestsFail", "BudgetBurnsSlowly"]


def crowded():
    """Most connections are in use, and the restart after an upgrade has failed."""
    server, connections = start("crowded", "limits.max_connections = 40\nlimits.max_connections_per_address = 40\n"), []
    server.prefix = ["env", "ALPHORN_SIMULATE_NEXT_RELEASE=1"]
    server.refusal("upgrade", "restart", "--with", "false")

    def connect():
        for connection in connections:
            connection.close()
        connections[:] = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(35)]

    chores.append(connect)
    return server, ["ConnectionsHigh", "UpgradeOverdue"]


def crashing():
    """The server is killed once a minute, four times."""
    server, times = Server(FOLDER, "crashing").start(), [time.monotonic()]

    def crash():
        if len(times) <= 4 and time.monotonic() > times[-1] + 60:
            server.kill()
            server.start()
            times.append(time.monotonic())

    chores.append(crash)
    return server, ["RestartsRepeatedly"]


def start_prometheus(name, servers):
    """Returns a function that lists the job and name of each alert that fires."""
    scrapes = [{"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{server.port}"]}]} for job, server in servers.items()]
    rules = str(Path("packaging/monitoring/alerts.yml").resolve())
    config, port = FOLDER / f"{name}.yml", free_port()
    config.write_text(json.dumps({"global": {"scrape_interval": "15s"}, "rule_files": [rules], "scrape_configs": scrapes}))
    options = [f"--config.file={config}", f"--storage.tsdb.path={FOLDER}/{name}", f"--web.listen-address=127.0.0.1:{port}"]
    spawn(["prometheus", *options], FOLDER / f"{name}.log")
    until("Prometheus", lambda: request(port, "GET", "/-/ready")[0] == 200)

    def firing():
        status, body = request(port, "GET", "/api/v1/query?" + urllib.parse.urlencode({"query": 'ALERTS{alertstate="firing"}'}))
        series = json.loads(body)["data"]["result"] if status == 200 else []
        return {(one["metric"].get("job", name), one["metric"]["alertname"]) for one in series}

    return firing


def main():
    tool("ip", "link", "set", "lo", "up")
    faults = {f"alphorn-{fault.__name__}": fault() for fault in (healthy, records, alone, restored, full, crowded, crashing)}
    waiting = {(job, f"Alphorn{name}") for job, (_, names) in faults.items() for name in names} | {("blind", "AlphornMetricsMissing")}
    watchers = [start_prometheus("watching", {job: server for job, (server, _) in faults.items()}), start_prometheus("blind", {})]
    begin, seen = time.monotonic(), set()
    print(f"# waiting for {len(waiting)} alerts, in {FOLDER}")
    while waiting and (minutes := (time.monotonic() - begin) / 60) < MINUTES_MAX:
        for chore in chores:
            with suppress(ConnectionError):
                chore()
        for alert in sorted({alert for firing in watchers for alert in firing()} - seen):
            print(f"{'ok -' if alert in waiting else '# also'} {': '.join(alert)} after {minutes:.0f} min")
            seen.add(alert)
        waiting -= seen
        time.sleep(4)
    problems = [f"{job}: {name} did not fire" for job, name in sorted(waiting)]
    problems += [f"{job}: {name} fired" for job, name in sorted(seen) if job == "alphorn-healthy"]
    if problems:
        sys.exit("\n".join(f"not ok - {problem}" for problem in problems))
    print("ok - no alert fired for the healthy server")
    shutil.rmtree(FOLDER, ignore_errors=True)


main()
