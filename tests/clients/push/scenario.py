"""ntfy's own client subscribes to the server, and a Web Push service checks what the server sends."""

import base64
import http.server
import json
import os
import queue
import secrets
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

import http_ece
import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

TIMEOUT_S = 20
pushes = queue.Queue()
statuses = []
children = []


class PushService(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.send_response(statuses.pop(0) if statuses else 201)
        self.send_header("retry-after", "3")
        self.send_header("content-length", "0")
        self.end_headers()
        pushes.put((self.headers, body))

    def log_message(self, *_):
        pass


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def call(method, path, body=None, token=""):
    data = None if body is None else json.dumps(body).encode()
    headers = {"authorization": f"Bearer {token}"} if token else {}
    with urllib.request.urlopen(urllib.request.Request(f"{url}/_matrix/client/{path}", data, headers, method=method)) as response:
        return json.load(response)


def until(condition):
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(0.1)
    raise TimeoutError


def start_push_service():
    def certificate(name, *options):
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split()
        files = ["-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem"]
        subprocess.run([*command, *files, *options], check=True, capture_output=True)

    certificate("ca")
    extensions = ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    certificate("service", "-CA", "ca.pem", "-CAkey", "ca.key", *extensions)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("service.pem", "service.key")
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), PushService)
    service.socket = context.wrap_socket(service.socket, server_side=True)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    return f"127.0.0.1:{service.server_port}"


def start_server(service):
    settings = [
        "registration.mode=open",
        "limits.rate_limits=false",
        "calls.enabled=false",
        "egress.allow_private_addresses=true",
        "federation.trusted_ca_file=ca.pem",
        f'push.services=["{service}"]',
    ]
    options = [part for setting in settings for part in ("--set", setting)]
    command = [program, "--data-dir", "data", *options, "serve", "--server-name", "localhost", "--listen", url]
    children.append(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    until(lambda: call("GET", "versions"))


def register(name):
    body = {"username": name, "password": secrets.token_hex(), "auth": {"type": "m.login.dummy"}}
    return call("POST", "v3/register", body)["access_token"]


def say(text):
    path = f"v3/rooms/{room}/send/m.room.message/{secrets.token_hex()}"
    return call("PUT", path, {"msgtype": "m.text", "body": text}, alice)["event_id"]


def set_pusher(kind, pushkey, data):
    names = {"app_id": kind, "app_display_name": "App", "device_display_name": "Device", "lang": "en"}
    call("POST", "v3/pushers/set", {"kind": kind, "pushkey": pushkey, "data": data, **names}, bob)


def test_ntfy():
    topic = f"{url}/up{secrets.token_hex(6)}"
    children.append(subprocess.Popen(["ntfy", "subscribe", topic], stdout=subprocess.PIPE))
    lines, subscriber = queue.Queue(), children[-1]
    threading.Thread(target=lambda: [lines.put(json.loads(line)) for line in subscriber.stdout], daemon=True).start()
    subprocess.run(["ntfy", "publish", "--quiet", topic, "from another app"], check=True)
    assert lines.get(timeout=TIMEOUT_S)["message"] == "from another app"
    print("ok 1 - ntfy publish reaches ntfy subscribe")

    def event_of(message):
        return json.loads(message["message"])["notification"]["event_id"]

    set_pusher("http", f"{topic}?up=1", {"url": f"{url}/_matrix/push/v1/notify"})
    start, event = time.monotonic(), say("hello")
    message = lines.get(timeout=TIMEOUT_S)
    assert event_of(message) == event
    print(f"ok 2 - ntfy subscribe receives a message, after {(time.monotonic() - start) * 1000:.0f} ms")

    subscriber.kill()
    event = say("missed")
    polled = subprocess.check_output(["ntfy", "subscribe", "--poll", "--since", message["id"], topic])
    assert event_of(json.loads(polled.splitlines()[-1])) == event
    print("ok 3 - ntfy subscribe --poll --since receives what it has missed")


def test_web_push(service):
    key, auth = ec.generate_private_key(ec.SECP256R1()), secrets.token_bytes(16)
    vapid = call("GET", "v3/capabilities", token=bob)["capabilities"]["io.alphorn.webpush"]["vapid"]
    server_key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), base64.urlsafe_b64decode(vapid + "="))

    def receive():
        headers, body = pushes.get(timeout=TIMEOUT_S)
        token, public = headers["authorization"].removeprefix("vapid t=").split(", k=")
        claims = jwt.decode(token, server_key, algorithms=["ES256"], audience=f"https://{service}")
        assert public == vapid and claims["exp"] < time.time() + 86_400 and len(body) <= 4_096
        assert (headers["ttl"], headers["content-encoding"], headers["urgency"]) == ("172800", "aes128gcm", "high")
        return json.loads(http_ece.decrypt(body, private_key=key, auth_secret=auth, version="aes128gcm"))

    pushkey = encode(key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint))
    set_pusher("io.alphorn.webpush", pushkey, {"url": f"https://{service}/subscription", "auth": encode(auth)})
    call("POST", "unstable/io.alphorn.webpush/pushers/ack", receive(), bob)
    word = secrets.token_hex(8)
    say(word)
    assert receive()["content"]["body"] == word
    print("ok 4 - PyJWT verifies, and http-ece decrypts, the activation and a message")

    statuses.extend([429, 410])
    event = say("again")
    assert receive()["event_id"] == event
    start = time.monotonic()
    assert receive()["event_id"] == event and time.monotonic() - start > 2
    until(lambda: all(pusher["pushkey"] != pushkey for pusher in call("GET", "v3/pushers", token=bob)["pushers"]))
    print("ok 5 - the server follows Retry-After, and 410 ends the pusher")

    for name in os.listdir("data"):
        if os.path.isfile(f"data/{name}"):
            with open(f"data/{name}", "rb") as file:
                assert encode(auth).encode() not in file.read(), name
    print("ok 6 - no file contains the secret of the subscription")


program = os.path.abspath(sys.argv[1])
with socket.create_server(("127.0.0.1", 0)) as unused:
    url = f"http://127.0.0.1:{unused.getsockname()[1]}"
with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    try:
        authority = start_push_service()
        start_server(authority)
        alice, bob = register("alice"), register("bob")
        room = call("POST", "v3/createRoom", {"preset": "public_chat"}, alice)["room_id"]
        call("POST", f"v3/join/{room}", {}, bob)
        test_ntfy()
        test_web_push(authority)
    finally:
        for child in children:
            child.kill()
            child.wait()
