"""The encrypted room into which a newcomer comes. Anna uses the web client there, and Beat matrix-nio."""

import asyncio
import json
import subprocess
from pathlib import Path
from urllib.parse import quote

import nio
from nio_user import TestUser, expect
from programs import FOLDER, until
from testbed.client import ADMIN, CLIENT, PASSWORD, Client

BROWSERS = Path(__file__).parents[3] / "web/e2e/newcomer.mjs"
ENCRYPTION = {"type": "m.room.encryption", "content": {"algorithm": "m.megolm.v1.aes-sha2"}}
REPLY = "I am in."


class Ward:
    """Gives the room to a group of `size` people, and lets Anna write there. The server's clock is `ahead_s` ahead."""

    def __init__(self, server, group, size, ahead_s):
        self.url = server.url
        self.room = server.room(name="Ward 4", initial_state=[ENCRYPTION])
        for name in ("anna", "beat"):
            server.output("user", "add", name, "--password-stdin", input=PASSWORD)
            server.call("POST", f"{CLIENT}/rooms/{quote(self.room)}/invite", {"user_id": f"@{name}:example.test"})
            colleague = Client(server.url).log_in(name)
            colleague.join(self.room)
            colleague.call("POST", f"{CLIENT}/logout", {})
        self.beat = asyncio.run(self.sign_in_beat())

        def members():
            return server.call("GET", f"{CLIENT}/rooms/{quote(self.room)}/joined_members")["joined"]

        expected = len(members()) + size
        server.call("PUT", f"{ADMIN}/groups/{group}/rooms/{quote(self.room)}", {})
        until("the group is in its room", lambda: len(members()) >= expected)

        command = ["node", BROWSERS, server.url, PASSWORD, str(ahead_s)]
        self.browsers = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.browsers.stdout.readline() == "written\n"

    async def sign_in_beat(self):
        beat = TestUser(self.url, "beat", PASSWORD, str(FOLDER / "nio"))
        await beat.login()
        expect(await beat.client.keys_upload(), nio.KeysUploadResponse)
        await beat.client.close()
        return beat

    def welcome(self, link, name):
        """The newcomer enters, reads Anna's message and replies. Returns what she had to do until she could read."""
        output, _ = self.browsers.communicate(json.dumps({"link": link, "name": name, "reply": REPLY}))
        assert self.browsers.returncode == 0
        return json.loads(output)

    def read_reply(self, sender):
        async def read():
            beat = await self.beat.reopen()
            beat.start()
            event = await beat.wait_for_text(self.room, REPLY)
            await beat.stop()
            return event

        event = asyncio.run(read())
        assert event.decrypted and event.sender == sender, event
