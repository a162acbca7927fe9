"""Debian systems with their own systemd and address, and packages with the scripts and units of `packaging`."""

import json
import os
import shutil
import subprocess
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .client import Client
from .processes import attempt, run
from .waiting import on_all, until

ROOT = Path(__file__).resolve().parents[3]
BRIDGE = f"alpu{os.getpid() % 100000}"
NETWORK = f"10.77.{os.getpid() % 250}"
CONFIGURATION = """data_dir = "/var/lib/alphorn"
listeners = [{ address = "0.0.0.0:8008", tls = false }]
registration.mode = "open"
limits.rate_limits = false
passwords = { memory_kib = 64, iterations = 1 }
metrics = { enabled = true, allowed_networks = ["10.0.0.0/8"] }
cluster = { leave_seconds = 2, copy_from_records = 10 }
"""
# The version of each package, and how it starts the program. The programs are too large to be packaged each time.
RELEASES = {
    "older": ("0.9", "exec /usr/lib/programs/older"),
    "this": ("1.0", "exec /usr/lib/programs/alphorn"),
    "broken": ("1.5", 'test "$1" != serve && exec /usr/lib/programs/next'),
    "next": ("2.0", "exec /usr/lib/programs/next"),
}


def wait_for(what, probe, seconds=180):
    return until(what, probe, seconds, pause=0.5)


