"""Unchanged programs use incoming and outgoing hooks and a slash command."""

import asyncio
import hashlib
import hmac
import json
import sys
from datetime import datetime, timezone
from pathlib import Path

import apprise
from testbed.client import fetch
from testbed.processes import free_port, spawn, stop, workplace
from testbed.receivers import Receiver
from testbed.report import Report, ensure
from harness import INTEGRATIONS, SETTINGS, Server, until
from slack_bolt import App, BoltRequest
from slack_bolt.authorization import AuthorizeResult
from slack_sdk.models.attachments import Attachment, AttachmentField
from slack_sdk.models.blocks import HeaderBlock, SectionBlock
from slack_sdk.webhook import WebhookClient
from standardwebhooks import Webhook

JSON = {"Content-Type": "application/json"}


def slack_sdk_posts_blocks_and_attachments(server):
    room, hook = server.hook("incoming")
    response = WebhookClient(hook["url"]).send(
        text="substitute",
        blocks=[HeaderBlock(text="Backup"), SectionBlock(text="*db1* is <https://example.org|done>")],
        attachments=[Attachment(text="Details", color="good", fields=[AttachmentField(title="Size", value="3 GB")])],
    )
    ensure((response.status_code, response.body) == (200, "ok"), response.body)
    expected = ["Backup\ndb1 is done (https://example.org)\n🟢 Details\nSize: 3 GB"]
    ensure(server.texts(room) == expected, server.texts(room))


def apprise_posts_as_to_mattermost_slack_and_teams(server):
    room, hook = server.hook("incoming")
    host, secret = server.url.removeprefix("http://"), hook["url"].rsplit("/", 1)[1]
    ensure(apprise.Apprise(f"mmost://{host}/_alphorn/v1/{secret}").notify(title="Mattermost", body="Hello"), "refused")

    # Apprise insists on the hosts of Slack and Microsoft, so its requests are passed on.
    def forward(_, body):
        return 200, fetch("POST", hook["url"], body, JSON).decode()

    relay = Receiver(forward).url
    for target in ["slack://T1/B1/token", "slack://T1/B1/token?blocks=yes"]:
        sender = apprise.Apprise.instantiate(target)
        sender.webhook_url = relay
        ensure(sender.notify(title="Slack", body="Hello"), f"{target} was refused")
    teams = apprise.Apprise.instantiate("workflow://example.org/id/signature")
    fetch("POST", hook["url"], teams.gen_payload(title="Teams", body="Hello"))
    texts = server.texts(room)
    for text, title in zip(texts, ["Mattermost", "Slack", "Slack", "Teams"], strict=True):
        ensure(title in text and "Hello" in text, texts)


def alertmanager_has_one_message_edited_until_it_is_resolved(server):
    (room, hook), (slack_room, slack_hook) = server.hook("incoming"), server.hook("incoming")
    config, address = folder / "alertmanager.yml", f"127.0.0.1:{free_port()}"
    route = {"receiver": "a", "group_by": ["alertname"], "group_wait": "1s", "group_interval": "1s"}
    receiver = {
        "name": "a",
        "webhook_configs": [{"url": hook["url"]}],
        "slack_configs": [{"api_url": slack_hook["url"], "channel": "#it"}],
    }
    config.write_text(json.dumps({"route": route, "receivers": [receiver]}))
    options = [f"--config.file={config}", f"--storage.path={folder}", f"--web.listen-address={address}"]
    process = spawn(["prometheus-alertmanager", *options, "--cluster.listen-address=", "--log.level=error"], folder / "alertmanager.log")
    try:
        until("Alertmanager", lambda: fetch("GET", f"http://{address}/-/ready"))

        def report(instances, count, **fields):
            alerts = [{"labels": {"alertname": "DiskFull", "instance": name}, **fields} for name in instances]
            fetch("POST", f"http://{address}/api/v2/alerts", alerts)
            until(f"{count} events", lambda: len(server.messages(room)) == count)

        started = datetime.now(timezone.utc).isoformat()
        report(["db1"], 1, startsAt=started)
        report(["db2"], 2, startsAt=started)
        report(["db1", "db2"], 3, startsAt=started, endsAt=datetime.now(timezone.utc).isoformat())
        report(["db1"], 4)
    finally:
        stop(process)
    first, *later = server.messages(room)
    edited = [event["content"].get("m.relates_to", {}).get("event_id") for event in later]
    ensure(edited == [first["event_id"], first["event_id"], None], edited)
    ensure(later[1]["content"]["m.new_content"]["body"].startswith("✅ Resolved: DiskFull"), later[1])
    ensure("[FIRING:1] DiskFull" in server.texts(slack_room)[0], server.texts(slack_room))


