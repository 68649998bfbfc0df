"""Scenarios: files that say what happens to a cluster, and what must hold then.

`run_files` runs each file in namespaces of its own, so that several can run at once, and nothing remains of them.
"""

from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from typing import Any

from . import call, commands, expectations
from .basics import NOT_YET, ROOT, START_SECONDS, Failure, duration, setting
from .cluster import Cluster
from .expectations import CHECKS, Look, World
from .network import isolated
from .results import keep_logs

POLL_SECONDS = 0.1
WITHIN = "30 s"
Child = subprocess.Popen[str]
# Stands for the number of a node in a step that is done for each of several nodes.
EACH = "{each}"
# Commands that make no sense in a scenario: it starts, stops and shows its cluster by itself.
NOT_IN_SCENARIOS = ("up", "down", "status", "scenario")


@dataclasses.dataclass
class Step:
    """Commands, what is expected then, or both. With `each`, one such step for every node that it names."""

    content: dict[str, Any]
    each: str | None
    commands: list[tuple[str, argparse.Namespace]]
    expect: dict[str, Any]
    within: float


@dataclasses.dataclass
class Scenario:
    """The content of a file."""

    file: pathlib.Path
    title: str
    nodes: int | None
    zones: str | None
    extras: str
    settings: list[str]
    steps: list[Step]


def read(file: pathlib.Path) -> Scenario:
    """Reads a file and checks its form, so that mistakes are found before anything starts."""
    try:
        content = tomllib.loads(file.read_text())
        expectations.known(content, "title", "nodes", "zones", "with", "set", "step")
        if not content.get("step") or not isinstance(content.get("title"), str):
            raise Failure("expected a title, and [[step]] with a command (do) or an expectation (expect)")
        settings = content.get("set", [])
        if not isinstance(settings, list):
            raise Failure('set: expected a list such as ["max_cluster_version=1"]')
        for text in settings:
            setting(text)
        parser, _ = commands.parser(None)
        steps = []
        for number, step in enumerate(content["step"], 1):
            try:
                # Whether the form is right does not depend on the node.
                steps.append(read_step(parser, step, 1))
            except Failure as error:
                raise Failure(f"step {number}: {error}") from error
    except (Failure, OSError, ValueError) as error:
        raise Failure(f"{file}: {error}") from error
    return Scenario(file, content["title"], content.get("nodes"), content.get("zones"), content.get("with", ""), settings, steps)


def for_node(value: Any, number: int) -> Any:
    """The value, with the number of a node in place of `{each}`."""
    if isinstance(value, str):
        return value.replace(EACH, str(number))
    if isinstance(value, list):
        return [for_node(one, number) for one in value]
    return {key: for_node(one, number) for key, one in value.items()} if isinstance(value, dict) else value


def read_step(parser: argparse.ArgumentParser, content: dict[str, Any], number: int) -> Step:
    expectations.known(content, "each", "do", "expect", "within")
    each = content.get("each")
    if each is None and EACH in str(content):
        raise Failure(f"{EACH} stands for a node only in a step with each = \"all\", or with other nodes")
    step = content if each is None else for_node(content, number)
    expect, texts = step.get("expect", {}), step.get("do", [])
    if not expect and not texts:
        raise Failure("expected a command (do), an expectation (expect), or both")
    for name, value in expect.items():
        expectations.check_form(name, value)
    commands.Parser.raises = True
    parsed = []
    for text in [texts] if isinstance(texts, str) else texts:
        parsed.append((text, commands.parse(parser, shlex.split(text))))
        if parsed[-1][1].command in NOT_IN_SCENARIOS:
            raise Failure(f"'{parsed[-1][1].command}' can't be used in a scenario")
    return Step(content, each, parsed, expect, duration(step.get("within", WITHIN)))


