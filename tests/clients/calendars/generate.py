"""Seeded series of shifts with excluded, moved and cancelled dates, and older revisions."""

import datetime as dt
import random

from dateutil.rrule import rrulestr

FILES = 200
ZONES = ["Europe/Zurich", "America/New_York", "Australia/Sydney"]
RULES = [
    "DAILY",
    "WEEKLY",
    "WEEKLY;BYDAY=SA,SU;WKST=SU",
    "WEEKLY;BYDAY=MO,WE,SU",
    "MONTHLY",
    "MONTHLY;BYDAY=2TU,-1FR",
    "MONTHLY;BYMONTHDAY=15,-1",
    "MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1",
    "YEARLY;BYWEEKNO=1,20;BYDAY=MO",
]


def series(chance):
    is_all_day = chance.choice([True, False, False])
    form = ";VALUE=DATE:%Y%m%d" if is_all_day else f";TZID={chance.choice(ZONES)}:%Y%m%dT%H%M%S"
    length = dt.timedelta(hours=24 if is_all_day else 12)
    rule = f"FREQ={chance.choice(RULES)};INTERVAL={chance.randint(1, 3)};COUNT={chance.randint(5, 60)}"
    after = dt.datetime(2024, 1, 1, chance.choice([7, 19])) + dt.timedelta(days=chance.randrange(365))
    first = rrulestr(rule, dtstart=after)[0]
    excluded, moved, cancelled = chance.sample(list(rrulestr(rule, dtstart=first)), 3)

    def event(name, start, *lines):
        times = [f"DTSTART{start:{form}}", f"DTEND{start + length:{form}}"]
        return "\n".join(["BEGIN:VEVENT", "UID:1", f"SUMMARY:{name}", *times, *lines, "END:VEVENT"])

    reach = chance.choice(["", ";RANGE=THISANDFUTURE"])
    events = [
        event("Older", first, f"RRULE:{rule}"),
        event("Anna", first, "SEQUENCE:1", f"RRULE:{rule}", f"EXDATE{excluded:{form}}"),
        event("Ben", moved + dt.timedelta(days=chance.randint(-2, 2)), f"RECURRENCE-ID{reach}{moved:{form}}"),
        event("Anna", cancelled, f"RECURRENCE-ID{cancelled:{form}}", "STATUS:CANCELLED"),
    ]
    chance.shuffle(events)
    return "\n".join(["BEGIN:VCALENDAR", *events, "END:VCALENDAR"])


def write_series(folder, seed):
    chance = random.Random(seed)
    for number in range(FILES):
        (folder / f"{number}.ics").write_text(series(chance))
