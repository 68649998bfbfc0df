"""The commands of `scripts/cluster`. Scenarios use the same ones."""

from __future__ import annotations

import argparse
import json
import math
import os
import pathlib
import re
import shlex
import signal
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any, NoReturn

from . import extras, network
from .basics import ROOT, Failure, duration, say, share, until
from .call import Call
from .cluster import DRAIN_SECONDS, Cluster
from .network import Network

Arguments = argparse.Namespace

# Shorter gaps are not worth a line.
SHOWN_GAP = 0.1
# In seconds; that of `tests/tun_switch.py`.
LONGEST_DELAY = 60.0


def binary(arguments: Arguments) -> str:
    if arguments.bin or os.environ.get("PLENARY_BIN"):
        return str(pathlib.Path(arguments.bin or os.environ["PLENARY_BIN"]).resolve())
    if subprocess.run([ROOT / "scripts/up", "--install", "--profile", arguments.profile], stdout=sys.stderr).returncode != 0:
        raise Failure("could not build plenary, see above")
    target = pathlib.Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    return str((target / {"dev": "debug", "release": "release"}[arguments.profile] / "plenary").resolve())


# Starting and stopping


def up(cluster: Cluster, arguments: Arguments) -> None:
    second = Failure(f"there is already a cluster in {cluster.folder}: stop it with 'scripts/cluster down'")
    if cluster.state is not None:
        raise second
    zones = arguments.zones.split(",") if arguments.zones else []
    count = arguments.n or len(zones) or 3
    if zones and len(zones) != count:
        raise Failure(f"--zones names {len(zones)} zones for {count} nodes")
    for zone in zones:
        check_zone(zone)
    wanted = extras.named(arguments.extras)
    path = binary(arguments)
    if cluster.file.exists():
        # Started during the build.
        raise second
    cluster.folder.mkdir(parents=True, exist_ok=True)
    # What an earlier cluster may have left, although its record is gone.
    cluster.remove(keep=True)
    cluster.state = {"bin": path, "nodes": {}, "with": wanted, "default_limits": arguments.default_limits}
    if zones or arguments.faults or wanted:
        cluster.state["network"] = Network.plan(cluster.folder).record
    for number in range(1, count + 1):
        cluster.state["nodes"][str(number)] = {"zone": zones[number - 1]} if zones else {}
        cluster.change(number, None, arguments.set)
    cluster.save()
    try:
        start_all(cluster, browsers=arguments.browsers)
    except BaseException:
        try:
            for number in cluster.numbers:
                if "pid" in cluster.node(number):
                    say(f"node {number}, the end of its log:\n{cluster.tail(number)}")
        finally:
            cluster.remove(keep=arguments.keep)
        raise


def check_zone(name: str) -> None:
    if not re.fullmatch(r"[a-z][a-z0-9_]*", name) or name in ("all", "leader"):
        raise Failure(f"zone {name!r}: expected lower-case letters and digits, such as a, other than 'all' and 'leader'")


def start_all(cluster: Cluster, browsers: bool) -> None:
    numbers = cluster.numbers
    if cluster.network is not None:
        cluster.prepare_clocks()
        cluster.network.ensure(numbers)
        if "bucket" in cluster.extras:
            extras.start_bucket(cluster.network)
        # Under TLS, a node accepts no plain URL as its own.
        if browsers and "tls" not in cluster.extras:
            cluster.open_front_door(numbers)
    for number in numbers:
        cluster.write_config(number)
        if number == 1:
            cluster.launch(1, "--init")
        else:
            cluster.join(number, via=1)
    for number in numbers:
        cluster.until_ready(number)
    cluster.until_spread()
    cluster.known["meeting"] = cluster.meeting("Ready")
    cluster.save()
    if browsers:
        init = shlex.join([cluster.known["bin"], "init", "--data-dir", cluster.data(1)])
        say(f"for a link that creates the first administrator, run: {'sudo ' if 'SUDO_USER' in os.environ else ''}{init}")
    show(cluster, numbers)


