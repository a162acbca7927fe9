"""Debian systems with their own systemd and address, and packages with the scripts and units of `packaging`."""

import json
import os
import shutil
import subprocess
import time
from pathlib import Path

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


def host(*command):
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)


def wait_for(what, condition, seconds=180):
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, f"waited {seconds} s in vain for {what}"
        time.sleep(0.5)
    return result


def build_packages(folder):
    for name, (version, start) in RELEASES.items():
        tree = folder / name
        files = {
            "usr/bin/alphorn": f'#!/bin/sh\n{start} "$@"\n',
            "etc/alphorn/alphorn.toml": CONFIGURATION,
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
        host("dpkg-deb", "--build", "--root-owner-group", tree, folder / f"{name}.deb")


def link(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    try:
        os.link(os.path.realpath(source), target)
    except OSError:
        shutil.copy(source, target)


class Machine:
    def __init__(self, folder, number, older, backups=None, is_bare=False):
        """`backups` is a folder that all machines share. A bare machine gets no programs, because its package has them."""
        self.number, self.address, root = number, f"{NETWORK}.{number}", folder / f"machine{number}"
        root.mkdir()
        host("tar", "--extract", "--numeric-owner", "--file", os.environ["DEBIAN_SYSTEM"], "--directory", root)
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
        children = lambda: subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, text=True)
        self.systemd = wait_for("a process", lambda: children().stdout.strip())
        wait_for("systemd", lambda: self.attempt("test /proc/1/exe -ef /lib/systemd/systemd && systemctl start basic.target")[0])
        outside = f"{BRIDGE}n{self.number}"
        host("ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", self.systemd)
        host("ip", "link", "set", outside, "master", BRIDGE, "up")
        for command in [f"addr add {self.address}/24 dev eth0", "link set eth0 up"]:
            host("nsenter", "--net", "--target", self.systemd, "ip", *command.split())

    def attempt(self, script):
        """Runs shell commands as root. Returns whether they succeeded, and what they printed."""
        command = ["nsenter", "--target", self.systemd, "--all", "env", "--ignore-environment"]
        command += ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", f"cd /srv\n{script}"]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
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

    def end(self):
        self.process.kill()
        self.process.wait()
        wait_for("the end of a machine", lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text())
        for folder, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(folder)
