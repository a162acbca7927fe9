"""The limit of this suite's waits, which `--patience` changes."""

from testbed import waiting

POLL_S = 0.3

# Longer than the server's longest pause between two attempts, which is two minutes.
seconds = 180


def until(what, probe):
    return waiting.until(what, probe, seconds, POLL_S)
