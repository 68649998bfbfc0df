"""What `up --with` adds to a cluster, so that it can fail: certificates, a bucket, and a small disk for each node."""

import os
import pathlib
import shutil
import socket
import subprocess
import sys
import time

from . import network
from .basics import Failure, duration
from .network import Network

NAMES = ("tls", "bucket", "disks")
BUCKET_PORT = 9000
# A node counts a disk of this size as nearly full below 50 MiB, and releases its reserve below 12.5 MiB.
DISK_MIB, LEFT_MIB = 400, 30
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
# Only `openssl ca` can set the end of a certificate in all versions of OpenSSL, and it needs a configuration.
AUTHORITY = """[ca]
default_ca = own
[own]
database = {folder}/index
new_certs_dir = {folder}
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
commonName = supplied
"""


def named(text: str) -> list[str]:
    names = [name for name in text.split(",") if name]
    if not set(names) <= set(NAMES):
        raise Failure(f"--with {text}: expected some of {','.join(NAMES)}")
    return names


def prepare_node(names: list[str], home: pathlib.Path, own: Network, number: int) -> str:
    """Creates what a node needs for these extras. Returns the sections for its configuration."""
    sections = ""
    if "disks" in names and not os.path.ismount(home / "data"):
        (home / "data").mkdir(exist_ok=True)
        network.run("mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m,mode=0700", "none", str(home / "data"))
    if "tls" in names:
        issue_certificate(home, duration("30d"))
        address = own.address(number)
        sections += f'[tls]\ndomain = "{network.DOMAIN}"\ncertificate = "{home}/certificate.pem"\n'
        sections += f'listen = "{address}:443"\nredirect_listen = "{address}:80"\n'
    if "bucket" in names:
        sections += f'[storage.bucket]\nname = "plenary"\nendpoint = "http://{own.machine}:{BUCKET_PORT}"\n'
        sections += 'access_key = "local-access-key"\nsecret = "local-secret"\n'
    return sections


def remove(folder: pathlib.Path, data_folders: list[str]) -> None:
    for data in filter(os.path.ismount, data_folders):
        network.run("umount", "--lazy", data)
    for name in ("authority", "bucket"):
        shutil.rmtree(folder / name, ignore_errors=True)


# Certificates


def authority(folder: pathlib.Path) -> pathlib.Path:
    """The certificate of the cluster's own authority, which is created on first use."""
    own = folder / "authority"
    if not own.exists():
        own.mkdir()
        (own / "index").touch()
        (own / "config").write_text(AUTHORITY.format(folder=own))
        files = ("-keyout", str(own / "key.pem"), "-out", str(own / "certificate.pem"))
        network.run("openssl", "req", "-x509", *NEW_KEY, "-subj", "/CN=Local cluster", "-days", "3650", *files)
    return own / "certificate.pem"


def issue_certificate(home: pathlib.Path, seconds_left: float) -> None:
    """Replaces the file with a node's key and certificate. The certificate has been valid for 60 days."""
    issuer, new = authority(home.parent), home / "certificate.new"
    name = ("-subj", f"/CN={network.DOMAIN}", "-addext", f"subjectAltName=DNS:{network.DOMAIN}")
    request = home / "request.pem"
    network.run("openssl", "req", "-new", *NEW_KEY, *name, "-keyout", str(new), "-out", str(request))
    start, end = (
        time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + at)) for at in (-duration("60d"), seconds_left)
    )
    signer = (
        "-config",
        str(issuer.with_name("config")),
        "-cert",
        str(issuer),
        "-keyfile",
        str(issuer.with_name("key.pem")),
    )
    signed = network.run(
        "openssl", "ca", "-batch", "-notext", *signer, "-startdate", start, "-enddate", end, "-in", str(request)
    )
    new.write_text(signed + new.read_text())
    new.rename(home / "certificate.pem")


# The bucket


def start_bucket(own: Network) -> None:
    script = pathlib.Path(__file__).with_name("bucket.py")
    with socket.create_server((own.machine, BUCKET_PORT)) as listener:
        subprocess.Popen(
            [sys.executable, str(script), str(own.folder / "bucket"), str(listener.fileno())],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
            pass_fds=[listener.fileno()],
        )


def stop_bucket(folder: pathlib.Path) -> None:
    network.end("bucket.py", str(folder / "bucket"))


# Disks


def fill_disk(data: str) -> None:
    free_disk(data)
    with open(f"{data}/filler", "wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(data).free - (LEFT_MIB << 20))


def free_disk(data: str) -> None:
    pathlib.Path(data, "filler").unlink(missing_ok=True)
