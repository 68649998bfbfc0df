"""Fills every field in `/signalling.json`, over WebSocket and over Socket.IO."""

import json
from collections.abc import Callable, Iterator
from functools import partial

from .clients import ANSWERED, Probe, Scene, Send, WebSocket, refusal
from .values import OBJECTS, OFFERS, Json, Schemas, encoded, inside, with_field

FRAME_BYTES = 256 * 1024
BEFORE_JOINING = ("join", "prepare", "stand_by")


def over_websocket(scene: Scene, message: Json) -> Send:
    connection = WebSocket(scene.port, "/ws") if message["type"] in BEFORE_JOINING else scene.connect()
    if message["type"] == "join":
        message = scene.join() | message

    def send() -> str:
        reply = connection.ask(2, message)
        return refusal(reply) if reply["type"] == "error" else ANSWERED

    return send


def open_engine(scene: Scene) -> WebSocket:
    connection = WebSocket(scene.port, "/socket.io/?EIO=4&transport=websocket")
    connection.until(lambda data: data.startswith(b"0"))
    return connection


def over_socket_io(scene: Scene, message: Json) -> Send:
    connection = open_engine(scene)
    connection.send(b"40" + encoded(scene.join()))
    connection.until(lambda data: data.startswith(b'42["joined"'))
    packet = b"421" + encoded([message["type"], {name: one for name, one in message.items() if name != "type"}])

    def send() -> str:
        connection.send(packet)
        reply = json.loads(connection.until(lambda data: data.startswith(b"431"))[3:])[0]
        return refusal(reply) if "code" in reply else ANSWERED

    return send


def handshake(scene: Scene, auth: Json) -> Send:
    connection = open_engine(scene)

    def send() -> str:
        connection.send(b"40" + encoded(auth))
        reply = connection.until(lambda data: data[:2] in (b"40", b"44"))
        return ANSWERED if reply.startswith(b"40") else refusal({"code": "connect_error", **json.loads(reply[2:])})

    return send


def requests(port: int, transport: Callable[[Scene, Json], Send]) -> Iterator[Probe]:
    scene = Scene(port)
    document, prepare = scene.call("get", "/signalling.json"), partial(transport, scene)
    whiteboard = scene.call("post", f"{scene.path}/whiteboards")["id"]
    schemas = Schemas(document, {"whiteboard": whiteboard, "participant": scene.participant})
    for variant in schemas.variants(document):
        kind = variant["properties"]["type"]["const"]
        for field, pattern, fill in schemas.places(variant, kind):
            # Without its type, one request is like any other.
            if field != f"{kind}.type" or kind == "ping":
                yield Probe(field, pattern, FRAME_BYTES, fill, prepare)
    offer = {"type": "offer", "tracks": [{"mid": "0", "source": "camera"}], "slots": []}
    for name, fill in OFFERS.items():
        yield Probe(
            f"offer {name}", name, FRAME_BYTES, partial(inside, partial(with_field, offer, "sdp"), fill), prepare
        )


def websocket(port: int) -> Iterator[Probe]:
    return requests(port, over_websocket)


def socket_io(port: int) -> Iterator[Probe]:
    prepare = partial(handshake, Scene(port))
    yield from (Probe("auth", name, FRAME_BYTES, fill, prepare) for name, fill in OBJECTS.items())
    # An event name with a JSON escape is an invalid packet at any length, which closes the connection.
    invalid = {("ping.type", "spaces"), ("ping.type", "brackets")}
    yield from (one for one in requests(port, over_socket_io) if (one.field, one.pattern) not in invalid)
