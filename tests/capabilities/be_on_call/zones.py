"""A second implementation of rotas. Prints random rotas and instants, with who is on duty, as lines of JSON.

It works the other way round than the server: it never converts a shift to instants, but reads the clock on the wall
and counts shifts day by day. The years are in the past, so that versions of the time zone database agree.
"""

import functools
import json
import random
import sys
from datetime import date, datetime, time, timedelta, timezone
from zoneinfo import ZoneInfo

ZONES = """Europe/Zurich Europe/London Europe/Dublin Europe/Moscow Atlantic/Azores America/New_York America/St_Johns
    America/Sao_Paulo America/Santiago America/Havana America/Nuuk America/Caracas Africa/Cairo Africa/Casablanca
    Asia/Tehran Asia/Amman Australia/Lord_Howe Pacific/Chatham Pacific/Apia Antarctica/Troll""".split()
PEOPLE = "abcdefgh"
DAY = 86_400


@functools.cache
def clock_changes(name):
    def offset(instant):
        return datetime.fromtimestamp(instant, zone).utcoffset()

    zone = ZoneInfo(name)
    start = int(datetime(2010, 1, 1, tzinfo=timezone.utc).timestamp())
    days = [day for day in range(start, start + 12 * 365 * DAY, DAY) if offset(day) != offset(day + DAY)]
    return zone, [next(at for at in range(day, day + DAY + 1, 60) if offset(at) != offset(day)) for day in days]


def latest_wall_time(instant, zone):
    """The latest time that clocks have shown so far. It stands still while they repeat an hour."""
    while (wall := datetime.fromtimestamp(instant, zone)).fold:
        instant -= 60
    return wall.replace(tzinfo=None)


def layer_person(layer, wall):
    day, count = date.fromisoformat(layer["first_day"]), 0
    while day <= min(wall.date(), date.fromisoformat(layer["last_day"] or "9999-01-01")):
        if day.isoweekday() in layer["weekdays"]:
            start, end = (datetime.combine(day, time.fromisoformat(layer[key])) for key in ("from", "to"))
            if start <= wall < end + timedelta(days=end <= start):
                return layer["people"][count // layer["shifts_per_turn"] % len(layer["people"])]
            count += 1
        day += timedelta(days=1)
    return None


def on_duty(rota, overrides, instant, zone):
    wall = latest_wall_time(instant // 1000, zone)
    people = {layer_person(layer, wall) for layer in rota["layers"]} - {None} or {rota["fallback"]}
    for change in overrides:
        if change["period"]["start"] <= instant < change["period"]["end"]:
            people = {change["person"] if change["replaces"] in (None, one) else one for one in people}
    return sorted(people)


def near(instant):
    spread = random.choice([6, 6, 6, 200])
    return instant + 900 * random.randint(-spread, spread)


def random_layer(change, zone):
    def random_time():
        return (wall + timedelta(seconds=near(0))).strftime("%H:%M")

    wall = datetime.fromtimestamp(change, zone).replace(tzinfo=None)
    first, start = wall.date() - timedelta(days=random.randint(-1, 60)), random_time()
    return {
        "name": "layer",
        "people": random.choices(PEOPLE, k=random.randint(1, 5)),
        "first_day": str(first),
        "last_day": random.choice([None, None, str(max(first, wall.date() - timedelta(days=random.randint(0, 2))))]),
        "weekdays": random.sample(range(1, 8), random.choice([1, 2, 5, 6, 7, 7])),
        "from": start,
        "to": random.choice([start, random_time()]),
        "shifts_per_turn": random.choice([1, 1, 1, 2, 5, 7]),
    }


def random_override(change):
    start, end = sorted([near(change), near(change)])
    period = {"start": start * 1000, "end": (end + 900) * 1000}
    return {"id": "x", "period": period, "person": random.choice(PEOPLE), "replaces": random.choice([None, *PEOPLE])}


def random_case():
    zone, changes = clock_changes(random.choice(ZONES))
    change = random.choice(changes)
    layers = [random_layer(change, zone) for _ in range(random.randint(1, 3))]
    rota = {"name": "rota", "zone": zone.key, "layers": layers, "fallback": random.choice(PEOPLE)}
    overrides = [random_override(change) for _ in range(random.randint(0, 3))]
    instant = near(change) * 1000 - random.randint(0, 1)
    return [rota, overrides, instant, on_duty(rota, overrides, instant, zone)]


random.seed(sys.argv[1])
for _ in range(int(sys.argv[2])):
    print(json.dumps(random_case()))
