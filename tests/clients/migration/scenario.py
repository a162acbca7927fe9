"""Replaces a real Synapse by Alphorn under two encrypted clients, exports, and lets slack-export-viewer read the export."""

import argparse
import asyncio
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import nio
from testbed.processes import free_port, kill_all, stop
from testbed.report import Aborted, Report, ensure
from nio_user import TestUser, expect
from sample import PASSWORD, Sample
from servers import alphorn, start_cluster, start_postgres, start_synapse


async def sync(user):
    """Syncs once from the client's last token, and does what its sync loop would."""
    client = user.client
    expect(await client.sync(timeout=0), nio.SyncResponse)
    if client.should_upload_keys:
        expect(await client.keys_upload(), nio.KeysUploadResponse)
    if client.should_query_keys:
        expect(await client.keys_query(), nio.KeysQueryResponse)


async def say(user, room, text):
    await sync(user)
    content = {"msgtype": "m.text", "body": text}
    expect(await user.client.room_send(room, "m.room.message", content, ignore_unverified_devices=True), nio.RoomSendResponse)


async def check_reads(user, room, texts):
    """Checks that the client decrypts these messages from the server's history."""
    await sync(user)
    page = expect(await user.client.room_messages(room, user.client.next_batch, limit=100), nio.RoomMessagesResponse)
    found = [event.body for event in reversed(page.chunk) if isinstance(event, nio.RoomMessageText) and event.decrypted]
    ensure(found == texts, f"{user.name} decrypts {found}, expected {texts}")


def contents(folder):
    return {path.relative_to(folder): path.read_bytes() for path in pathlib.Path(folder).rglob("*") if path.is_file()}


class Scenario:
    def __init__(self, options, folder):
        self.options, self.folder, self.port = options, folder, free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.users = [TestUser(self.url, name, PASSWORD, f"{self.folder}/{name}") for name in ["anna", "ben", "cleo"]]
        self.words = [os.urandom(6).hex() for _ in range(5)]

    async def use_synapse(self):
        database = start_postgres(self.folder) if self.options.postgres else None
        self.synapse, self.config = start_synapse(self.folder, self.port, database)
        self.sample = Sample(self.url)

    async def talk_before(self):
        for user in self.users:
            await user.register()
            await sync(user)
        anna, ben, _ = self.users
        encryption = nio.EnableEncryptionBuilder().as_dict()
        self.room = expect(await anna.client.room_create(invite=[ben.id], initial_state=[encryption]), nio.RoomCreateResponse).room_id
        expect(await ben.client.join(self.room), nio.JoinResponse)
        await say(anna, self.room, self.words[0])
        await check_reads(ben, self.room, self.words[:1])

    def run_import(self, *options):
        keep = ["--keep-signing-key"] if self.options.cluster else []
        report = self.importer.run("import", "synapse", self.config, *keep, *options)["report"]
        ensure(not report["notes"], report["notes"])
        return report["counts"]

    async def import_early(self):
        if self.options.cluster:
            self.importer, self.server = start_cluster(self.folder, self.port)
        else:
            self.importer = self.server = alphorn(self.folder, "alphorn", self.port)
        rehearsed, imported = self.run_import("--rehearse"), self.run_import()
        ensure(imported["events"] > 0 and rehearsed == imported, f"rehearsed {rehearsed}, imported {imported}")

    async def stop_synapse(self):
        # Anna does not sync again, so the key of this message waits for her device.
        await say(self.users[1], self.room, self.words[1])
        await self.stop_sample()

    async def stop_sample(self):
        self.sample.change()
        self.sample.note_answers()
        stop(self.synapse)

    async def move(self):
        if self.options.cluster:
            self.server.start()
        counts = self.run_import()
        ensure(counts.get("events") == 2 and "accounts" not in counts, counts)
        ensure(self.run_import() == {}, "a third import has added something")
        if not self.options.cluster:
            self.server.start()
        await asyncio.sleep(1)

    async def compare(self):
        self.sample.compare_answers()

    async def talk_after(self):
        anna, ben, _ = self.users
        ensure(anna.client.next_batch.startswith("s"), "the client does not have Synapse's token")
        await say(anna, self.room, self.words[2])
        await say(ben, self.room, self.words[3])
        for user in [anna, ben]:
            await check_reads(user, self.room, self.words[:4])

    async def talk_to_newcomer(self):
        anna, _, cleo = self.users
        expect(await anna.client.room_invite(self.room, cleo.id), nio.RoomInviteResponse)
        expect(await cleo.client.join(self.room), nio.JoinResponse)
        await say(anna, self.room, self.words[4])
        await check_reads(cleo, self.room, self.words[4:])

    async def sign_in(self):
        for password in ["Zürich fine café", PASSWORD]:
            self.sample.login("carla", "NEW", password)
        self.sample.call(None, "POST", "/refresh", {"refresh_token": self.sample.phone["refresh_token"]})
        self.server.run("store", "check")

    async def export_twice(self):
        self.server.run("export", f"{self.folder}/one")
        other = alphorn(self.folder, "other")
        other.run("import", "alphorn", f"{self.folder}/one")
        other.run("export", f"{self.folder}/two")
        one, two = contents(f"{self.folder}/one"), contents(f"{self.folder}/two")
        different = [str(name) for name in one.keys() | two.keys() if one.get(name) != two.get(name)]
        ensure(b"the rota" in one.values() and not different, f"the file is missing, or these differ: {different}")

    async def view_slack_export(self):
        self.server.run("export", "--format", "slack", f"{self.folder}/slack.zip")
        viewer = [f"{os.path.dirname(sys.executable)}/slack-export-viewer", "-z", "slack.zip", "--html-only", "--no-browser"]
        result = subprocess.run(viewer, cwd=self.folder, capture_output=True, env={**os.environ, "TMPDIR": str(self.folder)})
        ensure(result.returncode == 0, result.stderr.decode())
        page = pathlib.Path(f"{self.folder}/html_output/channel/ward-12/index.html").read_text()
        for text in ["Carla Müller", "Who is on call?", "Thread Reply:", "I am", "👍", "rota.txt"]:
            ensure(text in page, f"the viewer does not show {text!r}")
        ensure("deleted secret" not in page, "the viewer shows a deleted message")


