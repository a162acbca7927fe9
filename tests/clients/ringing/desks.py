"""Computers with the desktop program, each with its own screen and a recorded speaker."""

import array
import itertools
import os
import subprocess
import threading
import time
from pathlib import Path

from testbed.building import NAME, until
from testbed.processes import shell
from staff import spawn

SERVER = f"https://{NAME}:8448"


def announce(folder, *machines):
    """Gives the server its name, and returns the file of its own authority."""
    (folder / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n" + "".join(f"{one.address} {NAME}\n" for one in machines))
    shell(f"mount --bind {folder}/hosts /etc/hosts")
    return machines[0].disk / "data/tls/ca.pem"


class Desk:
    def __init__(self, folder, name):
        self.folder, self.name, self.home, self.tones = folder, name, folder / name, []
        self.home.mkdir()
        screen = spawn(folder, "screen", "Xvfb -displayfd 1 -nolisten unix -screen 0 1366x768x24 -noreset".split(), stdout=subprocess.PIPE, text=True)
        self.environment = {"PATH": f"{self.home}:{os.environ['PATH']}", "HOME": str(self.home), "LANG": "C.UTF-8", "WINEDEBUG": "-all"}
        self.environment |= {"DISPLAY": f":{screen.stdout.readline().strip()}", "XDG_RUNTIME_DIR": str(self.home), "WINEDLLOVERRIDES": "mscoree,mshtml="}
        self.start("openbox")
        self.speaker = self.start("pulseaudio", "-n", "--exit-idle-time=-1", "-L", "module-null-sink", "-L", "module-native-protocol-unix")
        until(f"{name} has a speaker", (self.home / "pulse/native").exists)
        recorder = self.start("parec", "--device=null.monitor", "--channels=1", "--rate=16000", "--latency-msec=20", stdout=subprocess.PIPE)
        threading.Thread(target=self.listen, args=[recorder.stdout], daemon=True).start()

    def start(self, *command, **options):
        return spawn(self.folder, self.name, command, env=self.environment, **options)

    def run(self, *command):
        output = self.start(*command, stdout=subprocess.PIPE, text=True)
        return output.communicate(timeout=120)[0]

    def listen(self, stream):
        while samples := array.array("h", stream.read(1600)):
            if max(samples) > 1000:
                self.tones.append((time.monotonic(), 20 * sum(one < 0 <= other for one, other in itertools.pairwise(samples))))

    def plays(self, *frequencies):
        recent = [tone for at, tone in self.tones[-100:] if at > time.monotonic() - 3]
        return all(sum(abs(tone - wanted) <= 20 for tone in recent) >= 3 for wanted in frequencies)

    def is_quiet(self):
        return not self.tones or self.tones[-1][0] < time.monotonic() - 2

    def shows(self, title):
        """Returns the geometry of the window."""
        return self.run("xdotool", "search", "--onlyvisible", "--name", title, "getwindowgeometry")

    def press(self, *keys):
        self.run("xdotool", "key", *keys)

    def look(self, name):
        if "RINGING_LOOK" in os.environ:
            self.run("import", "-window", "root", f"{os.environ['RINGING_LOOK']}/{self.name}-{name}.png")

    def install_deb(self, **settings):
        shell(f"dpkg-deb -x $(desktop/package {os.environ['LINUX_PROGRAM']} {self.home}) {self.home}")
        (self.home / "settings").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        self.environment["XDG_DATA_DIRS"] = str(self.home)
        (self.home / "xdg-open").write_text('#!/bin/sh\necho "$1" >~/opened\n')
        (self.home / "xdg-open").chmod(0o755)
        self.command = [self.home / "usr/bin/alphorn-desktop", "--config", self.home / "settings"]

    def install_msi(self, **settings):
        """A second installation is an upgrade."""
        program = Path(os.environ["WINDOWS_PROGRAM"])
        shell(f"desktop/package {program} {self.home} >/dev/null")
        properties = [f"{name}={value}" for name, value in settings.items()]
        assert self.start("wine", "msiexec", "/i", "alphorn-desktop.msi", "/qn", *properties, cwd=self.home).wait() == 0
        shell(f"cp {program.parents[2]}/wine/bcryptprimitives.dll {self.home}/.wine/drive_c/windows/system32")
        self.command = ["wine", self.run("wine", "reg", "query", r"HKLM\Software\Microsoft\Windows\CurrentVersion\Run", "/v", "Alphorn").split('"')[1]]
