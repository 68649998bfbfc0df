"""A private network with a DNS server, Pebble as the certificate authority, and a host for each node.

This process runs in namespaces of its own (see `check.py`), so nothing can reach another machine or outlive it.
"""

import base64
import http.client
import http.server
import json
import os
import re
import socket
import ssl
import subprocess
import threading
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from local_cluster import basics
from local_cluster import node as launcher
from local_cluster.network import MACHINE, Network, run

SUBNET, HOSTS = "10.78.0", 4
# The address of the DNS server, the authority and the clients.
HUB = f"{SUBNET}.{MACHINE}"
DEADLINE_SECONDS = 90
# The key for the external account binding, in base64url.
BINDING_KEY = "c2VjcmV0LWtleS1mb3ItdGhlLWFjY291bnQtYmluZGluZw"

until = partial(basics.until, seconds=DEADLINE_SECONDS)


class Testbed:
    """The hosts, the DNS server, and a private authority for the certificates that don't come by ACME."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.network = Network.with_gateway(folder, SUBNET, HOSTS)
        (folder / "resolv.conf").write_text(f"nameserver {HUB}\n")
        run("mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf")
        unused = [f"-{name}=" for name in ("defaultIPv4", "defaultIPv6", "http01", "https01", "tlsalpn01")]
        self.start("dns", "pebble-challtestsrv", f"-dns01={HUB}:53", "-management=127.0.0.1:8055", *unused)
        until("the DNS server runs", lambda: self.point("acme.test", HUB) or socket.gethostbyname("acme.test"))
        # Python's strict verification rejects an authority without a key usage.
        self.openssl("root", "-subj", "/CN=Test root", "-addext", "keyUsage=critical,keyCertSign")
        # The roots that nodes and clients trust.
        self.roots = folder / "roots.pem"
        self.roots.write_text((folder / "root.pem").read_text())

    def start(self, name: str, *command: str | Path, **environment: str) -> subprocess.Popen[bytes]:
        """Starts a program that writes to NAME.log. It inherits neither proxies nor settings."""
        with (self.folder / f"{name}.log").open("ab") as log:
            variables = {"PATH": os.environ["PATH"], **environment}
            return subprocess.Popen(command, env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def point(self, name: str, address: str) -> None:
        """Makes a name resolve to this address only."""
        for path, body in [("clear-a", {"host": name}), ("add-a", {"host": name, "addresses": [address]})]:
            connection = http.client.HTTPConnection("127.0.0.1", 8055)
            connection.request("POST", f"/{path}", json.dumps(body))
            assert connection.getresponse().status == 200

    def openssl(self, name: str, *options: str | Path) -> tuple[Path, Path]:
        files = self.folder / f"{name}.pem", self.folder / f"{name}.key"
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", files[1]]
        run("openssl", "req", "-x509", *key, "-out", files[0], *options)
        return files

    def issue(self, name: str, *domains: str) -> tuple[Path, Path]:
        """Writes a certificate and its key to NAME.pem and NAME.key."""
        names = "subjectAltName=" + ",".join(f"DNS:{domain}" for domain in domains)
        issuer = ["-CA", self.folder / "root.pem", "-CAkey", self.folder / "root.key"]
        return self.openssl(
            name, "-subj", "/CN=Test", *issuer, "-addext", names, "-addext", "basicConstraints=CA:FALSE"
        )

    @contextmanager
    def balancer(self, name: str, addresses: list[str]) -> Iterator[None]:
        """Runs the manual's HAProxy example on the hub. Of these nodes, only one may be running, and none ready."""
        manual = (Path(__file__).resolve().parents[2] / "docs/operators/load-balancing.md").read_text()
        example = manual.split("```haproxy\n")[1].split("```")[0]
        example = example.replace("bind :", f"bind {HUB}:").replace("meet.example.org", name)
        config = self.folder / "haproxy.cfg"
        config.write_text(re.sub(r"192\.0\.2\.1(\d)", lambda found: addresses[int(found[1])], example))
        haproxy = self.start("haproxy", "haproxy", "-db", "-f", config)
        try:
            failed_checks = 2 * len(addresses) - 1
            until("HAProxy has checked the nodes", lambda: self.log("haproxy").count(" is DOWN") == failed_checks)
            yield
        finally:
            haproxy.terminate()
            haproxy.wait(DEADLINE_SECONDS)

    def trust(self) -> ssl.SSLContext:
        return ssl.create_default_context(cafile=self.roots)

    def get(self, url: str) -> bytes:
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.trust())
        )
        with opener.open(url, timeout=DEADLINE_SECONDS) as response:
            return response.read()


