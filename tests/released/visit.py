#!/usr/bin/env python3
"""Creates data folders with released versions, and checks that a newer version returns the same data from them.

  visit.py fill  BINARY FOLDER    run clusters with BINARY, store objects of every kind, and write FOLDER/<case>.tar.xz
                                  and FOLDER/answers.json
  visit.py check BINARY FOLDER    start BINARY with copies of the data: every field of the old responses must be unchanged

The cases are clusters of one and of three nodes, stopped cleanly or killed. From 0.3.0 on, each has a backup, which must
give the same responses. Nodes listen on 127.77.0.1 to 127.77.0.3, because the members use the addresses that are stored in
the data.
"""
from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
import re
import signal
import socket
import struct
import sys
import tarfile
import threading
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from college import store_audit_archive, store_backstage, store_college
from local_cluster import node as launcher
from local_cluster.basics import until
from local_cluster.results import scratch_folder
from organisation import running_stream, store_organisation, store_replaced_keys
from outside import OUTSIDE_SETTINGS
from platforms import store_platforms
from school import USERS, Refused, path_of, store_school
from university import PROVIDER_SETTINGS, store_university
from workshop import send, store_workshop

CASES = {"one-stopped": (1, signal.SIGTERM), "one-killed": (1, signal.SIGKILL), "three-stopped": (3, signal.SIGTERM), "three-killed": (3, signal.SIGKILL)}
# The cases of a new release, with the passphrases of their backups.
NEW_CASES = {"one-stopped": "fünf Wörter schützen hier nichts", "three-killed": ""}
# Over, Workshop, Webinar, Under another id, and the meetings in a personal room and in a platform's room.
ARCHIVED = 6
# The chat and attendance of Lessons and of Course, all seven kinds of Seminar, and six of Optics.
SEGMENTS = 17
READY_WITHIN = 60.0
FILL_SETTINGS = {
    "storage.archive_seconds": 1, "streaming.spare_cpu_percent": 0, "webhooks.private_networks": ["127.0.0.1/32"], **launcher.NO_LOAD_LIMITS,
    "webhooks.allow_http": True, **PROVIDER_SETTINGS,
}
# Without an encoder, a stored stream needs no ffmpeg and connects to no target.
CHECK_SETTINGS = {"streaming.node_streams": 0}

CONFIG = """[http]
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

# Fields that depend on the time, the process or its version, or are new in each response. So is the `text` beside the `html` of a mail.
VOLATILE = {
    "attempts", "average_participants", "bandwidth_usage", "cluster_version", "current_load", "duration_minutes", "expires_at", "html", "ice_servers", "latency_ms",
    "live_stats", "load_distribution", "next_attempt_at", "quality_metrics", "request_id", "revision", "system_uptime",
    "system_uptime_seconds", "timestamp", "turn_servers", "updated_at", "uptime", "webrtc_config", "worker_stats",
}
# Fields that `fill` does not record: new credentials, and assessments that a later version may compute differently.
NOT_RECORDED = {"access_token", "token", "advice", "cause", "conclusion", "engagement", "findings", "participant_engagement", "presets", "rating"}
# Nor does it record the condition of a stream's encoder, in the responses whose paths end like this.
ENCODER_FIELDS = {"/stream": {"node", "problem", "status"}, "/status.json": {"generation", "state"}}
# Nor, in BigBlueButton's responses, who is connected, or signed links.
PLATFORM_FIELDS = {"attendees", "listenerCount", "moderatorCount", "participantCount", "running", "preview", "url"}
# The node that was asked, and the key of a link to a recording.
VOLATILE_IN_LINKS = re.compile(r"^http://127\.77\.0\.\d:47100|\?key=.*")


def from_xml(element: ElementTree.Element) -> Any:
    """An element of BigBlueButton's API as JSON. Of children with the same name, only the last is kept."""
    return {child.tag: from_xml(child) for child in element} if len(element) else element.text


def keep_alive(ws: socket.socket) -> None:
    """Sends pongs until the socket is closed, because a node drops a client that is silent for 40 seconds."""
    with contextlib.suppress(OSError):
        while True:
            time.sleep(10)
            ws.sendall(b"\x8a\x80" + bytes(4))


