"""Minimal clients for a node on this machine, and a meeting for them to use."""

import base64
import contextlib
import json
import socket
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from http.client import HTTPConnection

from routes import token

from .values import Fill, Json, encoded

TIMEOUT_SECONDS = 120
# Room for the fields around the one that is filled.
MARGIN = 2000
ANSWERED = "answered"
# Sends a request, and returns `ANSWERED` or the code of the refusal.
Send = Callable[[], str]


class Unclear(Exception):
    """The node neither answered nor refused clearly."""


@dataclass
class Probe:
    """One pattern in one field."""

    field: str
    pattern: str
    # The size limit of the protocol, in bytes.
    limit: int
    fill: Fill
    # Connects and encodes, which is not measured.
    prepare: Callable[[Json], Send]


def request(port: int, user: str, method: str, path: str, body: bytes, kind: str) -> tuple[int, bytes]:
    return exchange(port, method, path, body, {"Authorization": f"Bearer {user}", "Content-Type": kind})[:2]


def exchange(port: int, method: str, path: str, body: bytes, headers: dict[str, str]) -> tuple[int, bytes, str]:
    """The status, the body and the first cookie of the response."""
    with contextlib.closing(HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_SECONDS)) as connection:
        # The node may refuse a request before it has read the body.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            connection.request(method.upper(), path, body, {name: value.encode() for name, value in headers.items()})
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("Set-Cookie", "").partition(";")[0]


def refusal(error: Json) -> str:
    """The code of an error, which must have a message of a readable length."""
    message = error.get("message") or error.get("msg") or ""
    if not 0 < len(message) < 4000 or "INTERNAL" in error.get("code", "INTERNAL").upper():
        raise Unclear(f"{len(message)} characters in {str(error)[:200]}")
    return str(error["code"])


def outcome(status: int, body: bytes) -> str:
    if status >= 500:
        raise Unclear(f"{status} {body[:200]!r}")
    return ANSWERED if status < 400 else refusal(json.loads(body))


class WebSocket:
    def __init__(self, port: int, path: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {base64.b64encode(bytes(16)).decode()}\r\n\r\n".encode()
        )
        self.status = int(self.file.readline().split()[1])
        while self.file.readline().strip():
            pass

    def send(self, data: bytes, opcode: int = 1) -> None:
        # The mask is zero.
        self.socket.sendall(bytes([0x80 | opcode, 0xFF]) + len(data).to_bytes(8) + bytes(4) + data)

    def until(self, is_wanted: Callable[[bytes], bool]) -> bytes:
        while (head := self.file.read(2)) and head[0] != 0x88:
            length = head[1] if head[1] < 126 else int.from_bytes(self.file.read(2 if head[1] == 126 else 8))
            data = self.file.read(length)
            if head[0] == 0x89:
                self.send(data, 10)
            elif is_wanted(data):
                return data
        raise ConnectionResetError("the node closed the connection")

    def ask(self, number: int, message: Json) -> Json:
        """The reply to a signalling request."""
        self.send(encoded({"v": 1, "id": number, **message}))
        return json.loads(self.until(lambda data: json.loads(data).get("re") in (number, 0)))


class Scene:
    """A live meeting whose host is an administrator."""

    def __init__(self, port: int) -> None:
        self.port, self.user = port, token(uuid.uuid4().hex, kind="admin")
        features = {"breakout_rooms_enabled": True, "whiteboard_enabled": True}
        self.meeting = self.call("post", "/api/meeting", meeting_name="M", features=features)["id"]
        self.path = f"/api/meeting/{self.meeting}"
        self.call("post", f"{self.path}/start")
        self.connect()

    def call(self, method: str, path: str, **fields: Json) -> Json:
        status, body = request(self.port, self.user, method, path, encoded(fields), "application/json")
        if status >= 300:
            raise SystemExit(f"{method} {path}: {status} {body[:300]!r}")
        return json.loads(body).get("data", json.loads(body))

    def join(self) -> Json:
        """The fields of a `join` request."""
        place = self.call("post", f"{self.path}/join")
        self.participant = place["participant_id"]
        return {"meeting": self.meeting, "token": place["access_token"]}

    def connect(self) -> WebSocket:
        """Replaces the host's connection, whose rate limit would delay further large messages."""
        connection = WebSocket(self.port, "/ws")
        reply = connection.ask(1, {"type": "join", **self.join()})
        if reply["type"] != "joined":
            raise SystemExit(f"join: {reply}")
        self.connection = connection
        return connection
