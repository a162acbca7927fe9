"""Two networks, and the programs in them. From the inner one, only the proxy and the mail server can be reached."""

import json
import re
import subprocess
from functools import partial
from pathlib import Path
from urllib.parse import unquote_to_bytes

from testbed import waiting
from testbed.client import NOT_YET
from testbed.processes import is_listening, shell, spawn
from testbed.receivers import Receiver, make_certificates
from testbed.servers import Server

OUTER, INNER = "192.0.2.1", "192.0.2.2"
BASE_URL = "http://chat.example.test:8008"
TOKEN = "a-callback-token-for-tests"
MAILS_PER_WINDOW = 5
FOLDER = Path("/mnt")

until = partial(waiting.until, seconds=90, despite=NOT_YET)
run = partial(shell, cwd=FOLDER)


def start(name, *command, port=None):
    process = spawn(command, FOLDER / f"{name}.log", stdin=subprocess.PIPE, cwd=FOLDER)
    if port:
        until(name, lambda: is_listening(*reversed(port)))
    return process


def log(name):
    return (FOLDER / f"{name}.log").read_text(errors="replace")


def write(name, text):
    (FOLDER / name).write_text("\n".join(line.strip() for line in text.splitlines()) + "\n")
    return str(FOLDER / name)


def create_networks():
    run("mount -t tmpfs -o mode=755 none /mnt && mount -t tmpfs none /run && ip link set lo up && ip netns add inner")
    run(f"ip link add outer type veth peer name inner netns inner && ip address add {OUTER}/24 dev outer")
    run(f"ip link set outer up && ip -n inner address add {INNER}/24 dev inner")
    run("ip -n inner link set inner up && ip -n inner link set lo up")
    names = f"127.0.0.1 localhost sms.example.test push.example.test\n{OUTER} mail.example.test\n{INNER} chat.example.test"
    run(f"mount --bind {write('hosts', names)} /etc/hosts")
    make_certificates(FOLDER, "DNS:mail.example.test,DNS:push.example.test")


def start_tinyproxy():
    config = f"Port 3128\nListen {OUTER}\nBasicAuth alphorn secret\nConnectPort 443\nMaxClients 100\nLogLevel Connect"
    return start("tinyproxy", "tinyproxy", "-d", "-c", write("tinyproxy.conf", config), port=(OUTER, 3128))


def start_postfix():
    run("mkdir -p postfix/queue postfix/data && chown postfix postfix/data && cp /etc/postfix/postfix-files postfix/")
    write(
        "postfix/main.cf",
        f"""compatibility_level = 3.6
        myhostname = mail.example.test
        queue_directory = {FOLDER}/postfix/queue
        data_directory = {FOLDER}/postfix/data
        maillog_file = /dev/stdout
        inet_protocols = ipv4
        alias_maps =
        mydestination =
        relay_domains = example.test
        default_transport = discard
        relay_transport = discard
        smtpd_tls_security_level = encrypt
        smtpd_tls_chain_files = {FOLDER}/key.pem {FOLDER}/cert.pem
        smtpd_helo_required = yes
        smtpd_helo_restrictions = reject_invalid_helo_hostname reject_non_fqdn_helo_hostname regexp:{{ {{/^\\[/ REJECT}} }}
        smtpd_sender_restrictions = check_sender_access regexp:{FOLDER}/senders
        smtpd_client_event_limit_exceptions =
        smtpd_client_message_rate_limit = {MAILS_PER_WINDOW}
        anvil_rate_time_unit = 3s""",
    )
    write("senders", "/nobody/ REJECT")
    services = "rewrite:trivial-rewrite cleanup qmgr tlsmgr anvil discard proxymap bounce defer:bounce trace:bounce"
    lines = [f"{OUTER}:587 inet n - n - - smtpd", "postlog unix-dgram n - n - 1 postlogd"]
    for service in services.split():
        name, program = service.split(":")[0], service.split(":")[-1]
        private, limit = "n" if name in ("cleanup", "qmgr") else "-", "1" if name in ("qmgr", "tlsmgr", "anvil") else "0"
        lines.append(f"{name} unix {private} - n - {limit} {program}")
    write("postfix/master.cf", "\n".join(lines))
    start("postfix", "postfix", "-c", f"{FOLDER}/postfix", "start-fg", port=(OUTER, 587))


