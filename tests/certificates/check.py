#!/usr/bin/env python3
"""Follows the certificates of a cluster from its first command to a restore, with a real ACME server. Needs root.

check.py BINARY
"""

import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from datetime import datetime
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.network import isolated, run
from local_cluster.results import scratch_folder
from testbed import BINDING_KEY, DEADLINE_SECONDS, HUB, Front, Node, Pebble, Testbed, until

SHARED, THIRD, FOURTH = "meet.test", "three.meet.test", "four.meet.test"

# How a P-256 key begins: as PEM, as PKCS #8 in base64, and as DER.
PRIVATE_KEY = re.compile(rb"PRIVATE KEY|MIGHAgEAMBMGByqGSM49|\x30\x6b\x02\x01\x01\x04\x20")


class Story:
    """The steps of the test, in order. Each begins where the previous one has left the cluster."""

    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary, self.folder, self.testbed = binary, folder, Testbed(folder)
        self.pebble = Pebble(self.testbed, 14000, lifetime_seconds=1500)
        self.short_lived = Pebble(self.testbed, 14010, lifetime_seconds=9, needs_binding=True)
        self.pebble.until_trusted()
        self.short_lived.until_trusted()
        self.front = Front(self.pebble, 14020)
        self.nodes = [Node(self.testbed, binary, number) for number in (1, 2, 3)]
        self.spare = Node(self.testbed, binary, 4)
        self.authority = {"PLENARY__TLS__ACME__DIRECTORY": f"{self.front.url}/dir"}

    def served(self, name: str, besides: int | None = None, nodes: list[Node] | None = None) -> int:
        """Waits until the nodes serve the same certificate for a name, and returns its serial number."""

        def agreed() -> int | None:
            serials = {node.serial(name) for node in nodes or self.nodes}
            return serials.pop() if len(serials) == 1 and besides not in serials else None

        return until(f"the nodes serve a new certificate for {name}", agreed)

    def join(self, node: Node, *arguments: str, **environment: str) -> None:
        first = self.nodes[0]
        node.start("--join", first.address, "--token", first.command("token"), *arguments, **environment)
        node.until_started(DEADLINE_SECONDS)

    def restart(self, node: Node) -> None:
        arguments = [["--domain", SHARED], [], ["--node-domain", THIRD]]
        node.start(*arguments[self.nodes.index(node)], **self.authority)

    def begin_call(self, figures: Path) -> subprocess.Popen[bytes] | None:
        """Joins one participant under each name. Returns None if an election made the cluster ask them to try again."""
        (self.folder / "call.log").write_text("")
        urls = ",".join(f"https://{name}" for name in (SHARED, THIRD, FOURTH))
        options = ["--url", urls, "--ca", self.testbed.roots, "--json", figures, "--seconds", "600", "--kbps", "100"]
        token = self.nodes[0].command("token", "user", "--user", "host")
        call = self.testbed.start("call", self.binary, "load", *options, "--patience", "30", PLENARY_USER_TOKEN=token)
        until("the joins end", lambda: call.poll() is not None or "have joined" in self.testbed.log("call"))
        if "3 have joined" in self.testbed.log("call"):
            return call
        # The load test prints the reasons when it ends.
        call.send_signal(signal.SIGINT)
        call.wait(DEADLINE_SECONDS)
        assert "no quorum" in self.testbed.log("call"), self.testbed.log("call")
        return None

    def the_first_node_explains_wrong_dns_and_gets_its_certificate_through_haproxy(self) -> None:
        first, wrong = self.nodes[0], self.spare.address
        self.testbed.point(SHARED, wrong)
        first.start("--init", "--domain", SHARED, PLENARY__HTTP__PROXY_PROTOCOL=HUB, **self.authority)
        warning = until("the status explains the failure", lambda: first.warning("open TCP port 443"))
        assert f"resolves to {wrong}" in warning, warning
        with self.testbed.balancer(SHARED, [node.address for node in self.nodes]):
            self.testbed.point(SHARED, HUB)
            self.served(SHARED, nodes=[first])
        self.testbed.point(SHARED, first.address)
        until("it prints the link for the administrator", lambda: f"\nhttps://{SHARED}/" in first.log())
        assert "open TCP port 443 to the internet" in first.log() and not first.warning("")

    def further_nodes_need_only_an_address_and_a_token(self) -> None:
        self.testbed.point(THIRD, self.nodes[2].address)
        self.join(self.nodes[1])
        self.join(self.nodes[2], "--node-domain", THIRD)
        assert self.served(SHARED) != self.served(THIRD)
        assert self.front.requests["sign-me-up"] == 1 and self.front.requests["finalize-order"] == 2

    def a_call_continues_while_certificates_are_renewed_and_replaced(self) -> None:
        first, second, _ = self.nodes
        certificate, key = self.testbed.issue("own", SHARED, FOURTH)
        self.testbed.point(FOURTH, self.spare.address)
        files = {"PLENARY__TLS__CERTIFICATE": str(certificate), "PLENARY__TLS__KEY": str(key)}
        self.join(self.spare, "--node-domain", FOURTH, **files)

        figures = self.folder / "call.json"
        call = until("the call has begun", lambda: self.begin_call(figures))
        connections = open_connections()

        # From now on, the authority reaches a node that does not order.
        self.testbed.point(SHARED, second.address)
        old = {name: self.served(name) for name in (SHARED, THIRD)}
        self.front.due |= set(old.values())
        from_file = self.spare.serial(FOURTH)
        self.testbed.issue("own", SHARED, FOURTH)
        self.served(FOURTH, besides=from_file, nodes=[self.spare])
        for name, serial in old.items():
            self.served(name, besides=serial)

        kept = {line.split()[-1] for line in connections & open_connections()}
        assert kept == {f"{node.address}:443" for node in (first, self.nodes[2], self.spare)}, kept
        call.send_signal(signal.SIGINT)
        call.wait(DEADLINE_SECONDS)
        result = json.loads(figures.read_text())
        assert (result["failed"], result["moves"], result["faults"]) == (0, 0, 0), result
        assert all(one["packets"] > 0 and one["loss_percent"] < 1 for one in result["each"]), result
        print(f"  {result['packets']} packets in {result['held_s']:.1f} s, {result['lost']} lost")
        first.command("cluster", "remove", str(self.spare.status()["node"]), "--force")

    def the_next_leader_finishes_an_interrupted_order(self) -> None:
        ids = sorted(node.status()["node"] for node in self.nodes)
        until("the three nodes vote", lambda: sorted(self.nodes[0].status()["raft"]["voters"]) == ids)
        killed: list[Node] = []
        has_killed = threading.Event()

        def kill_before_validation(resource: str, client: str) -> bool:
            if resource != "chalZ" or killed:
                return False
            killed.extend(node for node in self.nodes if node.address == client)
            self.testbed.point(SHARED, next(node.address for node in self.nodes if node not in killed))
            killed[0].kill()
            has_killed.set()
            return True

        old, issued = self.served(SHARED), self.front.requests["finalize-order"]
        self.front.refuses = kill_before_validation
        self.front.due.add(old)
        assert has_killed.wait(DEADLINE_SECONDS)
        self.served(SHARED, besides=old, nodes=[node for node in self.nodes if node not in killed])
        self.restart(killed[0])
        self.served(SHARED, besides=old)
        assert self.front.requests["finalize-order"] == issued + 1

    def replacing_the_clusters_keys_replaces_all_private_keys(self) -> None:
        first, *others = self.nodes
        old = {name: self.served(name) for name in (SHARED, THIRD)}
        until("all nodes are up", lambda: all(node["status"] == "up" for node in first.status()["nodes"]))
        fingerprints = [node.command("cluster", "fingerprint") for node in others]
        first.command("backup", self.folder / "before-replacement")
        first.command("cluster", "replace-keys", "--grace", "0", *fingerprints)
        for name, serial in old.items():
            self.served(name, besides=serial)
            path = f"cert-status-by-serial/{serial:x}"
            until("the old certificate is revoked", lambda path=path: b'"Revoked"' in self.pebble.manage(path))
        assert self.front.requests["rollover-account-key"] == 1 and self.front.requests["sign-me-up"] == 1

    def no_data_folder_has_a_readable_key(self) -> None:
        for node in self.nodes:
            # The nodes stay paused meanwhile, so that no file disappears.
            node.process.send_signal(signal.SIGSTOP)
            files = {path.relative_to(node.data): path.read_bytes() for path in node.data.rglob("*") if path.is_file()}
            node.process.send_signal(signal.SIGCONT)
            with_keys = {str(path) for path, content in files.items() if PRIVATE_KEY.search(content)}
            # These are the keys for the links between nodes. They and the chain show that the search works.
            assert with_keys == {"identity/node.pem", "identity/cluster.keys"}, with_keys
            assert any(path.parts[0] == "raft" and b"BEGIN CERTIFICATE" in content for path, content in files.items())

    def a_rate_limit_outlasts_restarts_and_a_lone_node_serves_its_certificate(self) -> None:
        first, second, third = self.nodes
        serial = self.served(SHARED)
        self.front.refuses = lambda resource, _client: resource == "order-plz"
        self.front.due.add(serial)
        warning = until("the status explains the refusal", lambda: second.warning("a rate limit"))
        assert datetime.fromisoformat(warning.split()[-1]).timestamp() > time.time() + 7000, warning
        first.command("backup", self.folder / "backup")
        orders = self.front.requests["order-plz"]

        for node in self.nodes:
            node.kill()
        self.restart(second)
        assert self.served(SHARED, nodes=[second]) == serial
        asked = self.front.requests["advice"]
        self.restart(first)
        self.restart(third)
        until("the new leader has checked the names repeatedly", lambda: self.front.requests["advice"] >= asked + 2)
        assert self.front.requests["order-plz"] == orders and first.warning("a rate limit")

    def a_restored_cluster_serves_its_certificate_until_it_can_order(self) -> None:
        serial, restored = self.served(SHARED), self.spare
        for node in [*self.nodes, restored]:
            node.kill()
        restored.data = self.folder / "restored"
        restored.command("restore", self.folder / "backup")
        restored.start("--domain", SHARED, **self.authority)
        assert self.served(SHARED, nodes=[restored]) == serial

    def another_authority_with_short_lifetimes_and_without_advice_takes_over(self) -> None:
        node, serial = self.spare, self.spare.serial(SHARED)
        node.kill()
        self.testbed.point(SHARED, node.address)
        settings = {"DIRECTORY": self.short_lived.directory, "EAB_ID": "school", "EAB_KEY": BINDING_KEY}
        node.start("--domain", SHARED, **{f"PLENARY__TLS__ACME__{key}": value for key, value in settings.items()})
        for _ in range(2):
            serial = self.served(SHARED, besides=serial, nodes=[node])
            assert b'"Valid"' in self.short_lived.manage(f"cert-status-by-serial/{serial:x}")

    def a_restored_cluster_replaces_a_revoked_certificate(self) -> None:
        node = self.spare
        node.kill()
        self.front.refuses = lambda _resource, _client: False
        self.testbed.point(SHARED, node.address)
        node.data = self.folder / "restored-earlier"
        node.command("restore", self.folder / "before-replacement")
        node.start("--domain", SHARED, **self.authority)

        def is_valid() -> bool:
            return b'"Valid"' in self.pebble.manage(f"cert-status-by-serial/{self.served(SHARED, nodes=[node]):x}")

        until("it serves a certificate that is not revoked", is_valid)

    def no_node_has_logged_an_error_or_a_key(self) -> None:
        for node in [*self.nodes, self.spare]:
            assert not re.search(r" ERROR |panicked", node.log()) and not PRIVATE_KEY.search(node.log().encode())