async def run(options, folder):
    report, scenario = Report(), Scenario(options, folder)
    try:
        await report.require("people use Synapse", scenario.use_synapse())
        if options.fixture:
            await report.require("Synapse stops", scenario.stop_sample())
            scenario.sample.save(f"{folder}/homeserver.db", options.fixture)
            return report.finish()
        await report.require("two clients exchange an encrypted message", scenario.talk_before())
        await report.require("an import while Synapse runs does what its rehearsal said", scenario.import_early())
        await report.require("people go on, and Synapse stops", scenario.stop_synapse())
        await report.require("a second import adds only the rest, and Alphorn starts", scenario.move())
        await report.check(f"Alphorn answers {len(scenario.sample.answers)} requests as Synapse did", scenario.compare())
        await report.check("both clients go on with their tokens, and decrypt old and new messages", scenario.talk_after())
        await report.check("a one-time key from Synapse starts a new session", scenario.talk_to_newcomer())
        await report.check("passwords with accents and refresh tokens work", scenario.sign_in())
        await report.check("the export of an imported export is equal", scenario.export_twice())
        await report.check("slack-export-viewer shows the export", scenario.view_slack_export())
    except Aborted:
        pass
    finally:
        for user in scenario.users:
            await user.stop()
        kill_all(folder, signal.SIGTERM)
    return report.finish()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--postgres", action="store_true", help="let Synapse use PostgreSQL (Debian's package)")
    parser.add_argument("--cluster", metavar="NATS_SERVER", help="import through one node of a cluster, and use another")
    parser.add_argument("--keep", metavar="DIR", type=os.path.abspath, help="keep all data and logs in this new folder")
    parser.add_argument("--fixture", metavar="DIR", help="only write Synapse's data for the tests in tests/capabilities")
    options = parser.parse_args()
    if options.cluster:
        os.environ["ALPHORN_NATS_SERVER"] = options.cluster
    with tempfile.TemporaryDirectory() as temporary:
        if options.keep:
            os.mkdir(options.keep)
        return 0 if asyncio.run(run(options, pathlib.Path(options.keep or temporary))) else 1


if __name__ == "__main__":
    sys.exit(main())
