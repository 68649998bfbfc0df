"""Signs in at a real LDAP server, OpenLDAP. tests/providers/install unpacks it.

ldap.py BINARY
"""

import contextlib
import json
import re
import secrets
import signal
import ssl
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from glewlwyd import Browser, free_port
from slapd import GROUPS, PEOPLE, SERVICE, SUFFIX, Slapd, certificate, self_signed_by_x509

from check import check
from local_cluster.basics import until
from local_cluster.node import Node
from local_cluster.results import scratch_folder

PASSWORD = f"ü {secrets.token_hex()}"
ADMIN = {"email": "root@example.org", "password": secrets.token_hex()}
ADA, BOB, EMILE = f"uid=ada,{PEOPLE}", f"uid=bob,{PEOPLE}", f"cn=Borel\\, Émile (9b),{PEOPLE}"
IT, STAFF, MATHS, ALGEBRA, PUPILS = (f"cn={name},{GROUPS}" for name in ("it", "staff", "maths", "algebra", "pupils"))
LOCKED = "000001010000Z"
OUTAGE = "could not check which LDAP users are disabled"
HIDDEN_STATUS = "the LDAP server hides whether users are disabled"


class Site:
    """One node's API."""

    def __init__(self, node: Node) -> None:
        self.node, self.control = node, f"127.0.0.1:{free_port()}"
        listen = {f"{name}.listen": f"127.0.0.1:{free_port()}" for name in ("http", "media_link", "media")}
        # Waiting for a change polls the list of users, which can exceed the default limit of requests.
        node.settings = listen | {"control.listen": self.control, "media.workers": 1, "limits.requests": 0}
        node.home.mkdir()
        self.api = f"http://{listen['http.listen']}/api"

    def start(self, *arguments: str) -> None:
        self.node.kill()
        self.node.start(*arguments)
        self.node.until_ready()

    def bootstrap(self) -> Browser:
        """Starts a new cluster, and returns its built-in administrator."""
        self.start("--init")
        admin, link = Browser(), next(word for word in self.node.command("init").split() if "/invite/" in word)
        admin.expect("POST", f"{self.api}/auth/accept", ADMIN | {"invitation": link, "name": "Root"})
        return admin

    def disabled(self, admin: Browser) -> list[str]:
        users = admin.expect("GET", f"{self.api}/users").json()["data"]["users"]
        return [user["name"] for user in users if user.get("is_disabled")]

    def sign_in(self, name: str, password: str = PASSWORD) -> Browser:
        browser = Browser()
        browser.expect("POST", f"{self.api}/auth/login", {"email": name, "password": password})
        return browser

    def me(self, browser: Browser, *keys: str) -> list[str | None] | None:
        response = browser.ask("GET", f"{self.api}/me")
        return None if response.status in (401, 403) else [response.json()["data"][key] for key in keys]

    def refusal(self, name: str, password: str = PASSWORD) -> list[object]:
        """The status of a failed sign-in, and its cause in the log."""
        before = len(self.causes())
        status = Browser().ask("POST", f"{self.api}/auth/login", {"email": name, "password": password}).status
        if status in (401, 403, 503):
            until("the cause is logged", lambda: self.causes()[before:], 60)
        return [status, *self.causes()[before:]]

    def causes(self) -> list[str]:
        return re.findall(r'an LDAP sign-in failed.*? cause="?(\w+)', self.node.log())

    def until_logged_again(self, text: str) -> None:
        before = self.node.log().count(text)
        until(f"the log says: {text}", lambda: self.node.log().count(text) > before, 60)

    def doctor(self) -> list[str]:
        return [finding["level"] for finding in self.findings()]

    def findings(self) -> list[Any]:
        command = [self.node.binary, "doctor", "--json", "--data-dir", self.node.data]
        report = json.loads(subprocess.run(command, capture_output=True, check=False).stdout)
        return [finding for finding in report["findings"] if finding["check"] == "ldap"]


def configure(site: Site, server: Slapd, urls: list[str], authority: Path | None = None, more: str = "") -> None:
    password = server.folder / "service-password"
    password.write_text(f"{server.service_password}\n")
    site.node.config.write_text(f"""
        [auth.ldap]
        urls = {json.dumps(urls)}
        ca_file = "{authority or server.authority}"
        bind_dn = "{SERVICE}"
        bind_password_file = "{password}"
        base = "{PEOPLE}"
        admins = ["CN=IT, {GROUPS}"]
        roles = [{{ user_type = "teacher", groups = ["{STAFF}"] }}, {{ user_type = "student", groups = ["{PUPILS}"] }}]
        check_seconds = 1
        {more}
    """)


