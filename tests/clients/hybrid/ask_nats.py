"""Usage: ask_nats.py ADDRESS PASSWORD SUBJECT. Prints the response to an empty request, or nothing if none arrives."""

import json
import socket
import ssl
import sys
from contextlib import suppress

address, password, subject = sys.argv[1:]
plain = socket.create_connection((address, 4222), timeout=3)
plain.makefile("rb").readline()
connection = ssl._create_unverified_context().wrap_socket(plain)

login = json.dumps({"user": "alphorn", "pass": password, "verbose": False})
connection.sendall(f"CONNECT {login}\r\nSUB _INBOX.test 1\r\nPUB {subject} _INBOX.test 0\r\n\r\n".encode())
with suppress(TimeoutError):
    lines = connection.makefile("r")
    if any(line.startswith("MSG") for line in lines):
        print(lines.readline())
