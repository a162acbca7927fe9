"""Starts slapd with more people than its size limit."""

from testbed.processes import free_port, run, serve
from testbed.receivers import make_certificates

PEOPLE = 1200
BASE = "dc=example,dc=org"
MANAGER = f"cn=manager,{BASE}"


def person(number):
    return f"uid=p{number},{BASE}"


def entries():
    yield f"dn: {BASE}\nobjectClass: domain\ndc: example"
    yield f"dn: cn=reader,{BASE}\nobjectClass: person\ncn: reader\nsn: reader\nuserPassword: reader"
    for number in range(PEOPLE):
        yield (
            f"dn: {person(number)}\nobjectClass: inetOrgPerson\nuid: p{number}\ncn: Person {number}\nsn: {number}\n"
            f"departmentNumber: Surgery\nuserPassword: secret{number}"
        )
    night = "".join(f"\nmember: {person(number)}" for number in range(10, 310))
    yield f"dn: cn=Night,{BASE}\nobjectClass: groupOfNames\ncn: Night{night}"
    yield f"dn: cn=Ward,{BASE}\nobjectClass: groupOfNames\ncn: Ward\nmember: {person(0)}\nmember: CN=night, {BASE}"


def start_slapd(folder):
    """Returns the process, its ports without and with TLS, and a function that applies LDIF."""
    plain, secure = free_port(), free_port()
    make_certificates(folder, "DNS:localhost")
    (folder / "db").mkdir()
    (folder / "slapd.conf").write_text(f"""
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCertificateFile {folder}/cert.pem
TLSCertificateKeyFile {folder}/key.pem
allow bind_anon_dn
sizelimit size.soft=500 size.hard=500 size.prtotal=unlimited
database mdb
directory {folder}/db
suffix {BASE}
rootdn {MANAGER}
rootpw manager
overlay ppolicy
access to * by tls_ssf=128 users read by tls_ssf=128 anonymous auth
""")
    run("slapadd", "-q", "-f", folder / "slapd.conf", input="\n\n".join(entries()) + "\n")
    urls = f"ldap://127.0.0.1:{plain} ldaps://127.0.0.1:{secure}"
    slapd = serve(["slapd", "-d", "0", "-f", folder / "slapd.conf", "-h", urls], folder / "slapd.log", secure)

    def modify(ldif):
        run("ldapmodify", "-x", "-H", f"ldap://127.0.0.1:{plain}", "-D", MANAGER, "-w", "manager", input=ldif)

    return slapd, plain, secure, modify
