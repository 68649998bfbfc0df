"""What a scenario can expect. Each expectation is a function that returns how to look: the look returns what it has seen, or
raises `NotYet` with what is still different."""

from __future__ import annotations

import json
import re
import subprocess
import time
import urllib.error
from collections.abc import Callable
from typing import Any

from .basics import Failure, duration
from .call import Call
from .cluster import Cluster
from .writes import Writes

# So many more frames show that media flows.
FRAMES = 10
# The most voices and videos that a participant receives at once.
MOST = {"audio": 3, "video": 4}

Look = Callable[[], str]


class NotYet(ValueError):
    """It does not hold yet. The text says what was seen."""


class Never(Failure):
    """It can't hold any more."""


class World:
    """What the expectations of a scenario look at."""

    def __init__(self, cluster: Cluster, patience: float) -> None:
        self.cluster = cluster
        self.writes = Writes(cluster)
        # Time limits are multiplied by this.
        self.patience = patience
        self.call: Call | None = None
        self.meetings: dict[str, str] = {}
        self.admin = cluster.command(1, "token", "user", "--user", "root", "--type", "admin")
        # Where the logs ended and which events there were when the last command began.
        self.marks: dict[int, int] = {}
        self.revision = 0

    def mark(self, with_events: bool) -> None:
        """Remembers what there is before a command. Events are asked for only if they matter: a node may not answer."""
        logs = {number: self.cluster.home(number) / "log" for number in self.cluster.numbers}
        self.marks = {number: log.stat().st_size for number, log in logs.items()}
        if with_events:
            self.revision = max(self.events(number, None)["next_since"] for number in self.cluster.running())

    def events(self, number: int, since: int | None) -> dict[str, Any]:
        query = "" if since is None else f"?since={since}&limit=1000"
        events: dict[str, Any] = json.loads(self.cluster.request(number, "GET", f"/api/events{query}", self.admin))["data"]
        return events

    def fill_in(self, text: str) -> str:
        """Replaces `{2}` by the id of node 2."""
        return re.sub(r"\{(\d+)\}", lambda found: str(self.cluster.node(int(found[1]))["node"]), text)

    def people(self) -> dict[str, dict[str, Any]]:
        if self.call is None:
            raise Failure("there are no participants: use the command 'load' before")
        return self.call.report()


def working(world: World, nodes: str) -> Look:
    """Exactly these nodes are a cluster: they are ready, agree on the leader and the members, and accept changes."""
    cluster = world.cluster
    numbers = cluster.select(nodes)

    def look() -> str:
        ids = sorted(int(cluster.node(number)["node"]) for number in numbers)
        leaders = set()
        for number in numbers:
            status = cluster.status(number)
            if not status["raft"]["quorum"]:
                raise NotYet(f"node {number} has no quorum: {status.get('problem')}")
            up = sorted(node["id"] for node in status["nodes"] if node["status"] == "up")
            if up != ids:
                raise NotYet(f"node {number} counts the ids {up} as up, expected {ids}")
            leaders.add(status["raft"]["leader"])
            cluster.request(number, "GET", "/readyz")
        if len(leaders) != 1:
            raise NotYet(f"the nodes follow different leaders: {sorted(map(str, leaders))}")
        for number in numbers:
            world.writes.write(number)
        names = f"nodes {', '.join(map(str, numbers))} are one cluster" if len(numbers) > 1 else f"node {numbers[0]} is a cluster"
        return f"{names} and accept{'' if len(numbers) > 1 else 's'} changes"

    return look


def call(world: World, _: bool) -> Look:
    """Every participant hears and sees the others, and nobody has left."""
    before = world.people()

    def look() -> str:
        people = world.people()
        for name, person in people.items():
            if person["left"]:
                raise Never(f"for {name}, {person['left']} participants have left the meeting")
            for kind, verb in (("audio", "hears"), ("video", "sees")):
                old = before[name][f"{kind}_frames"]
                fresh = [other for other, frames in person[f"{kind}_frames"].items() if frames >= old[other] + FRAMES]
                if len(fresh) < min(len(people) - 1, MOST[kind]):
                    state = f" ({person['ended']})" if person["ended"] else ""
                    raise NotYet(f"{name}{state} {verb} {', '.join(fresh) or 'nobody'}, out of {len(people) - 1} others")
        return f"{len(people)} participants hear and see each other"

    return look


def serving(world: World, count: int) -> Look:
    """The participants are on this number of nodes."""
    def look() -> str:
        nodes = {person["node"] for person in world.people().values()}
        if len(nodes) != count:
            raise NotYet(f"the participants are on {len(nodes)} nodes")
        return f"the participants are on {count} nodes"

    return look


