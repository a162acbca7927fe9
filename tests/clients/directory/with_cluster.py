"""Kills each of three nodes while somebody leaves the directory, so also the one with the lease."""

from testbed.client import CLIENT, request
from testbed.processes import kill, workplace
from testbed.servers import Nats, nodes_of, start_nodes
from harness import Server, expect, until
from openldap import BASE, PEOPLE, person, start_slapd

with workplace("directory") as folder:
    slapd, _, secure, modify = start_slapd(folder)
    config = f"""
[directory.ldap]
kind = "openldap"
urls = ["ldaps://localhost:{secure}"]
ca_file = "{folder}/ca.pem"
bind_dn = "cn=reader,{BASE}"
bind_password = "reader"
base_dn = "{BASE}"
"""
    nodes = start_nodes(nodes_of(folder, Nats(folder), settings=config, kind=Server))
    nodes[0].sign_in("root")
    until(f"{PEOPLE} accounts are created", lambda: nodes[0].report().get("people") == PEOPLE, 300)
    stayer = nodes[0].token_of("p9", "secret9")
    for index, victim in enumerate(nodes):
        token = victim.token_of(f"p{index}", f"secret{index}")
        victim.kill()
        modify(f"dn: {person(index)}\nchangetype: delete\n")
        others = [node for node in nodes if node is not victim]
        until(f"a leaver is out without node {index + 1}", lambda: all(node.is_locked(token) for node in others))
        victim.start()
        expect("that node refuses the token after its restart", victim.is_locked(token), True)

    guess = {"type": "m.login.password", "user": "p8", "password": "a guess"}
    codes = [request("POST", f"{node.url}{CLIENT}/login", guess).json()["errcode"] for node in nodes * 2]
    expect("the nodes share the limit of wrong passwords", codes, ["M_FORBIDDEN"] * 3 + ["M_LIMIT_EXCEEDED"] * 3)
    kill(slapd)
    expect("every node knows the last password", all(node.token_of("p9", "secret9") for node in nodes), True)
    expect("others are not locked", any(node.is_locked(stayer) for node in nodes), False)
