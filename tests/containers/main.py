"""Runs the parts of scripts/containers, within the namespaces that the script has created.

main.py FOLDER PART…
"""

import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
import chart
import compose
import image
from container import run

from local_cluster.results import reporting

PARTS = {"image": image.test, "compose": compose.test, "chart": chart.test}


def main() -> None:
    folder, parts = Path(sys.argv[1]), sys.argv[2:]
    # `ip netns` keeps its names in /run.
    run("mount", "-t", "tmpfs", "none", "/run")
    run("ip", "link", "set", "lo", "up")
    for part in parts:
        began = time.monotonic()
        (folder / part).mkdir()
        with reporting(f"containers/{part}", folder / part):
            PARTS[part](folder / part)
        print(f"PASS {part} ({time.monotonic() - began:.0f} s)", flush=True)


if __name__ == "__main__":
    main()
