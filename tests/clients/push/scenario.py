"""ntfy's own client subscribes to the server, and a Web Push service checks what the server sends."""

import base64
import json
import queue
import secrets
import subprocess
import threading
import time
from pathlib import Path

import http_ece
import jwt
from testbed.client import CLIENT, Client
from testbed.processes import run, spawn, workplace
from testbed.receivers import Receiver, make_certificates
from testbed.servers import Server
from testbed.waiting import background, until
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

TIMEOUT_S = 20
pushes = queue.Queue()
statuses = []
is_refusing = threading.Event()


def accept(headers, body):
    status = statuses.pop(0) if statuses else 503 if is_refusing.is_set() else 201
    pushes.put((headers, body))
    return status, ""


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def start_server(service):
    settings = f"""
        server_name = "localhost"
        registration.mode = "open"
        egress.allow_private_addresses = true
        federation.trusted_ca_file = "{folder}/ca.pem"
        push.services = ["{service}"]
        """
    return Server(folder, settings=settings).start(seconds=TIMEOUT_S)


def test_ntfy():
    topic = f"{server.url}/up{secrets.token_hex(6)}"
    subscriber = spawn(["ntfy", "subscribe", topic], folder / "ntfy.log", stdout=subprocess.PIPE)
    lines = queue.Queue()
    background(lambda: [lines.put(json.loads(line)) for line in subscriber.stdout])
    run("ntfy", "publish", "--quiet", topic, "from another app")
    assert lines.get(timeout=TIMEOUT_S)["message"] == "from another app"
    print("ok 1 - ntfy publish reaches ntfy subscribe")

    def event_of(message):
        return json.loads(message["message"])["notification"]["event_id"]

    bob.set_pusher(f"{topic}?up=1", {"url": f"{server.url}/_matrix/push/v1/notify"})
    start, event = time.monotonic(), alice.say(room, "hello")
    message = lines.get(timeout=TIMEOUT_S)
    assert event_of(message) == event
    print(f"ok 2 - ntfy subscribe receives a message, after {(time.monotonic() - start) * 1000:.0f} ms")

    subscriber.kill()
    event = alice.say(room, "missed")
    polled = run("ntfy", "subscribe", "--poll", "--since", message["id"], topic)
    assert event_of(json.loads(polled.splitlines()[-1])) == event
    print("ok 3 - ntfy subscribe --poll --since receives what it has missed")


def test_web_push(service):
    key, auth = ec.generate_private_key(ec.SECP256R1()), secrets.token_bytes(16)
    vapid = bob.call("GET", f"{CLIENT}/capabilities")["capabilities"]["io.alphorn.webpush"]["vapid"]
    server_key = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), base64.urlsafe_b64decode(vapid + "="))

    def receive():
        headers, body = pushes.get(timeout=TIMEOUT_S)
        token, public = headers["authorization"].removeprefix("vapid t=").split(", k=")
        claims = jwt.decode(token, server_key, algorithms=["ES256"], audience=f"https://{service}")
        assert public == vapid and claims["exp"] < time.time() + 86_400 and len(body) <= 4_096
        assert (headers["ttl"], headers["content-encoding"], headers["urgency"]) == ("172800", "aes128gcm", "high")
        return json.loads(http_ece.decrypt(body, private_key=key, auth_secret=auth, version="aes128gcm"))

    pushkey = encode(key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint))
    bob.set_pusher(pushkey, {"url": f"https://{service}/subscription", "auth": encode(auth)}, "io.alphorn.webpush")
    bob.call("POST", "/_matrix/client/unstable/io.alphorn.webpush/pushers/ack", receive())
    word = secrets.token_hex(8)
    alice.say(room, word)
    assert receive()["content"]["body"] == word
    print("ok 4 - PyJWT verifies, and http-ece decrypts, the activation and a message")

    statuses.extend([429, 410])
    event = alice.say(room, "again")
    assert receive()["event_id"] == event
    start = time.monotonic()
    assert receive()["event_id"] == event and time.monotonic() - start > 2
    until("the end of the pusher", lambda: all(pusher["pushkey"] != pushkey for pusher in bob.call("GET", f"{CLIENT}/pushers")["pushers"]), TIMEOUT_S)
    print("ok 5 - the server follows Retry-After, and 410 ends the pusher")

    for file in filter(Path.is_file, server.data.iterdir()):
        assert encode(auth).encode() not in file.read_bytes(), file
    print("ok 6 - no file contains the secret of the subscription")


def test_present_form(service):
    key, auth = ec.generate_private_key(ec.SECP256R1()), secrets.token_bytes(16)

    def receive():
        headers, body = pushes.get(timeout=TIMEOUT_S)
        return headers, json.loads(http_ece.decrypt(body, private_key=key, auth_secret=auth, version="aes128gcm"))

    pushkey = encode(key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint))
    data = {"url": f"https://{service}/subscription", "auth": encode(auth)}
    bob.set_pusher(pushkey, data, "io.alphorn.webpush", app_id="io.alphorn.web")
    bob.call("POST", "/_matrix/client/unstable/io.alphorn.webpush/pushers/ack", receive()[1])
    alice.call("PUT", f"{CLIENT}/rooms/{room}/state/m.room.retention", {"max_lifetime": 3_600_000})

    is_refusing.set()
    dose = alice.say(room, "25000 IU")
    first, _ = receive()
    assert len(first["topic"]) == 32 and 0 < int(first["ttl"]) <= 3_600

    relation = {"rel_type": "m.replace", "event_id": dose}
    edit = {"msgtype": "m.text", "body": "* 2500 IU", "m.new_content": {"body": "2500 IU"}, "m.relates_to": relation}
    alice.call("PUT", f"{CLIENT}/rooms/{room}/send/m.room.message/edit", edit)
    while "io.alphorn.edited_at" not in receive()[1]:
        pass
    is_refusing.clear()

    # Only the push of the message itself has `devices`.
    headers, push = receive()
    while "devices" not in push:
        headers, push = receive()
    assert (headers["topic"], push["event_id"], push["content"]) == (first["topic"], dose, edit)
    print("ok 7 - a repeated push of the web client has the edited text, a topic and the room's lifetime")


with workplace("push") as folder:
    make_certificates(folder, "IP:127.0.0.1")
    authority = Receiver(accept, certificates=folder, headers={"Retry-After": "3"}).url.removeprefix("https://")
    server = start_server(authority)

    alice = Client(server.url).register("alice")
    bob = Client(server.url).register("bob")
    room = alice.room(preset="public_chat")
    bob.join(room)

    test_ntfy()
    test_web_push(authority)
    test_present_form(authority)
