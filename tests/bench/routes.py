#!/usr/bin/env python3
"""Calls every route of the REST interface at 1, 10 and 100 times the usual amount of data, and reports how its cost grows.

  scripts/bench routes [--before BINARY] [--sizes 1,10,100] [--calls 5] [--memory GIB]

The routes are those of /openapi.json. The cost is the processor time that the node takes for a request, the least of
several calls. It may grow as fast as the response, or as the number of records that the request changes: routes that grow
faster are marked. With another binary, such as an older version, the table has its cost, too. Results are also written to
.run/bench/ as JSON lines.
"""
from __future__ import annotations

import argparse
import base64
import hashlib
import hmac
import http.client
import json
import os
import re
import socket
import sys
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterable

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster import node as launcher
from local_cluster.basics import until
from local_cluster.results import scratch_folder

SECRET = "a secret for measurements on this machine"
TENANT = "campus"
CONFIG = """[http]
listen = "127.0.0.1:0"
[control]
listen = "127.0.0.1:0"
[media_link]
listen = "127.0.0.1:0"
[media]
listen = "127.0.0.1:0"
workers = 1
[limits]
requests = 0
meetings = 0
people = 0
messages = 0
joins = 0
passwords = 0
[log]
filter = "warn"
[auth]
guest_users = true
[[auth.issuers]]
secret = "{secret}"
"""
# The usual amount of data. Meetings have few participants; one has many, a long chat and a long list of invitations.
USUAL = {"meetings": 1000, "own": 200, "people": 100, "messages": 50, "mails": 20, "keys": 5, "invitations": 5}
# What the cluster keeps at most.
CAPS = {"messages": 10_000, "mails": 5_000, "invitations": 900}
CONNECTIONS = 32
PASSWORD = "correct horse battery"
# A growth beyond that of the response by this factor is marked, once a request takes this long.
TOLERANCE, NOTICEABLE_MS = 3.0, 2.0

Json = Any


def token(user: str, name: str = "", kind: str | None = None) -> str:
    """A user token of the issuer in the configuration."""
    claims = {"sub": user, "campus_id": TENANT, "name": name or user, "email": f"{user}@example.org", "exp": int(time.time()) + 86_400}
    if kind:
        claims["user_type"] = kind

    def encode(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

    text = encode(b'{"alg":"HS256","typ":"JWT"}') + "." + encode(json.dumps(claims).encode())
    return text + "." + encode(hmac.new(SECRET.encode(), text.encode(), hashlib.sha256).digest())


class Node(launcher.Node):
    """A cluster of one node, with a limit for its memory."""

    def __init__(self, binary: Path, folder: Path, memory_gib: float) -> None:
        super().__init__(binary, folder)
        folder.mkdir()
        self.config.write_text(CONFIG.format(secret=SECRET))
        # The measurement keeps the node busier than it takes more people. Version 0.1 has no such limit.
        self.settings = {} if " 0.1." in launcher.plenary(binary, "--version") else launcher.NO_LOAD_LIMITS
        self.wrapper = ["prlimit", f"--data={int(memory_gib * 2**30)}"]
        self.port = 0

    def bootstrap(self) -> None:
        self.start("--init")
        self.port = int(self.until_ready().rsplit(":", 1)[1])

    def busy_ms(self) -> float:
        """The processor time of all threads."""
        total = 0
        for task in Path(f"/proc/{self.process.pid}/task").iterdir():
            try:
                total += int((task / "schedstat").read_text().split()[0])
            except OSError:
                pass
        return total / 1e6

    def settle(self) -> None:
        """Waits until the node is idle. After a person was erased, it replaces everything on its disk in the background."""

        def is_idle() -> bool:
            before = self.busy_ms()
            time.sleep(0.5)
            return self.busy_ms() - before < 50

        until("the node is idle", is_idle, 600)

    def memory_mib(self, name: str) -> float:
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split(f"{name}:")[1].split()[0]) / 1024

    def reset_peak(self) -> None:
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")


