"""A network of the nodes' own, for clusters whose network is disturbed.

     node 1 ── veth ──┐
     node 2 ── veth ──┤ bridge (a namespace of its own)
    machine ── veth ──┘

Every node has a network namespace, an address and a name (`node1.test`). This machine is connected as well, so that
browsers and participants reach the nodes. All names are derived from the cluster's folder, so that `remove` finds what is
there without any record. Partitions are packet filters on the nodes; delay needs `delay_line.py`, because many kernels can't
delay packets themselves.
"""

from __future__ import annotations

import contextlib
import hashlib
import ipaddress
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from typing import Any

from .basics import Failure, until

HTTP, CONTROL, MEDIA_LINK, MEDIA = 4500, 4510, 4511, 4520
MACHINE = 254  # the last byte of this machine's address
LAST_HOST = 250
NOBODY = 253  # the last byte of an address that no host has
DOMAIN = "meet.test"  # the name that all nodes share
BRIDGE_DEVICE = "br0"


def run(*command: str | pathlib.Path, text: str | None = None) -> str:
    done = subprocess.run(command, input=text or "", capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))}: {done.stderr.strip()}")
    return done.stdout


def isolated(command: list[str]) -> list[str]:
    """The command with a network, mounts and processes of its own, which end with it, and it with this process."""
    prepare = 'mkdir -p /run/netns && mount -t tmpfs none /run/netns && ip link set lo up && exec "$@"'
    apart = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    return ["setpriv", "--pdeathsig", "KILL", *apart, "sh", "-c", prepare, "sh", *command]