def bare_system():
    """Returns the archive of a Debian system, which the first call creates. DEBIAN_SYSTEM names another."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    archive = Path(os.environ.get("DEBIAN_SYSTEM") or cache / "alphorn/clients/debian-12.tar")
    if not archive.exists():
        archive.parent.mkdir(parents=True, exist_ok=True)
        draft = archive.with_suffix(".new.tar")
        run("mmdebstrap", "--variant=minbase", "--include=adduser,curl,systemd-sysv", "bookworm", draft)
        draft.rename(archive)
    return archive


def build_packages(folder, configuration=CONFIGURATION):
    for name, (version, start) in RELEASES.items():
        tree = folder / name
        files = {
            "usr/bin/alphorn": f'#!/bin/sh\n{start} "$@"\n',
            "etc/alphorn/alphorn.toml": configuration,
            "DEBIAN/conffiles": "/etc/alphorn/alphorn.toml\n",
            "DEBIAN/control": f"Package: alphorn\nVersion: {version}\nArchitecture: all\nMaintainer: Test\nDescription: Test\n",
        }
        for script in ["config", "templates", "preinst", "postinst", "prerm", "postrm"]:
            files[f"DEBIAN/{script}"] = (ROOT / "packaging/debian" / script).read_text()
        for unit in (ROOT / "packaging").glob("*.service"):
            files[f"lib/systemd/system/{unit.name}"] = unit.read_text()
        if name == "next":
            files["DEBIAN/preinst"] = files["DEBIAN/preinst"].replace("\nhighest_level=", "\nhighest_level=9")
        for path, text in files.items():
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            (tree / path).write_text(text)
            (tree / path).chmod(0o755 if text.startswith("#!") else 0o644)
        run("dpkg-deb", "--build", "--root-owner-group", tree, folder / f"{name}.deb")


def link(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    try:
        os.link(os.path.realpath(source), target)
    except OSError:
        shutil.copy(source, target)


class Machine(Client):
    """It is also an anonymous client of its own server."""

    seconds = 10

    def __init__(self, folder, number, older=None, backups=None, is_bare=False):
        """`backups` is a folder that all machines share. A bare machine gets no programs, because its package has them."""
        self.number, self.address, root = number, f"{NETWORK}.{number}", folder / f"machine{number}"
        super().__init__(f"http://{self.address}:8008")
        root.mkdir()
        run("tar", "--extract", "--numeric-owner", "--file", bare_system(), "--directory", root)
        if not is_bare:
            link(os.environ["ALPHORN_BIN"], root / "usr/lib/programs/alphorn")
            if "NEXT_RELEASE" in os.environ:
                link(os.environ["NEXT_RELEASE"], root / "usr/lib/programs/next")
            link(os.environ["ALPHORN_NATS_SERVER"], root / "usr/lib/alphorn/nats-server")
        if older:
            link(older, root / "usr/lib/programs/older")
        for package in folder.glob("*.deb"):
            shutil.copy(package, root / "srv")
        # Each systemd needs a cgroup of its own. Otherwise it would stop the services of the others.
        mount = next(line.split()[1] for line in open("/proc/mounts") if line.split()[2] == "cgroup2")
        self.cgroup = Path(mount) / f"{BRIDGE}-{number}"
        self.cgroup.mkdir()
        boot = (ROOT / "xtask/src/package/installation/boot.sh").read_text()
        if backups:
            (root / "mnt/alphorn-backup").mkdir()
            boot = boot.replace("pivot_root", f"mount --bind {backups} mnt/alphorn-backup\npivot_root")
        namespaces = "--mount --pid --fork --kill-child --net --uts --ipc --cgroup"
        start = f'echo $$ >{self.cgroup}/cgroup.procs && exec unshare {namespaces} sh -c "$0" boot {root}'
        self.process = subprocess.Popen(["sh", "-c", start, boot], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def connect(self):
        self.systemd = wait_for("a process", lambda: attempt("pgrep", "-P", self.process.pid).stdout.strip())
        wait_for("systemd", lambda: self.attempt("test /proc/1/exe -ef /lib/systemd/systemd && systemctl start basic.target")[0])
        outside = f"{BRIDGE}n{self.number}"
        run("ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", self.systemd)
        run("ip", "link", "set", outside, "master", BRIDGE, "up")
        for command in [f"addr add {self.address}/24 dev eth0", "link set eth0 up"]:
            run("nsenter", "--net", "--target", self.systemd, "ip", *command.split())

    def attempt(self, script):
        """Runs shell commands as root. Returns whether they succeeded, and what they printed."""
        command = ["nsenter", "--target", self.systemd, "--all", "env", "--ignore-environment"]
        command += ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", f"cd /srv\n{script}"]
        done = attempt(*command, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        return done.returncode == 0, done.stdout

    def run(self, script):
        succeeded, printed = self.attempt(script)
        assert succeeded, f"machine {self.number}: {script}\n{printed}"
        return printed

    def refusal(self, script):
        succeeded, printed = self.attempt(script)
        assert not succeeded, f"machine {self.number}: {script} was not refused\n{printed}"
        return printed

    def json(self, command):
        succeeded, printed = self.attempt(f"alphorn --json {command} 2>/dev/null")
        return json.loads(printed) if succeeded else {}

    def install(self, release):
        """Returns how many seconds apt took."""
        start = time.monotonic()
        self.run(f"apt-get install --yes --allow-downgrades ./{release}.deb")
        return time.monotonic() - start

    def set_server_name(self):
        self.run("echo 'alphorn alphorn/server-name string example.org' | debconf-set-selections")

    def has_log_server(self):
        return self.attempt("grep --quiet --no-messages --line-regexp nats-server /proc/[0-9]*/comm")[0]

    def end(self):
        self.process.kill()
        self.process.wait()
        wait_for("the end of a machine", lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text())
        for folder, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(folder)


@contextmanager
def site(folder, count, **options):
    """Yields running machines on a network of their own. After a failure, it prints the ends of their journals."""
    with ExitStack() as cleanup:
        run("ip", "link", "add", BRIDGE, "type", "bridge")
        cleanup.callback(run, "ip", "link", "del", BRIDGE)
        run("ip", "addr", "add", f"{NETWORK}.254/24", "dev", BRIDGE)
        run("ip", "link", "set", BRIDGE, "up")

        machines = []
        for number in range(1, count + 1):
            machines.append(Machine(folder, number, **options))
            cleanup.callback(machines[-1].end)
        on_all(machines, Machine.connect)

        try:
            yield machines
        except AssertionError:
            for machine in machines:
                journal = machine.attempt("journalctl --lines 25 --unit 'alphorn*'")[1]
                print(f"--- machine {machine.number}\n{journal}")
            raise
