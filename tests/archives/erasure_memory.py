#!/usr/bin/env python3
"""Checks with a real node that an erasure never needs the memory for a whole course.

  erasure_memory.py BINARY [course] [upgraded] [paused]

course     a node with 400 MB erases two students of a course of 500 MB: one of two dates, and one of all. It also
           exports the second one's data, and then deletes all captions
upgraded   it erases a student from an oversized segment and from a whole archive, which cluster version 6 has written
paused     no archived class returns to memory while the bucket refuses writes, or while memory is low

OLD_BINARY names a release 0.6 that writes the data for `upgraded`. The default is BINARY, held at cluster version 6.
"""

import json
import os
import sys
import threading
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "released"))
from check import LIMIT_MB, used_mb
from fake_bucket import FakeBucket
from local_cluster.basics import until
from local_cluster.node import DIRECT
from local_cluster.results import scratch_folder
from migration import restart
from series import SETTINGS, create_series, expect
from visit import Node, bootstrap, cluster, metric

DATES = 100
DATE_MB = 5
OLD_MB = 80
CLASSES = 20
DEADLINE_SECONDS = 1_800
LIMITED = SETTINGS | {"memory.limit_mb": LIMIT_MB, "quotas.meeting_mb": 2 * DATES * DATE_MB}

# Ten captions of 2,000 bytes, so 50 requests make a megabyte.
FILLER = "\U0001d11e" * 500


def marker(student: str) -> str:
    return f"Zyxomma of {student}"


def hold_date(node: Node, path: str, megabytes: int, students: list[str]) -> None:
    """Holds an occurrence with many captions. Each student has one line before each megabyte."""
    teacher = node.token("teacher")
    node.call("POST", f"{path}/start", teacher)
    speakers = {one: node.call("POST", f"{path}/join", node.token(one), {})["data"] for one in students}
    lines = [{"text": marker(one), "participant_id": joined["participant_id"]} for one, joined in speakers.items()]
    requests = [lines, *[[FILLER] * 10] * 50] * megabytes
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda body: node.call("POST", f"{path}/captions", teacher, {"captions": body}), requests))
    node.call("POST", f"{path}/end", teacher)


def resident_mb(node: Node) -> float:
    usage = node.call("GET", "/api/usage/meetings?limit=100", node.token("root"))["data"]
    return float(sum(one["memory_bytes"] for one in usage)) / 1e6


def occurrences(node: Node, text: str) -> int:
    """How often a text is in the node's objects."""
    files = (file for file in (node.data / "objects").rglob("*") if file.is_file())
    return sum(file.read_bytes().count(text.encode()) for file in files)


@contextmanager
def peak_memory(node: Node) -> Iterator[list[int]]:
    """The samples of the node's memory in megabytes, until the block ends."""
    samples, done = [used_mb(node)], threading.Event()

    def sample() -> None:
        while not done.wait(0.01):
            samples.append(used_mb(node))

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        done.set()
        thread.join()


def erase(node: Node, student: str) -> int:
    """Erases a student within the memory limit. Returns the number of restored segments."""
    restores = metric(node, "history_restores_total")
    with peak_memory(node) as samples:
        node.call("DELETE", f"/api/people/{student}", node.token("root"))
        until("the erasure has begun", lambda: metric(node, "history_restores_total") > restores, DEADLINE_SECONDS)
        until("the erasure is done", lambda: metric(node, "history_pending_erasures") == 0, DEADLINE_SECONDS)
        until("the student is in no object", lambda: occurrences(node, marker(student)) == 0, DEADLINE_SECONDS)
    restored = int(metric(node, "history_restores_total") - restores)
    print(f"erasing {student}: {restored} segments restored; {samples[0]} MB before, at most {max(samples)} MB")
    expect("the node stays within its limit", max(samples) < LIMIT_MB, True)
    return restored


