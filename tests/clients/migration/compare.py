"""Puts the same loads on Alphorn, on other builds of it, and on Synapse with PostgreSQL, one after the other."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from servers import SERVER_NAME, Processes, free_port, start_postgres, start_synapse

SEND = "send --seconds 8 --warmup 2"
LOADS = {
    "teams of 20 that read": "readers --members 20 --readers 19 --reading-seconds 3 --pause-seconds 4 --messages 6",
    "one sender, one reader": f"{SEND} --senders 1 --rooms 1 --users 2 --readers 1",
    "32 senders": f"{SEND} --senders 32 --rooms 8 --users 100",
    "32 senders, 32 readers": f"{SEND} --senders 32 --rooms 8 --users 100 --readers 4",
}


def start_alphorn(processes, program, port):
    config = Path(processes.folder, f"{port}.toml")
    config.write_text(f"""server_name = "{SERVER_NAME}"
data_dir = "{processes.folder}/{port}"
listeners = [{{ address = "127.0.0.1:{port}", tls = false }}]
calls.listen = "127.0.0.1:0"
registration.mode = "open"
limits.rate_limits = false
passwords = {{ memory_kib = 64, iterations = 1 }}
""")
    environment = {key: value for key, value in os.environ.items() if not key.startswith("ALPHORN_")}
    processes.start(str(port), [program, "serve", "--config", config], port, env=environment)
    return str(port)


def measure(bench, title, process, port):
    for name, load in LOADS.items():
        print(f"\n# {title}: {name}", flush=True)
        target = ["--attach", f"127.0.0.1:{port}", "--pid", str(process.pid)]
        subprocess.run([bench, *target, *load.split()], check=True)


def main(program, bench, *others):
    with tempfile.TemporaryDirectory() as folder:
        processes = Processes(folder)
        try:
            for one in [program, *others]:
                port = free_port()
                name = start_alphorn(processes, os.path.abspath(one), port)
                measure(bench, one, processes.running[name], port)
                processes.stop(name)
            port = free_port()
            start_synapse(processes, port, start_postgres(processes))
            measure(bench, "Synapse", processes.running["synapse"], port)
        finally:
            for name in reversed(list(processes.running)):
                processes.stop(name)


if __name__ == "__main__":
    main(*sys.argv[1:])
