"""A user with matrix-nio on one device, and the events that its sync loop received."""

import asyncio
import os

import nio
from testbed.client import Client
from testbed.report import ensure, wait_until
from testbed.waiting import Failure

SYNC_FILTER = {"room": {"timeline": {"limit": 50}, "state": {"lazy_load_members": True}}}


def expect(response, response_type):
    """Returns the response, or fails if it is not of the expected type."""
    ensure(isinstance(response, response_type), f"expected {response_type.__name__}, got {response}")
    return response


class TestUser:
    """A user on one device."""

    def __init__(self, url, name, password, store):
        self.url, self.name, self.password, self.store = url, name, password, store
        os.makedirs(store, exist_ok=True)
        config = nio.AsyncClientConfig(
            encryption_enabled=True, store_sync_tokens=True, max_limit_exceeded=0, max_timeouts=0
        )
        self.client = nio.AsyncClient(url, name, store_path=store, config=config)
        self.events, self.ephemeral, self.to_device, self.errors = [], [], [], []
        self.loop_task = None
        self.client.add_event_callback(lambda room, event: self.events.append((room.room_id, event)), nio.Event)
        self.client.add_event_callback(
            lambda room, event: self.events.append((room.room_id, event)), nio.InviteEvent
        )
        self.client.add_ephemeral_callback(
            lambda room, event: self.ephemeral.append((room.room_id, event)), (nio.TypingNoticeEvent, nio.ReceiptEvent)
        )
        self.client.add_to_device_callback(self.to_device.append, (nio.ToDeviceEvent,))
        self.client.add_response_callback(self.record_error, nio.ErrorResponse)

    async def record_error(self, response):
        """Records an error of the sync loop for `check_syncing`."""
        self.errors.append(str(response))

    @property
    def id(self):
        """The full user ID."""
        return self.client.user_id

    def plain(self):
        """Returns a client for requests that bypass nio, with the same session."""
        return Client(self.url, self.client.access_token)

    async def register(self):
        """Registers the user, which also signs in a first device."""
        expect(await self.client.register(self.name, self.password, "registration"), nio.RegisterResponse)
        return self.client.user_id

    async def login(self, device="nio"):
        """Signs in with the password."""
        expect(await self.client.login(self.password, device_name=device), nio.LoginResponse)

    def start(self):
        """Starts the sync loop, which also uploads, queries and claims keys."""
        self.loop_task = asyncio.create_task(
            self.client.sync_forever(timeout=10_000, sync_filter=SYNC_FILTER, full_state=True)
        )

    async def stop(self):
        """Stops the sync loop and closes the connections, but keeps the store."""
        if self.loop_task:
            self.loop_task.cancel()
            await asyncio.gather(self.loop_task, return_exceptions=True)
        await self.client.close()

    def check_syncing(self):
        """Fails if the sync loop ended or received an error."""
        ensure(self.loop_task and not self.loop_task.done(), f"the sync loop of {self.name} ended: {self.loop_task}")
        ensure(not self.errors, f"the sync loop of {self.name} received errors: {self.errors}")

    async def reopen(self):
        """Opens the same device again from its store, as after a restart of the program."""
        await self.stop()
        reopened = TestUser(self.url, self.name, self.password, self.store)
        reopened.client.restore_login(self.client.user_id, self.client.device_id, self.client.access_token)
        return reopened

    async def wait_for_event(self, description, room_id, matches):
        """Waits for an event in a room for which `matches` is true."""

        def find():
            return next((e for room, e in self.events if room == room_id and matches(e)), None)

        try:
            return await wait_until(f"{self.name} to receive {description}", find)
        except Failure as failure:
            newest = [f"{type(e).__name__}: {getattr(e, 'body', '')}" for room, e in self.events[-8:]]
            raise Failure(f"{failure}; the newest events: {newest}") from failure

    async def wait_for_text(self, room_id, body):
        """Waits for a decrypted text message."""
        return await self.wait_for_event(
            f"the text {body!r}", room_id, lambda e: isinstance(e, nio.RoomMessageText) and e.body == body
        )

    async def send(self, room_id, content, event_type="m.room.message", txn=None):
        """Sends an event, encrypted if the room is."""
        response = await self.client.room_send(room_id, event_type, content, tx_id=txn, ignore_unverified_devices=True)
        return expect(response, nio.RoomSendResponse).event_id

    async def send_text(self, room_id, body):
        """Sends a text message."""
        return await self.send(room_id, {"msgtype": "m.text", "body": body})