class Pebble:
    """A certificate authority that really validates every order."""

    def __init__(self, testbed: Testbed, port: int, lifetime_seconds: int, needs_binding: bool = False) -> None:
        self.testbed, self.port, name = testbed, port, f"pebble-{port}"
        self.directory = f"https://acme.test:{port}/dir"
        self.files = testbed.issue(name, "acme.test")
        settings = {
            "listenAddress": f"{HUB}:{port}",
            "managementListenAddress": f"{HUB}:{port + 1}",
            "certificate": str(self.files[0]),
            "privateKey": str(self.files[1]),
            "tlsPort": 443,
            "certificateValidityPeriod": lifetime_seconds,
            "externalAccountBindingRequired": needs_binding,
            "externalAccountMACKeys": {"school": BINDING_KEY},
        }
        config = testbed.folder / f"{name}.json"
        config.write_text(json.dumps({"pebble": settings}))
        predictable = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}
        testbed.start(name, "pebble", "-config", config, "-dnsserver", f"{HUB}:53", **predictable)

    def until_trusted(self) -> None:
        """Waits until it runs, and adds its root to the trusted ones."""
        root = until("Pebble runs", lambda: self.testbed.get(self.directory) and self.manage("roots/0"))
        self.testbed.roots.write_bytes(self.testbed.roots.read_bytes() + root)

    def manage(self, path: str) -> bytes:
        return self.testbed.get(f"https://acme.test:{self.port + 1}/{path}")


class Front(http.server.ThreadingHTTPServer):
    """A proxy in front of Pebble. It adds renewal information (RFC 9773), which Pebble 2.4 lacks, and faults."""

    def __init__(self, pebble: Pebble, port: int) -> None:
        super().__init__((HUB, port), FrontHandler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*pebble.files)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.pebble, self.url = pebble, f"https://acme.test:{port}"
        # The number of requests, by the first segment of the path.
        self.requests: Counter[str] = Counter()
        # The serial numbers of the certificates that are to be renewed now.
        self.due: set[int] = set()
        # Gets the first segment of the path and the client's address, and returns whether to refuse with 429.
        self.refuses: Callable[[str, str], bool] = lambda _resource, _client: False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: Any) -> None:
        """Ignores the broken connections of killed nodes."""


class FrontHandler(http.server.BaseHTTPRequestHandler):
    server: Front

    def handle_any(self) -> None:
        front, resource = self.server, self.path.split("/")[1]
        request = self.rfile.read(int(self.headers.get("content-length", 0)))
        front.requests[resource] += 1
        if front.refuses(resource, self.client_address[0]):
            problem = {"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many certificates"}
            return self.reply(429, {"Retry-After": "7200"}, json.dumps(problem).encode())
        if resource == "advice":
            serial = int.from_bytes(base64.urlsafe_b64decode(self.path.rsplit(".", 1)[1] + "=="))
            year = 2000 if serial in front.due else 2999
            window = {"start": f"{year}-01-01T00:00:00Z", "end": f"{year}-01-02T00:00:00Z"}
            return self.reply(200, {"Retry-After": "1"}, json.dumps({"suggestedWindow": window}).encode())
        # Pebble builds its URLs from the header Host, so all requests come back here.
        pebble = http.client.HTTPSConnection("acme.test", front.pebble.port, context=front.pebble.testbed.trust())
        pebble.request(self.command, self.path, request, dict(self.headers))
        response = pebble.getresponse()
        body = response.read()
        if resource == "dir":
            body = json.dumps({**json.loads(body), "renewalInfo": f"{front.url}/advice"}).encode()
        headers = {name: value for name in ("Replay-Nonce", "Location") if (value := response.getheader(name))}
        return self.reply(response.status, headers, body)

    do_GET = do_HEAD = do_POST = handle_any

    def reply(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        """Stays quiet, since Pebble logs the requests."""


class Node(launcher.Node):
    """A host with one node, which uses its default ports."""

    def __init__(self, testbed: Testbed, binary: Path, number: int) -> None:
        super().__init__(binary, testbed.folder / f"node-{number}")
        self.testbed, self.address = testbed, testbed.network.address(number)
        self.wrapper = ["ip", "netns", "exec", testbed.network.namespace(number)]
        # A call must hold a connection with each node's certificate.
        self.settings = {**launcher.NO_LOAD_LIMITS, "media.placement": "arrival"}

    def start(self, *arguments: str, **environment: str) -> int:
        """Starts the node. It inherits neither proxies nor settings."""
        self.environment = {"PATH": os.environ["PATH"], "SSL_CERT_FILE": str(self.testbed.roots), **environment}
        return super().start(*arguments)

    def warning(self, words: str) -> str | None:
        """The warning about certificates that has these words."""
        warnings = (one["message"] for one in self.status()["warnings"] if one["kind"] == "certificate")
        return next((message for message in warnings if words in message), None)

    def serial(self, name: str) -> int:
        """The serial number of the certificate that the node serves for a name. It must be valid and trusted."""
        with (
            socket.create_connection((self.address, 443), timeout=10) as plain,
            self.testbed.trust().wrap_socket(plain, server_hostname=name) as secure,
        ):
            return int(secure.getpeercert()["serialNumber"], 16)
