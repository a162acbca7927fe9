"""Two users with matrix-nio communicate in an encrypted room, with classic `/sync`."""

import argparse
import asyncio
import os
import secrets
import sys
import tempfile
from urllib.parse import urlencode

import nio
from alerts import answer_alert
from testbed.client import CLIENT
from testbed.report import Aborted, Report, ensure, wait_until
from nio.api import RelationshipType
from nio.crypto import decrypt_attachment
from nio.crypto.sas import SasState
from nio_user import TestUser, expect


def is_encrypted(user, room_id):
    """Whether the user's client encrypts messages in this room."""
    return room_id in user.client.rooms and user.client.rooms[room_id].encrypted


async def create_shared_room(alice, bob):
    """Creates an encrypted room with both users."""
    encryption = nio.EnableEncryptionBuilder().as_dict()
    created = await alice.client.room_create(name="nio's room", initial_state=[encryption])
    room_id = expect(created, nio.RoomCreateResponse).room_id
    # A sync may return while the room is still being created, so that its state arrives in parts.
    await wait_until("the encrypted room in alice's sync", lambda: is_encrypted(alice, room_id))
    expect(await alice.client.room_invite(room_id, bob.id), nio.RoomInviteResponse)
    invited = await wait_until("bob's invitation", lambda: bob.client.invited_rooms.get(room_id))
    ensure(invited.name == "nio's room", f"the invitation names the room {invited.name!r}")
    ensure(invited.inviter == alice.id, f"the invitation names the inviter {invited.inviter!r}")
    expect(await bob.client.join(room_id), nio.JoinResponse)
    await wait_until("the encrypted room in bob's sync", lambda: is_encrypted(bob, room_id))
    await wait_until("bob as a member at alice's", lambda: bob.id in alice.client.rooms[room_id].users)
    return room_id


async def exchange_text(sender, reader, room_id, body):
    """Sends a text message and checks that the other user decrypts it."""
    event_id = await sender.send_text(room_id, body)
    event = await reader.wait_for_text(room_id, body)
    ensure(event.event_id == event_id, f"{event.event_id} arrived instead of {event_id}")
    ensure(event.decrypted, "the message was not encrypted")
    ensure(event.sender == sender.id, f"the sender is {event.sender}")
    return event_id


async def same_transaction(alice, bob, room_id):
    """Sends a message twice with the same transaction ID, and checks that there is only one event."""
    first = await alice.send(room_id, {"msgtype": "m.text", "body": "only once"}, txn="once")
    second = await alice.send(room_id, {"msgtype": "m.text", "body": "only once"}, txn="once")
    ensure(first == second, f"the same transaction ID created {first} and {second}")
    await exchange_text(alice, bob, room_id, "after once")
    got = [e for _, e in bob.events if getattr(e, "body", None) == "only once"]
    ensure(len(got) == 1, f"the event arrived {len(got)} times")


async def file(sender, reader, room_id, size):
    """Sends an encrypted file and checks that it arrives unchanged."""
    data = secrets.token_bytes(size)
    path = os.path.join(sender.store, "upload.bin")
    with open(path, "wb") as out:
        out.write(data)
    with open(path, "rb") as source:
        response, keys = await sender.client.upload(
            source, "application/octet-stream", f"{size}.bin", encrypt=True, filesize=size
        )
    uri = expect(response, nio.UploadResponse).content_uri
    content = {
        "msgtype": "m.file",
        "body": f"{size}.bin",
        "info": {"size": size, "mimetype": "application/octet-stream"},
        "file": {"url": uri, "key": keys["key"], "iv": keys["iv"], "hashes": keys["hashes"], "v": keys["v"]},
    }
    await sender.send(room_id, content)
    event = await reader.wait_for_event(
        "the file", room_id, lambda e: isinstance(e, nio.RoomEncryptedFile) and e.url == uri
    )
    response = expect(await reader.client.download(event.url), nio.MemoryDownloadResponse)
    ensure(response.body != data, "the file on the server is not encrypted")
    plain = decrypt_attachment(response.body, event.key["k"], event.hashes["sha256"], event.iv)
    ensure(plain == data, f"received {len(plain)} bytes that differ from the {size} sent")


