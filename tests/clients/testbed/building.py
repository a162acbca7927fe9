"""Machines with Alphorn, each in a network namespace. The script's own namespace is the building's network."""

import contextlib
import os
import re
import signal
import time

from . import waiting
from .client import ALERTS, NOT_YET, PASSWORD, Client
from .processes import attempt, kill, run, shell, spawn, workplace

HOUSE = "10.77.0.1"
NAME = "chat.clinic.test"
START = time.monotonic()


def say(text):
    print(f"{time.monotonic() - START:4.0f} s  {text}")


def until(what, probe, seconds=300):
    return waiting.until(what, probe, seconds, pause=2, despite=NOT_YET, report=say)


@contextlib.contextmanager
def building():
    """Yields a folder. The ends of the logs in it are printed after a failure."""
    assert os.getpid() == 1 and not run("ip", "route"), "start this with ./run, which isolates it"
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]

    with workplace("building") as folder:
        (folder / "resolv.conf").write_text(f"nameserver {HOUSE}\n")
        shell(f"""mount --bind {folder}/resolv.conf /etc/resolv.conf; mkdir -p /run/netns; mount -t tmpfs netns /run/netns
            ip link set lo up; ip link add lan address 02:00:00:77:00:01 up type bridge; ip address add {HOUSE}/16 dev lan
            echo 0 >/proc/sys/net/ipv4/ip_forward; ip route add local 10.77.128.0/17 dev lo""")
        yield folder


class Device(Client):
    """A client with its own address, because rate limits are on. A test may give it another machine."""

    count = 0

    def __init__(self, machine, token=None):
        Device.count += 1
        self.machine = machine
        self.token = token
        self.source = f"10.77.{128 + Device.count // 250}.{1 + Device.count % 250}"

    @property
    def url(self):
        return f"https://{self.machine.address}:8448"

    def alert(self, title):
        step = {"audience": [{"kind": "everybody"}], "sms": True, "wait_seconds": 3600}
        plan = {"severity": "critical", "title": title, "answers": ["Seen"], "lifetime_seconds": 8 * 3600, "steps": [step]}
        return self.call("POST", ALERTS, {"transaction_id": str(time.time_ns()), "plan": plan})["id"]

    def findings(self):
        return {finding["id"]: finding for finding in self.call("GET", "/_alphorn/v1/operation/checks")["findings"]}

    def faults(self):
        return {one["check"] for one in self.findings().values() if one["grade"] != "good" and one["nature"] == "fault"}


class Machine:
    def __init__(self, folder, number, settings=""):
        self.name, self.address, self.processes, self.environment = f"m{number}", f"10.77.0.1{number}", {}, dict(os.environ)
        self.disk, self.config = folder / self.name, folder / f"{self.name}.toml"
        self.disk.mkdir()
        self.config.write_text(f'data_dir = "{self.disk}/data"\npublic_base_url = "https://{NAME}:8448"\n{settings}')
        shell(f"""m={self.name}; ip netns add $m; ip link add $m master lan up type veth peer eth0 netns $m
            ip -n $m link set lo up; ip -n $m link set eth0 up; ip -n $m address add {self.address}/16 dev eth0
            ip -n $m route add default via {HOUSE}""")

    def command(self, words):
        return ["ip", "netns", "exec", self.name, os.environ["ALPHORN_BIN"], "--config", self.config, *words.split()]

    def run(self, words, check=True):
        done = attempt(*self.command(words), input=PASSWORD, timeout=600, env=self.environment)
        assert not (check and done.returncode), f"{words}: {done.stderr}"
        return done.stdout + done.stderr

    def start(self):
        """Like systemd, it starts a program again that ends before the machine is ready."""
        programs = ["serve", "cluster log-server"] if (self.disk / "data/cluster/cluster.json").exists() else ["serve"]

        def is_ready():
            for words in programs:
                if words not in self.processes or self.processes[words].poll() is not None:
                    self.processes[words] = spawn(self.command(words), f"{self.disk} {words}.log", env=self.environment)
            return Device(self).responds("/ready")

        until(f"{self.name} is ready", is_ready)

    def stop(self, how=signal.SIGTERM):
        for process in self.processes.values():
            kill(process, how)
        self.processes = {}

    def any_can_fail(self):
        return "Any one of the three machines can fail" in self.run("cluster status", check=False)


def set_up(first, *others):
    """Follows the manual, and returns the administrator's device."""
    first.run(f"setup --server-name clinic.test --url https://{NAME}:8448 --admin admin --password-stdin")
    first.start()
    if others:
        first.stop()
        tokens = re.findall(r"--token (\S+)", first.run("cluster create"))
        first.start()
        for machine, token in zip(others, tokens, strict=True):
            machine.run(f"cluster join {first.address} --token {token}")
            machine.start()
        until("any machine can fail", first.any_can_fail)
    return until("the administrator signs in", lambda: Device(first).log_in("admin"))
