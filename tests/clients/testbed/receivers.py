"""The far ends of a server's own requests, and their certificates."""

import ssl
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from .processes import run
from .waiting import background


def make_certificates(folder, names):
    """Creates the authority ca.pem, and cert.pem with key.pem. `names` has the form `DNS:localhost,IP:127.0.0.1`."""
    new = "openssl req -x509 -newkey rsa:2048 -nodes -days 2"
    run(*f"{new} -subj /CN=authority -keyout ca.key -out ca.pem".split(), cwd=folder)

    extensions = f"-addext basicConstraints=CA:FALSE -addext subjectAltName={names}"
    run(*f"{new} -subj /CN=service -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca.key {extensions}".split(), cwd=folder)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status, text = self.server.handle(self.headers, body)

        self.send_response_only(status)
        for name, value in self.server.headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", len(text.encode()))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class Receiver(ThreadingHTTPServer):
    """Serves POST requests with `handle(headers, body)`, which returns a status and a text.

    With `certificates`, the folder of `make_certificates`, it uses TLS. Each response has the `headers`.
    """

    request_queue_size = 512

    def __init__(self, handle, address=("127.0.0.1", 0), certificates=None, headers=None):
        super().__init__(address, Handler)
        self.handle = handle
        self.headers = headers or {}
        self.url = f"{'https' if certificates else 'http'}://{address[0]}:{self.server_port}"

        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates / "cert.pem", certificates / "key.pem")
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        background(self.serve_forever)

    def finish_request(self, request, client_address):
        """Connections break when a test kills the server or cuts its line."""
        with suppress(OSError):
            super().finish_request(request, client_address)