def block_sender():
    write("senders", "/chat@/ REJECT the daily limit is reached")
    run(f"postfix -c {FOLDER}/postfix reload")


class Kannel:
    """Kannel with its fake SMSC, which plays the phones. The groups for Alphorn are those of the documentation."""

    def __init__(self):
        page = (Path(__file__).parents[3] / "docs/alerts/kannel.md").read_text()
        documented = re.search(r"```ini\n(.*?)```", page, re.DOTALL)[1]
        documented = documented.replace("https://chat.example.org", BASE_URL).replace("CALLBACK_TOKEN", TOKEN)
        config = write(
            "kannel.conf",
            f"""group = core
            admin-port = 13000
            admin-password = admin
            admin-interface = 127.0.0.1
            smsbox-port = 13001
            dlr-storage = internal

            group = smsc
            smsc = fake
            smsc-id = phones
            port = 10000
            connect-allow-ip = 127.0.0.1

            group = smsbox
            bearerbox-host = 127.0.0.1
            sendsms-port = 13013
            sendsms-interface = 127.0.0.1

            {documented}""",
        )
        start("bearerbox", "bearerbox", "-v", "1", config, port=("127.0.0.1", 13000))
        until("the port for smsbox", lambda: "Start-up done" in log("bearerbox"))
        start("smsbox", "smsbox", "-v", "1", config, port=("127.0.0.1", 13013))
        self.phones = start("phones", "/usr/lib/kannel/test/fakesmsc", "-H", "127.0.0.1", "-r", "10000", "-i", "0")

    def text_at(self, number):
        """What a phone has received, with the parts of long messages joined."""
        # The fake SMSC reports each further line of a plain text as a message without numbers.
        received = re.sub(r">\n[^\n]*Got message \d+: <(?!\S+ \+?\d+ (?:text|udh|ucs-2|data|dlr-mask) )", "\n", log("phones"))

        data, is_unicode = b"", False
        for kind, rest in re.findall(rf"Got message \d+: <\S+ {re.escape(number)} (\S+) (.*?)>\n", received, re.DOTALL):
            if kind == "udh":
                _, kind, rest = rest.split(" ", 2)
            part = rest.encode() if kind == "text" else unquote_to_bytes(rest.replace("+", " "))
            is_unicode |= kind == "ucs-2" or b"\0" in part
            data += part
        return data.decode("utf-16-be" if is_unicode else "utf-8", errors="replace")

    def reply(self, number, kind, text):
        self.phones.stdin.write(f"{number} 5000 {kind} {text}\n".encode())
        self.phones.stdin.flush()


def start_push_gateway():
    """A gateway with a certificate of the organisation. Returns the list to which it adds notifications."""
    received = []

    def accept(_, body):
        received.append(json.loads(body)["notification"])
        return 200, "{}"

    Receiver(accept, ("127.0.0.1", 443), certificates=FOLDER)
    return received


def start_alphorn():
    settings = f"""server_name = "example.test"
    public_base_url = "{BASE_URL}"
    registration.mode = "open"
    calls.enabled = true
    [egress]
    proxy = "http://alphorn:secret@{OUTER}:3128"
    proxy_resolves = ["push.example.test"]
    ca_file = "{FOLDER}/ca.pem"
    [email]
    server = "mail.example.test"
    sender = "Hospital <chat@example.test>"
    [alerts]
    sms_prefixes = ["+417"]
    [[alerts.sms_gateways]]
    name = "Kannel"
    preset = "kannel"
    url = "http://sms.example.test:13013"
    user = "alphorn"
    password = "PASSWORD"
    sender = "5000"
    callback_token = "{TOKEN}"
    """
    server = Server(FOLDER, settings=settings, host=INNER, port=8008)
    server.prefix = ["ip", "netns", "exec", "inner"]
    return server.start(seconds=90)
