"""Runs OpenLDAP on loopback. Only the service account may read its entries, and it accepts clear text."""

import os
import secrets
import socket
import subprocess
from pathlib import Path

from glewlwyd import free_port

from local_cluster.basics import ROOT, Failure, until

UNPACKED = ROOT / ".run/slapd"
SUFFIX = "dc=school,dc=example"
PEOPLE, GROUPS = f"ou=people,{SUFFIX}", f"ou=groups,{SUFFIX}"
MANAGER, SERVICE = f"cn=manager,{SUFFIX}", f"cn=plenary,{SUFFIX}"


def certificate(folder: Path, name: str, *options: str | Path) -> Path:
    """Creates NAME.pem and NAME.key. Without options, it is an authority."""
    pem = folder / f"{name}.pem"
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem.with_suffix(".key")]
    command = ["openssl", "req", "-x509", *key, "-subj", f"/CN={name}", "-out", pem, *options]
    subprocess.run(command, check=True, capture_output=True)
    return pem


def self_signed_by_x509(folder: Path, name: str) -> Path:
    """Like `certificate`, but with `openssl x509`, which writes version 1 before OpenSSL 3.2."""
    pem = certificate(folder, name)
    key, request = pem.with_suffix(".key"), pem.with_suffix(".csr")
    subprocess.run(["openssl", "req", "-new", "-key", key, "-subj", f"/CN={name}", "-out", request], check=True)
    subprocess.run(
        ["openssl", "x509", "-req", "-in", request, "-signkey", key, "-out", pem], check=True, capture_output=True
    )
    return pem


class Slapd:
    """The end of a `with` block kills the process."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port, self.tls_port = folder, free_port(), free_port()
        self.url, self.tls_url = f"ldap://127.0.0.1:{self.port}", f"ldaps://127.0.0.1:{self.tls_port}"
        self.password, self.service_password = secrets.token_hex(), secrets.token_hex()
        self.authority = certificate(folder, "authority")
        self.process: subprocess.Popen[bytes] | None = None
        libraries = os.pathsep.join(map(str, UNPACKED.glob("usr/lib/*-linux-gnu*")))
        self.environment = os.environ | {"LD_LIBRARY_PATH": libraries}
        (folder / "entries").mkdir()

    def __enter__(self) -> Slapd:
        self.start()
        self.add(SUFFIX, objectClass=["dcObject", "organization"], dc="school", o="School")
        self.add(PEOPLE, objectClass="organizationalUnit")
        self.add(GROUPS, objectClass="organizationalUnit")
        self.add(
            SERVICE, objectClass=["organizationalRole", "simpleSecurityObject"], userPassword=self.service_password
        )
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self, valid_for: str | None = "IP:127.0.0.1", hidden: str | None = None, pem: Path | None = None) -> None:
        """Starts again, with the certificate `pem`, or else one from its authority. With `valid_for=None`, it has
        no TLS. `hidden` says what nobody may read, in the syntax of an access rule."""
        self.stop()
        schemas = ("core", "cosine", "nis", "inetorgperson")
        lines = [f"include {UNPACKED}/etc/ldap/schema/{name}.schema" for name in schemas]
        if valid_for and not pem:
            signed = ["-CA", self.authority, "-CAkey", self.authority.with_suffix(".key")]
            extensions = ["-addext", f"subjectAltName={valid_for}", "-addext", "basicConstraints=CA:FALSE"]
            pem = certificate(self.folder, "server", *signed, *extensions)
        if pem:
            lines += [f"TLSCertificateFile {pem}", f"TLSCertificateKeyFile {pem.with_suffix('.key')}"]
        lines += [
            f"modulepath {UNPACKED}/usr/lib/ldap",
            "moduleload back_mdb",
            "moduleload ppolicy",
            # Like Active Directory, it takes a name without a password for an anonymous bind.
            "allow bind_anon_dn",
            "database mdb",
            f'suffix "{SUFFIX}"',
            f'rootdn "{MANAGER}"',
            f"rootpw {self.password}",
            f"directory {self.folder}/entries",
            "dbnosync",
            "overlay ppolicy",
            "access to attrs=userPassword by * auth",
            *([f"access to {hidden} by * none"] if hidden else []),
            f'access to * by dn.exact="{SERVICE}" read by * auth',
        ]
        config = self.folder / "slapd.conf"
        config.write_text("\n".join(lines) + "\n")
        urls = f"{self.url} {self.tls_url}" if valid_for else self.url
        with (self.folder / "slapd.log").open("ab") as log:
            command = [UNPACKED / "usr/sbin/slapd", "-f", config, "-h", urls, "-d", "stats"]
            self.process = subprocess.Popen(command, env=self.environment, stderr=log)
        until("slapd has started", lambda: socket.create_connection(("127.0.0.1", self.port)), 60).close()

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def log(self) -> str:
        return (self.folder / "slapd.log").read_text(errors="replace")

    def change(self, dn: str, kind: str, *lines: str) -> None:
        command = [UNPACKED / "usr/bin/ldapmodify", "-x", "-H", self.url, "-D", MANAGER, "-w", self.password]
        # Allows setting `pwdChangedTime`.
        command += ["-e", "relax"]
        ldif = "\n".join([f"dn: {dn}", f"changetype: {kind}", *lines, ""])
        done = subprocess.run(command, input=ldif, env=self.environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failure(f"{kind} {dn}: {done.stderr}")

    def add(self, dn: str, **attributes: str | list[str]) -> None:
        lists = {name: [values] if isinstance(values, str) else values for name, values in attributes.items()}
        self.change(dn, "add", *(f"{name}: {value}" for name, values in lists.items() for value in values))

    def replace(self, dn: str, attribute: str, *values: str) -> None:
        self.change(dn, "modify", f"replace: {attribute}", *(f"{attribute}: {value}" for value in values))
