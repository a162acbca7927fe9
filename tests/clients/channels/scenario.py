"""Alerts reach phones and mailboxes through programs that others wrote, and replies come back. Start it with `run`."""

import re
import uuid
from urllib.parse import quote

import programs
from testbed.client import ALERTS, Client
from testbed.processes import attempt, end_of
from programs import BASE_URL, log, until

PEOPLE = 20
LONG_TEXT = "Bitte räumen Sie die Station über das südliche Treppenhaus. " * 9 + "Danke."


def register(name, **profile):
    return Client(BASE_URL).register(name).set_profile(**profile)


def number(index):
    return f"+4179555{index:04}"


class Scenario:
    def __init__(self):
        programs.create_networks()
        self.proxy, self.kannel, self.pushes = programs.start_tinyproxy(), programs.Kannel(), programs.start_push_gateway()
        programs.start_postfix()
        self.server = programs.start_alphorn()
        self.officer = register("officer")
        self.nurses = [
            register(f"nurse{index}", department="Ward", phone=f"079 555 {index:04}", email=f"nurse{index}@example.test")
            for index in range(PEOPLE)
        ]
        self.server.output("alert", "roles", "officer", "--sender", "critical", "--officer")

    def alert(self, title, index=None, text="", **channels):
        target = {"kind": "department", "id": "Ward"} if index is None else {"kind": "person", "id": f"@nurse{index}:example.test"}
        steps = [{"audience": [target], "wait_seconds": 3600, **channels}]
        plan = {"severity": "urgent", "title": title, "text": text, "answers": ["Komme", "Kann nicht"], "steps": steps}
        body = {"transaction_id": uuid.uuid4().hex, "plan": {**plan, "lifetime_seconds": 7200}}
        return f"{ALERTS}/{self.officer.call('POST', ALERTS, body)['id']}"

    def recipient(self, alert, index):
        return self.officer.call("GET", f"{alert}/recipients?user_id=@nurse{index}:example.test")["recipients"][0]

    def doctor(self):
        return attempt(*self.server.command("doctor"), **self.server.options()).stdout

    def umlauts_emoji_and_long_texts_arrive_with_receipts(self):
        for index, (title, text) in enumerate([("Kühlraum zu warm", ""), ("Feuer 🔥 im Café", ""), ("Räumung", LONG_TEXT)]):
            alert = self.alert(title, index, text, sms=True)
            until(f"the text of {title}", lambda index=index: "Kann nicht" in self.kannel.text_at(number(index)))
            received = self.kannel.text_at(number(index))
            assert title in received and text in received, received
            until("the receipt", lambda alert=alert, index=index: self.recipient(alert, index)["stage"] == "on_device")

    def replies_count_or_are_shown(self):
        alert = self.alert("Brand", 3, sms=True)
        code = until("the code", lambda: re.search(r"(\d{7}) = Komme", self.kannel.text_at(number(3))))[1]
        self.kannel.reply(number(3), "text", "Wo genau? Grüsse")
        until("the remark", lambda: self.recipient(alert, 3)["remark"] == "Wo genau? Grüsse")
        until("the hint", lambda: "NOT COUNTED" in self.kannel.text_at(number(3)))
        self.kannel.reply(number(3)[1:], "ucs2", quote(f"{code} Komme 👍 in 5 Min".encode("utf-16-be")))
        assert until("the answer", lambda: self.recipient(alert, 3)["answer"])["choice"] == 1
        assert self.recipient(alert, 3)["remark"] == "[Komme] Komme 👍 in 5 Min"

    def a_strict_and_slow_postfix_gets_every_mail_once(self):
        self.alert("Stromausfall", email=True)

        def delivered():
            return sorted(re.findall(r"to=<nurse(\d+)@example.test>.*status=sent", log("postfix")), key=int)

        until("all e-mails", lambda: len(delivered()) >= PEOPLE)
        assert delivered() == [str(index) for index in range(PEOPLE)], delivered()
        assert "Message delivery request rate limit exceeded" in log("postfix") and "Helo command rejected" not in log("postfix")

    def a_blocked_sender_is_a_failing_provider(self):
        programs.block_sender()
        # Connections that are open keep the earlier rules.
        programs.run("pkill -x smtpd || true")
        alert = self.alert("Wasser", 4, email=True)
        until("the cause", lambda: {"channel": "email", "cause": "provider_failing"} in self.recipient(alert, 4)["obstacles"])
        until("the doctor", lambda: "Sender address rejected" in self.doctor())

    def a_push_passes_the_tunnel_also_after_an_outage_of_the_proxy(self):
        self.nurses[5].set_pusher("key", {"url": "https://push.example.test/_matrix/push/v1/notify"})
        self.alert("Sturm", 5)
        until("the push", lambda: "Sturm" in str(self.pushes))
        assert "CONNECT push.example.test:443" in log("tinyproxy")
        self.proxy.kill()
        self.alert("Hagel", 5, sms=True)
        until("the doctor", lambda: self.doctor().count("the proxy cannot be reached") == 3)
        assert "Hagel" not in str(self.pushes) + self.kannel.text_at(number(5))
        programs.start_tinyproxy()
        until("both messages", lambda: "Hagel" in str(self.pushes) and "Hagel" in self.kannel.text_at(number(5)))
        assert not re.search("secret|PASSWORD|callback-token", log("alphorn"))


def main():
    try:
        scenario = Scenario()
        for step in (
            scenario.umlauts_emoji_and_long_texts_arrive_with_receipts,
            scenario.replies_count_or_are_shown,
            scenario.a_strict_and_slow_postfix_gets_every_mail_once,
            scenario.a_blocked_sender_is_a_failing_provider,
            scenario.a_push_passes_the_tunnel_also_after_an_outage_of_the_proxy,
        ):
            step()
            print("passed:", step.__name__.replace("_", " "), flush=True)
    except Exception:
        print(*map(end_of, sorted(programs.FOLDER.glob("*.log"))), sep="\n")
        raise


main()