class Network:
    """The network of one cluster. `record` is what has to be known when the next command runs; the cluster saves it."""

    def __init__(self, folder: pathlib.Path, record: dict[str, Any]) -> None:
        self.folder = folder
        self.record = record
        self.label = label(folder)

    @staticmethod
    def plan(folder: pathlib.Path) -> "Network":
        """A network that does not exist yet."""
        if os.geteuid() != 0:
            raise Failure("network namespaces need root: run this as root, or without --zones and --faults")
        missing = [tool for tool in ("ip", "iptables-restore") if shutil.which(tool) is None]
        if missing:
            raise Failure(f"missing: {', '.join(missing)}; 'scripts/test --install scenarios' installs them")
        return Network.empty(folder, free_subnet(folder))

    @staticmethod
    def empty(folder: pathlib.Path, subnet: str) -> "Network":
        return Network(folder, {"subnet": subnet, "hosts": {}, "next": 1, "parts": [], "cut": [], "delays": []})

    @staticmethod
    def with_gateway(folder: pathlib.Path, subnet: str, hosts: int) -> "Network":
        """Creates the hosts SUBNET.1, SUBNET.2 … with a default route to this machine, for a test that runs `isolated`."""
        network, numbers = Network.empty(folder, subnet), list(range(1, hosts + 1))
        network.build(numbers)
        for number in numbers:
            run("ip", "-n", network.namespace(number), "route", "add", "default", "via", network.machine)
        return network

    def namespace(self, number: int) -> str:
        return f"{self.label}-{number}"

    def address(self, number: int) -> str:
        return f"{self.record['subnet']}.{self.record['hosts'][str(number)]}"

    @property
    def machine(self) -> str:
        """This machine's address in the network."""
        return f"{self.record['subnet']}.{MACHINE}"

    def enter(self, number: int, command: list[str]) -> list[str]:
        """The command, in the namespace of a node, where the names of all nodes are known."""
        with_names = 'mount --bind "$0" /etc/hosts && exec "$@"'
        return ["ip", "netns", "exec", self.namespace(number), "sh", "-c", with_names, str(self.names_file), *command]

    @property
    def names_file(self) -> pathlib.Path:
        return self.folder / "hosts"

    # Building

    def ensure(self, numbers: list[int]) -> None:
        """Creates what does not exist: all of it at first and after `remove`, one host when a node is added."""
        if not {f"{self.label}-bridge", *map(self.namespace, numbers)} <= namespaces():
            self.build(numbers)
            self.apply()

    def build(self, numbers: list[int]) -> None:
        existing = namespaces()
        bridge = f"{self.label}-bridge"
        if bridge not in existing:
            run("ip", "netns", "add", bridge)
            run("ip", "-n", bridge, "link", "add", BRIDGE_DEVICE, "type", "bridge")
            run("ip", "-n", bridge, "link", "set", BRIDGE_DEVICE, "up")
            own = interface(self.folder)
            self.connect("machine", ["ip"], own, ["name", own], self.machine)
        for number in numbers:
            if self.namespace(number) not in existing:
                if str(number) not in self.record["hosts"]:
                    self.take_address(number)
                namespace = self.namespace(number)
                run("ip", "netns", "add", namespace)
                run("ip", "-n", namespace, "link", "set", "lo", "up")
                place = ["name", "lan0", "netns", namespace]
                self.connect(f"port{number}", ["ip", "-n", namespace], "lan0", place, self.address(number))

    def connect(self, port: str, inside: list[str], device: str, place: list[str], address: str) -> None:
        """Connects a new device to the bridge."""
        bridge = f"{self.label}-bridge"
        run("ip", "link", "add", *place, "type", "veth", "peer", "name", port, "netns", bridge)
        run(*inside, "addr", "add", f"{address}/24", "dev", device)
        run(*inside, "link", "set", device, "up")
        run("ip", "-n", bridge, "link", "set", port, "master", BRIDGE_DEVICE)
        run("ip", "-n", bridge, "link", "set", port, "up")

    def take_address(self, number: int) -> None:
        """Gives a node an address that none had before."""
        if self.record["next"] > LAST_HOST:
            raise Failure("all addresses of this network were used: start a new cluster")
        self.record["hosts"][str(number)] = self.record["next"]
        self.record["next"] += 1
        hosts = "".join(f"{self.address(int(one))} node{one}.test {DOMAIN}\n" for one in self.record["hosts"])
        # The same file, since running nodes have it mounted.
        self.names_file.write_text("127.0.0.1 localhost\n" + hosts)

    def renumber(self, number: int) -> None:
        self.take_address(number)
        inside = ["ip", "-n", self.namespace(number)]
        run(*inside, "-4", "addr", "flush", "dev", "lan0")
        run(*inside, "addr", "add", f"{self.address(number)}/24", "dev", "lan0")
        self.apply()

    # Disturbing

    def partition(self, parts: list[list[int]]) -> None:
        """Nodes of different parts can't reach each other. This machine reaches all."""
        self.record["parts"] = parts
        self.apply()

    def cut(self, numbers: list[int]) -> None:
        """Nobody can reach these nodes."""
        self.record["cut"] = sorted({*self.record["cut"], *numbers})
        self.apply()

    def block(self, numbers: list[int], protocol: str, port: int) -> None:
        """A firewall on these nodes drops what other hosts send to a port."""
        self.record["blocked"] = [*self.record.get("blocked", []), *([number, protocol, port] for number in numbers)]
        self.apply()

    def heal(self) -> None:
        self.record["parts"], self.record["cut"], self.record["blocked"] = [], [], []
        self.apply()

    def delay(self, pairs: list[tuple[int, int]], seconds: float, loss: float) -> None:
        """Delays packets between these pairs of nodes in both directions, and loses some. Zero ends it."""
        changed = {tuple(sorted(pair)) for pair in pairs}
        others = [one for one in self.record["delays"] if (one["one"], one["other"]) not in changed]
        added = [{"one": one, "other": other, "seconds": seconds, "loss": loss} for one, other in sorted(changed)]
        self.record["delays"] = others + (added if seconds or loss else [])
        self.apply()

    def apply(self) -> None:
        """Makes the kernel and the delay line do what the record says."""
        for host in self.record["hosts"]:
            self.filter(int(host))
            state = "down" if int(host) in self.record["cut"] else "up"
            run("ip", "-n", f"{self.label}-bridge", "link", "set", f"port{host}", state)
        self.restart_delay_line()

    def filter(self, number: int) -> None:
        own = next((part for part in self.record["parts"] if number in part), None)
        unreachable = [other for part in self.record["parts"] if part is not own for other in part] if own else []
        rules = "".join(f"-A INPUT -s {self.address(other)} -j DROP\n" for other in unreachable)
        blocked = [(protocol, port) for node, protocol, port in self.record.get("blocked", []) if node == number]
        rules += "".join(f"-A INPUT ! -i lo -p {protocol} --dport {port} -j DROP\n" for protocol, port in blocked)
        command = ("ip", "netns", "exec", self.namespace(number), "iptables-restore", "-w")
        run(*command, text=f"*filter\n:INPUT ACCEPT [0:0]\n{rules}COMMIT\n")

    def restart_delay_line(self) -> None:
        end("delay_line.py", self.label)
        # The detour would lead around a cut.
        links = [one for one in self.record["delays"] if not {one["one"], one["other"]} & set(self.record["cut"])]
        if not links:
            return
        hosts = {one[side] for one in links for side in ("one", "other")}
        plan = {
            "hosts": [{"number": host, "namespace": self.namespace(host), "address": self.address(host)} for host in sorted(hosts)],
            "links": links,
        }
        script = str(pathlib.Path(__file__).with_name("delay_line.py"))
        with open(self.folder / "delay_line.log", "ab") as log:
            child = subprocess.Popen(
                [sys.executable, script, self.label, json.dumps(plan)],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, start_new_session=True, text=True,
            )
        assert child.stdout is not None
        if child.stdout.readline().strip() != "ready":
            raise Failure(f"packets can't be delayed: {(self.folder / 'delay_line.log').read_text(errors='replace')}")


