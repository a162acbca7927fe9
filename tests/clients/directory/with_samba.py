"""Follows Samba as Active Directory, with the default filters and attributes."""

import base64
import os

from testbed.client import ADMIN
from testbed.processes import is_listening, run, serve, workplace
from testbed.receivers import make_certificates
from harness import Server, expect, until

BASE = "DC=example,DC=test"
PASSWORD = "Correct-h0rse"
NAMES = ["anna", "ben", "cleo", "dan"]


def dn(name):
    return f"CN={name},CN=Users,{BASE}"


with workplace("directory") as folder:
    assert not is_listening(636), "another LDAP server is running"
    make_certificates(folder, "DNS:localhost")
    options = {
        "interfaces": "127.0.0.1",
        "bind interfaces only": "yes",
        "server services": "ldap",
        "tls keyfile": folder / "key.pem",
        "tls certfile": folder / "cert.pem",
        "tls cafile": folder / "ca.pem",
        "pid directory": folder,
        "log file": folder / "samba.log",
        # Containers have no extended attributes.
        "vfs objects": "dfs_samba4 acl_xattr xattr_tdb",
    }
    run(
        "samba-tool", "domain", "provision", f"--targetdir={folder}/dc", "--configfile=/dev/null", "--realm=EXAMPLE.TEST",
        "--domain=EXAMPLE", "--host-name=dc1", "--server-role=dc", "--dns-backend=NONE", f"--adminpass={PASSWORD}",
        *(f"--option={key}={value}" for key, value in options.items()),
    )
    serve(["samba", "--foreground", "--no-process-group", "--model=single", "-s", folder / "dc/etc/smb.conf"], folder / "output.log", 636)
    os.environ["LDAPTLS_REQCERT"] = "never"

    def modify(ldif):
        run("ldapmodify", "-x", "-H", "ldaps://127.0.0.1", "-D", dn("Administrator"), "-w", PASSWORD, input=ldif)

    def replace(name, attribute, value):
        modify(f"dn: {dn(name)}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n")

    secret = base64.b64encode(f'"{PASSWORD}"'.encode("utf-16-le")).decode()
    for name in NAMES:
        modify(
            f"dn: {dn(name)}\nchangetype: add\nobjectClass: user\nsAMAccountName: {name.title()}\n"
            f"department: Surgery\nunicodePwd:: {secret}\nuserAccountControl: 512\n"
        )
    for name, members in [("Night", ["ben", "cleo"]), ("Chat Ward", ["anna", "Night"])]:
        lines = "".join(f"member: {dn(member)}\n" for member in members)
        modify(f"dn: {dn(name)}\nchangetype: add\nobjectClass: group\n{lines}")

    server = Server(folder, settings=f"""
[directory.ldap]
urls = ["ldap://localhost"]
ca_file = "{folder}/ca.pem"
bind_dn = "Administrator@example.test"
bind_password = "{PASSWORD}"
base_dn = "{BASE}"
group_filter = "(&(objectClass=group)(cn=Chat *))"
""").start().sign_in("root")
    report = until("the first run ends", server.report)
    expect("people get accounts, and built-in accounts do not", (report["error"], report["people"]), (None, len(NAMES)))
    expect("a nested group is resolved", server.group_sizes(), {"Chat Ward": 3})
    expect("wrong and empty passwords are refused", [server.token_of("anna", wrong) for wrong in ("", "x")], [None, None])
    tokens = [server.token_of(name, PASSWORD) for name in NAMES]
    expect("people sign in, found by objectGUID", all(tokens), True)
    profile = server.call("GET", "/_matrix/client/v3/profile/@anna:test.localhost")
    expect("the profile has the department", profile["io.alphorn.department"], "Surgery")

    replace("anna", "accountExpires", 200 * 10**15)
    replace("ben", "userAccountControl", 514)
    replace("cleo", "accountExpires", 130 * 10**15)
    modify(f"dn: {dn('dan')}\nchangetype: delete\n")
    until("disabled, expired and deleted people are out", lambda: all(server.is_locked(token) for token in tokens[1:]))
    expect("an account that expires later works", server.is_locked(tokens[0]), False)
    replace("ben", "userAccountControl", 512)
    until("a person who is enabled again gets back in", lambda: not server.is_locked(tokens[1]))
    audit = server.call("GET", f"{ADMIN}/audit")["entries"]
    expect("the audit log has the locks", sum(entry["action"] == "people.lock" for entry in audit), 4)
