"""Summarises the results that scripts/test collects in a folder.

test_report.py times FOLDER            writes the seconds of each test file to times.tsv, the slowest first
test_report.py failures FOLDER PART    names the failed tests of a part
"""

import sys
from collections import defaultdict
from pathlib import Path
from xml.etree import ElementTree

TAIL_LINES = 15


def cases(report: Path) -> list[ElementTree.Element]:
    return list(ElementTree.parse(report).iter("testcase")) if report.exists() and report.stat().st_size else []


def write_times(folder: Path) -> None:
    seconds: defaultdict[str, float] = defaultdict(float)
    for report in folder.glob("*/junit.xml"):
        for case in cases(report):
            # The class is a file in vitest, and a binary in Rust, where the name begins with the module.
            file = f"{case.attrib['classname']} {case.attrib['name'].rpartition('::')[0]}".strip()
            seconds[f"{report.parent.name}\t{file}"] += float(case.attrib["time"])
    # The browser tests have written their own lines.
    table = folder / "times.tsv"
    lines = table.read_text().splitlines() if table.exists() else []
    lines += [f"{took:.1f}\t{file}" for file, took in seconds.items()]
    lines.sort(key=lambda line: -float(line.split("\t")[0]))
    table.write_text("".join(f"{line}\n" for line in lines))


def print_failures(folder: Path, part: str) -> None:
    names = [
        f"{case.attrib['classname']} {case.attrib['name']}"
        for case in cases(folder / part / "junit.xml")
        if any(child.tag in ("failure", "error") for child in case)
    ]
    # Parts without a JUnit report end their output with what failed.
    for line in names or (folder / f"{part}.log").read_text(errors="replace").splitlines()[-TAIL_LINES:]:
        print(line[:300])


if __name__ == "__main__":
    if sys.argv[1] == "times":
        write_times(Path(sys.argv[2]))
    else:
        print_failures(Path(sys.argv[2]), sys.argv[3])
