"""Which files a unit of the full run depends on. A unit is a part of scripts/test, or `browser/FILE`.

Every file is an input of every unit, unless READERS narrows it. A file whose path an input quotes is an input too.
"""

import hashlib
import os
import re
import subprocess
from collections.abc import Iterator
from fnmatch import fnmatchcase
from functools import cache
from itertools import islice
from pathlib import Path

# The parts that don't open a page, send an email or export a whiteboard.
WITHOUT_WEB_CLIENT = "count links model-servers monitoring no-speech rustdoc scenarios scripts"

# Patterns of files, and the only parts that read them; after `not`, the only parts that don't. The first match counts,
# and `*` also matches slashes.
READERS = [
    ("api/client/*.md", "programs"),
    ("*.md docs/images/* tests/bench/livekit/* tests/bench/results/*", ""),
    (".ci/run tests/scripts/*", "scripts"),
    ("scripts/bench scripts/check scripts/fix scripts/rules.py scripts/config_reference.py", ""),
    ("scripts/prompts scripts/prompts.py", ""),
    ("deploy/chart/* tests/containers/* tests/browser/screenshots/*", ""),
    ("api/*.test.ts api/web/src/testing/*", "web"),
    ("api/web/* api/client/*", f"not {WITHOUT_WEB_CLIENT}"),
    ("tests/browser/measure/links.mjs", ""),
    ("tests/browser/measure/links/*", "links"),
    ("tests/browser/lib/* tests/browser/measure/* tests/browser/run", "browser programs links"),
    ("docs/developers/example/*", "browser"),
    # Each of these is an input of its own unit.
    ("tests/browser/*.mjs", ""),
    ("tests/archives/*", "archives"),
    ("tests/bench/*.py", "sizes"),
    ("tests/calendars/*", "calendars"),
    ("tests/certificates/*", "certificates"),
    ("tests/clients/*", "clients"),
    ("tests/count/*.json tests/count/*.py scripts/count", "count"),
    ("tests/export", "export"),
    ("tests/model-servers/*", "model-servers"),
    ("tests/monitoring/*", "monitoring"),
    ("tests/programs/*", "programs"),
    ("tests/properties/* scripts/properties", "properties"),
    ("tests/providers/*", "providers active-directory"),
    ("tests/released/*", "released upgrade archives"),
    ("tests/scenarios/* scripts/local_cluster/test*.py", "scenarios"),
    (".config/nextest.toml", "rust nodes ffmpeg model-servers"),
    ("tests/full/main.rs tests/full/model_servers.rs", "rust nodes rustdoc model-servers"),
    ("tests/tests/* tests/full/*", "rust nodes rustdoc"),
    ("api/tests/* tests/count/*.rs", "rust rustdoc count"),
    ("node/src/*/tests/*.rs node/src/*/tests.rs", "rust rustdoc ffmpeg"),
    ("tests/bench/*.rs tests/fuzz/*.rs tests/simulation/*.rs */tests/*.rs */tests.rs *_tests.rs", "rust rustdoc"),
    ("*/build.rs", "not web scripts"),
    ("*.rs", "not web export scripts"),
]

CODE = (".rs", ".ts", ".js", ".mjs", ".py")
# `?` starts the query of an import in Vite.
QUOTED_PATH = re.compile(rb"""["']([\w./-]+\.\w+)["'?]""")


@cache
def readers_of(file: str) -> list[str]:
    for patterns, readers in READERS:
        if any(fnmatchcase(file, pattern) for pattern in patterns.split()):
            return readers.split()
    return ["not"]


def is_read_by(file: str, unit: str) -> bool:
    readers = readers_of(file)
    return file == f"tests/{unit}" or (unit.partition("/")[0] in readers) != ("not" in readers)


class Tree:
    """The files of a checkout that git doesn't ignore, with uncommitted changes."""

    def __init__(self, root: Path) -> None:
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        self.hashes: dict[str, str] = {}
        self.quoted: dict[str, set[str]] = {}
        for file in os.fsdecode(subprocess.check_output(listing, cwd=root)).split("\0"):
            path = root / file
            if path.is_symlink():
                self.hashes[file] = os.readlink(path)
            elif path.is_file():
                content = path.read_bytes()
                self.hashes[file] = f"{os.access(path, os.X_OK)} {hashlib.sha256(content).hexdigest()}"
                if file.endswith(CODE):
                    self.quoted[file] = {path.decode() for path in QUOTED_PATH.findall(content)}

    def quoted_by(self, file: str) -> Iterator[str]:
        """A path may be relative to the file's folder, its package or the root. The nearest match counts."""
        for path in self.quoted.get(file, ()):
            meanings = (os.path.normpath(f"{folder}/{path}") for folder in Path(file).parents)
            yield from islice((meaning for meaning in meanings if meaning in self.hashes), 1)

    def inputs(self, unit: str) -> set[str]:
        found: set[str] = set()
        new = {file for file in self.hashes if is_read_by(file, unit)}
        while new:
            found |= new
            new = {path for file in new for path in self.quoted_by(file)} - found
        return found

    def hash(self, unit: str, environment: str) -> str:
        files = sorted((file, self.hashes[file]) for file in self.inputs(unit))
        return hashlib.sha256(repr((unit, environment, files)).encode()).hexdigest()
