"""Stores the data that format 3 added. None of it expires.

Each function yields the requests that show its data: (credential, method, path, body). A credential is one of
`USERS`, a token, or empty. All secrets were made for this data, and protect nothing.
"""

import base64
import hmac
import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from visit import Node

Request = tuple[str, str, str, dict[str, Any] | None]

USERS = (
    *("ada", "cyd", "pia", "root", "root@hill", "pia@hill", "root@cape", "stu@cape", "root@dale"),
    *("root@fen", "ada@glen", "bob@glen"),
    *(f"{name}@bay" for name in ("ada", "bob", "dan", "hal", "new", "root")),
)
PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg=="
YEAR_3000 = 32_503_680_000
WEEKLY = {
    "meeting_type": "recurring",
    "meeting_start_time": "2077-02-01T08:00:00Z",
    "meeting_end_time": "2077-02-01T08:45:00Z",
    "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "Europe/Berlin"},
}


class Refused(NamedTuple):
    """A request that must fail, always with the same error code."""

    credential: str
    method: str
    path: str
    body: dict[str, Any] | None = None


def call(node: Node, user: str, method: str, path: str, **body: Any) -> Any:
    return (node.call(method, path, user and node.token(user), body or None) or {}).get("data")


def gets(credential: str, *paths: str) -> Iterator[Request]:
    return ((credential, "GET", path, None) for path in paths)


def path_of(url: str) -> str:
    return url[url.index("/api/") :]


def hold(node: Node, meeting: str, host: str, *others: str) -> None:
    """Everybody joins and writes a message, and then the host ends the meeting."""
    path, sockets = f"/api/meeting/{meeting}", []
    if call(node, host, "GET", path)["status"] != "live":
        call(node, host, "POST", f"{path}/start")
    for user in (host, *others):
        joined = call(node, user, "POST", f"{path}/join", participant_name=user.title())
        sockets.append(node.connect(joined["access_token"], meeting))
        call(node, user, "POST", f"{path}/chat", message=f"{user} is here")
    call(node, host, "POST", f"{path}/end")
    for ws in sockets:
        ws.close()


def series_with_attendance(node: Node) -> Iterator[Request]:
    """A series with two past occurrences. Dora has missed the second."""
    people = {"participants": ["cyd", "dora"], "co_hosts": ["dave"]}
    series = call(node, "ada", "POST", "/api/meeting", meeting_name="Lessons", **people, **WEEKLY)["id"]
    hold(node, series, "ada", "cyd", "dora")
    hold(node, series, "ada", "cyd")
    path = f"/api/meeting/{series}"
    held = call(node, "ada", "GET", f"{path}/held-occurrences")["occurrences"]
    yield from gets("ada", *(f"{path}/attendance?at={one['started_at']}" for one in held))
    yield from gets("ada", f"{path}/held-occurrences", f"{path}/chat", f"{path}/invitees", "/api/agenda/past")
    yield from gets("", f"/api/codes/{call(node, 'ada', 'GET', path)['code']}")


def quality_and_shared_recording(node: Node, workshop: str) -> Iterator[Request]:
    path = f"/api/meeting/{workshop}"
    people = call(node, "ada", "GET", f"{path}/participants")["participants"]
    publisher = next(one["id"] for one in people if one["name"].startswith("publisher"))
    yield from gets("ada", f"{path}/participants/{publisher}/quality", "/api/recordings")
    recording = f"{path}/recordings/{call(node, 'ada', 'GET', f'{path}/recordings')['recordings'][0]['id']}"
    link = call(node, "ada", "PUT", f"{recording}/share", audience="anyone", expires_at="3000-01-01T00:00:00Z")["url"]
    yield from gets(link.partition("#share=")[2], recording)


def encrypted_meeting(node: Node) -> Iterator[Request]:
    meeting = call(node, "ada", "POST", "/api/meeting", meeting_name="Encrypted", e2ee=True)["id"]
    yield from gets("ada", f"/api/meeting/{meeting}")


def branding(node: Node) -> Iterator[Request]:
    links = [{"label": "Datenschutzerklärung", "url": "https://school.example/privacy"}]
    stored = call(node, "root", "PATCH", "/api/branding", name="École", colour="#7a1f5c", logo=PIXEL, links=links)
    yield from gets("", "/api/branding?campus_id=default", path_of(stored["logo_url"]))


def account_with_profile(node: Node) -> Iterator[Request]:
    login = {"email": "ines@example.org", "password": "correct horse battery"}
    link = call(node, "root", "POST", "/api/auth/invitations", email=login["email"])["link"]
    account = call(node, "", "POST", "/api/auth/accept", invitation=link, name="Inés", password=login["password"])
    node.call("PATCH", "/api/me", account["token"], {"name": "Inés N.", "language": "es", "timezone": "America/Lima"})
    yield from gets("root", "/api/users", f"/api/people/{account['user_id']}/export")
    yield "", "POST", "/api/auth/login", login


def personal_room(node: Node) -> Iterator[Request]:
    code = call(node, "pia", "POST", "/api/me/room")["code"]
    meeting = call(node, "pia", "POST", "/api/me/room/open")["meeting_id"]
    hold(node, meeting, "pia")
    yield from gets("pia", f"/api/codes/{code}", f"/api/meeting/{meeting}/chat")


def calendar_feed(node: Node) -> Iterator[Request]:
    """The feed has only a series without an end, because past meetings leave it."""
    call(node, "finn", "POST", "/api/meeting", meeting_name="In the feed", **WEEKLY)
    yield from gets("", path_of(call(node, "finn", "POST", "/api/me/calendar")["url"]))


def sign(claims: dict[str, Any], secret: str) -> str:
    """A JWT with HS256."""

    def encode(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).decode().rstrip("=")

    signed = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
    return f"{signed}.{encode(hmac.digest(secret.encode(), signed.encode(), 'sha256'))}"


def livekit_token(node: Node) -> str:
    """Creates a key, and signs a token for the room `lobby` with it."""
    key = call(node, "root", "POST", "/api/livekit/keys", name="Tutor")
    grants = {"room": "lobby", "roomCreate": True, "roomList": True, "roomAdmin": True}
    return sign({"iss": key["id"], "sub": "lena", "exp": YEAR_3000, "video": grants}, key["secret"])


def livekit(node: Node) -> Iterator[Request]:
    """A key, and a room with an agent dispatch. The room may stay empty for over a century."""
    token = livekit_token(node)
    room = {"name": "lobby", "metadata": "Grüße", "empty_timeout": 2**32 - 1, "agents": [{"agent_name": "tutor"}]}
    node.call("POST", "/twirp/livekit.RoomService/CreateRoom", token, room)
    yield from gets("root", "/api/livekit/keys")
    yield token, "POST", "/twirp/livekit.RoomService/ListRooms", {}
    yield token, "POST", "/twirp/livekit.AgentDispatchService/ListDispatch", {"room": "lobby"}


def store_school(node: Node, workshop: str) -> list[Request]:
    requests = list(quality_and_shared_recording(node, workshop))
    for store in (
        series_with_attendance,
        encrypted_meeting,
        branding,
        account_with_profile,
        personal_room,
        calendar_feed,
        livekit,
    ):
        requests += store(node)
    return requests
