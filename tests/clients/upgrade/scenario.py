"""Up, back and up again under load: first one server, then three machines that install the package in the same second."""

import argparse
import tempfile
import time
from pathlib import Path

from testbed.debian import build_packages, site, wait_for
from testbed.report import passed
from testbed.waiting import on_all
from testbed.writers import TimedWriter, wait_for_writes
from observer import Observer

NEXT = "999.0.0"


def is_ready(machine):
    return machine.responds("/ready")


def runs_next(machine):
    return machine.json("upgrade status").get("version") == NEXT


def highest_level(machine):
    """Programs from before feature levels lack the command."""
    return machine.json("upgrade status").get("highest_level", 1)


def wait_for_restart(machine):
    wait_for("the restart", lambda: not machine.attempt("systemctl --quiet is-active alphorn-upgrade")[0], 300)
    machine.refusal("systemctl is-failed alphorn-upgrade")


def wait_for_cluster(machines):
    wait_for("all nodes", lambda: all(map(is_ready, machines)))
    wait_for("all replicas", lambda: machines[0].json("cluster status").get("any_machine_can_fail"))


def check_history(writers, machines, what):
    on_all(writers, TimedWriter.stop)
    for machine in machines:
        on_all(writers, lambda writer: writer.check(machine))
    count = sum(len(writer.acknowledged) for writer in writers)
    passed(f"{what}: {count} messages acknowledged, 0 lost, 0 duplicated, {len(writers)} devices still signed in")


def runs_older(machine):
    return "older" in machine.run("readlink /proc/$(systemctl show --value --property MainPID alphorn)/exe")


def one_server(machine, older):
    machine.set_server_name()
    machine.install("older" if older else "this")
    writers = [TimedWriter([machine], f"anna{number}", 0) for number in range(3)]
    for release in (["this", "older", "this"] if older else []) + ["next", "this"]:
        wait_for_writes(writers)
        start = time.monotonic()
        machine.install(release)
        if release == "older":
            machine.run("systemctl restart alphorn")
        assert runs_older(machine) == (release == "older") and runs_next(machine) == (release == "next")
        wait_for_writes(writers)
        passed(f"one server, to {release}: writes paused for {max(one.longest_pause(start) for one in writers):.1f} s")
    check_history(writers, [machine], "one server")


def create_cluster(machines):
    tokens = machines[0].json(f"cluster create --address {machines[0].address}")["tokens"]
    for machine, token in zip(machines[1:], tokens):
        machine.install("this")
        machine.run(f"alphorn cluster join {machines[0].address} --token {token}")
    wait_for_cluster(machines)


def one_after_another(machines, writers, release):
    """Changes to the real older program or back from it. It may have no turns, so an administrator does their work."""
    start = time.monotonic()
    for machine in machines:
        machine.install(release)
        wait_for("apt's restart", lambda: not machine.attempt("systemctl --quiet is-active alphorn-upgrade")[0])
        machine.run("systemctl stop alphorn && systemctl restart alphorn-log && systemctl start alphorn")
        assert runs_older(machine) == (release == "older")
        wait_for_cluster(machines)
        wait_for_writes(writers)
        if release == "this" and machine is machines[0]:
            level = highest_level(machine)
            if level > 1 and level == highest_level(machines[1]):
                print(f"# the older program has level {level} too, so there is no finalisation that it could prevent")
                continue
            assert machine.json("upgrade status")["stage"] == "rolling"
            assert "node 2 runs the older version" in machine.refusal("alphorn upgrade finalise --yes")
    passed(f"one after another, to {release}: writes paused for {max(one.longest_pause(start) for one in writers):.1f} s")


def all_at_once(machines, writers, release):
    start = time.monotonic()
    with Observer(machines) as observer:
        apt = max(on_all(machines, lambda machine: machine.install(release)))
        on_all(machines, wait_for_restart)
    assert all(runs_next(machine) == (release == "next") for machine in machines)
    assert observer.most_down == 1 and len(observer.seen_down) == 3, (observer.most_down, observer.seen_down)
    passed(
        f"three at once, to {release}: at most 1 down in {observer.samples} samples; apt took {apt:.0f} s, all "
        f"{time.monotonic() - start:.0f} s; writes paused for {max(one.longest_pause(start) for one in writers):.1f} s"
    )


