#!/usr/bin/env python3
"""Creates data folders with released versions, and checks that a newer version returns the same data from them.

  visit.py fill  BINARY FOLDER    run clusters with BINARY, store objects of every kind, and write FOLDER/<case>.tar.xz
                                  and FOLDER/answers.json
  visit.py check BINARY FOLDER    start BINARY with copies of the data: every field of the old responses must be unchanged

The cases are clusters of one and of three nodes, stopped cleanly or killed. Nodes listen on 127.77.0.1 to 127.77.0.3, because
the members use the addresses that are stored in the data.
"""
from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from datetime import datetime
from pathlib import Path
from typing import Any

from workshop import store_workshop

CASES = {"one-stopped": (1, signal.SIGTERM), "one-killed": (1, signal.SIGKILL), "three-stopped": (3, signal.SIGTERM), "three-killed": (3, signal.SIGKILL)}
READY_WITHIN = 60.0

CONFIG = """data_dir = "{folder}/data"
[http]
listen = "127.77.0.{number}:47100"
[control]
listen = "127.77.0.{number}:47110"
[media_link]
listen = "127.77.0.{number}:47111"
[media]
listen = "127.77.0.{number}:47120"
workers = 1
[limits]
requests = 0
meetings = 0
people = 0
messages = 0
"""

# Fields that depend on the time or the process, or are new in each response, like the texts of mails.
VOLATILE = {
    "attempts", "average_participants", "bandwidth_usage", "current_load", "duration_minutes", "expires_at", "html", "ice_servers", "latency_ms",
    "live_stats", "load_distribution", "next_attempt_at", "quality_metrics", "request_id", "revision", "system_uptime",
    "system_uptime_seconds", "text", "timestamp", "turn_servers", "updated_at", "uptime", "webrtc_config", "worker_stats",
}
# The node that was asked, and the key of a link to a recording.
VOLATILE_IN_LINKS = re.compile(r"^http://127\.77\.0\.\d:47100|\?key=.*")


class Node:
    """A node with its data folder."""

    def __init__(self, binary: Path, folder: Path, number: int) -> None:
        self.binary, self.folder, self.number = binary, folder, number
        self.url = f"http://127.77.0.{number}:47100"
        self.process: subprocess.Popen[bytes] | None = None
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "plenary.toml").write_text(CONFIG.format(folder=folder, number=number))

    def start(self, *arguments: str) -> None:
        with (self.folder / "log").open("ab") as log:
            command = [self.binary, "node", "--config", self.folder / "plenary.toml", *arguments]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def until_ready(self) -> None:
        assert self.process
        deadline = time.monotonic() + READY_WITHIN
        while time.monotonic() < deadline and self.process.poll() is None:
            try:
                with urllib.request.urlopen(self.url + "/readyz", timeout=2):
                    return
            except (OSError, urllib.error.URLError):
                time.sleep(0.1)
        log = (self.folder / "log").read_text(errors="replace")
        raise SystemExit(f"node {self.number} is not ready (exit status {self.process.poll()}):\n{log[-2000:]}")

    def end(self, how: signal.Signals) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait(30)
            self.process = None

    def command(self, *arguments: str) -> str:
        ran = subprocess.run([self.binary, *arguments, "--data-dir", self.folder / "data"], capture_output=True, text=True, check=False)
        if ran.returncode:
            raise SystemExit(f"plenary {' '.join(arguments)}: {ran.stderr}")
        return ran.stdout.split()[-1]

    def call(self, method: str, path: str, token: str, body: dict[str, Any] | bytes | None = None, *, refused: bool = False) -> Any:
        headers = {"authorization": f"Bearer {token}", "content-type": "application/json", "plenary-consistency": "linearizable"}
        if method == "POST":
            headers["idempotency-key"] = str(uuid.uuid4())
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        if isinstance(body, bytes):
            headers["content-type"] = "text/plain"
        request = urllib.request.Request(self.url + path, method=method, data=data, headers=headers)
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                content = answer.read() or b"null"
                is_json = answer.headers.get_content_subtype().endswith("json") or content == b"null"
                return json.loads(content) if is_json else {"sha256": hashlib.sha256(content).hexdigest()}
        except urllib.error.HTTPError as error:
            text = error.read().decode(errors="replace")
            if refused:
                return json.loads(text)
            raise SystemExit(f"{method} {path}: {error.code} {text}") from error

    def connect(self, token: str, meeting: str) -> socket.socket:
        """Joins a meeting over /ws. The participant is connected while the socket is open."""
        ws = socket.create_connection((f"127.77.0.{self.number}", 47100), timeout=10)
        key = base64.b64encode(os.urandom(16)).decode()
        ws.sendall(
            f"GET /ws HTTP/1.1\r\nHost: plenary\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n".encode()
        )
        text = json.dumps({"v": 1, "id": 1, "type": "join", "meeting": meeting, "token": token}).encode()
        # The mask is zero. A join is never longer than 65,535 bytes.
        ws.sendall(struct.pack(">BBH", 0x81, 0xFE, len(text)) + bytes(4) + text)
        seen = b""
        while b'"joined"' not in seen:
            part = ws.recv(65536)
            if not part or b'"error"' in seen:
                raise SystemExit(f"/ws: {seen.decode(errors='replace')}")
            seen += part
        return ws