def joins(world: World, nodes: str) -> Look:
    """A new call gets media, with one participant through each of these nodes, and the client of each binary in use."""
    cluster = world.cluster
    members = [cluster.node(number) for number in cluster.select(nodes)]
    options = ["--url", ",".join(f"http://{member['http']}" for member in members), "--user-token", world.admin]
    options += ["--publishers", "2", "--subscribers", str(max(len(members) - 2, 0)), "--kbps", "50", "--fps", "10"]
    options += ["--seconds", "1", "--patience", str(round(10 * world.patience))]
    # These depend on the load of the machine.
    options += ["--max-loss-percent", "100", "--max-frozen-percent", "100"]
    for binary in sorted({cluster.known["bin"], *(member["bin"] for member in members if "bin" in member)}):
        done = subprocess.run([binary, "load", *options], capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            raise Never(f"`{binary} load` failed: {done.stdout}{done.stderr}")
    return lambda: f"a new call works through {len(members)} nodes"


def away(world: World, _: str) -> Look:
    """Since the last command, the cluster has not reported anybody as reconnecting or gone."""
    def look() -> str:
        number, since = world.cluster.one_running(), world.revision
        while events := world.events(number, since)["events"]:
            since = events[-1]["revision"]
            for event in events:
                if event["type"] == "participant_left" or event.get("reconnecting"):
                    raise Never(f"{event.get('name', 'somebody')} was away: {event}")
        return "nobody was away"

    return look


def stable(world: World, length: str) -> Look:
    """For this long, there is no election and no node is declared down. Patience does not make it longer."""
    cluster, end = world.cluster, time.monotonic() + duration(length)
    asked = cluster.one_running()

    def roles() -> tuple[int, dict[int, int]]:
        status = cluster.status(asked)
        return status["raft"]["term"], {node["id"]: node["epoch"] for node in status["nodes"] if node["status"] == "up"}

    first = roles()

    def look() -> str:
        if (found := roles()) != first:
            raise Never(f"the term and the epochs of the nodes that are up have changed from {first} to {found}")
        if time.monotonic() < end:
            raise NotYet(f"{length} have not passed")
        return f"no election and no node declared down in {length}"

    return look


def leader(world: World, nodes: str) -> Look:
    """One of these nodes leads."""
    def look() -> str:
        if (number := world.cluster.leader()) not in world.cluster.select(nodes):
            raise NotYet(f"node {number} leads")
        return f"node {number} leads"

    return look


def gap(kind: str) -> Callable[[World, str], Look]:
    def longest(world: World, limit: str) -> Look:
        """No participant was without this kind of media for longer, since the gaps were last checked."""
        seconds = duration(limit)

        def look() -> str:
            name, found = max(((name, person[f"{kind}_gap"]) for name, person in world.people().items()), key=lambda one: one[1])
            if found > seconds * world.patience:
                raise Never(f"{name} had no {kind} for {found:.2f} s, expected at most {seconds * world.patience:g} s")
            return f"longest gap in {kind} {found:.2f} s"

        return look

    return longest


def http(world: World, wanted: dict[str, Any]) -> Look:
    """A node answers a GET request with this status, and this text in the body."""
    number, path = int(wanted["node"]), str(wanted["path"])

    def look() -> str:
        try:
            with world.cluster.open(number, "GET", path, seconds=2) as answer:
                status, body = answer.status, answer.read().decode(errors="replace")
        except urllib.error.HTTPError as error:
            status, body = error.code, error.read().decode(errors="replace")
        text = world.fill_in(wanted.get("says", ""))
        if status != wanted.get("status", 200) or text not in body:
            raise NotYet(f"{path} of node {number} answers {status}: {body.strip()[:300]}")
        return f"{path} of node {number} answers {status}" + (f", with '{text}'" if text else "")

    return look


def log(world: World, wanted: dict[str, Any]) -> Look:
    """Since the last command, one of these nodes has written a line with this text, or with all of these texts."""
    nodes, says = wanted["node"], wanted["says"]

    def look() -> str:
        texts = [world.fill_in(text) for text in ([says] if isinstance(says, str) else says)]
        last = "nothing"
        for number in world.cluster.select(nodes):
            content = (world.cluster.home(number) / "log").read_bytes()[world.marks.get(number, 0) :]
            for last in content.decode(errors="replace").splitlines():
                if all(text in last for text in texts):
                    return f"the log of node {number} says '{' … '.join(texts)}'"
        raise NotYet(f"the log of node {nodes} has no line with {' and '.join(map(repr, texts))}; the last one: {last}")

    return look


def status(world: World, wanted: dict[str, Any]) -> Look:
    """`plenary cluster status` on a node prints this text."""
    number = int(wanted["node"])

    def look() -> str:
        text = world.fill_in(wanted["says"])
        output = world.cluster.plenary("cluster", "status", "--data-dir", world.cluster.data(number))
        if text not in output:
            raise NotYet(f"`plenary cluster status` on node {number} prints: {output}")
        return f"the status on node {number} says '{text}'"

    return look


def doctor(world: World, wanted: dict[str, Any]) -> Look:
    """`plenary doctor` on a node finds this and nothing else. A finding is written as `CHECK NODES: SUMMARY`, where `…`
    stands for any text."""
    number = int(wanted["node"])
    command = [world.cluster.known["bin"], "doctor", "--json", "--config", str(world.cluster.config(number))]
    command = world.cluster.disturbed().enter(number, command)
    patterns = [".*".join(map(re.escape, world.fill_in(text).split("…"))) for text in wanted["finds"]]

    def look() -> str:
        done = subprocess.run(command, env=world.cluster.environment(number), capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)
        findings = json.loads(done.stdout)["findings"]
        if done.returncode != any(one["level"] == "problem" for one in findings):
            raise Never(f"`plenary doctor` ended with {done.returncode}: {done.stdout}{done.stderr}")
        # The limits of the system depend on the machine that runs the scenario, and the age of time zone rules on the date.
        faults = [one for one in findings if one["fix"] and one["check"] != "limits" and "probably out of date" not in one["summary"]]
        lines = [f"{one['check']} {','.join(map(str, one['nodes']))}".strip() + f": {one['summary']}" for one in faults]
        if len(lines) != len(patterns) or not all(any(re.match(one, line) for line in lines) for one in patterns):
            raise NotYet(f"`plenary doctor` on node {number} finds {lines}")
        return f"`plenary doctor` on node {number} finds {'; '.join(lines) or 'nothing'}"

    return look


def meeting(world: World, name: str) -> Look:
    """Every running node has the meeting that the command `meeting NAME` created."""
    if name not in world.meetings:
        raise Failure(f"no meeting {name!r}: create it with the command 'meeting'")

    def look() -> str:
        for number in world.cluster.running():
            try:
                world.cluster.request(number, "GET", f"/api/meeting/{world.meetings[name]}", world.writes.token)
            except OSError as error:
                raise NotYet(f"node {number} does not have the meeting {name!r}: {error}") from error
        return f"all running nodes have the meeting {name!r}"

    return look


def writes(world: World, _: str) -> Look:
    """Every running node has all meetings whose creation was acknowledged."""
    def look() -> str:
        for number in world.cluster.running():
            missing = world.writes.missing(number)
            if missing:
                raise NotYet(f"node {number} does not have {missing} of {len(world.writes.acknowledged)} acknowledged meetings")
        return f"all running nodes have {len(world.writes.acknowledged)} acknowledged meetings"

    return look


# Each expectation, with the form of its value: a type, a function that reads it, the only possible value, or the keys of a
# table. Those that end in `?` can be left out.
CHECKS: dict[str, tuple[Callable[[World, Any], Look], Any]] = {
    "working": (working, str),
    "call": (call, (True,)),
    "serving": (serving, int),
    "joins": (joins, str),
    "away": (away, ("nobody",)),
    "stable": (stable, duration),
    "leader": (leader, str),
    "audio_gap": (gap("audio"), duration),
    "video_gap": (gap("video"), duration),
    "http": (http, {"node": int, "path": str, "status?": int, "says?": str}),
    "log": (log, {"node": (int, str), "says": (str, list)}),
    "status": (status, {"node": int, "says": str}),
    "doctor": (doctor, {"node": int, "finds": list}),
    "meeting": (meeting, str),
    "writes": (writes, ("kept",)),
}


def check_form(name: str, value: Any) -> None:
    """Reports an expectation that does not exist, or whose value makes no sense."""
    if name not in CHECKS:
        raise Failure(f"unknown expectation: {name}; there are {', '.join(CHECKS)}")
    form = CHECKS[name][1]
    if isinstance(form, type) and not isinstance(value, form):
        raise Failure(f"{name} = {value!r}: expected a {'number' if form is int else 'text'}")
    if isinstance(form, tuple) and value not in form:
        raise Failure(f"{name} = {value!r}: expected {form[0]!r}".replace("True", "true"))
    if form is duration:
        duration(value)
    if isinstance(form, dict):
        needed = {key for key in form if not key.endswith("?")}
        types = {key.rstrip("?"): kind for key, kind in form.items()}
        if not isinstance(value, dict) or not needed <= set(value) <= set(types):
            raise Failure(f"{name}: expected a table with {', '.join(types)}")
        for key, kind in types.items():
            if key in value and not isinstance(value[key], kind):
                raise Failure(f"{name}: {key} = {value[key]!r} has the wrong type")


def known(table: dict[str, Any], *keys: str) -> None:
    unknown = sorted(set(table) - set(keys))
    if unknown:
        raise Failure(f"unknown: {', '.join(unknown)}; expected {', '.join(keys)}")
