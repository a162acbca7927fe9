"""Backups of three nodes, and their restore as another cluster."""

import json
import os
import re
import time

from harness import Server, Writer, free_port, passed, restore_random_times, spawn, until


def nodes_of(folder, name, port):
    config = f"[cluster]\nnats = ['nats://127.0.0.1:{port}']\nname = '{name}'\nnode_url = 'NODE_URL'\n"
    config += "secret = 'the secret of a cluster for tests only'\n"
    return [Server(folder, f"{name}{number}", f"{config}node = {number}\n") for number in (1, 2, 3)]


def start(nodes):
    until("the log", lambda: nodes[0].attempt("cluster", "init", "--replicas", "1").returncode == 0, seconds=20)
    for node in nodes:
        node.start()


def start_nats(folder, domain=None, **leafnodes):
    folder.mkdir(exist_ok=True)
    port = free_port()
    jetstream = {"store_dir": str(folder), "sync_interval": "always", "max_file_store": 1 << 40}
    config = {"listen": f"127.0.0.1:{port}", "max_payload": 8 << 20, "jetstream": jetstream}
    if domain:
        jetstream["domain"], config["leafnodes"] = domain, leafnodes
    (folder / "nats.conf").write_text(json.dumps(config, indent=1))
    spawn([os.environ["ALPHORN_NATS_SERVER"], "-c", folder / "nats.conf"], folder / "nats.log")
    return port


def cluster(folder):
    port, target = start_nats(folder), folder / "target"
    target.mkdir()
    old, new = nodes_of(folder, "old", port), nodes_of(folder, "new", port)
    start(old)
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
    start(new)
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
    nodes, target = nodes_of(folder, "node", start_nats(folder)), folder / "target"
    target.mkdir()
    without, with_share = nodes[:2]
    hide = f'mount -t tmpfs empty {target} && exec "$@"'
    without.prefix = ["unshare", "--map-root-user", "--mount", "sh", "-c", hide, "-"]
    start([without])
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
