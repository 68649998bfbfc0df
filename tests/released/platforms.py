"""Stores the data that format 5 added for applications and learning platforms, in the same way as `school.py`.

Join links and pending callbacks expire. So no request uses a link, and the only callbacks are those of an open room.
"""

import base64
import contextlib
import hashlib
import time
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

from local_cluster.basics import until
from organisation import FAR_FUTURE
from school import WEEKLY, Request, call, gets
from workshop import COMPOSITE_SECONDS, publisher

if TYPE_CHECKING:
    from visit import Node

ROOT = "root@dale"
PDF = b"%PDF-1.4\n% No node reads further.\n"
HALF_A_CENTURY_IN_MINUTES = 50 * 365 * 24 * 60


def create_key(node: Node, application: str, **fields: object) -> Any:
    return call(node, ROOT, "POST", "/api/keys", name=application.title(), application=application, **fields)


def enter(node: Node, meeting: str, link: str, calls: contextlib.ExitStack) -> None:
    """Stays in a meeting with the token of a join link, until `calls` is closed."""
    joined = node.call("POST", f"/api/meeting/{meeting}/join", link, {})["data"]
    calls.enter_context(node.connect(joined["access_token"], meeting))


class BigBlueButton:
    """A platform that calls BigBlueButton's API."""

    def __init__(self, node: Node) -> None:
        self.node, self.secret = node, create_key(node, "moodle", platform="bigbluebutton")["key"]

    def path(self, action: str, **parameters: object) -> str:
        query = urlencode(parameters)
        checksum = hashlib.sha256(f"{action}{query}{self.secret}".encode()).hexdigest()
        return f"/bigbluebutton/api/{action}?{query}&checksum={checksum}"

    def call(self, action: str, body: bytes | None = None, **parameters: object) -> Any:
        response = self.node.call(
            "POST" if body else "GET", self.path(action, **parameters), "", body, media_type="text/xml"
        )
        if response["returncode"] != "SUCCESS":
            raise SystemExit(f"{action}: {response}")
        return response

    def open(
        self, room: str, calls: contextlib.ExitStack, body: bytes | None = None, **settings: object
    ) -> tuple[str, str]:
        """Opens a room, in which Ada stays as its moderator. Returns the id of the meeting, and her token."""
        meeting = self.call("create", body, meetingID=room, name=f"Räume: {room}", **settings)["internalMeetingID"]
        url = self.call("join", meetingID=room, userID="ada", fullName="Ada", role="MODERATOR", redirect="false")["url"]
        link = url.partition("#link=")[2]
        enter(self.node, meeting, link, calls)
        return meeting, link


def join_links(node: Node) -> Iterator[Request]:
    """A series of an application. Two of its users have attended, and a third has only got a link."""
    key = create_key(node, "campus", expires_at=FAR_FUTURE)["key"]
    series = node.call("POST", "/api/meeting", key, {"meeting_name": "Course", **WEEKLY})["data"]["id"]
    path = f"/api/meeting/{series}"
    ada, bob, _ = (
        node.call("POST", f"{path}/join-links", key, {"user_id": user, "name": user.title(), "role": role})["data"]
        for user, role in (("ada", "host"), ("bob", "attendee"), ("cyd", "co_host"))
    )
    node.call("POST", f"{path}/start", key)
    with contextlib.ExitStack() as calls:
        for user in (ada, bob):
            enter(node, series, user["token"], calls)
        node.call("POST", f"{path}/chat", bob["token"], {"message": "From a user of the application"})
        node.call("POST", f"{path}/end", key)
    yield from gets(key, f"{path}/participants", f"{path}/attendance", f"{path}/chat")
    yield from gets(ROOT, f"/api/people/{bob['user_id']}/export")


def embedding(node: Node) -> Iterator[Request]:
    call(node, ROOT, "PUT", "/api/embedding", origins=["https://app.example.org", "https://campus.example.org:8443"])
    yield from gets(ROOT, "/api/embedding")


