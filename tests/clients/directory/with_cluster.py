"""Kills each of three nodes while somebody leaves the directory, so also the one with the lease."""

import json
import os

from harness import Scenario, Server, expect, free_port, is_listening, run, until
from openldap import BASE, PEOPLE, person, start_slapd

with Scenario() as scenario:
    folder, port = scenario.folder, free_port()
    slapd, _, secure, modify = start_slapd(scenario)
    jetstream = {"store_dir": str(folder), "sync_interval": "always", "max_file_store": 1 << 40}
    nats = {"listen": f"127.0.0.1:{port}", "max_payload": 8 << 20, "jetstream": jetstream}
    (folder / "nats.conf").write_text(json.dumps(nats, indent=1))
    scenario.start(os.environ["ALPHORN_NATS_SERVER"], "-c", folder / "nats.conf")
    until("NATS starts", lambda: is_listening(port))
    config = f"""
[directory.ldap]
kind = "openldap"
urls = ["ldaps://localhost:{secure}"]
ca_file = "{folder}/ca.pem"
bind_dn = "cn=reader,{BASE}"
bind_password = "reader"
base_dn = "{BASE}"
[cluster]
nats = ["nats://127.0.0.1:{port}"]
name = "alphorn"
secret = "the secret of a cluster for tests only"
node_url = "OWN_URL"
"""
    nodes = [Server(scenario, f"{config}node = {number}", is_node=True) for number in (1, 2, 3)]
    run(*nodes[0].program, "cluster", "init", "--replicas", "1")
    for node in nodes:
        node.start()
    nodes[0].add_root()
    until(f"{PEOPLE} accounts are created", lambda: nodes[0].report().get("people") == PEOPLE, 300)
    stayer = nodes[0].sign_in("p9", "secret9")
    for index, victim in enumerate(nodes):
        token = victim.sign_in(f"p{index}", f"secret{index}")
        scenario.stop(victim.process)
        modify(f"dn: {person(index)}\nchangetype: delete\n")
        others = [node for node in nodes if node is not victim]
        until(f"a leaver is out without node {index + 1}", lambda: all(node.is_locked(token) for node in others))
        victim.start()
        expect("that node refuses the token after its restart", victim.is_locked(token), True)

    guess = {"type": "m.login.password", "user": "p8", "password": "a guess"}
    codes = [node.call("POST", "/_matrix/client/v3/login", guess)["errcode"] for node in nodes * 2]
    expect("the nodes share the limit of wrong passwords", codes, ["M_FORBIDDEN"] * 3 + ["M_LIMIT_EXCEEDED"] * 3)
    scenario.stop(slapd)
    expect("every node knows the last password", all(node.sign_in("p9", "secret9") for node in nodes), True)
    expect("others are not locked", any(node.is_locked(stayer) for node in nodes), False)
