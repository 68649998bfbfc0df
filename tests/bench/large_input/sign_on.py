"""Fills SAML responses and the form that carries them. Nothing is signed, since anyone can send them."""

import base64
import json
import subprocess
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from .clients import Probe, Scene, Send, exchange, outcome
from .rest import JSON, sender
from .values import Fill, encoded, repeated, text

SAML, DSIG = "urn:oasis:names:tc:SAML:2.0", "http://www.w3.org/2000/09/xmldsig#"
C14N = "http://www.w3.org/2001/10/xml-exc-c14n#"
BASE64_BYTES = 300_000
RESPONSE = (
    f'<Response xmlns="{SAML}:protocol" ID="_r" Version="2.0" IssueInstant="2020-01-01T00:00:00Z"><Status>'
    f'<StatusCode Value="{SAML}:status:Success"/></Status><Assertion xmlns="{SAML}:assertion" ID="_a" Version="2.0" '
    f'IssueInstant="2020-01-01T00:00:00Z"><Issuer>urn:idp</Issuer><Signature xmlns="{DSIG}"><SignedInfo>'
    f'<CanonicalizationMethod Algorithm="{C14N}"/>'
    '<SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#rsa-sha256"/><Reference URI="#_a">'
    f'<Transforms><Transform Algorithm="{DSIG}enveloped-signature"/><Transform Algorithm="{C14N}"/></Transforms>'
    '<DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/><DigestValue>AAAA</DigestValue></Reference>'
    "</SignedInfo><SignatureValue>AAAA</SignatureValue><KeyInfo></KeyInfo></Signature>"
    "<Subject><NameID>a</NameID></Subject></Assertion></Response>"
)
CONTENTS: dict[str, Fill] = {
    "text": partial(repeated, ">"),
    "references": partial(repeated, "&lt;"),
    "elements": partial(repeated, f"<a>{'a' * 40}</a>"),
    "attributes": partial(repeated, "<a a='' b='' c='' d='' e='' f='' g=''/>"),
    "nesting": partial(repeated, "<a>"),
    "instructions": partial(repeated, "<?a?>"),
    "short namespace": lambda size: f"<a xmlns:n='{'n' * 100}'>{'<n:a/>' * (size // 50)}</a>",
    "long namespace": lambda size: f"<a xmlns:n='{'n' * (size // 14)}'>{'<n:a/>' * (size // 50)}</a>",
}


def configuration(folder: Path) -> str:
    """Writes a provider's metadata, and returns the section that registers it."""
    create = "openssl req -x509 -newkey rsa:2048 -nodes -keyout saml.key -subj /CN=idp -outform DER"
    certificate = subprocess.run(create.split(), cwd=folder, check=True, capture_output=True).stdout
    file = folder.resolve() / "saml.xml"
    file.write_text(
        f'<EntityDescriptor xmlns="{SAML}:metadata" entityID="urn:idp"><IDPSSODescriptor><KeyDescriptor>'
        f'<KeyInfo xmlns="{DSIG}"><X509Data><X509Certificate>{base64.b64encode(certificate).decode()}</X509Certificate>'
        f'</X509Data></KeyInfo></KeyDescriptor><SingleSignOnService Binding="{SAML}:bindings:HTTP-Redirect" '
        'Location="https://idp.invalid/"/></IDPSSODescriptor></EntityDescriptor>'
    )
    return f'[[auth.saml]]\nmetadata = {json.dumps(str(file))}\nlabel = "School"\n'


def probes(port: int) -> Iterator[Probe]:
    scene, headers = Scene(port), {"Content-Type": JSON, "Sec-Fetch-Site": "same-origin"}
    start = encoded({"provider": scene.call("get", "/api/auth/methods")["providers"][0]["id"]})
    _, started, cookie = exchange(port, "post", "/api/auth/sso/start", start, headers)
    state = parse_qs(urlsplit(json.loads(started)["data"]["url"]).query)["RelayState"][0]

    def finish(element: str, content: str) -> tuple[int, bytes]:
        xml = RESPONSE.replace(f"</{element}>", f"{content}</{element}>")
        body = encoded({"state": state, "saml_response": base64.b64encode(xml.encode()).decode()})
        return exchange(port, "post", "/api/auth/sso/finish", body, headers | {"Cookie": cookie})[:2]

    def prepare(element: str, content: str) -> Send:
        return lambda: outcome(*finish(element, content))

    if b"invalid_signature" not in (refusal := finish("Assertion", "")[1]):
        raise SystemExit(f"the response does not get as far as its signature: {refusal!r}")
    for element in ("Response", "Assertion", "SignedInfo", "KeyInfo", "SignatureValue", "Status"):
        for name, fill in CONTENTS.items():
            yield Probe(f"SAML {element}", name, BASE64_BYTES * 3 // 4, fill, partial(prepare, element))
    form = partial(sender, scene, "post", "/saml/acs", "application/x-www-form-urlencoded")
    for before in ("SAMLResponse=", "RelayState=a&SAMLResponse=", "SAMLResponse=AAAA&RelayState="):
        for unit in ("AAAA", "A+", "'"):
            yield Probe(f"POST /saml/acs {before}", unit, BASE64_BYTES, partial(text, (before, unit, "")), form)