class Node(launcher.Node):
    """A node at its fixed address, and a client for it. The nodes of a cluster share `tokens`."""

    def __init__(self, binary: Path, folder: Path, number: int, tokens: dict[str, str]) -> None:
        super().__init__(binary, folder)
        self.number, self.tokens = number, tokens
        self.url = f"http://127.77.0.{number}:47100"
        folder.mkdir(parents=True, exist_ok=True)
        self.config.write_text(CONFIG.format(number=number))

    def token(self, user: str) -> str:
        """A token for `NAME` or `NAME@TENANT`. The user `root` is an administrator."""
        if user not in self.tokens:
            name, _, tenant = user.partition("@")
            options = (["--type", "admin"] if name == "root" else []) + (["--tenant", tenant] if tenant else [])
            self.tokens[user] = self.command("token", "user", "--user", name, *options)
        return self.tokens[user]

    def archived(self) -> int:
        """The number of meetings whose content has left the node's memory. This needs no quorum."""
        headers = {"authorization": f"Bearer {self.token('root')}"}
        request = urllib.request.Request(self.url + "/api/usage/meetings?limit=100", headers=headers)
        with launcher.DIRECT.open(request, timeout=20) as response:
            return sum(one["memory_bytes"] < one["bytes"] for one in json.load(response)["data"])

    def call(self, method: str, path: str, token: str, body: dict[str, Any] | bytes | None = None, *, refused: bool = False, media_type: str = "text/plain") -> Any:
        headers = {"content-type": "application/json", "plenary-consistency": "linearizable"}
        if token:
            headers["authorization"] = f"Bearer {token}"
        if method == "POST":
            headers["idempotency-key"] = str(uuid.uuid4())
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        if isinstance(body, bytes):
            headers["content-type"] = media_type
        request = urllib.request.Request(self.url + path, method=method, data=data, headers=headers)
        try:
            with launcher.DIRECT.open(request, timeout=20) as answer:
                content = answer.read() or b"null"
                if answer.headers.get_content_subtype() == "calendar":
                    return sorted(re.findall(r"^(?:UID|SUMMARY|DTSTART|DTEND|RRULE)[^\r]*", content.decode().partition("BEGIN:VEVENT")[2], re.M))
                if answer.headers.get_content_subtype() == "xml":
                    return from_xml(ElementTree.fromstring(content))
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
        threading.Thread(target=keep_alive, args=(ws,), daemon=True).start()
        return ws


@contextlib.contextmanager
def cluster(binary: Path, folder: Path, count: int) -> Iterator[list[Node]]:
    """Nodes that are not started yet. They are killed at the end."""
    tokens: dict[str, str] = {}
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Node(binary, folder / f"node-{number}", number, tokens)) for number in range(1, count + 1)]


def bootstrap(nodes: list[Node], settings: dict[str, Any]) -> None:
    """Starts a new cluster."""
    for node in nodes:
        node.settings = settings
        node.start(*(["--init"] if node is nodes[0] else ["--join", "127.77.0.1:47110", "--token", nodes[0].command("token")]))
        node.until_ready()
    until("all nodes vote", lambda: all(len(node.status()["raft"]["voters"]) == len(nodes) for node in nodes), READY_WITHIN)


def start(nodes: list[Node], settings: dict[str, Any]) -> None:
    """Starts the nodes of an existing cluster."""
    for node in nodes:
        node.settings = settings
        node.start()
    for node in nodes:
        node.until_ready()


def metric(node: Node, name: str) -> float:
    with launcher.DIRECT.open(node.url + "/metrics", timeout=20) as response:
        found = re.search(rf"^plenary_{name} (\S+)$", response.read().decode(), re.MULTILINE)
    if not found:
        raise RuntimeError(f"node {node.number} has no metric {name} yet")
    return float(found[1])


def is_data(file: tarfile.TarInfo) -> bool:
    """Leaves out the socket, a stream's video, and the 32 MiB of reserved disk space, which a node allocates again."""
    return not file.name.endswith((".sock", "/data/streams", "/raft/reserve"))


