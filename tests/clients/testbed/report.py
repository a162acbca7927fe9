"""Prints results: single lines, or numbered steps with a time limit and their totals."""

import asyncio
import time
import traceback
from functools import partial

from .waiting import Failure, eventually

WAIT_TIMEOUT_S = 30
STEP_TIMEOUT_S = 90

# A wait within a step has to end first, so that it can name its reason.
wait_until = partial(eventually, seconds=WAIT_TIMEOUT_S, pause=0.03)


class Aborted(Exception):
    """A step failed that all later ones depend on."""


class Report:
    """Counts steps and prints one line for each."""

    def __init__(self):
        self.passed = 0
        self.failed = 0

    async def require(self, name, work):
        """Runs a step that later ones depend on, and returns its result."""
        started = time.monotonic()
        try:
            result = await asyncio.wait_for(work, STEP_TIMEOUT_S)
        except asyncio.TimeoutError:
            reason = f"the step took longer than {STEP_TIMEOUT_S} s"
        except Failure as failure:
            reason = str(failure)
        except Exception:
            reason = traceback.format_exc()
        else:
            self.passed += 1
            duration = (time.monotonic() - started) * 1000
            print(f"ok {self.passed + self.failed} - {name} ({duration:.0f} ms)", flush=True)
            return result
        self.failed += 1
        print(f"not ok {self.passed + self.failed} - {name}")
        for line in reason.splitlines():
            print(f"#   {line}", flush=True)
        raise Aborted(name)

    async def check(self, name, work):
        """Runs a step that no later one depends on. If it fails, the scenario continues."""
        try:
            await self.require(name, work)
        except Aborted:
            pass

    def finish(self):
        """Prints the totals. Returns whether steps passed and none failed."""
        print(f"{self.passed} passed, {self.failed} failed", flush=True)
        return self.failed == 0 and self.passed > 0


def ensure(condition, text):
    """Fails the step with `text` if `condition` is false."""
    if not condition:
        raise Failure(text)


def passed(text):
    print(f"ok - {text}", flush=True)
