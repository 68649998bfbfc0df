#!/usr/bin/env python3
"""Prints the scenario `calls.toml` with the cluster versions of two binaries, which may be the same.

calls.py OLD NEW     two `plenary` binaries: the latest release, and its successor
"""

import sys
from pathlib import Path
from string import Template

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.results import scratch_folder
from rolling import supported_version


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    old, new = (Path(one).resolve() for one in sys.argv[1:])
    with scratch_folder("released/calls") as scratch:
        versions = {"old": supported_version(old, scratch / "old"), "new": supported_version(new, scratch / "new")}
    print(Template(Path(__file__).with_suffix(".toml").read_text()).substitute(versions), end="")


if __name__ == "__main__":
    main()