def unpack(release: Path, case: str, folder: Path) -> None:
    with tarfile.open(release / f"{case}.tar.xz") as archive:
        archive.extractall(folder, filter(is_data, archive), filter="data")


def backup_arguments(folder: Path, passphrase: str) -> list[str | Path]:
    if not passphrase:
        return [folder / "backup"]
    (folder / "passphrase").write_text(passphrase + "\n", encoding="utf-8")
    return [folder / "backup", "--passphrase-file", folder / "passphrase"]


def store(nodes: list[Node]) -> list[str]:
    """Stores objects of every kind; returns the ids of the meetings."""
    first, last = nodes[0], nodes[-1]
    admin = first.token("root")
    ada, bob = (first.token(user) for user in ("ada", "bob"))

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
        if one == live:
            # In a live meeting, a restart or a restore would change the recorded cause of a recently lost connection.
            for ws in there:
                send(ws, 2, {"type": "leave"})
            until("both have left", lambda: first.call("GET", f"/api/meeting/{live}/participants", ada)["data"]["connected_count"] == 0)
        for ws in there:
            ws.close()
    first.call("POST", f"/api/meeting/{over}/end", ada)
    first.call("DELETE", f"/api/meeting/{deleted}", ada)
    first.call("POST", "/api/keys", admin, {"name": "calendar", "user_id": "ada"})
    first.call("POST", "/api/auth/invitations", admin, {"email": "frank@example.org"})
    first.call("DELETE", "/api/people/bob", admin)
    return [planned, series, live, over]


def api_responses(node: Node, kept: dict[str, Any]) -> dict[str, Any]:
    """All data that the API of a node returns for a case. Its `content` has further paths below the last meeting."""
    meetings, content = kept["meetings"], kept.get("content", [])
    admin = node.token("root")
    ada = node.token("ada")
    said = {f"ada {path}": node.call("GET", path, ada) for path in ("/api/meeting?limit=100", "/api/me", "/api/me/export")}
    for path in ("/api/meeting?scope=all&limit=100", "/api/accounts", "/api/auth/invitations", "/api/keys", "/api/outbox", "/api/audit?limit=500", "/api/webhooks"):
        said[f"root {path}"] = node.call("GET", path, admin)
    for meeting in meetings:
        for part in ("", "/participants", "/chat", "/occurrences", "/analytics", "/recordings"):
            path = f"/api/meeting/{meeting}{part}"
            # By default, the list of occurrences begins today.
            query = "?from=2037-01-01T00:00:00Z" if part == "/occurrences" else ""
            said[f"ada {path}"] = node.call("GET", path + query, ada, refused=True)
    for part in content:
        path = f"/api/meeting/{meetings[-1]}{part}"
        said[f"ada {path}"] = answer = node.call("GET", path, ada)
        for track in answer["data"]["tracks"] if part.startswith("/recordings/") else []:
            track["content"] = node.call("GET", path_of(track["url"]), ada)
    for credential, method, path, body in kept.get("requests", []):
        token = node.token(credential) if credential in USERS else credential
        said[f"{method} {path}"] = node.call(method, path, token, body)
    for credential, method, path, body in kept.get("refusals", []):
        token = node.token(credential) if credential in USERS else credential
        response = node.call(method, path, token, body, refused=True)
        if "code" not in response:
            raise SystemExit(f"{method} {path} is not refused for {credential}")
        said[f"{method} {path} for {credential}"] = response["code"]
    return said


def has_expired(entry: Any) -> bool:
    """Whether a node may have deleted this entry of a list by now, such as an invitation."""
    end = entry.get("expires_at") if isinstance(entry, dict) else None
    return end is not None and datetime.fromisoformat(end).timestamp() < time.time() + READY_WITHIN


def identity(entry: Any, index: int) -> Any:
    """What identifies an entry of a list. Those of the audit trail have a sequence number instead of an id."""
    return entry.get("id", entry.get("sequence", index)) if isinstance(entry, dict) else index


