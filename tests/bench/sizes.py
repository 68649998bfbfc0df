"""Fills every text and list of every protocol to the size limit, with several patterns, on a node of its own.

Each request must get an answer or a clear refusal. It may cost at most twenty times the CPU time and memory of the same
request at a tenth of the size. The fields come from the node's /openapi.json and /signalling.json.
"""

import argparse
import itertools
import json
import sys
import time
from collections.abc import Iterator
from http.client import HTTPException
from pathlib import Path
from typing import NamedTuple, TextIO

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from large_input import headers, livekit, rest, sign_on, signalling, uploads
from large_input.clients import ANSWERED, MARGIN, Probe, Unclear
from routes import Node

from local_cluster.results import scratch_folder

PARTS = {
    "rest": rest.probes,
    "imports": rest.imports,
    "calendars": rest.calendars,
    "websocket": signalling.websocket,
    "socket-io": signalling.socket_io,
    "livekit": livekit.probes,
    "sign-on": sign_on.probes,
    "uploads": uploads.probes,
    "headers": headers.probes,
}
SETTINGS = {
    "http.proxies": '["127.0.0.1"]',
    "limits.anonymous_requests": 0,
    "limits.codes": 0,
    "streaming.spare_cpu_percent": 0,
    "webhooks.allow_http": "true",
    "webhooks.private_networks": '["127.0.0.1/32"]',
}
MAX_GROWTH = 20
# No request may take more memory than this, however evenly its cost grows.
MAX_MIB = 64
# Smaller costs are rounded up to these, because the node's background work and its allocator hide them.
LEAST_MS, LEAST_MIB = 2.0, 2.0
# Noise only adds to a cost, so a request that seems to cost too much counts with the least of this many samples.
SAMPLES = 3


class Cost(NamedTuple):
    ms: float
    mib: float


class Result(NamedTuple):
    field: str
    pattern: str
    outcome: str
    small: Cost
    large: Cost

    def growth(self) -> Cost:
        return Cost(self.large.ms / max(self.small.ms, LEAST_MS), self.large.mib / max(self.small.mib, LEAST_MIB))

    def is_too_costly(self) -> bool:
        return max(self.growth()) > MAX_GROWTH or self.large.mib > MAX_MIB


def send(node: Node, probe: Probe, size: int) -> tuple[str, Cost]:
    request = probe.prepare(probe.fill(size))
    node.reset_peak()
    resident, before = node.memory_mib("VmRSS"), node.busy_ms()
    outcome = request()
    return outcome, Cost(node.busy_ms() - before, node.memory_mib("VmHWM") - resident)


def measure(node: Node, probe: Probe, answers_only: bool) -> Result:
    size = probe.limit - MARGIN
    # The small one goes first, because it would reuse the memory that the large one frees.
    small = None if answers_only else send(node, probe, size // 10)[1]
    outcome, large = send(node, probe, size)
    result = Result(probe.field, probe.pattern, outcome, small or large, large)
    for _ in range(SAMPLES - 1):
        if result.is_too_costly():
            _, again = send(node, probe, size)
            result = result._replace(large=Cost(min(result.large.ms, again.ms), min(result.large.mib, again.mib)))
    return result


def chosen(probes: Iterator[Probe], options: argparse.Namespace) -> Iterator[Probe]:
    """With --quick, the fields take turns with the patterns."""
    for number, (field, group) in enumerate(itertools.groupby(probes, lambda probe: probe.field)):
        if options.only in field:
            patterns = list(group)
            yield from [patterns[number % len(patterns)]] if options.quick else patterns


def run(node: Node, part: str, options: argparse.Namespace, journal: TextIO) -> list[str]:
    """Prints the summary of a part, and returns its failures."""
    results, failures = [], []
    for probe in chosen(PARTS[part](node.port), options):
        try:
            results.append(measure(node, probe, options.answers_only))
            print(json.dumps({"part": part, **results[-1]._asdict()}), file=journal, flush=True)
        except (Unclear, OSError, HTTPException, ValueError) as error:
            failures.append(f"{part}: {probe.field} ({probe.pattern}): {error!r}")
    answered = sum(one.outcome == ANSWERED for one in results)
    summary = f"{part}: {len({one.field for one in results})} fields, {len(results)} inputs, {answered} answered"
    if results and not options.answers_only:
        ms, mib, cpu, memory = map(max, zip(*(one.large + one.growth() for one in results), strict=True))
        summary += f"; at most {ms:.0f} ms and {mib:.0f} MiB; growth: CPU time {cpu:.1f}, memory {memory:.1f}"
    print(summary, flush=True)
    return failures + [f"{part}: {one}" for one in results if one.is_too_costly()]


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench sizes", description=__doc__)
    parser.add_argument("--binary", type=Path, required=True, help="the `plenary` to measure")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--only", default="", help="only fields whose name contains this text")
    parser.add_argument("--quick", action="store_true", help="one pattern for each field")
    parser.add_argument("--answers-only", action="store_true", help="don't compare costs, as on a busy machine")
    options, failures = parser.parse_args(), []
    path = Path(f".run/bench/sizes-{int(time.time())}.jsonl")
    path.parent.mkdir(parents=True, exist_ok=True)
    with scratch_folder("bench/sizes") as folder, path.open("w") as journal:
        for part in options.parts:
            node = Node(options.binary.resolve(), folder / part, 4)
            # Memory that the allocator keeps from one request would hide the needs of the next.
            node.environment |= {"MIMALLOC_PURGE_DELAY": "0", "MIMALLOC_ALLOW_THP": "0"}
            node.settings = {**node.settings, **SETTINGS}
            if part == "sign-on":
                node.settings["http.url"] = "http://localhost"
                node.config.write_text(node.config.read_text() + sign_on.configuration(folder))
            with node:
                node.bootstrap()
                failures += run(node, part, options, journal)
                failures += [line for line in node.log().splitlines() if "panicked" in line or " ERROR " in line]
        if failures:
            raise SystemExit("\n".join(failures))


if __name__ == "__main__":
    main()
