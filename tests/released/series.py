#!/usr/bin/env python3
"""Upgrades three nodes with archived series during a call, and kills the leader while it migrates those to segments.

  series.py OLD NEW    OLD is a release from 0.3.0 on. It is held at cluster version 3, which archives whole series.

All responses must be the same before, during and after the migration. Then every series meets again.
"""

import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.node import NO_LOAD_LIMITS
from local_cluster.results import scratch_folder
from migration import is_leader, restart, running_call, until
from visit import Node, bootstrap, cluster, metric, missing

# The migration of this many takes long enough to be interrupted.
SERIES = 40

SETTINGS = {"storage.archive_seconds": 0, **NO_LOAD_LIMITS}
LISTS = ["chat", "captions", "polls", "questions", "attendance", "held-occurrences", "participants", "blocked"]


def create_series(node: Node) -> str:
    """Creates a weekly class, and returns its path."""
    recurrence = {"rrule": "FREQ=WEEKLY", "timezone": "UTC"}
    new = {"meeting_name": "Algebra", "meeting_start_time": "2040-01-02T09:00:00Z", "recurrence": recurrence}
    new["participants"] = ["pupil", "rowdy"]
    return f"/api/meeting/{node.call('POST', '/api/meeting', node.token('teacher'), new)['data']['id']}"


def speak(node: Node, path: str, token: str, text: str) -> None:
    """Joins a live meeting, writes a message and a question, and disconnects."""
    joined = node.call("POST", f"{path}/join", token, {})["data"]
    with node.connect(joined["access_token"], path.rpartition("/")[2]):
        node.call("POST", f"{path}/chat", token, {"message": text})
        node.call("POST", f"{path}/questions", token, {"text": text})


def hold_series(node: Node) -> str:
    """Creates a series and holds its first occurrence, in which one person is blocked. Returns its path."""
    path, teacher = create_series(node), node.token("teacher")
    node.call("POST", f"{path}/start", teacher)
    for user in ("pupil", "rowdy"):
        speak(node, path, node.token(user), f"First {user}")
    node.call("DELETE", f"{path}/participants", teacher, {"participant_ids": ["rowdy"]})
    node.call("POST", f"{path}/polls", teacher, {"question": "Clear?", "options": ["Yes", "No"], "status": "open"})
    node.call("POST", f"{path}/captions", teacher, {"captions": ["Good morning"]})
    node.call("POST", f"{path}/end", teacher)
    return path


def meet_again(node: Node, path: str) -> None:
    """Starts the next occurrence. The pupil joins and writes, and the blocked person stays out."""
    node.call("POST", f"{path}/start", node.token("teacher"))
    speak(node, path, node.token("pupil"), "Second")
    refusal = node.call("POST", f"{path}/join", node.token("rowdy"), {}, refused=True)
    expect("the join of a blocked person", refusal.get("code"), "ACCESS_DENIED")


def expect_both_occurrences(node: Node, path: str) -> None:
    chat = node.call("GET", f"{path}/chat", node.token("pupil"))["data"]["messages"]
    expect(f"{path}/chat", [one["message"] for one in chat], ["First pupil", "First rowdy", "Second"])


def expect(what: str, actual: object, wanted: object) -> None:
    if actual != wanted:
        raise SystemExit(f"{what}: expected {wanted!r}, got {actual!r}")


def migrate(nodes: list[Node], new: Path) -> None:
    series = [hold_series(nodes[number % len(nodes)]) for number in range(SERIES)]
    until("all series are archived", lambda: metric(nodes[0], "meetings_archived") == SERIES)

    def responses(node: Node) -> dict[str, Any]:
        paths = [f"{path}/{name}" for path in series for name in LISTS]
        return {path: node.call("GET", path, node.token("teacher")) for path in paths}

    def compare(step: str, node: Node) -> None:
        expect(step, missing(before, responses(node), "")[:20], [])
        print(f"{step}: {len(before)} responses, 0 differences")

    before = responses(nodes[0])
    with running_call(nodes, new):
        for node in nodes[:-1]:
            restart(node, new, SETTINGS)
            node.until_ready()
        compare("two nodes upgraded", nodes[0])
        restart(nodes[-1], new, SETTINGS)

        def restoring() -> Node | None:
            return next((node for node in nodes if is_leader(node) and metric(node, "history_restores_total")), None)

        leader = until("the migration has begun", restoring)
        leader.kill()
        others = [node for node in nodes if node is not leader]
        for node in others:
            node.until_ready()
        until("a new leader is elected", lambda: any(map(is_leader, others)))
        compare("during the migration, one node killed", others[0])
        leader.start()
        leader.until_ready()
        until("all series have migrated", lambda: metric(leader, "history_segments") >= 5 * SERIES)
        until("no whole series is left", lambda: metric(leader, "history_series_to_migrate") == 0)
        compare("after the migration", leader)
    for path in series:
        meet_again(leader, path)
        expect_both_occurrences(others[0], path)
    print(f"{SERIES} series met again")


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    old, new = (Path(one).resolve() for one in sys.argv[1:])
    with scratch_folder("released/series") as scratch, cluster(old, scratch, 3) as nodes:
        bootstrap(nodes, {**SETTINGS, "max_cluster_version": 3})
        migrate(nodes, new)


if __name__ == "__main__":
    main()
