#!/usr/bin/env python3
"""Emulates a network between real processes, with a rate, delay, jitter, loss, reordering and duplication per direction.

    tests/tun_switch.py --name NAME --hosts a,b,c [--seed 7]

Creates one network namespace per host (`NAME-a` …) with loopback and one TUN device: host i (from 1) has 10.77.0.i and
fd77::i. This process forwards the packets: it reads each from the device of the sender and writes it to the device with
the destination address, according to the settings of that direction. This needs root, but no netem in the kernel.

Reads commands from stdin and writes responses to stdout, one JSON object per line:

    {"links": [["a", "b"]], "set": {"delay_ms": 25, "jitter_ms": 5, "loss": 0.05, "reorder": 0.01, "duplicate": 0.01}}
    {"links": "all", "set": {"loss": 1.0}}
    {"links": "all", "set": {"kbps": 2500, "queue_ms": 300, "loss": 0.1, "burst_ms": 80, "stall": 0.1, "stall_ms": 100}}
    {"seed": 2}
    {"move": "b", "to": "10.77.1.2"}
    {"stats": true}

Each command has a response of one line, `{"ok": true, …}` or `{"error": "…"}`. Before the first command, a line says that
the hosts are ready. A link has one direction. Jitter does not reorder packets; a reordered packet is delayed by additional
`reorder_ms`, so that later ones overtake it. The same seed and the same packets give the same result. The end of stdin,
SIGINT or SIGTERM end the process, which then removes the namespaces.

`kbps` is a bottleneck behind a drop-tail queue of `queue_ms`. With `burst_ms`, `loss` is the share of the time in which
all packets are lost. `stall` is the share of the time in which the link holds all packets back, as Wi-Fi does. `move`
tells the switch that a host has another IPv4 address.
"""

import argparse
import ctypes
import dataclasses
import fcntl
import heapq
import ipaddress
import json
import os
import random
import select
import signal
import struct
import subprocess
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_HEADER = 0x0001 | 0x1000
CLONE_NEWNET = 0x40000000
MTU = 1500
QUEUE_PACKETS = 4096  # per direction; enough for 55 Mbit/s with full packets and one second of delay
READ_BUDGET = 64  # maximum number of packets read from one device at a time, so that all hosts are served
LATE_SECONDS = 0.01  # a packet that is delivered this long after its time shows that the machine is too busy

LIBC = ctypes.CDLL(None, use_errno=True)


class Periods:
    """Periods of `mean_ms` ± 80 % that fill `share` of the time. They depend on the seed, but not on the traffic."""

    def __init__(self, share=0.0, mean_ms=0.0, seed=0):
        self.share, self.mean, self.rng = share, mean_ms / 1000, random.Random(seed)
        self.start = self.end = time.monotonic()

    def remaining(self, now):
        """The seconds until the present period ends, or 0 between periods."""
        while self.share and self.mean and self.end <= now:
            length = self.mean * self.rng.uniform(0.2, 1.8)
            self.start = self.end + length * (1 / self.share - 1) * self.rng.uniform(0.5, 1.5)
            self.end = self.start + length
        return self.end - now if self.start <= now < self.end else 0.0


