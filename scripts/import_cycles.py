#!/usr/bin/env python3
"""Finds import cycles between the top-level modules of each crate, and between its features.

`features` is itself a top-level module, so shared code that features use can import none of them. Test code may
import anything.

Prints each cycle with the imports that form it, and exits with 1 if there is one.
"""

import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path, PurePosixPath

from rust_source import is_test_file, product_code

ROOT = Path(__file__).resolve().parent.parent
PATH = re.compile(r"(?<![\w:])(crate::|(?:super::)+)(\w+|\{[^;]*\})")
EXPORT = re.compile(r"^(?:pub(?:\(crate\))? )?use (?:crate::|self::)?(\w+)::([^;]*);", re.MULTILINE)
PUBLIC = re.compile(r"^pub (?:const fn|\w+) (\w+)", re.MULTILINE)
# For each module, the modules that it imports, and where.
Imports = dict[str, dict[str, list[str]]]


def first_segments(tree: str) -> list[str]:
    """`a` and `d` for `{a::{b, c}, d}`."""
    inner = tree.removeprefix("{")
    while (flat := re.sub(r"\{[^{}]*\}", "", inner)) != inner:
        inner = flat
    return re.findall(r"(?:^|,)\s*(\w+)", inner)


def imports_of(sources: Mapping[str, str]) -> Imports:
    """The imports in the source files of one crate, whose paths are relative to its `src`."""
    paths = {name: PurePosixPath(name).with_suffix("").parts for name in sources}
    owners = {parts[0]: parts[0] for parts in paths.values() if parts[0] not in ("lib", "main", "bin")}
    # A name that lib.rs re-exports belongs to the module that defines it.
    for module, tree in EXPORT.findall(product_code(sources.get("lib.rs", ""))):
        if module in owners:
            names = PUBLIC.findall(sources[f"{module}.rs"]) if tree == "*" else re.findall(r"(\w+)\s*(?:[,}]|$)", tree)
            owners |= {name: module for name in names if name not in owners}
    imports: Imports = {}
    for name, parts in paths.items():
        if parts[0] not in owners or is_test_file(PurePosixPath(name)):
            continue
        code = product_code(sources[name])
        for found in PATH.finditer(code):
            if found[1] != "crate::" and found[1].count("super") < len(parts):
                continue
            line = code.count("\n", 0, found.start()) + 1
            for target in {owners[first] for first in first_segments(found[2]) if first in owners} - {parts[0]}:
                imports.setdefault(parts[0], {}).setdefault(target, []).append(f"{name}:{line}")
    return imports


def reachable(imports: Imports, start: str) -> set[str]:
    seen: set[str] = set()
    pending = [start]
    while pending:
        new = imports.get(pending.pop(), {}).keys() - seen
        seen |= new
        pending += new
    return seen


def cycles_of(crate: str, sources: Mapping[str, str]) -> Iterator[str]:
    imports = imports_of(sources)
    reach = {module: reachable(imports, module) for module in imports}
    groups = {tuple(sorted(other for other in reach[one] if one in reach.get(other, ()))) for one in imports}
    for group in sorted(groups - {()}):
        edges = [(one, other, places) for one in group for other, places in imports[one].items() if other in group]
        # The rarest imports come first: they are usually the ones to remove.
        lines = [
            f"\n  {one} -> {other} ({len(places)}): {', '.join(places[:4])}"
            for one, other, places in sorted(edges, key=lambda edge: len(edge[2]))
        ]
        yield f"{crate}: import cycle between {', '.join(group)}; move the shared code down{''.join(lines)}"


def features_of(sources: Mapping[str, str]) -> dict[str, str]:
    """The files below `features`, rewritten as if that folder were a crate of its own."""
    return {
        name.removeprefix("features/"): text.replace("crate::", "outside::").replace("outside::features::", "crate::")
        for name, text in sources.items()
        if name.startswith("features/")
    }


def cycles() -> Iterator[str]:
    members = re.search(r"members = \[(.*?)\]", (ROOT / "Cargo.toml").read_text(), re.DOTALL)
    assert members, "Cargo.toml lists the members of the workspace"
    for crate in re.findall(r'"([^"]+)"', members[1]):
        source = ROOT / crate / "src"
        sources = {str(file.relative_to(source)): file.read_text() for file in source.rglob("*.rs")}
        yield from cycles_of(crate, sources)
        yield from cycles_of(f"{crate}/src/features", features_of(sources))


if __name__ == "__main__":
    report = "\n".join(cycles())
    sys.exit(report or 0)
