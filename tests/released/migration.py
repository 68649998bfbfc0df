#!/usr/bin/env python3
"""Upgrades three nodes with the data of 0.2.0 during a call, and kills the leader while it archives their meetings.

  migration.py NEW [OLD]    OLD is the binary of 0.2.0. Without it, NEW first runs at cluster version 2.

All responses must be the same before, during and after the migration, and while a node is down.
"""

import contextlib
import json
import signal
import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster import basics
from local_cluster.node import NO_LOAD_LIMITS
from local_cluster.results import scratch_folder
from visit import Node, api_responses, cluster, missing, unpack

RELEASE = Path(__file__).parent / "0.2.0"
CASE = "three-stopped"

# The number of ended meetings besides the two in the stored data. Archiving takes long enough to be interrupted.
MEETINGS = 80

until = partial(basics.until, seconds=60)


def restart(node: Node, binary: Path, settings: dict[str, Any]) -> None:
    node.stop()
    node.binary, node.settings = binary, settings | NO_LOAD_LIMITS
    node.start()


def is_leader(node: Node) -> bool:
    raft = node.status()["raft"]
    return raft["leader"] == raft["node"]


def hold_meetings(node: Node, token: str) -> list[str]:
    meetings = []
    for number in range(MEETINGS):
        new = {"meeting_name": f"Lesson {number}", "meeting_type": "instant"}
        meeting = node.call("POST", "/api/meeting", token, new)["data"]["id"]
        joined = node.call("POST", f"/api/meeting/{meeting}/join", token, {"participant_name": "Teacher"})
        with node.connect(joined["data"]["access_token"], meeting):
            node.call("POST", f"/api/meeting/{meeting}/chat", token, {"message": f"Page {number}"})
            node.call("POST", f"/api/meeting/{meeting}/end", token)
        meetings.append(meeting)
    return meetings


def migrate(nodes: list[Node], new: Path, stored: dict[str, Any]) -> None:
    teacher = nodes[0].token("teacher")
    added = hold_meetings(nodes[0], teacher)

    def responses(node: Node) -> dict[str, Any]:
        chats = {one: node.call("GET", f"/api/meeting/{one}/chat", teacher) for one in added[::10]}
        exported = node.call("GET", "/api/me/export", teacher)
        return {"chats": chats, "export": exported, **api_responses(node, stored)}

    def compare(step: str, asked: list[Node]) -> None:
        for node in asked:
            differences = missing(before, responses(node), "")
            if differences:
                raise SystemExit(f"{step}: node {node.number} responds differently:\n" + "\n".join(differences[:20]))
        print(f"{step}: {len(before)} responses of {len(asked)} nodes, 0 differences")

    before = responses(nodes[0])
    # This field reports the migration itself. 0.2.0 doesn't have it.
    before["ada /api/me"]["data"].pop("cluster_version", None)
    # Nor does it have this one. At cluster version 2, NEW also counts Ada as recorded, who never consented.
    for request, response in before.items():
        if request.startswith("ada ") and "/recordings" in request and isinstance(response.get("data"), dict):
            response["data"].pop("recorded_as", None)
    with running_call(nodes, new):
        for node in nodes:
            restart(node, new, {"storage.archive_seconds": 0})
            # The migration can begin before the last node is ready.
            if node is not nodes[-1]:
                node.until_ready()
                compare(f"node {node.number} upgraded", [node])
        until("the migration has begun", lambda: nodes[0].archived() > 0)
        leader = until("a node leads", lambda: next(filter(is_leader, nodes), None))
        leader.kill()
        others = [node for node in nodes if node is not leader]
        print(f"killed the leader after {others[0].archived()} of {MEETINGS + 2} meetings")
        for node in others:
            node.until_ready()
            until("a new leader is elected", lambda node=node: node.status()["raft"]["quorum"])
        compare("during the migration, one node killed", others)
        leader.start()
        leader.until_ready()
        until("all ended meetings are archived", lambda: all(node.archived() == MEETINGS + 2 for node in nodes))
        compare("after the migration", nodes)


@contextlib.contextmanager
def running_call(nodes: list[Node], binary: Path) -> Iterator[None]:
    """Holds a call with three participants, who must all be in it at the end."""
    # The call is in a tenant of its own, so that it changes none of the responses.
    caller = nodes[0].command("token", "user", "--user", "caller", "--tenant", "elsewhere")
    load: list[str | Path] = [binary, "load", "--url", ",".join(node.url for node in nodes), "--user-token", caller]
    load += ["--publishers", "3", "--kbps", "100", "--fps", "10", "--seconds", "600"]
    call = subprocess.Popen(load, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        until("the call has begun", lambda: in_call(nodes[0], caller) == 3)
        yield
        until("everyone is still in the call", lambda: in_call(nodes[0], caller) == 3)
        print("all 3 participants are still in the call")
    finally:
        call.send_signal(signal.SIGINT)
        call.communicate(timeout=60)


def in_call(node: Node, token: str) -> int:
    """The number of connected participants in the meetings of a user."""
    paths = [f"/api/meeting/{one['id']}/participants" for one in node.call("GET", "/api/meeting", token)["data"]]
    return sum(node.call("GET", path, token)["data"]["connected_count"] for path in paths)


def main() -> int:
    if len(sys.argv) not in (2, 3):
        raise SystemExit(__doc__)
    new, old = Path(sys.argv[1]).resolve(), Path(sys.argv[-1]).resolve()
    with scratch_folder("released/migration") as scratch, cluster(old, scratch, 3) as nodes:
        unpack(RELEASE, CASE, scratch)
        for node in nodes:
            restart(node, old, {"max_cluster_version": 2})
        for node in nodes:
            node.until_ready()
        migrate(nodes, new, json.loads((RELEASE / "answers.json").read_text())[CASE])
    return 0


if __name__ == "__main__":
    sys.exit(main())
