"""Threads, and waits whose limit only catches a hang."""

import threading
import time
from collections.abc import Callable
from typing import TypeVar

Result = TypeVar("Result")

POLL_S = 0.3

# Longer than the server's longest pause between two attempts, which is two minutes.
patience_s = 180


def background(function: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def until(what: str, probe: Callable[[], Result | None]) -> Result:
    deadline = time.monotonic() + patience_s
    while not (result := probe()):
        assert time.monotonic() < deadline, f"waited {patience_s} s in vain until {what}"
        time.sleep(POLL_S)
    return result