def show(cluster: Cluster, numbers: list[int]) -> None:
    for number in numbers:
        node = cluster.node(number)
        zone = f"zone={node['zone']} " if "zone" in node else ""
        ports = " ".join(f"{key}={node[key]}" for key in ("http", "control", "media_link", "media"))
        print(f"node {number} pid={node['pid']} {zone}{ports} {cluster.url(number)}/m/{cluster.known['meeting']}", flush=True)


def add(cluster: Cluster, arguments: Arguments) -> None:
    """One more node joins."""
    via, number = cluster.one_running(), max(cluster.numbers) + 1
    if arguments.zone:
        check_zone(arguments.zone)
    cluster.known["nodes"][str(number)] = {"zone": arguments.zone} if arguments.zone else {}
    try:
        if cluster.network is not None:
            cluster.network.ensure(cluster.numbers)
            if "url" in cluster.node(via):
                cluster.open_front_door([number])
        cluster.write_config(number)
        cluster.join(number, via)
    except BaseException:
        if not cluster.alive(number):
            cluster.forget(number)
        raise
    cluster.until_ready(number)
    show(cluster, [number])


def status(cluster: Cluster, arguments: Arguments) -> None:
    report: dict[str, Any] = {}
    for number in cluster.numbers:
        flags = [flag for flag in ("links", "json") if getattr(arguments, flag)]
        command = ["cluster", "status", "--data-dir", cluster.data(number), *(f"--{flag}" for flag in flags)]
        try:
            text = cluster.plenary(*command) if cluster.alive(number) else None
            report[str(number)] = json.loads(text) if text and flags else text
        except (RuntimeError, ValueError) as error:
            report[str(number)] = {"error": str(error)} if flags else f"error: {error}"
    if arguments.links or arguments.json:
        print(json.dumps(report, indent=1))
        return
    for name, text in report.items():
        node = cluster.node(int(name))
        # They are missing if 'up' was killed.
        pid, http = (node.get(key, "-") for key in ("pid", "http"))
        print(f"node {name} pid={pid} {'runs' if text else 'is down'} http={http}")
        for line in (text or "").splitlines():
            print(f"  {line}")


def kill(cluster: Cluster, arguments: Arguments) -> None:
    name = arguments.signal.upper().removeprefix("SIG")
    number = int(name) if name.isdigit() else getattr(signal, f"SIG{name}", None)
    if number is None:
        raise Failure(f"unknown signal '{arguments.signal}' (KILL, TERM, STOP, CONT …)")
    send(cluster, cluster.select(arguments.nodes), number)


def send(cluster: Cluster, numbers: list[int], number: int) -> None:
    for one in numbers:
        if not cluster.alive(one):
            raise Failure(f"node {one} is not running")
    if number == signal.SIGKILL:
        cluster.kill(numbers)
        return
    for one in numbers:
        os.kill(cluster.node(one)["pid"], number)


def start(cluster: Cluster, arguments: Arguments) -> None:
    numbers = cluster.select(arguments.nodes)
    for number in numbers:
        if cluster.alive(number):
            raise Failure(f"node {number} is already running")
    for number in numbers:
        cluster.change(number, arguments.bin, arguments.set)
    if arguments.new_address:
        own = cluster.disturbed()
        own.ensure(cluster.numbers)
        for number in numbers:
            own.renumber(number)
            cluster.write_config(number)
    # Together, since one alone may have no majority.
    for number in numbers:
        cluster.spawn(number)
    for number in numbers:
        node = cluster.until_started(number)
        print(f"node {number} pid={node['pid']} http={node['http']}", flush=True)


def restart(cluster: Cluster, arguments: Arguments) -> None:
    arguments.nodes = ",".join(map(str, cluster.select(arguments.nodes)))
    cluster.stop(cluster.select(arguments.nodes), DRAIN_SECONDS)
    start(cluster, arguments)


def down(cluster: Cluster, arguments: Arguments) -> None:
    if cluster.state is None and not network.remains(cluster.folder):
        cluster.known  # noqa: B018  (says that there is none)
    cluster.remove(arguments.keep)


# Commands for nodes


def drain(cluster: Cluster, arguments: Arguments) -> None:
    for number in cluster.select(arguments.nodes):
        print(cluster.command(number, "node", "drain", "--deadline", arguments.deadline), flush=True)


def undrain(cluster: Cluster, arguments: Arguments) -> None:
    for number in cluster.select(arguments.nodes):
        print(cluster.command(number, "node", "undrain"), flush=True)


