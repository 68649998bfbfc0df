"""Signs in at a real Active Directory, Samba. tests/providers/install unpacks it. It needs root.

active_directory.py BINARY
"""

import os
import secrets
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from glewlwyd import Browser
from ldap import HIDDEN_STATUS, PASSWORD, Site
from samba_dc import BASE, DOMAIN, Samba

from check import check
from local_cluster.basics import until
from local_cluster.network import isolated
from local_cluster.node import Node
from local_cluster.results import scratch_folder

SERVICE_PASSWORD = f"Aa1 {secrets.token_hex()}"
# Set for the process that runs in its own namespaces.
IS_ISOLATED = "ACTIVE_DIRECTORY_TEST_IS_ISOLATED"


def configure(site: Site, server: Samba, trusted: Path) -> None:
    site.node.config.write_text(f"""
        [auth.ldap]
        urls = ["{server.url}"]
        ca_file = "{trusted}"
        bind_dn = "plenary@{DOMAIN}"
        bind_password = "{SERVICE_PASSWORD}"
        base = "{BASE}"
        roles = [{{ user_type = "student", groups = ["CN=Domain Users,CN=Users,{BASE}"] }}]
        check_seconds = 1
    """)


def fill(server: Samba) -> None:
    server.tool("domain", "passwordsettings", "set", "--complexity=off")
    server.tool("user", "create", "plenary", SERVICE_PASSWORD)
    server.tool("user", "create", "ada", PASSWORD)
    server.tool("user", "create", "bob", PASSWORD)
    server.tool("user", "create", "cyd", PASSWORD, "--must-change-at-next-login")
    server.tool("user", "create", "former", PASSWORD, f"--mail-address=ada@{DOMAIN}")
    server.tool("user", "disable", "former")


def signing_in(site: Site) -> None:
    ada = site.me(site.sign_in(f"ada@{DOMAIN}"), "name", "user_type")
    check("a principal name comes before another's address, and the primary group counts", ada, ["ada", "student"])
    check("a first password", site.refusal("cyd"), [401, "password_must_change"])
    check("a mistyped first password", site.refusal("cyd", f"{PASSWORD}!"), [401, "wrong_password"])
    check("doctor is content", site.doctor(), ["ok"])


def hidden_status(site: Site, server: Samba, admin: Browser) -> None:
    site.sign_in("bob")
    server.tool("user", "disable", "bob")
    until("Bob is disabled", lambda: site.disabled(admin) == ["bob"], 60)

    server.harden()
    for _ in range(2):
        site.until_logged_again(HIDDEN_STATUS)
    check("an unreadable status enables nobody", site.disabled(admin), ["bob"])
    check("a disabled user can't sign in", site.refusal("bob"), [401, "disabled"])
    check("others can", site.me(site.sign_in("ada"), "user_type"), ["student"])
    (found,) = site.findings()
    named = [found["level"], "`userAccountControl`" in found["summary"], "Read account restrictions" in found["fix"]]
    check("doctor names the attribute and the permission", named, ["problem", True, True])

    server.grant_account_restrictions("plenary")
    check("that permission is enough", [site.doctor(), site.disabled(admin)], [["ok"], ["bob"]])
    server.tool("user", "enable", "bob")
    until("Bob is enabled again", lambda: not site.disabled(admin), 60)
    check("an enabled user signs in", site.me(site.sign_in("bob"), "name"), ["bob"])


def run(site: Site, server: Samba) -> None:
    fill(server)
    configure(site, server, server.authority)
    admin = site.bootstrap()
    (found,) = site.findings()
    check("doctor explains a certificate with only a common name", "only a common name" in found["fix"], True)
    configure(site, server, server.certificate)
    site.start()
    signing_in(site)
    hidden_status(site, server, admin)


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    if IS_ISOLATED not in os.environ:
        command = isolated([sys.executable, *sys.argv])
        os.execvpe(command[0], command, os.environ | {IS_ISOLATED: "yes"})
    binary = Path(sys.argv[1]).resolve()
    with scratch_folder("active-directory") as folder, Samba(folder) as server, Node(binary, folder / "node-1") as node:
        run(Site(node), server)


if __name__ == "__main__":
    main()
