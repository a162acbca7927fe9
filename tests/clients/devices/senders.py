"""Real mail programs deliver in each way that they know, and an officer sees those that fail."""

import os
import smtplib
import socket
import ssl
import subprocess
import time
import unittest

from testbed.client import ALERTS
from house import SOURCE, TIMEOUT_S, House, until

PASSWORD = "never-to-be-shown"
BYTE_PAUSE_S = 0.05


class Sending(House):
    def authority(self):
        return self.folder / "data/tls/ca.pem"

    def delivers(self, command):
        """Returns whether the program succeeded, which has to agree with what the source has stored."""
        program, *options = command.split()
        target = {
            "swaks": f"--server 127.0.0.1:{self.port} --from ups@ward --data - --to",
            "msmtp": f"--host=127.0.0.1 --port={self.port} --from=ups@ward",
            "curl": f"-sS --noproxy * smtp://127.0.0.1:{self.port}/curl --crlf -T - --mail-from ups@ward --mail-rcpt",
        }[program]
        subject = f"Disk {time.monotonic_ns()} failed"
        arguments = [program, *options, *target.split(), self.address]
        mail = f"Subject: {subject}\n\nSlot 2\n".encode()
        result = subprocess.run(arguments, input=mail, capture_output=True, timeout=TIMEOUT_S, check=False)
        self.assertEqual(self.has_stored(subject), result.returncode == 0, result)
        return result.returncode == 0

    def has_stored(self, subject):
        return subject in str(self.server.call("GET", f"{SOURCE}/history"))

    def expect_report(self, words):
        until(words, lambda: words in str(self.server.call("GET", f"{ALERTS}/mail_intake")["failures"]))

    def connect(self, host):
        line = socket.create_connection(("127.0.0.1", self.port), TIMEOUT_S, (f"127.0.0.{host}", 0))
        return self.enterContext(line)


class NewPort(Sending):
    def test_each_program_delivers_with_each_mechanism_with_and_without_tls(self):
        password = self.write("password", f"#!/bin/sh\necho {PASSWORD}\n")
        for program, encrypted, signed_in in [
            ("swaks", "--tls --tls-protocol tlsv1_2", f"-au ups -ap {PASSWORD} --auth "),
            ("msmtp", f"--tls --tls-trust-file={self.authority()}", f"--user=ups --passwordeval={password} --auth="),
            ("curl", f"--ssl-reqd --cacert {self.authority()}", f"-u ups:{PASSWORD} --login-options AUTH="),
        ]:
            for mechanism in ("", "PLAIN", "LOGIN", "CRAM-MD5"):
                sign_in = mechanism and signed_in + (mechanism.lower() if program == "msmtp" else mechanism)
                for command in (f"{program} {sign_in}", f"{program} {encrypted} {sign_in}"):
                    with self.subTest(command):
                        self.assertTrue(self.delivers(command))
        self.assertIsNone(self.server.call("GET", f"{ALERTS}/mail_intake")["refused"])

    def test_smtplib_verifies_the_certificate_and_signs_in(self):
        with smtplib.SMTP("localhost", self.port, "ups", TIMEOUT_S) as line:
            line.starttls(context=ssl.create_default_context(cafile=self.authority()))
            line.login("ups", PASSWORD)
            line.sendmail("ups@ward", self.address, "Subject: Fan failed\n\nFan 2")
        self.assertTrue(self.has_stored("Fan failed"))

    def test_a_sender_that_distrusts_the_certificate_fails_only_once(self):
        self.assertFalse(self.delivers("curl --ssl"))
        self.expect_report("failed at STARTTLS")
        self.assertTrue(self.delivers("curl --ssl"))
        self.restart()
        self.assertTrue(self.delivers("curl --ssl"))
        self.assertTrue(self.delivers("swaks --tls"))

    def test_a_sender_with_old_ciphers_fails_only_once(self):
        command = "curl --ssl --insecure --tls-max 1.2 --ciphers AES128-SHA"
        self.assertEqual([self.delivers(command) for _ in range(2)], [False, True])

    def test_tls_from_the_first_byte_is_reported(self):
        self.assertFalse(self.delivers("swaks --tls-on-connect"))
        self.expect_report("began with TLS")

    def test_silent_senders_are_reported_while_a_slow_one_delivers(self):
        start = f"EHLO ups\r\nMAIL FROM:<>\r\nRCPT TO:<{self.address}>\r\nDATA\r\nSubject: Slow fan\r\n\r\n".encode()
        silent, in_handshake, in_mail, slow = (self.connect(host) for host in (2, 3, 4, 5))
        in_handshake.sendall(b"EHLO ups\r\nSTARTTLS\r\n")
        in_mail.sendall(start)
        for byte in start + b".\r\nQUIT\r\n":
            slow.sendall(bytes([byte]))
            time.sleep(BYTE_PAUSE_S)
        until("the slow e-mail", lambda: self.has_stored("Slow fan"))

        with silent.makefile() as replies:
            self.assertIn("421", replies.read())
        for words in (".2 was silent", ".3 failed at STARTTLS", ".4 stopped in the middle"):
            self.expect_report(words)


@unittest.skipUnless(os.environ.get("ALPHORN_OLDER_BIN"), "needs ALPHORN_OLDER_BIN")
class UpgradedPort(Sending):
    first_program = os.environ.get("ALPHORN_OLDER_BIN")

    def test_earlier_senders_lose_nothing_and_new_ones_get_tls(self):
        self.assertTrue(self.delivers("curl --ssl"))
        self.server.program = os.environ["ALPHORN_BIN"]
        self.restart()
        self.assertTrue(self.delivers("curl --ssl"))
        self.assertEqual([self.delivers("swaks --tls") for _ in range(3)], [False, False, True])

        self.alphorn(f"source mail --listen 127.0.0.1:{self.port} --allow 127.0.0.1")
        self.restart()
        self.assertTrue(self.delivers("swaks --tls"))
        self.assertTrue(self.delivers("curl --ssl"))
