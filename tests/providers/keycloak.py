"""Signs in at a real Keycloak by OpenID Connect and SAML, with its defaults and only the steps of the manual.

keycloak.py BINARY
"""

import html
import json
import os
import re
import signal
import subprocess
import sys
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from glewlwyd import Browser, free_port
from saml import attribute

from check import check, query_of
from local_cluster.basics import ROOT, until
from local_cluster.node import Node
from local_cluster.results import scratch_folder

REALM, SECRET, PASSWORD = "school", "made-up-for-this-test", "made-up-too"


def send(url: str, body: bytes | None, headers: dict[str, str], method: str | None = None) -> Any:
    """The response, whatever its status. No redirect is followed."""
    opener = urllib.request.OpenerDirector()
    opener.add_handler(urllib.request.HTTPHandler())
    return opener.open(urllib.request.Request(url, body, headers, method=method), timeout=120)


class Keycloak:
    """The requests of its administration console."""

    def __init__(self, url: str) -> None:
        self.url, self.issuer = url, f"{url}/realms/{REALM}"

    def token(self) -> str:
        form = {"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": PASSWORD}
        with suppress(urllib.error.URLError, ValueError, KeyError):
            url = f"{self.url}/realms/master/protocol/openid-connect/token"
            return str(json.load(send(url, urlencode(form).encode(), {}))["access_token"])
        return ""

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """Returns the response's JSON, or else the id of what it has created."""
        headers = {"Authorization": f"Bearer {self.token()}", "Content-Type": "application/json"}
        content = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
        response = send(f"{self.url}/admin/{path}", content, headers, method)
        text = response.read()
        if response.status >= 400:
            raise RuntimeError(f"{method} {path}: {response.status} {text}")
        return json.loads(text) if text else response.headers.get("Location", "").rpartition("/")[2]

    def realm(self, method: str, path: str, body: object = None) -> Any:
        return self.ask(method, f"realms/{REALM}/{path}", body)

    def add_user(self, login: str, name: str, groups: list[str]) -> str:
        first, last = name.split()
        user = {"username": login, "firstName": first, "lastName": last, "email": f"{login}@example.org"}
        details = {"enabled": True, "emailVerified": True, "groups": groups}
        return str(
            self.realm("POST", "users", user | details | {"credentials": [{"type": "password", "value": PASSWORD}]})
        )

    def sign_in(self, url: str, login: str) -> Any:
        """Fills in the form in a new browser, and returns the response to it."""
        cookies: dict[str, str] = {}

        def visit(url: str, form: bytes | None = None) -> Any:
            response = send(url, form, {"Cookie": "; ".join(cookies.values())})
            for cookie in response.headers.get_all("Set-Cookie", []):
                cookies[cookie.partition("=")[0]] = cookie.partition(";")[0]
            following = response.headers.get("Location", "")
            return visit(following) if following.startswith(self.url) else response

        page = visit(url).read().decode()
        return visit(attribute(page, "action"), urlencode({"username": login, "password": PASSWORD}).encode())


@contextmanager
def running(folder: Path) -> Iterator[Keycloak]:
    port = free_port()
    settings = {"KC_BOOTSTRAP_ADMIN_USERNAME": "admin", "KC_BOOTSTRAP_ADMIN_PASSWORD": PASSWORD, "KC_DB": "dev-mem"}
    command = [str(ROOT / ".run/keycloak/bin/kc.sh"), "start-dev", "--http-host=127.0.0.1", f"--http-port={port}"]
    with (
        (folder / "keycloak.log").open("w") as log,
        subprocess.Popen(command, env=os.environ | settings, stdout=log, stderr=log, process_group=0) as process,
    ):
        try:
            keycloak = Keycloak(f"http://127.0.0.1:{port}")
            until("Keycloak has started", keycloak.token, 600)
            yield keycloak
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def add_open_id_client(keycloak: Keycloak, site: str) -> None:
    logout = {"backchannel.logout.url": f"{site}/api/auth/sso/logout"}
    client = {"clientId": "plenary", "publicClient": False, "secret": SECRET, "redirectUris": [f"{site}/login"]}
    keycloak.realm("POST", "clients", client | {"frontchannelLogout": False, "attributes": logout})
    keycloak.realm("POST", "roles", {"name": "meeting-admin"})
    group = keycloak.realm("POST", "groups", {"name": "it-staff"})
    keycloak.realm("POST", f"groups/{group}/role-mappings/realm", [keycloak.realm("GET", "roles/meeting-admin")])
    (scope,) = (one for one in keycloak.realm("GET", "client-scopes") if one["name"] == "roles")
    (mapper,) = (one for one in scope["protocolMappers"] if one["name"] == "realm roles")
    mapper["config"]["id.token.claim"] = "true"
    keycloak.realm("PUT", f"client-scopes/{scope['id']}/protocol-mappers/models/{mapper['id']}", mapper)


