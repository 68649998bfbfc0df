"""The workloads, and the file of results with one JSON line for each measurement."""

import json
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

Row = dict[str, Any]

PLENARY, LIVEKIT, LIVEKIT_BATCH = "plenary", "livekit", "livekit-batch"
SERVERS = [PLENARY, LIVEKIT, LIVEKIT_BATCH]
# A server that drops packets saves their cost.
MIN_DELIVERED_PERCENT = 99.5


class Workload(NamedTuple):
    title: str
    # The flags of main.go.
    flags: dict[str, float]


WORKLOADS = {
    "camera": Workload("One camera to 50", dict(people=51, cameras=1, voices=0, kbps=1500)),
    "rooms": Workload("Six rooms of four", dict(rooms=6, people=4, cameras=4, voices=4, kbps=500)),
    "voices": Workload("Three voices to 50", dict(people=51, cameras=0, voices=3)),
    "seminar": Workload("Seminar of 20", dict(people=20, cameras=20, voices=2, kbps=120, fps=15, rate=2)),
    "join": Workload("Twelve join in turn", dict(people=12, cameras=1, voices=1, rate=0.7, settle=1, seconds=2)),
}
# `join` has too little media to measure its cost.
COST_WORKLOADS = ["camera", "rooms", "voices", "seminar"]
# This many times the rooms of each use about half of the clients' core on an EPYC. More would distort the delays.
HIGH_LOAD = 4
HIGH_WORKLOADS = [f"{name}-high" for name in COST_WORKLOADS]
for high, (title, flags) in zip(HIGH_WORKLOADS, map(WORKLOADS.__getitem__, COST_WORKLOADS), strict=True):
    WORKLOADS[high] = Workload(f"{title}, {HIGH_LOAD} times", flags | {"rooms": HIGH_LOAD * flags.get("rooms", 1)})


def read_rows(file: Path) -> list[Row]:
    return [json.loads(line) for line in file.read_text().splitlines() if line] if file.exists() else []


def why_void(row: Row) -> str:
    """Why a row's figures can't be compared, or an empty string if they can."""
    if row["error"]:
        return str(row["error"])
    reported, expected = row["tracks"].split("/")
    if reported != expected:
        return f"the SDK reported {reported} of {expected} tracks"
    if row["failed"] or row["dropped"]:
        return f"{row['failed']} participants failed, and {row['dropped']} lost their connection"
    for kind, publishers in ("audio", "voices"), ("video", "cameras"):
        if WORKLOADS[row["workload"]].flags[publishers] and row[f"{kind}%"] < MIN_DELIVERED_PERCENT:
            return f"only {row[f'{kind}%']} % of the {kind} arrived"
    return ""


class Comparison:
    """The rows that were measured side by side: on one machine, with one build of Plenary and one version of LiveKit.

    The last of the given rows says which.
    """

    def __init__(self, rows: list[Row]) -> None:
        self.machine: str = rows[-1]["machine"]
        rows = [row for row in rows if (row["machine"], row["build"]) == (self.machine, rows[-1]["build"])]
        self.versions: dict[str, str] = {row["server"]: row["version"] for row in rows}
        rows = [row for row in rows if row["version"] == self.versions[row["server"]]]
        # A repeated measurement replaces the earlier one.
        self.rows = list({(row["workload"], row["server"], row["round"]): row for row in rows}.values())

    def of(self, workload: str, server: str) -> list[Row]:
        return [row for row in self.rows if (row["workload"], row["server"]) == (workload, server)]

    def values(self, workload: str, server: str, field: str, index: int | None = None) -> list[float]:
        """One value for each valid round. `index` selects the median or the p99 of a field that has both."""
        fields = [row[field] for row in self.of(workload, server) if not why_void(row)]
        return fields if index is None else [pair[index] for pair in fields]

    def medians(self, workload: str, field: str, index: int | None = None) -> tuple[float, float] | None:
        """Plenary's median and that of LiveKit's better setting, if all have results. Lower is always better."""
        ours, *settings = (self.values(workload, server, field, index) for server in SERVERS)
        theirs = [median(values) for values in settings if values]
        return (median(ours), min(theirs)) if ours and len(theirs) == len(settings) else None
