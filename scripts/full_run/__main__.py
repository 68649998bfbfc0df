"""Records which units of the full run have passed. scripts/test calls this in the root of the checkout.

pending UNIT…   prints the units that have not passed with their current inputs
start UNIT…     forgets that they have passed with these inputs, and notes the inputs; call it before building
passed UNIT     records the unit, unless an input has changed since `start`

$TEST_RESULTS/environment/PART describes the programs and settings of each part, which count as inputs.
"""

import os
import sys
from pathlib import Path

from .inputs import Tree

# One file per hash, so that undoing a change brings its earlier results back.
PASSED = Path(".run/passed")


def main(command: str, *units: str) -> None:
    tree, results = Tree(Path()), Path(os.environ["TEST_RESULTS"])
    for folder in (PASSED, results / "started"):
        folder.mkdir(parents=True, exist_ok=True)
    for unit in units:
        inputs = tree.hash(unit, (results / "environment" / unit.partition("/")[0]).read_text())
        record, started = PASSED / inputs, results / "started" / inputs
        if command == "pending":
            if not record.exists():
                print(unit)
        elif command == "start":
            record.unlink(missing_ok=True)
            started.write_text(f"{unit}\n")
        elif started.exists():
            started.replace(record)
        else:
            print(f"{unit} will run again, since one of its inputs has changed during the run", file=sys.stderr)


main(*sys.argv[1:])
