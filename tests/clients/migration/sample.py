"""Fills a homeserver with everything that an import must bring, and notes how the server answers questions about it."""

import base64
import json
import sqlite3
from urllib.parse import quote

import signedjson.key
import signedjson.sign
from testbed.client import CLIENT, request
from testbed.report import ensure
from servers import SERVER_NAME

# NFKC turns the ligature into two letters, and combines the accent.
PASSWORD = "Zu\u0308rich \ufb01ne café"
# What differs between two correct servers.
VARIABLE = {"unsigned", "age", "user_id", "replaces_state", "prev_content", "redacted_because", "etag", "start", "end",
            "last_seen_ts", "last_seen_ip", "last_seen_user_agent", "added_at"}
TABLES = """schema_version users profiles devices access_tokens refresh_tokens e2e_device_keys_json e2e_one_time_keys_json
    e2e_fallback_keys_json e2e_cross_signing_keys e2e_cross_signing_signatures e2e_room_keys e2e_room_keys_versions
    device_inbox dehydrated_devices rooms events event_json rejections redactions current_state_events receipts_linearized
    account_data room_account_data room_tags push_rules push_rules_enable pushers room_aliases local_media_repository
    user_external_ids user_threepids erased_users user_filters room_memberships blocked_rooms""".split()


def stable(value):
    if isinstance(value, dict):
        return {key: stable(item) for key, item in value.items() if key not in VARIABLE and item is not None}
    return [stable(item) for item in value] if isinstance(value, list) else value


def contains(found, expected):
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(contains(found.get(key), item) for key, item in expected.items())
    if isinstance(expected, list):
        return isinstance(found, list) and len(found) == len(expected) and all(map(contains, found, expected))
    return found == expected