def person(server: Slapd, dn: str, uid: str, name: str, mail: str | list[str], **more: str | list[str]) -> None:
    attributes = {"objectClass": "inetOrgPerson", "uid": uid, "sn": uid, "displayName": name, "mail": mail, **more}
    server.add(dn, userPassword=PASSWORD, **attributes, **({} if dn.startswith("cn=") else {"cn": name}))


def fill(server: Slapd) -> None:
    person(server, ADA, "ada", "Ada Lovelace", "lovelace@example.org")
    person(server, BOB, "bob", "Bob Ray", "family@example.org")
    person(server, f"uid=cyd,{PEOPLE}", "cyd", "Cyd Ray", "family@example.org")
    person(server, EMILE, "émile b", "Émile Borel", "emile@example.org")
    server.add(IT, objectClass="groupOfNames", member=ADA)
    # Émile is three levels below `staff`, which is its own member through the two others.
    server.add(STAFF, objectClass="groupOfNames", member=[ADA, MATHS])
    server.add(MATHS, objectClass="groupOfUniqueNames", uniqueMember=ALGEBRA)
    server.add(ALGEBRA, objectClass="groupOfNames", member=[EMILE, STAFF])
    server.add(PUPILS, objectClass="posixGroup", gidNumber="7", memberUid="bob")


def signing_in(site: Site, server: Slapd, admin: Browser) -> None:
    ada = site.me(site.sign_in("ada"), "name", "email", "user_type")
    check("the first role that applies counts", ada, ["Ada Lovelace", "lovelace@example.org", "admin"])
    check("nested groups with a cycle count", site.me(site.sign_in("Émile B"), "user_type"), ["teacher"])
    check("a POSIX group counts", site.me(site.sign_in("bob"), "user_type"), ["student"])
    check("someone in no group has no role", site.me(site.sign_in("cyd"), "user_type"), [None])
    for name in (" ADA ", "SCHOOL\\ada", "ada@School.example", "Lovelace@example.org"):
        check(f"`{name}` is Ada", site.me(site.sign_in(name), "name"), ["Ada Lovelace"])

    check("a wrong password", site.refusal("ada", f"{PASSWORD}!"), [401, "wrong_password"])
    check("an empty password", site.refusal("ada", ""), [400])
    check("a name of two people", site.refusal("family@example.org"), [401, "ambiguous_name"])
    for name in ("nobody", "ad*", "ada)(uid=*", "ada@other.example", PASSWORD):
        check("an unknown name", site.refusal(name), [401, "unknown_user"])

    def test(name: str) -> Any:
        return admin.expect("POST", f"{site.api}/auth/ldap/test", {"username": name, "password": PASSWORD}).json()

    groups = test("émile b")["data"]["received"][0]["claims"]["groups"]
    check("a test shows the groups", groups, [ALGEBRA, MATHS, STAFF])
    check("a test shows the cause", test("nobody")["data"]["failure"]["code"], "unknown_user")
    check("doctor warns of the server that is down", site.doctor(), ["warning", "ok"])

    before = site.me(site.sign_in("cyd"), "user_id")
    server.change(f"uid=cyd,{PEOPLE}", "modrdn", "newrdn: uid=sid", "deleteoldrdn: 1")
    server.replace(f"uid=sid,{PEOPLE}", "displayName", "Sid Ray")
    after = site.me(site.sign_in("sid"), "user_id", "name")
    check("a renamed user stays the same", after, [*(before or []), "Sid Ray"])


