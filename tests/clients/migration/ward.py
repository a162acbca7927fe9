"""The requests that web clients send in an encrypted room, with random bytes in place of ciphertexts and keys."""

import base64
import http.client
import json
import os
import time
import urllib.parse

MEGOLM, OLM = "m.megolm.v1.aes-sha2", "m.olm.v1.curve25519-aes-sha2"
PEOPLE, READERS, MESSAGES_PER_KEY = 20, 10, 10
# Everybody writes 60 messages in a shift.
MESSAGES_PER_DEVICE = 60
WITHOUT_ROOMS = "&filter=" + urllib.parse.quote('{"room":{"rooms":[]}}')


def noise(length):
    return base64.b64encode(os.urandom(length)).decode()[:length]


class Person:
    def __init__(self, port, name, is_plain):
        self.is_plain = is_plain
        self.connection, self.name, self.token = http.client.HTTPConnection("127.0.0.1", port), name, None
        self.password = noise(20)
        self.begin("register", {"username": name, "auth": {"type": "m.login.dummy"}})
        backup = {"algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {"public_key": noise(43)}}
        self.version = self.ask("POST", "room_keys/version", backup)["version"]

    def ask(self, method, path, body=None, api="v3"):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        data = None if body is None else json.dumps(body, separators=(",", ":")).encode()
        self.connection.request(method, f"/_matrix/client/{api}/{path}", data, headers)
        response = self.connection.getresponse()
        answer = json.loads(response.read())
        assert response.status == 200, (path, answer)
        return answer

    def signed(self, **fields):
        return {**fields, "signatures": {self.id: {f"ed25519:{self.device}": noise(86)}}}

    def begin(self, path, body):
        login = self.ask("POST", path, {**body, "password": self.password})
        self.id, self.token, self.device = login["user_id"], login["access_token"], login["device_id"]
        self.since, self.known = "", set()
        self.ask("POST", "keys/upload", self.keys_of(self.device))
        self.inboxes = [self.device]
        if not self.is_plain:
            device, data = os.urandom(21).hex(), {"algorithm": "org.matrix.msc3814.v2", "device_pickle": noise(2_300)}
            upload = {"device_id": device, "device_data": data, **self.keys_of(device, dehydrated=True)}
            upload["initial_device_display_name"] = "Dehydrated device"
            self.ask("PUT", "dehydrated_device", upload, "unstable/org.matrix.msc3814.v1")
            self.inboxes.append(device)

    def keys_of(self, device, **fields):
        fields["keys"] = {f"{kind}:{device}": noise(43) for kind in ("curve25519", "ed25519")}
        return {
            "device_keys": self.signed(user_id=self.id, device_id=device, algorithms=[OLM, MEGOLM], **fields),
            "one_time_keys": {f"signed_curve25519:{number:011}": self.signed(key=noise(43)) for number in range(50)},
            "fallback_keys": {"signed_curve25519:AAAAAAAAAAA": self.signed(key=noise(43), fallback=True)},
        }

    def change_shift(self):
        self.ask("POST", "logout", {})
        self.token = None
        self.begin("login", {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": self.name}})
        self.ask("PUT", f"user/{self.id}/account_data/org.example.settings", {"value": noise(300)})

    def sync(self, query=""):
        self.since = "&since=" + self.ask("GET", f"sync?timeout=0{self.since}{query}")["next_batch"]

    def say(self, room):
        content = {"algorithm": MEGOLM, "ciphertext": noise(300), "device_id": self.device}
        content |= {"sender_key": noise(43), "session_id": noise(43)}
        return self.ask("PUT", f"rooms/{room}/send/m.room.encrypted/m{time.time_ns()}", content)["event_id"]

    def share_key(self, others):
        new = {one.id: dict.fromkeys(one.inboxes, "signed_curve25519") for one in others if one.device not in self.known}
        if new:
            self.ask("POST", "keys/claim", {"one_time_keys": new})
        self.known = {one.device for one in others}
        messages = {}
        for one in others:
            ciphertext = {noise(43): {"type": 0, "body": noise(1_270)}}
            content = {"algorithm": OLM, "sender_key": noise(43), "ciphertext": ciphertext}
            messages[one.id] = dict.fromkeys(one.inboxes, content)
        self.ask("PUT", f"sendToDevice/m.room.encrypted/m{time.time_ns()}", {"messages": messages})

    def back_up(self, room, session):
        key = {"first_message_index": 0, "forwarded_count": 0, "is_verified": False}
        key["session_data"] = {"ephemeral": noise(43), "ciphertext": noise(640), "mac": noise(11)}
        self.ask("PUT", f"room_keys/keys?version={self.version}", {"rooms": {room: {"sessions": {session: key}}}})


class Ward:
    def __init__(self, port, is_plain):
        """A plain load has neither key backups nor dehydrated devices nor `m.fully_read`."""
        self.people = [Person(port, f"person{number}", is_plain) for number in range(PEOPLE)]
        state = [{"type": "m.room.encryption", "content": {"algorithm": MEGOLM}}]
        options = {"preset": "public_chat", "initial_state": state}
        self.room = self.people[0].ask("POST", "createRoom", options)["room_id"]
        self.count, self.is_plain = 0, is_plain
        for person in self.people[1:]:
            person.ask("POST", f"join/{self.room}", {})

    def reconnect(self):
        for person in self.people:
            person.connection.close()

    def work(self, messages):
        self.reconnect()
        for number in range(self.count, self.count + messages):
            turn = number // MESSAGES_PER_KEY % PEOPLE
            author, *others = self.people[turn:] + self.people[:turn]
            if number % MESSAGES_PER_DEVICE == MESSAGES_PER_DEVICE - 1:
                self.people[number // MESSAGES_PER_DEVICE % PEOPLE].change_shift()
            if number % MESSAGES_PER_KEY == 0:
                author.share_key(others)
                session = noise(43)
                for person in self.people:
                    person.sync()
                    if not self.is_plain:
                        person.back_up(self.room, session)
            event = author.say(self.room)
            for reader in others[:READERS]:
                reader.ask("POST", f"rooms/{self.room}/receipt/m.read/{event}", {"thread_id": "main"})
                if not self.is_plain:
                    reader.ask("POST", f"rooms/{self.room}/read_markers", {"m.fully_read": event})
        self.count += messages

    def settle(self):
        """Gives everybody a new device, so that the same keys are in use before and after a measurement."""
        self.reconnect()
        for person in self.people:
            person.change_shift()

    def churn(self, events):
        """Lets everybody read each of these messages, and sends a key with each. Returns the number of marks and keys."""
        self.reconnect()
        count = 0
        for number, event in enumerate(events):
            author, *others = self.people[number % PEOPLE :] + self.people[: number % PEOPLE]
            author.share_key(others)
            author.sync(WITHOUT_ROOMS)
            for reader in others:
                reader.ask("POST", f"rooms/{self.room}/receipt/m.read/{event}", {"thread_id": "main"})
                count += 1 + len(reader.inboxes)
        for person in self.people * 3:
            person.sync()
        return count
