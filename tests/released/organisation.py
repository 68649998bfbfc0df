"""Stores the data that format 4 added, in the same way as `school.py`. None of it expires."""

import contextlib
import socket
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from local_cluster.basics import until
from school import WEEKLY, Request, call, gets, hold, livekit_token
from workshop import publisher, send

if TYPE_CHECKING:
    from visit import Node

FAR_FUTURE = "3000-01-01T00:00:00Z"


def create_meeting(node: Node, name: str, creator: str = "ada", **fields: object) -> tuple[str, str]:
    """Returns the id and the path of a new meeting."""
    meeting = call(node, creator, "POST", "/api/meeting", meeting_name=name, **fields)["id"]
    return meeting, f"/api/meeting/{meeting}"


def stay(node: Node, meeting: str, user: str, calls: contextlib.ExitStack) -> socket.socket:
    """Joins a meeting, and keeps the connection until `calls` is closed."""
    joined = call(node, user, "POST", f"/api/meeting/{meeting}/join", participant_name=user.partition("@")[0].title())
    return calls.enter_context(node.connect(joined["access_token"], meeting))


@contextlib.contextmanager
def attending(node: Node, meeting: str, user: str) -> Iterator[socket.socket]:
    with contextlib.ExitStack() as calls:
        yield stay(node, meeting, user, calls)
        call(node, user, "POST", f"/api/meeting/{meeting}/leave")


def store_replaced_keys(nodes: list[Node]) -> list[Request]:
    """A secret that was encrypted before the cluster's keys were replaced. Call this first, as it revokes tokens."""
    token = livekit_token(nodes[0])
    fingerprints = [node.command("cluster", "fingerprint") for node in nodes[1:]]
    nodes[0].command("cluster", "replace-keys", "--grace", "0", *fingerprints)
    nodes[0].tokens.clear()
    return [(token, "POST", "/twirp/livekit.RoomService/ListParticipants", {"room": "lobby"})]


def policy(node: Node) -> Iterator[Request]:
    """A policy that differs from every preset. It has its own tenant, so that it restricts no other data."""
    rules = {
        "roles": [
            {"role": "student", "rights": ["encrypt"]},
            {"role": "teacher", "rights": ["host", "personal_room", "admit_guests", "record", "stream"]},
        ],
        "other_roles": ["host", "create_meetings", "invite_outsiders", "share_publicly"],
        "guests": [],
        "domains": ["school.example"],
        "meeting_defaults": {"waiting_room_enabled": True, "private_chat": "hosts", "recording_access": "play"},
        "locked": ["private_chat", "recording_access"],
        "retention": {"meeting_days": 30000, "occurrence_days": 29000, "recording_days": 28000},
        "engagement_scores": False,
        "idle_minutes": 90,
    }
    call(node, "root@hill", "PUT", "/api/policy", **rules)
    # Release 0.5.0 returns the policy with rights that were not sent, which is no promise. So this asks for its effect.
    yield from gets("pia@hill", "/api/me")


def series_in_segments(node: Node) -> Iterator[Request]:
    """A past occurrence with content for each of the seven kinds of segment."""
    series, path = create_meeting(node, "Seminar", participants=["cyd"], guests_allowed=True, **WEEKLY)
    ada = partial(call, node, "ada")
    ada("POST", f"{path}/start")
    with attending(node, series, "ada") as ws, attending(node, series, "cyd"), publisher(node, series):
        ada("POST", f"{path}/chat", message="Today: angles")
        ada("POST", f"{path}/captions", captions=["Good morning"])
        poll = ada("POST", f"{path}/polls", question="Clear?", options=["Yes", "No"])["id"]
        call(node, "cyd", "PUT", f"{path}/polls/{poll}/vote", choices=[1])
        question = call(node, "cyd", "POST", f"{path}/questions", text="Why angles?")["id"]
        ada("PATCH", f"{path}/questions/{question}", answer="For the exam")

        board = ada("POST", f"{path}/whiteboards", name="Angles", shown=True)["id"]
        circle = {"id": "circle", "type": "ellipse", "version": 1, "versionNonce": 7}
        send(ws, 2, {"type": "open_whiteboard", "whiteboard": board})
        send(ws, 3, {"type": "draw", "whiteboard": board, "elements": [circle]})
        drawing = f"{path}/whiteboards/{board}/export"
        until("the drawing", lambda: node.call("GET", drawing, node.token("ada"))["elements"])
        ada("PATCH", f"{path}/whiteboards/{board}", shown=False)

        def with_video() -> list[str]:
            people = ada("GET", f"{path}/participants")["participants"]
            return [one["id"] for one in people if one["media_status"]["video"]]

        quality = f"{path}/participants/{until('a publisher', with_video)[0]}/quality"
        until("the quality is measured", lambda: ada("GET", quality)["periods"])
    ada("POST", f"{path}/end")
    lists = ("chat", "captions", "polls", "questions", "attendance", "participants")
    yield from gets("ada", drawing, quality, *(f"{path}/{name}" for name in lists))