def entries_as_they_are(site: Site, server: Slapd, admin: Browser) -> None:
    addresses = ["noether@example.org", "emmy@example.org"]
    posix = {"uidNumber": "1001", "gidNumber": "7", "homeDirectory": "/home/emmy"}
    classes = ["inetOrgPerson", "posixAccount"]
    person(server, f"uid=emmy,{PEOPLE}", "emmy", "Emmy Noether", addresses, objectClass=classes, **posix)
    emmy = site.sign_in("emmy")
    check("the primary group counts", site.me(emmy, "user_type", "email"), ["student", "emmy@example.org"])
    for address, status in ((addresses[0], 200), (addresses[1], 200), ("other@example.org", 404)):
        created = admin.expect("POST", f"{site.api}/meeting", {"meeting_name": "Algebra", "participants": [address]})
        found = emmy.ask("GET", f"{site.api}/meeting/{created.json()['data']['id']}")
        check(f"an invitation to {address}", found.status, status)

    person(server, f"cn=Max,{PEOPLE}", "max@example.org", "Max Born", "born@example.org")
    person(server, f"uid=planck,{PEOPLE}", "planck", "Max Planck", ["max@example.org", "born@example.org"])
    check("`uid` comes before `mail`", site.me(site.sign_in("max@example.org"), "name"), ["Max Born"])
    server.replace(f"uid=planck,{PEOPLE}", "pwdAccountLockedTime", LOCKED)
    check("a disabled entry makes no name ambiguous", site.me(site.sign_in("born@example.org"), "name"), ["Max Born"])


def password_policies(site: Site, server: Slapd) -> None:
    def user_with_policy(uid: str, **rules: str) -> str:
        dn, policy = f"uid={uid},{PEOPLE}", f"cn={uid},{SUFFIX}"
        server.add(policy, objectClass=["organizationalRole", "pwdPolicy"], pwdAttribute="userPassword", **rules)
        person(server, dn, uid, uid, f"{uid}@example.org", pwdPolicySubentry=policy, pwdChangedTime="20200101000000Z")
        return dn

    server.replace(user_with_policy("reset", pwdMustChange="TRUE"), "pwdReset", "TRUE")
    user_with_policy("expired", pwdMaxAge="60")
    for name in ("reset", "expired"):
        check(f"a password that is {name}", site.refusal(name), [401, "password_must_change"])
        check("and a wrong one", site.refusal(name, f"{PASSWORD}!"), [401, "wrong_password"])
    user_with_policy("grace", pwdMaxAge="60", pwdGraceAuthNLimit="3")
    check("a grace login works", site.me(site.sign_in("grace"), "name"), ["grace"])


def hidden_status(site: Site, server: Slapd, admin: Browser) -> None:
    server.replace(BOB, "pwdAccountLockedTime", LOCKED)
    until("Bob is disabled", lambda: site.disabled(admin) == ["Bob Ray"], 60)
    server.start(hidden="attrs=pwdAccountLockedTime")
    for _ in range(2):
        site.until_logged_again(HIDDEN_STATUS)
    # Without a policy that has `pwdLockout`, the server accepts his password.
    check(
        "an unreadable status enables nobody",
        [site.refusal("bob"), site.disabled(admin)],
        [[401, "disabled"], ["Bob Ray"]],
    )
    check("others sign in", site.me(site.sign_in("ada"), "name"), ["Ada Lovelace"])
    found = site.findings()[0]
    check(
        "doctor names the attribute", [found["level"], "`pwdAccountLockedTime`" in found["summary"]], ["problem", True]
    )
    server.start()
    server.replace(BOB, "pwdAccountLockedTime")
    until("Bob is enabled again", lambda: not site.disabled(admin), 60)


def losing_access(site: Site, server: Slapd, admin: Browser) -> None:
    def disabled() -> list[str]:
        return site.disabled(admin)

    ada, bob, emile = site.sign_in("ada"), site.sign_in("bob"), site.sign_in("émile b")
    server.replace(BOB, "pwdAccountLockedTime", LOCKED)
    until("a disabled user's session has ended", lambda: site.me(bob) is None, 60)
    check("a disabled user", [disabled(), site.refusal("bob")], [["Bob Ray"], [401, "disabled"]])
    server.replace(BOB, "pwdAccountLockedTime")
    until("the user is enabled again", lambda: not disabled(), 60)
    check("only a new session works", [site.me(bob), site.me(site.sign_in("bob"), "name")], [None, ["Bob Ray"]])

    server.replace(IT, "member", SERVICE)
    until("a former administrator's session has ended", lambda: site.me(ada) is None, 60)
    check("the next role applies", site.me(site.sign_in("ada"), "user_type"), ["teacher"])
    check("others keep their sessions", site.me(emile, "user_type"), ["teacher"])


