"""Stores the data that format 2 added: recordings, files, polls, questions, whiteboards, breakouts and captions."""

import contextlib
import json
import re
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from local_cluster.basics import until

if TYPE_CHECKING:
    from visit import Node

COMPOSITE_SECONDS = 120.0


def send(ws: socket.socket, number: int, message: dict[str, Any]) -> None:
    """Sends a signalling request of 126 to 65,535 bytes, with a mask of zero."""
    text = json.dumps({"v": 1, "id": number, **message}).encode().ljust(126)
    ws.sendall(struct.pack(">BBH", 0x81, 0xFE, len(text)) + bytes(4) + text)


@contextlib.contextmanager
def publisher(node: Node, meeting: str) -> Iterator[list[str]]:
    """Runs a `plenary load` publisher behind a proxy, which captures its room token so that it can consent."""
    tokens: list[str] = []

    def copy(source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while part := source.recv(65536):
                tokens.extend(token.decode() for token in re.findall(rb'"access_token":"([^"]+)"', part))
                target.sendall(part)

    def serve(proxy: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while client := proxy.accept()[0]:
                upstream = socket.create_connection((f"127.77.0.{node.number}", 47100))
                for ends in ((client, upstream), (upstream, client)):
                    threading.Thread(target=copy, args=ends, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as proxy:
        threading.Thread(target=serve, args=(proxy,), daemon=True).start()
        url = f"http://127.0.0.1:{proxy.getsockname()[1]}"
        options = f"--url {url} --meeting {meeting} --publishers 1 --kbps 50 --fps 10 --seconds 600"
        with subprocess.Popen(
            [node.binary, "load", *options.split()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        ) as load:
            try:
                yield tokens
            finally:
                load.terminate()


def store_workshop(node: Node) -> tuple[str, list[str]]:
    """Returns the id of the meeting, and the paths below it that show its content to Ada."""
    admin = node.token("root")
    users = {user: node.token(user) for user in ("ada", "cyd", "dora")}
    fields = {
        "meeting_name": "Workshop",
        "meeting_type": "instant",
        "guests_allowed": True,
        "features": {"breakout_rooms_enabled": True},
        "recording_config": {"record_chat": True, "record_video": False},
    }
    meeting = node.call("POST", "/api/meeting", users["ada"], fields)["data"]["id"]

    def call(user: str, method: str, path: str, **body: Any) -> Any:
        return node.call(method, f"/api/meeting/{meeting}{path}", users.get(user, user), body or None).get("data")

    call("ada", "POST", "/start")
    joined = {user: call(user, "POST", "/join", participant_name=user.title()) for user in users}
    ids = {user: one["participant_id"] for user, one in joined.items()}
    sockets = {user: node.connect(one["access_token"], meeting) for user, one in joined.items()}

    with publisher(node, meeting) as tokens:
        until(
            "a publisher",
            lambda: any(one["media_status"]["video"] for one in call("ada", "GET", "/participants")["participants"]),
        )
        recording = "/recordings/" + call("ada", "POST", "/recordings/start")["id"]
        for who, consent in ((tokens[0], True), ("cyd", True), ("dora", False)):
            call(who, "POST", "/recordings/consent", consent=consent)
        call(
            "ada",
            "POST",
            "/captions",
            captions=[{"text": "Guten Morgen.", "participant_id": ids["cyd"]}, {"text": "Hello.", "name": "Phone"}],
        )
        first = call("ada", "POST", "/chat", message="Welcome")["id"]
        call("cyd", "PUT", f"/chat/{first}/reactions/%F0%9F%91%8D")
        call("cyd", "POST", "/chat", message="Only for Ada", to=ids["ada"], reply_to=first)
        call("ada", "PATCH", f"/chat/{first}", message="Welcome, everyone")
        # This is the length of the recording.
        time.sleep(3)
        call("ada", "POST", "/recordings/stop")
    until(
        "the combined video",
        lambda: call("ada", "GET", recording)["composition"]["status"] == "ready",
        COMPOSITE_SECONDS,
    )
    call(admin, "PATCH", recording, hold=True)

    upload = node.call("POST", f"/api/meeting/{meeting}/files?name=Plan.txt", users["cyd"], "Grüße\n".encode())
    file = upload["data"]["files"][0]["id"]
    call("cyd", "POST", "/chat", message="The plan", files=[file])

    for settings in ({"kind": "multiple"}, {"anonymous": True}):
        poll = call("ada", "POST", "/polls", question="Which day?", options=["Monday", "Friday"], **settings)["id"]
        for user, choice in zip(users, (0, 1, 1), strict=True):
            call(user, "PUT", f"/polls/{poll}/vote", choices=[choice])
    question = call("cyd", "POST", "/questions", text="Will there be slides?")["id"]
    call("dora", "PUT", f"/questions/{question}/vote")
    call("ada", "PATCH", f"/questions/{question}", answer="Yes")
    call("dora", "POST", "/questions", text="Who asks this?", anonymous=True)

    board = call("ada", "POST", "/whiteboards", name="Ideas", shown=True)["id"]
    box = {
        "id": "box",
        "type": "rectangle",
        "version": 1,
        "versionNonce": 7,
        "x": 10,
        "y": 20.5,
        "width": 100,
        "height": 50,
    }
    send(sockets["cyd"], 2, {"type": "open_whiteboard", "whiteboard": board})
    send(sockets["cyd"], 3, {"type": "draw", "whiteboard": board, "elements": [box]})
    until(
        "the drawing",
        lambda: node.call("GET", f"/api/meeting/{meeting}/whiteboards/{board}/export", users["ada"])["elements"],
    )

    room = call("ada", "POST", "/breakout-rooms", rooms=["Ideas", "Risks"])["rooms"][0]["id"]
    call("ada", "POST", "/breakout-rooms/assign", participant_ids=[ids["cyd"]], room_id=room)
    call("ada", "PATCH", "/breakout-rooms", open=True)
    call("cyd", "POST", "/chat", message="Said in Ideas")
    call("ada", "PATCH", "/breakout-rooms", open=False)
    call("ada", "DELETE", "/participants", participant_ids=[ids["dora"]], reason="Too loud")
    call("ada", "POST", "/end")
    # The address is from RFC 2606, and the webhook never gets an event.
    webhook = node.call(
        "POST", "/api/webhooks", admin, {"url": "https://app.example/events", "events": ["meeting.deleted"]}
    )["data"]["id"]
    node.call("PATCH", f"/api/webhooks/{webhook}", admin, {"is_enabled": False})
    return meeting, [
        recording,
        "/captions",
        "/files",
        f"/files/{file}",
        "/polls",
        "/questions",
        "/whiteboards",
        f"/whiteboards/{board}/export",
        "/breakout-rooms",
        "/breakout-rooms/export?format=json",
        f"/chat?room={room}",
        "/blocked",
    ]
