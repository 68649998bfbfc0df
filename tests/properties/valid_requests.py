"""A valid request for each operation, with the objects that it needs.

PLENARY_URL is the URL of the node, PLENARY_BIN its binary, PLENARY_DATA its data folder, and PLENARY_SECOND_NODE the id
of another node.
"""

import base64
import hashlib
import itertools
import json
import os
import re
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

from websockets.sync.client import connect

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.basics import until

URL = os.environ["PLENARY_URL"]
SECOND_NODE = os.environ["PLENARY_SECOND_NODE"]
ADMIN = ["--type", "admin"]
# Both are much longer than needed, even on a busy machine.
DEADLINE_SECONDS = 120
TOKEN_MINUTES = 24 * 60
names = (f"somebody{number}" for number in itertools.count())
sessions = []
POLL = {"question": "Which day suits you?", "options": ["Monday", "Friday"]}
QUESTION = {"text": "Will there be slides?"}
CUTS = {"cuts": [{"start_ms": 0, "end_ms": 100}]}
DATE = {"planned_for": "2030-01-07T09:00:00Z"}
FORM = "multipart/form-data"
# The node checks only the signatures of the images.
SLIDE = {"small": b"RIFF0000WEBPVP8 ", "large": b"RIFF0000WEBPVP8 "}
SLIDE_QUERY = {"pages": 1, "width": 1600, "height": 900}


