"""Fills every parameter and field in `/openapi.json`, the CSV import, and what a calendar feed is made of."""

import re
from collections.abc import Iterator
from functools import partial
from urllib.parse import quote

from .clients import Probe, Scene, Send, outcome, request
from .values import OBJECTS, OFFERS, TEXTS, Json, Schemas, encoded, text

JSON = "application/json"
BODY_BYTES = 544 * 1024
# A URL has at most 64 KiB, and percent-encoding makes a text up to three times as long.
URL_BYTES = 23_000
# How to create the record for a path parameter.
RECORDS: dict[str, tuple[str, Json]] = {
    "message_id": ("chat", {"message": "Hello"}),
    "poll_id": ("polls", {"question": "Which?", "options": ["a", "b"]}),
    "question_id": ("questions", {"text": "Why?"}),
    "whiteboard_id": ("whiteboards", {}),
    "recording_id": ("recordings/start", {}),
}
TABLES = {
    "people": ("email,name,note\n", f"#@b.invalid,Ada King,{'a' * 1600}\n", ""),
    "short rows": ("", "#@b.invalid\n", ""),
    "wide rows": ("email,name\n", "a," * 450 + "#@b.invalid\n", ""),
    "long cells": ("email;role\n", "a," * 900 + "@;" + "\ufdfa" * 600 + "\n", ""),
    "empty rows": ("", ",,,,,,,\r\n", "a@b.invalid"),
    "one row": ("", ",", "a@b.invalid"),
    "open quote": ('email\n"', "a,", "@"),
}


def sender(scene: Scene, method: str, path: str, kind: str, value: Json) -> Send:
    body = encoded(value) if kind == JSON else value.encode()
    return lambda: outcome(*request(scene.port, scene.user, method, path, body, kind))


def url_sender(scene: Scene, method: str, path: str, value: Json) -> Send:
    return sender(scene, method, path.replace("#", quote(str(value), safe="")), JSON, {})


def record(scene: Scene, name: str) -> str:
    if name in RECORDS:
        path, fields = RECORDS[name]
        return str(scene.call("post", f"{scene.path}/{path}", **fields)["id"])
    if name == "webhook_id":
        # Events go to the node itself.
        url = f"http://127.0.0.1:{scene.port}/livez"
        return str(scene.call("post", "/api/webhooks", url=url, events=["meeting.deleted"])["id"])
    known = {"meeting_id": scene.meeting, "participant_id": scene.participant, "file_name": "chat.txt"}
    return str(known.get(name, f"{name.removesuffix('_id')}_{'0' * 32}"))


def operation_probes(scene: Scene, schemas: Schemas, method: str, route: str, operation: Json) -> Iterator[Probe]:
    title = f"{method.upper()} {route}"
    ids = {name: record(scene, name) for name in re.findall(r"{(\w+)}", route)}
    path = route.format(**ids)
    for kind, content in operation.get("requestBody", {}).get("content", {}).items():
        prepare = partial(sender, scene, method, path, kind)
        if kind == JSON:
            for field, pattern, fill in schemas.places(content["schema"]):
                yield Probe(f"{title} {field}", pattern, BODY_BYTES, fill, prepare)
        elif "sdp" in kind:
            yield from (Probe(f"{title} {name}", name, 256 * 1024, fill, prepare) for name, fill in OFFERS.items())
    for parameter in operation.get("parameters", []):
        name, place = parameter["name"], parameter["in"]
        # All routes below a meeting read its id in the same way.
        if place == "query" or (place == "path" and route.endswith(f"{{{name}}}")):
            target = f"{path}?{name}=#" if place == "query" else route.format(**ids | {name: "#"})
            for _, pattern, fill in schemas.places({**parameter["schema"], "type": "string"}):
                yield Probe(f"{title} ?{name}", pattern, URL_BYTES, fill, partial(url_sender, scene, method, target))


def probes(port: int) -> Iterator[Probe]:
    scene = Scene(port)
    document = scene.call("get", "/openapi.json")
    schemas = Schemas(document, {"rrule": "FREQ=DAILY", "timezone": "UTC", "options": ["a", "b"]})
    for name, fill in OBJECTS.items():
        yield Probe(f"JSON {name}", name, BODY_BYTES, fill, partial(sender, scene, "post", "/api/auth/login", JSON))
    form = partial(sender, scene, "post", "/api/auth/login", "application/x-www-form-urlencoded")
    for unit in ("a&", "#=1&", "%41"):
        yield Probe("form", unit, BODY_BYTES, partial(text, ("", unit, "")), form)
    for route, methods in document["paths"].items():
        for method, operation in methods.items():
            has_query = any(one["in"] == "query" for one in operation.get("parameters", []))
            if has_query or "requestBody" in operation or route.endswith("}"):
                # Requests that succeed can end the meeting or delete its host.
                yield from operation_probes(Scene(port), schemas, method, route, operation)


def imports(port: int) -> Iterator[Probe]:
    scene = Scene(port)
    prepare = partial(sender, scene, "post", "/api/auth/invitations/import?dry_run=true", "text/csv")
    yield from (Probe("CSV file", name, 8_000_000, partial(text, parts), prepare) for name, parts in TABLES.items())
    paste = partial(sender, scene, "post", "/api/addresses", JSON)
    for name, parts in TEXTS.items():
        yield Probe("pasted addresses", name, 150_000, partial(text, parts), lambda value: paste({"text": value}))


def calendars(port: int) -> Iterator[Probe]:
    def prepare(description: str) -> Send:
        scene, days = Scene(port), [4_102_444_800 + day * 86_400 for day in range(366)]
        moved = [{"original_start_time": day, "start_time": day + 3600} for day in days]
        recurrence = {"rrule": "FREQ=DAILY", "timezone": "UTC", "moved": moved}
        series = {"meeting_description": description[:5000], "meeting_start_time": days[0], "recurrence": recurrence}
        scene.call("post", "/api/meeting", meeting_name="M", **series)
        url = scene.call("post", "/api/me/calendar")["url"]
        return sender(scene, "get", url[url.index("/api/") :], JSON, {})

    for name in ("ligatures", "words"):
        yield Probe("calendar feed", name, 14_000, partial(text, TEXTS[name]), prepare)
