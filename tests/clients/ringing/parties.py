"""Those who take part in a call: a person at a phone, a person in Chromium, and the node that Asterisk knows."""

import array
import json
import re
import subprocess
import wave
from pathlib import Path

from testbed.building import HOUSE, Machine, say, until
from testbed.client import PASSWORD
from desks import SERVER
from phones import Phone
from staff import spawn

OWN_NUMBER = "4999"
RECORDED = "Your answer was recorded:"

ESPEAK_RATE = 22050
PHONE_RATE = 8000
WAV_HEADER_BYTES = 44
REPETITIONS = 120


class Handset(Phone):
    """A phone with one line, which rings until somebody picks up."""

    def __init__(self, folder: Path, port: int, number: str, codec: str = "PCMA") -> None:
        super().__init__(folder, port, codec, number, answer_mode="manual", settings="call_max_calls 1\n")

    def keeps_saying(self, text: str) -> None:
        sound = subprocess.check_output(["espeak-ng", "-v", "en", "-s", "150", "--stdout", text], stderr=subprocess.DEVNULL)
        samples = array.array("h", sound[WAV_HEADER_BYTES:])
        thinned = array.array("h", (samples[index * ESPEAK_RATE // PHONE_RATE] for index in range(len(samples) * PHONE_RATE // ESPEAK_RATE)))

        with wave.open(str(self.folder / "microphone.wav"), "w") as microphone:
            microphone.setparams((1, 2, PHONE_RATE, 0, "NONE", ""))
            microphone.writeframes(thinned.tobytes() * REPETITIONS)

    def forget(self) -> None:
        for recording in self.folder.glob("*dec.wav"):
            recording.unlink()

    def rings(self) -> None:
        until(f"{self.number} rings", lambda: "INCOMING" in self.command("listcalls"))

    def pick_up(self) -> None:
        self.rings()
        self.forget()
        self.command("accept")

    def dial(self, number: str) -> None:
        self.forget()
        self.command("dial", f"sip:{number}@{HOUSE}")

    def hears(self, text: str) -> None:
        until(f"{self.number} hears: {text}", lambda: self.has_heard(text), 90)

    def answer(self, key: str, text: str) -> None:
        self.command("sndcode", key)
        self.hears(f"{RECORDED} {text};")
        self.command("hangup")


class Browser:
    def __init__(self, folder: Path, name: str, hz: int = 0) -> None:
        """With `hz`, the microphone has that pitch, and the speakers are recorded."""
        self.name = name
        self.hz = hz

        command = ["node", Path(__file__).with_name("browser.mjs"), SERVER, name, PASSWORD, str(hz)]
        self.process = spawn(folder, f"browser-{name}", command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.finish("signs in")

    def finish(self, what: str) -> None:
        assert self.process.stdout.readline() == "done\n", f"{self.name} in Chromium failed: {what}"
        say(f"{self.name} in Chromium: {what}")

    def step(self, step: str, *values: str | int | list[int]) -> None:
        print(json.dumps([step, *values]), file=self.process.stdin, flush=True)
        self.finish(" ".join(map(str, [step, *values])))


def registered_node(folder: Path, machines: list[Machine]) -> Machine | None:
    command = ["chroot", folder / "asterisk", "/usr/sbin/asterisk", "-rx", "pjsip show contacts"]
    addresses = re.findall(rf"{OWN_NUMBER}@([\d.]+)", subprocess.check_output(command, text=True))
    return next((machine for machine in machines if machine.address in addresses), None)
