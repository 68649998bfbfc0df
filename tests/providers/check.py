"""Signs in and out at a real identity provider, Glewlwyd. tests/providers/install unpacks it.

check.py BINARY
"""

import sys
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from glewlwyd import CLIENT, SECRET, Browser, Glewlwyd, free_port, running

from local_cluster.basics import Failure, until
from local_cluster.node import Node
from local_cluster.results import scratch_folder


def check(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise Failure(f"{what}: expected {expected!r}, but found {found!r}")
    print(f"ok  {what}")


def query_of(url: str) -> dict[str, str]:
    return dict(parse_qsl(urlsplit(url).query))


class Visitor:
    """A person who is signed in at the provider."""

    def __init__(self, site: str, provider: Glewlwyd, login: str) -> None:
        self.site, self.provider = site, provider
        self.here, self.there = Browser(), provider.sign_in(login)

    def data(self, method: str, path: str, body: object = None) -> Any:
        return self.here.expect(method, f"{self.site}/api/{path}", body).json()["data"]

    def authorize(self, prefix: str, there: Browser) -> Any:
        """Goes through the sign-in whose two routes begin with `prefix`."""
        (listed,) = self.data("GET", "auth/methods")["providers"]
        started = self.data("POST", f"{prefix}/start", {"provider": listed["id"]})
        # The provider's sign-in page adds this parameter when the user continues.
        response = query_of(there.expect("GET", f"{started['url']}&g_continue").location)
        return self.data("POST", f"{prefix}/finish", response | {"test": started.get("test")})

    def sign_in(self) -> None:
        self.authorize("auth/sso", self.there)

    def me(self) -> list[str | None] | None:
        response = self.here.ask("GET", f"{self.site}/api/me")
        if response.status == 401:
            return None
        return [response.json()["data"][key] for key in ("name", "email", "user_type")]

    def end_session_at_provider(self) -> None:
        session = self.there.cookies["GLEWLWYD2_OIDC_SID"]
        self.there.expect("DELETE", f"{self.provider.issuer}/session/{session}/")


def configure(node: Node, address: str, provider: Glewlwyd, more: str = "") -> None:
    node.home.mkdir(exist_ok=True)
    node.environment["NO_PROXY"] = "127.0.0.1"
    listen = {f"{name}.listen": f"127.0.0.1:{free_port()}" for name in ("control", "media_link", "media")}
    node.settings = node.settings or listen | {"http.listen": address, "media.workers": 1}
    node.config.write_text(f"""
        [[auth.issuers]]
        issuer = "{provider.issuer}"
        client_id = "{CLIENT}"
        client_secret = "{SECRET}"
        claims = {{ user_type = "groups" }}
        admins = ["meeting-admin"]
        {more}
    """)


def run(node: Node, provider: Glewlwyd) -> None:
    address = f"127.0.0.1:{free_port()}"
    site = f"http://{address}"
    provider.add_client(site)
    provider.add_user("ada", "Ada Lovelace", ["staff", "meeting-admin"])
    provider.add_user("emile", "Émile Borel", ["student"])
    configure(node, address, provider)
    node.start("--init")
    node.until_ready()

    laptop, phone = Visitor(site, provider, "ada"), Visitor(site, provider, "ada")
    laptop.sign_in()
    phone.sign_in()
    check("an administrator signs in", laptop.me(), ["Ada Lovelace", None, "admin"])
    check("the log says why the address is ignored", node.log().count("trust_emails = true"), 1)

    test = laptop.authorize("auth/sso/test", provider.sign_in("emile"))
    check("a test shows the user", [test["user"]["name"], test["user"]["user_type"]], ["Émile Borel", "student"])
    check("a test shows the claims", test["received"][0]["claims"]["email"], "emile@example.org")
    check("a test explains", [note["code"] for note in test["notes"]], ["email_unverified", "not_admin"])
    check("a test creates no user", laptop.data("GET", "users")["total"], 1)

    phone.end_session_at_provider()
    until("the provider has ended the session", lambda: phone.me() is None, 60)
    node.kill()
    configure(node, address, provider, "trust_emails = true")
    node.start()
    node.until_ready()
    check(
        "after a restart, only that session is over", [phone.me(), laptop.me()], [None, ["Ada Lovelace", None, "admin"]]
    )

    student = Visitor(site, provider, "emile")
    student.sign_in()
    check("a trusted address counts", student.me(), ["Émile Borel", "emile@example.org", "student"])
    page = student.there.expect("GET", student.data("POST", "auth/logout")["provider_url"]).location
    asked = [query_of(page).get(key) for key in ("prompt", "callback_url")]
    check("the provider offers to sign out", [student.me(), *asked], [None, "end_session", f"{site}/login"])


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    binary = Path(sys.argv[1]).resolve()
    with scratch_folder("providers") as folder, running(folder) as provider, Node(binary, folder / "node-1") as node:
        run(node, provider)


if __name__ == "__main__":
    main()
