"""Files in SeaweedFS meet a standby site and a legal hold."""

import copy
import time

from testbed.buckets import Seaweed
from testbed.client import CLIENT
from testbed.processes import free_port
from testbed.report import passed
from testbed.servers import Nats, start_nodes
from testbed.waiting import until
from files import count_objects, empty_bucket, forget_copies
from harness import Server

COMPLIANCE = "/_alphorn/v1/compliance"


def standby_with_a_bucket(folder):
    seaweed, link = Seaweed(folder), f"127.0.0.1:{free_port()}"
    first_log = Nats(folder, "first", domain="first", leafnodes={"listen": link})
    [first] = start_nodes([Server(folder, "node1").join_cluster(first_log, 1)])
    files = {first.sign_in().upload(b"before the move"): b"before the move"}

    standby_log = Nats(folder, "seeburg", domain="seeburg", leafnodes={"remotes": [{"url": f"nats://{link}"}]})
    standby = Server(folder, "node2", "cluster.site = 'seeburg'").join_cluster(standby_log, 2).use(first)
    until("the mirror", lambda: standby.attempt("cluster", "standby", "--domain", "first", "--replicas", "1").returncode == 0)
    standby.start("/readable")

    first.run("files", "move", "--to", empty_bucket(seaweed))
    files[first.upload(b"after the move")] = b"after the move"
    until("the files", lambda: all(standby.download(uri) == content for uri, content in files.items()))
    assert standby.request("POST", "/_matrix/media/v3/upload", b"refused")[0] == 503
    before = count_objects(seaweed)
    passed("a standby site follows the move to a bucket, and refuses uploads")

    first.kill()
    first_log.kill()
    standby.run("cluster", "promote", "--other-site-is-gone")
    until("the promotion", lambda: standby.responds("/ready"))
    files[standby.upload(b"after the promotion")] = b"after the promotion"
    forget_copies(standby)
    assert all(standby.download(uri) == content for uri, content in files.items())
    assert count_objects(seaweed) == before + 1
    passed("the promoted site has all files, and adds new ones to the bucket")


def send_expiring_file(server, content):
    room, uri = server.room(), server.upload(content)
    message = {"msgtype": "m.file", "body": "file", "url": uri}
    server.call("PUT", f"{CLIENT}/rooms/{room}/send/m.room.message/{time.time_ns()}", message)
    server.call("PUT", f"{CLIENT}/rooms/{room}/state/m.room.retention", {"max_lifetime": 1})
    return uri


def hold_with_a_bucket(folder):
    seaweed, server = Seaweed(folder), Server(folder, "live").start().sign_in()
    server.run("files", "move", "--to", empty_bucket(seaweed))
    rita, remo = (copy.copy(server).sign_in(name) for name in ["rita", "remo"])
    for name in ["rita", "remo"]:
        server.call("PUT", f"{COMPLIANCE}/roles/@{name}:example.org", {"records_manager": True})
    server.run("hold", "place", "Meier", "--person", "anna")
    hold = rita.call("GET", f"{COMPLIANCE}/holds")["holds"][0]["hold_id"]

    held = send_expiring_file(server, b"held")
    send_expiring_file(rita, b"not held")
    forget_copies(server)
    until("the expiry", lambda: count_objects(seaweed) == 1 and b"M_NOT_FOUND" in server.download(held))
    forget_copies(server)
    assert rita.request("GET", f"{COMPLIANCE}/holds/{hold}/files/{held.split('/')[-1]}") == (200, b"held")
    passed("an expired file stays in the bucket only if it is held")

    proposal = rita.call("POST", f"{COMPLIANCE}/changes", {"release_hold": {"hold_id": hold}})["proposal_id"]
    remo.call("POST", f"{COMPLIANCE}/proposals/{proposal}/confirm", {})
    until("the release", lambda: count_objects(seaweed) == 0)
    passed("the release of the hold deletes it")
