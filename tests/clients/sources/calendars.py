"""After each of a seeded series of changes, khal shows the dates that the host intended."""

import datetime as dt
import email
import os
import random
import re

from host import folder, server, shell, until

MEETINGS = "/_alphorn/v1/meetings"
chance, events, monday = random.Random(int(os.environ.get("SEED", 1))), {}, dt.date(2035, 3, 5)
(folder / "calendar").mkdir()
(folder / "khal.conf").write_text(
    "[calendars]\n[[c]]\npath = /mnt/calendar\n[sqlite]\npath = /mnt/khal.db\n[locale]\nlocal_timezone = Europe/Zurich\ndefault_timezone = UTC\n"
    "timeformat = %H:%M\ndateformat = %Y-%m-%d\nlongdateformat = %Y-%m-%d\ndatetimeformat = %Y-%m-%dT%H:%M\nlongdatetimeformat = %Y-%m-%dT%H:%M\n"
)


def shown():
    """khal reads no e-mails, so this does what RFC 5546 asks of a mail program: a series replaces everything, and a date only itself."""
    until("the e-mails", lambda: not server.call("GET", path)["unsent"] and not shell("find /var/spool/postfix/incoming /var/spool/postfix/active -type f"))
    for file in sorted(folder.glob("inbox/new/*"), key=lambda file: b"RECURRENCE-ID" in calendar_in(file)):
        start, event = re.match("(.*?)(BEGIN:VEVENT.*END:VEVENT\r\n)", calendar_in(file).decode(), re.S).groups()
        date = re.search("RECURRENCE-ID.*", event)
        if not date:
            events.clear()
        events[date and date[0]] = event
        (folder / "calendar/meeting.ics").write_text(start + "".join(events.values()) + "END:VCALENDAR\r\n")
        file.unlink()
    lines = shell("rm -f khal.db; khal -c khal.conf list --day-format '' --format '{start-long} {status}' 2035-02-01 120d").splitlines()
    return [line.split()[0] for line in lines if "CONFIRMED" in line]


def calendar_in(file):
    return next(part for part in email.message_from_bytes(file.read_bytes()).walk() if part.get_content_type() == "text/calendar").get_payload(decode=True)


def series(hour):
    days = [monday + dt.timedelta(weeks=week) for week in range(6)]
    schedule = {"start": f"{monday}T{hour:02}:00", "zone": "Europe/Zurich", "minutes": 30, "recurrence": "weekly", "until": str(days[-1])}
    return schedule, {day: f"{day}T{hour:02}:00" for day in days}


hour, meeting = 9, {"title": "Round", "invitees": ["ada@guest.test"]}
meeting["schedule"], dates = series(hour)
path = f"{MEETINGS}/" + server.call("POST", MEETINGS, {**meeting, "transaction_id": "1"})["meeting"]["id"]
for step in range(25):
    found, intended = shown(), sorted(filter(None, dates.values()))
    assert found == intended, f"step {step}: {found} instead of {intended}, from {events}"
    kind = chance.choice(["move", "move", "cancel", "cancel", "restore", "title", "time", "postpone"]) if dates else "time"
    if kind in ("move", "cancel", "restore"):
        day = chance.choice(list(dates))
        dates[day] = {"move": f"{day + dt.timedelta(days=chance.randint(-3, 3))}T18:30", "cancel": None, "restore": f"{day}T{hour:02}:00"}[kind]
        server.call("PUT", f"{path}/dates", {"day": str(day), "start": dates[day]})
        continue
    if kind != "title":
        hour = 8 + (hour + 1) % 8
        meeting["schedule"], dates = series(hour) if kind == "time" else (None, {})
    server.call("PUT", path, {**meeting, "title": f"Round {step}"})
server.call("DELETE", path)
assert shown() == []
print("khal agrees after 26 changes")
