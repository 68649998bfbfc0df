"""Puts the same load from LiveKit's Go SDK on Plenary and on LiveKit's server. It needs root.

Manual: docs/contributors/benchmarks/livekit.md
"""

import argparse
import hashlib
import json
import os
import platform
import re
import signal
import sys
from collections.abc import Iterator
from pathlib import Path

from chart import draw_chart
from measurement import FOLDER, isolated_network, measure, output
from report import print_report
from rows import LIVEKIT, LIVEKIT_BATCH, PLENARY, WORKLOADS, Comparison, Row, read_rows, why_void

ROOT = Path(__file__).resolve().parents[3]
RESULTS = ROOT / "tests/bench/results"


def executable(name: str) -> Path:
    if not os.path.isfile(name) or not os.access(name, os.X_OK):
        raise argparse.ArgumentTypeError(f"{name} is not an executable file")
    return Path(name).absolute()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench livekit", description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("workloads", nargs="*", metavar="WORKLOAD", help=f"{', '.join(WORKLOADS)}; default: all")
    add("--server", type=executable, metavar="FILE", help="LiveKit's server; without it, only Plenary is measured")
    add("--binary", type=executable, metavar="FILE", help="measure this binary of Plenary instead of building one")
    add("--rounds", type=int, default=3, metavar="N", help="measurements of each workload and server; default: 3")
    add(
        "--out",
        type=Path,
        metavar="FILE",
        help="JSON lines; measurements that it has already are not repeated; default: .run/bench/livekit.jsonl,"
        " and for --chart tests/bench/results/livekit.jsonl",
    )
    add("--report", action="store_true", help="only print what the file has, as Markdown")
    add(
        "--chart",
        type=Path,
        nargs="?",
        const=ROOT / "docs/images/livekit.svg",
        metavar="SVG",
        help="only draw what the file has; default: to docs/images/livekit.svg",
    )
    add(
        "--calls",
        type=Path,
        default=RESULTS / "livekit-network.jsonl",
        metavar="FILE",
        help="for --chart, the results of scripts/bench network; default: tests/bench/results/livekit-network.jsonl",
    )
    options = parser.parse_intermixed_args()
    if unknown := [name for name in options.workloads if name not in WORKLOADS]:
        parser.error(f"unknown workload '{unknown[0]}'; choose from {', '.join(WORKLOADS)}")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    options.out = options.out or (RESULTS if options.chart else FOLDER) / "livekit.jsonl"
    return options


def cpu_model() -> str:
    # Not every architecture has this line.
    found = re.search(r"^model name\s*: (.+)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return " ".join(found[1].split()) if found else platform.machine()


def version_of(binary: Path) -> str:
    found = re.search(r"\d+\.\d+\S*", output(binary, "--version"))
    return found[0] if found else sys.exit(f"{binary} --version printed no version")


def plan(workloads: list[str], rounds: int, binaries: dict[str, Path]) -> Iterator[Row]:
    """Yields the fields that identify each measurement.

    LiveKit's rows name Plenary's build too, so that a new build isn't compared with figures from another day.
    """
    with binaries[PLENARY].open("rb") as file:
        common = {"machine": cpu_model(), "build": hashlib.file_digest(file, "sha256").hexdigest()[:12]}
    servers = [(server, version_of(binary)) for server, binary in binaries.items()]
    for number in range(1, rounds + 1):
        for workload in workloads:
            for server, version in servers:
                yield {"workload": workload, "server": server, "round": number, "version": version, **common}
        # So that a drift in the machine's speed favours no server.
        servers.reverse()


def run(options: argparse.Namespace) -> int:
    """Measures what the file lacks, and returns the exit code."""
    binaries = {PLENARY: options.binary}
    if options.server:
        binaries |= {LIVEKIT: options.server, LIVEKIT_BATCH: options.server}
    valid = [row for row in read_rows(options.out) if not why_void(row)]
    rows = []
    options.out.parent.mkdir(parents=True, exist_ok=True)
    with isolated_network(), options.out.open("a") as file:
        for planned in plan(options.workloads or list(WORKLOADS), options.rounds, binaries):
            workload, server = planned["workload"], planned["server"]
            row = next((row for row in valid if planned.items() <= row.items()), None)
            if row is None:
                row = planned | measure(workload, server, binaries[server])
                print(json.dumps(row), file=file, flush=True)
                print(f"{workload}, {server}, round {row['round']}: {progress(row)}", file=sys.stderr)
            rows.append(row)
    print_report(Comparison(rows))
    return 1 if any(why_void(row) for row in rows if row["server"] == PLENARY) else 0


def progress(row: Row) -> str:
    if reason := why_void(row):
        return f"void: {reason}"
    fields = ["us", "KiB", "audio_ms", "video_ms", "join_ms", "cpu%", "gen%"]
    return ", ".join(f"{field} {row[field]}" for field in fields if row[field] is not None)


def main() -> None:
    options = parse_options()
    if not options.report and not options.chart:
        # An exception stops the server and removes the clients' namespace.
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, lambda *_: sys.exit("interrupted; the same command continues the run"))
        sys.exit(run(options))
    comparison = Comparison(read_rows(options.out) or sys.exit(f"there are no results in {options.out}"))
    if options.report:
        print_report(comparison)
    if options.chart:
        options.chart.write_text(draw_chart(comparison, read_rows(options.calls)), encoding="utf-8")
        print(f"wrote {options.chart}", file=sys.stderr)


if __name__ == "__main__":
    main()
