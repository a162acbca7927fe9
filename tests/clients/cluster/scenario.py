"""The three commands on bare Debian machines. While people write, one of them gets a clone, an older disk, and an empty one."""

import shutil
import sys
import tempfile
import time
from pathlib import Path

from testbed.debian import CONFIGURATION, Machine, build_packages, site, wait_for
from testbed.report import passed
from testbed.writers import TimedWriter, wait_for_writes

PACKAGE = sys.argv[1] if sys.argv[1:] else None
SECONDS_MAX = 600
DATA = "/var/lib/alphorn"
SERVICES = "alphorn-log alphorn"
# A log server counts every ten seconds, and the others remember how far it was.
COUNTING_SECONDS = 25


def is_ready(machine):
    """With the settings of the package, only the machine itself reaches this port."""
    return machine.attempt("curl --fail --silent --max-time 10 http://127.0.0.1:8008/ready")[0]


def has_logged(machine, service, text):
    return text in machine.run(f"journalctl --unit {service} --output cat")


def wait_for_cluster(machines):
    """Returns the names of the log servers."""
    wait_for("all nodes", lambda: all(map(is_ready, machines)))
    status = wait_for("all replicas", lambda: (found := machines[0].json("cluster status")).get("any_machine_can_fail") and found)
    return {one["address"]: one["log_server"] for one in status["machines"]}


def three_commands(machines):
    begin, first = time.monotonic(), machines[0]
    first.set_server_name()
    for machine in machines:
        machine.install("this")
    wait_for("the first server", lambda: is_ready(first))
    tokens = first.json(f"cluster create --address {first.address}")["tokens"]
    for machine, token in zip(machines[1:], tokens):
        machine.run(f"alphorn cluster join {first.address} --token {token}")
    names, seconds = wait_for_cluster(machines), time.monotonic() - begin
    assert seconds < SECONDS_MAX, f"it took {seconds:.0f} s"
    passed(f"{seconds:.0f} s after the first installation began, any machine can fail")
    return names


def configure(machine):
    """The real package has the default settings, with which the writers could neither register nor write so fast."""
    if PACKAGE:
        machine.run(f"cat >/etc/alphorn/alphorn.toml <<'END'\n{CONFIGURATION}END\nsystemctl restart alphorn")


def start_from_copy(machine, copy):
    machine.run(f"systemctl stop {SERVICES}; rm -r {DATA}; tar -xf {copy} -C /; chown -R alphorn: {DATA}; systemctl start --no-block {SERVICES}")


def clone(machines, twin, copy, writers):
    twin.install("this")
    configure(twin)
    machines[2].run(f"systemctl stop {SERVICES}; tar -cf {copy} {DATA}; systemctl start {SERVICES}")
    wait_for_cluster(machines)
    start_from_copy(twin, copy)
    wait_for("the refusal of the log server", lambda: has_logged(twin, "alphorn-log", "this address must belong to this machine"))
    wait_for("the refusal of the node", lambda: has_logged(twin, "alphorn", "same number"))
    wait_for_writes(writers)
    assert not twin.has_log_server() and not is_ready(twin) and all(map(Machine.has_log_server, machines))
    assert not has_logged(machines[2], "alphorn", "node fenced"), "the original is fenced"
    wait_for_cluster(machines)
    passed("a clone at another address gets no log server and serves nobody; the original node continues")
    machines[2].run("systemctl stop alphorn")
    twin.run("systemctl restart alphorn")
    wait_for("the clone, without the original", lambda: is_ready(twin))
    time.sleep(2)
    machines[2].run("systemctl start alphorn")
    wait_for("the refusal of the running clone", lambda: not is_ready(twin))
    wait_for_writes(writers)
    assert not has_logged(machines[2], "alphorn", "node fenced"), "the original is fenced"
    wait_for_cluster(machines)
    twin.run(f"systemctl stop {SERVICES}")
    passed("the clone is also refused if it has started before the original")


def older_disk(third, copy, writers):
    time.sleep(COUNTING_SECONDS)
    start_from_copy(third, copy)
    wait_for("the refusal of the older disk", lambda: has_logged(third, "alphorn-log", "older than it was") or third.has_log_server())
    wait_for_writes(writers)
    assert not third.has_log_server(), "the log server runs with an older disk"
    passed("the log server does not start with an older disk")


def empty_disk(machines, names):
    first, _, third = machines
    third.run(f"systemctl stop {SERVICES}; find {DATA} -mindepth 1 -delete")
    token = wait_for("the token", lambda: first.json("cluster replace 3").get("token"))
    third.run(f"alphorn cluster join {first.address} --token {token}")
    new = wait_for_cluster(machines)
    assert [address for address in names if names[address] != new[address]] == [third.address], (names, new)
    passed("with an empty disk, the machine joins as a new log server")


def scenario(machines, twin):
    names, copy = three_commands(machines), "/mnt/alphorn-backup/copy.tar"
    for machine in machines:
        configure(machine)
        wait_for_cluster(machines)
    writers = [TimedWriter(machines, f"anna{number}", number) for number in (0, 2)]
    clone(machines, twin, copy, writers)
    older_disk(machines[2], copy, writers)
    empty_disk(machines, names)
    wait_for_writes(writers)
    for writer in writers:
        writer.stop()
    for writer in writers:
        for machine in machines:
            writer.check(machine)
    passed(f"each node has all {sum(len(writer.acknowledged) for writer in writers)} messages once")


def main():
    with tempfile.TemporaryDirectory(prefix="alphorn-cluster-") as folder:
        folder = Path(folder)
        if PACKAGE:
            shutil.copy(PACKAGE, folder / "this.deb")
        else:
            build_packages(folder)
        (folder / "shared").mkdir()
        with site(folder, 4, backups=folder / "shared", is_bare=bool(PACKAGE)) as machines:
            scenario(machines[:3], machines[3])


main()
