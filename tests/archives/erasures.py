#!/usr/bin/env python3
"""Erases 100 people on three nodes while these are killed at random.

Whenever `plenary_history_pending_erasures` is 0, no stored object may have an erased person's marker.

  erasures.py BINARY [bucket] [disks]

bucket   with a bucket that is slow, fails requests, and at times refuses all deletions
disks    with the nodes' own disks

SEED replaces the seed of the faults. It repeats their order, but not their timing.
"""

import contextlib
import hashlib
import os
import random
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "released"))
from faulty_bucket import FaultyBucket
from local_cluster.basics import NOT_YET, until
from local_cluster.node import DIRECT
from local_cluster.results import scratch_folder
from series import SETTINGS, expect
from visit import Node, bootstrap, cluster, metric

SEED = int(os.environ.get("SEED", "1"))
CLASSES = 20
# Each class also has one student who stays.
ERASED_PER_CLASS = 5
ERASED_PER_KILL = 10
WITHIN = 300.0
MARKER = re.compile(rb"MARKER<([\w-]+)>")


def marker(user: str) -> str:
    return f"MARKER<{user}>"


def hold_class(node: Node, number: int) -> tuple[str, str]:
    """Each student writes a message with a file. Returns the path of the last file, and the student who stays."""
    teacher = node.token("teacher")
    users = [f"student-{number}-{seat}" for seat in range(ERASED_PER_CLASS)] + [f"stays-{number}"]
    series = {"meeting_start_time": "2040-01-02T09:00:00Z", "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "UTC"}}
    new = {"meeting_name": "Lesson", "participants": users, **(series if number % 2 else {"meeting_type": "instant"})}
    path = f"/api/meeting/{node.call('POST', '/api/meeting', teacher, new)['data']['id']}"
    node.call("POST", f"{path}/start", teacher)
    for user in users:
        token = node.token(user)
        joined = node.call("POST", f"{path}/join", token, {})["data"]
        with node.connect(joined["access_token"], path.rpartition("/")[2]):
            file = node.call("POST", f"{path}/files?name=essay.txt", token, marker(user).encode())["data"]["files"][0]
            node.call("POST", f"{path}/chat", token, {"message": marker(user), "files": [file["id"]]})
    node.call("POST", f"{path}/end", teacher)
    return f"{path}/files/{file['id']}", users[-1]


class Trial:
    def __init__(self, nodes: list[Node], bucket: FaultyBucket | None) -> None:
        self.nodes, self.bucket = nodes, bucket
        self.random = random.Random(SEED)
        self.erased: set[str] = set()
        # A node that has applied less may not know of the latest erasure.
        self.revision = 0
        self.zeros = 0

    def stored_markers(self) -> set[str]:
        contents = list(self.bucket.objects.values()) if self.bucket else []
        for file in (file for node in self.nodes for file in (node.data / "objects").rglob("*")):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                contents.append(file.read_bytes())
        return {user.decode() for content in contents for user in MARKER.findall(content)}

    def reports_zero(self, node: Node) -> bool:
        with contextlib.suppress(*NOT_YET), DIRECT.open(node.url + "/metrics", timeout=5) as response:
            values = dict(re.findall(r"^plenary_(\w+) (\S+)$", response.read().decode(), re.MULTILINE))
            return float(values["history_pending_erasures"]) == 0 and int(values["raft_applied_index"]) >= self.revision
        return False

    def is_done(self) -> bool:
        """Whether a node reports 0. Then nothing may be left."""
        for node in self.nodes:
            if not self.reports_zero(node):
                continue
            with self.bucket.lock if self.bucket else contextlib.nullcontext():
                left = self.stored_markers() & self.erased
                # An upload of older content may have begun since the first reading.
                if left and not self.reports_zero(node):
                    continue
            expect(f"erased people in stored objects while node {node.number} reports 0 (seed {SEED})", left, set())
            self.zeros += 1
            return True
        return False

    def erase(self, user: str) -> None:
        def attempt() -> bool:
            node = self.random.choice([node for node in self.nodes if is_running(node)])
            answer = node.call("DELETE", f"/api/people/{user}", node.token("root"), refused=True)
            # After a lost response, the person is not found any more.
            if answer and answer.get("code") and "NOT_FOUND" not in answer["code"]:
                return False
            self.revision = max(self.revision, node.status()["raft"]["applied"])
            return True

        until(f"{user} is erased", attempt, WITHIN)
        self.erased.add(user)

    def watch(self, seconds: float) -> None:
        """Checks the storage until the next fault is due."""
        deadline = time.monotonic() + seconds

        def is_due() -> bool:
            self.is_done()
            return time.monotonic() >= deadline

        until("the next fault is due", is_due, WITHIN)

    def round(self, users: list[str]) -> None:
        """Erases people, and kills a node at some point. Two times in three, that is the leader."""
        moment = self.random.randrange(len(users))
        if self.bucket:
            self.bucket.refuses_deletions = self.random.random() < 0.3
        for place, user in enumerate(users):
            self.erase(user)
            self.watch(self.random.uniform(0, 2 if place == moment else 0.2))
            if place == moment:
                leaders = [node for node in self.nodes if metric(node, "raft_leader")]
                victim = self.random.choice(self.nodes + leaders * 3)
                victim.kill()
        self.watch(self.random.uniform(0, 3))
        victim.start()
        victim.until_ready()
        self.watch(1)
        if self.bucket:
            self.bucket.refuses_deletions = False
        until("no erasure is pending", self.is_done, WITHIN)


def is_running(node: Node) -> bool:
    return node.process is not None and node.process.poll() is None


def run(name: str, nodes: list[Node], bucket: FaultyBucket | None) -> None:
    bootstrap(nodes, SETTINGS | (bucket.settings() if bucket else {}))
    for user in ("root", "teacher"):
        nodes[0].token(user)
    with ThreadPoolExecutor(3) as pool:
        kept = list(pool.map(lambda number: hold_class(nodes[number % len(nodes)], number), range(CLASSES)))
    until("the classes are archived", lambda: metric(nodes[0], "meetings_archived") == CLASSES // 2, WITHIN)
    trial = Trial(nodes, bucket)
    users = [f"student-{number}-{seat}" for number in range(CLASSES) for seat in range(ERASED_PER_CLASS)]
    expect("the markers that the search misses", set(users) - trial.stored_markers(), set())
    trial.random.shuffle(users)
    if bucket:
        bucket.failures = 0.2
    for first in range(0, len(users), ERASED_PER_KILL):
        trial.round(users[first : first + ERASED_PER_KILL])
    if bucket:
        bucket.failures = 0
    for path, user in kept:
        content = nodes[0].call("GET", path, nodes[0].token("teacher"))
        expect(f"the file of {user}", content, {"sha256": hashlib.sha256(marker(user).encode()).hexdigest()})
    kills = len(users) // ERASED_PER_KILL
    print(f"{name}: {len(users)} people erased, {kills} kills; nothing was left at {trial.zeros} readings of 0")


def main() -> None:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= {"bucket", "disks"}:
        raise SystemExit(__doc__)
    for name in sys.argv[2:] or ("bucket", "disks"):
        with (
            scratch_folder(f"erasures/{name}") as scratch,
            FaultyBucket(SEED) as bucket,
            cluster(Path(sys.argv[1]).resolve(), scratch, 3) as nodes,
        ):
            run(name, nodes, bucket if name == "bucket" else None)


if __name__ == "__main__":
    main()