def label(folder: pathlib.Path) -> str:
    return f"plenary-{hashlib.sha256(str(folder).encode()).hexdigest()[:8]}"


def interface(folder: pathlib.Path) -> str:
    """The interface through which this machine is connected. Its name can have 15 characters."""
    return f"plen{label(folder)[-8:]}"


def namespaces() -> set[str]:
    return {line.split()[0] for line in run("ip", "netns", "list").splitlines() if line}


def remains(folder: pathlib.Path) -> bool:
    """Whether there is anything of the network of the cluster in this folder."""
    return shutil.which("ip") is not None and any(name.startswith(f"{label(folder)}-") for name in namespaces())


def remove(folder: pathlib.Path) -> None:
    """Removes the network of the cluster in this folder, with all processes in it. The devices vanish with it."""
    if shutil.which("ip") is None or os.geteuid() != 0:
        return
    end("delay_line.py", label(folder))
    # It would vanish with the namespaces, but only after a while, in which no new cluster could start here.
    subprocess.run(("ip", "link", "del", interface(folder)), stdin=subprocess.DEVNULL, capture_output=True, check=False)
    for namespace in sorted(name for name in namespaces() if name.startswith(f"{label(folder)}-")):
        for pid in run("ip", "netns", "pids", namespace).split():
            send(int(pid), signal.SIGKILL)
        run("ip", "netns", "del", namespace)


def free_subnet(folder: pathlib.Path) -> str:
    """The first three bytes of addresses that lead nowhere yet. The search begins elsewhere for each folder, because a
    cluster that is being started, or is stopped with its data kept, has no routes."""
    first = int(label(folder)[-2:], 16)
    routes = json.loads(run("ip", "-4", "-json", "route", "show") or "[]")
    used = [ipaddress.ip_network(route["dst"], strict=False) for route in routes if route["dst"] != "default"]
    for third in (*range(first, 256), *range(first)):
        subnet = ipaddress.ip_network(f"10.77.{third}.0/24")
        if not any(subnet.overlaps(one) for one in used):
            return f"10.77.{third}"
    raise Failure("this machine has routes for all addresses from 10.77.0.0 to 10.77.255.255")


def processes(script: str, mark: str) -> list[int]:
    """The processes that run a script of this folder with the argument `mark`."""
    path = str(pathlib.Path(__file__).with_name(script))
    pids = [int(entry.name) for entry in pathlib.Path("/proc").iterdir() if entry.name.isdigit()]
    return [pid for pid in pids if {path, mark} <= set(command_of(pid))]


def end(script: str, mark: str) -> None:
    """Ends these processes."""
    pids = processes(script, mark)
    for pid in pids:
        send(pid, signal.SIGKILL)
    until(f"{script} has ended", lambda: all(map(is_gone, pids)))


def send(pid: int, number: int) -> None:
    """Sends a signal to a process, which may have ended meanwhile."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def state_of(pid: int) -> str:
    """The state of a process as in `ps`, such as T if it is suspended; empty if there is none."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]
    except OSError:
        return ""


def is_gone(pid: int) -> bool:
    """Whether a process has ended and holds no files any more. It may not have been waited for."""
    state = state_of(pid)
    with contextlib.suppress(OSError):
        return not state or (state == "Z" and len(list(pathlib.Path(f"/proc/{pid}/task").iterdir())) == 1)
    return True


def command_of(pid: int) -> list[str]:
    """The command line of a process; empty if there is none, or it has ended."""
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().decode(errors="replace").split("\0")
    except OSError:
        return []
