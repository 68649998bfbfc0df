"""Stores the data that format 5 added for classes and people, in the same way as `school.py`.

It leaves out what expires or takes minutes to arise: sign-outs, a node's faults, and admissions that have lapsed.
"""

import base64
import contextlib
import json
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Any

from local_cluster.basics import until
from organisation import FAR_FUTURE, attending, create_meeting, stay
from school import PIXEL, YEAR_3000, Refused, Request, call, gets, sign
from workshop import send

if TYPE_CHECKING:
    from visit import Node

ISSUER_SECRET = "a secret of at least thirty-two bytes"
# The SAML provider only makes nodes serve the cluster's certificate. Nobody signs in, so it needs no metadata.
PROVIDER_SETTINGS = {
    "http.url": "http://127.77.0.1:47100",
    "auth.saml": json.dumps([{"metadata": "/dev/null", "label": "Unused", "tenant": "bay"}]),
    "auth.issuers": json.dumps([{"secret": ISSUER_SECRET, "tenant": "bay"}]),
}
PLAN: dict[str, Any] = {"meeting_type": "scheduled", "meeting_start_time": "2077-09-01T10:00:00Z"}
WEBINAR = dict.fromkeys(("see_attendees", "unmute", "join_unmuted", "camera", "share_screen", "draw"), False)


def policies(node: Node) -> Iterator[Request]:
    """One policy limits attendees, and lists the rights of accounts. That of `organisation.py` leaves those to all."""
    rules = {
        "roles": [{"role": "teacher", "rights": ["host", "search_users", "erase_self"]}],
        "other_roles": ["rename_self"],
        "guests": [],
        "meeting_defaults": {"attendee_permissions": {"camera": False, "rename": False}, "max_participants": 30},
        "locked": ["attendee_permissions.camera", "max_participants"],
    }
    call(node, "root@cape", "PUT", "/api/policy", **rules)
    yield from gets("root@cape", "/api/policy")
    yield Refused("stu@cape", "GET", "/api/people?q=root")


def add_slides(node: Node, token: str, deck: str, pages: int, ready: int) -> None:
    """Uploads the first `ready` pages of the deck with this path."""
    image = base64.b64decode(PIXEL)
    for page in range(1, ready + 1):
        parts = {"small": image, "large": image, "text": f"Seite {page}: Brüche".encode()}
        head = b'--edge\r\nContent-Disposition: form-data; name="%b"\r\n\r\n'
        form = b"".join(head % name.encode() + content + b"\r\n" for name, content in parts.items()) + b"--edge--\r\n"
        path = f"{deck}/slides/{page}?pages={pages}&width=1600&height=900"
        node.call("PUT", path, token, form, media_type="multipart/form-data; boundary=edge")


def webinar(node: Node, name: str, calls: contextlib.ExitStack) -> tuple[str, str]:
    """Holds a webinar until `calls` is closed, and returns its path and that of its deck.

    Ada has a second device, Cyd is on stage, Ned is invited there, and Bob may use his camera. Of the deck's four
    pages, the first and the third were shown, and the last is not uploaded.
    """
    ada = partial(call, node, "ada@bay")
    meeting, path = create_meeting(node, name, "ada@bay", meeting_type="instant", attendee_permissions=WEBINAR)
    ada("POST", f"{path}/start")
    ws, *_ = (stay(node, meeting, f"{user}@bay", calls) for user in ("ada", "bob", "cyd", "ned"))
    ids = {one["user_id"]: one["id"] for one in ada("GET", f"{path}/participants")["participants"]}
    calls.enter_context(node.connect(ada("POST", f"{path}/join", second_device=True)["access_token"], meeting))
    for user in ("cyd", "ned"):
        ada("PUT", f"{path}/participants/{ids[user]}/stage-invitation")
    call(node, "cyd@bay", "PUT", f"{path}/participants/{ids['cyd']}/stage")
    ada("POST", f"{path}/participants/ask-to-unmute", participant_ids=[ids["bob"]], source="camera")

    board = ada("POST", f"{path}/whiteboards", name="Talk", slides=True)["id"]
    deck = f"{path}/whiteboards/{board}"
    add_slides(node, node.token("ada@bay"), deck, pages=4, ready=3)
    for page in (1, 3):
        ada("PATCH", deck, shown=True, page=page)
    ring = {"id": "ring", "type": "ellipse", "version": 1, "versionNonce": 7, "x": 9, "y": 8020}
    send(ws, 2, {"type": "open_whiteboard", "whiteboard": board})
    send(ws, 3, {"type": "draw", "whiteboard": board, "elements": [ring]})
    until(
        "the drawing", lambda: '"ring"' in json.dumps(node.call("GET", f"{deck}/export?page=3", node.token("ada@bay")))
    )
    return path, deck


