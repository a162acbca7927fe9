"""Reads each calendar of a folder with both readers, and fails if they differ without a word from Alphorn."""

import datetime as dt
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path
from zoneinfo import ZoneInfo, available_timezones

import icalendar
import recurring_ical_events
from generate import write_series

FIRST = dt.datetime(1971, 1, 1, tzinfo=dt.UTC)
UNTIL = dt.datetime(2029, 1, 1, tzinfo=dt.UTC)
# An exception can move dates across the end, so the last month is not compared.
LAST = UNTIL - dt.timedelta(days=31)
ZONES = available_timezones()
TIMEOUT_S = 120


def zone_of(file):
    declared = re.search(r"^X-WR-TIMEZONE.*:(\S+)", file.read_text(errors="replace"), re.M)
    return ZoneInfo(declared[1] if declared and declared[1] in ZONES else "Europe/Zurich")


def seconds(time, zone):
    if not isinstance(time, dt.datetime):
        time = dt.datetime.combine(time, dt.time())
    return int(time.replace(tzinfo=time.tzinfo or zone).timestamp())


def their_dates(file, zone):
    for calendar in icalendar.Calendar.from_ical(file.read_bytes(), multiple=True):
        for event in recurring_ical_events.of(calendar).between(FIRST, UNTIL):
            if str(event.get("STATUS")).upper() != "CANCELLED":
                title = re.sub("[^A-Za-z0-9]", "", str(event.get("SUMMARY", "")))
                yield seconds(event["DTSTART"].dt, zone), seconds(event["DTEND"].dt, zone), title


def in_period(dates):
    return {date for date in dates if FIRST.timestamp() <= date[0] < LAST.timestamp()}


def describe(dates, zone):
    if not dates:
        return "none"
    start, end, title = min(dates)
    return f"{len(dates)}, first {dt.datetime.fromtimestamp(start, zone)} for {end - start} s {title[:30]}"


def compare(file):
    """Returns a verdict and its details."""
    zone = zone_of(file)
    command = [os.environ["CALENDAR_DATES"], file, zone.key, UNTIL.isoformat()]
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    complaint = result.stderr.partition("\n")[0]
    if result.returncode not in (0, 1):
        return "different", f"crashed: {result.stderr}"
    lines = (line.split(" ") for line in result.stdout.splitlines())
    ours = in_period((int(start), int(end), title) for start, end, title in lines)

    try:
        theirs = in_period(their_dates(file, zone))
    except Exception as error:  # The library has no common class of errors.
        return "unreadable for Python", f"{type(error).__name__}; Alphorn: {len(ours)} dates {complaint}"

    if result.returncode:
        return "refused", complaint
    if ours == theirs:
        return "equal", ""
    if complaint and ours < theirs:
        return "odd event named", complaint
    return "different", f"only Alphorn: {describe(ours - theirs, zone)}; only Python: {describe(theirs - ours, zone)}"


def compare_folder(folder):
    counts = Counter()
    for file in sorted(folder.rglob("*.ics")):
        verdict, details = compare(file)
        counts[verdict] += 1
        if details:
            print(f"{verdict}: {file.relative_to(folder)}: {details}")
    print(", ".join(f"{count} {verdict}" for verdict, count in counts.most_common()) or "no calendars")
    return counts


def main():
    if sys.argv[1:]:
        counts = compare_folder(Path(sys.argv[1]))
        return counts["equal"] and not counts["different"]
    with tempfile.TemporaryDirectory() as folder:
        write_series(Path(folder), int(os.environ.get("SEED", "1")))
        return set(compare_folder(Path(folder))) == {"equal"}


sys.exit(0 if main() else 1)