def create_cluster(binary: Path, folder: Path, count: int) -> list[Node]:
    """Starts a new cluster."""
    nodes = [Node(binary, folder / f"node-{number}", number) for number in range(1, count + 1)]
    try:
        nodes[0].start("--init")
        nodes[0].until_ready()
        for node in nodes[1:]:
            node.start("--join", "127.77.0.1:47110", "--token", nodes[0].command("token"))
            node.until_ready()
    except BaseException:
        for node in nodes:
            node.end(signal.SIGKILL)
        raise
    return nodes


def store(nodes: list[Node]) -> list[str]:
    """Stores objects of every kind; returns the ids of the meetings."""
    first, last = nodes[0], nodes[-1]
    admin = first.command("token", "user", "--user", "root", "--type", "admin")
    ada, bob = (first.command("token", "user", "--user", user) for user in ("ada", "bob"))

    def meeting(**fields: Any) -> str:
        return last.call("POST", "/api/meeting", ada, fields)["data"]["id"]

    for person in (ada, bob):
        first.call("GET", "/api/me", person)
    planned = meeting(
        meeting_name="Wöchentliches Treffen ☕", meeting_description="Übersicht, Fragen", meeting_type="scheduled", meeting_location="Room A",
        meeting_start_time="2037-03-01T10:00:00Z", meeting_end_time="2037-03-01T11:00:00Z", max_participants=100, meeting_password="secure123",
        participants=["bob", "carol@example.org"], meeting_meta_data={"agenda": ["one", "two"]}, waiting_room_enabled=True,
        recording_config={"auto_record": False, "record_video": True, "retention_days": 30},
    )
    series = meeting(
        meeting_name="Every last Friday", meeting_type="recurring", meeting_start_time="2037-01-30T09:00:00Z",
        meeting_end_time="2037-01-30T09:30:00Z", recurrence={"rrule": "FREQ=MONTHLY;BYDAY=-1FR", "timezone": "Europe/Berlin"},
    )
    times = first.call("GET", f"/api/meeting/{series}/occurrences", ada)["data"]["occurrences"]
    first.call("DELETE", f"/api/meeting/{series}/occurrences/{times[1]['id']}", ada)
    live, over, deleted = (meeting(meeting_name=name, meeting_type="instant", guests_allowed=True) for name in ("Live", "Over", "Deleted"))
    for one in (live, over):
        first.call("POST", f"/api/meeting/{one}/start", ada)
        there = []
        for node, person, name in ((first, ada, "Ada"), (last, bob, "Bob")):
            joined = node.call("POST", f"/api/meeting/{one}/join", person, {"participant_name": name})
            there.append(node.connect(joined["data"]["access_token"], one))
        people = [{"user_id": "dave", "role": "presenter"}, {"email": "eve@example.org", "name": "Eve"}]
        added = first.call("POST", f"/api/meeting/{one}/participants", ada, {"participants": people, "send_invitation": True})
        first.call("PATCH", f"/api/meeting/{one}/participants/{added['data']['added_participants'][0]['id']}/role", ada, {"new_role": "co_host"})
        first.call("POST", f"/api/meeting/{one}/chat", ada, {"message": "Hello everyone! 👋"})
        last.call("POST", f"/api/meeting/{one}/chat", bob, {"message": "Grüß Gott"})
        for ws in there:
            ws.close()
    first.call("POST", f"/api/meeting/{over}/end", ada)
    first.call("DELETE", f"/api/meeting/{deleted}", ada)
    first.call("POST", "/api/keys", admin, {"name": "calendar", "user_id": "ada"})
    first.call("POST", "/api/auth/invitations", admin, {"email": "frank@example.org"})
    first.call("DELETE", "/api/people/bob", admin)
    return [planned, series, live, over]