def outages(site: Site, server: Slapd) -> None:
    ada = site.sign_in("ada")
    assert server.process is not None
    server.process.send_signal(signal.SIGSTOP)
    check("a server that hangs", site.refusal("ada"), [503, "unreachable"])
    server.stop()
    site.until_logged_again(OUTAGE)
    check("a server that is down", [site.refusal("ada"), site.doctor()], [[503, "unreachable"], ["problem"] * 2])
    check("a built-in administrator signs in", site.me(site.sign_in(*ADMIN.values()), "user_type"), ["admin"])
    server.start(hidden=f'dn.children="{PEOPLE}"')
    site.until_logged_again("no user with `entryUUID` is found")
    check("sessions survive all of this", site.me(ada, "name"), ["Ada Lovelace"])


def certificates(site: Site, server: Slapd) -> None:
    def is_refused(what: str) -> None:
        binds = server.log().count(" BIND ")
        check(what, [site.refusal("ada"), server.log().count(" BIND ")], [[503, "invalid_certificate"], binds])

    configure(site, server, [server.url])
    site.start()
    server.start()
    check("StartTLS works", site.me(site.sign_in("ada"), "name"), ["Ada Lovelace"])
    server.start(valid_for="DNS:other.example")
    is_refused("a certificate for another name gets no password")
    server.start(valid_for=None)
    is_refused("a server without TLS gets no password")
    configure(site, server, [server.tls_url], certificate(server.folder, "stranger"))
    site.start()
    server.start()
    is_refused("a certificate of another authority gets no password")

    own = certificate(server.folder, "own", "-addext", "subjectAltName=IP:127.0.0.1")
    as_der = own.with_suffix(".cer")
    as_der.write_bytes(ssl.PEM_cert_to_DER_cert(own.read_text()))
    plain = self_signed_by_x509(server.folder, "127.0.0.1")
    server.start(pem=own)
    is_refused("an unknown self-signed certificate gets no password")
    for what, pem, trusted in (
        ("as PEM", own, own),
        ("as DER", own, as_der),
        ("with only a common name", plain, plain),
    ):
        server.start(pem=pem)
        configure(site, server, [server.tls_url], trusted)
        site.start()
        check(
            f"a self-signed certificate {what}",
            [site.me(site.sign_in("ada"), "name"), site.doctor()],
            [["Ada Lovelace"], ["ok"]],
        )
    server.start()


def losing_the_leader(sites: list[Site], server: Slapd) -> None:
    first, second, _ = sites
    configure(first, server, [server.tls_url], more="require_role = true\ntrust_emails = false")
    first.start()
    check("a role can be required", first.refusal("sid"), [403, "no_role"])
    for site in sites[1:]:
        site.start("--join", first.control, "--token", first.node.command("token"))
    emile = second.sign_in("émile b")
    check("a node that joins inherits the settings", second.me(emile, "user_type", "email"), ["teacher", None])
    until("all nodes vote", lambda: len(first.node.status()["raft"]["voters"]) == len(sites), 60)
    leader = next(site for site in sites if (status := site.node.status())["raft"]["leader"] == status["node"])
    leader.node.kill()
    server.change(EMILE, "delete")
    other = next(site for site in sites if site is not leader)
    until("a deleted user's session has ended", lambda: other.me(emile) is None, 60)
    check("the next leader ends a deleted user's access", other.refusal("émile b"), [401, "unknown_user"])


def run(sites: list[Site], server: Slapd) -> None:
    site = sites[0]
    fill(server)
    configure(site, server, [f"ldaps://127.0.0.1:{free_port()}", server.tls_url])
    admin = site.bootstrap()
    signing_in(site, server, admin)
    entries_as_they_are(site, server, admin)
    password_policies(site, server)
    losing_access(site, server, admin)
    hidden_status(site, server, admin)
    outages(site, server)
    certificates(site, server)
    losing_the_leader(sites, server)
    logs = "".join(site.node.log() for site in sites)
    check("no password is logged", [word in logs for word in (PASSWORD[2:], server.service_password)], [False] * 2)


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    binary = Path(sys.argv[1]).resolve()
    with scratch_folder("ldap") as folder, Slapd(folder) as server, contextlib.ExitStack() as nodes:
        run([Site(nodes.enter_context(Node(binary, folder / f"node-{n}"))) for n in (1, 2, 3)], server)


if __name__ == "__main__":
    main()
