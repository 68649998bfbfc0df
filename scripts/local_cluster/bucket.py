"""A stand-in for S3 that keeps small objects in a folder. It checks no credentials, lists no objects, and has no
multipart uploads, which files above 5 MiB need.

    bucket.py FOLDER DESCRIPTOR    serves the listening socket with this file descriptor
"""

import email.utils
import hashlib
import http.server
import pathlib
import re
import socket
import sys


class Bucket(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    @property
    def file(self) -> pathlib.Path:
        return pathlib.Path(sys.argv[1], hashlib.sha256(self.path.encode()).hexdigest())

    def respond(self, status: int, body: bytes = b"", content_range: str | None = None) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", f'"{self.file.name}"')
        self.send_header("Last-Modified", email.utils.formatdate(usegmt=True))
        if content_range is not None:
            self.send_header("Content-Range", content_range)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_PUT(self) -> None:
        self.file.write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond(200)

    def do_DELETE(self) -> None:
        self.file.unlink(missing_ok=True)
        self.respond(204)

    def do_GET(self) -> None:
        if "list-type=" in self.path:
            self.respond(200, b"<ListBucketResult></ListBucketResult>")
        elif not self.file.exists():
            self.respond(404, b"<Error><Code>NoSuchKey</Code></Error>")
        elif wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", "")):
            content = self.file.read_bytes()
            first, last = int(wanted[1]), min(int(wanted[2]), len(content) - 1)
            self.respond(206, content[first : last + 1], f"bytes {first}-{last}/{len(content)}")
        else:
            self.respond(200, self.file.read_bytes())

    def do_HEAD(self) -> None:
        self.do_GET()


if __name__ == "__main__":
    pathlib.Path(sys.argv[1]).mkdir(exist_ok=True)
    server = http.server.ThreadingHTTPServer(("", 0), Bucket, bind_and_activate=False)
    server.socket = socket.socket(fileno=int(sys.argv[2]))
    server.serve_forever()
