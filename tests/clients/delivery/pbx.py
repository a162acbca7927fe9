"""A phone system with SIP over UDP, A-law sound, and keys by RFC 4733.

Each call from the server runs the function of the dialled phone in a thread of its own. `Pbx.dial` calls the server.
"""

import queue
import re
import secrets
import socket
import struct
import threading
import time
from collections.abc import Callable

import patience
from testbed.waiting import background
from patience import until
from speech import Ear

HOST = "127.0.0.1"
DATAGRAM_BYTES_MAX = 65535
RTP_HEADER = struct.Struct("!BBHII")
RTP_VERSION = 0x80
RTP_MARKER = 0x80
PACKET_SAMPLES = 160
PACKET_S = 0.02
ALAW = 8
KEY_EVENTS = 101
KEY_ENDED = 0x80
KEYS = "0123456789*#"

# One packet each. A caller's voice is a square wave of 400 Hz.
SILENCE = b"\xd5" * PACKET_SAMPLES
VOICE = (b"\xb5" * 10 + b"\x35" * 10) * 8
VOICE_SIGNS = ("1" * 10 + "0" * 10) * 8

Address = tuple[str, int]


def udp_socket() -> socket.socket:
    endpoint = socket.socket(type=socket.SOCK_DGRAM)
    endpoint.bind((HOST, 0))
    endpoint.settimeout(patience.POLL_S)
    return endpoint


class Message:
    def __init__(self, data: bytes, sender: Address) -> None:
        self.sender = sender
        self.head, _, self.body = data.decode().partition("\r\n\r\n")
        self.method, self.target = self.head.split()[:2]

    def __getitem__(self, header: str) -> str:
        found = re.search(rf"^{header}: *([^\r]*)", self.head, re.MULTILINE | re.IGNORECASE)
        return found[1] if found else ""


