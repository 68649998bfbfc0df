"""Turns the progress bar of `cargo build` into a line every few seconds. Errors and warnings pass through."""

import io
import re
import sys
import time

INTERVAL_SECONDS = 10
COLOUR = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")
BAR = re.compile(r"\s*Building \[.*\] (\d+)/(\d+)(?:: (.*))?")
ROUTINE = re.compile(r"\s*(Compiling|Executable|Finished) |\s*$")


def main(prefix: str) -> None:
    started = reported = time.monotonic()
    # Cargo ends each state of the bar with a carriage return, which universal newlines take for the end of a line.
    for raw in io.TextIOWrapper(sys.stdin.buffer, errors="replace"):
        line, now = COLOUR.sub("", raw).rstrip(), time.monotonic()
        if bar := BAR.match(line):
            if now - reported >= INTERVAL_SECONDS:
                reported = now
                print(f"{prefix}: {bar[1]} of {bar[2]} steps in {now - started:.0f} s; now {bar[3]}", flush=True)
        elif not ROUTINE.match(line):
            print(line, flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
