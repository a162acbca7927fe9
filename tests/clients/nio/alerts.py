"""A device that signs in after an alert was raised answers it, by reaction and by reply."""

import hmac

import aiohttp

from report import ensure, wait_until
from test_user import TestUser

ALERTS = "/_alphorn/v1/alerts"
REGISTER = "/_synapse/admin/v1/register"


async def request(method, url, token=None, body=None):
    """Returns the JSON of a successful request."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    async with aiohttp.request(method, url, headers=headers, json=body) as response:
        ensure(response.status == 200, f"{method} {url}: {await response.text()}")
        return await response.json()


async def raise_alert(sender, recipient, secret):
    """Lets a new administrator permit the sender to alert, and returns the URL of the alert's board."""
    url, name = sender.url, f"admin-of-{sender.name}"
    nonce = (await request("GET", url + REGISTER))["nonce"]
    mac = hmac.new(secret.encode(), "\0".join([nonce, name, sender.password, "admin"]).encode(), "sha1").hexdigest()
    account = {"nonce": nonce, "username": name, "password": sender.password, "admin": True, "mac": mac}
    admin = await request("POST", url + REGISTER, body=account)
    await request("PUT", f"{url}{ALERTS}/roles/{sender.id}", admin["access_token"], {"sender": "urgent"})
    steps = [{"audience": [{"kind": "person", "id": recipient.id}], "wait_seconds": 600}]
    plan = {"severity": "urgent", "title": "Fire", "answers": ["Yes", "No"], "steps": steps, "lifetime_seconds": 900}
    alert = await request("POST", url + ALERTS, sender.client.access_token, {"transaction_id": "1", "plan": plan})
    return f"{url}{ALERTS}/{alert['id']}"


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
        found = (await request("GET", board, sender.client.access_token))["answer_counts"]
        ensure(found == counts, f"the board counts {found}")
    await device.stop()
