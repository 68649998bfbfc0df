"""Draws the README's chart: three panels of paired bars, as SVG."""

import sys
from collections.abc import Iterator
from html import escape
from statistics import median
from typing import NamedTuple

from rows import COST_WORKLOADS, LIVEKIT, PLENARY, WORKLOADS, Comparison, Row

# The profiles of `scripts/bench network`.
PROFILES = {
    "loss5": "5 % downlink loss",
    "loss20": "20 % downlink loss",
    "uplink10": "10 % uplink loss",
    "burst": "10 % loss in bursts",
}

WIDTH, HEIGHT, MARGIN = 840, 388, 24
PANEL_WIDTH, PANEL_GAP, PANEL_TOP = 244, 30, 78
PAIR_HEIGHT, BAR_HEIGHT, BAR_PITCH = 54, 11, 14
# The rest of a panel's width is for the number.
LONGEST_BAR = 204
# The chart has its own background, because an image can't know the theme of the page.
PAPER, RULE, INK, MUTED = "#ffffff", "#d1d9e0", "#1f2328", "#59636e"
OUR_COLOUR, THEIR_COLOUR = "#0b62d6", "#a9b2bc"
FONT = "-apple-system, 'Segoe UI', 'Noto Sans', Helvetica, Arial, sans-serif"


class Panel(NamedTuple):
    title: str
    unit: str
    # By label: Plenary's value and LiveKit's.
    pairs: dict[str, tuple[float, float]]


def cost_pairs(comparison: Comparison, field: str, divisor: float = 1) -> dict[str, tuple[float, float]]:
    pairs = {}
    for workload in COST_WORKLOADS:
        medians = comparison.medians(workload, field)
        if medians is None:
            sys.exit(f"the chart needs valid rows of both servers for the workload {workload}")
        pairs[WORKLOADS[workload].title] = (medians[0] / divisor, medians[1] / divisor)
    return pairs


def frozen_percent(calls: list[Row], label: str, profile: str) -> float:
    """The median over the seeds. Which calls count is as in tests/browser/measure/network/rows.mjs."""
    latest = {call["seed"]: call for call in calls if (call["label"], call["profile"]) == (label, profile)}
    valid = [call for call in latest.values() if "error" not in call and set(call["flags"]) <= {"cold"}]
    if not valid:
        sys.exit(f"the chart needs a valid call with the label '{label}' for the profile {profile}")
    return median(float(call["frozen_pct"]) for call in valid)


def frozen_pairs(calls: list[Row], livekit_version: str) -> dict[str, tuple[float, float]]:
    builds = [call["label"] for call in calls if call["label"].split()[0] not in ("direct", LIVEKIT)]
    if not builds:
        sys.exit("the chart needs calls through Plenary from `scripts/bench network`: see --calls")
    ours, theirs = builds[-1], f"{LIVEKIT} {livekit_version}"
    return {
        title: (frozen_percent(calls, ours, profile), frozen_percent(calls, theirs, profile))
        for profile, title in PROFILES.items()
    }


def text(x: float, y: float, content: str, size: int = 12, colour: str = INK, weight: int = 400) -> str:
    style = f'font-size="{size}" font-weight="{weight}" fill="{colour}"'
    return f'<text x="{x:.1f}" y="{y}" {style}>{escape(content)}</text>'


def bar(x: float, y: float, width: float, colour: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width:.1f}" height="{BAR_HEIGHT}" rx="2" fill="{colour}"/>'


def rule(y: float) -> str:
    return f'<path d="M{MARGIN} {y + 0.5}H{WIDTH - MARGIN}" stroke="{RULE}"/>'


def draw_panel(panel: Panel, x: float) -> Iterator[str]:
    yield text(x, PANEL_TOP, panel.title, size=14, weight=600)
    yield text(x, PANEL_TOP + 17, panel.unit, colour=MUTED)
    largest = max(max(pair) for pair in panel.pairs.values()) or 1
    for index, (label, (ours, theirs)) in enumerate(panel.pairs.items()):
        y = PANEL_TOP + 42 + index * PAIR_HEIGHT
        yield text(x, y, label)
        for top, value, fill, colour, weight in [
            (y + 6, ours, OUR_COLOUR, OUR_COLOUR, 600),
            (y + 6 + BAR_PITCH, theirs, THEIR_COLOUR, MUTED, 400),
        ]:
            # Zero keeps a sliver, so that it doesn't look like a missing value.
            width = max(1.5, LONGEST_BAR * value / largest)
            yield bar(x, top, width, fill)
            yield text(x + width + 6, top + 10, f"{value:.1f}", colour=colour, weight=weight)


def describe(panel: Panel) -> str:
    pairs = (f"{label}: {ours:.1f} against {theirs:.1f}" for label, (ours, theirs) in panel.pairs.items())
    return f"{panel.title}, {panel.unit}. {'; '.join(pairs)}."


def draw_chart(comparison: Comparison, calls: list[Row]) -> str:
    panels = [
        Panel("CPU time", "µs per delivered packet", cost_pairs(comparison, "us")),
        Panel("Memory", "MiB per participant", cost_pairs(comparison, "KiB", divisor=1024)),
        Panel("Frozen video", "% of the time, on a bad link", frozen_pairs(calls, comparison.versions[LIVEKIT])),
    ]
    lefts = [MARGIN + index * (PANEL_WIDTH + PANEL_GAP) for index in range(len(panels))]
    title = "Plenary and LiveKit’s server, side by side"
    notes = [
        f"CPU time and memory: one load from LiveKit’s Go SDK on {comparison.machine}, against its better setting.",
        "Frozen video: Plenary’s web client against LiveKit’s JavaScript SDK, in a separate run. Lower is better.",
    ]
    elements = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}"'
        f' font-family="{FONT}" role="img">',
        f"<title>{title}</title>",
        f"<desc>{escape(' '.join(map(describe, panels)))}</desc>",
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{HEIGHT - 1}" rx="8" fill="{PAPER}" stroke="{RULE}"/>',
        text(MARGIN, 34, title, size=16, weight=600),
        bar(lefts[-1], 24, BAR_HEIGHT, OUR_COLOUR),
        text(lefts[-1] + 17, 34, f"Plenary {comparison.versions[PLENARY]}", size=13),
        bar(lefts[-1] + 124, 24, BAR_HEIGHT, THEIR_COLOUR),
        text(lefts[-1] + 141, 34, f"LiveKit {comparison.versions[LIVEKIT]}", size=13),
        rule(50),
        *(element for panel, x in zip(panels, lefts, strict=True) for element in draw_panel(panel, x)),
        rule(HEIGHT - 58),
        *(text(MARGIN, HEIGHT - 36 + 17 * line, note, size=11, colour=MUTED) for line, note in enumerate(notes)),
        "</svg>",
    ]
    return "\n".join(elements) + "\n"
