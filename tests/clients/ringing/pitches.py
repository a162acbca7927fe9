"""A phone whose microphone has one pitch, and which finds the pitches of others in its recording."""

import array
import cmath
import math
import wave
from pathlib import Path

from testbed.building import until
from parties import PHONE_RATE, WAV_HEADER_BYTES, Handset

# None is a harmonic of another, a key, or a tone of the web client.
PITCHES = {"anna": 1130, "beat": 1730, "nina": 730, "olga": 2030}

AMPLITUDE = 8000
AUDIBLE = 800
# baresip hangs up at the end of its file.
MICROPHONE_S = 1200

WINDOW_SAMPLES = PHONE_RATE // 20
RECENT_WINDOWS = 40
# Speech does not stay at one pitch for this many windows.
STEADY_WINDOWS = 8


def has_pitch(window: array.array, hz: int) -> bool:
    """One bin of a Fourier transform."""
    total = sum(sample * cmath.exp(1j * math.tau * hz * index / PHONE_RATE) for index, sample in enumerate(window))
    return 2 * abs(total) / len(window) > AUDIBLE


def steady_pitches(windows: list[array.array]) -> set[int]:
    steady = bytes([True]) * STEADY_WINDOWS
    return {hz for hz in PITCHES.values() if steady in bytes(has_pitch(window, hz) for window in windows)}


class TonePhone(Handset):
    def __init__(self, folder: Path, port: int, number: str, codec: str, hz: int) -> None:
        super().__init__(folder, port, number, codec)
        self.hz = hz

        second = array.array("h", (round(AMPLITUDE * math.sin(math.tau * hz * index / PHONE_RATE)) for index in range(PHONE_RATE)))
        with wave.open(str(self.folder / "microphone.wav"), "w") as microphone:
            microphone.setparams((1, 2, PHONE_RATE, 0, "NONE", ""))
            microphone.writeframes(second.tobytes() * MICROPHONE_S)

    def windows(self) -> list[array.array]:
        """The recording of the last call."""
        data = b"".join(file.read_bytes()[WAV_HEADER_BYTES:] for file in sorted(self.folder.glob("*dec.wav")))
        samples = array.array("h", data[: len(data) // 2 * 2])
        return [samples[start : start + WINDOW_SAMPLES] for start in range(0, len(samples) - WINDOW_SAMPLES, WINDOW_SAMPLES)]

    def hears_exactly(self, pitches: set[int]) -> None:
        """Only what arrives from now on counts."""
        start = len(self.windows())
        found = None

        def matches() -> bool:
            nonlocal found
            recent = self.windows()[start:][-RECENT_WINDOWS:]
            found = steady_pitches(recent) if len(recent) == RECENT_WINDOWS else None
            return found == pitches

        try:
            until(f"{self.number} hears {sorted(pitches)}", matches, 120)
        except AssertionError as error:
            raise AssertionError(f"{error}, found {found}") from None

    def has_heard_nobody(self, start: int = 0) -> None:
        windows = self.windows()[start:]
        assert len(windows) > STEADY_WINDOWS, f"{self.number} has recorded nothing"
        assert not steady_pitches(windows), f"{self.number} has heard {steady_pitches(windows)}"

    def log(self) -> str:
        return self.folder.with_suffix(".log").read_text(errors="replace")