def token(name, *arguments):
    command = [os.environ["PLENARY_BIN"], "token", "user", "--data-dir", os.environ["PLENARY_DATA"]]
    command += ["--minutes", str(TOKEN_MINUTES), "--user", name, *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


HOST = token("ada", *ADMIN)


def ask(method, path, body=None, who=HOST):
    headers = {"Authorization": f"Bearer {who}", "Content-Type": "application/json"}
    request = urllib.request.Request(URL + path, json.dumps(body or {}).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=DEADLINE_SECONDS) as answer:
            return json.load(answer).get("data")
    except urllib.error.HTTPError as error:
        raise RuntimeError(f"{method} {path}: {error.code} {error.read().decode()}") from None


def planned(**fields):
    return ask("POST", "/api/meeting", {"meeting_name": "Tried", **fields})["id"]


def meeting(**fields):
    made = planned(**fields)
    ask("POST", f"/api/meeting/{made}/start")
    return made


def join(where, who, answer):
    """Joins a meeting over the WebSocket and waits for a message of the type `answer`. Returns the id of the participant."""
    place = ask("POST", f"/api/meeting/{where}/join", who=who)
    # Nobody reads the later messages, and a full queue would also hold back pings. Our own pings would draw from
    # `random` in another thread, while Hypothesis has seeded it.
    session = connect(URL.replace("http", "ws", 1) + "/ws", max_queue=None, open_timeout=DEADLINE_SECONDS, ping_interval=None, legacy=True)
    sessions.append(session)
    session.send(json.dumps({"v": 1, "id": 1, "type": "join", "meeting": where, "token": place["access_token"]}))
    while json.loads(session.recv(timeout=DEADLINE_SECONDS))["type"] != answer:
        pass
    return place["participant_id"]


def live():
    return present(), None


def present(**fields):
    """A meeting to which its host is connected."""
    where = meeting(**fields)
    return {"meeting_id": where, "participant_id": join(where, HOST, "joined")}


def create(path, resource, body=None):
    return ask("POST", f"/api/meeting/{path['meeting_id']}/{resource}", body)


def poll():
    path = present()
    return {**path, "poll_id": create(path, "polls", POLL)["id"]}


def question():
    path = present()
    return {**path, "question_id": create(path, "questions", QUESTION)["id"]}


def whiteboard():
    path = present()
    return {**path, "whiteboard_id": create(path, "whiteboards")["id"]}


def notes():
    path = present()
    sessions[-1].send(json.dumps({"v": 1, "id": 2, "type": "open_notes"}))
    while "synced" not in (news := json.loads(sessions[-1].recv(timeout=DEADLINE_SECONDS))):
        pass
    return {**path, "notes_id": news["notes"]}


def deck(**fields):
    """Slides to which the first page can be added."""
    path = present(**fields)
    return {**path, "whiteboard_id": create(path, "whiteboards", {"slides": True})["id"], "page": "1"}


def slide(**fields):
    path = deck(**fields)
    url = f"{URL}/api/meeting/{path['meeting_id']}/whiteboards/{path['whiteboard_id']}/slides/1?{urllib.parse.urlencode(SLIDE_QUERY)}"
    parts = (b'--b\r\nContent-Disposition: form-data; name="%s"\r\n\r\n%s\r\n' % (name.encode(), image) for name, image in SLIDE.items())
    headers = {"Authorization": f"Bearer {HOST}", "Content-Type": f"{FORM}; boundary=b"}
    urllib.request.urlopen(urllib.request.Request(url, b"".join(parts) + b"--b--\r\n", headers, method="PUT"), timeout=DEADLINE_SECONDS).close()
    return path


def shown_slide():
    path = slide()
    ask("PATCH", f"/api/meeting/{path['meeting_id']}/whiteboards/{path['whiteboard_id']}", {"shown": True, "page": 1})
    return path


def planned_groups():
    path = present(features={"breakout_rooms_enabled": True})
    ask("PUT", f"/api/meeting/{path['meeting_id']}/planned-groups", {**DATE, "groups": [{"name": "Ideas"}]})
    return path


def invited_on_stage():
    """The usual caller must be an attendee, so they hand the meeting over to someone else, who invites them."""
    path, other = present(), token(next(names))
    people = f"/api/meeting/{path['meeting_id']}/participants"
    ask("PATCH", f"{people}/{join(path['meeting_id'], other, 'joined')}/role", {"new_role": "host"})
    ask("PATCH", f"{people}/{path['participant_id']}/role", {"new_role": "attendee"})
    ask("PUT", f"{people}/{path['participant_id']}/stage-invitation", who=other)
    return path


def breakout_room():
    path = present(features={"breakout_rooms_enabled": True})
    return {**path, "room_id": create(path, "breakout-rooms", {"rooms": ["Ideas"]})["rooms"][0]["id"]}


def open_room():
    path = breakout_room()
    ask("PATCH", f"/api/meeting/{path['meeting_id']}/breakout-rooms", {"open": True})
    return path


def entering():
    path = open_room()
    return path, {"room_id": path["room_id"]}


def entered():
    path, body = entering()
    create(path, "breakout-rooms/enter", body)
    return path


def assignment():
    path = breakout_room()
    return path, {"room_id": path["room_id"], "participant_ids": [path["participant_id"]]}


def recording():
    path = present(features={"recording_enabled": True})
    return {**path, "recording_id": create(path, "recordings/start")["id"]}


def recorded():
    """A recording that has ended. It has no tracks, since nobody sends media."""
    return ended(recording())


def ended(path):
    create(path, "recordings/stop")
    url = f"/api/meeting/{path['meeting_id']}/recordings/{path['recording_id']}"
    until("the recording has ended", lambda: ask("GET", url)["status"] in ("ready", "failed"), DEADLINE_SECONDS)
    return path


def lecture():
    """A recording of a slide, with a line of transcript and a cut at its beginning."""
    path = slide(features={"recording_enabled": True})
    ask("PATCH", f"/api/meeting/{path['meeting_id']}/whiteboards/{path['whiteboard_id']}", {"shown": True, "page": 1})
    path["recording_id"] = create(path, "recordings/start")["id"]
    create(path, "recordings/consent", {"consent": True})
    url = f"/api/meeting/{path['meeting_id']}/recordings/{path['recording_id']}"
    until("two seconds are recorded", lambda: ask("GET", url)["duration_seconds"] >= 2, DEADLINE_SECONDS)
    create(path, "captions", {"captions": [{"text": "Good morning", "name": "Bob"}]})
    ended(path)
    line = ask("GET", f"{url}/transcript")["lines"][0]["id"]
    ask("PATCH", url, CUTS)
    return {**path, "line_id": line, "file_name": "sound.webm"}


def denied():
    path, body = waiting()
    create(path, "waiting-room/deny", body)
    return {**path, "participant_id": body["participant_ids"][0]}


def said(**more):
    path, _ = live()
    sent = ask("POST", f"/api/meeting/{path['meeting_id']}/chat", {"message": "Good morning"})
    return {**path, "message_id": sent["id"], **more}, None


def uploaded():
    path, _ = live()
    stored = ask("POST", f"/api/meeting/{path['meeting_id']}/files?name=agenda.json", {"items": ["Welcome"]})
    return {**path, "file_id": stored["files"][0]["id"]}, None


def waiting():
    where = meeting(require_host_approval=True)
    return {"meeting_id": where}, {"participant_ids": [join(where, token(next(names)), "waiting")]}


def member():
    where, name = meeting(), next(names)
    added = ask("POST", f"/api/meeting/{where}/participants", {"participants": [name]})["added_participants"]
    return {"meeting_id": where, "user_id": name}, {"participant_ids": [added[0]["id"]]}


def changed(**fields):
    path, body = member()
    return {**path, "participant_id": body["participant_ids"][0]}, fields


def weekly():
    where = meeting(
        meeting_start_time="2030-01-07T09:00:00Z",
        meeting_end_time="2030-01-07T10:00:00Z",
        recurrence={"rrule": "FREQ=WEEKLY", "timezone": "Europe/Berlin"},
    )
    return {"meeting_id": where, "occurrence_id": "2030-01-14T09:00:00Z"}, {"start_time": "2030-01-15T09:00:00Z"}


def invitation(email):
    return ask("POST", "/api/auth/invitations", {"email": email})["link"].rsplit("/", 1)[1]


def account():
    email = f"{next(names)}@example.org"
    made = ask("POST", "/api/auth/accept", {"invitation": invitation(email), "name": "Bob", "password": "correct horse"})
    return made, {"email": email, "password": "correct horse"}


def user():
    return {"user_id": account()[0]["user_id"]}


def accepted():
    return {}, {"invitation": invitation(f"{next(names)}@example.org"), "name": "Bob", "password": "correct horse"}


def reset_link() -> str:
    return ask("POST", f"/api/accounts/{account()[0]['user_id']}/reset-link")["link"]


def webhook():
    """A webhook with an event. Its address leads nowhere."""
    made = (ask("GET", "/api/webhooks") or [ask("POST", "/api/webhooks", {"url": "https://receiver.invalid/"})])[0]["id"]
    # Another request may have disabled it.
    ask("PATCH", f"/api/webhooks/{made}", {"is_enabled": True})
    return {"webhook_id": made, "delivery_id": ask("POST", f"/api/webhooks/{made}/test")["id"]}


def offer(direction):
    """An SDP offer with one audio track, for WHIP and WHEP."""
    return (
        "v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n"
        "m=audio 9 UDP/TLS/RTP/SAVPF 111\r\nc=IN IP4 0.0.0.0\r\na=ice-ufrag:4ZcD\r\na=ice-pwd:2/1muCWoOi3uLifh0NuRHlkA\r\n"
        f"a=fingerprint:sha-256 {':'.join(['4A'] * 32)}\r\na=setup:actpass\r\na=mid:0\r\na={direction}\r\na=rtcp-mux\r\n"
        "a=rtpmap:111 opus/48000/2\r\n"
    )


# The node refuses to connect to it, since its address is not public.
TARGET = {"url": "rtmp://localhost/live", "key": "key"}
streamed = []


def stream():
    path = present()
    started = create(path, "stream/start", {"targets": [TARGET]})
    streamed.append(path)
    return {**path, "target_id": started["stream"]["targets"][0]["id"]}


def stop_streams():
    """A node has only a few encoders, and each takes CPU time."""
    while streamed:
        create(streamed.pop(), "stream/stop")


DIRECTIONS = {"whip": "sendonly", "whep": "recvonly"}


def endpoint(protocol):
    return {"meeting_id": meeting()}, offer(DIRECTIONS[protocol])


def opened(protocol, fragment=None):
    """Opens a WHIP or WHEP session and returns the parameters of its URL."""
    path, sdp = endpoint(protocol)
    headers = {"Authorization": f"Bearer {HOST}", "Content-Type": "application/sdp"}
    request = urllib.request.Request(f"{URL}/{protocol}/{path['meeting_id']}", sdp.encode(), headers)
    with urllib.request.urlopen(request) as answer:
        _, _, where, participant, session = answer.headers["Location"].split("/")
    return {"meeting_id": where, "participant": participant, "session": session}, fragment


def after(make_path, action):
    path = make_path()
    create(path, action)
    return path


def held():
    path = after(present, "end")
    until("the attendance is stored", lambda: ask("GET", f"/api/meeting/{path['meeting_id']}/attendance"), DEADLINE_SECONDS)
    return path


def logo():
    image = b'<svg xmlns="http://www.w3.org/2000/svg" width="96" height="96"/>'
    ask("PATCH", "/api/branding", {"logo": base64.b64encode(image).decode()})
    return {}


def personal_room():
    return {"code": ask("POST", "/api/me/room/open")["code"]}


def address():
    return {"email": f"{next(names)}@example.org"}


# The token for the requests about a meeting, if the usual caller has no part in it.
CALLERS = {}
LINK = {"user_id": "7", "name": "Bob"}


def application_meeting():
    key = ask("POST", "/api/keys", {"name": "Campus", "application": "campus"})["key"]
    where = ask("POST", "/api/meeting", {"meeting_name": "Tried"}, key)["id"]
    CALLERS[where] = key
    return {"meeting_id": where}


def linked():
    where = application_meeting()["meeting_id"]
    CALLERS[where] = ask("POST", f"/api/meeting/{where}/join-links", LINK, CALLERS[where])["token"]
    return {"meeting_id": where}


def document():
    """Slides that a platform has sent through BigBlueButton's API, with a host as the caller."""
    secret = ask("POST", "/api/keys", {"name": "Courses", "application": next(names), "platform": "bigbluebutton"})["key"]

    def call(name, query, body=None):
        checksum = hashlib.sha256((name + query + secret).encode()).hexdigest()
        with urllib.request.urlopen(f"{URL}/bigbluebutton/api/{name}?{query}&checksum={checksum}", body, DEADLINE_SECONDS) as answer:
            return answer.read().decode()

    content = base64.b64encode(b"%PDF-1.7")
    call("create", "meetingID=1", b'<modules><module><document name="1.pdf">%s</document></module></modules>' % content)
    where, link = re.search("/m/(.+)#link=([^<]+)", call("join", "meetingID=1&fullName=Ada&role=MODERATOR&redirect=false")).groups()
    CALLERS[where] = link

    def sent():
        return ask("GET", f"/api/meeting/{where}/platform", who=link)["documents"][0]

    until("the document is stored", lambda: sent()["status"] == "ready", DEADLINE_SECONDS)
    return {"meeting_id": where, "document_id": sent()["id"]}


def of(make_path, body=None):
    return lambda: (make_path(), body)


MEETING = "/api/meeting/{meeting_id}"
RECORDING = MEETING + "/recordings/{recording_id}"
PARTICIPANT = MEETING + "/participants/{participant_id}"
# For each operation, a function that creates the path parameters and, if needed, the body. Operations that are not
# listed need no more than a live meeting and an empty body.
GOOD = {
    "POST /whip/{meeting_id}": lambda: endpoint("whip"),
    "POST /whep/{meeting_id}": lambda: endpoint("whep"),
    "PATCH /whip/{meeting_id}/{participant}/{session}": lambda: opened("whip", "a=end-of-candidates\r\n"),
    "PATCH /whep/{meeting_id}/{participant}/{session}": lambda: opened("whep", "a=end-of-candidates\r\n"),
    "DELETE /whip/{meeting_id}/{participant}/{session}": lambda: opened("whip"),
    "DELETE /whep/{meeting_id}/{participant}/{session}": lambda: opened("whep"),
    "POST /api/auth/accept": accepted,
    "POST /api/auth/login": lambda: ({}, account()[1]),
    "POST /api/auth/reset": lambda: ({}, {"token": reset_link(), "new_password": "battery staple"}),
    "POST /api/auth/reset/check": lambda: ({}, {"token": reset_link()}),
    "POST /api/accounts/{user_id}/reset-link": lambda: ({"user_id": account()[0]["user_id"]}, None),
    "POST /api/users/{user_id}/disable": lambda: ({"user_id": account()[0]["user_id"]}, None),
    "POST /api/users/{user_id}/enable": lambda: ({"user_id": account()[0]["user_id"]}, None),
    "POST /api/meeting/{meeting_id}/transfer": lambda: ({"meeting_id": planned()}, user()),
    "POST /api/users/{user_id}/confirm": lambda: (user(), {"email": "bob@example.org"}),
    "POST /api/users/{user_id}/transfer": lambda: (user(), user()),
    "POST /api/users/{user_id}/link": lambda: (user(), user()),
    "PATCH /api/me": lambda: ({}, {"timezone": "Europe/Berlin"}),
    "DELETE /api/accounts/{user_id}": lambda: ({"user_id": account()[0]["user_id"]}, None),
    "POST /api/meeting/{meeting_id}/chat": lambda: (live()[0], {"message": "Good morning"}),
    "GET /api/meeting/{meeting_id}/chat/{message_id}": said,
    "PATCH /api/meeting/{meeting_id}/chat/{message_id}": lambda: (said()[0], {"message": "Good evening"}),
    "DELETE /api/meeting/{meeting_id}/chat/{message_id}": said,
    "GET /api/meeting/{meeting_id}/chat/{message_id}/reactions": said,
    "PUT /api/meeting/{meeting_id}/chat/{message_id}/reactions/{reaction}": lambda: said(reaction="👍"),
    "DELETE /api/meeting/{meeting_id}/chat/{message_id}/reactions/{reaction}": lambda: said(reaction="👍"),
    "POST /api/meeting/{meeting_id}/files": lambda: (live()[0], b"Welcome"),
    "GET /api/meeting/{meeting_id}/files/{file_id}": uploaded,
    "DELETE /api/meeting/{meeting_id}/files/{file_id}": uploaded,
    "GET /api/meeting/{meeting_id}/files/{file_id}/link": uploaded,
    "POST /api/meeting/{meeting_id}/leave": live,
    "POST /api/meeting/{meeting_id}/waiting-room/admit": waiting,
    "POST /api/meeting/{meeting_id}/waiting-room/deny": waiting,
    "POST /api/meeting/{meeting_id}/waiting-room/move": waiting,
    "DELETE /api/meeting/{meeting_id}/participants": member,
    "PATCH /api/meeting/{meeting_id}/participants/{participant_id}": lambda: changed(name="Bob, minutes"),
    "PATCH /api/meeting/{meeting_id}/participants/{participant_id}/role": lambda: changed(new_role="presenter"),
    "PATCH /api/keys/{key_id}": lambda: (
        {"key_id": ask("POST", "/api/keys", {"name": "Rooms", "application": "rooms", "platform": "bigbluebutton"})["id"]},
        {"trust_user_ids": True},
    ),
    "DELETE /api/keys/{key_id}": lambda: ({"key_id": ask("POST", "/api/keys", {"name": "Timetable"})["id"]}, None),
    "POST /api/webhooks": lambda: ({}, {"url": "https://receiver.invalid/"}),
    "GET /api/webhooks/{webhook_id}": lambda: (webhook(), None),
    "PATCH /api/webhooks/{webhook_id}": lambda: (webhook(), {"description": "Timetable"}),
    "DELETE /api/webhooks/{webhook_id}": lambda: (webhook(), None),
    "POST /api/webhooks/{webhook_id}/rotate-secret": lambda: (webhook(), {}),
    "POST /api/webhooks/{webhook_id}/test": lambda: (webhook(), None),
    "POST /api/webhooks/{webhook_id}/replay": lambda: (webhook(), {}),
    "GET /api/webhooks/{webhook_id}/deliveries": lambda: (webhook(), None),
    "GET /api/webhooks/{webhook_id}/deliveries/{delivery_id}": lambda: (webhook(), None),
    "POST /api/webhooks/{webhook_id}/deliveries/{delivery_id}/replay": lambda: (webhook(), None),
    "PATCH /api/meeting/{meeting_id}/occurrences/{occurrence_id}": weekly,
    "DELETE /api/meeting/{meeting_id}/occurrences/{occurrence_id}": lambda: (weekly()[0], None),
    f"DELETE {MEETING}/blocked/{{participant_id}}": of(denied),
    f"GET {PARTICIPANT}/attributes": of(present),
    f"PATCH {PARTICIPANT}/attributes": of(present, {"attributes": {"seat": "12"}}),
    **{f"{method} {PARTICIPANT}/{state}": of(present) for method in ("PUT", "DELETE") for state in ("hand", "spotlight", "captions")},
    f"POST {MEETING}/reactions": of(present, {"reaction": "👏"}),
    f"POST {MEETING}/polls": of(present, POLL),
    f"GET {MEETING}/polls/{{poll_id}}": of(poll),
    f"PATCH {MEETING}/polls/{{poll_id}}": of(poll, {"status": "closed"}),
    f"DELETE {MEETING}/polls/{{poll_id}}": of(poll),
    f"PUT {MEETING}/polls/{{poll_id}}/vote": of(poll, {"choices": [0]}),
    f"DELETE {MEETING}/polls/{{poll_id}}/vote": of(poll),
    f"POST {MEETING}/questions": of(present, QUESTION),
    f"PATCH {MEETING}/questions/{{question_id}}": of(question, {"answer": "Yes"}),
    f"DELETE {MEETING}/questions/{{question_id}}": of(question),
    f"PUT {MEETING}/questions/{{question_id}}/vote": of(question),
    f"DELETE {MEETING}/questions/{{question_id}}/vote": of(question),
    f"GET {MEETING}/notes/{{notes_id}}": of(notes),
    f"PATCH {MEETING}/notes/{{notes_id}}": of(notes, {"shown": True}),
    f"DELETE {MEETING}/notes/{{notes_id}}": of(notes),
    f"GET {MEETING}/notes/{{notes_id}}/export": of(notes),
    f"GET {MEETING}/whiteboards/{{whiteboard_id}}": of(whiteboard),
    f"PATCH {MEETING}/whiteboards/{{whiteboard_id}}": of(whiteboard, {"name": "Ideas"}),
    f"DELETE {MEETING}/whiteboards/{{whiteboard_id}}": of(whiteboard),
    f"GET {MEETING}/whiteboards/{{whiteboard_id}}/export": of(whiteboard),
    f"GET {MEETING}/whiteboards/{{whiteboard_id}}/slides": of(slide),
    f"GET {MEETING}/whiteboards/{{whiteboard_id}}/slides/{{page}}": of(slide),
    f"GET {MEETING}/whiteboards/{{whiteboard_id}}/slides/{{page}}/sealed": of(shown_slide),
    f"PUT {MEETING}/whiteboards/{{whiteboard_id}}/slides/{{page}}": of(deck, SLIDE),
    f"PUT {MEETING}/planned-groups": of(planned_groups, {**DATE, "groups": [{"name": "Risks"}]}),
    f"POST {MEETING}/planned-groups/use": of(planned_groups, DATE),
    f"PUT {PARTICIPANT}/stage": of(invited_on_stage),
    f"POST {MEETING}/breakout-rooms": of(breakout_room, {"rooms": ["Risks"]}),
    f"PATCH {MEETING}/breakout-rooms": of(breakout_room, {"open": True}),
    f"POST {MEETING}/breakout-rooms/assign": assignment,
    f"POST {MEETING}/breakout-rooms/distribute": of(breakout_room, {}),
    f"POST {MEETING}/breakout-rooms/enter": entering,
    f"PATCH {MEETING}/breakout-rooms/{{room_id}}": of(breakout_room, {"name": "Plans"}),
    f"DELETE {MEETING}/breakout-rooms/{{room_id}}": of(breakout_room),
    f"PUT {PARTICIPANT}/help": of(entered),
    f"DELETE {PARTICIPANT}/help": of(entered),
    f"POST {MEETING}/captions": of(present, {"captions": [{"text": "Good morning."}]}),
    f"PUT {MEETING}/captions/live": of(present, {"enabled": False}),
    f"DELETE {MEETING}/captions": of(present),
    f"POST {MEETING}/recordings/start": of(recorded, {}),
    f"POST {MEETING}/recordings/consent": of(recording, {"consent": True}),
    f"GET {MEETING}/recordings/{{recording_id}}": of(recorded),
    f"PATCH {MEETING}/recordings/{{recording_id}}": of(recorded, {"retention_days": 30}),
    f"DELETE {MEETING}/recordings/{{recording_id}}": of(recorded),
    f"PUT {MEETING}/recordings/{{recording_id}}/access": of(recorded, {"access": "tracks"}),
    f"GET {MEETING}/recordings/{{recording_id}}/thumbnail": of(recorded),
    f"GET {MEETING}/recordings/{{recording_id}}/transcript": of(recorded),
    f"GET {MEETING}/recordings/{{recording_id}}/files/{{file_name}}": lambda: ({**recorded(), "file_name": "chat.txt"}, None),
    f"GET {RECORDING}/playback": of(lecture),
    f"GET {RECORDING}/playback/{{file_name}}": of(lecture),
    f"GET {RECORDING}/subtitles": of(lecture),
    f"POST {RECORDING}/purge": of(lecture, CUTS),
    f"POST {RECORDING}/transcript": of(lecture),
    f"PATCH {RECORDING}/transcript/{{line_id}}": of(lecture, {"text": "Good evening"}),
    f"DELETE {RECORDING}/transcript/{{line_id}}": of(lecture),
    f"GET {RECORDING}/summary": of(lecture),
    f"POST {RECORDING}/summary": of(lecture),
    f"PATCH {RECORDING}/summary": of(lecture, {"released": True}),
    f"DELETE {RECORDING}/summary": of(lecture),
    f"DELETE {PARTICIPANT}/recordings": of(recorded),
    f"POST {MEETING}/stream/start": of(present, {}),
    f"GET {MEETING}/stream": of(stream),
    f"POST {MEETING}/stream/stop": of(stream),
    f"POST {MEETING}/stream/consent": of(stream, {"consent": True}),
    f"POST {MEETING}/stream/targets": of(stream, TARGET),
    f"DELETE {MEETING}/stream/targets/{{target_id}}": of(stream),
    "POST /api/outbox/retry": of(dict, {}),
    "PATCH /api/accounts/{user_id}": lambda: ({"user_id": account()[0]["user_id"]}, {"user_type": "teacher"}),
    "POST /api/addresses": of(dict, {"text": "Bob <bob@example.org>"}),
    "PUT /api/agenda/hidden/{meeting}": lambda: ({"meeting": planned()}, None),
    "DELETE /api/agenda/hidden/{meeting}": lambda: ({"meeting": planned()}, None),
    "POST /api/auth/guest": of(dict, {"name": "Bob"}),
    "POST /api/auth/invitation": lambda: ({}, {"invitation": invitation(**address())}),
    "POST /api/auth/invitations": lambda: ({}, address()),
    "POST /api/auth/invitations/import": of(dict, b"email,name\nimported@example.org,Bob\n"),
    "DELETE /api/auth/invitations/{invitation_id}": lambda: ({"invitation_id": ask("POST", "/api/auth/invitations", address())["id"]}, None),
    "PATCH /api/branding": of(dict, {"name": "School"}),
    "GET /api/branding/logo": of(logo),
    "GET /api/codes/{code}": of(personal_room),
    "DELETE /api/me/room": of(personal_room),
    "POST /api/keys": of(dict, {"name": "Timetable"}),
    "PUT /api/embedding": of(dict, {"origins": ["https://app.example.org"]}),
    f"POST {MEETING}/join-links": of(application_meeting, LINK),
    f"POST {MEETING}/link-session": of(linked),
    f"GET {MEETING}/platform/documents/{{document_id}}": of(document),
    f"DELETE {MEETING}/platform/documents/{{document_id}}": of(document),
    f"PUT {MEETING}/platform/documents/{{document_id}}/deck": of(document, {"name": "Week 1"}),
    "POST /api/livekit/keys": of(dict, {"name": "Agent"}),
    "DELETE /api/livekit/keys/{key_id}": lambda: ({"key_id": ask("POST", "/api/livekit/keys", {"name": "Agent"})["id"]}, None),
    "GET /api/people/{user_id}/export": lambda: (member()[0], None),
    "GET /api/people/{user_id}/calls": lambda: (member()[0], None),
    "POST /api/meeting": of(dict, {"meeting_name": "Tried"}),
    f"PUT {MEETING}": of(present, {"meeting_name": "Renamed"}),
    f"PATCH {MEETING}": of(present, {"meeting_name": "Renamed"}),
    f"GET {MEETING}/attendance": of(held),
    f"GET {MEETING}/attendance/export": of(held),
    f"GET {MEETING}/calendar": lambda: (weekly()[0], None),
    f"GET {MEETING}/occurrences": lambda: (weekly()[0], None),
    f"POST {MEETING}/start": lambda: ({"meeting_id": planned()}, None),
    f"POST {MEETING}/resume": lambda: (after(present, "pause"), None),
    f"POST {MEETING}/reopen": lambda: (after(present, "end"), None),
    f"POST {MEETING}/participants": of(present, {"participants": ["bob"]}),
    f"POST {MEETING}/search-users": of(present, {"query": "bob"}),
    f"PUT {MEETING}/waiting-room/message": of(present, {"message": "We start at nine."}),
    f"DELETE {MEETING}/breakout-rooms": of(breakout_room),
    f"POST {MEETING}/recordings/pause": of(recording),
    f"POST {MEETING}/recordings/resume": lambda: (after(recording, "recordings/pause"), None),
    f"POST {MEETING}/recordings/stop": of(recording),
    f"PUT {MEETING}/recordings/{{recording_id}}/share": of(recorded, {"audience": "anyone"}),
    f"DELETE {MEETING}/recordings/{{recording_id}}/share": of(recorded),
}
# For each operation that requires a query, a function that creates it.
QUERIES = {
    "GET /api/calendar.ics": lambda: {"token": ask("POST", "/api/me/calendar")["url"].split("token=")[1]},
    "GET /api/people": lambda: {"q": "bob"},
    f"GET {MEETING}/recordings/search": lambda: {"q": "morning"},
    f"PUT {MEETING}/whiteboards/{{whiteboard_id}}/slides/{{page}}": lambda: dict(SLIDE_QUERY),
}
# These always get an object of their own, because other requests still need the existing ones.
DESTROYS = {
    "POST /api/meeting/{meeting_id}/end": lambda: {"meeting_id": meeting()},
    "DELETE /api/meeting/{meeting_id}": lambda: {"meeting_id": planned()},
    # The first node must keep accepting participants.
    "POST /api/nodes/{node_id}/drain": lambda: {"node_id": SECOND_NODE},
    "DELETE /api/nodes/{node_id}/drain": lambda: {"node_id": SECOND_NODE},
    "DELETE /api/people/{user_id}": lambda: {"user_id": member()[0]["user_id"]},
}


def valid_request(label):
    """The path parameters, the query and the body, which is `None` if an empty one is enough."""
    if label in DESTROYS:
        path, body = DESTROYS[label](), None
    else:
        path, body = GOOD.get(label, live if MEETING in label else of(dict))()
    return {name: value for name, value in path.items() if f"{{{name}}}" in label}, QUERIES.get(label, dict)(), body