class Call:
    """What both directions share. `number` is that of the phone."""

    def __init__(self, pbx: "Pbx", number: str, call_id: str, ends: tuple[str, str], target: str) -> None:
        self.pbx = pbx
        self.number = number
        self.id = call_id
        self.local, self.remote = ends
        self.target = target
        self.server = pbx.server
        self.at = time.monotonic()
        self.status = 0
        self.ended = threading.Event()

        self.media = udp_socket()
        self.media_port = self.media.getsockname()[1]
        self.peer_port = 0
        self.packets_sent = 0
        self.ear = Ear()
        self.heard: list[str] = []
        self.keys_by_time: dict[int, str] = {}
        self.unread: queue.Queue[str] = queue.Queue()
        pbx.dialogs[call_id] = self
        background(self.receive)

    def trace(self, text: str) -> None:
        self.pbx.trace(f"phone {self.number} {text}")

    def receive(self) -> None:
        while True:
            try:
                packet = self.media.recv(DATAGRAM_BYTES_MAX)
            except TimeoutError:
                if self.ended.is_set():
                    break
                continue

            _, kind, _, timestamp, _ = RTP_HEADER.unpack_from(packet)
            if kind & ~RTP_MARKER == KEY_EVENTS:
                self.keys_by_time[timestamp] = KEYS[packet[RTP_HEADER.size]]
            elif text := self.ear.hear(packet[RTP_HEADER.size :]):
                self.trace(f"hears {text!r}")
                self.heard.append(text)
                self.unread.put(text)

        self.media.close()
        self.unread.put("")

    def listen(self) -> str:
        """Returns the next text, or an empty one after the end of the call."""
        try:
            return self.unread.get(timeout=patience.seconds)
        except queue.Empty:
            return ""

    def expect(self, words: str) -> str:
        while text := self.listen():
            if re.search(words, text, re.IGNORECASE):
                return text
        raise AssertionError(f"{self.number} did not hear {words!r}, but {self.heard} (status {self.status})")

    def keys_heard(self) -> str:
        return "".join(self.keys_by_time.values())

    def voice_heard_s(self) -> float:
        return self.ear.signs.count(VOICE_SIGNS) * PACKET_S

    def description(self) -> str:
        session = f"v=0\r\no=- 1 1 IN IP4 {HOST}\r\ns=-\r\nc=IN IP4 {HOST}\r\nt=0 0\r\n"
        return f"{session}m=audio {self.media_port} RTP/AVP {ALAW} {KEY_EVENTS}\r\na=rtpmap:{KEY_EVENTS} telephone-event/8000\r\n"

    def connect(self, message: Message) -> None:
        self.target = re.search(r"sip:[^>]*", message["Contact"])[0]
        self.peer_port = int(re.search(r"m=audio (\d+)", message.body)[1])

    def send_packet(self, kind: int, position: int, payload: bytes) -> None:
        self.packets_sent += 1
        header = RTP_HEADER.pack(RTP_VERSION, kind, self.packets_sent, position * PACKET_SAMPLES, self.media_port)
        if not self.ended.wait(PACKET_S):
            try:
                self.media.sendto(header + payload, (HOST, self.peer_port))
            except OSError:
                assert self.ended.is_set()

    def play(self, packet: bytes, seconds: float) -> None:
        for _ in range(round(seconds / PACKET_S)):
            self.send_packet(ALAW, self.packets_sent, packet)

    def press(self, keys: str | int) -> None:
        self.trace(f"presses {keys}")
        for key in str(keys):
            start = self.packets_sent
            for marker, flags, packets in [(RTP_MARKER, 0, 1), (0, 0, 2), *[(0, KEY_ENDED, 3)] * 3]:
                self.send_packet(KEY_EVENTS | marker, start, struct.pack("!BBH", KEYS.index(key), flags, packets * PACKET_SAMPLES))

    def request(self, method: str, sequence: int, transaction: str, body: str = "") -> None:
        lines = [
            f"{method} {self.target} SIP/2.0",
            f"Via: SIP/2.0/UDP {self.pbx.address};branch=z9hG4bK{transaction}{self.id.encode().hex()}",
            f"From: {self.local}",
            f"To: {self.remote}",
            f"Call-ID: {self.id}",
            f"CSeq: {sequence} {method}",
            "Max-Forwards: 70",
        ]
        self.pbx.send(lines, body, self.server)

    def hang_up(self) -> None:
        if not self.ended.is_set():
            self.trace("hangs up")
            self.ended.set()
            self.request("BYE", 2, "bye")


class CallToPhone(Call):
    def __init__(self, pbx: "Pbx", invite: Message) -> None:
        number = re.search(r":(.*?)@", invite.target)[1]
        super().__init__(pbx, number, invite["Call-ID"], (f"{invite['To']};tag=phone", invite["From"]), "")
        self.invite = invite
        self.display = invite["From"].rpartition("<")[0].strip('" ')
        self.has_rung = False
        self.lock = threading.Lock()
        self.connect(invite)
        self.trace(f"is dialled by {self.display!r}")

    def respond(self, status: int) -> None:
        """Only the first final status counts, because the server can cancel at any time."""
        with self.lock:
            if self.status >= 200 or self.ended.is_set():
                return

            self.status = status
            self.has_rung |= status in (180, 200)
            self.trace(f"responds {status}")
            self.repeat_response()
            if status > 200:
                self.ended.set()

    def repeat_response(self) -> None:
        self.pbx.reply(self.invite, self.status or 100, self.description() if self.status == 200 else "")

    def ring(self) -> None:
        self.respond(180)

    def ring_out(self) -> None:
        self.ring()
        self.ended.wait(1)
        self.respond(408)

    def pick_up(self) -> None:
        self.ring()
        self.respond(200)


class CallToServer(Call):
    def take_response(self, response: Message) -> None:
        status = int(response.target)
        if status >= 200:
            self.trace(f"gets {status}")
            self.remote = response["To"]
            if status == 200:
                self.connect(response)
            else:
                self.ended.set()
            self.request("ACK", 1, "ack" if status == 200 else "invite")
        self.status = max(self.status, status)