class Sample:
    def __init__(self, url):
        self.url, self.count, self.questions, self.answers = url, 0, [], []
        self.carla, self.dirk, self.emil = (self.register(name) for name in ["carla", "dirk", "emil"])
        self.phone, self.lost = self.login("carla", "PHONE", refresh_token=True), self.login("carla", "LOST")
        self.add_settings()
        self.add_keys()
        self.add_rooms()

    def exchange(self, method, path, token, body):
        """Returns the status and the body, which is parsed if it is JSON. The only files are plain text."""
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        if isinstance(body, bytes):
            headers["Content-Type"] = "text/plain"
        response = request(method, self.url + path, body, headers)
        return response.status, response.json() if response.body.startswith((b"{", b"[")) else response.body.decode()

    def call(self, user, method, path, body=None):
        path = path if path.startswith("/_") else CLIENT + path
        status, response = self.exchange(method, path, user and user["access_token"], body)
        ensure(status == 200, f"{method} {path}: {status} {response}")
        return response

    def ask(self, path, body=None, user=None):
        self.questions.append((user or self.carla, "GET" if body is None else "POST", path, body))

    def register(self, name):
        return self.call(None, "POST", "/register", {"username": name, "password": PASSWORD, "auth": {"type": "m.login.dummy"}})

    def login(self, name, device, password=PASSWORD, **more):
        identifier = {"type": "m.id.user", "user": name}
        body = {"type": "m.login.password", "identifier": identifier, "password": password, "device_id": device, **more}
        return self.call(None, "POST", "/login", body)

    def put(self, path, body):
        self.call(self.carla, "PUT", path, body)
        self.ask(path)

    def send(self, user, room, content, kind="m.room.message"):
        self.count += 1
        content = {"msgtype": "m.text", "body": content} if isinstance(content, str) else content
        return self.call(user, "PUT", f"/rooms/{room}/send/{kind}/{self.count}", content)["event_id"]

    def add_settings(self):
        me = self.carla["user_id"]
        self.put(f"/profile/{me}/displayname", {"displayname": "Carla Müller"})
        self.put(f"/user/{me}/account_data/org.example.setting", {"on": True, "volume": 0.5})
        self.filter = self.call(self.carla, "POST", f"/user/{me}/filter", {"room": {"timeline": {"limit": 3}}})["filter_id"]
        self.ask(f"/user/{me}/filter/{self.filter}")
        self.put("/pushrules/global/content/code", {"pattern": "code blue", "actions": ["notify"]})
        conditions = [{"kind": "event_match", "key": "content.body", "pattern": "lunch"}]
        self.put("/pushrules/global/override/lunch", {"conditions": conditions, "actions": []})
        self.put("/pushrules/global/override/.m.rule.suppress_notices/enabled", {"enabled": False})
        self.put("/pushrules/global/underride/.m.rule.message/actions", {"actions": []})
        pusher = {"kind": "http", "app_id": "org.example", "pushkey": "key", "lang": "de", "app_display_name": "App",
                  "device_display_name": "Phone", "data": {"url": "http://127.0.0.1:9/_matrix/push/v1/notify"}}
        self.call(self.phone, "POST", "/pushers/set", pusher)
        self.ask("/pushers")
        self.put("/devices/PHONE", {"display_name": "Carla's phone"})

    def add_keys(self):
        me, device = self.carla["user_id"], self.carla["device_id"]

        def new_key(name=None):
            key = signedjson.key.generate_signing_key("")
            public = base64.b64encode(bytes(key.verify_key)).decode().rstrip("=")
            key.version = name or public
            return key, {f"ed25519:{key.version}": public}

        (own, public), (master, master_public), (signer, signer_public) = new_key(device), new_key(), new_key()
        keys = {"user_id": me, "device_id": device, "algorithms": ["m.olm.v1.curve25519-aes-sha2"], "keys": public}
        signedjson.sign.sign_json(keys, me, own)
        upload = {"device_keys": keys, "one_time_keys": {"signed_curve25519:A": {"key": "first", "signatures": {}}},
                  "fallback_keys": {"signed_curve25519:F": {"key": "fallback", "fallback": True, "signatures": {}}}}
        self.call(self.carla, "POST", "/keys/upload", upload)
        self_signing = signedjson.sign.sign_json({"user_id": me, "usage": ["self_signing"], "keys": signer_public}, me, master)
        master_key = {"user_id": me, "usage": ["master"], "keys": master_public}
        self.call(self.carla, "POST", "/keys/device_signing/upload", {"master_key": master_key, "self_signing_key": self_signing})
        signed = self.call(self.carla, "POST", "/keys/signatures/upload", {me: {device: signedjson.sign.sign_json(keys, me, signer)}})
        ensure(not signed["failures"], signed)
        self.ask("/keys/query", {"device_keys": {me: []}}, self.dirk)
        backup = {"algorithm": "m.megolm_backup.v1.curve25519-aes-sha2", "auth_data": {"public_key": "abc"}}
        version = self.call(self.carla, "POST", "/room_keys/version", backup)["version"]
        session = {"first_message_index": 1, "forwarded_count": 0, "is_verified": True, "session_data": {"ciphertext": "x"}}
        self.put(f"/room_keys/keys?version={version}", {"rooms": {f"!a:{SERVER_NAME}": {"sessions": {"one": session, "two": session}}}})
        self.ask("/room_keys/version")
        self.call(self.dirk, "PUT", "/sendToDevice/org.example.waiting/1", {"messages": {me: {device: {"number": 1}}}})

    def add_rooms(self):
        me, dirk = self.carla["user_id"], self.dirk["user_id"]
        for version in ["1", "10", "12"]:
            body = {"name": f"Ward {version}", "room_version": version, "room_alias_name": f"ward{version}", "visibility": "public"}
            room = self.room = self.call(self.carla, "POST", "/createRoom", body)["room_id"]
            self.call(self.dirk, "POST", f"/join/{room}", {})
            self.ask("/directory/room/" + quote(f"#ward{version}:{SERVER_NAME}"))
            wrong = self.send(self.dirk, room, "a deleted secret")
            self.call(self.carla, "PUT", f"/rooms/{room}/redact/{quote(wrong, safe='')}/r{version}", {})
            self.ask(f"/rooms/{room}/messages?dir=b&limit=100")
            self.ask(f"/directory/list/room/{room}")
        root = self.send(self.carla, room, "Who is on call?")
        self.send(self.dirk, room, {"msgtype": "m.text", "body": "I am", "m.relates_to": {"rel_type": "m.thread", "event_id": root}})
        self.send(self.dirk, room, {"m.relates_to": {"rel_type": "m.annotation", "event_id": root, "key": "👍"}}, "m.reaction")
        self.ask(f"/_matrix/client/v1/rooms/{room}/relations/{root}")
        self.call(self.dirk, "POST", f"/rooms/{room}/receipt/m.read/{root}", {})
        self.put(f"/rooms/{room}/state/m.room.member/{me}", {"membership": "join", "displayname": "Carla (on call)"})
        self.put(f"/pushrules/global/room/{room}", {"actions": []})
        self.call(self.carla, "PUT", f"/user/{me}/rooms/{room}/tags/m.favourite", {"order": 0.25})
        self.ask(f"/user/{me}/rooms/{room}/tags")
        self.put(f"/user/{me}/rooms/{room}/account_data/org.example.draft", {"text": "Dear"})
        self.file = self.call(self.carla, "POST", "/_matrix/media/v3/upload?filename=rota.txt", b"the rota")["content_uri"]
        self.send(self.carla, room, {"msgtype": "m.file", "body": "rota.txt", "url": self.file})
        self.ask("/_matrix/client/v1/media/download/" + self.file.removeprefix("mxc://"))
        self.private = self.call(self.dirk, "POST", "/createRoom", {"name": "Private"})["room_id"]
        self.ask(f"/rooms/{self.private}/messages?dir=b")
        self.ask(f"/profile/{dirk}")

    def change(self):
        """Does what people do between a first import and the day of the move."""
        self.call(self.lost, "POST", "/logout", {})
        auth = {"type": "m.login.password", "identifier": {"type": "m.id.user", "user": "emil"}, "password": PASSWORD}
        self.call(self.emil, "POST", "/account/deactivate", {"auth": auth})
        self.send(self.dirk, self.room, "See you on the other side")
        for user in [self.lost, self.emil, self.phone]:
            self.ask("/account/whoami", user=user)

    def note_answers(self):
        self.sync_token = self.call(self.dirk, "GET", "/sync")["next_batch"]
        for user, method, path, body in self.questions:
            path = path if path.startswith("/_") else CLIENT + path
            status, response = self.exchange(method, path, user["access_token"], body)
            response = stable(response) if status == 200 else {"errcode": response["errcode"]}
            self.answers.append({"token": user["access_token"], "method": method, "path": path, "body": body,
                                 "status": status, "response": response})

    def compare_answers(self):
        differences = []
        for answer in self.answers:
            status, found = self.exchange(answer["method"], answer["path"], answer["token"], answer["body"])
            if status != answer["status"] or not contains(found, answer["response"]):
                differences.append(f"{answer['path']}\nexpected {answer['status']} {answer['response']}\nfound {status} {stable(found)}")
        ensure(not differences, "\n".join(differences))

    def save(self, database, folder):
        """Writes the fixture of tests/capabilities/move_in_and_out."""
        with sqlite3.connect(database) as source, open(f"{folder}/synapse.sql", "w") as file:
            file.write("-- What Synapse has stored of tests/clients/migration/sample.py. `run --fixture` writes this file.\n")
            for table in TABLES:
                columns = [column[1] for column in source.execute(f"PRAGMA table_info({table})")]
                file.write(f"CREATE TABLE {table} ({', '.join(columns)});\n")
                for row in source.execute(f"SELECT {', '.join(f'quote({column})' for column in columns)} FROM {table}"):
                    file.write(f"INSERT INTO {table} VALUES ({', '.join(row)});\n")
        names = ["carla", "dirk", "phone", "room", "file", "filter", "sync_token", "answers"]
        with open(f"{folder}/synapse.json", "w") as file:
            json.dump({name: getattr(self, name) for name in names}, file, ensure_ascii=False)
            file.write("\n")
