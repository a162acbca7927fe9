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
from functools import partial
from pathlib import Path

from buckets import KEY_ID, SECRET, claim_locks
from clusters import cloned, in_background, lost_site, slow_link, untrimmed
from harness import CLIENT, PASSWORD, Server, free_port, kill, request, spawn, tool, until

FOLDER = Path(tempfile.mkdtemp(prefix="alphorn-neglect-"))
CLOSED_PORT = 9
MINUTES_MAX = 75
# What has to be repeated for a fault to last.
chores = []


def start(name, config=""):
    return Server(FOLDER, name, config).start().sign_in()


def small_disk(name, size="400m"):
    disk = FOLDER / f"{name}-disk"
    disk.mkdir()
    tool("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", disk)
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


def other_site(port):
    return f"""federation.enabled = true
federation.site_listeners = []
[federation.sites.'other.test']
addresses = ['127.0.0.1:{port}']
mutual_tls = false
keys = {{ 'ed25519:a' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }}
"""


def configure(server, old, new):
    server.config.write_text(server.config.read_text().replace(old, new))


def listen_with_tls(server):
    port = free_port()
    configure(server, "tls = false }]", f"tls = false }}, {{ address = '127.0.0.1:{port}', tls = true }}]")
    return port


def healthy():
    """It has its own disk, because other programs can fill that of the machine."""
    small_disk("healthy", "4g")
    server = start("healthy", "limits.disk_reserve_bytes = 1000000\n")
    _, _, key = back_up(server)
    assert "problem" not in server.rehearse(key)
    keep_writing(server)
    return [server], []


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
    return [server], ["BackupLags", "RehearsalMissing", "JournalAtRisk", "ArchiverSilent", "ArchiveHasGaps"]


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
{other_site(CLOSED_PORT)}""")
    listen_with_tls(server)
    server.start().sign_in()
    server.say(server.room(), "text")
    return [server], ["DirectoryFails", "BridgeFails", "SiteUnreachable", "CertificateExpires", "BackupMissing"]


def restored():
    """Nobody has unmuted a restored server, and a tenth of its disk is free."""
    original = start("original")
    _, key, _ = back_up(original)
    original.kill()
    disk, server = small_disk("restored"), Server(FOLDER, "restored", "limits.disk_reserve_bytes = 1000000\n")
    server.run("restore", "--at", "latest", "--key", key)
    server.start()
    fill(disk, 0.1)
    return [server], ["Muted", "StorageLow"]


def full():
    """People keep writing although the disk is full."""
    disk, server = small_disk("full"), start("full", "limits.disk_reserve_bytes = 50000000\n")
    keep_writing(server)
    fill(disk, 0)
    return [server], ["RequestsFail", "BudgetBurnsSlowly"]


def crowded():
    """Most connections are in use, and the restart after an upgrade has failed."""
    server, connections = start("crowded", "limits.max_connections = 40\nlimits.max_connections_per_address = 40\n"), []
    server.prefix = ["sh", "-c", 'exec "$NEXT_RELEASE" "$@"']
    server.refusal("upgrade", "restart", "--with", "false")

    def connect():
        for connection in connections:
            connection.close()
        connections[:] = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(35)]

    chores.append(connect)
    return [server], ["ConnectionsHigh", "UpgradeOverdue"]


def crashing():
    """The server is killed once a minute, four times."""
    server, times = Server(FOLDER, "crashing").start(), [time.monotonic()]

    def crash():
        if len(times) <= 4 and time.monotonic() > times[-1] + 60:
            server.kill()
            server.start()
            times.append(time.monotonic())

    chores.append(crash)
    return [server], ["RestartsRepeatedly"]


def unlocked():
    """The bucket of the backups only claims Object Lock."""
    server, port = start("unlocked"), free_port()
    (FOLDER / "s3/lying").mkdir(parents=True)
    serve = f"rclone serve s3 s3 --config=/dev/null --auth-key={KEY_ID},{SECRET} --addr=127.0.0.1:{port}"
    spawn(serve.split(), FOLDER / "s3.log", cwd=FOLDER)
    until("rclone", lambda: request(port, "GET", "/")[0])
    server.plan(f"http://127.0.0.1:{claim_locks(port)}/lying")
    until("the probe", lambda: server.status()["lock_verified"] is False, pause=1)
    return [server], ["BackupNotLocked"]


def leavers():
    """The identity provider deactivates everybody."""
    server, users = start("leavers"), "/_alphorn/scim/v2/Users"
    token = server.call("POST", "/_alphorn/admin/v1/directory/tokens", {"name": "provider"})["token"]
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/scim+json"}
    for number in range(15):
        person = {"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": f"person{number}"}
        created = json.loads(request(server.port, "POST", users, person, headers)[1])
        request(server.port, "PUT", f"{users}/{created['id']}", person | {"active": False}, headers)
    return [server], ["DirectoryWaits"]


def wrong_clock():
    """The clock of another site is two minutes behind."""
    other = Server(FOLDER, "late")
    configure(other, "example.org", "other.test")
    port, other.prefix = listen_with_tls(other), ["faketime", "-m", "--exclude-monotonic", "-f", "-2m"]
    other.start()
    server = start("punctual", f"federation.trusted_ca_file = '{other.data}/tls/ca.pem'\n{other_site(port)}")
    return [server], ["SiteClockDiffers"]


def hanging_disk():
    """Every two minutes, the calls that lock and read the database hang for longer than a read may take."""
    server, calls = start("hanging"), "fcntl,pread64"
    server.say(server.room(), "text")

    def hang():
        while True:
            time.sleep(100)
            options = f"-f -p {server.process.pid} -e trace={calls} -e inject={calls}:delay_enter=20s"
            strace = spawn(["strace", *options.split()], FOLDER / "strace.log")
            for _ in range(20):
                in_background(server.request, "POST", f"{CLIENT}/search", {"search_categories": {"room_events": {"search_term": "text"}}})
                time.sleep(1)
            kill(strace)

    in_background(hang)
    return [server], ["Defect"]


def little_memory():
    """The limit of the server's cgroup is what it uses. The file is an imitation, so the kernel does not enforce it."""
    server, group = Server(FOLDER, "small"), FOLDER / "cgroup"
    group.mkdir()
    server.prefix = ["unshare", "--mount", "--cgroup", "sh", "-c", f'mount --bind {group} /sys/fs/cgroup && exec "$@"', "sh"]
    # The pages of files do not count, because the kernel can reclaim them from an idle server.
    resident, of_files = Path(f"/proc/{server.start().process.pid}/statm").read_text().split()[1:3]
    (group / "memory.max").write_text(str((int(resident) - int(of_files)) * os.sysconf("SC_PAGESIZE")))
    return [server], ["MemoryHigh"]


