"""What all modules need: messages, waiting, and how times and shares are written."""

from __future__ import annotations

import http.client
import pathlib
import re
import sys
import time
from collections.abc import Callable
from typing import TypeVar

ROOT = pathlib.Path(__file__).resolve().parents[2]

# Much longer than needed, even on a busy machine.
START_SECONDS = 30.0
POLL_SECONDS = 0.05

# Errors that mean "not yet" while something is awaited.
NOT_YET = (OSError, RuntimeError, ValueError, LookupError, http.client.HTTPException)

UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}

T = TypeVar("T")


class Failure(Exception):
    """Something that the user is told, in place of a traceback."""


def say(message: str) -> None:
    print(f"scripts/cluster: {message}", file=sys.stderr, flush=True)


def until(what: str, condition: Callable[[], T], seconds: float = START_SECONDS) -> T:
    """Waits until the condition returns a true value. Errors count as 'not yet'."""
    deadline, last = time.monotonic() + seconds, None
    while time.monotonic() < deadline:
        try:
            value = condition()
            if value:
                return value
        except NOT_YET as error:
            last = error
        time.sleep(POLL_SECONDS)
    raise Failure(f"not within {seconds:g} s: {what}" + (f" ({last})" if last else ""))


def duration(text: str | float) -> float:
    """Seconds, from a text such as `500ms`, `3 s`, `+1h` or `-2d`. A number alone is in seconds."""
    found = re.fullmatch(r"([+-]?[0-9]+(?:\.[0-9]+)?) *(ms|s|m|h|d)?", str(text).strip())
    if found is None:
        raise Failure(f"{text!r} is not a time such as 500ms, 3 s or 1h")
    return float(found[1]) * UNITS[found[2] or "s"]


def setting(text: str) -> tuple[str, str]:
    """Key and value of a setting such as `max_cluster_version=1`."""
    found = re.fullmatch(r"([a-z_.]+)=(.*)", text)
    if found is None:
        raise Failure(f"{text!r} is not a setting such as max_cluster_version=1 or limits.people=5")
    return found[1], found[2]


def share(text: str) -> float:
    """A part of everything, from a percentage such as `2%` or `2`."""
    found = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?) *%?", text.strip())
    if found is None or float(found[1]) > 100:
        raise Failure(f"{text!r} is not a percentage from 0 to 100")
    return float(found[1]) / 100