class Run:
    """One run of a scenario. Collects what happened, and prints it."""

    def __init__(self, scenario: Scenario, cluster: Cluster, arguments: argparse.Namespace) -> None:
        self.scenario, self.cluster = scenario, cluster
        self.patience, self.rounds, self.other_binary = arguments.patience, arguments.rounds, arguments.other_bin
        self.nodes = arguments.nodes or scenario.nodes
        self.began = time.monotonic()
        self.steps: list[dict[str, Any]] = []

    def note(self, word: str, text: str, **more: Any) -> None:
        at = round(time.monotonic() - self.began, 1)
        self.steps.append({"at": at, "what": word, "text": text, **more})
        print(f"  {at:5.1f} s  {word:<6} {text}", file=sys.stderr, flush=True)

    def run(self, binary: str | None) -> dict[str, Any]:
        print(f"{self.scenario.file.stem}: {self.scenario.title}", file=sys.stderr, flush=True)
        failure = None
        try:
            self.up(binary)
            world = World(self.cluster, self.patience)
            try:
                for step in self.steps_to_take():
                    self.take(world, step)
                world.writes.finish()
                self.expect(world, {"writes": "kept"}, duration(WITHIN), time.monotonic())
            finally:
                world.writes.ended.set()
                if world.call is not None:
                    world.call.close()
            self.check_logs()
        except (Failure, *NOT_YET) as error:
            failure = str(error) or repr(error)
            self.note("FAILED", failure)
            for number in self.cluster.numbers if self.cluster.state else []:
                print(f"-- node {number}, the end of its log:\n{self.cluster.tail(number)}", file=sys.stderr, flush=True)
        return {
            "file": str(self.scenario.file),
            "title": self.scenario.title,
            "passed": failure is None,
            "failure": failure,
            "seconds": round(time.monotonic() - self.began, 1),
            "steps": self.steps,
        }

    def steps_to_take(self) -> Iterator[Step]:
        """The steps of the file. Those with `each` come once for each node, in every round."""
        parser, _ = commands.parser(None)
        for step in self.scenario.steps:
            if step.each is None:
                yield step
                continue
            for _ in range(self.rounds):
                for number in self.cluster.select(step.each):
                    yield read_step(parser, step.content, number)

    def up(self, binary: str | None) -> None:
        words = ["up", "--faults"]
        words += ["--with", self.scenario.extras] if self.scenario.extras else []
        words += ["-n", str(self.nodes)] if self.nodes else []
        words += [word for one in self.scenario.settings for word in ("--set", one)]
        words += ["--zones", self.scenario.zones] if self.scenario.zones else []
        arguments = commands.parse(commands.parser(None)[0], words)
        arguments.bin, arguments.browsers, arguments.keep = binary, False, True
        self.cluster.patience = START_SECONDS * max(self.patience, 1)
        self.carry_out(arguments)
        self.note("up", " ".join(words[1:]))

    def carry_out(self, arguments: argparse.Namespace) -> Any:
        """Runs a command. What it prints is for people at a terminal."""
        with open(os.devnull, "w") as nowhere, contextlib.redirect_stdout(nowhere):
            return arguments.run(self.cluster, arguments)

    def take(self, world: World, step: Step) -> None:
        if step.commands:
            world.mark(with_events="away" in step.expect)
        begin = time.monotonic()
        for text, arguments in step.commands:
            self.note("do", text)
            if arguments.command == "load":
                world.call = commands.start_call(self.cluster, arguments)
                continue
            if arguments.command == "restart" and self.other_binary:
                self.exchange_binaries(arguments.nodes)
            result = self.carry_out(arguments)
            if arguments.command == "meeting":
                world.meetings[arguments.name] = result
            if arguments.command == "recover" and result["quorum_at"]:
                world.writes.forgive(result["quorum_at"])
        if step.expect:
            self.expect(world, step.expect, step.within, begin)

    def exchange_binaries(self, nodes: str) -> None:
        """From their next start on, nodes use the other one of two binaries: upgrades and rollbacks in turn."""
        for number in self.cluster.select(nodes):
            first = self.cluster.known["bin"]
            is_first = self.cluster.node(number).get("bin", first) == first
            self.cluster.change(number, self.other_binary if is_first else first, [])

    def expect(self, world: World, checks: dict[str, Any], within: float, begin: float) -> None:
        """Waits until all expectations hold at the same time."""
        limit = within * self.patience
        looks: dict[str, Look] = {name: CHECKS[name][0](world, value) for name, value in checks.items()}
        while True:
            held, missing = [], []
            for look in looks.values():
                try:
                    held.append(look())
                except NOT_YET as error:
                    missing.append(str(error) or repr(error))
            took = time.monotonic() - begin
            if took > limit:
                raise Failure(f"not within {limit:g} s: {'; '.join(missing) or f'it took {took:.1f} s'}")
            if not missing:
                break
            time.sleep(POLL_SECONDS)
        self.note("ok", f"{'; '.join(held)} (after {took:.1f} s, at most {limit:g} s)", took=round(took, 2), limit=limit)
        if world.call is not None and any(name.endswith("_gap") for name in checks):
            world.call.measure()

    def check_logs(self) -> None:
        for number in self.cluster.numbers:
            lines = (self.cluster.home(number) / "log").read_text(errors="replace").splitlines()
            errors = [line for line in lines if line.startswith("thread '") or "ERROR" in line.split()[:2]]
            if errors:
                raise Failure(f"errors in the log of node {number}: {errors[0]}")