def lead(cluster: Cluster, arguments: Arguments) -> None:
    number = one_of(cluster, arguments.node)
    if number not in cluster.running():
        raise Failure(f"node {number} is not running")
    transfer = ("cluster", "transfer-leader", "--to", str(cluster.node(number)["node"]))

    def leads() -> bool:
        leader = cluster.leader()
        if leader != number:
            # Refused while the other node is behind, such as just after its start.
            print(cluster.plenary(*transfer, "--data-dir", cluster.data(leader)), flush=True)
        return leader == number

    until(f"node {number} leads", leads, cluster.patience)


def recover(cluster: Cluster, arguments: Arguments) -> dict[str, Any]:
    """Continues with one node alone. Returns what the command says."""
    number = one_of(cluster, arguments.node)
    findings: dict[str, Any] = json.loads(cluster.command(number, "cluster", "recover", "--yes", "--json"))
    print(json.dumps(findings, indent=1), flush=True)
    return findings


def one_of(cluster: Cluster, text: str) -> int:
    numbers = cluster.select(text)
    if len(numbers) != 1:
        raise Failure(f"expected one node, not {len(numbers)}")
    return numbers[0]


def meeting(cluster: Cluster, arguments: Arguments) -> str:
    """Creates a meeting. Returns its id."""
    created = cluster.meeting(arguments.name, cluster.one_running())
    for number in cluster.running():
        print(f"{cluster.url(number)}/m/{created}", flush=True)
    return created


# Disturbances


def pause(cluster: Cluster, arguments: Arguments) -> None:
    send(cluster, cluster.select(arguments.nodes), signal.SIGSTOP)


def resume(cluster: Cluster, arguments: Arguments) -> None:
    send(cluster, cluster.select(arguments.nodes), signal.SIGCONT)


def partition(cluster: Cluster, arguments: Arguments) -> None:
    parts = [cluster.select(part) for part in arguments.parts.split("/")]
    named = [number for part in parts for number in part]
    if len(named) != len(set(named)):
        raise Failure("a node can only be in one part")
    rest = [number for number in cluster.numbers if number not in named]
    cluster.disturbed().partition([*parts, *([rest] if rest else [])])
    cluster.save()


def cut(cluster: Cluster, arguments: Arguments) -> None:
    cluster.disturbed().cut(cluster.select(arguments.nodes))
    cluster.save()


def heal(cluster: Cluster, _: Arguments) -> None:
    cluster.disturbed().heal()
    cluster.save()


def delay(cluster: Cluster, arguments: Arguments) -> None:
    first, _, second = arguments.between.partition("-")
    one = cluster.select(first)
    others = cluster.select(second) if second else [number for number in cluster.numbers if number not in one]
    pairs = [(number, other) for number in one for other in others if number != other]
    time_text = arguments.time
    seconds = float(time_text) / 1000 if time_text.isdigit() else duration(time_text)
    if not 0 <= seconds <= LONGEST_DELAY:
        raise Failure(f"{time_text!r}: expected a delay of at most {LONGEST_DELAY:g} s")
    cluster.disturbed().delay(pairs, seconds, share(arguments.loss))
    cluster.save()


def clock(cluster: Cluster, arguments: Arguments) -> None:
    cluster.disturbed()
    for number in cluster.select(arguments.nodes):
        with open(cluster.home(number) / "disturb.page", "r+b") as page:
            page.write(struct.pack("=q", round(duration(arguments.offset) * 1e9)))


def block(cluster: Cluster, arguments: Arguments) -> None:
    cluster.disturbed().block(cluster.select(arguments.nodes), arguments.protocol, arguments.port)
    cluster.save()


def advertise(cluster: Cluster, arguments: Arguments) -> None:
    """Restarts nodes with a `media.advertise` that no host has, or without that setting."""
    wrong = f"{cluster.disturbed().record['subnet']}.{network.NOBODY}"
    for number in cluster.select(arguments.nodes):
        cluster.node(number).get("set", {}).pop("media.advertise", None)
    arguments.set = [f"media.advertise={wrong}"] if arguments.address == "wrong" else []
    restart(cluster, arguments)


