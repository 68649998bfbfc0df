#!/usr/bin/env python3
"""Upgrades three nodes with the data of release 0.2.0 during a call, and kills the leader while it archives their meetings.

  migration.py NEW [OLD]    OLD is the binary of 0.2.0. Without it, NEW first runs at cluster version 2.

All responses must be the same before, during and after the migration, and while a node is down.
"""

from __future__ import annotations

import json
import re
import signal
import subprocess
import sys
import tarfile
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from rolling import status, until
from visit import Node, api_responses, missing

RELEASE = Path(__file__).parent / "0.2.0"
CASE = "three-stopped"

# The number of additional ended meetings. Archiving them takes long enough to be interrupted.
MEETINGS = 200


def counts(node: Node) -> tuple[int, int]:
    """The numbers of resident and of archived meetings, which a node updates once a second."""
    with urllib.request.urlopen(node.url + "/metrics", timeout=20) as response:
        gauges = dict(re.findall(r"^plenary_meetings_(resident|archived) (\d+)$", response.read().decode(), re.M))
    return int(gauges.get("resident", -1)), int(gauges.get("archived", 0))


def restart(node: Node, binary: Path, settings: str = "", section: str = "") -> None:
    node.end(signal.SIGTERM)
    node.binary = binary
    config = Node(binary, node.folder, node.number).folder / "plenary.toml"
    config.write_text(settings + config.read_text() + section)
    node.start()


def hold_meetings(node: Node, token: str) -> list[str]:
    meetings = []
    for number in range(MEETINGS):
        new = {"meeting_name": f"Lesson {number}", "meeting_type": "instant"}
        meeting = node.call("POST", "/api/meeting", token, new)["data"]["id"]
        node.call("POST", f"/api/meeting/{meeting}/join", token, {"participant_name": "Teacher"})
        node.call("POST", f"/api/meeting/{meeting}/chat", token, {"message": f"Page {number}"})
        node.call("POST", f"/api/meeting/{meeting}/end", token)
        meetings.append(meeting)
    return meetings


def migrate(nodes: list[Node], new: Path, stored: dict[str, Any]) -> None:
    teacher = nodes[0].command("token", "user", "--user", "teacher")
    added = hold_meetings(nodes[0], teacher)
    # The call is in a tenant of its own, so that it changes none of the responses.
    caller = nodes[0].command("token", "user", "--user", "caller", "--tenant", "elsewhere")

    def responses(node: Node) -> dict[str, Any]:
        chats = {one: node.call("GET", f"/api/meeting/{one}/chat", teacher) for one in added[::10]}
        exported = node.call("GET", "/api/me/export", teacher)
        return {"chats": chats, "export": exported, **api_responses(node, stored["meetings"], stored["content"])}

    def compare(step: str, asked: list[Node]) -> None:
        for node in asked:
            differences = missing(before, responses(node), "")
            if differences:
                raise SystemExit(f"{step}: node {node.number} responds differently:\n" + "\n".join(differences[:20]))
        print(f"{step}: {len(before)} responses of {len(asked)} nodes, 0 differences")

    def leave_all() -> bool:
        meeting = nodes[0].call("GET", f"/api/meeting/{stored['meetings'][2]}/participants", ada)["data"]
        return all(one["status"] != "reconnecting" for one in meeting)

    ada = nodes[0].command("token", "user", "--user", "ada")
    until("the people in the stored live meeting have timed out", leave_all)
    before = responses(nodes[0])
    load: list[str | Path] = [new, "load", "--url", ",".join(node.url for node in nodes), "--user-token", caller]
    load += ["--publishers", "3", "--kbps", "100", "--fps", "10", "--seconds", "600"]
    call = subprocess.Popen(load, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        until("the call has begun", lambda: in_call(nodes[0], caller) == 3)
        for node in nodes:
            restart(node, new, section="[storage]\narchive_seconds = 0\n")
            node.until_ready()
            if node is not nodes[-1]:
                compare(f"node {node.number} upgraded", [node])
        leader = next(node for node in nodes if (own := status(node)["raft"])["leader"] == own["node"])
        objects = leader.folder / "data" / "objects"
        until("the migration has begun", lambda: status(leader)["cluster_version"] == 3)
        known = len(list(objects.rglob("*")))
        until("some meetings are archived", lambda: len(list(objects.rglob("*"))) > known + MEETINGS // 10)
        leader.end(signal.SIGKILL)
        others = [node for node in nodes if node is not leader]
        print(f"killed the leader at {counts(others[0])[1]} archived meetings")
        for node in others:
            until("a new leader is elected", lambda node=node: status(node)["raft"]["quorum"])
        compare("during the migration, one node killed", others)
        leader.start()
        leader.until_ready()
        # The live meeting, the two that lie in the future and the call stay resident.
        until("all ended meetings are archived", lambda: all(counts(node)[0] == 4 for node in nodes))
        compare(f"after the migration, {counts(leader)[1]} meetings archived", nodes)
        until("everyone is still in the call", lambda: in_call(leader, caller) == 3)
        print("all 3 participants are still in the call")
    finally:
        call.send_signal(signal.SIGINT)
        call.communicate(timeout=60)


def in_call(node: Node, token: str) -> int:
    """The number of connected participants in the meetings of a user."""
    paths = [f"/api/meeting/{one['id']}/participants" for one in node.call("GET", "/api/meeting", token)["data"]]
    return sum(one["status"] == "connected" for path in paths for one in node.call("GET", path, token)["data"])


def main() -> int:
    if len(sys.argv) not in (2, 3):
        raise SystemExit(__doc__)
    new, old = Path(sys.argv[1]).resolve(), Path(sys.argv[-1]).resolve()
    with tempfile.TemporaryDirectory() as scratch:
        with tarfile.open(RELEASE / f"{CASE}.tar.xz") as archive:
            archive.extractall(scratch, filter="data")
        nodes = [Node(old, Path(scratch) / f"node-{number}", number) for number in (1, 2, 3)]
        try:
            for node in nodes:
                restart(node, old, settings="max_cluster_version = 2\n")
            for node in nodes:
                node.until_ready()
            migrate(nodes, new, json.loads((RELEASE / "answers.json").read_text())[CASE])
        finally:
            for node in nodes:
                node.end(signal.SIGKILL)
    return 0


if __name__ == "__main__":
    sys.exit(main())