def missing(old: Any, new: Any, at: str) -> list[str]:
    """Describes what differs from the old response; additional fields are allowed."""
    if isinstance(old, dict) and isinstance(new, dict):
        lines = []
        for key, value in old.items():
            if key not in VOLATILE and not (key == "text" and "html" in old):
                lines += missing(value, new[key], f"{at}.{key}") if key in new else [f"{at}.{key} is missing"]
        return lines
    if isinstance(old, list) and isinstance(new, list):
        old = [one for one in old if not has_expired(one)]
        if len(new) < len(old):
            return [f"{at}: {len(old)} before, {len(new)} now"]
        by_id = {identity(one, index): one for index, one in enumerate(new)}
        pairs = ((one, by_id.get(identity(one, index))) for index, one in enumerate(old))
        return [line for index, (one, now) in enumerate(pairs) for line in missing(one, now, f"{at}[{index}]")]
    if isinstance(old, str) and isinstance(new, str):
        old, new = (VOLATILE_IN_LINKS.sub("", text) for text in (old, new))
        if at.endswith(".mail.calendar"):
            # The outbox of releases up to 0.6.0 showed the recipient's personal link.
            old, new = re.sub(r"#invitation=[\w.-]+", "", old.replace("\r\n ", "")), new.replace("\r\n ", "")
    return [] if old == new else [f"{at}: was {old!r:.80}, is {new!r:.80}"]


def without_default_tracks(request: str, response: Any) -> Any:
    """A kept response as it is since format 7, which takes the separate tracks from existing shares and policies."""
    data = response.get("data") if isinstance(response, dict) else None
    if not isinstance(data, dict):
        return response
    if data.get("by_share") and "tracks" in data:
        return response | {"data": data | {"access": data.get("access", "download"), "tracks": [], "whiteboards": []}}
    if request.endswith("/api/policy") and data["policy"]["meeting_defaults"]["recording_access"] == "tracks":
        defaults = data["policy"]["meeting_defaults"] | {"recording_access": "download"}
        return response | {"data": data | {"policy": data["policy"] | {"meeting_defaults": defaults}}}
    return response


def recorded(request: str, response: Any) -> Any:
    """The part of a response that later versions must repeat."""
    left_out = NOT_RECORDED.union(*(fields for end, fields in ENCODER_FIELDS.items() if request.endswith(end)))
    if "/bigbluebutton/" in request:
        left_out |= PLATFORM_FIELDS
    return json.loads(json.dumps(response), object_hook=lambda one: {key: one[key] for key in one if key not in left_out})


def after_restore(kept: dict[str, Any]) -> dict[str, Any]:
    """A restored cluster has its watch links, but no running streams."""
    stopped = {path: old | {"data": old["data"] | {"stream": None}} for path, old in kept["answers"].items() if path.endswith("/stream")}
    return kept | {"answers": kept["answers"] | stopped}


def fill_case(nodes: list[Node], port: int, calls: contextlib.ExitStack) -> dict[str, Any]:
    """`port` is a local one that refuses connections. People stay in some meetings until `calls` is closed."""
    bootstrap(nodes, FILL_SETTINGS | OUTSIDE_SETTINGS)
    requests = store_replaced_keys(nodes)
    # It takes a minute, so only one case has it.
    requests += store_audit_archive(nodes[0]) if len(nodes) == 1 else []
    requests += store_college(nodes[-1])
    # Without a mail server, all further emails stay in the outbox for ever.
    for node in nodes:
        node.stop()
    start(nodes, FILL_SETTINGS)
    first, last, meetings = nodes[0], nodes[-1], store(nodes)
    workshop, content = store_workshop(last)
    requests += store_school(last, workshop) + store_organisation(last, workshop)
    requests += store_platforms(last, port, calls) + store_university(last, calls) + store_backstage(last, calls)
    # This comes last, because the encoder takes much CPU time.
    requests += running_stream(last, port, calls)
    kept = {"meetings": [*meetings, workshop], "content": content, "settings": PROVIDER_SETTINGS}
    kept["requests"] = [one for one in requests if not isinstance(one, Refused)]
    kept["refusals"] = [one for one in requests if isinstance(one, Refused)]
    if len({one[1:3] for one in kept["requests"]}) < len(kept["requests"]):
        raise SystemExit("two requests have the same method and path, so only one response would be recorded")
    until("the archives are rewritten", lambda: all(metric(node, "history_pending_erasures") == 0 for node in nodes), READY_WITHIN)
    until("the past meetings are archived", lambda: all(metric(node, "meetings_archived") == ARCHIVED for node in nodes), READY_WITHIN)
    until("the series are in segments", lambda: all(metric(node, "history_segments") == SEGMENTS for node in nodes), READY_WITHIN)
    return kept | {"answers": {request: recorded(request, response) for request, response in api_responses(first, kept).items()}}


