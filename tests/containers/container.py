"""Runs a command of the image as a container runtime would: as process 1, without root, on a read-only file system,
with only the capability to bind low ports, and without the right to gain privileges."""

import json
import os
import shlex
import signal
import subprocess
from functools import cache, partial
from pathlib import Path
from typing import Any

from local_cluster import basics

ROOT = Path(__file__).resolve().parents[2]
DATA = "/var/lib/plenary"
USER = 10001
# Seconds that any step may take, even on a busy machine.
DEADLINE = 300

until = partial(basics.until, seconds=DEADLINE)


def run(*command: str | Path, stdin: str = "", environment: dict[str, str] | None = None) -> str:
    """Returns the output of a command. Raises a RuntimeError with its error output if it fails."""
    ran = subprocess.run(command, input=stdin, env=environment, capture_output=True, text=True, timeout=DEADLINE)
    if ran.returncode != 0:
        raise RuntimeError(f"{shlex.join(map(str, command))[:300]}: {ran.stdout[-2000:]}{ran.stderr[-2000:]}")
    return ran.stdout.strip()


def passed(what: str) -> None:
    print(f"  ok: {what}", flush=True)


def volume(path: Path) -> Path:
    """Creates a folder for the image's user, unless it exists."""
    path.mkdir(parents=True, exist_ok=True)
    os.chown(path, USER, USER)
    return path


def certificate(folder: Path, *names: str) -> Path:
    """Writes a self-signed certificate and its key to tls.crt and tls.key in a new folder."""
    folder.mkdir()
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", folder / "tls.key"]
    subject = ["-subj", f"/CN={names[0]}", "-addext", "subjectAltName=" + ",".join(f"DNS:{name}" for name in names)]
    run("openssl", "req", "-x509", *key, *subject, "-out", folder / "tls.crt")
    (folder / "tls.key").chmod(0o644)
    return folder


@cache
def image_config() -> dict[str, Any]:
    return json.loads(run("buildah", "inspect", "--type", "image", "plenary"))["Docker"]["config"]


@cache
def image_files() -> Path:
    return Path(run("buildah", "mount", run("buildah", "from", "--pull-never", "plenary")))


class Container:
    """A running command. `mounts` maps paths in the container to files or folders; `network` names a namespace."""

    def __init__(
        self, command: list[str], environment: dict[str, str], mounts: dict[str, Path], log: Path, network: str = ""
    ) -> None:
        root = image_files()
        image_environment = dict(entry.split("=", 1) for entry in image_config()["Env"])
        self.environment = {"PATH": "/usr/sbin:/usr/bin", "HOME": DATA, **image_environment, **environment}
        self.log = log
        steps: list[list[str | Path]] = [["mount", "--bind", "-o", "ro", root, root]]
        for inside, outside in mounts.items():
            # Resolve links such as /var/run within the image.
            target = root / run("chroot", root, "realpath", "--canonicalize-missing", inside).lstrip("/")
            if outside.is_dir():
                target.mkdir(parents=True, exist_ok=True)
            else:
                target.touch()
            steps.append(["mount", "--bind", outside, target])
        steps += [
            ["mount", "-t", "proc", "proc", root / "proc"],
            ["mount", "-t", "tmpfs", "tmp", root / "tmp"],
            ["mount", "--rbind", "/dev", root / "dev"],
            ["exec", "chroot", root, *self.unprivileged(command)],
        ]
        script = " && ".join(shlex.join(map(str, step)) for step in steps)
        enter = ["nsenter", f"--net=/run/netns/{network}"] if network else []
        isolate = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", script]
        with log.open("w") as output:
            self.process = subprocess.Popen([*enter, *isolate], env=self.environment, stdout=output, stderr=output)

    @staticmethod
    def unprivileged(command: list[str]) -> list[str]:
        user = [f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]
        return ["setpriv", *user, "--bounding-set=-all,+net_bind_service", "--no-new-privs", *command]

    def pid(self) -> str:
        return run("pgrep", "--parent", str(self.process.pid))

    def execute(self, *command: str, own_network: bool = True) -> str:
        """Runs another command in the container."""
        enter = ["nsenter", "--target", self.pid(), "--mount", "--root", *(["--net"] if own_network else [])]
        return run(*enter, *self.unprivileged(list(command)), environment=self.environment)

    def until_logged(self, text: str) -> None:
        until(f"{self.log.name} has {text!r}", lambda: text in self.log.read_text() or self.process.poll() is not None)
        assert text in self.log.read_text(), f"the process of {self.log.name} has ended"

    def node(self) -> int:
        """Waits until the node is ready, and returns its id."""
        self.until_logged("ready http=")
        line = next(line for line in self.log.read_text().splitlines() if line.startswith("ready http="))
        return int(dict(word.split("=") for word in line.split()[1:])["node"])

    def cluster(self) -> str:
        return self.execute("cat", f"{DATA}/identity/cluster.id")

    def stop(self) -> None:
        """Sends SIGTERM unless the process has ended, and expects a clean exit."""
        if self.process.poll() is None:
            os.kill(int(self.pid()), signal.SIGTERM)
        self.until_ended()

    def until_ended(self) -> None:
        assert self.process.wait(DEADLINE) == 0, f"the process of {self.log.name} has failed"


def until_one_cluster(containers: list[Container]) -> None:
    """Waits until these nodes, an odd number, are exactly the members and the voters of one cluster."""
    ids = sorted(container.node() for container in containers)
    assert len({container.cluster() for container in containers}) == 1, "there are several clusters"

    def is_settled() -> bool:
        status = json.loads(containers[0].execute("plenary", "cluster", "status", "--json"))
        members = [node["id"] for node in status["nodes"]]
        return members == sorted(status["raft"]["voters"]) == ids and status["raft"]["quorum"]

    until(f"the members and voters are {ids}", is_settled)