class Client:
    """One connection to the node."""

    def __init__(self, node: Node, user: str = "") -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=120)
        self.token = user

    def call(self, method: str, path: str, body: Json = None, as_user: str | None = None) -> tuple[int, bytes]:
        headers = {"content-type": "application/json"}
        if as_user or self.token:
            headers["authorization"] = f"Bearer {as_user or self.token}"
        text = None if body is None else json.dumps(body)
        try:
            self.connection.request(method.upper(), path, text, headers)
            response = self.connection.getresponse()
        except (BrokenPipeError, ConnectionResetError):
            # The node closes a connection that was idle, or after it has refused a request without reading all of it.
            self.connection.close()
            self.connection.request(method.upper(), path, text, headers)
            response = self.connection.getresponse()
        return response.status, response.read()

    def data(self, method: str, path: str, body: Json = None, as_user: str | None = None) -> Json:
        status, text = self.call(method, path, body, as_user)
        if status >= 300:
            raise SystemExit(f"{method} {path}: {status} {text.decode(errors='replace')[:500]}")
        return json.loads(text)["data"]


def fill(node: Node, requests: Iterable[tuple[str, str, Json]]) -> None:
    """Sends many POST requests (user token, path, body) over several connections."""
    todo, lock, failures = iter(requests), threading.Lock(), []

    def work() -> None:
        client = Client(node)
        while not failures:
            with lock:
                one = next(todo, None)
            if one is None:
                return
            status, text = client.call("POST", one[1], one[2], one[0])
            if status >= 300:
                failures.append(f"{one[1]}: {status} {text.decode(errors='replace')[:300]}")

    threads = [threading.Thread(target=work) for _ in range(CONNECTIONS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise SystemExit(failures[0])


class Data:
    """The data of a node, which grows."""

    def __init__(self, node: Node) -> None:
        self.node, self.have = node, dict.fromkeys(USUAL, 0)
        self.admin, self.ada, self.fresh = token("root", kind="admin"), token("ada"), 0
        self.client = Client(node, self.ada)
        invited = [f"invited_{number}" for number in range(1000)]
        self.council = self.new(participants=invited, meeting_start_time="2035-01-01T10:00:00Z")
        self.large = self.new(max_participants=1000, guests_allowed=True, participants=invited)
        self.client.data("POST", f"/api/meeting/{self.large}/start")
        self.place = self.client.data("POST", f"/api/meeting/{self.large}/join", {})
        self.socket = self.connect(self.place["access_token"])

    def connect(self, room_token: str) -> socket.socket:
        """Opens a session, which sending messages requires."""
        ws = socket.create_connection(("127.0.0.1", self.node.port), timeout=20)
        key = base64.b64encode(os.urandom(16)).decode()
        head = f"GET /ws HTTP/1.1\r\nHost: plenary\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n"
        text = json.dumps({"v": 1, "id": 1, "type": "join", "meeting": self.large, "token": room_token}).encode()
        # The mask is zero.
        ws.sendall(head.encode() + bytes([0x81, 0xFE]) + len(text).to_bytes(2, "big") + bytes(4) + text)
        joined = threading.Event()
        threading.Thread(target=self.attend, args=(ws, joined), daemon=True).start()
        if not joined.wait(20):
            raise SystemExit("/ws: the session did not open")
        return ws

    @staticmethod
    def attend(ws: socket.socket, joined: threading.Event) -> None:
        """Reads all messages, and answers pings, without which the node would close the session."""
        ws.settimeout(None)
        try:
            with ws.makefile("rb") as frames:
                while frames.readline().strip():
                    pass
                while head := frames.read(2):
                    kind, length = head[0] & 15, head[1] & 127
                    if length > 125:
                        length = int.from_bytes(frames.read(2 if length == 126 else 8), "big")
                    content = frames.read(length)
                    if b'"joined"' in content:
                        joined.set()
                    if kind == 9:
                        ws.sendall(bytes([0x8A, 0x80 | length]) + bytes(4) + content)
        except (OSError, ValueError):
            pass

    def grow(self, size: int) -> None:
        """Adds data until there is `size` times as much as usual."""
        large = f"/api/meeting/{self.large}"
        messages: dict[str, Callable[[int], tuple[str, str, Json]]] = {
            # Those with many participants come first: development builds check small states after each change.
            "people": lambda n: (token(f"zoe_{n}", f"Zoe {n}"), f"{large}/join", {}),
            "meetings": lambda n: (token(f"host_{n % 50}"), "/api/meeting", {"meeting_name": f"Meeting {n}"}),
            "own": lambda n: (self.ada, "/api/meeting", {"meeting_name": f"My meeting {n}", "meeting_description": "Agenda. " * 40}),
            "messages": lambda n: (self.ada, f"{large}/chat", {"message": f"Message {n}"}),
            "mails": lambda n: (self.ada, f"/api/meeting/{self.new()}/participants", {"participants": [f"guest_{n}@example.org"], "send_invitation": True}),
            "keys": lambda n: (self.admin, "/api/keys", {"name": f"Key {n}"}),
            "invitations": lambda n: (self.admin, "/api/auth/invitations", {"email": f"new_{n}@example.org"}),
        }
        for name, request in messages.items():
            wanted = min(USUAL[name] * size, CAPS.get(name, 1 << 40))
            fill(self.node, [request(number) for number in range(self.have[name], wanted)] if name == "mails" else (request(number) for number in range(self.have[name], wanted)))
            self.have[name] = wanted

    def new(self, **fields: Json) -> str:
        """Creates a meeting that a request may end or delete."""
        return self.client.data("POST", "/api/meeting", {"meeting_name": "Short", **fields})["id"]

    def request(self, method: str, path: str, example: Json) -> tuple[str, str, Json]:
        """The user token, path and body of a call, for whose sake it may create records."""
        self.fresh += 1
        user, body, last = self.ada, example, path.rsplit("/", 1)[-1]
        meeting, other = self.large, ""
        person = self.place["participant_id"]
        if last == "leave":
            meeting, user = self.new(participants=["bob"]), token("bob")
            self.client.data("POST", f"/api/meeting/{meeting}/join", {}, user)
        elif (method, last) in {("delete", "{meeting_id}"), ("post", "start")} or last in {"participants", "role"} and method != "get":
            meeting = self.new()
            joined = self.client.data("POST", f"/api/meeting/{meeting}/join", {}, token("bob")) if last in {"participants", "role"} and method != "post" else {}
            person = joined.get("participant_id", person)
            body = {"participant_ids": [person]} if method == "delete" else body
        elif last == "end":
            meeting = self.new()
            self.client.data("POST", f"/api/meeting/{meeting}/start")
        elif "occurrence" in path:
            fields = {"meeting_type": "recurring", "meeting_start_time": "2035-01-01T10:00:00Z", "recurrence": {"rrule": "FREQ=DAILY;COUNT=20", "timezone": "Europe/Berlin"}}
            meeting, other = self.new(**fields), "2035-01-03T10:00:00Z"
            body = {"start_time": "2035-01-03T12:00:00Z"} if method == "patch" else body
        elif path == "/api/me" and method == "delete" or path == "/api/people/{user_id}" and method == "delete":
            other = f"gone_{self.fresh}"
            self.client.data("POST", "/api/meeting", {"meeting_name": "Theirs"}, token(other))
            user = token(other) if path == "/api/me" else self.admin
        elif path.startswith("/api/people"):
            other = "ada"
        elif path == "/api/keys/{key_id}":
            other = self.client.data("POST", "/api/keys", {"name": "Short"}, self.admin)["id"]
        elif path.startswith("/api/auth/invitations"):
            body = {"email": f"fresh_{self.fresh}@example.org"}
            other = self.client.data("POST", "/api/auth/invitations", body, self.admin)["id"] if method == "delete" else ""
        elif last == "search-users":
            # Many users match, who are not among the many invited.
            meeting, body = self.council, {"query": "zoe"}
        elif last == "calendar":
            meeting = self.council
        elif last in {"login", "accept", "password"} or path == "/api/accounts/{user_id}":
            email = f"account_{self.fresh}@example.org"
            link = self.client.data("POST", "/api/auth/invitations", {"email": email}, self.admin)["link"]
            body = {"invitation": link.rsplit("/", 1)[-1], "name": "Ada", "email": email, "password": PASSWORD}
            if last != "accept":
                account = self.client.data("POST", "/api/auth/accept", body)
                other, user = account["user_id"], account["token"]
                body = {"old_password": PASSWORD, "new_password": PASSWORD + "!"} if last == "password" else body if last == "login" else None
            return (self.admin if method == "delete" else user), path.replace("{user_id}", other), body
        if method != "post" or last != "meeting":
            user = self.admin if any(part in path for part in ("/keys", "/audit", "/outbox", "/events", "/retention", "/people", "/accounts", "/invitations", "/system/stats")) else user
        path = path.replace("{meeting_id}", meeting).replace("{participant_id}", person)
        if "{" in path:
            path = path[: path.index("{")] + (other or "unknown") + path[path.index("}") + 1 :]
        return user, path, body


# Further ways to call a route, which read other data.
VARIANTS = {
    ("get", "/api/meeting"): [("root", "?scope=all"), ("root", "?scope=all&status=live"), ("root", "?scope=all&q=assembly"), ("eve", "")],
    ("get", "/api/audit"): [("root", "?action=keys")],
    ("get", "/api/retention/preview"): [("root", "?days=1")],
    ("get", "/api/meeting/{meeting_id}/participants"): [("ada", "?limit=50")],
}


# Request bodies, by the last segment of the path, for the operations that have no example in /openapi.json.
BODIES: dict[str, Json] = {
    "{meeting_id}": {"meeting_description": "Every day"},
    "{participant_id}": {"name": "Bob, minutes"},
    "attributes": {"attributes": {"away": None, "seat": "12"}},
    "breakout-rooms": {"rooms": ["Ideas"], "open": True},
    "captions": {"captions": ["Good morning."]},
    "chat": {"message": "Good morning"},
    "consent": {"consent": True},
    "guest": {"name": "Eve"},
    "keys": {"name": "Timetable"},
    "live": {"enabled": False, "language": "en"},
    "message": {"message": "Two more minutes"},
    "polls": {"question": "Which day suits you?", "options": ["Monday", "Friday"]},
    "questions": {"text": "Will there be slides?"},
    "reactions": {"reaction": "👏"},
    "webhooks": {"url": "https://app.example/plenary", "events": ["meeting.started"]},
    "whiteboards": {"name": "Ideas", "shown": True},
}


def operations(node: Node) -> list[tuple[str, str, Json]]:
    """All operations of the node's own description, with an example of their request."""
    described = json.loads(Client(node).call("GET", "/openapi.json")[1])
    found = []
    for path, methods in described["paths"].items():
        for method, operation in methods.items():
            content = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
            body = BODIES.get(path.rsplit("/", 1)[-1], {}) if content else None
            found.append((method, path, content.get("examples", {}).get("example", {}).get("value", body)))
    probes = [("get", path, None) for path in ("/livez", "/readyz", "/metrics", "/openapi.json")]
    # The last ones delete people.
    return sorted(found, key=lambda one: (one[0] == "delete", one[1])) + probes


def changed(response: bytes) -> int:
    """How many records a request has changed, as far as the response says so."""
    found = re.search(rb'"queued":(\d+)', response)
    return int(found[1]) if found else 0


def measure(data: Data, calls: int, only: str) -> dict[str, dict[str, float]]:
    """The cost of each route in milliseconds, and the size of its response."""
    results, node = {}, data.node
    for method, path, example in operations(node):
        if only not in path:
            continue
        if method == "delete":
            node.settle()
        for who, query in [("", ""), *VARIANTS.get((method, path), [])]:
            best, status, text, rise = float("inf"), 0, b"", 0.0
            for _ in range(calls):
                user, target, body = data.request(method, path, example)
                if who:
                    user = token(who, kind="admin" if who == "root" else None)
                node.reset_peak()
                before, resident = node.busy_ms(), node.memory_mib("VmRSS")
                status, text = data.client.call(method, target + query, body, user)
                best = min(best, node.busy_ms() - before)
                rise = max(rise, node.memory_mib("VmHWM") - resident)
            results[f"{method.upper()} {path}{query}{' (no meetings)' if who == 'eve' else ''}"] = {"ms": best, "bytes": len(text), "changed": changed(text), "status": status, "mib": rise}
    return results


def readiness(data: Data) -> tuple[float, float]:
    """The median and the longest time in ms until /readyz answers, while the largest export is written again and again."""
    times: list[float] = []
    ended = threading.Event()

    def export() -> None:
        client = Client(data.node, data.ada)
        while not ended.is_set():
            client.call("GET", "/api/me/export")

    threads = [threading.Thread(target=export) for _ in range(2)]
    for thread in threads:
        thread.start()
    client = Client(data.node)
    for _ in range(100):
        begin = time.monotonic()
        client.call("GET", "/readyz")
        times.append((time.monotonic() - begin) * 1000)
        time.sleep(0.02)
    ended.set()
    for thread in threads:
        thread.join()
    return sorted(times)[len(times) // 2], max(times)


def growth(results: dict[int, dict[str, float]]) -> float:
    """How much faster than its response, or than the number of changed records, the cost of a route grew."""
    first, last = results[min(results)], results[max(results)]
    amount = max(last[what] / max(first[what], 1) for what in ("bytes", "changed"))
    return last["ms"] / max(first["ms"], 0.2) / max(amount, 1)


def report(name: str, sizes: list[int], table: dict[str, dict[int, dict[str, float]]], base: dict[str, dict[int, dict[str, float]]] | None) -> None:
    print(f"\n{name}: ms of processor time, KB of response")
    heads = "".join(f"{f'{size}x':>16}" for size in sizes)
    print(f"{'route':72}{heads}{'growth':>8}{'MiB':>6}" + (f"{'before':>10}" if base else ""))
    for route, results in sorted(table.items(), key=lambda one: -growth(one[1])):
        last = results[sizes[-1]]
        cells = "".join(f"{results[size]['ms']:9.1f}{results[size]['bytes'] / 1000:7.0f}" for size in sizes)
        mark = " !" if growth(results) > TOLERANCE and last["ms"] > NOTICEABLE_MS else ""
        status = "" if last["status"] < 300 else f" [{last['status']:.0f}]"
        ratio = f"{base[route][sizes[-1]]['ms'] / max(last['ms'], 0.01):9.1f}x" if base and route in base else ""
        print(f"{route + status:72}{cells}{growth(results):8.1f}{last['mib']:6.0f}{ratio}{mark}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench routes", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=Path, required=True, help="the `plenary` to measure")
    parser.add_argument("--before", type=Path, help="another `plenary` to compare it with")
    parser.add_argument("--sizes", default="1,10,100", help="multiples of the usual amount of data")
    parser.add_argument("--calls", type=int, default=5, help="calls of each route")
    parser.add_argument("--memory", type=float, default=4, help="the memory that a node may take, in GiB")
    parser.add_argument("--only", default="", help="only paths that contain this text")
    options = parser.parse_args()
    sizes = sorted(int(size) for size in options.sizes.split(","))
    journal = Path(f".run/bench/routes-{int(time.time())}.jsonl")
    journal.parent.mkdir(parents=True, exist_ok=True)
    base = None
    for binary in filter(None, [options.before, options.binary]):
        with scratch_folder("bench/routes") as folder:
            with Node(binary.resolve(), folder / "node-1", options.memory) as node:
                node.bootstrap()
                data, table = Data(node), {}
                for size in sizes:
                    begin = time.monotonic()
                    data.grow(size)
                    print(f"{binary}: {size}x the usual data after {time.monotonic() - begin:.0f} s, {node.memory_mib('VmRSS'):.0f} MiB", flush=True)
                    for route, result in measure(data, options.calls, options.only).items():
                        table.setdefault(route, {})[size] = result
                        with journal.open("a") as lines:
                            lines.write(json.dumps({"binary": str(binary), "size": size, "route": route, **result}) + "\n")
                median, longest = readiness(data)
                report(str(binary), sizes, table, base)
                print(f"/readyz during exports: median {median:.0f} ms, longest {longest:.0f} ms; most memory {node.memory_mib('VmHWM'):.0f} MiB")
                base = base or table


if __name__ == "__main__":
    main()
