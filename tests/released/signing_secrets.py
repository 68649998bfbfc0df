#!/usr/bin/env python3
"""The secrets of LiveKit keys and webhooks leave the disks after an upgrade, and applications can go on using them.

  signing_secrets.py OLD NEW     two `plenary` binaries: the latest release, and its successor

OLD is held at cluster version 3, which stores the secrets unencrypted.
They must work during a rolling upgrade, after a replacement of the keys, and after a restore on a fresh node.
"""

import base64
import hmac
import json
import queue
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster import node as launcher
from local_cluster.basics import until
from local_cluster.results import scratch_folder
from visit import Node, bootstrap, cluster

WITHIN = 90.0
SETTINGS = {"webhooks.private_networks": ["127.0.0.0/8"], "webhooks.allow_http": True}


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.events.put((self.headers, self.rfile.read(int(self.headers["content-length"]))))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Application:
    """Has a LiveKit key, a webhook with two valid secrets, and a webhook that the key signs."""

    def __init__(self, node):
        self.server = HTTPServer(("127.0.0.1", 0), Receiver)
        self.server.events = queue.Queue()
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.key = self.post(node, "/api/livekit/keys", name="App")
        receiver = {"url": f"http://127.0.0.1:{self.server.server_port}/", "events": ["meeting.ended"]}
        self.webhook = self.post(node, "/api/webhooks", **receiver)
        rotated = self.post(node, f"/api/webhooks/{self.webhook['id']}/rotate-secret")
        self.webhook_keys = [base64.b64decode(one["secret"].removeprefix("whsec_")) for one in (rotated, self.webhook)]
        self.livekit_webhook = self.post(node, "/api/webhooks", **receiver, livekit_key=self.key["id"])

    def post(self, node, path, **body):
        return node.call("POST", path, node.token("root"), body)["data"]

    def sign(self, text):
        return f"{text}.{encode(hmac.digest(self.key['secret'].encode(), text.encode(), 'sha256'))}"

    def test_event(self, node, webhook):
        """Has a test event sent, and returns it. Events that a new leader sends again are passed over."""
        sent = self.post(node, f"/api/webhooks/{webhook['id']}/test")["id"]
        while True:
            headers, body = self.server.events.get(timeout=WITHIN)
            if headers["webhook-id"] == sent:
                return headers, body

    def verify(self, node):
        claims = {"iss": self.key["id"], "exp": int(time.time()) + 600, "video": {"roomList": True}}
        token = self.sign(".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims)))
        node.call("POST", "/twirp/livekit.RoomService/ListRooms", token, {})

        headers, body = self.test_event(node, self.webhook)
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        expected = [f"v1,{base64.b64encode(hmac.digest(key, signed, 'sha256')).decode()}" for key in self.webhook_keys]
        assert headers["webhook-signature"].split() == expected, headers

        headers, _ = self.test_event(node, self.livekit_webhook)
        assert headers["authorization"] == self.sign(headers["authorization"].rpartition(".")[0]), headers

    def secrets_in(self, folder):
        """How many of the secrets are in the files of a folder."""
        contents = [file.read_bytes() for file in folder.rglob("*") if file.is_file() and file.name != "reserve"]
        secrets = [self.key["secret"].encode(), *self.webhook_keys]
        return sum(any(secret in content for content in contents) for secret in secrets)


def restart(nodes, node, binary, settings):
    node.stop()
    node.binary, node.settings = binary, settings
    node.start()
    node.until_ready()
    until("every node is up", lambda: all(one["status"] == "up" for one in nodes[0].status()["nodes"]), WITHIN)


def verify(step, nodes, applications):
    for node in nodes:
        for application in applications:
            application.verify(node)
    print(f"{step}: the secrets of {len(applications)} applications work on every node")


def main():
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    old, new = (Path(path).resolve() for path in sys.argv[1:])
    with scratch_folder("released/signing-secrets") as scratch:
        with cluster(old, scratch, 3) as nodes:
            pinned = {**SETTINGS, "max_cluster_version": 3}
            bootstrap(nodes, pinned)
            applications = [Application(nodes[0])]
            restart(nodes, nodes[0], new, SETTINGS)
            applications.append(Application(nodes[0]))
            verify("one node upgraded", nodes, applications)
            assert [one.secrets_in(nodes[0].data) for one in applications] == [3, 3], "the search finds no secrets"

            for node in nodes[1:]:
                restart(nodes, node, new, SETTINGS)
            for node in nodes:
                until(
                    f"no secret is left on the disk of node {node.number}",
                    lambda node=node: not any(one.secrets_in(node.data) for one in applications),
                    WITHIN,
                )
            applications.append(Application(nodes[0]))
            assert not any(applications[-1].secrets_in(node.data) for node in nodes), "a new secret is on a disk"
            verify("upgraded", nodes, applications)

            fingerprints = [node.command("cluster", "fingerprint") for node in nodes[1:]]
            nodes[0].command("cluster", "replace-keys", "--grace", "0", *fingerprints)
            nodes[0].tokens.clear()
            applications.append(Application(nodes[0]))
            verify("keys replaced", nodes, applications)
            nodes[0].command("backup", scratch / "backup")
            launcher.plenary(new, "backup", "verify", scratch / "backup")

        with Node(new, scratch / "restored", 1, {}) as node:
            node.command("restore", scratch / "backup", "--config", node.config)
            node.settings = SETTINGS
            node.start()
            node.until_ready()
            node.command("cluster", "take-over")
            verify("restored", [node], applications)
    return 0


if __name__ == "__main__":
    sys.exit(main())
