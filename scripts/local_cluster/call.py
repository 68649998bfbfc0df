"""People who stay in a meeting: participants without a browser (`tests/src/bin/crowd.rs`), who continue on another node when
theirs fails, and what they have received."""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from .basics import ROOT, Failure
from .cluster import Cluster

NAMES = ("Ada", "Bob", "Cyd", "Dan", "Eve", "Fay", "Gus", "Hal")


def program() -> str:
    """The path of `crowd`: the named one, or else that of the present code."""
    named, plenary = os.environ.get("CROWD_BIN"), os.environ.get("PLENARY_BIN")
    if named:
        return named
    if plenary and (beside := pathlib.Path(plenary).resolve().with_name("crowd")).exists():
        return str(beside)
    build = ["cargo", "build", "--quiet", "--locked", "--offline", "--workspace", "--bin", "crowd"]
    print("scripts/cluster: building the program that simulates participants; the first build takes minutes", file=sys.stderr)
    if subprocess.run(build, cwd=ROOT, stdin=subprocess.DEVNULL).returncode != 0:
        raise Failure("could not build the program that simulates participants, see above")
    return str(pathlib.Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "debug/crowd")


class Call:
    """Participants of one meeting, spread over nodes."""

    def __init__(self, cluster: Cluster, count: int, numbers: list[int], meeting: str) -> None:
        names = [*NAMES, *(f"person{number}" for number in range(len(NAMES) + 1, count + 1))][:count]
        command = [program(), "--meeting", meeting]
        if cluster.network is not None:
            # Nodes may be known by their URLs for browsers, which begin with 127.0.0.1.
            command += ["--local-ip", cluster.network.machine]
        for index, name in enumerate(names):
            command.append(f"{name}=http://{cluster.node(numbers[index % len(numbers)])['http']}")
        self.log = tempfile.TemporaryFile()
        # They leave when their input ends. Ctrl-C must not end them earlier.
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, text=True, start_new_session=True
        )
        self.answer()

    def answer(self) -> dict[str, Any]:
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        if not line:
            self.log.seek(0)
            words = self.log.read().decode(errors="replace").strip()
            raise Failure(f"the participants ended with {self.process.wait()}: {words}")
        answer: dict[str, Any] = json.loads(line)
        return answer

    def tell(self, command: str) -> None:
        assert self.process.stdin is not None
        # If the process has ended, the next answer says why.
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(f"{command}\n")
            self.process.stdin.flush()

    def report(self) -> dict[str, dict[str, Any]]:
        """What each participant has received, by name."""
        self.tell("report")
        people: dict[str, dict[str, Any]] = self.answer()["people"]
        return people

    def measure(self) -> None:
        """Measures gaps from now on."""
        self.tell("measure")

    def close(self) -> None:
        assert self.process.stdin is not None
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        try:
            self.process.wait(timeout=10)
        except subprocess.TimeoutExpired:
            self.process.kill()