def without_a_turn(first, second, third):
    third.run("systemctl stop alphorn-log")
    first.install("next")
    wait_for("the reason", lambda: "is not up to date" in first.run("alphorn upgrade status"))
    # The service would wait for 30 minutes.
    first.run("systemctl stop alphorn-upgrade")
    assert "no turn in time" in first.refusal("alphorn upgrade restart --wait 2s")
    assert not runs_next(first) and is_ready(first)
    assert first.metric("upgrade_restart_overdue") == 1
    wait_for("the news", lambda: "node 1 was not restarted" in second.attempt("alphorn doctor")[1])
    assert "problem  replicas" in first.refusal("alphorn upgrade check")
    passed("while a log server is down there is no turn: the old version runs on, and says so")
    third.run("systemctl start alphorn-log")
    first.run("alphorn upgrade restart")
    assert runs_next(first)


def late_restart(first, second):
    """A reboot ends the command, and stops the node later."""
    first.refusal("alphorn upgrade restart --with 'kill -9 $PPID'")
    assert "node 1 has the turn" in second.refusal("alphorn upgrade restart --wait 22s").splitlines()[-1]
    first.run("systemctl restart alphorn")
    second.run("alphorn upgrade restart")
    passed("a turn outlasts its command, and ends when the node is back")


def mixed_releases(machines):
    first, second, third = machines
    assert "node 2 runs the older version" in first.refusal("alphorn upgrade finalise --yes")
    assert "needs feature level" in first.refusal("alphorn token add")
    on_all([second, third], lambda machine: machine.run("systemctl stop alphorn"))
    first.run("systemctl restart alphorn")
    assert "node 3 is not ready" in first.refusal("alphorn upgrade finalise --yes")
    passed("an older node prevents the finalisation, even if it is down and the others have restarted")
    # On a busy machine, the transfer can time out. Then the node reads the log instead.
    for _ in range(3):
        second.run("systemctl stop alphorn && rm /var/lib/alphorn/alphorn.db* && systemctl start alphorn")
        log = second.run("journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show --value --property InvocationID alphorn)")
        if "could not fetch a snapshot" not in log:
            break
        # The other node keeps an unfinished transfer for a minute.
        time.sleep(60)
    assert "starting with a snapshot" in log and "rebuilding tables" in log.split("starting with a snapshot")[-1], log
    passed("an older node starts from the snapshot of a newer one")
    third.run("systemctl start alphorn")
    wait_for_cluster(machines)
    wait_for("equal digests", lambda: "all nodes have the same log" in first.attempt("alphorn upgrade check")[1])
    passed("two releases run together")
    first.install("this")
    wait_for_restart(first)


def broken_release(machines, writers):
    with Observer(machines) as observer:
        on_all(machines, lambda machine: machine.install("broken"))
        wait_for("a failure", lambda: observer.seen_down)
        # A turn whose command has ended must not pass to the next machine.
        time.sleep(20)
        wait_for_writes(writers)
        assert len(observer.seen_down) == 1, observer.seen_down
        on_all(machines, lambda machine: machine.install("this"))
        wait_for("the way back", lambda: len(observer.seen_down) == 3)
        wait_for("the last turn", lambda: machines[0].json("upgrade status").get("stage") in ("settled", "reversible"))
    assert observer.most_down == 1
    passed("a release that does not start stops one machine; the previous package repairs it")


def finalisation(machines):
    first, second, _ = machines
    print(first.run("alphorn upgrade check && alphorn upgrade status && alphorn upgrade finalise --yes"), end="")
    second.run("alphorn token add")
    assert "Only the restore" in second.refusal("apt-get install --yes --allow-downgrades ./this.deb")
    assert runs_next(second) and is_ready(second)
    passed("after the finalisation, new facts are written, and apt refuses the older package")


def cluster(machines, older):
    create_cluster(machines)
    writers = [TimedWriter(machines, f"ben{number}", number) for number in range(3)]
    for release in ["older", "this"] if older else []:
        one_after_another(machines, writers, release)
    without_a_turn(*machines)
    late_restart(*machines[:2])
    mixed_releases(machines)
    broken_release(machines, writers)
    for release in ["next", "this", "next"]:
        all_at_once(machines, writers, release)
    finalisation(machines)
    with Observer(machines) as observer:
        on_all(machines, lambda machine: machine.run("systemctl restart alphorn"))
    assert observer.most_down > 1
    passed(f"without turns, the observer sees {observer.most_down} down")
    wait_for_cluster(machines)
    check_history(writers, machines, "three machines")
    assert not any("fenced" in machine.run("journalctl --unit alphorn") for machine in machines)
    on_all(machines, lambda machine: machine.run("systemctl stop alphorn && alphorn store check"))
    passed("no node was fenced, and all tables match the log")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--older")
    older = parser.parse_args().older

    with tempfile.TemporaryDirectory(prefix="alphorn-upgrade-") as folder:
        build_packages(Path(folder))
        with site(Path(folder), 3, older=older) as machines:
            one_server(machines[0], older)
            cluster(machines, older)


main()