async def reaction(sender, reader, room_id, target):
    """Sends a reaction, and checks that it arrives and that the server lists it as a relation."""
    content = {"m.relates_to": {"rel_type": "m.annotation", "event_id": target, "key": "🐢"}}
    event_id = await sender.send(room_id, content, "m.reaction")
    event = await reader.wait_for_event("the reaction", room_id, lambda e: isinstance(e, nio.ReactionEvent))
    ensure(event.key == "🐢" and event.reacts_to == target, f"another reaction arrived: {event}")
    found = []
    relations = reader.client.room_get_event_relations(room_id, target, RelationshipType.annotation)
    async for related in relations:
        found.append(related.event_id)
    ensure(found == [event_id], f"/relations lists {found} instead of [{event_id}]")


async def redaction(sender, reader, room_id):
    """Redacts a message, and checks that the other user sees it and that the server removes the content."""
    event_id = await exchange_text(sender, reader, room_id, "not for long")
    expect(await sender.client.room_redact(room_id, event_id, reason="gone"), nio.RoomRedactResponse)
    await reader.wait_for_event(
        "the redaction", room_id, lambda e: isinstance(e, nio.RedactionEvent) and e.redacts == event_id
    )
    response = expect(await reader.client.room_get_event(room_id, event_id), nio.RoomGetEventResponse)
    ensure(isinstance(response.event, nio.RedactedEvent), f"the event is still {response.event}")
    ensure(not response.event.source["content"], f"the content is still {response.event.source['content']}")


async def typing(sender, reader, room_id):
    """Checks that typing notifications start and stop."""
    for state, users in ((True, [sender.id]), (False, [])):
        reader.ephemeral.clear()
        expect(await sender.client.room_typing(room_id, state, timeout=20_000), nio.RoomTypingResponse)
        await wait_until(
            f"typing={state} for the other user",
            lambda users=users: any(
                room == room_id and isinstance(e, nio.TypingNoticeEvent) and e.users == users
                for room, e in reader.ephemeral
            ),
        )


async def receipts(sender, reader, room_id):
    """Reads a message, and checks the receipt, the unread count and the read marker."""
    event_id = await exchange_text(sender, reader, room_id, "read me")
    room = reader.client.rooms[room_id]
    await wait_until("an unread notification", lambda: (room.unread_notifications or 0) > 0)
    expect(await reader.client.update_receipt_marker(room_id, event_id), nio.UpdateReceiptMarkerResponse)
    await wait_until(
        "the sender to receive the receipt",
        lambda: any(
            room == room_id
            and isinstance(e, nio.ReceiptEvent)
            and any(r.event_id == event_id and r.user_id == reader.id for r in e.receipts)
            for room, e in sender.ephemeral
        ),
    )
    await wait_until("no unread notifications", lambda: room.unread_notifications == 0)
    expect(await reader.client.room_read_markers(room_id, event_id, event_id), nio.RoomReadMarkersResponse)
    await wait_until("the fully-read marker", lambda: room.fully_read_marker == event_id)


