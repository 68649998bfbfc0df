#!/usr/bin/env python3
"""Checks with real nodes that a series never depends on its history.

  check.py BINARY [bucket] [nodes] [memory]

bucket   20 series meet while the bucket is silent
nodes    20 series meet, and their history is readable, while two of five nodes are dead
memory   a node with 400 MB starts 32 series with 3 MB of history each, while another tenant chats
"""

import itertools
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "released"))
from fake_bucket import FakeBucket
from local_cluster.results import scratch_folder
from migration import is_leader, until
from series import SETTINGS, create_series, expect, expect_both_occurrences, hold_series, meet_again, metric, speak
from visit import Node, bootstrap, cluster

SERIES = 20
LARGE_SERIES = 32
LIMIT_MB = 400


def archived_series(nodes: list[Node]) -> list[str]:
    series = [hold_series(nodes[number % len(nodes)]) for number in range(SERIES)]
    # Chat, questions, polls, captions and attendance.
    until("all series are archived", lambda: metric(nodes[0], "history_segments") >= 5 * SERIES)
    return series


def silent_bucket(nodes: list[Node]) -> None:
    (node,) = nodes
    with FakeBucket() as bucket:
        bootstrap(nodes, SETTINGS | bucket.settings())
        series, teacher = archived_series(nodes), node.token("teacher")
        bucket.responds.clear()
        for path in series:
            meet_again(node, path)
        live = node.call("GET", f"{series[0]}/chat?partial=true", teacher)["data"]
        expect("the live chat", ([one["message"] for one in live["messages"]], live["is_partial"]), (["Second"], True))
        asked = time.monotonic()
        expect(
            "the history",
            node.call("GET", f"{series[0]}/chat", teacher, refused=True).get("code"),
            "STORAGE_UNAVAILABLE",
        )
        print(f"silent bucket: {SERIES} series met; their history was refused after {time.monotonic() - asked:.0f} s")
        bucket.responds.set()
        for path in series:
            expect_both_occurrences(node, path)


def dead_nodes(nodes: list[Node]) -> None:
    bootstrap(nodes, SETTINGS)
    series = archived_series(nodes)

    def survives_any_two() -> bool:
        stored = [{file.name for file in (node.data / "objects").rglob("*") if file.is_file()} for node in nodes]
        everything = set().union(*stored)
        return len(everything) >= 5 * SERIES and all(
            a | b | c == everything for a, b, c in itertools.combinations(stored, 3)
        )

    until("any three nodes have all objects", survives_any_two)
    *alive, follower, leader = sorted(nodes, key=is_leader)
    leader.kill()
    follower.kill()
    until("a new leader is elected", lambda: any(map(is_leader, alive)))
    for node, path in zip(itertools.cycle(alive), series):
        meet_again(node, path)
        expect_both_occurrences(node, path)
    print(f"two of five nodes dead: {SERIES} series met, and their history is readable")


def limited_memory(nodes: list[Node]) -> None:
    (node,) = nodes
    bootstrap(nodes, SETTINGS | {"memory.limit_mb": LIMIT_MB})
    teacher, series = node.token("teacher"), [create_series(node) for _ in range(LARGE_SERIES)]
    # 150 requests with ten captions of 2,000 bytes.
    captions = {"captions": ["\U0001d11e" * 500] * 10}
    for number, path in enumerate(series, 1):
        node.call("POST", f"{path}/start", teacher)
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda path: node.call("POST", f"{path}/captions", teacher, captions), [path] * 150))
        node.call("POST", f"{path}/end", teacher)
        until("the archiver keeps up", lambda number=number: metric(node, "history_segments") >= number - 3)
    until("all series are archived", lambda: metric(node, "history_segments") == LARGE_SERIES)

    other = node.command("token", "user", "--user", "other", "--tenant", "elsewhere")
    call = node.call("POST", "/api/meeting", other, {"meeting_name": "Call", "meeting_type": "instant"})["data"]["id"]
    used = [used_mb(node)]
    for path in series:
        node.call("POST", f"{path}/start", teacher)
        speak(node, path, node.token("pupil"), "Second")
        speak(node, f"/api/meeting/{call}", other, "Still here")
        used.append(used_mb(node))
    print(f"{LARGE_SERIES} series started: {used[0]} MB before, at most {max(used)} MB of {LIMIT_MB}")
    expect("the node stays within its limit", max(used) < LIMIT_MB, True)
    expect("the captions stay in their segments", metric(node, "history_segments"), LARGE_SERIES)


def used_mb(node: Node) -> int:
    assert node.process is not None
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.partition("RssAnon:")[2].split()[0]) * 1024 // 1_000_000


def main() -> None:
    checks = {"bucket": (silent_bucket, 1), "nodes": (dead_nodes, 5), "memory": (limited_memory, 1)}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(checks):
        raise SystemExit(__doc__)
    for name in sys.argv[2:] or checks:
        check, count = checks[name]
        with (
            scratch_folder(f"history/{name}") as scratch,
            cluster(Path(sys.argv[1]).resolve(), scratch, count) as nodes,
        ):
            check(nodes)


if __name__ == "__main__":
    main()