def ended_webinar(node: Node) -> Iterator[Request]:
    with contextlib.ExitStack() as calls:
        path, deck = webinar(node, "Webinar", calls)
        call(node, "ada@bay", "POST", f"{path}/end")
    yield from gets("ada@bay", path, f"{path}/attendance", f"{path}/participants", f"{path}/whiteboards")
    yield from gets("ada@bay", f"{deck}/slides/2?size=large", f"{deck}/export?page=3")
    yield from gets("bob@bay", f"{path}/participants?limit=50", f"{deck}/slides", f"{deck}/slides/3")
    yield Refused("bob@bay", "GET", f"{deck}/slides/2")


def live_webinar(node: Node, calls: contextlib.ExitStack) -> Iterator[Request]:
    """Who is connected changes with a restart, so only the slides are compared."""
    path, deck = webinar(node, "Live webinar", calls)
    yield from gets("ada@bay", f"{path}/whiteboards", f"{deck}/slides", f"{deck}/slides/1")


def acting_host(node: Node, calls: contextlib.ExitStack) -> None:
    """He has turned off the chat. That lasts only while he is there, so the data only has to load."""
    meeting, path = create_meeting(node, "Without its host", "ada@bay", meeting_type="instant")
    call(node, "ada@bay", "POST", f"{path}/start")
    with attending(node, meeting, "ada@bay"):
        stay(node, meeting, "bob@bay", calls)
    change = {"attendee_permissions": {"chat": False}}
    until("an acting host", lambda: node.call("PATCH", path, node.token("bob@bay"), change, refused=True)["success"])


def handovers(node: Node) -> Iterator[Request]:
    """Hal gets one meeting of Ada's, and all of Lee's. Then Old is linked to New, with a past meeting and a room."""
    root = partial(call, node, "root@bay", "POST")
    meetings = {
        user: create_meeting(node, f"Of {user}", f"{user}@bay", **PLAN) for user in ("ada", "hal", "lee", "new")
    }
    root(f"{meetings['ada'][1]}/transfer", user_id="hal")
    root("/api/users/lee/transfer", user_id="hal")
    yield from gets("hal@bay", "/api/meeting?limit=10", meetings["ada"][1])

    meeting, path = create_meeting(node, "Under another id", "old@bay", meeting_type="instant")
    call(node, "old@bay", "POST", f"{path}/start")
    with attending(node, meeting, "old@bay"):
        call(node, "old@bay", "POST", f"{path}/chat", message="Written as Old")
    call(node, "old@bay", "POST", f"{path}/end")
    call(node, "old@bay", "POST", "/api/me/room")
    root("/api/users/old/link", user_id="new")
    yield from gets("new@bay", "/api/meeting?limit=20", f"{path}/chat")
    yield "new@bay", "POST", "/api/me/room", None


def former_administrator(node: Node) -> Iterator[Request]:
    """Her key is suspended. She can be demoted because Otto remains."""
    for name in ("otto", "fay"):
        invitation = {"email": f"{name}@example.org", "user_type": "admin"}
        link = call(node, "root@bay", "POST", "/api/auth/invitations", **invitation)["link"]
        account = call(node, "", "POST", "/api/auth/accept", invitation=link, name=name, password="correct horse")
    key = node.call("POST", "/api/keys", account["token"], {"name": "Suspended", "expires_at": FAR_FUTURE})["data"]
    call(node, "root@bay", "PATCH", f"/api/accounts/{account['user_id']}", user_type="teacher")
    yield Refused(key["key"], "GET", "/api/me")


def erased_while_disabled(node: Node) -> Iterator[Request]:
    create_meeting(node, "Of Dan", "dan@bay", **PLAN)
    call(node, "root@bay", "POST", "/api/users/dan/disable")
    call(node, "root@bay", "DELETE", "/api/people/dan")
    yield Refused("dan@bay", "GET", "/api/me")


def provider_data(node: Node) -> Iterator[Request]:
    """The key for encrypted SAML assertions, and a user who is invited at her secondary address."""
    certificate = "/saml/encryption/certificate.cer"
    node.call("GET", certificate, "")
    claims = {"sub": "sue", "name": "Sue", "email": ["sue@example.org", "susan@example.org"], "exp": YEAR_3000}
    node.call("POST", "/api/meeting", sign(claims, ISSUER_SECRET), {"meeting_name": "Of Sue", **PLAN})
    _, path = create_meeting(node, "Invites Susan", "ada@bay", participants=["susan@example.org"], **PLAN)
    yield from gets("", certificate)
    yield from gets("ada@bay", f"{path}/invitees")
    yield from gets("root@bay", "/api/people/sue/export")


def store_university(node: Node, calls: contextlib.ExitStack) -> list[Request]:
    """People stay in the live meetings until `calls` is closed."""
    acting_host(node, calls)
    requests = list(live_webinar(node, calls))
    for store in (policies, ended_webinar, handovers, former_administrator, erased_while_disabled, provider_data):
        requests += store(node)
    return [*requests, *gets("root@bay", "/api/users?limit=100", "/api/audit?limit=500")]