@dataclasses.dataclass
class Link:
    """The settings and counters of one direction."""

    delay_ms: float = 0.0
    jitter_ms: float = 0.0
    loss: float = 0.0
    reorder: float = 0.0
    reorder_ms: float = 10.0
    duplicate: float = 0.0
    kbps: float = 0.0
    queue_ms: float = 300.0
    burst_ms: float = 0.0
    stall: float = 0.0
    stall_ms: float = 0.0
    bursts: Periods = dataclasses.field(default_factory=Periods)
    stalls: Periods = dataclasses.field(default_factory=Periods)
    busy_until: float = 0.0
    last_due: float = 0.0
    queued: int = 0
    forwarded: int = 0
    lost: int = 0
    reordered: int = 0
    duplicated: int = 0
    overflowed: int = 0
    octets: int = 0
    late: int = 0

    SETTINGS = ("delay_ms", "jitter_ms", "loss", "reorder", "reorder_ms", "duplicate", "kbps", "queue_ms", "burst_ms", "stall", "stall_ms")
    COUNTERS = ("forwarded", "lost", "reordered", "duplicated", "overflowed", "octets", "late")

    def change(self, settings, seed=0):
        for name, value in settings.items():
            if name not in self.SETTINGS:
                raise ValueError(f"'{name}' is not a setting; expected one of {', '.join(self.SETTINGS)}")
            top = 60_000 if name.endswith(("_ms", "kbps")) else 1
            if not isinstance(value, (int, float)) or not 0 <= value <= top:
                raise ValueError(f"{name} = {value}: expected a number from 0 to {top}")
        for name, value in settings.items():
            setattr(self, name, float(value))
        self.bursts, self.stalls = Periods(self.loss, self.burst_ms, seed), Periods(self.stall, self.stall_ms, seed + 1)

    def delivery_times(self, now, size, rng):
        """Yields when each copy of a packet that arrived at `now` must be delivered; nothing if it is lost."""
        if self.kbps and self.busy_until - now > self.queue_ms / 1000:
            self.overflowed += 1
            return
        transmission = 8 * size / (1000 * self.kbps) if self.kbps else 0.0
        self.busy_until = max(self.busy_until, now + self.stalls.remaining(now)) + transmission
        if self.loss and (self.bursts.remaining(now) if self.burst_ms else rng.random() < self.loss):
            self.lost += 1
            return
        due = self.busy_until + (self.delay_ms + rng.uniform(-self.jitter_ms, self.jitter_ms)) / 1000
        due = max(due, self.busy_until, self.last_due + transmission)
        if self.reorder and rng.random() < self.reorder:
            self.reordered += 1
            yield due + self.reorder_ms / 1000
        else:
            self.last_due = due
            yield due
        if self.duplicate and rng.random() < self.duplicate:
            self.duplicated += 1
            yield due


def run(*command):
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def open_tun(namespace):
    """Opens a TUN device in a namespace; this process itself stays outside."""
    home = os.open("/proc/self/ns/net", os.O_RDONLY)
    there = os.open(f"/run/netns/{namespace}", os.O_RDONLY)
    try:
        enter_namespace(there)
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"tun0", IFF_TUN_WITHOUT_HEADER))
        return device
    finally:
        enter_namespace(home)
        os.close(home)
        os.close(there)


def enter_namespace(namespace):
    if LIBC.setns(namespace, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "can't enter the network namespace")


class Host:
    """A network namespace with its TUN device."""

    def __init__(self, name, namespace, index):
        self.name, self.namespace = name, namespace
        self.v4 = ipaddress.ip_address(f"10.77.0.{index}")
        self.v6 = ipaddress.ip_address(f"fd77::{index:x}")
        run("ip", "netns", "add", namespace)
        self.device = open_tun(namespace)
        inside = ("ip", "-n", namespace)
        run(*inside, "link", "set", "lo", "up")
        run(*inside, "link", "set", "tun0", "mtu", str(MTU), "txqueuelen", "1000")
        run(*inside, "addr", "add", f"{self.v4}/24", "dev", "tun0")
        run(*inside, "addr", "add", f"{self.v6}/64", "dev", "tun0", "nodad")
        run(*inside, "link", "set", "tun0", "up")

    def remove(self):
        os.close(self.device)
        subprocess.run(("ip", "netns", "del", self.namespace), stdin=subprocess.DEVNULL, check=False)


