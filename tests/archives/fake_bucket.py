"""A bucket on loopback that can fall silent, or refuse writes. It has only the S3 requests that small objects need."""

import contextlib
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class FakeBucket(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, bytes] = {}
        # While this is cleared, connections are accepted and get no response.
        self.responds = threading.Event()
        self.responds.set()
        self.refuses_writes = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()

    def settings(self) -> dict[str, str]:
        values = {
            "name": "files",
            "endpoint": f"http://127.0.0.1:{self.server_port}",
            "access_key": "key",
            "secret": "secret",
        }
        return {f"storage.bucket.{key}": value for key, value in values.items()}


class Handler(BaseHTTPRequestHandler):
    server: FakeBucket

    def do_PUT(self) -> None:
        content = self.rfile.read(int(self.headers["content-length"]))
        if self.server.refuses_writes:
            self.respond(403, b"", {})
        else:
            self.server.objects[self.path] = content
            self.respond(200, b"", {})

    def do_GET(self) -> None:
        content = self.server.objects.get(self.path)
        if "list-type" in self.path:
            self.respond(200, b"<ListBucketResult></ListBucketResult>", {})
        elif content is None:
            self.respond(404, b"", {})
        elif part := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("range", "")):
            first, last = int(part[1]), min(int(part[2]), len(content) - 1)
            self.respond(206, content[first : last + 1], {"content-range": f"bytes {first}-{last}/{len(content)}"})
        else:
            self.respond(200, content, {})

    def do_DELETE(self) -> None:
        self.server.objects.pop(self.path, None)
        self.respond(204, b"", {})

    def respond(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        self.server.responds.wait()
        self.send_response(status)
        for name, value in {"etag": '"1"', "content-length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        # The node may have given up on this request.
        with contextlib.suppress(ConnectionError):
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