def lti_registration(node: Node, nowhere: str) -> None:
    """Its rooms would be stored like BigBlueButton's."""
    platform = {"issuer": "https://courses.example.org", "client_id": "plenary", "deployment_ids": ["1", "2:evening"]}
    urls = {"authorization_url": f"{nowhere}/authorize", "jwks_url": f"{nowhere}/keys"}
    create_key(node, "courses", platform="lti", lti=platform | urls)


def recorded_room(node: Node, platform: BigBlueButton) -> Iterator[Request]:
    """A room whose meeting has ended, with a published recording whose metadata was changed."""
    with contextlib.ExitStack() as calls:
        meeting, link = platform.open(
            "maths-7[0]", calls, record="true", meta_course="Maths & <more>", meta_topic="Sums"
        )
        path = f"/api/meeting/{meeting}"
        ada = partial(node.call, token=link)
        ada("PATCH", path, body={"guests_allowed": True, "recording_config": {"record_video": False}})
        with publisher(node, meeting) as tokens:
            people = f"{path}/participants"
            until(
                "a publisher",
                lambda: any(one["media_status"]["video"] for one in ada("GET", people)["data"]["participants"]),
            )
            recording = f"{path}/recordings/{ada('POST', f'{path}/recordings/start')['data']['id']}"
            node.call("POST", f"{path}/recordings/consent", tokens[0], {"consent": True})
            # This is the length of the recording.
            time.sleep(2)
            ada("POST", f"{path}/end")

    def is_composed() -> bool:
        return (call(node, ROOT, "GET", recording)["composition"] or {}).get("status") == "ready"

    until("the combined video", is_composed, COMPOSITE_SECONDS)
    platform.call("updateRecordings", recordID=meeting, meta_topic="", meta_name="Brüche")
    playback = platform.call("getRecordings", recordID=meeting)["recordings"]["recording"]["playback"]["format"]["url"]
    page, _, token = playback.partition("#share=")
    yield from gets("", platform.path("getRecordings", meetingID="maths-7[0]"))
    yield from gets(token, f"/api/meeting/{page.partition('/m/')[2]}")


def open_room(node: Node, platform: BigBlueButton, nowhere: str, calls: contextlib.ExitStack) -> Iterator[Request]:
    """A room with settings, callbacks and an end time. One of its documents is stored, and one has failed."""
    files = {"waves": PDF, "notes": b"no PDF"}
    listed = "".join(
        f'<document name="{name}.pdf">{base64.b64encode(one).decode()}</document>' for name, one in files.items()
    )
    settings = {
        "attendeePW": "learn",
        "moderatorPW": "teach",
        "guestPolicy": "ALWAYS_DENY",
        "duration": HALF_A_CENTURY_IN_MINUTES,
        "welcome": "Welcome to %%CONFNAME%%",
        "moderatorOnlyMessage": "Only for hosts",
        "logoutURL": "https://courses.example.org/physics",
        "webcamsOnlyForModerator": "true",
        "meta_course": "Physics",
        "meta_endCallbackUrl": f"{nowhere}/ended",
        "meta_analytics-callback-url": f"{nowhere}/analytics",
    }
    body = f'<modules><module name="presentation">{listed}</module></modules>'.encode()
    meeting, _ = platform.open("physics", calls, body, **settings)
    key, path = create_key(node, "moodle", expires_at=FAR_FUTURE)["key"], f"/api/meeting/{meeting}/platform"
    stored = next(one for one in node.call("GET", path, key)["data"]["documents"] if one["name"].startswith("waves"))
    yield from gets(key, path, f"{path}/documents/{stored['id']}")
    yield from gets("", platform.path("getMeetingInfo", meetingID="physics"))


def store_platforms(node: Node, port: int, calls: contextlib.ExitStack) -> list[Request]:
    """`port` is a local one that refuses connections. People stay in the open room until `calls` is closed."""
    nowhere, platform = f"http://127.0.0.1:{port}", BigBlueButton(node)
    lti_registration(node, nowhere)
    requests = [*join_links(node), *embedding(node), *recorded_room(node, platform)]
    return [*requests, *open_room(node, platform, nowhere, calls), *gets(ROOT, "/api/keys")]