# Running files


def run_alone(file: pathlib.Path, arguments: argparse.Namespace, live: bool, children: list[Child]) -> dict[str, Any]:
    """Runs one file in a process of its own, which is added to `children`."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="plenary-scenario-"))
    command = [sys.executable, str(ROOT / "scripts/cluster"), "scenario", "run", str(file), "--here"]
    command += ["--dir", str(folder), "--patience", str(arguments.patience), "--bin", arguments.bin]
    command += ["--rounds", str(arguments.rounds)]
    command += ["--nodes", str(arguments.nodes)] if arguments.nodes else []
    command += ["--other-bin", arguments.other_bin] if arguments.other_bin else []
    began = time.monotonic()
    try:
        errors = None if live else subprocess.PIPE
        child = subprocess.Popen(
            isolated(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors, text=True
        )
        children.append(child)
        output, progress = child.communicate()
        if not live:
            # In one piece, although others run at the same time.
            sys.stderr.write(progress)
            sys.stderr.flush()
        result: dict[str, Any] = json.loads(output or "null") or {
            "file": str(file), "passed": False, "failure": f"ended with {child.returncode}", "steps": [],
            "seconds": round(time.monotonic() - began, 1),
        }
        if not result["passed"]:
            (folder / "scenario.log").write_text(json.dumps(result, indent=1))
            result["logs"] = str(keep_logs(f"scenarios/{file.stem}", folder))
    finally:
        if not arguments.keep:
            shutil.rmtree(folder, ignore_errors=True)
    if arguments.keep:
        print(f"the logs and data of {file.stem} are in {folder}", file=sys.stderr, flush=True)
    return result


def run_files(cluster: Cluster, arguments: argparse.Namespace) -> None:
    """Runs scenarios, and exits with 1 if one fails."""
    scenarios = [read(file) for file in arguments.files]
    if arguments.here:
        result = Run(scenarios[0], cluster, arguments).run(arguments.bin)
        print(json.dumps(result), flush=True)
        return
    if os.geteuid() != 0:
        raise Failure("scenarios make network namespaces, which needs root")
    arguments.bin = commands.binary(arguments)
    # Not within the scenarios, whose times count.
    os.environ["CROWD_BIN"] = call.program()
    live = len(scenarios) == 1 or arguments.jobs == 1
    children: list[Child] = []
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        running = [pool.submit(run_alone, one.file, arguments, live, children) for one in scenarios]
        try:
            results = [one.result() for one in running]
        except BaseException:
            # Such as Ctrl-C.
            pool.shutdown(wait=False, cancel_futures=True)
            for child in children:
                child.kill()
            raise
    if arguments.json:
        print(json.dumps(results, indent=1))
    else:
        for result in sorted(results, key=lambda result: not result["passed"]):
            state = "passed" if result["passed"] else "FAILED"
            logs = "" if result["passed"] else f" (logs: {result['logs']})"
            print(f"{state}  {pathlib.Path(result['file']).stem} ({result['seconds']:g} s){logs}")
    if not all(result["passed"] for result in results):
        sys.exit(1)