async def state(alice, bob, room_id):
    """Changes room state, and checks what the other user sees and that changes without permission are refused."""
    expect(await alice.client.room_put_state(room_id, "m.room.topic", {"topic": "turtles"}), nio.RoomPutStateResponse)
    await wait_until("the topic to arrive with sync", lambda: bob.client.rooms[room_id].topic == "turtles")
    response = expect(await bob.client.room_get_state_event(room_id, "m.room.topic"), nio.RoomGetStateEventResponse)
    ensure(response.content == {"topic": "turtles"}, f"the topic is {response.content}")
    response = expect(await bob.client.room_get_state(room_id), nio.RoomGetStateResponse)
    types = {event["type"] for event in response.events}
    expected = {"m.room.create", "m.room.member", "m.room.power_levels", "m.room.encryption", "m.room.topic"}
    ensure(expected <= types, f"/state lacks {expected - types}")
    refused = await bob.client.room_put_state(room_id, "m.room.topic", {"topic": "mine"})
    ensure(getattr(refused, "status_code", None) == "M_FORBIDDEN", f"changing the topic without permission: {refused}")
    missing = await bob.client.room_get_state_event(room_id, "org.example.nothing")
    ensure(getattr(missing, "status_code", None) == "M_NOT_FOUND", f"reading missing state returned {missing}")
    members = expect(await alice.client.joined_members(room_id), nio.JoinedMembersResponse)
    ensure({m.user_id for m in members.members} == {alice.id, bob.id}, f"the members are {members.members}")


async def profile(alice, bob, room_id):
    """Changes a display name, and checks it in the profile and in the room."""
    expect(await bob.client.set_displayname("Bob the Turtle"), nio.ProfileSetDisplayNameResponse)
    response = expect(await alice.client.get_profile(bob.id), nio.ProfileGetResponse)
    ensure(response.displayname == "Bob the Turtle", f"the profile contains {response.displayname!r}")
    room = alice.client.rooms[room_id]
    await wait_until("the new name in the room", lambda: room.user_name(bob.id) == "Bob the Turtle")


async def verify(alice, bob):
    """Verifies two devices with emojis, with to-device messages."""
    device = alice.client.device_store[bob.id][bob.client.device_id]
    expect(await alice.client.start_key_verification(device), nio.ToDeviceResponse)

    def started():
        return next((e for e in bob.to_device if isinstance(e, nio.KeyVerificationStart)), None)

    txn = (await wait_until("bob to receive the verification request", started)).transaction_id
    expect(await bob.client.accept_key_verification(txn), nio.ToDeviceResponse)
    sas_a, sas_b = alice.client.key_verifications[txn], bob.client.key_verifications[txn]
    await wait_until("both keys", lambda: {sas_a.state, sas_b.state} == {SasState.key_received})
    ensure(sas_a.get_emoji() == sas_b.get_emoji(), "the emojis differ")
    for user in (alice, bob):
        expect(await user.client.confirm_short_auth_string(txn), nio.ToDeviceResponse)
    await wait_until("both to be verified", lambda: sas_a.verified and sas_b.verified)


async def pagination(alice, bob, room_id):
    """Loads older messages in pages, and checks that they are complete and in order."""
    sent = [await alice.send_text(room_id, f"page {n}") for n in range(25)]
    await bob.wait_for_text(room_id, "page 24")
    token, received = bob.client.next_batch, []
    for _ in range(20):
        response = expect(await bob.client.room_messages(room_id, token, limit=7), nio.RoomMessagesResponse)
        received.extend(event.event_id for event in response.chunk)
        if response.end is None or not response.chunk:
            break
        token = response.end
    found = [event_id for event_id in reversed(received) if event_id in set(sent)]
    ensure(found == sent, f"found {len(found)} of {len(sent)} messages, or in the wrong order")
    ensure(len(received) == len(set(received)), "an event is on two pages")
    response = expect(await bob.client.room_context(room_id, sent[12], limit=4), nio.RoomContextResponse)
    near = [e.event_id for e in reversed(response.events_before)] + [e.event_id for e in response.events_after]
    ensure(near == sent[10:12] + sent[13:15], f"/context returned {near}")


async def raw_sync(user, since, **query):
    """Sends a `/sync` request directly, because nio would use its token for the next one."""
    return await user.plain().ask("GET", f"{CLIENT}/sync?" + urlencode({"since": since, "timeout": 0, **query}))