class Switch:
    """All hosts and the links between them."""

    def __init__(self, seed):
        self.seed, self.rng = seed, random.Random(seed)
        self.hosts, self.owner, self.links = [], {}, {}
        self.queue, self.order = [], 0

    def attach(self, host):
        self.links.update({(host.name, other.name): Link() for other in self.hosts})
        self.links.update({(other.name, host.name): Link() for other in self.hosts})
        self.hosts.append(host)
        self.owner[host.v4.packed] = self.owner[host.v6.packed] = host

    def move(self, name, address):
        host = next((host for host in self.hosts if host.name == name), None)
        if host is None:
            raise ValueError(f"no host {name}")
        previous, host.v4 = host.v4, ipaddress.IPv4Address(address)
        self.owner[host.v4.packed] = self.owner.pop(previous.packed)

    def read(self, host, now):
        for _ in range(READ_BUDGET):
            try:
                packet = os.read(host.device, MTU)
            except BlockingIOError:
                return
            to = self.owner.get(packet[16:20] if packet[0] >> 4 == 4 else packet[24:40])
            if to is None or to is host:
                continue
            link = self.links[host.name, to.name]
            for due in link.delivery_times(now, len(packet), self.rng):
                self.enqueue(link, due, to.device, packet)

    def enqueue(self, link, due, device, packet):
        if link.queued >= QUEUE_PACKETS:
            link.overflowed += 1
            return
        link.queued += 1
        self.order += 1
        heapq.heappush(self.queue, (due, self.order, device, packet, link))

    def deliver(self, now):
        while self.queue and self.queue[0][0] <= now:
            due, _, device, packet, link = heapq.heappop(self.queue)
            link.queued -= 1
            try:
                os.write(device, packet)
            except OSError:
                link.overflowed += 1
                continue
            link.forwarded += 1
            link.octets += len(packet)
            link.late += now - due > LATE_SECONDS

    def timeout(self, now):
        return max(0.0, self.queue[0][0] - now) if self.queue else None

    def answer(self, line):
        try:
            request = json.loads(line)
            if "seed" in request:
                self.seed = int(request["seed"])
                self.rng.seed(self.seed)
            if "move" in request:
                self.move(request["move"], request.get("to"))
            if "set" in request:
                wanted = request.get("links", "all")
                for link in self.links if wanted == "all" else map(tuple, wanted):
                    if link not in self.links:
                        raise ValueError(f"no link {link}: hosts are {[host.name for host in self.hosts]}")
                    self.links[link].change(request["set"], self.seed)
            counts = {
                f"{a}>{b}": {name: getattr(link, name) for name in Link.COUNTERS} for (a, b), link in self.links.items()
            }
            return {"ok": True, **({"links": counts} if request.get("stats") else {})}
        except (ValueError, AttributeError, TypeError) as error:
            return {"error": str(error)}

    def serve(self):
        """Processes packets and commands until stdin ends."""
        pending = b""
        while True:
            now = time.monotonic()
            self.deliver(now)
            readable, _, _ = select.select([0, *(host.device for host in self.hosts)], [], [], self.timeout(now))
            now = time.monotonic()
            for host in self.hosts:
                if host.device in readable:
                    self.read(host, now)
            if 0 in readable:
                data = os.read(0, 65536)
                if not data:
                    return
                *lines, pending = (pending + data).split(b"\n")
                for line in filter(None, lines):
                    print(json.dumps(self.answer(line)), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--name", required=True, help="prefix of the namespaces; include the process id to make it unique")
    parser.add_argument("--hosts", required=True, help="names, separated by commas")
    parser.add_argument("--seed", type=int, default=7)
    arguments = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(0))
    switch = Switch(arguments.seed)
    try:
        for index, name in enumerate(arguments.hosts.split(","), 1):
            switch.attach(Host(name, f"{arguments.name}-{name}", index))
        hosts = {h.name: {"namespace": h.namespace, "v4": str(h.v4), "v6": str(h.v6)} for h in switch.hosts}
        print(json.dumps({"ok": True, "hosts": hosts}), flush=True)
        switch.serve()
    finally:
        for host in switch.hosts:
            host.remove()


if __name__ == "__main__":
    main()
