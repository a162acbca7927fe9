"""A server and Postfix, which leave nothing outside their namespaces."""

from functools import partial
from pathlib import Path

from testbed import processes, waiting
from testbed.client import NOT_YET
from testbed.servers import Server

folder = Path("/mnt")
shell = partial(processes.shell, cwd=folder)
until = partial(waiting.until, seconds=30, despite=NOT_YET)

shell("ip link set lo up; for d in /mnt /etc/postfix /var/spool/postfix /var/lib/postfix; do mount -t tmpfs -o mode=755 none $d; done; chmod 777 /mnt")
Path("/etc/postfix/main.cf").write_text("""compatibility_level = 3.6
myhostname = mail.clinic.test
inet_protocols = ipv4
alias_maps =
mynetworks = 127.0.0.0/8
smtpd_peername_lookup = no
transport_maps = inline:{ alphorn.internal=smtp:[127.0.0.1]:2525 }
virtual_mailbox_domains = guest.test
virtual_mailbox_base = /mnt
virtual_mailbox_maps = static:inbox/
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
maillog_file = /mnt/postfix.log
maillog_file_prefixes = /mnt
""")
shell("""cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf; postconf -F '*/*/chroot=n'; touch /etc/postfix/dynamicmaps.cf
    cd /var/spool/postfix; mkdir pid; install -d -o postfix active bounce corrupt defer deferred flush hold incoming private trace /var/lib/postfix
    install -d -o postfix -g postdrop -m 730 maildrop public; /usr/lib/postfix/sbin/master -w >/dev/null 2>&1""")
server = Server(folder, settings="""server_name = "localhost"
calls.enabled = true
email = { server = "127.0.0.1", port = 25, encryption = "none", sender = "chat@clinic.test" }""")
server.start().sign_in()


def alphorn(arguments):
    return server.output(*arguments.split())