async def old_token(alice, bob, room_id):
    """Checks that an old sync token returns exactly the messages since then, also if it is used again or limited."""
    token = bob.client.next_batch
    sent = [await alice.send_text(room_id, f"since {n}") for n in range(6)]
    await bob.wait_for_text(room_id, "since 5")
    for attempt in ("first", "second"):
        joined = (await raw_sync(bob, token))["rooms"]["join"][room_id]["timeline"]
        got = [event["event_id"] for event in joined["events"]]
        ensure(got == sent, f"the {attempt} request returned {got} instead of {sent}")
        ensure(not joined.get("limited", False), "the timeline is limited although nothing is missing")
    limit = '{"room":{"timeline":{"limit":2}}}'
    timeline = (await raw_sync(bob, token, filter=limit))["rooms"]["join"][room_id]["timeline"]
    got = [event["event_id"] for event in timeline["events"]]
    ensure(got == sent[4:] and timeline["limited"], f"limit 2 returned {got}, limited={timeline.get('limited')}")
    response = await bob.client.room_messages(room_id, timeline["prev_batch"], token, limit=50)
    rest = [event.event_id for event in reversed(expect(response, nio.RoomMessagesResponse).chunk)]
    ensure(rest == sent[:4], f"{rest} instead of {sent[:4]} between prev_batch and the old token")


async def restart(alice, bob, room_id):
    """Restarts Bob's client, and checks that it receives only the message that it missed."""
    await exchange_text(alice, bob, room_id, "before the restart")
    reopened = await bob.reopen()
    missed = await alice.send_text(room_id, "while bob was away")
    reopened.start()
    event = await reopened.wait_for_text(room_id, "while bob was away")
    ensure(event.event_id == missed, f"{event.event_id} instead of {missed}")
    texts = [e.body for _, e in reopened.events if isinstance(e, nio.RoomMessageText)]
    ensure(texts == ["while bob was away"], f"the restarted client received {texts}")
    await exchange_text(reopened, alice, room_id, "bob is back")
    return reopened


async def remove_device(alice, url, password):
    """Removes another device with the password, and checks that its token is refused."""
    other = TestUser(url, alice.name, password, os.path.join(alice.store, "other"))
    await other.login("to be removed")
    device_id = other.client.device_id
    listed = expect(await alice.client.devices(), nio.DevicesResponse)
    ensure(device_id in [device.id for device in listed.devices], f"{device_id} is not in the device list")
    challenge = expect(await alice.client.delete_devices([device_id]), nio.DeleteDevicesAuthResponse)
    auth = {"type": "m.login.password", "session": challenge.session, "password": "wrong",
            "identifier": {"type": "m.id.user", "user": alice.id}}
    refused = await alice.client.delete_devices([device_id], auth)
    ensure(not isinstance(refused, nio.DeleteDevicesResponse), "a device was removed with a wrong password")
    auth["password"] = password
    expect(await alice.client.delete_devices([device_id], auth), nio.DeleteDevicesResponse)
    response = await other.client.whoami()
    ensure(getattr(response, "status_code", None) == "M_UNKNOWN_TOKEN", f"the removed device received {response}")
    await other.client.close()


async def leave(alice, bob, room_id):
    """Leaves a room, and checks that both users see it and that sending is refused."""
    token = bob.client.next_batch
    expect(await bob.client.room_leave(room_id), nio.RoomLeaveResponse)
    rooms = (await raw_sync(bob, token))["rooms"]
    ensure(room_id not in rooms.get("join", {}), "sync still lists the room as joined")
    timeline = rooms["leave"][room_id]["timeline"]["events"]
    own = [e["content"]["membership"] for e in timeline if e.get("state_key") == bob.id]
    ensure(own == ["leave"], f"the timeline contains the own memberships {own}")
    await wait_until("alice to see that bob left", lambda: bob.id not in alice.client.rooms[room_id].users)
    content = {"msgtype": "m.text", "body": "still here?"}
    response = bob.plain().request("PUT", f"{CLIENT}/rooms/{room_id}/send/m.room.message/after", content)
    body = response.json()
    ensure((response.status, body.get("errcode")) == (403, "M_FORBIDDEN"), f"sending returned {response.status} {body}")
    expect(await bob.client.room_forget(room_id), nio.RoomForgetResponse)


