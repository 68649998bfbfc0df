"""Fills the headers that a node reads."""

from collections.abc import Iterator
from functools import partial

from .clients import Probe, Scene, Send, exchange, outcome
from .rest import JSON
from .values import text

HEAD_BYTES = 128 * 1024
# The start of each header, and what a list of its values repeats.
HEADERS = {
    "Accept": ("", "text/html;q=0.1,"),
    "Accept-Encoding": ("", "gzip;q=0.1,"),
    "Accept-Language": ("", "de-CH;q=0.1,"),
    "Authorization": ("Bearer ", "e30."),
    "Content-Disposition": ("attachment; filename=", "a;"),
    "Content-Type": ("application/json; charset=", "a;"),
    "Cookie": ("", "plenary_provider=a; "),
    "Forwarded": ("for=", "127.0.0.1,for="),
    "Host": ("", "a."),
    "Idempotency-Key": ("", "a,"),
    "If-Match": ("", '"1",'),
    "If-None-Match": ("", 'W/"1",'),
    "Origin": ("https://", "a."),
    "Plenary-Invitation": ("", "a."),
    "Range": ("bytes=", "#-#,"),
    "User-Agent": ("Mozilla/5.0 ", "Chrome/1 ("),
    "X-Forwarded-For": ("", "127.0.0.1,"),
    "X-Request-Id": ("", "a-"),
}


def sender(scene: Scene, method: str, path: str, name: str, value: str) -> Send:
    headers = {"Authorization": f"Bearer {scene.user}", "Content-Type": JSON, name: value}
    return lambda: outcome(*exchange(scene.port, method, path, b"" if method == "get" else b"{}", headers)[:2])


def probes(port: int) -> Iterator[Probe]:
    scene = Scene(port)
    file = scene.call("post", f"{scene.path}/files?name=a.txt")["files"][0]["id"]
    routes = {
        "page": ("get", "/"),
        "preview": ("get", f"{scene.path}/preview"),
        "download": ("get", f"{scene.path}/files/{file}"),
        "upload": ("post", f"{scene.path}/files"),
        "update": ("patch", scene.path),
        "join": ("post", f"{scene.path}/join"),
    }
    for route, (method, path) in routes.items():
        for name, (start, item) in HEADERS.items():
            for pattern, unit in {"list": item, "letters": "a", "commas": ",", "ligatures": "\ufdfa"}.items():
                fill = partial(text, (start, unit, item.rstrip(",").replace("#", "0")))
                yield Probe(f"{route} {name}", pattern, HEAD_BYTES, fill, partial(sender, scene, method, path, name))
