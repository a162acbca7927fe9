"""A speech program whose sound a simulated phone turns back into text.

The sign of each sample carries one bit, which G.711 preserves. A text lasts a millisecond for each byte.
Usage: speech.py works | fails | hangs
"""

import os
import struct
import sys
import time

RATE = 8000
AMPLITUDE = 8000
START = b"\x02\xa7speech"
STOP = b"\x03\xa7finish"

# The highest bit of a G.711 byte is its sign.
SIGNS = b"0" * 128 + b"1" * 128


def to_bits(data: bytes) -> str:
    return "".join(f"{byte:08b}" for byte in data)


def speak(text: bytes) -> bytes:
    levels = {"0": struct.pack("<h", -AMPLITUDE), "1": struct.pack("<h", AMPLITUDE)}
    samples = b"".join(levels[bit] for bit in to_bits(START + text + STOP))
    body = b"WAVEfmt " + struct.pack("<IHHIIHH4sI", 16, 1, 1, RATE, 2 * RATE, 2, 16, b"data", len(samples)) + samples
    return b"RIFF" + struct.pack("<I", len(body)) + body


class Ear:
    START_BITS = to_bits(START)
    STOP_BITS = to_bits(STOP)

    def __init__(self) -> None:
        self.signs = ""

    def hear(self, sound: bytes) -> str | None:
        """Returns the text that this packet completes. An interrupted text is not heard."""
        known = len(self.signs)
        self.signs += sound.translate(SIGNS).decode()
        stop = self.signs.find(self.STOP_BITS, max(0, known - len(self.STOP_BITS) + 1))
        if stop < 0:
            return None

        _, start, bits = self.signs[:stop].rpartition(self.START_BITS)
        if not start or len(bits) % 8:
            return None
        return int(bits, 2).to_bytes(len(bits) // 8, "big").decode(errors="replace").strip()


if __name__ == "__main__":
    server = os.getppid()
    while sys.argv[1] == "hangs" and os.getppid() == server != 1:
        time.sleep(1)

    if sys.argv[1] != "works":
        sys.exit(1)
    sys.stdout.buffer.write(speak(sys.stdin.buffer.read()))
