"""Starts Samba as Active Directory. Alphorn gets an account without privileges, and only the test acts as Administrator."""

import base64
import os

from testbed.processes import is_listening, run, serve
from testbed.receivers import make_certificates

BASE = "DC=example,DC=test"
SERVICES = f"OU=Services,{BASE}"
READER = f"CN=Alphorn,{SERVICES}"
PASSWORD = "Correct-h0rse"

# By default, this group lets everybody who is signed in read all attributes of users.
LEGACY_GROUP = "Pre-Windows 2000 Compatible Access"
AUTHENTICATED_USERS = f"CN=S-1-5-11,CN=ForeignSecurityPrincipals,{BASE}"

# Ids in the schema, which are the same in every domain.
USER_CLASS = "bf967aba-0de6-11d0-a285-00aa003049e2"
ACCOUNT_RESTRICTIONS = "4c164200-20c0-11d0-a768-00aa006e0529"
USER_ACCOUNT_CONTROL = "bf967a68-0de6-11d0-a285-00aa003049e2"
IS_CRITICAL_SYSTEM_OBJECT = "00fbf30d-91fe-11d1-aebc-0000f80367c1"


def dn(name):
    return f"CN={name},CN=Users,{BASE}"


class Domain:
    def __init__(self, folder):
        assert not is_listening(636), "another LDAP server is running"
        self.folder = folder
        self.config = folder / "dc/etc/smb.conf"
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
        command = ["samba", "--foreground", "--no-process-group", "--model=single", "-s", self.config]
        self.process = serve(command, folder / "output.log", 636)

        self.modify(f"dn: {SERVICES}\nchangetype: add\nobjectClass: organizationalUnit\n")
        self.add_user(READER, "alphorn")

    def settings(self):
        return f"""
[directory.ldap]
urls = ["ldap://localhost"]
ca_file = "{self.folder}/ca.pem"
bind_dn = "alphorn@example.test"
bind_password = "{PASSWORD}"
base_dn = "{BASE}"
check_seconds = 1
"""

    def ldap(self, program, *words, **options):
        account = ("-x", "-H", "ldaps://127.0.0.1", "-D", dn("Administrator"), "-w", PASSWORD)
        return run(program, *account, *words, env=os.environ | {"LDAPTLS_REQCERT": "never"}, **options)

    def tool(self, *words):
        return run("samba-tool", *words, "--configfile", self.config)

    def modify(self, ldif):
        self.ldap("ldapmodify", input=ldif)

    def replace(self, name, attribute, value):
        self.modify(f"dn: {dn(name)}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n")

    def set_enabled(self, name, is_enabled):
        self.replace(name, "userAccountControl", 512 if is_enabled else 514)

    def delete(self, name):
        self.modify(f"dn: {dn(name)}\nchangetype: delete\n")

    def add_user(self, entry, username):
        secret = base64.b64encode(f'"{PASSWORD}"'.encode("utf-16-le")).decode()
        self.modify(
            f"dn: {entry}\nchangetype: add\nobjectClass: user\nsAMAccountName: {username}\n"
            f"department: Surgery\nunicodePwd:: {secret}\nuserAccountControl: 512\n"
        )

    def add_person(self, name):
        self.add_user(dn(name), name.title())

    def add_group(self, name, members):
        lines = "".join(f"member: {dn(member)}\n" for member in members)
        self.modify(f"dn: {dn(name)}\nchangetype: add\nobjectClass: group\n{lines}")

    def sid(self, username):
        return self.tool("user", "show", username, "--attributes=objectSid").split("objectSid: ")[1].strip()

    def guid_in_base64(self, name):
        return self.ldap("ldapsearch", "-LLL", "-b", dn(name), "objectGUID").split("objectGUID:: ")[1].strip()

    def set_legacy_reader(self, is_member):
        self.tool("group", "addmembers" if is_member else "removemembers", LEGACY_GROUP, "alphorn")

    def harden(self):
        self.modify(f"dn: CN={LEGACY_GROUP},CN=Builtin,{BASE}\nchangetype: modify\ndelete: member\nmember: {AUTHENTICATED_USERS}\n")

    def let_read(self, attribute):
        """Lets Alphorn read an attribute, or a set of them, of all users. The runbook has the same command."""
        self.tool("dsacl", "set", f"--objectdn={BASE}", f"--sddl=(OA;CIIO;RP;{attribute};{USER_CLASS};{self.sid('alphorn')})")
