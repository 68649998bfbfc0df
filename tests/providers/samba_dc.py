"""Runs Samba as a domain controller that serves only LDAP, with the certificate that it generates.

Its ports and the folders of its modules are fixed, so it needs the namespaces of `local_cluster.network.isolated`.
"""

import re
import secrets
import socket
import subprocess
from pathlib import Path

from local_cluster.basics import ROOT, Failure, until

UNPACKED = ROOT / ".run/samba"
DOMAIN, BASE, HOST = "school.example", "DC=school,DC=example", "dc1.school.example"
# Samba's modules are built for Debian's Python, which need not be the first on the path.
PYTHON = "/usr/bin/python3"
# The property set that Windows shows as "account restrictions". It has `userAccountControl` and `accountExpires`.
ACCOUNT_RESTRICTIONS = "4c164200-20c0-11d0-a768-00aa006e0529"

# Unlike `samba-tool domain provision`, the library can skip the ACLs of sysvol, which need extended attributes.
PROVISION = """
import logging, sys
from samba.auth import system_session
from samba.dsdb import DS_DOMAIN_FUNCTION_2008_R2
from samba.provision import provision
provision(logging.getLogger(), system_session(), targetdir=sys.argv[1], realm="SCHOOL.EXAMPLE", domain="SCHOOL",
          hostname="dc1", hostip="127.0.0.1", serverrole="dc", dns_backend="NONE", adminpass=sys.argv[2],
          dom_for_fun_level=DS_DOMAIN_FUNCTION_2008_R2, skip_sysvolacl=True)
"""


def run(*command: str | Path, given: str = "") -> str:
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command[:4]))}: {done.stderr}")
    return done.stdout


class Samba:
    """The end of a `with` block kills the process."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.url = folder / "dc", f"ldaps://{HOST}"
        self.config, self.database = self.folder / "etc/smb.conf", self.folder / "private/sam.ldb"
        self.certificate, self.authority = (self.folder / f"private/tls/{name}.pem" for name in ("cert", "ca"))

    def __enter__(self) -> Samba:
        self.folder.mkdir()
        hosts = self.folder / "hosts"
        hosts.write_text(f"127.0.0.1 localhost {HOST} {socket.gethostname()}\n")
        run("mount", "--bind", hosts, "/etc/hosts")
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={UNPACKED}/usr:/usr", "/usr")
        run(PYTHON, "-c", PROVISION, self.folder, f"Aa1 {secrets.token_hex()}")
        options = {
            "server services": "ldap",
            "interfaces": "127.0.0.1",
            "bind interfaces only": "yes",
            "log file": self.folder / "samba.log",
            "pid directory": self.folder,
            "ncalrpc dir": self.folder / "rpc",
            "winbindd socket directory": self.folder / "winbind",
            "ntp signd socket directory": self.folder / "ntp",
        }
        command = ["/usr/sbin/samba", "--foreground", "--no-process-group", "-M", "single", "-s", str(self.config)]
        command += [f"--option={name}={value}" for name, value in options.items()]
        with (self.folder / "output.log").open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until("Samba has started", lambda: socket.create_connection((HOST, 636)), 120).close()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def tool(self, *arguments: str) -> str:
        return run(PYTHON, "/usr/bin/samba-tool", *arguments, "-H", self.database, "-s", self.config)

    def harden(self) -> None:
        """Takes from ordinary accounts the right to read all attributes of users, as security guides advise."""
        self.tool("group", "removemembers", "Pre-Windows 2000 Compatible Access", "--member-dn",
                  f"CN=S-1-5-11,CN=ForeignSecurityPrincipals,{BASE}")  # fmt: skip

    def grant_account_restrictions(self, user: str) -> None:
        (sid,) = re.findall(r"^objectSid: (\S+)", self.tool("user", "show", user), re.MULTILINE)
        self.tool("dsacl", "set", f"--objectdn={BASE}", f"--sddl=(OA;CI;RP;{ACCOUNT_RESTRICTIONS};;{sid})")
