"""Starts and controls one `plenary` process. `scripts/cluster` and the Python tests all start their nodes with this."""

import json
import os
import re
import signal
import socket
import subprocess
import urllib.request
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .basics import Failure, until

# Much longer than a node needs to start or stop, even on a busy machine.
DEADLINE_SECONDS = 60.0
# Nodes are on this machine or in its own networks, whatever proxy the environment names.
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# On a busy machine, the load limits would refuse participants.
NO_LOAD_LIMITS = {"media.soft_limit": "0", "media.hard_limit": "0"}


def variables(settings: Mapping[str, object]) -> dict[str, str]:
    """The environment variables for settings such as `media.workers`."""
    return {f"PLENARY__{key.upper().replace('.', '__')}": str(value) for key, value in settings.items()}


def plenary(binary: str | Path, *arguments: str | Path) -> str:
    """Runs a command and returns its output. A failure is a `RuntimeError`, so `until` tries again."""
    done = subprocess.run([binary, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
    if done.returncode != 0:
        raise RuntimeError(done.stderr.strip() or f"plenary {arguments[0]} failed")
    return done.stdout.strip()


class Node:
    """A node whose files are in `home`: `node.toml` (optional), `data/`, `out` (stdout) and `log` (stderr).

    Changes to the attributes apply from the next start. The end of a `with` block kills the process.
    """

    def __init__(self, binary: str | Path, home: Path) -> None:
        self.binary, self.home = binary, home
        self.config, self.data = home / "node.toml", home / "data"
        self.settings: Mapping[str, object] = {}
        self.environment = dict(os.environ)
        # A command that executes its remaining arguments, such as `ip netns exec NAME`.
        self.wrapper: list[str] = []
        # Whether the process gets its own session, so that it survives Ctrl-C and the terminal.
        self.is_detached = False
        self.process: subprocess.Popen[bytes] | None = None
        self.output_offset = 0

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self, *arguments: str) -> int:
        """Starts `plenary node`, and returns its pid without waiting."""
        config = ["--config", str(self.config)] if self.config.exists() else []
        return self.spawn("node", *config, "--data-dir", str(self.data), *arguments)

    def start_dev(self) -> str:
        """Starts `plenary dev` on a free port, and returns its HTTP address once it is ready."""
        self.spawn("dev", "--port", "0", "--data", str(self.data))
        return self.until_ready()

    def spawn(self, *arguments: str) -> int:
        self.home.mkdir(parents=True, exist_ok=True)
        with (self.home / "out").open("ab") as out, (self.home / "log").open("ab") as log:
            self.output_offset = out.tell()
            self.process = subprocess.Popen(
                [*self.wrapper, self.binary, *arguments],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=log,
                env=self.environment | variables(self.settings),
                start_new_session=self.is_detached,
            )
        return self.process.pid

    def until_started(self, seconds: float = DEADLINE_SECONDS) -> dict[str, str]:
        """Waits for the `ready` line of the latest start, and returns its fields: the node's addresses and id."""

        def fields() -> dict[str, str]:
            if self.process is not None and self.process.poll() is not None:
                raise Failure(f"{self.home.name} ended with {self.process.returncode}")
            output = (self.home / "out").read_bytes()[self.output_offset :].decode(errors="replace")
            ready = re.search(r"^ready (.+)\n", output, re.MULTILINE)
            return dict(pair.split("=", 1) for pair in ready[1].split()) if ready else {}

        try:
            return until(f"{self.home.name} has started", fields, seconds)
        except Failure as failure:
            raise Failure(f"{failure}:\n{self.tail()}") from None

    def until_ready(self) -> str:
        """Waits until the node serves requests, and returns its HTTP address."""
        address = self.until_started()["http"]
        url = f"http://{address}/readyz"
        until(f"{self.home.name} is ready", lambda: DIRECT.open(url, timeout=10), DEADLINE_SECONDS).close()
        return address

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        """Sends a signal to the process if it runs, and waits until it has ended."""
        if self.process is not None:
            self.process.send_signal(how)
            self.process.wait(DEADLINE_SECONDS)

    def kill(self) -> None:
        self.stop(signal.SIGKILL)

    def command(self, *arguments: str | Path) -> str:
        """Runs a command such as `plenary token` on the node's data folder, and returns its output."""
        return plenary(self.binary, *arguments, "--data-dir", self.data)

    def status(self, seconds: float = DEADLINE_SECONDS) -> dict[str, Any]:
        """What `plenary cluster status --json` prints, without the cost of a process."""
        with socket.socket(socket.AF_UNIX) as admin:
            admin.settimeout(seconds)
            admin.connect(str(self.data / "admin.sock"))
            admin.sendall(b'"status"\n')
            with admin.makefile("rb") as response:
                status: dict[str, Any] = json.loads(response.read())
        if "error" in status:
            raise RuntimeError(status["error"])
        return status

    def log(self) -> str:
        """The stderr of all starts, followed by their stdout."""
        files = [self.home / "log", self.home / "out"]
        return "".join(file.read_text(errors="replace") for file in files if file.exists())

    def tail(self) -> str:
        """The end of the log, without the details of Raft."""
        lines = self.log().splitlines()
        return "\n".join([line for line in lines if " openraft::" not in line and " chunked_wal::" not in line][-12:])
