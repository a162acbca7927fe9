#!/usr/bin/env python3
"""Recomputes the availability in a report of `alphorn --json evidence` from the raw probes of a watcher.

Usage: availability.py REPORT.json PROBES_FOLDER [WATCHER]

It shares no code with Alphorn, and fails if a figure differs. docs/reference/record-formats.md has the rules.
"""
import json
import re
import sys
from datetime import datetime, timezone
from pathlib import Path

DAY_MS = 86_400_000


def read_probes(folder, start, end):
    """Returns (time, validity, result) of the probes around a period, oldest first, without damaged lines."""
    probes = []
    for day in range(start // DAY_MS - 1, end // DAY_MS + 2):
        path = folder / datetime.fromtimestamp(day * 86_400, timezone.utc).strftime("%Y-%m-%d.log")
        text = path.read_text(errors="replace") if path.exists() else ""
        for time, valid, result in re.findall(r"^([0-9]+) ([0-9]+) (up|down|refused)$", text, re.MULTILINE):
            if int(time) // DAY_MS == day:
                probes.append((int(time), int(valid), result))
    return sorted(probes, key=lambda probe: probe[0])


def compute(probes, start, end):
    """A result counts until the next probe, if that comes in time. All other time is unknown."""
    spent, count, outages = {"up": 0, "down": 0, "refused": 0}, 0, 0
    for before, (time, _, result) in zip([None] + probes, probes):
        is_linked = before is not None and time - before[0] <= before[1]
        if is_linked:
            spent[before[2]] += max(0, min(time, end) - max(before[0], start))
        if start <= time < end:
            count += 1
            outages += result == "down" and not (is_linked and before[2] == "down")
    return {
        "available_millipercent": spent["up"] * 100_000 // (end - start),
        "available_ms": spent["up"],
        "unavailable_ms": spent["down"],
        "unknown_ms": end - start - spent["up"] - spent["down"],
        "outages": outages,
        "probes": count,
    }


def main(report_path, folder, watcher="watcher"):
    report = json.loads(Path(report_path).read_text(encoding="utf-8"))["evidence"]
    start, end = report["from_ms"], report["until_ms"]
    lines = [line for line in report["lines"] if line["id"] == "availability" and line["watcher"] == watcher]
    if not lines:
        sys.exit(f"the report has no measurement of the watcher {watcher}")
    stated = lines[0]["values"]
    probes = read_probes(Path(folder), start, end)
    reported = [probe for probe in probes if probe[0] <= stated["reported_until_ms"]]
    computed = compute(reported, start, end)
    for name, value in computed.items():
        print(f"{name}: {value}" + ("" if stated[name] == value else f", but the report says {stated[name]}"))
    later = [probe for probe in probes[len(reported):] if probe[0] < end]
    print(f"probes of the period that the server did not have yet: {len(later)}")
    if any(stated[name] != value for name, value in computed.items()):
        sys.exit("the report differs from the raw probes")


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (3, 4) else sys.exit(__doc__)
