#!/usr/bin/env python3
"""Prints the licence texts of the crates in the `plenary` binary, and of the npm packages in the web client."""
from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
NAMES = ("licen", "copying", "notice", "unlicense")

# The npm packages that the web client and the client library import.
BUNDLED = (
    "svelte", "rapidoc", "@excalidraw/excalidraw", "react", "react-dom", "@hpke/core", "@litertjs/core",
    "@mediapipe/selfie_segmentation", "@sapphi-red/web-noise-suppressor", "hls.js", "pdfjs-dist", "@cantoo/pdf-lib",
)

# Who holds the copyright of packages with the MIT licence that have no licence file.
HOLDERS = {"@excalidraw/": "2020 Excalidraw", "@radix-ui/": "2020 Modulz"}


def texts(folder: Path) -> list[str]:
    """The licence files of a package."""
    files = sorted(file for file in folder.iterdir() if file.is_file() and file.name.lower().startswith(NAMES))
    return [file.read_text(errors="replace").strip() for file in files]


def crates() -> dict[str, tuple[str, Path]]:
    """The licence and the folder of each crate that is linked into the binary."""
    command = ["cargo", "metadata", "--format-version", "1", "--locked", "--offline", "--filter-platform", "x86_64-unknown-linux-gnu"]
    metadata = json.loads(subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout)
    packages = {package["id"]: package for package in metadata["packages"]}
    nodes = {node["id"]: node for node in metadata["resolve"]["nodes"]}
    waiting = [package["id"] for package in metadata["packages"] if package["name"] == "plenary"]
    linked: set[str] = set()
    while waiting:
        one = waiting.pop()
        if one not in linked:
            linked.add(one)
            waiting += [dep["pkg"] for dep in nodes[one]["deps"] if any(kind["kind"] is None for kind in dep["dep_kinds"])]
    third_party = [packages[one] for one in linked if packages[one]["source"]]
    return {f"{one['name']} {one['version']}": (one["license"] or "see below", Path(one["manifest_path"]).parent) for one in third_party}


def npm_packages() -> dict[str, tuple[str, Path]]:
    """The same for the npm packages whose code is in the web client: these, and what they depend on."""
    locked = json.loads((ROOT / "api/web/package-lock.json").read_text())["packages"]
    found: dict[str, tuple[str, Path]] = {}
    waiting = [place_of(locked, "", name) for name in BUNDLED]
    while waiting:
        place = waiting.pop()
        package = locked[place]
        title = f"{place.rpartition('node_modules/')[2]} {package['version']}"
        if title not in found:
            found[title] = (package.get("license", "see below"), ROOT / "api/web" / place)
            waiting += [place_of(locked, place, name) for name in package.get("dependencies", {})]
    return found


def place_of(locked: dict, dependent: str, name: str) -> str:
    """Where the version of a package is that another one uses: the nearest one above it."""
    while (place := f"{dependent}/node_modules/{name}".lstrip("/")) not in locked and dependent:
        dependent = dependent.rpartition("node_modules/")[0].rstrip("/")
    return place


def missing_text(name: str) -> str:
    """The licence of a package that comes without its text."""
    if name.startswith(("@litertjs/", "@mediapipe/")):
        return "Copyright Google LLC\n\n" + (ROOT / "LICENSE").read_text().partition("END OF TERMS")[0].strip()
    for scope, holder in HOLDERS.items():
        if name.startswith(scope):
            mit = (ROOT / "api/web/node_modules/react/LICENSE").read_text().strip()
            return re.sub("Copyright .*", f"Copyright (c) {holder}", mit)
    return "(the package has no licence file)"


def main() -> None:
    by_text: dict[str, list[str]] = {}
    for name, (licence, folder) in sorted((crates() | npm_packages()).items()):
        for text in texts(folder) or [missing_text(name)]:
            by_text.setdefault(text, []).append(f"{name} ({licence})")
    for text, names in by_text.items():
        print("=" * 80, *names, "-" * 80, text, "", sep="\n")
    # The npm packages lack the notices of the libraries that are compiled into their WebAssembly files.
    print((ROOT / "scripts/licences-in-wasm.txt").read_text())
    # RapiDoc bundles its dependencies, so the lock file does not have them.
    print((ROOT / "api/web/node_modules/rapidoc/dist/rapidoc-min.js.LICENSE.txt").read_text())


if __name__ == "__main__":
    main()
