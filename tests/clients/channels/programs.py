"""Two networks, and the programs in them. From the inner one, only the proxy and the mail server can be reached."""

import json
import os
import re
import socket
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote_to_bytes

OUTER, INNER = "192.0.2.1", "192.0.2.2"
BASE_URL = "http://chat.example.test:8008"
TOKEN = "a-callback-token-for-tests"
MAILS_PER_WINDOW = 5
FOLDER = Path("/mnt")


def until(description, probe, timeout_s=90):
    deadline = time.monotonic() + timeout_s
    while time.monotonic() < deadline:
        try:
            if value := probe():
                return value
        except OSError:
            pass
        time.sleep(0.1)
    raise AssertionError(f"waited {timeout_s} s for {description}")


def run(command):
    subprocess.run(command, shell=True, check=True, cwd=FOLDER, capture_output=True)


def start(name, *command, port=None):
    with open(FOLDER / f"{name}.log", "ab") as log:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, cwd=FOLDER)
    if port:
        until(name, lambda: socket.create_connection(port, 1).close() or True)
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
    new = "openssl req -x509 -newkey rsa:2048 -nodes -days 2"
    run(f"{new} -subj /CN=Hospital -keyout ca.key -out ca.pem")
    run(
        f"{new} -subj /CN=services -CA ca.pem -CAkey ca.key -keyout key.pem -out cert.pem -addext basicConstraints=CA:FALSE "
        "-addext subjectAltName=DNS:mail.example.test,DNS:push.example.test"
    )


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
        data, is_unicode = b"", False
        for kind, rest in re.findall(rf"Got message \d+: <\S+ {re.escape(number)} (\S+) (.*?)>\n", log("phones"), re.DOTALL):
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

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            received.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["notification"])
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"{}")

        def log_message(self, *_):
            pass

    server, tls = ThreadingHTTPServer(("127.0.0.1", 443), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(FOLDER / "cert.pem", FOLDER / "key.pem")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return received


def alphorn(*arguments):
    return ["ip", "netns", "exec", "inner", os.environ["ALPHORN_BIN"], *arguments, "--config", f"{FOLDER}/alphorn.toml"]


def start_alphorn():
    config = f"""server_name = "example.test"
    public_base_url = "{BASE_URL}"
    data_dir = "{FOLDER}/data"
    listeners = [{{ address = "{INNER}:8008", tls = false }}]
    registration.mode = "open"
    limits.rate_limits = false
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
    write("alphorn.toml", config)
    start("alphorn", *alphorn("serve"), port=(INNER, 8008))
