"""Prints a comparison as a Markdown table, with its goals."""

from collections.abc import Callable, Iterator
from statistics import median
from typing import NamedTuple

from rows import COST_WORKLOADS, HIGH_WORKLOADS, LIVEKIT, PLENARY, SERVERS, Comparison, why_void

MEDIAN, P99 = 0, 1


class Goal(NamedTuple):
    text: str
    # The most that Plenary may have, given LiveKit's figure.
    limit: Callable[[float], float]


class Figure(NamedTuple):
    title: str
    field: str
    position: int | None
    workloads: list[str]
    goals: dict[str, Goal]
    decimals: int = 1


CPU_GOALS = dict.fromkeys(COST_WORKLOADS + HIGH_WORKLOADS, Goal("0.4 of theirs", lambda theirs: 0.4 * theirs))
MEMORY_GOALS = {"seminar": Goal("976", lambda _: 976)}
DELAY_GOALS = dict.fromkeys(COST_WORKLOADS, Goal("theirs + 1", lambda theirs: theirs + 1))
CONNECT_GOALS = {"join": Goal("theirs + 30", lambda theirs: theirs + 30)}
FIGURES = [
    Figure("CPU time per packet, µs", "us", None, list(CPU_GOALS), CPU_GOALS),
    Figure("memory per participant, KiB", "KiB", None, COST_WORKLOADS, MEMORY_GOALS, decimals=0),
    Figure("audio delay, p99, ms", "audio_ms", P99, ["rooms", "voices", "seminar"], DELAY_GOALS),
    Figure("video delay, p99, ms", "video_ms", P99, ["camera", "rooms", "seminar"], DELAY_GOALS),
    Figure("time to connect, ms", "join_ms", MEDIAN, ["join"], CONNECT_GOALS, decimals=0),
    Figure("time to the first video, ms", "first_ms", MEDIAN, ["join"], {}, decimals=0),
]


def cell(comparison: Comparison, figure: Figure, workload: str, server: str) -> str:
    values = comparison.values(workload, server, figure.field, figure.position)
    if not values:
        return "void" if comparison.of(workload, server) else "-"
    middle, low, high = (f"{value:,.{figure.decimals}f}" for value in (median(values), min(values), max(values)))
    return middle if low == high else f"{middle} ({low}–{high})"


def ratio_and_verdict(comparison: Comparison, figure: Figure, workload: str) -> tuple[str, str]:
    medians = comparison.medians(workload, figure.field, figure.position)
    if medians is None:
        return "-", ""
    ours, theirs = medians
    goal = figure.goals.get(workload)
    verdict = f"{goal.text}: {'met' if ours <= goal.limit(theirs) else '**missed**'}" if goal else ""
    return f"{ours / theirs:.2f}" if theirs > 0 else "-", verdict


def table(comparison: Comparison) -> Iterator[list[str]]:
    yield ["figure", "workload", "Plenary", "LiveKit", "with `batch_io`", "Plenary ÷ the better", "goal: at most"]
    yield ["---", "---", "---:", "---:", "---:", "---:", "---"]
    measured = {row["workload"] for row in comparison.rows}
    for figure in FIGURES:
        for line, workload in enumerate(name for name in figure.workloads if name in measured):
            cells = [cell(comparison, figure, workload, server) for server in SERVERS]
            title = figure.title if line == 0 else ""
            yield [title, f"`{workload}`", *cells, *ratio_and_verdict(comparison, figure, workload)]


def print_report(comparison: Comparison) -> None:
    for cells in table(comparison):
        print(f"| {' | '.join(cells)} |")
    names = {PLENARY: "Plenary", LIVEKIT: "LiveKit"}
    versions = [f"{name} {comparison.versions[key]}" for key, name in names.items() if key in comparison.versions]
    rounds = max(row["round"] for row in comparison.rows)
    summary = "One round." if rounds == 1 else f"Medians and ranges of {rounds} rounds."
    print(f"\n{' and '.join(versions)} on {comparison.machine}. {summary}")
    if void := [row for row in comparison.rows if why_void(row)]:
        print("\nVoid, and not counted:\n")
        for row in void:
            print(f"- `{row['workload']}`, {row['server']}, round {row['round']}: {why_void(row)}")
