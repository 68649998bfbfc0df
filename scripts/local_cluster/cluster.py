"""The processes of one cluster, as recorded in the `state.json` of its folder."""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import urllib.error
import urllib.request
from typing import Any

from . import extras, network
from .basics import NOT_YET, ROOT, START_SECONDS, Failure, say, setting, until
from .network import Network
from .node import DIRECT, Node, plenary, variables

STOP_SECONDS = 15.0
# Longer than a node takes to move people to others when it is told to stop (`drain_seconds`).
DRAIN_SECONDS = 40.0
# A node that is suspended never answers.
ADMIN_SECONDS = 2.0


class Cluster:
    """Nodes 1 … n, each with a configuration, data and a log in a folder of its own."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.file = folder / "state.json"
        self.state: dict[str, Any] | None = json.loads(self.file.read_text()) if self.file.exists() else None
        self.children: dict[int, Node] = {}
        # How long a node may take to start.
        self.patience = START_SECONDS

    @property
    def known(self) -> dict[str, Any]:
        """What is recorded about the cluster."""
        if self.state is None:
            raise Failure(f"no cluster in {self.folder}: start one with 'scripts/cluster up'")
        return self.state

    @property
    def numbers(self) -> list[int]:
        return [int(number) for number in self.known["nodes"]]

    @property
    def network(self) -> Network | None:
        record = self.known.get("network")
        return None if record is None else Network(self.folder, record)

    @property
    def extras(self) -> list[str]:
        """What 'up --with' has added to the cluster."""
        return list(self.known.get("with", []))

    def disturbed(self) -> Network:
        """The network, for commands that change it."""
        if self.network is None:
            raise Failure("these nodes share the network of this machine: start them with 'up --faults' or 'up --zones'")
        return self.network

    def save(self) -> None:
        new = self.file.with_suffix(".new")
        new.write_text(json.dumps(self.state, indent=1))
        new.rename(self.file)

    def node(self, number: int) -> dict[str, Any]:
        if str(number) not in self.known["nodes"]:
            raise Failure(f"no node {number}: there are {', '.join(self.known['nodes'])}")
        node: dict[str, Any] = self.known["nodes"][str(number)]
        return node

    def home(self, number: int) -> pathlib.Path:
        return self.folder / f"node-{number}"

    def config(self, number: int) -> pathlib.Path:
        return self.home(number) / "node.toml"

    def data(self, number: int) -> str:
        return str(self.home(number) / "data")

    def alive(self, number: int) -> bool:
        """Whether the node's process runs. Another process may have its pid by now."""
        pid = self.known["nodes"][str(number)].get("pid")
        return pid is not None and str(self.config(number)) in network.command_of(pid)

    def running(self) -> list[int]:
        """The nodes that can answer: they are neither dead nor suspended nor cut off from everybody."""
        cut = () if self.network is None else self.network.record["cut"]
        alive = [number for number in self.numbers if self.alive(number) and number not in cut]
        return [number for number in alive if network.state_of(self.node(number)["pid"]) != "T"]

    def one_running(self) -> int:
        """A node that can be asked."""
        running = self.running()
        if not running:
            raise Failure("no node is running")
        return running[0]

    def plenary(self, *arguments: str) -> str:
        return plenary(self.known["bin"], *arguments)

    def command(self, number: int, *arguments: str) -> str:
        """Runs a command of Plenary for a node, and returns what it prints."""
        try:
            return self.plenary(*arguments, "--data-dir", self.data(number))
        except RuntimeError as error:
            raise Failure(f"node {number}: {error}") from error

    def select(self, text: str | int) -> list[int]:
        """The nodes that a text names: numbers such as `1,2`, zones, `all` or `leader`."""
        found: list[int] = []
        for word in str(text).split(","):
            zone = [number for number in self.numbers if self.node(number).get("zone") == word]
            if word == "all":
                found += self.numbers
            elif word == "leader":
                found.append(self.leader())
            elif zone:
                found += zone
            elif word.isdigit():
                self.node(int(word))
                found.append(int(word))
            else:
                zones = sorted({str(node["zone"]) for node in self.known["nodes"].values() if "zone" in node})
                raise Failure(f"{word!r} names no node: expected {', '.join([*self.known['nodes'], *zones, 'all'])} or leader")
        return list(dict.fromkeys(found))

    # Starting and stopping

    def environment(self, number: int) -> dict[str, str]:
        """The environment of a node, with the settings that are not in its file."""
        environment = os.environ | variables(self.node(number).get("set", {}))
        if "tls" in self.extras:
            environment["SSL_CERT_FILE"] = str(extras.authority(self.folder))
        return environment

    def launcher(self, number: int) -> Node:
        return Node(self.node(number).get("bin", self.known["bin"]), self.home(number))

    def spawn(self, number: int, *how: str) -> None:
        """Starts a node's process."""
        child = self.children[number] = self.launcher(number)
        child.environment, child.is_detached = self.environment(number), True
        if self.network is not None:
            self.network.ensure(self.numbers)
            if "url" in self.node(number) and not network.processes("front_door.py", str(self.file)):
                self.open_front_door(self.numbers)
            child.wrapper = self.network.enter(number, [])
        if "clocks" in self.known:
            child.environment |= {"LD_PRELOAD": self.known["clocks"], "DISTURB_PAGE": str(self.home(number) / "disturb.page")}
        self.node(number)["pid"] = child.start(*how)
        self.save()

    def until_started(self, number: int) -> dict[str, Any]:
        """Waits for the `ready` line of a process that was just started."""
        node = self.node(number)
        node |= self.children[number].until_started(self.patience)
        if self.network is None:
            self.pin(number)
        self.save()
        return node

    def change(self, number: int, binary: str | None, settings: list[str]) -> None:
        """From its next start on, a node uses another binary and other settings."""
        node = self.node(number)
        if binary is not None:
            node["bin"] = str(pathlib.Path(binary).resolve())
        node["set"] = node.get("set", {}) | dict(map(setting, settings))

    def launch(self, number: int, *how: str) -> dict[str, Any]:
        self.spawn(number, *how)
        return self.until_started(number)

    def join(self, number: int, via: int) -> None:
        """Lets a new node join through a member."""
        token = self.command(via, "token")
        self.launch(number, "--join", self.node(via)["control"], "--token", token)

    def tail(self, number: int) -> str:
        return self.launcher(number).tail()

    def stop(self, numbers: list[int], seconds: float = STOP_SECONDS) -> None:
        """Ends processes with SIGTERM, and kills those that take longer."""
        running = [number for number in numbers if self.alive(number)]
        for number in running:
            network.send(self.node(number)["pid"], signal.SIGTERM)
            network.send(self.node(number)["pid"], signal.SIGCONT)
        with contextlib.suppress(Failure):
            until("the processes have ended", lambda: all(network.is_gone(self.node(number)["pid"]) for number in running), seconds)
        for number in running:
            if not network.is_gone(self.node(number)["pid"]):
                say(f"node {number} did not stop within {seconds:g} s; killing it")
                self.kill([number])

    def kill(self, numbers: list[int]) -> None:
        for number in numbers:
            network.send(self.node(number)["pid"], signal.SIGKILL)
        # The next command may need what they hold, such as their data folders.
        until("the processes have ended", lambda: all(network.is_gone(self.node(number)["pid"]) for number in numbers))

    def remove(self, keep: bool) -> None:
        """Ends everything that belongs to the cluster, also after a crash."""
        if self.state is not None:
            self.stop(self.numbers)
        network.end("front_door.py", str(self.file))
        extras.stop_bucket(self.folder)
        network.remove(self.folder)
        if self.state is not None and not keep:
            extras.remove(self.folder, [self.data(number) for number in self.numbers])
            for number in self.numbers:
                shutil.rmtree(self.home(number), ignore_errors=True)
            for name in ("state.json", "state.new", "hosts", "delay_line.log", "disturb.so"):
                (self.folder / name).unlink(missing_ok=True)

    def forget(self, number: int) -> None:
        """Removes a node that has not joined."""
        shutil.rmtree(self.home(number), ignore_errors=True)
        del self.known["nodes"][str(number)]
        self.save()

    # Configuration

    def write_config(self, number: int) -> None:
        """Writes the configuration for any free ports, or for the node's place in the cluster's own network."""
        home, node, own = self.home(number), self.node(number), self.network
        home.mkdir(parents=True, exist_ok=True)
        if own is None:
            # Firefox does not send media to loopback addresses, not even on the same machine.
            http, control, media_link, media = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0", "0.0.0.0:0"
            name = ""
        else:
            ports = (network.HTTP, network.CONTROL, network.MEDIA_LINK, network.MEDIA)
            http, control, media_link, media = (f"{own.address(number)}:{port}" for port in ports)
            name = f'advertise = "node{number}.test"\n'
        zone = f'zone = "{node["zone"]}"\n' if "zone" in node else ""
        url = f'node_url = "{node["url"]}"\n' if "url" in node else ""
        no_limits = (
            "soft_limit = 0\nhard_limit = 0\n"
            "[limits]\nrequests = 0\nmeetings = 0\npeople = 0\nmessages = 0\npasswords = 0\njoins = 0\n"
        )
        limits = "" if self.known.get("default_limits") else no_limits
        self.config(number).write_text(
            f'data_dir = "{self.data(number)}"\n{zone}'
            f'[http]\nlisten = "{http}"\n{url}'
            f'[control]\nlisten = "{control}"\n{name}'
            f'[media_link]\nlisten = "{media_link}"\n{name}'
            f'[media]\nlisten = "{media}"\nworkers = 1\n{limits}'
            "[auth]\nguest_users = true\n"
            '[log]\nfilter = "info"\nformat = "text"\n'
            + ("" if own is None else extras.prepare_node(self.extras, home, own, number))
        )
        page = home / "disturb.page"
        if "clocks" in self.known and not page.exists():
            page.write_bytes(bytes(16))

    def pin(self, number: int) -> None:
        """Writes the ports of the node into its configuration, so that it uses them again after a restart.

        The media port may change, because clients learn it when they reconnect.
        """
        node, text = self.node(number), self.config(number).read_text()
        for section in ("http", "control", "media_link"):
            text = re.sub(rf'(\[{section}\]\nlisten = )"[^"]*"', rf'\1"{node[section].split(",")[0]}"', text)
        self.config(number).write_text(text)

    def prepare_clocks(self) -> None:
        """Builds the library through which nodes read a clock that can be wrong."""
        if shutil.which("cc") is None:
            raise Failure("missing: a C compiler; 'scripts/test --install' installs it")
        library = self.folder / "disturb.so"
        source = ROOT / "tests/src/disturb/disturb.c"
        network.run("cc", "-shared", "-fPIC", "-O2", "-o", str(library), str(source), "-ldl")
        self.known["clocks"] = str(library)

    def open_front_door(self, numbers: list[int]) -> None:
        """Makes nodes reachable for browsers at ports of 127.0.0.1, always the same ones."""
        listeners = {}
        for number in numbers:
            port = int(self.node(number).get("url", ":0").rsplit(":", 1)[1])
            listeners[number] = socket.create_server(("127.0.0.1", port))
            self.node(number)["url"] = "http://127.0.0.1:{}".format(listeners[number].getsockname()[1])
        descriptors = [listener.fileno() for listener in listeners.values()]
        places = [f"{number}={listener.fileno()}" for number, listener in listeners.items()]
        script = pathlib.Path(__file__).with_name("front_door.py")
        subprocess.Popen(
            [sys.executable, str(script), str(self.file), *places],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            start_new_session=True, pass_fds=descriptors,
        )
        for listener in listeners.values():
            listener.close()
        self.save()

    # Asking nodes

    def url(self, number: int) -> str:
        """Where a browser on this machine reaches the node."""
        node = self.node(number)
        return str(node.get("url") or f"http://{node['http']}")

    def open(self, number: int, method: str, path: str, token: str | None = None, body: Any = None, seconds: float = 10) -> Any:
        """Sends a request to a node, and returns the response. Its status may be an error: `urllib.error.HTTPError`."""
        data = json.dumps(body or {}).encode() if method != "GET" else None
        request = urllib.request.Request(f"http://{self.node(number)['http']}{path}", data, method=method)
        request.add_header("content-type", "application/json")
        if token:
            request.add_header("authorization", f"Bearer {token}")
        return DIRECT.open(request, timeout=seconds)

    def request(self, number: int, method: str, path: str, token: str | None = None, body: Any = None) -> bytes:
        with self.open(number, method, path, token, body) as answer:
            content: bytes = answer.read()
            return content

    def status(self, number: int) -> dict[str, Any]:
        return self.launcher(number).status(ADMIN_SECONDS)

    def leader(self) -> int:
        """The number of the node that leads."""

        def look() -> int:
            ids = {int(self.node(number)["node"]): number for number in self.numbers}
            seen = []
            for number in self.running():
                with contextlib.suppress(*NOT_YET):
                    seen.append(self.status(number)["raft"])
            return ids[max((raft for raft in seen if raft["quorum"]), key=lambda raft: int(raft["term"]))["leader"]]

        return until("a leader is known", look, self.patience)

    def until_ready(self, number: int) -> None:
        until(f"node {number} is ready", lambda: self.request(number, "GET", "/readyz"), self.patience)

    def until_spread(self) -> None:
        """Waits until the cluster survives the loss of a node. At first, only node 1 votes."""
        expected = next(voters for voters in (5, 3, 1) if voters <= len(self.numbers))
        for number in self.numbers:
            is_known = lambda: len(self.status(number)["raft"]["voters"]) == expected  # noqa: B023, E731
            until(f"node {number} knows {expected} voters", is_known, self.patience)

    def user_token(self, number: int) -> str:
        return self.command(number, "token", "user", "--user", "local")

    def meeting(self, name: str, via: int = 1) -> str:
        """Creates and starts a meeting, seen by every running node when this returns."""
        token = self.user_token(via)
        body = {"meeting_name": name, "meeting_type": "instant", "guests_allowed": True}

        def create() -> str:
            try:
                created: str = json.loads(self.request(via, "POST", "/api/meeting", token, body))["data"]["id"]
                self.request(via, "POST", f"/api/meeting/{created}/start", token)
            except urllib.error.HTTPError as error:
                if error.code >= 500:
                    # Such as during an election.
                    raise
                raise Failure(f"the meeting was refused: {error.read().decode(errors='replace')}") from error
            return created

        meeting = until("a meeting is created", create, self.patience)
        for number in self.running():
            knows = lambda: self.request(number, "GET", f"/api/meeting/{meeting}", token)  # noqa: B023, E731
            until(f"node {number} knows the meeting", knows, self.patience)
        return meeting
