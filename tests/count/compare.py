#!/usr/bin/env python3
"""Compares instruction counts with the committed ones; called by `scripts/count`.

Standard input has a line for each scenario: name, instructions, packets or writes. Exits with 1 when a scenario needs more
instructions for each than committed by more than `above_percent`, or fewer by more than `below_percent`; then the new
figure should be committed. If the versions of the tools differ from those at the commit, `other_tools_percent` is the limit
for both. `--update` writes the new figures to counts.json, `--write FILE` to another file. `--planted NAME FILE` expects
that a scenario exceeds the figures in FILE.

The scenarios in GROWTH have no committed figures: they are compared with each other.
"""

import json
import pathlib
import platform
import re
import subprocess
import sys

# With many viewers, a packet may cost this many percent more than with few.
GROWTH = ("viewers-100", "viewers-2000", 5)

COUNTS = pathlib.Path(__file__).resolve().parent / "counts.json"


def first_line(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()[0]


def tools():
    """The tools and processor features that affect the figures."""
    flags = re.search(r"^flags\s*:(.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.M)
    vectors = "avx2" if flags and "avx2" in flags.group(1).split() else "no avx2"
    return {
        "rustc": first_line("rustc", "--version"),
        "valgrind": first_line("valgrind", "--version"),
        "libc": " ".join(platform.libc_ver()),
        "processor": f"{platform.machine()}, {vectors}",
    }


def counted(lines):
    fields = (line.split() for line in lines)
    return {name: round(int(total) / int(packets), 1) for name, total, packets in fields}


def differing(committed):
    """The tools that differ from those at the commit, as (name, present version, committed version)."""
    here, there = tools(), committed["tools"]
    return [(tool, version, there.get(tool)) for tool, version in here.items() if there.get(tool) != version]


def bounds(committed):
    """The allowed deviations above and below, in percent."""
    if differing(committed):
        return committed["other_tools_percent"], committed["other_tools_percent"]
    return committed["above_percent"], committed["below_percent"]


def result(figure, before, committed):
    if before is None:
        return "NEW"
    above, below = bounds(committed)
    change = (figure / before - 1) * 100
    return "ABOVE" if change > above else "BELOW" if change < -below else "ok"


def table(figures, committed):
    """Prints a line for each scenario; returns the results by name."""
    results = {}
    print(f"{'scenario':<14}{'instructions each':>20}{'committed':>12}{'change':>10}")
    for name, figure in figures.items():
        before = committed["scenarios"].get(name)
        results[name] = result(figure, before, committed)
        was, change = ("-", "-") if before is None else (f"{before:.1f}", f"{(figure / before - 1) * 100:+.2f} %")
        print(f"{name:<14}{figure:>20.1f}{was:>12}{change:>10}  {results[name]}")
    return results


def grows(few, many):
    """Whether the cost of a packet grows with the number of viewers."""
    growth, most = (many / few - 1) * 100, GROWTH[2]
    said = "ABOVE" if growth > most else "ok"
    print(f"{GROWTH[0]} {few:.1f}, {GROWTH[1]} {many:.1f} instructions/packet: {growth:+.2f} % (limit +{most} %)  {said}")
    return growth > most


def explain(results, committed):
    above, below = bounds(committed)
    if "ABOVE" in results.values():
        print(f"above by more than {above} %: find the reason (.run/count has the profiles), or justify it and run scripts/count --update")
    if {"BELOW", "NEW"} & set(results.values()):
        print(f"below by more than {below} %, or new: run scripts/count --update and commit the figures")


def main(arguments):
    figures = counted(sys.stdin)
    viewers = [figures.pop(name) for name in GROWTH[:2] if name in figures]
    committed = json.loads(COUNTS.read_text())
    if arguments[:1] == ["--write"]:
        said = {**committed, "tools": tools(), "scenarios": figures}
        pathlib.Path(arguments[1]).write_text(json.dumps(said, indent=2) + "\n")
        return 0
    if arguments[:1] == ["--planted"]:
        committed = json.loads(pathlib.Path(arguments[2]).read_text())
    results = table(figures, committed)
    for tool, here, there in differing(committed):
        print(f"note: {tool} differs, which affects the figures: '{here}' here, '{there}' when they were committed")
    if arguments == ["--update"]:
        figures = committed["scenarios"] | figures
        COUNTS.write_text(json.dumps({**committed, "tools": tools(), "scenarios": figures}, indent=2) + "\n")
        return 0
    if arguments[:1] == ["--planted"]:
        flagged = [name for name, said in results.items() if said == "ABOVE"]
        print(f"{arguments[1]}: " + (f"detected in {', '.join(flagged)}" if flagged else "NOT detected"))
        return 0 if flagged else 1
    explain(results, committed)
    failed = len(viewers) == 2 and grows(*viewers)
    return 0 if not failed and set(results.values()) <= {"ok"} else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
