"""Requests over HTTP, and accounts. Each request has a connection of its own, and passes no proxy."""

import asyncio
import hmac
import http.client
import json
import secrets
import ssl
from contextlib import closing
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from .waiting import Failure, note

CLIENT = "/_matrix/client/v3"
ADMIN = "/_alphorn/admin/v1"
ALERTS = "/_alphorn/v1/alerts"
PASSWORD = "correct horse battery staple"

REQUEST_S = 60
SHOWN_BYTES_MAX = 2000
SUCCESSES = range(200, 300)

# The servers of tests sign their own certificates.
UNVERIFIED = ssl._create_unverified_context()


class Refused(Failure):
    """A request has failed. The status is 0 if there was no response."""

    def __init__(self, status, text):
        super().__init__(f"{status} {text}")
        self.status = status


# For the argument `despite` of a wait.
NOT_YET = (Refused, OSError)


class Response(NamedTuple):
    """Without a response, the status is 0 and the body names the error."""

    status: int
    body: bytes

    def json(self):
        return json.loads(self.body)

    def refusal(self, method, url):
        return Refused(self.status, f"{method} {url}: {self.body[:SHOWN_BYTES_MAX].decode(errors='replace')}")

    def require(self, method, url, statuses=(200,)):
        """Returns the body of a success."""
        if self.status not in statuses:
            raise self.refusal(method, url)
        return self.body


def request(method, url, body=None, headers=None, seconds=REQUEST_S, source=None):
    """Returns any response. Bytes are sent as they are, and other bodies as JSON. `source` is the sender's address."""
    headers = headers or {}
    if body is not None and not isinstance(body, bytes):
        body = json.dumps(body).encode()
        headers = {"Content-Type": "application/json"} | headers

    parts = urlsplit(url)
    target = url.removeprefix(f"{parts.scheme}://{parts.netloc}")
    options = {"timeout": seconds, "source_address": source and (source, 0)}
    if parts.scheme == "https":
        connection = http.client.HTTPSConnection(parts.netloc, context=UNVERIFIED, **options)
    else:
        connection = http.client.HTTPConnection(parts.netloc, **options)

    try:
        with closing(connection):
            connection.request(method, target, body, headers)
            received = connection.getresponse()
            response = Response(received.status, received.read())
    except (OSError, http.client.HTTPException) as error:
        response = Response(0, repr(error).encode())

    if response.status not in SUCCESSES:
        note(response.refusal(method, url))
    return response


def fetch(method, url, body=None, headers=None, seconds=REQUEST_S):
    """Returns the body of any kind of success."""
    return request(method, url, body, headers, seconds).require(method, url, SUCCESSES)


class Client:
    """Somebody at one server. Without a token, the requests are anonymous."""

    seconds = REQUEST_S
    source = None

    def __init__(self, url, token=None):
        self.url = url
        self.token = token

    def request(self, method, path, body=None, seconds=None):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return request(method, self.url + path, body, headers, seconds or self.seconds, self.source)

    def call(self, method, path, body=None, statuses=(200,)):
        """Returns the JSON of a success."""
        return json.loads(self.request(method, path, body).require(method, self.url + path, statuses))

    async def ask(self, method, path, body=None):
        """Like `call`, in an event loop."""
        return await asyncio.to_thread(self.call, method, path, body)

    def responds(self, path, seconds=None):
        return request("GET", self.url + path, None, None, seconds or self.seconds, self.source).status == 200

    def metric(self, name):
        lines = fetch("GET", f"{self.url}/metrics", seconds=self.seconds).decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"alphorn_{name} "))

    def begin_session(self, path, body):
        self.token = None
        session = self.call("POST", path, body)
        self.token = session["access_token"]
        self.user_id = session["user_id"]
        self.device = session["device_id"]
        return self

    def register(self, name, password=PASSWORD):
        """Needs open registration."""
        return self.begin_session(f"{CLIENT}/register", {"username": name, "password": password, "auth": {"type": "m.login.dummy"}})

    def register_administrator(self, name, shared_secret):
        path = "/_synapse/admin/v1/register"
        nonce = self.call("GET", path)["nonce"]
        mac = hmac.new(shared_secret.encode(), "\0".join([nonce, name, PASSWORD, "admin"]).encode(), "sha1").hexdigest()
        return self.begin_session(path, {"nonce": nonce, "username": name, "password": PASSWORD, "admin": True, "mac": mac})

    def log_in(self, name, password=PASSWORD):
        identifier = {"type": "m.id.user", "user": name}
        return self.begin_session(f"{CLIENT}/login", {"type": "m.login.password", "identifier": identifier, "password": password})

    def use(self, other):
        """Uses the session of another client."""
        self.token = other.token
        return self

    def set_profile(self, **fields):
        """Sets fields of Alphorn's own, such as `extension`, and skips the empty ones."""
        for name, value in fields.items():
            if value:
                self.call("PUT", f"{CLIENT}/profile/{self.user_id}/io.alphorn.{name}", {f"io.alphorn.{name}": value})
        return self

    def set_pusher(self, pushkey, data, kind="http", app_id=None):
        names = {"app_id": app_id or kind, "app_display_name": "App", "device_display_name": "Phone", "lang": "en"}
        self.call("POST", f"{CLIENT}/pushers/set", {"kind": kind, "pushkey": pushkey, "data": data, **names}, SUCCESSES)

    def room(self, **options):
        return self.call("POST", f"{CLIENT}/createRoom", options)["room_id"]

    def join(self, room):
        self.call("POST", f"{CLIENT}/join/{room}", {})

    def say(self, room, text):
        path = f"{CLIENT}/rooms/{room}/send/m.room.message/{secrets.token_hex(8)}"
        return self.call("PUT", path, {"msgtype": "m.text", "body": text})["event_id"]

    def history(self, room, since=None):
        """Returns the events of a room, oldest first."""
        events = []
        while True:
            position = f"&from={quote(since)}" if since else ""
            page = self.call("GET", f"{CLIENT}/rooms/{room}/messages?dir=f&limit=500{position}")
            events += page["chunk"]
            since = page.get("end")
            if not since or not page["chunk"]:
                return events

    def messages(self, room):
        return [event for event in self.history(room) if event["type"] == "m.room.message"]

    def texts(self, room):
        return [event["content"]["body"] for event in self.messages(room)]

    def upload(self, content):
        return self.call("POST", "/_matrix/media/v3/upload", content)["content_uri"]

    def download(self, uri, seconds=None):
        """Returns the file, or the body of the error."""
        return self.request("GET", uri.replace("mxc://", "/_matrix/client/v1/media/download/"), seconds=seconds).body