def course(node: Node) -> None:
    bootstrap([node], LIMITED)
    path = create_series(node)
    for date in range(DATES):
        hold_date(node, path, DATE_MB, ["pupil", "rowdy"] if date in {3, DATES // 2} else ["pupil"])
        until("the date is archived", lambda: resident_mb(node) < 1, DEADLINE_SECONDS)
    print(f"a course of {DATES * DATE_MB} MB has {metric(node, 'history_segments'):.0f} segments")
    expect("only the segments of two dates are restored", erase(node, "rowdy") < 10, True)
    expect("the lines of the other student", occurrences(node, marker("pupil")), DATES * DATE_MB)
    with peak_memory(node) as samples:
        request = urllib.request.Request(
            node.url + "/api/me/export", headers={"authorization": f"Bearer {node.token('pupil')}"}
        )
        with DIRECT.open(request, timeout=DEADLINE_SECONDS) as response:
            exported = json.load(response)["data"]["captions"]
    expect("the exported lines", [one["text"] for one in exported], [marker("pupil")] * DATES * DATE_MB)
    expect("the export stays within the limit", max(samples) < LIMIT_MB, True)
    erase(node, "pupil")
    until("the other lines are stored once", lambda: occurrences(node, FILLER) == DATES * DATE_MB * 500, 300)
    restores = metric(node, "history_restores_total")
    node.call("DELETE", f"{path}/captions", node.token("teacher"))
    expect("deleting all captions restores no segment", metric(node, "history_restores_total"), restores)
    until("no line is stored", lambda: occurrences(node, FILLER) == 0, 300)


def upgraded(node: Node) -> None:
    new, node.binary = node.binary, Path(os.environ.get("OLD_BINARY", node.binary))
    old = SETTINGS | {"max_cluster_version": 6}
    bootstrap([node], old | {"storage.archive_seconds": 3_600})
    hold_date(node, create_series(node), OLD_MB, ["pupil"])
    # A series ends with its creator, and then moves into one archive.
    node.call("DELETE", "/api/people/teacher", node.token("root"))
    del node.tokens["teacher"]
    restart(node, node.binary, old)
    node.until_ready()
    until("the series is archived", lambda: metric(node, "meetings_archived") == 1, DEADLINE_SECONDS)
    hold_date(node, create_series(node), OLD_MB, ["pupil"])
    until("the date is archived", lambda: resident_mb(node) < 1, DEADLINE_SECONDS)
    expect("the captions are in one segment", metric(node, "history_segments") <= 2, True)

    # This start can replay all these captions from the log, which is not measured here.
    restart(node, new, SETTINGS)
    node.until_ready()
    until("the cluster version is raised", lambda: metric(node, "cluster_version") >= 7, DEADLINE_SECONDS)
    print(f"after the first start: {used_mb(node)} MB")
    restart(node, new, LIMITED)
    node.until_ready()
    until("the memory of the start is returned", lambda: used_mb(node) < LIMIT_MB / 2, 120)
    erase(node, "pupil")
    until("the other lines are stored once", lambda: occurrences(node, FILLER) == 2 * OLD_MB * 500, 300)


def paused(node: Node) -> None:
    def is_paused(cause: str) -> bool:
        # `GET /api/jobs` has only a queue's latest problem, which can be that of the job that tries the bucket.
        return cause in node.log()

    with FakeBucket() as bucket:
        settings = SETTINGS | bucket.settings()
        bootstrap([node], settings)
        teacher, new = node.token("teacher"), {"meeting_name": "Class", "participants": ["pupil@example.org"]}
        for _ in range(CLASSES):
            path = f"/api/meeting/{node.call('POST', '/api/meeting', teacher, new)['data']['id']}"
            for step in ("start", "end"):
                node.call("POST", f"{path}/{step}", teacher)
        until("the classes are archived", lambda: metric(node, "meetings_archived") == CLASSES, 60)

        bucket.refuses_writes = True
        node.call("DELETE", "/api/people/mailto:pupil@example.org", node.token("root"))
        until("the erasure waits for the bucket", lambda: is_paused("paused until archives can be stored"), 60)
        expect("the classes that were restored", metric(node, "history_restores_total"), 1)

        # Any node is above the critical level of this limit.
        restart(node, node.binary, settings | {"memory.limit_mb": 20})
        node.until_ready()
        until("the memory is low", lambda: metric(node, "memory_level") >= 2, 60)
        bucket.refuses_writes = False
        until("the erasure waits for memory", lambda: is_paused("paused while a node is low on memory"), 60)
        expect("the erasure is pending", metric(node, "history_pending_erasures") > 0, True)

        restart(node, node.binary, settings)
        node.until_ready()
        until(
            "no object has the address", lambda: not any(b"pupil@" in one for one in list(bucket.objects.values())), 120
        )
        until("the classes are archived again", lambda: metric(node, "meetings_archived") == CLASSES, 60)
        print(f"an erasure in {CLASSES} classes waited for the bucket and for memory")


def main() -> None:
    checks = {"course": course, "upgraded": upgraded, "paused": paused}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(checks):
        raise SystemExit(__doc__)
    for name in sys.argv[2:] or checks:
        with scratch_folder(f"erasure/{name}") as scratch, cluster(Path(sys.argv[1]).resolve(), scratch, 1) as (node,):
            checks[name](node)


if __name__ == "__main__":
    main()