def fill(binary: Path, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    kept = {}
    for case, passphrase in NEW_CASES.items():
        count, how = CASES[case]
        with scratch_folder(f"released/{folder.name}/{case}") as scratch, socket.socket() as target, contextlib.ExitStack() as calls, cluster(binary, scratch, count) as nodes:
            target.bind(("127.0.0.1", 0))
            kept[case] = {"backup_passphrase": passphrase, **fill_case(nodes, target.getsockname()[1], calls)}
            nodes[0].command("backup", *backup_arguments(scratch, passphrase))
            for node in nodes:
                node.stop(how)
            with tarfile.open(folder / f"{case}.tar.xz", "w:xz") as archive:
                for part in (*(node.data for node in nodes), scratch / "backup"):
                    archive.add(part, part.relative_to(scratch), filter=lambda file: file if is_data(file) else None)
        print(f"{case}: written")
    (folder / "answers.json").write_text(json.dumps(kept, indent=1, ensure_ascii=False) + "\n")


def play_recordings(node: Node, kept: dict[str, Any]) -> int:
    """Everyone who could read a recording gets its playback, with all its files. Returns the number of files."""
    readers = [("ada", f"/api/meeting/{kept['meetings'][-1]}{part}") for part in kept.get("content", [])]
    readers += [(credential, path) for credential, method, path, _ in kept.get("requests", []) if method == "GET"]
    count = 0
    for credential, path in readers:
        if not re.search(r"/recordings/recording_\w+$", path):
            continue
        token = node.token(credential) if credential in USERS else credential
        playback = node.call("GET", f"{path}/playback", token)["data"]
        names = [playback["sound"]["name"], *(clip["name"] for clip in playback["clips"]), *(slide["picture"] for slide in playback["slides"])]
        count += len([node.call("GET", path_of(playback["file_url"]).replace("{name}", name), "") for name in names])
    return count


def compare(title: str, nodes: list[Node], kept: dict[str, Any]) -> None:
    """Starts the nodes, and fails unless each gives the recorded responses."""
    began, lines = time.monotonic(), []
    start(nodes, CHECK_SETTINGS | kept.get("settings", {}))
    for node in nodes:
        now = api_responses(node, kept)
        for path, old in kept["answers"].items():
            lines += [f"node {node.number}: {line}" for line in missing(without_default_tracks(path, old), now[path], path)]
    played = play_recordings(nodes[-1], kept)
    print(f"{title}: {len(kept['answers'])} responses of {len(nodes)} nodes, {len(lines)} differences, {played} files played ({time.monotonic() - began:.1f} s)")
    if lines:
        raise SystemExit("\n".join(lines[:20]))


def check(binary: Path, folder: Path) -> None:
    for case, kept in json.loads((folder / "answers.json").read_text()).items():
        with scratch_folder(f"released/{folder.name}/{case}") as scratch:
            unpack(folder, case, scratch)
            with cluster(binary, scratch, CASES[case][0]) as nodes:
                compare(f"{folder.name} {case}", nodes, kept)
            if "backup_passphrase" in kept:
                backup = backup_arguments(scratch, kept["backup_passphrase"])
                launcher.plenary(binary, "backup", "verify", *backup)
                with Node(binary, scratch / "restored", 1, {}) as node:
                    node.command("restore", *backup, "--config", node.config)
                    compare(f"{folder.name} {case}, restored", [node], after_restore(kept))


def main() -> int:
    if len(sys.argv) != 4 or sys.argv[1] not in ("fill", "check"):
        raise SystemExit(__doc__)
    binary, folder = Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve()
    if sys.argv[1] == "fill":
        fill(binary, folder)
    check(binary, folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
