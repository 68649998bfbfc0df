"""Signs in at a real SAML identity provider, SimpleSAMLphp. tests/providers/install unpacks it.

saml.py BINARY
"""

import base64
import html
import re
import subprocess
import sys
import urllib.request
from pathlib import Path
from urllib.parse import urlencode

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from glewlwyd import Browser, free_port
from simplesamlphp import SimpleSamlPhp

from check import check
from local_cluster.node import Node
from local_cluster.results import scratch_folder

ENCRYPTED = "'assertion.encryption' => true"
BY_POST = "'SingleSignOnServiceBinding' => 'urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'"


def attribute(page: str, before: str) -> str:
    return html.unescape(re.findall(before + '="([^"]*)"', page)[0])


class SignIn:
    """Follows the redirects and submits the forms, as a browser would."""

    def __init__(self, site: str) -> None:
        self.site, self.browser = site, Browser()
        self.pages = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
        (listed,) = self.browser.expect("GET", f"{site}/api/auth/methods").json()["data"]["providers"]
        started = self.browser.expect("POST", f"{site}/api/auth/sso/start", {"provider": listed["id"]})
        self.url: str = started.json()["data"]["url"]
        page = self.open(self.url)
        if self.url.startswith(site):
            page = self.submit(page, "SAMLRequest")
        page = self.submit(page, "SAMLResponse")
        response, state = attribute(page, "data-response"), attribute(page, "data-state")
        self.xml = base64.b64decode(response).decode()
        self.finished = self.browser.ask(
            "POST", f"{site}/api/auth/sso/finish", {"saml_response": response, "state": state}
        )

    def open(self, url: str, form: bytes | None = None) -> str:
        with self.pages.open(url, form, timeout=60) as response:
            return str(response.read(), "utf-8")

    def submit(self, page: str, message: str) -> str:
        fields = {name: attribute(page, rf'name="{name}"\s+value') for name in (message, "RelayState")}
        return self.open(attribute(page, "action"), urlencode(fields).encode())

    def result(self) -> list[object]:
        """Whether the assertion was encrypted, and the user or the cause of the failure."""
        is_encrypted = "EncryptedAssertion" in self.xml and "Lovelace" not in self.xml
        if self.finished.status >= 400:
            return [is_encrypted, self.finished.json()["errors"][0]["code"]]
        me = self.browser.expect("GET", f"{self.site}/api/me").json()["data"]
        return [is_encrypted, [me[key] for key in ("user_id", "name", "email")]]


def run(node: Node, provider: SimpleSamlPhp) -> None:
    listen = {f"{name}.listen": f"127.0.0.1:{free_port()}" for name in ("http", "control", "media_link", "media")}
    site = f"http://{listen['http.listen']}"
    node.settings = listen | {"http.url": site, "media.workers": 1}
    node.environment["NO_PROXY"] = "127.0.0.1"
    node.home.mkdir()
    node.config.write_text(f'[[auth.saml]]\nmetadata = "{provider.metadata_url}"\n')
    node.start("--init")
    node.until_ready()

    def published(path: str) -> str:
        return Browser().expect("GET", f"{site}/saml/{path}").text

    provider.import_metadata(published("metadata"))
    provider.configure(is_default=True)
    check("a username is refused as the id", SignIn(site).result(), [False, "reusable_id"])
    provider.configure()
    first = SignIn(site)
    user = first.browser.expect("GET", f"{site}/api/me").json()["data"]["user_id"]
    ada = [user, "Ada Lovelace", "ada@example.org"]
    check("a user signs in with a persistent id", [first.result(), user == "ada"], [[False, ada], False])

    provider.import_metadata(published("encryption/metadata"))
    provider.configure(ENCRYPTED)
    check("an encrypted assertion signs in", SignIn(site).result(), [True, ada])
    certificate = published("encryption/certificate.cer")
    subject = subprocess.check_output(["openssl", "x509", "-noout", "-subject"], input=certificate, text=True)
    check("OpenSSL reads the certificate", "".join(subject.split()), "subject=CN=127.0.0.1")

    provider.configure(ENCRYPTED, "'saml20.sign.response' => false")
    refused = SignIn(site)
    check("AES-CBC in an unsigned response is refused", refused.result(), [True, "unsigned"])
    check("the refusal has the fix", "sign the response as well" in refused.finished.text, True)

    provider.configure(ENCRYPTED, BY_POST)
    node.kill()
    node.start()
    node.until_ready()
    check("a restart keeps the certificate", published("encryption/certificate.cer") == certificate, True)
    posted = SignIn(site)
    check("a request is posted", [posted.url.split("?")[0], *posted.result()], [f"{site}/saml/request", True, ada])


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    binary = Path(sys.argv[1]).resolve()
    with (
        scratch_folder("providers") as folder,
        SimpleSamlPhp(folder / "simplesamlphp") as provider,
        Node(binary, folder / "node-1") as node,
    ):
        run(node, provider)


if __name__ == "__main__":
    main()
