"""The requests that web clients send in an encrypted room, with random bytes in place of ciphertexts and keys."""

import base64
import http.client
import json
import os
import time

MEGOLM, OLM = "m.megolm.v1.aes-sha2", "m.olm.v1.curve25519-aes-sha2"
PEOPLE, READERS, MESSAGES_PER_KEY = 20, 10, 10
# Everybody writes 60 messages in a shift.
MESSAGES_PER_DEVICE = 60


def noise(length):
    return base64.b64encode(os.urandom(length)).decode()[:length]


class Person:
    def __init__(self, port, name):
        self.connection, self.name, self.token = http.client.HTTPConnection("127.0.0.1", port), name, None
        self.password = noise(20)
        self.begin("register", {"username": name, "auth": {"type": "m.login.dummy"}})
        backup = {"algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {"public_key": noise(43)}}
        self.version = self.ask("POST", "room_keys/version", backup)["version"]

    def ask(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        data = None if body is None else json.dumps(body, separators=(",", ":")).encode()
        self.connection.request(method, f"/_matrix/client/v3/{path}", data, headers)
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
        keys = {f"{kind}:{self.device}": noise(43) for kind in ("curve25519", "ed25519")}
        upload = {
            "device_keys": self.signed(user_id=self.id, device_id=self.device, algorithms=[OLM, MEGOLM], keys=keys),
            "one_time_keys": {f"signed_curve25519:{number:011}": self.signed(key=noise(43)) for number in range(50)},
            "fallback_keys": {"signed_curve25519:AAAAAAAAAAA": self.signed(key=noise(43), fallback=True)},
        }
        self.ask("POST", "keys/upload", upload)

    def change_shift(self):
        self.ask("POST", "logout", {})
        self.token = None
        self.begin("login", {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": self.name}})
        self.ask("PUT", f"user/{self.id}/account_data/org.example.settings", {"value": noise(300)})

    def sync(self):
        self.since = "&since=" + self.ask("GET", f"sync?timeout=0{self.since}")["next_batch"]

    def say(self, room):
        content = {"algorithm": MEGOLM, "ciphertext": noise(300), "device_id": self.device}
        content |= {"sender_key": noise(43), "session_id": noise(43)}
        return self.ask("PUT", f"rooms/{room}/send/m.room.encrypted/m{time.time_ns()}", content)["event_id"]

    def share_key(self, others):
        new = {one.id: {one.device: "signed_curve25519"} for one in others if one.device not in self.known}
        if new:
            self.ask("POST", "keys/claim", {"one_time_keys": new})
        self.known = {one.device for one in others}
        messages = {}
        for one in others:
            ciphertext = {noise(43): {"type": 0, "body": noise(1_270)}}
            messages[one.id] = {one.device: {"algorithm": OLM, "sender_key": noise(43), "ciphertext": ciphertext}}
        self.ask("PUT", f"sendToDevice/m.room.encrypted/m{time.time_ns()}", {"messages": messages})

    def back_up(self, room, session):
        key = {"first_message_index": 0, "forwarded_count": 0, "is_verified": False}
        key["session_data"] = {"ephemeral": noise(43), "ciphertext": noise(640), "mac": noise(11)}
        self.ask("PUT", f"room_keys/keys?version={self.version}", {"rooms": {room: {"sessions": {session: key}}}})


class Ward:
    def __init__(self, port, has_backups):
        self.people = [Person(port, f"person{number}") for number in range(PEOPLE)]
        state = [{"type": "m.room.encryption", "content": {"algorithm": MEGOLM}}]
        options = {"preset": "public_chat", "initial_state": state}
        self.room = self.people[0].ask("POST", "createRoom", options)["room_id"]
        self.count, self.has_backups = 0, has_backups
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
                    if self.has_backups:
                        person.back_up(self.room, session)
            event = author.say(self.room)
            for reader in others[:READERS]:
                reader.ask("POST", f"rooms/{self.room}/receipt/m.read/{event}", {"thread_id": "main"})
        self.count += messages
        for person in self.people:
            person.sync()