def check_extra(cluster: Cluster, name: str) -> None:
    if name not in cluster.extras:
        raise Failure(f"this needs a cluster that was started with 'up --with {name}'")


def certificate(cluster: Cluster, arguments: Arguments) -> None:
    check_extra(cluster, "tls")
    for number in cluster.select(arguments.nodes):
        extras.issue_certificate(cluster.home(number), duration(arguments.expires))


def disk(cluster: Cluster, arguments: Arguments) -> None:
    check_extra(cluster, "disks")
    for number in cluster.select(arguments.nodes):
        (extras.fill_disk if arguments.state == "full" else extras.free_disk)(cluster.data(number))


def bucket(cluster: Cluster, arguments: Arguments) -> None:
    check_extra(cluster, "bucket")
    extras.stop_bucket(cluster.folder)
    if arguments.state == "up":
        extras.start_bucket(cluster.disturbed())


# Participants


def load(cluster: Cluster, arguments: Arguments) -> None:
    """People stay in the meeting, until Ctrl-C or for some seconds. Prints who missed something, and for how long."""
    people = start_call(cluster, arguments)
    say(f"{arguments.people} participants are in {cluster.url(1)}/m/{cluster.known['meeting']}; press Ctrl-C to end")
    deadline = time.monotonic() + duration(arguments.time) if arguments.time else None
    gaps = Gaps(cluster)
    people.measure()
    try:
        while deadline is None or time.monotonic() < deadline:
            time.sleep(1)
            if gaps.have_ended(people.report()):
                people.measure()
    except KeyboardInterrupt:
        pass
    finally:
        people.close()
    for kind in ("audio", "video"):
        worst = max((seconds for (_, one), seconds in gaps.longest.items() if one == kind), default=0)
        print(f"longest gap in {kind}: " + (f"{worst:.2f} s" if worst >= SHOWN_GAP else f"below {SHOWN_GAP:g} s"))


