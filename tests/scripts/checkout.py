"""A small git repository in which to try the scripts."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class CheckoutTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.checkout = self.folder / "a checkout"
        self.checkout.mkdir()
        own = ("CI", "CARGO_TARGET_DIR", "CHROMIUM", "FIREFOX")
        self.environment = {name: value for name, value in os.environ.items() if name not in own}
        self.shell("git init --quiet")
        self.write(".gitignore", "/.run\n/target\n")

    def write(self, name, text):
        path = self.checkout / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def copy(self, *names):
        for name in names:
            self.write(name, (ROOT / name).read_text())

    def shell(self, command, status=0):
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        done = subprocess.run(["bash", "-c", command], cwd=self.checkout, env=self.environment, **output)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout
