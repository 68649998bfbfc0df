"""Stores the data that format 6 added for courses and public webinars, in the same way as `school.py`.

It leaves out what expires or ends with a restart: waiting jobs, unconfirmed registrations and telephone calls.
"""

import base64
import contextlib
import json
import re
import socket
import time
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from local_cluster.basics import until
from organisation import create_meeting, stay
from outside import outside_services
from school import WEEKLY, Refused, Request, call, gets
from university import PLAN, WEBINAR, add_slides
from workshop import publisher, send

if TYPE_CHECKING:
    from visit import Node

PUBLIC = {**PLAN, "guests_allowed": True, "attendee_permissions": WEBINAR}
NEXT_DATE = "2077-02-08T08:00:00Z"
# One more than a node keeps in memory.
AUDIT_ENTRIES = 10_001


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def write_notes(node: Node, ws: socket.socket, path: str, text: bytes) -> str:
    """Types into the empty notes of the socket's room, and returns their path once the text is stored."""
    send(ws, 2, {"type": "open_notes"})
    seen = b""
    while not (found := re.search(rb'"notes":"(\w+)"[^{]*\{"first_client_id":(\d+)', seen)):
        seen += ws.recv(65536)
    # One Yjs insertion into the text called `notes`, and no deletions.
    update = b"\1\1%b\0\4\1\5notes%b%b\0" % (varint(int(found[2])), varint(len(text)), text)
    edit = {"notes": found[1].decode(), "sequence": 1, "update": base64.b64encode(update).decode()}
    send(ws, 3, {"type": "edit_notes", **edit})
    notes = f"{path}/notes/{edit['notes']}"
    until("the notes", lambda: text.decode() in json.dumps(call(node, "ada@glen", "GET", notes)))
    return notes


def edited_recording(node: Node, meeting: str, ws: socket.socket) -> str:
    """Has real-time text, a title, a cut and a released summary."""
    path, ada = f"/api/meeting/{meeting}", partial(call, node, "ada@glen")
    with publisher(node, meeting) as tokens:
        until(
            "a publisher",
            lambda: any(one["media_status"]["video"] for one in ada("GET", f"{path}/participants")["participants"]),
        )
        recording = f"{path}/recordings/{ada('POST', f'{path}/recordings/start')['id']}"
        node.call("POST", f"{path}/recordings/consent", tokens[0], {"consent": True})
        ada("POST", f"{path}/recordings/consent", consent=True, external_processing="text")
        # These are the lengths of the recording's parts.
        time.sleep(2)
        send(ws, 4, {"type": "real_time_text", "line": 1, "text": "Shall lenses come next?", "finished": True})
        time.sleep(4)
        ada("POST", f"{path}/recordings/stop")
    until("the recording", lambda: ada("GET", recording)["status"] == "ready", 120)
    end = ada("GET", recording)["end_ms"]
    ada("PATCH", recording, title="Spiegel & Linsen", cuts=[{"start_ms": end - 1000, "end_ms": end - 400}])
    until("the summary", lambda: ada("GET", f"{recording}/summary")["summary"], 120)
    ada("PATCH", f"{recording}/summary", released=True)
    return recording


def course(node: Node) -> Iterator[Request]:
    """One class with slides, notes and group work is over, and the next date is prepared."""
    ada = partial(call, node, "ada@glen")
    settings = {
        "guests_allowed": True,
        "features": {"breakout_rooms_enabled": True},
        "recording_config": {"record_video": False},
        "attendee_permissions": {"draw": False, "ask_anonymously": False},
        "breakout_permissions": {"draw": True},
    }
    meeting, path = create_meeting(node, "Optics", "ada@glen", **WEEKLY, **settings)
    ada("POST", f"{path}/start")
    with contextlib.ExitStack() as calls:
        teacher, student = (stay(node, meeting, f"{user}@glen", calls) for user in ("ada", "bob"))
        (bob,) = (one["id"] for one in ada("GET", f"{path}/participants")["participants"] if one["name"] == "Bob")
        today, later = (
            f"{path}/whiteboards/{ada('POST', f'{path}/whiteboards', slides=True, **date)['id']}"
            for date in ({}, {"planned_for": NEXT_DATE})
        )
        for deck in (today, later):
            add_slides(node, node.token("ada@glen"), deck, pages=2, ready=2)
        ada("PATCH", today, shown=True, page=1)
        ada("POST", f"{path}/polls", question="Ready?", options=["Yes", "No"], status="draft", planned_for=NEXT_DATE)
        ada("PUT", f"{path}/planned-groups", planned_for=NEXT_DATE, groups=[{"name": "Pair", "participants": [bob]}])
        notes = write_notes(node, teacher, path, b"Mirrors")
        recording = edited_recording(node, meeting, teacher)
        room = ada("POST", f"{path}/breakout-rooms", rooms=["Left"])["rooms"][0]["id"]
        ada("POST", f"{path}/breakout-rooms/assign", participant_ids=[bob], room_id=room)
        ada("PATCH", f"{path}/breakout-rooms", open=True)
        until("Bob's room", lambda: call(node, "bob@glen", "GET", f"{path}/chat?room={room}") is not None)
        group_notes = write_notes(node, student, path, b"Our result")
        ada("POST", f"{path}/end")
    lists = (f"{path}/{part}" for part in ("planned-groups", "polls", "whiteboards", "notes", "attendance/series"))
    yield from gets("ada@glen", path, *lists, f"{later}/slides/2", recording, f"{recording}/transcript")
    yield from gets("bob@glen", f"{notes}/export", group_notes, f"{today}/slides/1", f"{recording}/summary")
    yield Refused("bob@glen", "GET", f"{later}/slides/1")


def registrations(node: Node, mails: list[str]) -> Iterator[Request]:
    """One is approved, one is declined, and one waits."""
    ada = partial(call, node, "ada@glen")
    _, path = create_meeting(node, "Open day", "ada@glen", **PUBLIC, webinar={"registration": "approval"})
    for name, status in (("zoe", "approved"), ("yan", "declined"), ("xia", None)):
        mails.clear()
        call(node, "", "POST", f"{path}/registrations", name=name.title(), email=f"{name}@example.org")
        token = until("the email", lambda: re.search(r"#confirm=(\S+)", "".join(mails)))[1]
        call(node, "", "POST", f"{path}/registrations/confirm", token=token)
        if status:
            ada("PATCH", f"{path}/registrations", emails=[f"{name}@example.org"], status=status)
    yield from gets("ada@glen", f"{path}/registrations")


def store_backstage(node: Node, calls: contextlib.ExitStack) -> list[Request]:
    """A webinar has gone live, and a question waits for its review. People stay until `calls` is closed."""
    ada = partial(call, node, "ada@glen")
    settings = {"backstage": True, "review_questions": True}
    meeting, path = create_meeting(node, "On air", "ada@glen", **PUBLIC, participants=["bob"], webinar=settings)
    ada("POST", f"{path}/start")
    stay(node, meeting, "ada@glen", calls)
    ada("POST", f"{path}/chat", message="Said backstage")
    ada("POST", f"{path}/go-live")
    stay(node, meeting, "bob@glen", calls)
    call(node, "bob@glen", "POST", f"{path}/questions", text="Is this reviewed?")
    return [*gets("ada@glen", f"{path}/questions"), *gets("bob@glen", f"{path}/chat")]


def store_audit_archive(node: Node) -> list[Request]:
    """Call this early, so that the other tenants' entries stay in memory."""
    _, path = create_meeting(node, "Often renamed", "root@fen", **PLAN)
    for number in range(AUDIT_ENTRIES):
        call(node, "root@fen", "PATCH", path, meeting_name=f"Name {number}")
    return list(gets("root@fen", "/api/audit?action=meeting.create"))


def store_college(node: Node) -> list[Request]:
    """The nodes need `OUTSIDE_SETTINGS`."""
    with outside_services() as mails:
        return [*course(node), *registrations(node, mails)]
