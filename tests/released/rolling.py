#!/usr/bin/env python3
"""Upgrades a cluster of three nodes one by one, and back, while clients write.

  rolling.py OLD NEW     two `plenary` binaries: the latest release, and its successor

1. Three nodes with OLD are restarted with NEW one by one, with `max_cluster_version` set to the version of OLD.
2. They return to OLD in the same way, and then to NEW again.
3. Without the limit, the cluster version increases automatically. From then on, OLD rejects the data and says why.

If both support the same cluster version, the cluster begins one version lower, so that it still increases. OLD must then
accept the data in step 3, and reject it once it is marked with the next layout.

After each step, every node must have all acknowledged writes. A call runs during the last upgrade. If OLD is 0.6, its unsafe
defaults must then be gone from the meetings, users and secrets that it has stored.
"""
from __future__ import annotations

import http.client
import json
import re
import sys
import threading
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.basics import until
from local_cluster.node import DIRECT, NO_LOAD_LIMITS
from local_cluster.results import scratch_folder
from migration import running_call
from old_defaults import OldDefaults
from visit import Node, bootstrap, cluster

WITHIN = 60.0
# Seconds between writes. Without a pause, the writer takes the CPU time that a starting node needs.
PAUSE = 0.02


class Writer(threading.Thread):
    """Creates meetings on all nodes in turn, and stores the ids of those that were acknowledged."""

    def __init__(self, nodes: list[Node], token: str) -> None:
        super().__init__(daemon=True)
        self.nodes, self.token = nodes, token
        self.acknowledged: list[str] = []
        self.failed = 0
        self.last_failure = ""
        self.ended = threading.Event()

    def run(self) -> None:
        turn = 0
        while not self.ended.wait(PAUSE):
            turn += 1
            body = json.dumps({"meeting_name": f"Meeting {turn}", "meeting_type": "instant"}).encode()
            headers = {"authorization": f"Bearer {self.token}", "content-type": "application/json"}
            request = urllib.request.Request(self.nodes[turn % len(self.nodes)].url + "/api/meeting", data=body, headers=headers)
            try:
                with DIRECT.open(request, timeout=5) as answer:
                    self.acknowledged.append(json.loads(answer.read())["data"]["id"])
            except (OSError, http.client.HTTPException) as error:
                self.failed += 1
                self.last_failure = repr(error)


def supported_version(binary: Path, folder: Path) -> int:
    """The newest cluster version of a binary, which a node appends to its release. Plenary 0.1 appends none."""
    with Node(binary, folder, 1, {}) as node:
        bootstrap([node], {})
        found = re.search(r"\+\D*(\d+)$", node.status()["nodes"][0]["version"])
        return int(found[1]) if found else 1


def replace(nodes: list[Node], binary: Path, settings: dict[str, int], writer: Writer, version: int) -> None:
    """Restarts the nodes one by one with another binary. Until the last one stops, the cluster must stay at `version`."""
    for node in nodes:
        if (found := versions(nodes)) != {version}:
            raise SystemExit(f"the cluster version is {found} instead of {version}")
        node.stop()
        node.binary, node.settings = binary, settings | NO_LOAD_LIMITS
        node.start()
        node.until_ready()
        until("every node is up", lambda: all(one["status"] == "up" for one in nodes[0].status()["nodes"]), WITHIN)
        before = len(writer.acknowledged)
        until("writes are acknowledged again", lambda: len(writer.acknowledged) >= before + 10, WITHIN)


def versions(nodes: list[Node]) -> set[int]:
    return {node.status().get("cluster_version", 1) for node in nodes}


def meetings(node: Node, token: str) -> set[str]:
    found, cursor = set(), ""
    while True:
        page = node.call("GET", f"/api/meeting?limit=200{cursor}", token)
        found |= {one["id"] for one in page["data"]}
        if not page.get("next_cursor"):
            return found
        cursor = f"&cursor={page['next_cursor']}"


def verify(step: str, nodes: list[Node], writer: Writer) -> None:
    known = list(writer.acknowledged)
    for node in nodes:
        missing = set(known) - meetings(node, writer.token)
        if missing:
            raise SystemExit(f"{step}: node {node.number} lacks {len(missing)} of {len(known)} acknowledged meetings")
    print(f"{step}: {len(known)} acknowledged writes are on all nodes, {writer.failed} requests failed {writer.last_failure}")


def expect_rejection(node: Node) -> None:
    node.start()
    until("the old version rejects newer data", lambda: node.process.poll() is not None, WITHIN)
    said = [line for line in node.tail().splitlines() if "layout" in line or "newer" in line]
    if node.process.returncode == 0 or not said:
        raise SystemExit(f"the old version does not explain that the data is newer:\n{node.tail()}")
    print("the old version rejects newer data:", said[-1].strip())


def main() -> int:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    old, new = (Path(path).resolve() for path in sys.argv[1:])
    with scratch_folder("released/rolling") as scratch, cluster(old, scratch, 3) as nodes:
        of_old, of_new = supported_version(old, scratch / "old"), supported_version(new, scratch / "new")
        first = min(of_old, of_new - 1)
        pinned = {"max_cluster_version": first}
        old_settings = pinned if first < of_old else {}
        bootstrap(nodes, old_settings)
        writer = Writer(nodes, nodes[0].token("ada"))
        writer.start()
        until("more than 100 writes are acknowledged", lambda: len(writer.acknowledged) > 100, WITHIN)
        replace(nodes, new, pinned, writer, first)
        verify(f"upgraded, cluster version {first}", nodes, writer)
        replace(nodes, old, old_settings, writer, first)
        verify("rolled back", nodes, writer)
        old_defaults = OldDefaults(nodes[0]) if of_old == 6 < of_new else None
        with running_call(nodes, new):
            replace(nodes, new, {}, writer, first)
            until("the cluster version increases", lambda: versions(nodes) == {of_new}, WITHIN)
        if old_defaults:
            old_defaults.expect_closed(nodes)
        before = len(writer.acknowledged)
        until("writes are acknowledged at the new version", lambda: len(writer.acknowledged) >= before + 10, WITHIN)
        if of_old == of_new:
            replace(nodes, old, {}, writer, of_new)
            verify(f"rolled back at cluster version {of_new}", nodes, writer)
            replace(nodes, new, {}, writer, of_new)
        writer.ended.set()
        writer.join()
        verify(f"upgraded, cluster version {of_new}", nodes, writer)

        last = nodes[-1]
        last.stop()
        last.binary = old
        if of_old == of_new:
            schema = last.data / "raft/schema"
            schema.write_text(str(int(schema.read_text()) + 1))
        expect_rejection(last)
    return 0


if __name__ == "__main__":
    sys.exit(main())
