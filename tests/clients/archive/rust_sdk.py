"""A person with matrix-rust-sdk, through the bindings that Element X uses.

Each line of standard input is a JSON object with a method of Person in "do", and its arguments. Standard output has a result
for each, and {"event": ID} or {"why": TEXT} when the send queue has sent an event or has given up.
"""

import asyncio
import base64
import json
import os
import sys

import matrix_sdk_python as sdk
from matrix_sdk_python._generated.matrix_sdk_crypto import CollectStrategy


def write(**line):
    os.write(1, f"{json.dumps(line)}\n".encode())


class QueueListener:
    """The send queue stops after a failure, until the application starts it again. The SDK calls this from its threads."""

    def __init__(self, client):
        self.client, self.loop = client, asyncio.get_running_loop()

    async def resume(self):
        await asyncio.sleep(1)
        await self.client.enable_all_send_queues(True)

    def on_update(self, _room, update):
        if update.is_sent_event():
            write(event=update.event_id)
        elif update.is_send_error() and update.is_recoverable:
            asyncio.run_coroutine_threadsafe(self.resume(), self.loop)
        elif update.is_send_error():
            write(why=str(update.error))


class Person:
    async def sign_in(self, url, name, password, store, strict):
        builder = sdk.ClientBuilder().homeserver_url(url).session_paths(store, store)
        builder = builder.sliding_sync_version_builder(sdk.SlidingSyncVersionBuilder.DISCOVER_NATIVE)
        if strict:
            builder = builder.room_key_recipient_strategy(CollectStrategy.IDENTITY_BASED_STRATEGY)
        self.client = await builder.auto_enable_cross_signing(True).build()
        await self.client.login(name, password, "Drill", None)
        await self.client.encryption().wait_for_e2ee_initialization_tasks()
        self.subscription = await self.client.subscribe_to_send_queue_updates(QueueListener(self.client))
        self.sync = await self.client.sync_service().with_offline_mode().finish()
        await self.sync.start()

    async def open(self, room):
        rooms = self.sync.room_list_service()
        self.room = rooms.room(room)
        await rooms.subscribe_to_rooms([room])
        self.timeline = await self.room.timeline()

    async def say(self, text):
        await self.timeline.send(sdk.message_event_content_from_markdown(text))

    async def edit(self, event, text):
        await self.room.edit(event, sdk.message_event_content_from_markdown(text))

    async def redact(self, event, reason):
        await self.room.redact(event, reason)

    async def attach(self, name, mime, data):
        data = base64.b64decode(data)
        source = sdk.UploadSource.DATA(data, name)
        upload = sdk.UploadParameters(source=source, caption=None, formatted_caption=None, mentions=None, in_reply_to=None)
        info = sdk.FileInfo(mimetype=mime, size=len(data), thumbnail_info=None, thumbnail_source=None)
        await self.timeline.send_file(upload, info).join()


async def main():
    person = Person()
    while line := await asyncio.to_thread(sys.stdin.readline):
        command = json.loads(line)
        try:
            await getattr(person, command.pop("do"))(**command)
            write(result="ok")
        except Exception as error:
            write(result=repr(error))
    os._exit(0)


asyncio.run(main())
