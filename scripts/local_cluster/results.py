"""Keeps the logs of failed tests in `$TEST_RESULTS`, by default `.run/test`."""

import contextlib
import os
import shutil
import sys
import tempfile
import traceback
from collections.abc import Iterator
from pathlib import Path

from .basics import ROOT, Failure

RESULTS = Path(os.environ.get("TEST_RESULTS") or ROOT / ".run/test").resolve()
# Data folders are left out: they are large, and contain keys.
KEPT = ("*.log", "*/log", "*/out", "*/node.toml")


def keep_logs(test: str, folder: Path) -> Path:
    """Copies the logs in a test's folder and its nodes' folders over those of an earlier run. Returns where to."""
    target = RESULTS / test
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for file in (file for pattern in KEPT for file in folder.glob(pattern)):
        copy = target / file.relative_to(folder)
        copy.parent.mkdir(exist_ok=True)
        shutil.copyfile(file, copy)
    return target


@contextlib.contextmanager
def reporting(test: str, folder: Path) -> Iterator[None]:
    """If the block fails, keeps the logs and exits. The last line of output names the test."""
    try:
        yield
    except (Exception, SystemExit) as error:
        sys.stdout.flush()
        print(error if isinstance(error, Failure | SystemExit) else traceback.format_exc(), file=sys.stderr)
        raise SystemExit(f"FAILED  {test} (logs: {keep_logs(test, folder)})") from None


@contextlib.contextmanager
def scratch_folder(test: str) -> Iterator[Path]:
    """A temporary folder for a test's nodes, with `reporting`."""
    temporary = tempfile.TemporaryDirectory(prefix="plenary-", ignore_cleanup_errors=True)
    with temporary as name, reporting(test, Path(name)):
        yield Path(name)
