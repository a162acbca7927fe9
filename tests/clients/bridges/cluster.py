"""The administrator who connects a bridge to a cluster."""

import asyncio
from functools import partial

from testbed.client import Client
from testbed.servers import SHARED_SECRET
from testbed.waiting import eventually

until = partial(eventually, seconds=180, pause=0.2)


class User(Client):
    """Its requests leave the event loop free for the bridge."""

    def __init__(self, url, name):
        super().__init__(url)
        self.register_administrator(name, SHARED_SECRET)

    async def add_bridge(self, registration):
        await self.ask("POST", "/_alphorn/v1/appservices/services", {"registration": registration})

    async def send(self, room, text):
        await asyncio.to_thread(self.say, room, text)
