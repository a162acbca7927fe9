"""Puts the same loads on Alphorn, on other builds of it, and on Synapse with PostgreSQL, one after the other."""

import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from testbed.processes import free_port, kill_all
from servers import alphorn, start_postgres, start_synapse

SEND = "send --seconds 8 --warmup 2"
LOADS = {
    "teams of 20 that read": "readers --members 20 --readers 19 --reading-seconds 3 --pause-seconds 4 --messages 6",
    "one sender, one reader": f"{SEND} --senders 1 --rooms 1 --users 2 --readers 1",
    "32 senders": f"{SEND} --senders 32 --rooms 8 --users 100",
    "32 senders, 32 readers": f"{SEND} --senders 32 --rooms 8 --users 100 --readers 4",
}
SETTINGS = "registration.mode = 'open'"


def measure(bench, title, process, port):
    for name, load in LOADS.items():
        print(f"\n# {title}: {name}", flush=True)
        target = ["--attach", f"127.0.0.1:{port}", "--pid", str(process.pid)]
        subprocess.run([bench, *target, *load.split()], check=True)


def main(bench, *others):
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        try:
            for number, program in enumerate([None, *others]):
                server = alphorn(folder, f"alphorn{number}", settings=SETTINGS, program=program).start()
                measure(bench, server.program, server.process, server.port)
                server.stop()

            port = free_port()
            synapse, _ = start_synapse(folder, port, start_postgres(folder))
            measure(bench, "Synapse", synapse, port)
        finally:
            kill_all(folder, signal.SIGTERM)


if __name__ == "__main__":
    main(*sys.argv[1:])
