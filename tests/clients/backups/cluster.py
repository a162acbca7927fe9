"""Backups of three nodes, and their restore as another cluster."""

import re
import time

from testbed.report import passed
from testbed.servers import Nats, nodes_of, start_nodes
from testbed.waiting import until
from testbed.writers import Writer
from harness import Server, restore_random_times


def cluster(folder):
    nats, target = Nats(folder), folder / "target"
    target.mkdir()
    old, new = nodes_of(folder, nats, "old", kind=Server), nodes_of(folder, nats, "new", kind=Server)
    start_nodes(old)
    old[0].sign_in()
    for node in old + new:
        node.use(old[0])
    writers = [Writer(old) for _ in range(2)]
    key, rehearsal_key = old[1].plan(target, "--interval-seconds", "1")
    old[2].wait()
    pauses = []
    for index, victim in enumerate(old):
        victim.kill()
        killed = time.monotonic()
        old[index - 1].room()
        old[index - 1].wait()
        pauses.append(time.monotonic() - killed)
        victim.start()
    for writer in writers:
        writer.stop()
    old[0].wait()
    assert "problem" not in (report := old[2].rehearse(rehearsal_key)), report
    passed(f"each node was killed in turn: the backup paused for at most {max(pauses):.1f} s, and the rehearsal passes")
    for node in old:
        node.kill()
    restore_random_times(old[0], Server(folder, "copy"), key, 8)
    new[0].restore(key, "latest")
    start_nodes(new)
    objects = sorted(target.glob("**/*"))
    for node in new:
        until("the metric", lambda: node.metric("muted") == 1)
        for writer in writers:
            writer.check(node)
    assert objects == sorted(target.glob("**/*"))
    new[2].run("backup", "unmute")
    until("all nodes", lambda: not any(node.metric("muted") for node in new))
    new[0].run("backup", "plan", "--to", target)
    new[1].wait()
    assert "problem" not in (report := new[0].rehearse(rehearsal_key)), report
    passed("the restored cluster has everything on all nodes, is mute, and continues the backups")


def missing_share(folder):
    nodes, target = nodes_of(folder, Nats(folder), kind=Server), folder / "target"
    target.mkdir()
    without, with_share = nodes[:2]
    hide = f'mount -t tmpfs empty {target} && exec "$@"'
    without.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", hide, "-"]
    start_nodes([without])
    without.sign_in()
    until("the lease", lambda: re.search(r"acquired lease.*backup", without.log.read_text()))
    with_share.start().use(without).plan(target, "--interval-seconds", "1")
    is_written = lambda status: status["complete"] and not status["errors"]
    until("a backup", lambda: is_written(with_share.status()), seconds=300)
    assert "leaving backups to another node" in without.log.read_text()
    passed("a node without the share leaves the backups to one that has it")
    with_share.kill()
    until("the alarm", lambda: without.is_alerted("The backup has stalled"), seconds=180)
    passed("if no node has the share, administrators are alerted")