def busy():
    """A script signs in without a pause, at a server with one processor. Nothing else may need that processor."""
    server = Server(FOLDER, "busy")
    configure(server, "memory_kib = 64, iterations = 1", "memory_kib = 65536, iterations = 8")
    server.prefix = ["taskset", "--cpu-list", str(max(os.sched_getaffinity(0)))]
    server.start().sign_in()
    login = {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": "anna"}, "password": PASSWORD, "device_id": "SCRIPT"}

    def sign_in():
        while True:
            request(server.port, "POST", f"{CLIENT}/login", login)

    in_background(sign_in)
    return [server], ["ProcessorHigh"]


def blind():
    """Prometheus has no target. This fault gets a Prometheus of its own."""
    return [], ["MetricsMissing"]


def start_faults(names):
    """Returns the servers and the expected alerts of each job."""
    single = healthy, records, alone, restored, full, crowded, crashing, unlocked, leavers, wrong_clock, hanging_disk, little_memory, busy
    faults = {fault.__name__: fault for fault in (*single, blind)}
    faults |= {fault.__name__: partial(fault, FOLDER) for fault in (cloned, lost_site, slow_link, untrimmed)}
    if set(names) - set(faults):
        sys.exit(f"expected some of {', '.join(faults)}")
    return {f"alphorn-{name}": faults[name]() for name in names or faults}


def start_prometheus(name, jobs):
    """Returns a function that lists the job and name of each alert that fires."""
    scrapes = [{"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{one.port}" for one in servers]}]} for job, servers in jobs.items()]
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
    faults = start_faults(sys.argv[1:])
    waiting = {(job, f"Alphorn{name}") for job, (_, names) in faults.items() for name in names}
    watchers = [start_prometheus("watching", {job: servers for job, (servers, _) in faults.items()})]
    if "alphorn-blind" in faults:
        watchers.append(start_prometheus("alphorn-blind", {}))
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
    if "alphorn-healthy" in faults:
        print("ok - no alert fired for the healthy server")
    shutil.rmtree(FOLDER, ignore_errors=True)


main()
