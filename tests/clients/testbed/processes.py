"""Other programs, and the folder in which a test runs them. No process of `spawn` outlives its `workplace`, or the script."""

import atexit
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import traceback
from contextlib import contextmanager, suppress
from pathlib import Path

from .waiting import LIMIT_S, Failure, note, until

LOOPBACK = "127.0.0.1"
SHOWN_LINES = 25

# Pairs of a log file and a process, oldest first.
started = []


def free_port(host=LOOPBACK):
    with socket.create_server((host, 0)) as probe:
        return probe.getsockname()[1]


def is_listening(port, host=LOOPBACK):
    try:
        socket.create_connection((host, port), timeout=2).close()
    except OSError as error:
        note(f"{host}:{port}: {error}")
        return False
    return True


def attempt(*command, **options):
    """Runs a program to its end, and returns its status and output as text."""
    defaults = {"text": True, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    done = subprocess.run(list(map(str, command)), check=False, **defaults | options)
    if done.returncode != 0:
        note(describe(done))
    return done


def describe(done):
    return f"`{' '.join(done.args)}` has the status {done.returncode}: {done.stdout or ''} {done.stderr or ''}"


def run(*command, **options):
    """Returns the output of a program that has to succeed."""
    done = attempt(*command, **options)
    if done.returncode != 0:
        raise Failure(describe(done))
    return done.stdout


def shell(script, **options):
    return run("sh", "-ec", script, **options)


def spawn(command, log, **options):
    """Starts a program in a process group of its own, and appends its output to the file `log`."""
    with open(log, "ab") as output:
        defaults = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, "start_new_session": True}
        process = subprocess.Popen(list(map(str, command)), **defaults | options)

    started.append((Path(log), process))
    return process


def end_of(log):
    return "\n  ".join([f"--- {log}", *log.read_text(errors="replace").splitlines()[-SHOWN_LINES:]])


def until_up(process, log, probe, **options):
    """Waits for a program that `spawn` has started. If it exits instead, this fails at once with the end of its log."""
    until(f"the start of {log.stem}", lambda: process.poll() is not None or probe(), **options)
    if process.poll() is not None:
        raise Failure(f"{log.stem} has exited with the status {process.returncode}\n{end_of(log)}")
    return process


def serve(command, log, port, host=LOOPBACK, **options):
    """Starts a program, and waits until it accepts connections."""
    return until_up(spawn(command, log, **options), log, lambda: is_listening(port, host))


def kill(process, how=signal.SIGKILL):
    if process.poll() is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, how)
    process.wait(LIMIT_S)


def stop(process):
    kill(process, signal.SIGTERM)


def kill_all(folder=None, how=signal.SIGKILL):
    """Kills the processes whose logs are in a folder, or all."""
    for log, process in reversed(started):
        if not folder or log.is_relative_to(folder):
            kill(process, how)


@contextmanager
def workplace(name):
    """Yields a new folder. After a failure it remains, and the ends of the logs in it are printed."""
    folder = Path(tempfile.mkdtemp(prefix=f"alphorn-{name}-"))
    try:
        yield folder
    except BaseException:
        print(*map(end_of, sorted(folder.glob("*.log"))), f"# the files remain in {folder}", sep="\n")
        raise
    finally:
        kill_all(folder)
    shutil.rmtree(folder, ignore_errors=True)


def passes(name, scenario):
    """Runs `scenario(folder)` in a workplace, and reports a failure."""
    try:
        with workplace(name.split()[0]) as folder:
            scenario(folder)
    except Exception:
        print(f"not ok - {name}\n{traceback.format_exc()}")
        return False
    return True


# The processes are outside the script's group, so a signal to that group reaches them only this way.
atexit.register(kill_all)
for ending in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(ending, lambda *_: sys.exit(1))