def all_recorded_payloads_of_github_are_accepted(server):
    room, hook = server.hook("incoming", signed=True)
    examples = [(kind["name"], example) for kind in json.loads(Path(sys.argv[1]).read_text()) for example in kind["examples"]]
    for number, (name, example) in enumerate(examples):
        body = json.dumps(example).encode()
        signature = hmac.new(hook["signing_secret"].encode(), body, hashlib.sha256).hexdigest()
        headers = {"X-GitHub-Event": name, "X-GitHub-Delivery": number, "X-Hub-Signature-256": f"sha256={signature}"}
        fetch("POST", hook["url"], body, JSON | headers)
    texts = server.texts(room)
    print(f"# {len(examples)} payloads, {len(texts)} messages")
    for expected in ["opened pull request #2", "commented on issue #1", "pushed 1 commit to master", "published release"]:
        ensure(any(expected in text for text in texts), f"no message with {expected}")


def standardwebhooks_verifies_with_both_secrets_during_a_replacement(server):
    requests = []

    def handle(headers, body):
        requests.append((body, dict(headers)))
        return 204, ""

    room, first = server.hook("outgoing", Receiver(handle).url)
    second = server.call("POST", f"{INTEGRATIONS}/hooks/{first['id']}/secrets", {"overlap_hours": 1})
    server.say(room, "Grüezi")
    until("the request", lambda: requests)
    for secrets in [first, second]:
        ensure(Webhook(secrets["signing_secret"]).verify(*requests[0])["data"]["text"] == "Grüezi", requests)


def bolt_runs_a_slash_command(server):
    apps = []

    def handle(headers, body):
        response = apps[-1].dispatch(BoltRequest(body=body.decode(), headers=dict(headers)))
        return response.status, response.body

    def start(secret):
        app = App(signing_secret=secret, authorize=lambda team_id: AuthorizeResult(enterprise_id=None, team_id=team_id))

        @app.command("/beds")
        def beds(ack, respond, command):
            ack(f"Counting for {command['user_name']}")
            respond(response_type="in_channel", text=f"*3* free on {command['text']}")

        apps.append(app)

    room, hook = server.hook("command", Receiver(handle).url)
    path, call = f"{INTEGRATIONS}/rooms/{room}/commands", {"name": "beds", "text": "Süd & Ost"}
    start("another secret")
    ensure("401" in server.call("POST", path, call)["error"], "Bolt accepted a wrong signature")
    start(hook["signing_secret"])
    result = server.call("POST", path, call)
    ensure(result["response"]["body"] == "Counting for anna", result)
    until("the later response", lambda: "anna: /beds\n3 free on Süd & Ost" in server.texts(room))
    server.say(room, "!beds Nord")
    until("the response to !beds", lambda: "anna: /beds\n3 free on Nord" in server.texts(room))


STEPS = [
    slack_sdk_posts_blocks_and_attachments,
    apprise_posts_as_to_mattermost_slack_and_teams,
    alertmanager_has_one_message_edited_until_it_is_resolved,
    all_recorded_payloads_of_github_are_accepted,
    standardwebhooks_verifies_with_both_secrets_during_a_replacement,
    bolt_runs_a_slash_command,
]


async def run_steps(server):
    report = Report()
    for step in STEPS:
        await report.check(step.__name__.replace("_", " "), asyncio.to_thread(step, server))
    return report.finish()


with workplace("hooks") as folder:
    if not asyncio.run(run_steps(Server(folder, settings=SETTINGS).start().sign_in())):
        sys.exit(1)