async def logout(bob):
    """Signs out and checks that the token is refused."""
    if bob.loop_task:
        bob.loop_task.cancel()
    token = bob.client.access_token
    expect(await bob.client.logout(), nio.LogoutResponse)
    bob.client.access_token = token
    response = await bob.client.whoami()
    ensure(getattr(response, "status_code", None) == "M_UNKNOWN_TOKEN", f"after signing out: {response}")


async def create_user(url, name, store):
    """Registers a user, signs in with the password on a new device, and waits for the first sync."""
    registration = TestUser(url, name, f"{name} has a password", store)
    await registration.register()
    await registration.client.close()
    user = TestUser(url, name, registration.password, store)
    await user.login()
    user.start()
    await wait_until("the first sync", lambda: user.client.next_batch)
    await wait_until("the device keys to be uploaded", lambda: user.client.olm.account.shared)
    return user


async def run_steps(report, url, stores):
    """Runs all steps."""
    run = secrets.token_hex(3)
    alice = create_user(url, f"alice{run}", os.path.join(stores, "alice"))
    alice = await report.require("alice registers, signs in and syncs", alice)
    bob = create_user(url, f"bob{run}", os.path.join(stores, "bob"))
    bob = await report.require("bob registers, signs in and syncs", bob)
    room = await report.require("alice creates an encrypted room and bob joins", create_shared_room(alice, bob))
    first = await report.require("bob decrypts a message of alice", exchange_text(alice, bob, room, "hello bob"))
    await report.require("alice decrypts a message of bob", exchange_text(bob, alice, room, "hello alice"))
    await report.check("a repeated transaction creates one event", same_transaction(alice, bob, room))
    await report.check("an encrypted file of 200 kB arrives unchanged", file(alice, bob, room, 200_000))
    await report.check("a reaction arrives and is listed", reaction(bob, alice, room, first))
    await report.check("a redaction arrives", redaction(alice, bob, room))
    await report.check("typing notifications arrive", typing(alice, bob, room))
    await report.check("messages are counted as unread until they are read", receipts(alice, bob, room))
    await report.check("room state is changed and protected", state(alice, bob, room))
    await report.check("a new display name arrives", profile(alice, bob, room))
    await report.check("two devices are verified with emojis", verify(alice, bob))
    await report.check("earlier messages load in order", pagination(alice, bob, room))
    await report.check("an old sync token returns all messages since then", old_token(alice, bob, room))
    bob = await report.require("bob restarts and receives the missed message", restart(alice, bob, room))
    await report.check("alice removes another device with her password", remove_device(alice, url, alice.password))
    await report.check("bob leaves and both see it", leave(alice, bob, room))
    # Only a server that `run` has started can be given an administrator.
    if secret := os.environ.get("ALPHORN_SHARED_SECRET"):
        await report.check("a new device of bob answers an alert", answer_alert(alice, bob, secret))

    async def both_sync():
        alice.check_syncing()
        bob.check_syncing()

    await report.check("sync was never interrupted", both_sync())
    await report.check("the access token is refused after signing out", logout(bob))
    await asyncio.gather(alice.stop(), bob.stop())


async def main():
    """Parses the options, runs the steps and prints the totals."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--url", required=True, help="base URL of the server under test")
    options = parser.parse_args()
    report = Report()
    with tempfile.TemporaryDirectory(prefix="nio-stores-") as stores:
        try:
            await run_steps(report, options.url.rstrip("/"), stores)
        except Aborted:
            print("# nio: aborted, because the remaining steps depend on the one that failed")
    return 0 if report.finish() else 1


if __name__ == "__main__":
    code = asyncio.run(main())
    sys.stdout.flush()
    # Exit directly, because tasks of an aborted scenario may still have open connections.
    os._exit(code)
