#!/usr/bin/env python3
"""Compares the occurrences of recurring meetings in the API with those that other programs read from their calendars.

    check.py BINARY PACKAGES [SEED]

PACKAGES is the folder with the packages of requirements.txt (in `python`) and package.json. The series are random, but the same for each
seed. Some of their occurrences are cancelled or rescheduled, and some series are changed afterwards.
"""

import json
import random
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.node import Node
from local_cluster.results import scratch_folder

SERIES = 200
ZONES = ["Europe/Berlin", "America/New_York", "Australia/Sydney", "America/Santiago"]
DAYS = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"]

# How many occurrences are compared.
LISTED = 40


class Api:
    """A client of one node."""

    def __init__(self, address: str) -> None:
        self.connection = HTTPConnection(address, timeout=30)
        self.token = ""
        self.token = self.ask("POST", "/api/auth/guest", {"name": "Ada"})["data"]["token"]

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {self.token}"} if self.token else {})}
        self.connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status >= 300:
            raise SystemExit(f"{method} {path} {json.dumps(body)}: {text}")
        return json.loads(text) if response.headers["Content-Type"].startswith("application/json") else text


def rule(chance: random.Random, start: datetime) -> str:
    """A rule as calendar programs write them."""
    some_days = ",".join(sorted(chance.sample(DAYS, chance.randint(1, 3)), key=DAYS.index))
    day = chance.choice(DAYS)
    what = chance.choice([
        "FREQ=DAILY",
        f"FREQ=DAILY;INTERVAL={chance.randint(2, 9)}",
        "FREQ=WEEKLY",
        f"FREQ=WEEKLY;BYDAY={some_days}",
        f"FREQ=WEEKLY;INTERVAL=2;BYDAY={some_days}",
        "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR",
        f"FREQ=MONTHLY;BYMONTHDAY={chance.choice([1, 15, 28, -1])}",
        f"FREQ=MONTHLY;BYDAY={chance.choice([1, 2, 3, -1])}{day}",
        "FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1",
        f"FREQ=YEARLY;BYMONTH={chance.randint(1, 12)};BYDAY={chance.choice([1, 2, -1])}{day}",
    ])
    last = start + timedelta(days=chance.randint(400, 900))
    return what + chance.choice(["", f";COUNT={chance.randint(3, 60)}", f";UNTIL={last:%Y%m%d}", f";UNTIL={last:%Y%m%dT%H%M%SZ}"])


def add_series(api: Api, chance: random.Random) -> dict[str, Any]:
    """Creates and changes a meeting. Returns its calendar and its occurrences."""
    zone = chance.choice(ZONES)
    # No clocks change at these hours.
    start = datetime(chance.randint(2027, 2029), chance.randint(1, 12), chance.randint(1, 28), chance.randint(5, 21), 15, tzinfo=ZoneInfo(zone))
    recurrence = {"rrule": rule(chance, start), "timezone": zone}
    body = {
        "meeting_name": "Standup", "meeting_start_time": start.astimezone(UTC).isoformat(),
        "meeting_end_time": (start + timedelta(minutes=45)).astimezone(UTC).isoformat(), "recurrence": recurrence,
    }
    path = f"/api/meeting/{api.ask('POST', '/api/meeting', body)['data']['id']}"
    from_start = f"{path}/occurrences?limit={LISTED}&from={start.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}"
    times = [one["id"] for one in api.ask("GET", from_start)["data"]["occurrences"]]
    for time in chance.sample(times, min(len(times) - 1, chance.randint(0, 4))):
        if chance.random() < 0.5:
            api.ask("DELETE", f"{path}/occurrences/{time}")
        else:
            later = datetime.fromisoformat(time) + timedelta(hours=chance.randint(1, 20), minutes=5)
            api.ask("PATCH", f"{path}/occurrences/{time}", {"start_time": later.isoformat()})
    if chance.random() < 0.3:
        body = {"meeting_start_time": (start + timedelta(hours=1)).astimezone(UTC).isoformat()}
        api.ask("PATCH", path, {**body, "meeting_end_time": (start + timedelta(hours=2)).astimezone(UTC).isoformat()})
    times = [int(datetime.fromisoformat(one["id"]).timestamp()) for one in api.ask("GET", from_start)["data"]["occurrences"]]
    # After a full list there are more, which were not asked for.
    end = times[-1] if len(times) == LISTED else times[-1] + 4000 * 24 * 3600
    within = {"from": int(start.timestamp()), "to": end}
    return {"calendar": api.ask("GET", f"{path}/calendar"), **within, "about": recurrence, "times": [time for time in times if time < end]}


def python_starts(series: dict[str, Any]) -> list[int]:
    """When the events begin according to icalendar and recurring-ical-events."""
    import recurring_ical_events
    from icalendar import Calendar

    span = [datetime.fromtimestamp(series[end], UTC) for end in ("from", "to")]
    events = recurring_ical_events.of(Calendar.from_ical(series["calendar"])).between(*span)
    starts = sorted(int(event["DTSTART"].dt.timestamp()) for event in events)
    return [start for start in starts if series["from"] <= start < series["to"]]


def compare(all_series: list[dict[str, Any]], packages: Path) -> None:
    script = Path(__file__).with_name("occurrences.mjs")
    read = subprocess.run(["node", script, packages], input=json.dumps(all_series), capture_output=True, text=True, check=False)
    if read.returncode != 0:
        raise SystemExit(read.stderr)
    wrong = 0
    for series, in_javascript in zip(all_series, json.loads(read.stdout), strict=True):
        for reader, found in (("icalendar", python_starts(series)), ("ical.js", in_javascript)):
            if found != series["times"]:
                wrong += 1
                extra, missing = ([datetime.fromtimestamp(time, UTC).isoformat() for time in sorted(one)[:3]]
                                  for one in (set(found) - set(series["times"]), set(series["times"]) - set(found)))
                print(f"{reader}, {series['about']}: has also {extra}, has not {missing}")
                if wrong == 1:
                    print(series["calendar"])
    print(f"{SERIES} series, {sum(len(series['times']) for series in all_series)} occurrences, {wrong} differences")
    if wrong:
        raise SystemExit("other programs compute other occurrences")


def main() -> int:
    if len(sys.argv) not in (3, 4):
        raise SystemExit(__doc__)
    binary, packages = (Path(name).resolve() for name in sys.argv[1:3])
    sys.path.insert(0, str(packages / "python"))
    chance = random.Random(int(sys.argv[3]) if len(sys.argv) > 3 else 1)
    with scratch_folder("calendars") as folder:
        with Node(binary, folder / "node-1") as node:
            api = Api(node.start_dev())
            all_series = [add_series(api, chance) for _ in range(SERIES)]
        compare(all_series, packages)
    return 0


if __name__ == "__main__":
    sys.exit(main())
