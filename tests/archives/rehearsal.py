#!/usr/bin/env python3
"""Restores a backup beside its running cluster, with the same bucket, and then lets the copy take over. A second
restore takes over immediately, with `--take-over`.

rehearsal.py BINARY
"""

import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "released"))
from erasures import hold_class, marker
from faulty_bucket import FaultyBucket
from local_cluster.basics import until
from local_cluster.node import variables
from local_cluster.results import scratch_folder
from series import SETTINGS, expect
from visit import Node, bootstrap, cluster, metric


def run(node: Node, *arguments: str | Path) -> str:
    """The output of a command that has the node's settings, whether it succeeds or not."""
    command, environment = (
        [node.binary, *arguments, "--data-dir", node.data],
        node.environment | variables(node.settings),
    )
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def expect_text(output: str, text: str) -> None:
    expect(f"`{text}` is in: {output}", text in output, True)


def rehearse(original: Node, copy: Node, bucket: FaultyBucket, backup: Path) -> None:
    def folders_with(user: str) -> set[str]:
        return {path.split("/")[2] for path, content in bucket.contents().items() if marker(user).encode() in content}

    def hold_and_archive(number: int, archived: int) -> str:
        file, _ = hold_class(original, number)
        until("the class is archived", lambda: metric(original, "meetings_archived") == archived)
        until("its loose files are deleted", lambda: metric(original, "history_pending_erasures") == 0)
        return file

    bootstrap([original], SETTINGS | bucket.settings())
    file = hold_and_archive(0, 1)
    original.command("backup", backup)
    hold_and_archive(2, 2)
    before, content = bucket.contents(), original.call("GET", file, original.token("teacher"))
    (first,) = folders_with("student-0-0")

    copy.settings = original.settings
    expect_text(run(copy, "restore", backup, "--config", copy.config), "plenary cluster take-over")
    copy.start()
    copy.until_ready()
    (second,) = folders_with("student-0-0") - {first}
    copy.call("DELETE", "/api/people/student-0-0", copy.token("root"))
    until("the copy has erased its own files", lambda: folders_with("student-0-0") == {first})
    expect_text(run(copy, "doctor"), "plenary cluster take-over")
    expect_text(run(copy, "storage", "orphans", "--delete"), "plenary cluster take-over")
    now = {path: content for path, content in bucket.contents().items() if path.split("/")[2] == first}
    expect("the original's folder is unchanged", now == before, True)
    expect("the erasure is pending", metric(copy, "history_pending_erasures") > 0, True)

    original.kill()
    copy.command("cluster", "take-over")
    until("doctor asks about the orphans", lambda: "storage orphans --delete" in run(copy, "doctor"))
    expect("the files that are newer than the backup", folders_with("student-2-0"), {first})
    copy.command("storage", "orphans", "--delete")
    until("no erasure is pending", lambda: metric(copy, "history_pending_erasures") == 0)
    expect("the folders in use", {path.split("/")[2] for path in bucket.contents()}, {second})
    expect("the erased files", folders_with("student-0-0"), set())
    expect("a restored file", copy.call("GET", file, copy.token("teacher")), content)
    print("rehearsal: the original's files stayed until the takeover")


def take_over_immediately(original: Node, copy: Node, bucket: FaultyBucket, backup: Path) -> None:
    original.command("backup", backup)
    original.kill()
    before = {path.split("/")[2] for path in bucket.contents()}

    copy.settings = original.settings
    output = run(copy, "restore", backup, "--config", copy.config, "--take-over")
    expect_text(output, "Keep the nodes of the original cluster stopped")
    copy.start()
    copy.until_ready()
    expect_text(copy.command("cluster", "take-over"), "has already taken over")
    until(
        "the original's files are deleted", lambda: not any(path.split("/")[2] in before for path in bucket.contents())
    )
    expect(
        "the copy has its own files",
        any(marker("student-0-1").encode() in one for one in bucket.contents().values()),
        True,
    )
    print("takeover: `restore --take-over` needed no second confirmation")


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    with (
        scratch_folder("rehearsal") as scratch,
        FaultyBucket(0) as bucket,
        cluster(Path(sys.argv[1]).resolve(), scratch, 3) as (original, copy, successor),
    ):
        rehearse(original, copy, bucket, scratch / "backup")
        take_over_immediately(copy, successor, bucket, scratch / "second-backup")


if __name__ == "__main__":
    main()
