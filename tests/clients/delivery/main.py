"""Runs the seeded simulation and the fixed scenarios side by side, each with a server of its own."""

import argparse
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import conferences
import incoming
import outgoing
import patience
from testbed import processes
from testbed.report import passed
from testbed.waiting import background
from house import Closed, House
from simulation import simulate

SERVERS_MAX = 5
USUAL = outgoing.SCENARIOS + incoming.SCENARIOS + conferences.SCENARIOS
SCENARIOS = {scenario.__name__: scenario for scenario in USUAL + conferences.SLOW_SCENARIOS}


def parse_options() -> argparse.Namespace:
    names = ["simulation", *SCENARIOS]
    usual = ["simulation", *(scenario.__name__ for scenario in USUAL)]
    of_conferences = [scenario.__name__ for scenario in conferences.SCENARIOS + conferences.SLOW_SCENARIOS]

    parser = argparse.ArgumentParser(prog="tests/clients/delivery/run", description=__doc__)
    parser.add_argument("--seed", type=int, nargs="+", default=[1], help="one simulation for each (default: 1)")
    parser.add_argument("--only", nargs="+", choices=names, default=usual, metavar="NAME", help=", ".join(names))
    parser.add_argument("--conferences", dest="only", action="store_const", const=of_conferences, help="all about telephones in meetings")
    parser.add_argument("--patience", type=int, default=patience.seconds, help="seconds after which something counts as missing")
    parser.add_argument("--basic", action="store_true", help="simulate no translations, updates, dry runs or numbers of places")
    return parser.parse_args()


def passes(name: str, test: Callable[[House], None]) -> bool:
    def scenario(folder: Path) -> None:
        start = time.monotonic()
        with ExitStack() as cleanup:
            test(House(folder, cleanup))
        passed(f"{name} ({time.monotonic() - start:.0f} s)")

    return processes.passes(name, scenario)


def main() -> int:
    options = parse_options()
    patience.seconds = options.patience
    seeds = options.seed if "simulation" in options.only else []
    tests = {f"simulation --seed {seed}": partial(simulate, seed=seed, is_basic=options.basic) for seed in seeds}
    tests |= {name: test for name, test in SCENARIOS.items() if name in options.only}

    results: list[bool] = []
    servers = threading.Semaphore(SERVERS_MAX)

    def run(name: str) -> None:
        with servers:
            results.append(passes(name, tests[name]))

    def fail(crash: threading.ExceptHookArgs) -> None:
        if crash.exc_type is Closed:
            return

        print("not ok - a far end has crashed\n" + "".join(traceback.format_exception(crash.exc_value)))
        results.append(False)

    threading.excepthook = fail
    for thread in [background(run, name) for name in tests]:
        thread.join()

    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
