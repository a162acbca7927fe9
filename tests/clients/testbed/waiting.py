"""Waits for a condition, and explains a wait that fails.

A probe often reduces a response to true or false. So requests and commands `note` their errors, and a failed wait names the last one.
"""

import asyncio
import inspect
import threading
import time
from concurrent.futures import ThreadPoolExecutor

LIMIT_S = 120
PAUSE_S = 0.1
FIRST_PAUSE_S = 0.03

noted = threading.local()


class Failure(AssertionError):
    """A check failed. The text says what was expected and what was found."""


def note(error):
    noted.error = error


def give_up(what, seconds, result, error):
    reason = f"the last error: {error}" if error else f"the last result: {result!r}"
    return Failure(f"waited {seconds} s in vain: {what}; {reason}")


def until(what, probe, seconds=LIMIT_S, pause=PAUSE_S, despite=(), report=None):
    """Returns the first true result of `probe`, and passes `what` to `report`.

    The exceptions in `despite` mean "not yet". Any other ends the wait.
    """
    deadline = time.monotonic() + seconds
    note(None)

    while True:
        try:
            result = probe()
        except despite as error:
            result = None
            note(f"{type(error).__name__}: {error}")

        if result:
            if report:
                report(what)
            return result
        if time.monotonic() > deadline:
            raise give_up(what, seconds, result, noted.error)
        time.sleep(pause)


async def eventually(what, probe, seconds=LIMIT_S, pause=PAUSE_S, despite=()):
    """Like `until`, in an event loop. `probe` may be asynchronous, and the pauses grow up to `pause`."""
    deadline = time.monotonic() + seconds
    last_error = None
    next_pause = FIRST_PAUSE_S

    while True:
        try:
            result = probe()
            if inspect.isawaitable(result):
                result = await result
        except despite as error:
            result = None
            last_error = f"{type(error).__name__}: {error}"

        if result:
            return result
        if time.monotonic() > deadline:
            raise give_up(what, seconds, result, last_error)
        next_pause = min(next_pause * 1.5, pause)
        await asyncio.sleep(next_pause)


def background(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def on_all(items, action):
    """Applies `action` to all items at the same time, and returns the results."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(action, items))
