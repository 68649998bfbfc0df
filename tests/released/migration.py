#!/usr/bin/env python3
"""Upgrades three nodes with the data of 0.2.0 during a call, and kills the leader while it archives their meetings.

  migration.py NEW [OLD]    OLD is the binary of 0.2.0. Without it, NEW first runs at cluster version 2.

All responses must be the same before, during and after the migration, and while a node is down.
"""

from __future__ import annotations

import json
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

# The number of ended meetings besides the two in the stored data. Archiving takes long enough to be interrupted.
MEETINGS = 80


def archived(node: Node, admin: str) -> int:
    """The number of meetings whose content has left the memory of a node. This needs no quorum."""
    headers = {"authorization": f"Bearer {admin}"}
    request = urllib.request.Request(node.url + "/api/usage/meetings?limit=100", headers=headers)
    with urllib.request.urlopen(request, timeout=20) as response:
        return sum(one["memory_bytes"] < one["bytes"] for one in json.load(response)["data"])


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
        joined = node.call("POST", f"/api/meeting/{meeting}/join", token, {"participant_name": "Teacher"})
        with node.connect(joined["data"]["access_token"], meeting):
            node.call("POST", f"/api/meeting/{meeting}/chat", token, {"message": f"Page {number}"})
            node.call("POST", f"/api/meeting/{meeting}/end", token)
        meetings.append(meeting)
    return meetings


def migrate(nodes: list[Node], new: Path, stored: dict[str, Any]) -> None:
    teacher = nodes[0].command("token", "user", "--user", "teacher")
    admin = nodes[0].command("token", "user", "--user", "root", "--type", "admin")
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
        others = [node for node in nodes if node is not leader]
        until("the migration has begun", lambda: archived(leader, admin) > 0)
        leader.end(signal.SIGKILL)
        print(f"killed the leader after {archived(others[0], admin)} of {MEETINGS + 2} meetings")
        for node in others:
            until("a new leader is elected", lambda node=node: status(node)["raft"]["quorum"])
        compare("during the migration, one node killed", others)
        leader.start()
        leader.until_ready()
        until("all ended meetings are archived", lambda: all(archived(node, admin) == MEETINGS + 2 for node in nodes))
        compare("after the migration", nodes)
        until("everyone is still in the call", lambda: in_call(leader, caller) == 3)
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
