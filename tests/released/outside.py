"""A mail server and a language model, which `college.py` needs to make registrations and summaries."""

import contextlib
import json
import threading
from collections.abc import Iterator
from email import message_from_bytes, policy
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import StreamRequestHandler, ThreadingTCPServer

MAIL_PORT, MODEL_PORT = 47125, 47126
OUTSIDE_SETTINGS = {
    "mail.smtp": f"smtp://127.0.0.1:{MAIL_PORT}",
    "mail.from": "plenary@example.org",
    "summary.url": f"http://127.0.0.1:{MODEL_PORT}/v1",
    "summary.model": "scripted",
}


class Model(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        content = json.dumps({"points": [{"line": 1, "type": "decision", "text": "Lenses come next."}]})
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"choices": [{"message": {"content": content}}]}).encode())


@contextlib.contextmanager
def outside_services() -> Iterator[list[str]]:
    """Yields the texts of the emails that have arrived."""
    texts: list[str] = []

    class Mail(StreamRequestHandler):
        def handle(self) -> None:
            self.wfile.write(b"220 ready\r\n")
            while command := self.rfile.readline().decode():
                if command.startswith("DATA"):
                    self.wfile.write(b"354 send it\r\n")
                    mail = message_from_bytes(b"".join(iter(self.rfile.readline, b".\r\n")), policy=policy.default)
                    texts.append(mail.get_body(("plain",)).get_content())
                self.wfile.write(b"250 ok\r\n")

    ThreadingTCPServer.allow_reuse_address = ThreadingTCPServer.daemon_threads = True
    with (
        ThreadingTCPServer(("127.0.0.1", MAIL_PORT), Mail) as mail,
        ThreadingHTTPServer(("127.0.0.1", MODEL_PORT), Model) as model,
        contextlib.ExitStack() as serving,
    ):
        for server in (mail, model):
            threading.Thread(target=server.serve_forever, daemon=True).start()
            serving.callback(server.shutdown)
        yield texts
