"""A bridge made with mautrix for Python exchanges encrypted messages with a person, who uses another node. It runs in
both modes that mautrix bridges have: with keys in transactions, and with /sync."""

import asyncio
import json
import logging
import secrets

from cluster import User, until
from testbed.client import CLIENT, PASSWORD
from testbed.processes import free_port, workplace
from testbed.servers import start_cluster
from mautrix.appservice import AppService, ASStateStore
from mautrix.client import Client
from mautrix.client.state_store import MemoryStateStore
from mautrix.crypto import MemoryCryptoStore, OlmMachine, StateStore
from mautrix.types import EncryptionKeyAlgorithm, EventType, TrustState


class Rooms(MemoryStateStore, ASStateStore, StateStore):
    def __init__(self):
        MemoryStateStore.__init__(self)
        ASStateStore.__init__(self)

    async def find_shared_rooms(self, user_id):
        return [room for room, members in self.members.items() if user_id in members]


class Keys(MemoryCryptoStore):
    async def put_cross_signing_key(self, user_id, usage, key):
        # The store in memory cannot replace a key.
        self._cross_signing_keys.get(user_id, {}).pop(usage, None)
        await super().put_cross_signing_key(user_id, usage, key)


async def start_encryption(client):
    client.crypto = OlmMachine(client, Keys(client.mxid, "key"), client.state_store)
    await client.crypto.load()
    await client.crypto.share_keys()


async def start_person(url, user_id, device, token):
    """Returns a syncing client, and the list of texts that it has decrypted."""
    client, texts = Client(user_id, device, base_url=url, token=token, state_store=Rooms()), []
    await start_encryption(client)

    @client.on(EventType.ROOM_MESSAGE)
    async def receive(event):
        if event.get("mautrix", {}).get("was_encrypted"):
            texts.append(event.content.body)

    client.start(None)
    return client, texts


async def start_bridge(anna, url, name, uses_transactions):
    """Starts a bridge whose ghost repeats all encrypted messages."""
    port, as_token, hs_token, rooms = free_port(), secrets.token_hex(), secrets.token_hex(), Rooms()
    registration = {
        "id": name,
        "url": f"http://localhost:{port}",
        "as_token": as_token,
        "hs_token": hs_token,
        "sender_localpart": f"{name}bot",
        "namespaces": {"users": [{"regex": rf"^@{name}_.*:localhost$", "exclusive": True}]},
        "de.sorunome.msc2409.push_ephemeral": True,
        "org.matrix.msc3202": uses_transactions,
    }
    await anna.add_bridge(json.dumps(registration))
    options = {"state_store": rooms, "ephemeral_events": True, "encryption_events": uses_transactions}
    service = AppService(url, "localhost", as_token, hs_token, f"{name}bot", name, **options)
    await service.start("127.0.0.1", port)
    await service.intent.appservice_ping(name)
    await service.intent.ensure_registered()
    bot = Client(service.bot_mxid, base_url=url, token=as_token, state_store=rooms)
    await bot.create_device_msc4190("", "Bridge")
    await start_encryption(bot)
    machine, ghost = bot.crypto, service.intent.user(f"@{name}_ghost:localhost")
    await machine.generate_recovery_key()
    if uses_transactions:
        service.otk_handler = machine.handle_as_otk_counts
        service.device_list_handler = machine.handle_as_device_lists
        service.to_device_handler = machine.handle_as_to_device_event
    else:
        bot.start(None)

    @service.matrix_event_handler
    async def repeat(event):
        if event.type == EventType.ROOM_ENCRYPTED and event.sender == anna.user_id:
            await machine.wait_for_session(event.room_id, event.content.session_id, timeout=10)
            text = (await machine.decrypt_megolm_event(event)).content.body
            content = await bot.encrypt(event.room_id, EventType.ROOM_MESSAGE, {"msgtype": "m.text", "body": f"re {text}"})
            await ghost.send_message_event(event.room_id, EventType.ROOM_ENCRYPTED, content)

    return service, bot, ghost


async def check_mode(nodes, name, uses_transactions):
    anna = User(nodes[0]["url"], f"anna.{name}")
    service, bot, ghost = await start_bridge(anna, nodes[1]["url"], name, uses_transactions)
    encryption = {"type": "m.room.encryption", "content": {"algorithm": "m.megolm.v1.aes-sha2"}}
    room = await service.intent.create_room(initial_state=[encryption], invitees=[anna.user_id, ghost.mxid])
    await ghost.ensure_joined(room)
    await anna.ask("POST", f"{CLIENT}/join/{room}", {})

    async def talk(client, texts):
        word = secrets.token_hex(8)
        await client.send_text(room, word)
        await until("the reply of the bridge is decrypted", lambda: f"re {word}" in texts)

    first, texts = await start_person(anna.url, anna.user_id, anna.device, anna.token)
    await talk(first, texts)
    device = await first.crypto.get_or_fetch_device(bot.mxid, bot.device_id)
    assert await first.crypto.resolve_trust(device) >= TrustState.CROSS_SIGNED_UNTRUSTED, "the bridge is not verified"
    print(f"ok - {name}: a verified bridge decrypts a message, and the person decrypts its reply")

    login = await anna.ask("POST", f"{CLIENT}/login", {"type": "m.login.password", "user": anna.user_id, "password": PASSWORD})
    second, texts = await start_person(anna.url, anna.user_id, login["device_id"], login["access_token"])

    async def knows_device():
        return login["device_id"] in await bot.crypto.crypto_store.get_devices(anna.user_id)

    await until("the bridge learns of the new device", knows_device)
    await talk(second, texts)
    print(f"ok - {name}: a new device of the person receives keys")

    async def count_keys():
        return (await bot.upload_keys())[EncryptionKeyAlgorithm.SIGNED_CURVE25519]

    async def has_new_keys():
        return await count_keys() > 20

    for _ in range(await count_keys() - 1):
        await anna.ask("POST", f"{CLIENT}/keys/claim", {"one_time_keys": {bot.mxid: {bot.device_id: "signed_curve25519"}}})
    await until("the bridge replaces its one-time keys", has_new_keys)
    print(f"ok - {name}: the bridge replaces claimed one-time keys")
    for client in (first, second, bot):
        client.stop()
        await client.api.session.close()
    await service.stop()


async def main(nodes):
    await check_mode(nodes, "transactions", True)
    await check_mode(nodes, "sync", False)


logging.basicConfig(level=logging.ERROR)
with workplace("bridges") as folder:
    asyncio.run(main(start_cluster(folder)))
