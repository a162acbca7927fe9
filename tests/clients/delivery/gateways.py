"""Two SMS gateways with the mobile phones behind them, and a mail server."""

import email
import email.policy
import json
import re
import secrets
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler
from socketserver import StreamRequestHandler, ThreadingTCPServer

from testbed.client import ALERTS
from testbed.waiting import background
from house import House, Json
from pbx import HOST
from record import Arrival, Record
from world import World

SMS_GATEWAYS = ["cloud", "modem"]
REPORT_DELAY_S = 0.5
TOKEN = "acallbacktokenforthe"


class Listener(ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128
    gateways: "Gateways"


class SmsHandler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        # The server can be killed in the middle of a request.
        with suppress(ConnectionError, json.JSONDecodeError):
            message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.respond(self.server.gateways.take_sms(self.path.strip("/"), message))

    def do_GET(self) -> None:
        self.respond(200)

    do_HEAD = do_GET

    def respond(self, status: int) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


class MailHandler(StreamRequestHandler):
    def handle(self) -> None:
        with suppress(ConnectionError):
            self.respond(220)
            recipient = ""
            for line in self.rfile:
                command = line[:4].upper()
                if command == b"RCPT":
                    recipient = re.search("<(.*)>", line.decode())[1]
                    self.respond(550 if recipient in self.server.gateways.record.lost else 250)
                elif command == b"DATA":
                    self.respond(354)
                    self.read_mail(recipient)
                else:
                    self.respond(221 if command == b"QUIT" else 250)

    def read_mail(self, recipient: str) -> None:
        data = b""
        for line in self.rfile:
            if line == b".\r\n":
                text = email.message_from_bytes(data, policy=email.policy.default).get_body(["plain"]).get_content()
                self.respond(self.server.gateways.take_mail(recipient, text))
                return
            data += line.removeprefix(b".")

    def respond(self, status: int) -> None:
        self.wfile.write(f"{status} {'5.1.1 no such user' if status == 550 else 'mail.clinic.test'}\r\n".encode())


class Gateways:
    def __init__(self, house: House, world: World, record: Record) -> None:
        self.house = house
        self.world = world
        self.record = record
        self.failing: set[str] = set()
        self.delay_s = 0.0

    def listen(self, handler: type[StreamRequestHandler]) -> int:
        listener = self.house.cleanup.enter_context(Listener((HOST, 0), handler))
        listener.gateways = self
        background(listener.serve_forever)
        self.house.cleanup.callback(listener.shutdown)
        return listener.server_address[1]

    def start(self) -> str:
        """Returns the settings for the server."""
        settings = f"""[email]
            server = "{HOST}"
            port = {self.listen(MailHandler)}
            encryption = "none"
            sender = "alerts@clinic.test"
            """
        for name in SMS_GATEWAYS:
            settings += f"""[[alerts.sms_gateways]]
                name = "{name}"
                url = "http://{HOST}:{self.listen(SmsHandler)}/{name}"
                body = '{{"to": "{{to}}", "text": "{{text}}", "reference": "{{id}}"}}'
                callback_token = "{TOKEN}{name}"
                reply_fields = ["from", "text"]
                receipt_fields = ["reference", "status"]
                delivered_status = "delivered"
                """
        return settings

    def take_mail(self, recipient: str, text: str) -> int:
        arrival = self.record.arrive("email", recipient, text, "mail" not in self.failing)
        time.sleep(self.delay_s)
        return 250 if arrival.is_accepted else 451

    def take_sms(self, gateway: str, message: Json) -> int:
        status = 500 if gateway in self.failing else 400 if message["to"] in self.record.lost else 200
        arrival = self.record.arrive("sms", message["to"], message["text"], status == 200, gateway)
        time.sleep(self.delay_s)

        # The modem refuses a lost number at once, and the cloud only in its receipt.
        if status == 400 and gateway == "cloud":
            self.record.swallowed.add(message["to"])
            background(self.report, gateway, {"reference": message["reference"], "status": "failed"})
            return 200

        if arrival.is_accepted and "alert" in arrival.notices:
            background(self.react, arrival, message["reference"])
        return status

    def report(self, gateway: str, fields: Json) -> None:
        time.sleep(REPORT_DELAY_S)
        self.house.request("", "POST", f"{ALERTS}/channels/sms/callback?access_token={TOKEN}{gateway}", fields)

    def react(self, arrival: Arrival, reference: str) -> None:
        """Only the gateway in the cloud sends receipts."""
        [owner] = self.world.owners("sms", arrival.address)
        if arrival.gateway == "cloud":
            arrival.confirmed_by = owner.name
            self.report(arrival.gateway, {"reference": reference, "status": "delivered"})

        codes = re.findall(r"(\d+) = ", arrival.text)
        if codes and (choice := self.world.choice(owner.name, arrival.alert, "sms")):
            answer = self.record.answer(owner.name, arrival.alert, choice)
            self.report(arrival.gateway, {"from": owner.mobile, "text": codes[choice - 1], "message_id": secrets.token_hex(8)})
            answer.is_acknowledged = True