def recording_access(node: Node, workshop: str) -> Iterator[Request]:
    """Attendees may only play the recording, and its share also allows downloads."""
    path = f"/api/meeting/{workshop}/recordings"
    recording = f"{path}/{call(node, 'ada', 'GET', path)['recordings'][0]['id']}"
    call(node, "ada", "PUT", f"{recording}/access", access="play")
    call(node, "ada", "PUT", f"{recording}/share", audience="anyone", expires_at=FAR_FUTURE, access="download")
    yield from gets("cyd", path)


def reopened_meeting(node: Node) -> Iterator[Request]:
    """It also has limits on the chat and a replaced invitation link, and Cyd hides it from her agenda."""
    plan = {"meeting_type": "scheduled", "meeting_start_time": "2077-06-01T10:00:00Z", "participants": ["cyd"]}
    limits = {"private_chat": "hosts", "chat_history": "hidden", "recording_access": "hosts"}
    meeting, path = create_meeting(node, "Reopened", **plan, **limits)
    hold(node, meeting, "ada")
    call(node, "ada", "POST", f"{path}/reopen")
    call(node, "ada", "PATCH", path, meeting_password="open sesame")
    call(node, "ada", "DELETE", f"{path}/invitation-link")
    call(node, "cyd", "PUT", f"/api/agenda/hidden/{meeting}")
    yield from gets("ada", path, f"{path}/chat", f"{path}/held-occurrences", f"{path}/invitation-link")
    yield from gets("cyd", "/api/agenda/hidden")


def disabled_user(node: Node) -> Iterator[Request]:
    """An administrator changes her name and makes two keys. One of them is kept when she is disabled."""
    link = call(node, "root", "POST", "/api/auth/invitations", email="mona@example.org", user_type="admin")["link"]
    mona = call(node, "", "POST", "/api/auth/accept", invitation=link, name="Ramona", password="correct horse battery")
    node.call("PATCH", "/api/me", mona["token"], {"name": "Monika", "browser_language": "fr"})
    key = {"user_type": "admin", "expires_at": FAR_FUTURE}
    kept, _ = (
        node.call("POST", "/api/keys", mona["token"], {"name": name, **key})["data"] for name in ("Kept", "Lost")
    )
    call(node, "root", "POST", f"/api/users/{mona['user_id']}/disable?keep={kept['id']}")
    yield from gets(kept["key"], f"/api/people/{mona['user_id']}/export")


def running_stream(node: Node, port: int, calls: contextlib.ExitStack) -> Iterator[Request]:
    """A stream with a watch link, a consent and a target.

    Cyd stays, because the stream of an empty meeting stops after 15 minutes. No request may list this meeting,
    since her connection does not outlast a restart.
    """
    ada = partial(call, node, "ada@bay")
    meeting, path = create_meeting(node, "Streamed", "ada@bay", meeting_type="instant")
    ada("POST", f"{path}/start")
    stay(node, meeting, "cyd@bay", calls)
    ada("POST", f"{path}/stream/start", targets=[{"url": f"rtmp://127.0.0.1:{port}/live", "key": "key-of-the-stream"}])
    call(node, "cyd@bay", "POST", f"{path}/stream/consent", consent=True)
    link = ada("GET", f"{path}/stream")["link"]["watch_url"]
    yield from gets("ada@bay", f"{path}/stream")
    yield from gets("", f"{urlsplit(link).path}/status.json")


def store_organisation(node: Node, workshop: str) -> list[Request]:
    requests = list(recording_access(node, workshop))
    for store in (policy, series_in_segments, reopened_meeting, disabled_user):
        requests += store(node)
    return requests