def api_responses(node: Node, meetings: list[str], content: list[str]) -> dict[str, Any]:
    """All data that the API of a node returns. `content` has further paths below the last meeting."""
    admin = node.command("token", "user", "--user", "root", "--type", "admin")
    ada = node.command("token", "user", "--user", "ada")
    said = {f"ada {path}": node.call("GET", path, ada) for path in ("/api/meeting?limit=100", "/api/me", "/api/me/export")}
    for path in ("/api/meeting?scope=all&limit=100", "/api/accounts", "/api/auth/invitations", "/api/keys", "/api/outbox", "/api/audit?limit=500", "/api/webhooks"):
        said[f"root {path}"] = node.call("GET", path, admin)
    for meeting in meetings:
        for part in ("", "/participants", "/chat", "/occurrences", "/analytics", "/recordings"):
            path = f"/api/meeting/{meeting}{part}"
            said[f"ada {path}"] = node.call("GET", path, ada, refused=True)
    for part in content:
        path = f"/api/meeting/{meetings[-1]}{part}"
        said[f"ada {path}"] = answer = node.call("GET", path, ada)
        for track in answer["data"]["tracks"] if part.startswith("/recordings/") else []:
            track["content"] = node.call("GET", track["url"].removeprefix(node.url), ada)
    return said


def has_expired(entry: Any) -> bool:
    """Whether a node may have deleted this entry of a list by now, such as an invitation."""
    end = entry.get("expires_at") if isinstance(entry, dict) else None
    return end is not None and datetime.fromisoformat(end).timestamp() < time.time() + READY_WITHIN


def missing(old: Any, new: Any, at: str) -> list[str]:
    """Describes what differs from the old response; additional fields are allowed."""
    if isinstance(old, dict) and isinstance(new, dict):
        lines = []
        for key, value in old.items():
            if key not in VOLATILE:
                lines += missing(value, new[key], f"{at}.{key}") if key in new else [f"{at}.{key} is missing"]
        return lines
    if isinstance(old, list) and isinstance(new, list):
        old = [one for one in old if not has_expired(one)]
        if len(new) < len(old):
            return [f"{at}: {len(old)} before, {len(new)} now"]
        by_id = {one["id"]: one for one in new if isinstance(one, dict) and "id" in one}
        pairs = ((one, by_id.get(one["id"]) if isinstance(one, dict) and "id" in one else new[index]) for index, one in enumerate(old))
        return [line for index, (one, now) in enumerate(pairs) for line in missing(one, now, f"{at}[{index}]")]
    if isinstance(old, str) and isinstance(new, str):
        old, new = (VOLATILE_IN_LINKS.sub("", text) for text in (old, new))
    return [] if old == new else [f"{at}: was {old!r:.80}, is {new!r:.80}"]


def fill(binary: Path, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    kept = {}
    for case, (count, how) in CASES.items():
        with tempfile.TemporaryDirectory() as scratch:
            nodes = create_cluster(binary, Path(scratch), count)
            try:
                meetings = store(nodes)
                workshop, content = store_workshop(nodes[-1])
                meetings.append(workshop)
                kept[case] = {"meetings": meetings, "content": content, "answers": api_responses(nodes[0], meetings, content)}
            finally:
                for node in nodes:
                    node.end(how)
            with tarfile.open(folder / f"{case}.tar.xz", "w:xz") as archive:
                for node in nodes:
                    archive.add(node.folder / "data", f"node-{node.number}/data", filter=lambda file: None if file.name.endswith(".sock") else file)
        print(f"{case}: written")
    (folder / "answers.json").write_text(json.dumps(kept, indent=1, ensure_ascii=False) + "\n")


def check(binary: Path, folder: Path) -> int:
    wrong = 0
    for case, kept in json.loads((folder / "answers.json").read_text()).items():
        count, _ = CASES[case]
        with tempfile.TemporaryDirectory() as scratch:
            with tarfile.open(folder / f"{case}.tar.xz") as archive:
                archive.extractall(scratch, filter="data")
            nodes = [Node(binary, Path(scratch) / f"node-{number}", number) for number in range(1, count + 1)]
            try:
                for node in nodes:
                    node.start()
                lines = []
                for node in nodes:
                    node.until_ready()
                    now = api_responses(node, kept["meetings"], kept.get("content", []))
                    for path, old in kept["answers"].items():
                        lines += [f"node {node.number}: {line}" for line in missing(old, now[path], path)]
            finally:
                for node in nodes:
                    node.end(signal.SIGKILL)
        print(*lines[:20], f"{case}: {len(kept['answers'])} responses of {count} nodes, {len(lines)} differences", sep="\n")
        wrong += len(lines)
    return 1 if wrong else 0


def main() -> int:
    if len(sys.argv) != 4 or sys.argv[1] not in ("fill", "check"):
        raise SystemExit(__doc__)
    binary, folder = Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve()
    if sys.argv[1] == "check":
        return check(binary, folder)
    fill(binary, folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
