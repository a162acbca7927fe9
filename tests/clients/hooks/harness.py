"""A server whose hooks may reach loopback."""

from functools import partial

from testbed import servers, waiting
from testbed.client import NOT_YET

INTEGRATIONS = "/_alphorn/v1/integrations"
SETTINGS = "server_name = 'localhost'\nhooks.internal_hosts = ['127.0.0.1']"

until = partial(waiting.until, seconds=30, despite=NOT_YET)


class Server(servers.Server):
    def hook(self, kind, url="", **settings):
        """Creates a room and a hook. Returns the room and the hook's secrets."""
        room = self.room()
        hook = {"room_id": room, "url": url, "settings": {"kind": kind, "name": "beds", **settings}}
        return room, self.call("POST", f"{INTEGRATIONS}/hooks", hook)
