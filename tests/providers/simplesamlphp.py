"""Runs SimpleSAMLphp, a SAML identity provider, on loopback. It signs everyone in as Ada, without a form."""

import os
import secrets
import socket
import subprocess
from pathlib import Path

from glewlwyd import free_port

from local_cluster.basics import ROOT, until

UNPACKED = ROOT / ".run/simplesamlphp/usr"
PERSISTENT_IDS = "'authproc' => [1 => ['class' => 'saml:PersistentNameID', 'attribute' => 'uid']]"


class SimpleSamlPhp:
    """It reads its files again for each request. The end of a `with` block kills the process."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port = folder, free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.metadata_url = f"{self.url}/saml2/idp/metadata.php"
        folder.mkdir()
        key = ["-newkey", "rsa:2048", "-nodes", "-keyout", "idp.key"]
        command = ["openssl", "req", "-x509", *key, "-subj", "/CN=school", "-out", "idp.pem"]
        subprocess.run(command, cwd=folder, check=True, capture_output=True)
        (folder / "config.php").write_text(f"""<?php $config = [
            'baseurlpath' => '{self.url}/', 'secretsalt' => '{secrets.token_hex()}',
            'certdir' => '{folder}/', 'metadatadir' => '{folder}/', 'tempdir' => '{folder}',
            'loggingdir' => '{folder}/', 'logging.handler' => 'file',
            'session.cookie.secure' => false, 'session.phpsession.savepath' => '{folder}',
            'enable.saml20-idp' => true, 'module.enable' => ['exampleauth' => true],
            'metadata.sources' => [['type' => 'flatfile'], ['type' => 'xml', 'file' => '{folder}/plenary.xml']],
        ];""")
        (folder / "authsources.php").write_text("""<?php $config = ['ada' => [
            'exampleauth:StaticSource', 'uid' => ['ada'], 'displayName' => ['Ada Lovelace'],
            'mail' => ['ada@example.org'],
        ]];""")
        self.import_metadata('<EntitiesDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata"/>')
        self.configure()

    def __enter__(self) -> SimpleSamlPhp:
        (php,) = UNPACKED.glob("bin/php[0-9]*")
        (dom,) = UNPACKED.glob("lib/php/*/dom.so")
        settings = [f"extension_dir={dom.parent}", "display_errors=0"]
        settings += [f"extension={name}" for name in ("dom", "xml", "mbstring", "ctype")]
        command = [str(php), "-n", *(f"-d{setting}" for setting in settings)]
        command += ["-S", f"127.0.0.1:{self.port}", "-t", str(UNPACKED / "share/simplesamlphp/www")]
        libraries = os.pathsep.join(map(str, UNPACKED.glob("lib/*-linux-gnu*")))
        environment = os.environ | {"LD_LIBRARY_PATH": libraries, "SIMPLESAMLPHP_CONFIG_DIR": str(self.folder)}
        with (self.folder / "php.log").open("w") as log:
            self.process = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
        try:
            until("SimpleSAMLphp listens", self.is_listening)
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def is_listening(self) -> bool:
        with socket.create_connection(("127.0.0.1", self.port)):
            return True

    def import_metadata(self, xml: str) -> None:
        (self.folder / "plenary.xml").write_text(xml)

    def configure(self, *options: str, is_default: bool = False) -> None:
        """Each option is an entry of a PHP array. By default, SimpleSAMLphp has only transient NameIDs."""
        (self.folder / "saml20-idp-hosted.php").write_text(f"""<?php $metadata['urn:example:school'] = [
            'host' => '__DEFAULT__', 'privatekey' => 'idp.key', 'certificate' => 'idp.pem', 'auth' => 'ada',
            {", ".join(options if is_default else [PERSISTENT_IDS, *options])}
        ];""")
