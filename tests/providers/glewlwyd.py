"""Runs Glewlwyd, an OpenID Connect provider, on loopback. Its pages are not served: the test calls their API."""

import contextlib
import http.client
import json
import os
import secrets
import socket
import sqlite3
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from local_cluster.basics import ROOT, Failure, until

UNPACKED = ROOT / ".run/glewlwyd/usr"
CLIENT, SECRET, SCOPES = "plenary", "made+up/for+this/test==", ["openid", "profile", "email"]
# The administrator in the package's empty database.
FIRST_ADMIN = ("admin", "password")


@dataclass
class Response:
    status: int
    location: str
    text: str

    def json(self) -> Any:
        return json.loads(self.text)


@dataclass
class Browser:
    """Keeps the cookies of one site, and follows no redirects."""

    cookies: dict[str, str] = field(default_factory=dict)

    def ask(self, method: str, url: str, body: object = None) -> Response:
        parts = urlsplit(url)
        cookies = "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)
        headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", "Cookie": cookies}
        with contextlib.closing(http.client.HTTPConnection(parts.netloc, timeout=60)) as connection:
            target = parts._replace(scheme="", netloc="").geturl()
            connection.request(method, target, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            for cookie in response.headers.get_all("Set-Cookie", []):
                name, _, value = cookie.split(";")[0].partition("=")
                self.cookies[name] = value
            return Response(response.status, response.headers.get("Location", ""), response.read().decode())

    def expect(self, method: str, url: str, body: object = None) -> Response:
        response = self.ask(method, url, body)
        if response.status >= 400:
            raise Failure(f"{method} {url}: {response.status} {response.text}")
        return response


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port: int = server.getsockname()[1]
        return port


class Glewlwyd:
    def __init__(self, port: int) -> None:
        self.url = f"http://127.0.0.1:{port}"
        self.api, self.issuer = f"{self.url}/api", f"{self.url}/api/oidc"
        self.admin = Browser()
        self.password = secrets.token_hex()

    def set_up(self, folder: Path) -> None:
        self.admin.expect("POST", f"{self.api}/auth/", dict(zip(("username", "password"), FIRST_ADMIN, strict=True)))
        for scope in SCOPES[1:]:
            self.admin.expect("POST", f"{self.api}/scope/", {"name": scope, "password_required": True})
        self.admin.expect("PUT", f"{self.api}/scope/openid", {"name": "openid", "password_required": True})
        self.add_properties("user", {"groups": True})
        logout = {"backchannel_logout_uri": False, "backchannel_logout_session_required": False}
        self.add_properties("client", logout | {"post_logout_redirect_uris": True})
        key = folder / "key.pem"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
        public = subprocess.run(["openssl", "rsa", "-in", key, "-pubout"], check=True, capture_output=True, text=True)
        parameters = {
            "iss": self.issuer,
            "jwt-type": "rsa",
            "jwt-key-size": "256",
            "key": key.read_text(),
            "cert": public.stdout,
            "jwks-show": True,
            "auth-type-code-enabled": True,
            # Without it, the userinfo endpoint takes every token for expired.
            "access-token-duration": 3600,
            "secret-type": "pairwise",
            "allowed-scope": SCOPES,
            "name-claim": "mandatory",
            "email-claim": "mandatory",
            "claims": [{"name": "groups", "user-property": "groups", "type": "string", "mandatory": True}],
            "pkce-allowed": True,
            "pkce-required": True,
            "session-management-allowed": True,
            "session-cookie-name": "GLEWLWYD2_OIDC_SID",
            "session-cookie-expiration": 3600,
            "back-channel-logout-allowed": True,
        }
        self.admin.expect(
            "POST", f"{self.api}/mod/plugin/", {"module": "oidc", "name": "oidc", "parameters": parameters}
        )

    def add_properties(self, kind: str, are_lists: dict[str, bool]) -> None:
        """Lets the database store more properties of each `user` or `client`."""
        url = f"{self.api}/mod/{kind}/database"
        module = self.admin.expect("GET", url).json()
        for name, is_list in are_lists.items():
            module["parameters"]["data-format"][name] = {"multiple": is_list, "read": True, "write": True}
        self.admin.expect("PUT", url, module)
        self.admin.expect("PUT", f"{url}/reset")

    def add_client(self, site: str) -> None:
        client = {
            "client_id": CLIENT,
            "name": "Plenary",
            "confidential": True,
            "password": SECRET,
            "redirect_uri": [f"{site}/login"],
            "post_logout_redirect_uris": [f"{site}/login"],
            "authorization_type": ["code"],
            "token_endpoint_auth_method": ["client_secret_basic", "client_secret_post"],
            "backchannel_logout_uri": f"{site}/api/auth/sso/logout",
            "backchannel_logout_session_required": "1",
        }
        self.admin.expect("POST", f"{self.api}/client/", client)

    def add_user(self, login: str, name: str, groups: list[str]) -> None:
        user = {"username": login, "name": name, "email": f"{login}@example.org", "groups": groups}
        self.admin.expect("POST", f"{self.api}/user/", user | {"password": self.password, "scope": SCOPES})

    def sign_in(self, login: str) -> Browser:
        """A browser in which the user has entered their password and given their consent."""
        browser = Browser()
        browser.expect("POST", f"{self.api}/auth/", {"username": login, "password": self.password})
        browser.expect("PUT", f"{self.api}/auth/grant/{CLIENT}", {"scope": " ".join(SCOPES)})
        return browser


@contextlib.contextmanager
def running(folder: Path) -> Iterator[Glewlwyd]:
    database, config, port = folder / "glewlwyd.db", folder / "glewlwyd.conf", free_port()
    provider, modules = Glewlwyd(port), UNPACKED / "lib/glewlwyd"
    with contextlib.closing(sqlite3.connect(database)) as connection:
        connection.executescript((UNPACKED / "share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text())
    config.write_text(f"""
        bind_address = "127.0.0.1"
        port = {port}
        external_url = "{provider.url}"
        login_url = "login.html"
        api_prefix = "api"
        log_mode = "file"
        log_level = "DEBUG"
        log_file = "{folder}/glewlwyd.log"
        cookie_secure = 0
        admin_scope = "g_admin"
        profile_scope = "g_profile"
        user_module_path = "{modules}/user"
        client_module_path = "{modules}/client"
        user_auth_scheme_module_path = "{modules}/scheme"
        plugin_module_path = "{modules}/plugin"
        hash_algorithm = "SHA512"
        database = {{ type = "sqlite3"; path = "{database}" }}
    """)
    libraries = os.pathsep.join(map(str, UNPACKED.glob("lib/*-linux-gnu*")))
    environment = os.environ | {"LD_LIBRARY_PATH": libraries, "no_proxy": "127.0.0.1"}
    with subprocess.Popen([UNPACKED / "bin/glewlwyd", "--config-file", config], env=environment) as process:
        try:
            until("Glewlwyd has started", lambda: Browser().ask("GET", f"{provider.url}/config"), 60)
            provider.set_up(folder)
            yield provider
        finally:
            process.kill()
