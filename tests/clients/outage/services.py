"""What surrounds the machines: dnsmasq, OpenLDAP, gateways in the building and in the cloud, and the line between them."""

import json
import time

from testbed.building import HOUSE, NAME
from testbed.client import PASSWORD
from testbed.processes import run, shell, spawn
from testbed.receivers import Receiver

# It has to pass for a public address. No packet can leave the namespaces.
CLOUD, BASE = "11.77.0.10", "dc=clinic,dc=test"


def connect_line():
    shell(f"ip address add {CLOUD}/32 dev lo")


def cut_line():
    """Nothing refuses packets to the cloud: they go to a router that does not exist."""
    shell(f"""ip neighbour replace 10.77.0.2 lladdr 02:00:00:77:00:02 dev lan; ip route replace {CLOUD} via 10.77.0.2
        ip address del {CLOUD}/32 dev lo""")


def start_name_servers(folder, machines):
    """The building's server holds its own names, and asks one in the cloud for the rest."""
    connect_line()
    inside = [f"--server={CLOUD}", "--local=/clinic.test/", f"--host-record=modem.clinic.test,ldap.clinic.test,{HOUSE}"]
    inside += [f"--host-record={NAME},{machine.address}" for machine in machines]
    outside = ["--local=/cloud.test/", f"--host-record=push.cloud.test,sms.cloud.test,{CLOUD}"]
    common = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--bind-interfaces"]
    for address, options in ((HOUSE, inside), (CLOUD, outside)):
        spawn([*common, f"--listen-address={address}", *options], folder / "dnsmasq.log")


def start_directory(folder, numbers):
    """`numbers` has the phone number of each username, or None. Returns the process and Alphorn's settings."""
    (folder / "ldap").mkdir()
    lines = [f"include /etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "inetorgperson")]
    lines += ["modulepath /usr/lib/ldap", "moduleload back_mdb", f"TLSCertificateFile {folder}/cert.pem"]
    lines += [f"TLSCertificateKeyFile {folder}/key.pem", "database mdb", f"directory {folder}/ldap", "maxsize 100000000"]
    lines += [f"suffix {BASE}", f"rootdn cn=reader,{BASE}", "rootpw reader", "index objectClass,entryUUID eq"]
    (folder / "slapd.conf").write_text("\n".join(lines) + "\n")
    entries = f"dn: {BASE}\nobjectClass: domain\ndc: clinic\n"
    for user, number in numbers.items():
        entries += f"\ndn: uid={user},{BASE}\nobjectClass: inetOrgPerson\nuid: {user}\ncn: {user}\nsn: {user}\nuserPassword: {PASSWORD}\n"
        entries += f"mobile: {number}\ntelephoneNumber: {number}\n" if number else ""
    run("slapadd", "-q", "-f", folder / "slapd.conf", input=entries)
    process = spawn(["slapd", "-d", "0", "-f", folder / "slapd.conf", "-h", f"ldaps://{HOUSE}"], folder / "slapd.log")
    return process, f"""[directory.ldap]
        kind = "openldap"
        urls = ["ldaps://ldap.clinic.test"]
        ca_file = "{folder}/ca.pem"
        base_dn = "{BASE}"
        bind_dn = "cn=reader,{BASE}"
        bind_password = "reader"
    """


class Gateway(Receiver):
    """Accepts text messages or push notifications, and keeps each with its time."""

    def __init__(self, folder, address, port):
        self.received = []
        super().__init__(self.accept, (address, port), certificates=folder)

    def accept(self, _, body):
        self.received.append((time.monotonic(), json.loads(body)))
        return 200, '{"rejected":[]}'