class Gaps:
    """Prints the gaps of participants when they have ended."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.longest: dict[tuple[str, str], float] = {}
        # Those of the last report, and those that were printed since the last measurement began.
        self.before: dict[tuple[str, str], float] = {}
        self.printed: dict[tuple[str, str], float] = {}
        self.gone: set[str] = set()

    def have_ended(self, people: dict[str, dict[str, Any]]) -> bool:
        """Looks at a report. Returns whether there were gaps and all have ended, so that they can be measured anew."""
        for name in sorted(name for name, person in people.items() if person["ended"] and name not in self.gone):
            self.gone.add(name)
            print(f"{name} is out of the meeting: {people[name]['ended']}", flush=True)
        present = {name: person for name, person in people.items() if name not in self.gone}
        gaps = {(name, kind): person[f"{kind}_gap"] for name, person in present.items() for kind in ("audio", "video")}
        shown = {key: seconds for key, seconds in gaps.items() if seconds >= SHOWN_GAP}
        growing = {key for key, seconds in shown.items() if seconds != self.before.get(key)}
        self.before = gaps
        for (name, kind), seconds in shown.items():
            self.longest[name, kind] = max(self.longest.get((name, kind), 0), seconds)
            if (name, kind) not in growing and self.printed.get((name, kind)) != seconds:
                self.printed[name, kind] = seconds
                print(f"{name}: no {kind} for {seconds:.2f} s; now on node {place(self.cluster, people[name])}", flush=True)
        if not shown or growing:
            return False
        self.printed.clear()
        return True


def start_call(cluster: Cluster, arguments: Arguments) -> Call:
    numbers = cluster.select(arguments.nodes) if arguments.nodes else cluster.running()
    if not numbers:
        raise Failure("no node is running")
    return Call(cluster, arguments.people, numbers, cluster.known["meeting"])


def place(cluster: Cluster, person: dict[str, Any]) -> str:
    """The number of the node that serves a participant."""
    # Another command may have added a node meanwhile.
    nodes = (Cluster(cluster.folder).state or cluster.known)["nodes"]
    return next((name for name, node in nodes.items() if node.get("node") == str(person["node"])), "?")


# The command line


def parse(whole: argparse.ArgumentParser, words: list[str]) -> Arguments:
    """Parses a command. Times such as `-1h` are no options."""
    return whole.parse_args([f" {word}" if re.fullmatch(r"-\d+(\.\d+)?(ms|s|m|h|d)", word) else word for word in words])


def positive(text: str) -> int:
    number = int(text)
    if number < 1:
        raise ValueError
    return number


def factor(text: str) -> float:
    """A multiplier for time limits. No duration would exceed a limit of `inf` or `nan`."""
    number = float(text)
    if not 0 < number < math.inf:
        raise ValueError
    return number


class Parser(argparse.ArgumentParser):
    """Reports errors as `Failure` if `raises`, for commands that are not typed at a terminal."""

    raises = False

    def error(self, message: str) -> NoReturn:
        if Parser.raises:
            raise Failure(f"{self.prog.removeprefix('cluster ')}: {message}")
        super().error(message)


def parser(description: str | None) -> tuple[Parser, Callable[..., Parser]]:
    """The parser, and a function that adds a command to it."""
    shared = Parser(add_help=False)
    shared.add_argument("--dir", type=pathlib.Path, default=ROOT / ".run/cluster", help="the folder of the cluster")
    whole = Parser(prog="cluster", description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = whole.add_subparsers(dest="command", required=True)

    def command(name: str, run: Callable[[Cluster, Arguments], Any], *names: str) -> Parser:
        one: Parser = commands.add_parser(name, parents=[shared])
        for argument in names:
            one.add_argument(argument)
        one.set_defaults(run=run)
        return one

    one = command("up", up)
    one.add_argument("-n", type=positive, help="number of nodes (default: 3, or as many as --zones names)")
    one.add_argument("--zones", help="the zone of each node, such as a,a,b; implies --faults")
    one.add_argument("--faults", action="store_true", help="a network and a clock of its own for each node, which can be disturbed; needs root")
    one.add_argument("--profile", choices=("dev", "release"), default="dev")
    one.add_argument("--bin", help="use this binary instead of building one")
    one.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of all nodes")
    one.add_argument("--default-limits", action="store_true", help="keep the rate limits and load limits of a production node")
    one.add_argument("--with", dest="extras", default="", metavar="tls,bucket,disks", help="more that can fail; implies --faults")
    one.set_defaults(browsers=True, keep=False)
    one = command("status", status)
    one.add_argument("--links", action="store_true")
    one.add_argument("--json", action="store_true")
    command("kill", kill, "nodes").add_argument("signal", nargs="?", default="KILL")
    for name, run in (("start", start), ("restart", restart)):
        one = command(name, run, "nodes")
        one.add_argument("--new-address", action="store_true", help="with another IP address")
        one.add_argument("--bin", help="with another binary: an upgrade")
        one.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="with another setting")
    command("down", down).add_argument("--keep", action="store_true", help="keep the data folders, for 'start'")
    command("add", add).add_argument("--zone", help="the zone of the new node")
    command("drain", drain, "nodes").add_argument("--deadline", default="2m")
    command("undrain", undrain, "nodes")
    command("lead", lead, "node")
    command("recover", recover, "node")
    command("meeting", meeting, "name")
    command("pause", pause, "nodes")
    command("resume", resume, "nodes")
    command("partition", partition, "parts")
    command("cut", cut, "nodes")
    command("heal", heal)
    command("delay", delay, "between", "time").add_argument("--loss", default="0%", help="the share of packets that is lost")
    command("clock", clock, "nodes", "offset")
    one = command("block", block, "nodes")
    one.add_argument("protocol", choices=("udp", "tcp"))
    one.add_argument("port", type=positive)
    one = command("advertise", advertise, "nodes")
    one.add_argument("address", choices=("wrong", "right"))
    one.set_defaults(new_address=False, bin=None)
    command("certificate", certificate, "nodes", "expires")
    command("disk", disk, "nodes").add_argument("state", choices=("full", "free"))
    command("bucket", bucket).add_argument("state", choices=("down", "up"))
    one = command("load", load)
    one.add_argument("people", type=positive, nargs="?", default=3, help="number of participants")
    one.add_argument("--nodes", help="the nodes that they join on (default: all)")
    one.add_argument("--time", help="how long they stay, such as 30s (default: until Ctrl-C)")
    return whole, command