class Pbx:
    def __init__(self, trace: Callable[[str], None]) -> None:
        self.trace = trace
        self.socket = udp_socket()
        self.socket.settimeout(None)
        self.address = f"{HOST}:{self.socket.getsockname()[1]}"
        self.server: Address | None = None
        self.dialogs: dict[str, Call] = {}
        self.calls: list[CallToPhone] = []
        self.checks: set[str] = set()
        self.phone: Callable[[CallToPhone], None] = CallToPhone.ring
        background(self.serve)

    def send(self, lines: list[str], body: str, to: Address, contact: str = "") -> None:
        lines = [*lines, f"Contact: {contact or f'<sip:phone@{self.address}>'}", f"Content-Length: {len(body)}"]
        if body:
            lines.append("Content-Type: application/sdp")
        self.socket.sendto("\r\n".join([*lines, "", body]).encode(), to)

    def reply(self, request: Message, status: int, body: str = "") -> None:
        copied = [f"{name}: {request[name]}" for name in ("Via", "From", "Call-ID", "CSeq")]
        tag = "" if "tag=" in request["To"] else ";tag=phone"
        contact = request["Contact"] if request.method == "REGISTER" else ""
        self.send([f"SIP/2.0 {status} Status", *copied, f"To: {request['To']}{tag}"], body, request.sender, contact)

    def serve(self) -> None:
        while True:
            data, sender = self.socket.recvfrom(DATAGRAM_BYTES_MAX)
            if data.strip():
                self.handle(Message(data, sender))

    def handle(self, message: Message) -> None:
        call = self.dialogs.get(message["Call-ID"])
        match message.method, call:
            case "SIP/2.0", CallToServer() if "INVITE" in message["CSeq"]:
                call.take_response(message)
            case "SIP/2.0" | "ACK", _:
                pass
            case "INVITE", None:
                self.server = message.sender
                call = CallToPhone(self, message)
                self.calls.append(call)
                background(self.phone, call)
            case "INVITE", Call() if "tag=" in message["To"]:
                call.trace("confirms its quiet call")
                self.reply(message, 200, call.description())
            case "INVITE", CallToPhone():
                call.repeat_response()
            case "CANCEL", CallToPhone():
                self.reply(message, 200)
                call.respond(487)
            case "BYE", Call():
                call.trace("is hung up on")
                self.reply(message, 200)
                call.ended.set()
            case _:
                self.trace(f"phone system gets {message.method} from port {message.sender[1]}")
                if message.method == "OPTIONS":
                    self.checks.add(message["Call-ID"])
                self.server = message.sender
                self.reply(message, 200)

    def dial(self, caller: str, number: str) -> Call:
        """Returns once the server has accepted or refused the call."""
        host, port = until("the server has contacted the phone system", lambda: self.server)
        ends = (f"<sip:{caller}@{HOST}>;tag=phone", f"<sip:{number}@{HOST}>")
        call = CallToServer(self, caller, secrets.token_hex(8), ends, f"sip:{number}@{host}:{port}")
        call.trace(f"dials {number}")

        def is_decided() -> bool:
            if not call.status:
                call.request("INVITE", 1, "invite", call.description())
            return call.status >= 200

        until(f"the server responds to {caller}", is_decided)
        return call

    def calls_to(self, *numbers: str) -> list[CallToPhone]:
        return [call for call in self.calls if call.number in numbers]

    def ringing(self, number: str) -> CallToPhone:
        return until(f"{number} rings", lambda: next((call for call in self.calls_to(number) if call.status == 180), None))

    def pick_up(self, number: str) -> CallToPhone:
        call = self.ringing(number)
        call.pick_up()
        return call

    def drop_calls(self) -> None:
        """The server is gone."""
        self.server = None
        for call in list(self.dialogs.values()):
            call.ended.set()


def key_for(name: str, question: str) -> str | None:
    """Returns the digit that a spoken list offers after this name."""
    found = re.search(rf"{name}\D*(\d)", question, re.IGNORECASE)
    return found[1] if found else None