STEPS = [
    Story.the_first_node_explains_wrong_dns_and_gets_its_certificate_through_haproxy,
    Story.further_nodes_need_only_an_address_and_a_token,
    Story.a_call_continues_while_certificates_are_renewed_and_replaced,
    Story.the_next_leader_finishes_an_interrupted_order,
    Story.replacing_the_clusters_keys_replaces_all_private_keys,
    Story.no_data_folder_has_a_readable_key,
    Story.a_rate_limit_outlasts_restarts_and_a_lone_node_serves_its_certificate,
    Story.a_restored_cluster_serves_its_certificate_until_it_can_order,
    Story.another_authority_with_short_lifetimes_and_without_advice_takes_over,
    Story.a_restored_cluster_replaces_a_revoked_certificate,
    Story.no_node_has_logged_an_error_or_a_key,
]


def open_connections() -> set[str]:
    """The clients' connections to port 443, each as "LOCAL REMOTE"."""
    lines = run("ss", "-Htn", "state", "established", "dport", "=", ":443").splitlines()
    return {" ".join(line.split()[-2:]) for line in lines}


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    if os.getpid() != 1:
        # When the first process of these namespaces ends, the kernel removes all their processes, links and mounts.
        command = isolated([sys.executable, *sys.argv])
        os.execvp(command[0], command)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with scratch_folder("certificates") as folder:
        story = Story(Path(sys.argv[1]).resolve(), folder)
        for step in STEPS:
            start = time.monotonic()
            step(story)
            print(f"{step.__name__.replace('_', ' ')} ({time.monotonic() - start:.1f} s)", flush=True)


if __name__ == "__main__":
    main()
