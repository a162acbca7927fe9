"""A device that signs in after an alert was raised answers it, by reaction and by reply."""

from testbed.client import ALERTS, Client
from testbed.report import ensure, wait_until
from nio_user import TestUser


async def raise_alert(sender, recipient, secret):
    """Lets a new administrator permit the sender to alert, and returns the path of the alert's board."""
    admin = Client(sender.url).register_administrator(f"admin-of-{sender.name}", secret)
    await admin.ask("PUT", f"{ALERTS}/roles/{sender.id}", {"sender": "urgent"})
    steps = [{"audience": [{"kind": "person", "id": recipient.id}], "wait_seconds": 600}]
    plan = {"severity": "urgent", "title": "Fire", "answers": ["Yes", "No"], "steps": steps, "lifetime_seconds": 900}
    alert = await sender.plain().ask("POST", ALERTS, {"transaction_id": "1", "plan": plan})
    return f"{ALERTS}/{alert['id']}"


async def wait_for_message(user, text):
    """Returns the room and the event of a message that contains a text."""
    return await wait_until(text, lambda: next((e for e in user.events if text in getattr(e[1], "body", "")), None))


async def answer_alert(sender, recipient, secret):
    """Checks that both answers are confirmed, and appear on the board."""
    board = await raise_alert(sender, recipient, secret)
    await wait_for_message(recipient, "URGENT: Fire")
    device = TestUser(recipient.url, recipient.name, recipient.password, recipient.store + "-late")
    await device.login("late")
    device.start()
    room, alert = await wait_for_message(device, "URGENT: Fire")
    offer = await device.wait_for_event("a prepared reaction", room, lambda e: getattr(e, "key", "").startswith("2"))
    reply = {"msgtype": "m.text", "body": "1", "m.relates_to": {"m.in_reply_to": {"event_id": alert.event_id}}}
    for event_type, content, answer, counts in [
        ("m.reaction", offer.source["content"], "No", [0, 1]),
        ("m.room.message", reply, "Yes", [1, 0]),
    ]:
        await device.send(room, content, event_type)
        await wait_for_message(device, f"Your answer: {answer}")
        found = (await sender.plain().ask("GET", board))["answer_counts"]
        ensure(found == counts, f"the board counts {found}")
    await device.stop()
