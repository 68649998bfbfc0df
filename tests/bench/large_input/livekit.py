"""Fills LiveKit's messages. The node serves no schema of them, so their fields are tried by number."""

import base64
import gzip
import hmac
import time
from collections.abc import Iterator
from functools import partial

from .clients import ANSWERED, Probe, Scene, Send, Unclear, WebSocket, outcome, request
from .values import OFFERS, Json, encoded, inside, items, with_field

MESSAGE_BYTES = 1024 * 1024
CALL_BYTES = 2 * 1024 * 1024
# The opcode of binary frames, a ping request, and the starts of three responses.
BINARY, PING, PONG, ANSWER, LEAVE = 2, b"\x70\x01", b"\x90\x01", b"\x12", b"\x42"
# The requests with texts or lists that a node handles: their number in `SignalRequest`, and their number of fields.
REQUESTS = {
    "offer": (1, 4),
    "answer": (2, 4),
    "trickle": (3, 1),
    "add_track": (4, 18),
    "mute": (5, 1),
    "subscription": (6, 3),
    "track_setting": (7, 1),
    "subscription_permission": (11, 2),
    "sync_state": (12, 9),
    "update_metadata": (15, 3),
}
# A participant's metadata and attributes have a size limit of their own.
LIMITED_JOIN_FIELDS = (3, 4)
# The calls of the server API, with their number of fields.
CALLS = {
    "RoomService/CreateRoom": 15,
    "RoomService/ListRooms": 1,
    "RoomService/UpdateRoomMetadata": 2,
    "RoomService/SendData": 7,
    "RoomService/MutePublishedTrack": 3,
    "RoomService/UpdateParticipant": 6,
    "RoomService/UpdateSubscriptions": 5,
    "AgentDispatchService/CreateDispatch": 3,
}
LISTS: list[tuple[str, str, Json]] = [("CreateRoom", "agents", {}), ("ListRooms", "names", "a")]


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, content: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(content)) + content


def repeated(content: bytes, number: int, size: int) -> bytes:
    return field(number, content) * (size // len(field(number, content)))


def long_text(unit: bytes, number: int, size: int) -> bytes:
    return field(number, unit * (size // len(unit)))


PATTERNS = {
    "empty items": partial(repeated, b""),
    "long items": partial(repeated, field(1, b"a" * 120) + field(2, b"a" * 120)),
    "nested items": partial(long_text, field(2, b"")),
    "letters": partial(long_text, b"a"),
}


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Application:
    """An application with all grants for the room `a`, in which it has the identity `a`."""

    def __init__(self, port: int) -> None:
        key = Scene(port).call("post", "/api/livekit/keys", name="App")
        grants = dict.fromkeys(["roomJoin", "roomCreate", "roomList", "roomAdmin", "canUpdateOwnMetadata"], True)
        claims = {"iss": key["id"], "sub": "a", "exp": int(time.time()) + 3600, "video": {"room": "a", **grants}}
        signed = f"{base64url(encoded({'alg': 'HS256'}))}.{base64url(encoded(claims))}"
        self.token = f"{signed}.{base64url(hmac.digest(key['secret'].encode(), signed.encode(), 'sha256'))}"
        self.port, self.path = port, f"/rtc/v1?access_token={self.token}"

    def connect(self) -> WebSocket:
        self.connection = WebSocket(self.port, self.path)
        self.connection.until(lambda data: data.startswith(b"\x0a"))
        return self.connection

    def join(self, message: bytes) -> Send:
        wrapped = base64url(b"\x08\x01" + field(2, gzip.compress(message)))

        def send() -> str:
            status = WebSocket(self.port, f"{self.path}&join_request={wrapped}").status
            if status not in (101, 400) and not (status == 413 and message[0] >> 3 in LIMITED_JOIN_FIELDS):
                raise Unclear(status)
            return ANSWERED if status == 101 else str(status)

        return send

    def signal(self, number: int, message: bytes) -> Send:
        connection = self.connect()

        def send() -> str:
            connection.send(field(number, message), BINARY)
            connection.send(PING, BINARY)
            # Only an offer always has a response. The only way to refuse a message is to end the session.
            reply = connection.until(lambda data: data.startswith((LEAVE, ANSWER if number == 1 else PONG)))
            return "leave" if reply.startswith(LEAVE) else ANSWERED

        return send

    def call(self, method: str, message: Json) -> Send:
        names = field(1, b"a") + (b"" if method.endswith("CreateRoom") else field(2, b"a"))
        body, kind = (names + message, "protobuf") if isinstance(message, bytes) else (encoded(message), "json")
        path = f"/twirp/livekit.{method}"
        return lambda: outcome(*request(self.port, self.token, "post", path, body, f"application/{kind}"))


def probes(port: int) -> Iterator[Probe]:
    app = Application(port)
    messages = [("join_request", 10, MESSAGE_BYTES, partial(app.join))]
    messages += [(name, count, MESSAGE_BYTES, partial(app.signal, at)) for name, (at, count) in REQUESTS.items()]
    messages += [(name, count, CALL_BYTES, partial(app.call, name)) for name, count in CALLS.items()]
    for name, count, limit, prepare in messages:
        app.connect()
        for number in range(1, count + 1):
            for pattern, make in PATTERNS.items():
                yield Probe(f"{name}.{number}", pattern, limit, partial(make, number), prepare)
    for name, fill in OFFERS.items():
        yield Probe(f"offer {name}", name, MESSAGE_BYTES, fill, lambda sdp: app.signal(1, field(2, sdp.encode())))
    for method, name, item in LISTS:
        fill = partial(inside, partial(with_field, {}, name), partial(items, item))
        yield Probe(f"{method}.{name}", "JSON", CALL_BYTES, fill, partial(app.call, f"RoomService/{method}"))