def add_saml_client(keycloak: Keycloak, site: str) -> None:
    metadata = Browser().expect("GET", f"{site}/saml/metadata").text
    imported = keycloak.realm("POST", "client-description-converter", metadata)
    imported["attributes"]["saml.client.signature"] = "false"
    client = keycloak.realm("POST", "clients", imported)
    server = keycloak.ask("GET", "serverinfo")
    mappers = [one for one in server["builtinProtocolMappers"]["saml"] if one["name"].startswith("X500 ")]
    (groups,) = (one for one in server["protocolMapperTypes"]["saml"] if one["name"] == "Group list")
    defaults = {one["name"]: str(one["defaultValue"]) for one in groups["properties"] if "defaultValue" in one}
    config = defaults | {"attribute.name": "member"}
    mappers.append({"name": "groups", "protocol": "saml", "protocolMapper": groups["id"], "config": config})
    keycloak.realm("POST", f"clients/{client}/protocol-mappers/add-models", mappers)


def sign_in(keycloak: Keycloak, site: str, label: str, login: str) -> Browser:
    browser = Browser()
    providers = browser.expect("GET", f"{site}/api/auth/methods").json()["data"]["providers"]
    (provider,) = (one["id"] for one in providers if label in one.values())
    url = browser.expect("POST", f"{site}/api/auth/sso/start", {"provider": provider}).json()["data"]["url"]
    response = keycloak.sign_in(url, login)
    if label == "SAML":
        fields = dict(re.findall(r'name="(\w+)" value="([^"]*)"', response.read().decode()))
        result = {"saml_response": html.unescape(fields["SAMLResponse"]), "state": html.unescape(fields["RelayState"])}
    else:
        result = query_of(response.headers["Location"])
    browser.expect("POST", f"{site}/api/auth/sso/finish", result)
    return browser


def run(node: Node, keycloak: Keycloak) -> None:
    listen = {f"{name}.listen": f"127.0.0.1:{free_port()}" for name in ("http", "control", "media_link", "media")}
    site = f"http://{listen['http.listen']}"
    keycloak.ask("POST", "realms", {"realm": REALM, "enabled": True})
    add_open_id_client(keycloak, site)
    ada, tess = keycloak.add_user("ada", "Ada Lovelace", ["/it-staff"]), keycloak.add_user("tess", "Tess Varga", [])
    node.settings = listen | {"http.url": site, "media.workers": 1}
    node.environment["NO_PROXY"] = "127.0.0.1"
    node.home.mkdir()
    node.config.write_text(f"""
        [[auth.issuers]]
        label = "OpenID Connect"
        issuer = "{keycloak.issuer}"
        client_id = "plenary"
        client_secret = "{SECRET}"
        claims = {{ user_type = "realm_access.roles" }}
        admins = ["meeting-admin"]

        [[auth.saml]]
        label = "SAML"
        metadata = "{keycloak.issuer}/protocol/saml/descriptor"
        admins = ["/it-staff"]
    """)
    node.start("--init")
    node.until_ready()
    add_saml_client(keycloak, site)

    def me(browser: Browser) -> list[str | None]:
        user = browser.expect("GET", f"{site}/api/me").json()["data"]
        return [user[key] for key in ("user_id", "name", "email", "user_type")]

    for label in ("SAML", "OpenID Connect"):
        admin, teacher = (sign_in(keycloak, site, label, login) for login in ("ada", "tess"))
        check(f"{label}: an administrator", me(admin)[1:], ["Ada Lovelace", "ada@example.org", "admin"])
        check(f"{label}: another user", me(teacher)[1:], ["Tess Varga", "tess@example.org", None])
        former = me(teacher)[0]
        keycloak.realm("DELETE", f"users/{tess}")
        tess = keycloak.add_user("tess", "Tess Varga", [])
        check(
            f"{label}: a reused username is a new user", me(sign_in(keycloak, site, label, "tess"))[0] != former, True
        )

    keycloak.realm("POST", f"users/{ada}/logout")
    until("a sign-out at Keycloak ends the session", lambda: admin.ask("GET", f"{site}/api/me").status == 401, 60)


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    binary = Path(sys.argv[1]).resolve()
    with scratch_folder("providers") as folder, running(folder) as keycloak, Node(binary, folder / "node-1") as node:
        run(node, keycloak)


if __name__ == "__main__":
    main()
