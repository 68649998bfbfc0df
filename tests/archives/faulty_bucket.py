"""A bucket on loopback that lists its objects, and can be slow and fail at random."""

import contextlib
import random
import re
import threading
import time
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qs, urlsplit

from fake_bucket import FakeBucket

ROOT = "/files/"
DELAY_MAX_SECONDS = 0.15


class FaultyBucket(FakeBucket):
    def __init__(self, seed: int) -> None:
        super().__init__()
        self.RequestHandlerClass = Handler
        self.random = random.Random(seed)
        # The share of the requests that fail. Half of those still take effect.
        self.failures = 0.0
        self.refuses_deletions = False
        # While this is held, no object changes.
        self.lock = threading.Lock()

    def contents(self) -> dict[str, bytes]:
        with self.lock:
            return dict(self.objects)


class Handler(BaseHTTPRequestHandler):
    server: FaultyBucket

    def do_PUT(self) -> None:
        length = int(self.headers["content-length"])
        content = self.rfile.read(length)
        if len(content) == length:
            self.change(content)

    def do_DELETE(self) -> None:
        if self.server.refuses_deletions:
            self.respond(403)
        else:
            self.change(None)

    def change(self, content: bytes | None) -> None:
        before, after = self.fails(), self.fails()
        if not before:
            with self.server.lock:
                if content is None:
                    self.server.objects.pop(self.path, None)
                else:
                    self.server.objects[self.path] = content
        self.respond(500 if before or after else 200)

    def do_GET(self) -> None:
        content, query = self.server.objects.get(self.path), parse_qs(urlsplit(self.path).query)
        if self.fails():
            self.respond(500)
        elif "list-type" in query:
            self.respond(200, self.listing(ROOT + query["prefix"][0]))
        elif content is None:
            self.respond(404)
        elif part := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("range", "")):
            first, last = int(part[1]), min(int(part[2]), len(content) - 1)
            self.respond(206, content[first : last + 1], f"bytes {first}-{last}/{len(content)}")
        else:
            self.respond(200, content)

    def listing(self, prefix: str) -> bytes:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        rows = [
            f"<Contents><Key>{path.removeprefix(ROOT)}</Key><Size>{len(content)}</Size>"
            f"<LastModified>{now}</LastModified></Contents>"
            for path, content in sorted(self.server.contents().items())
            if path.startswith(prefix)
        ]
        return f"<ListBucketResult>{''.join(rows)}</ListBucketResult>".encode()

    def fails(self) -> bool:
        """Decides about one step of a request, and delays it while the bucket is faulty."""
        if self.server.failures:
            time.sleep(self.server.random.uniform(0, DELAY_MAX_SECONDS))
        return self.server.random.random() < self.server.failures / 2

    def respond(self, status: int, body: bytes = b"", content_range: str = "") -> None:
        self.send_response(status)
        self.send_header("etag", '"1"')
        self.send_header("content-length", str(len(body)))
        if content_range:
            self.send_header("content-range", content_range)
        # The node may have been killed.
        with contextlib.suppress(ConnectionError):
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
