#!/usr/bin/env python3
"""Project rules that the compiler does not check: which modules stay free of I/O, that no import cycle joins two top-level
modules or two features, that the directory's features keep their layers, and that the files and links in the
documentation exist. Prints each violation with its fix, and exits with 1 if there is one.

`--self-test` only checks that an example violation of each rule is detected.
"""

import pathlib
import re
import subprocess
import sys

from config_reference import outdated_reference
from doc_links import broken_links, broken_links_of
from feature_layers import upward_calls, upward_calls_of
from import_cycles import cycles, cycles_of, features_of
from rust_source import is_test_file, product_code

ROOT = pathlib.Path(__file__).resolve().parent.parent

# State machines, which use no clock, socket, task or random number (ARCHITECTURE.md).
PURE = [
    "node/codec/src",
    "node/media/src",
    "node/telephone/src",
    "node/turn/src",
    "api/calendar/src",
    "api/input/src",
    "api/recording/src",
    "node/recorder/src",
    "api/protocol/src",
    "cluster/model/src",
    "cluster/directory/src/state.rs",
    "cluster/directory/src/state",
    "cluster/directory/src/placement.rs",
    "cluster/src/health",
    "api/src/signalling/session.rs",
    "api/src/signalling/session",
    "tests/src/history.rs",
    "tests/src/history",
]

# What the code of a state machine may not use. Test modules may.
IMPURE = [
    (r"\btokio::", "tasks and sockets belong to the code that runs it"),
    (r"\bstd::net::(Tcp|Udp)", "sockets belong to the driver"),
    (r"\bstd::thread\b", "threads belong to the driver"),
    (r"\bstd::fs\b", "files belong to the store"),
    (r"\bstd::env\b", "configuration is passed in"),
    (r"\b(Instant|SystemTime|Utc|Local)::now\b", "time comes in as an argument"),
    (r"\brand::(rng|random|thread_rng)\b|\bUuid::(new_v4|now_v7)\b", "random values are passed in"),
    (r"\b(quinn|axum|sled|openraft|reqwest|socket2)::", "this crate belongs to the code that runs it"),
]


def purity_of(name, text):
    for number, code in enumerate(product_code(text).split("\n"), 1):
        for pattern, reason in IMPURE:
            found = re.search(pattern, code)
            if found:
                yield f"{name}:{number}: `{found.group(0)}` in a state machine: {reason}"


def purity():
    for entry in PURE:
        path = ROOT / entry
        if not path.exists():
            yield f"scripts/rules.py: PURE names {entry}, which doesn't exist"
        files = sorted(path.rglob("*.rs")) if path.is_dir() else [path] if path.exists() else []
        for file in files:
            if not is_test_file(file.relative_to(path.parent)):
                yield from purity_of(file.relative_to(ROOT), file.read_text())


def missing_files_of(name, text, files):
    """Files that a page names and that are gone. A page may leave out the first folders of a path."""
    for number, line in enumerate(text.splitlines(), 1):
        for path in re.findall(r"`([\w./-]+\.(?:rs|ts|svelte|mjs))`", line):
            if not any(f"/{file}".endswith(f"/{path}") for file in files):
                yield f"{name}:{number}: `{path}` doesn't exist: name the file that has taken its place"


def missing_files():
    listing = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True)
    files = listing.stdout.splitlines()
    for page in files:
        if page.endswith(".md"):
            yield from missing_files_of(page, (ROOT / page).read_text(), files)


def self_test():
    method = {"a.rs": "impl State {\n    pub fn f(&self) {}\n}\n", "b/inner.rs": "fn g() { self\n.f() }"}
    function = {"a.rs": "pub(crate) fn f() {}\n", "b.rs": "use crate::state::features::a::{A, f};"}
    planted = [
        upward_calls_of(method, ["b", "a"]),
        upward_calls_of(function, ["a b"]),
        upward_calls_of(method, ["a"]),
        missing_files_of("x.md", "see `state/gone.rs`\n", ["cluster/src/state/here.rs"]),
        purity_of("x.rs", "use tokio::net::UdpSocket;\n"),
        purity_of("x.rs", "let now = Instant::now();\n"),
        purity_of("x.rs", "#[cfg(test)]\nmod tests;\nfn a() { Instant::now(); }\n"),
        purity_of("x.rs", "#[cfg(test)]\nfn a() {\n    b();\n}\nfn b() { Instant::now(); }\n"),
        cycles_of("x", {"a.rs": "use crate::{b::B, c};", "b.rs": "", "b/inner.rs": "fn f() { super::super::a::g() }"}),
        cycles_of("x", {"lib.rs": "pub use b::B;", "a.rs": "use crate::B;", "b.rs": "use super::a::A;"}),
        cycles_of("x", {"lib.rs": "pub use b::*;", "a.rs": "use crate::B;", "b.rs": "use super::a::A;\npub struct B;"}),
        cycles_of("x", features_of({"features/a/view.rs": "use crate::features::b::B;", "features/b.rs": "use super::a;"})),
        broken_links_of("docs/a.md", {"docs/a.md": "[b](b.md)"}),
        broken_links_of("docs/a.md", {"docs/a.md": "[b](../b.md#two)", "b.md": "# One"}),
    ]
    clean = [
        upward_calls_of(method, ["a", "b"]),
        upward_calls_of(function, ["a+b"]),
        missing_files_of("x.md", "see `state/here.rs` and `here.rs`\n", ["cluster/src/state/here.rs"]),
        purity_of("x.rs", "// tokio::spawn\nlet a = 1;\n#[cfg(test)]\nmod tests { use std::thread; }\n"),
        cycles_of("x", {"a.rs": "use crate::b;", "b.rs": "// crate::a\n#[cfg(test)]\nuse crate::a;", "b/tests.rs": "use crate::a;"}),
        cycles_of("x", features_of({"features/a.rs": "use crate::features::b;", "features/b.rs": "use crate::a;"})),
        broken_links_of("docs/a.md", {"docs/a.md": "[b](../b.md#one-two) [c](https://example.org)", "b.md": "## `One`, two"}),
    ]
    missed = [number for number, breaches in enumerate(planted) if not list(breaches)]
    wrong = [breach for breaches in clean for breach in breaches]
    return [f"example violation {number} was not detected" for number in missed] + [f"false alarm: {w}" for w in wrong]


def main():
    breaches = self_test()
    if "--self-test" not in sys.argv[1:]:
        breaches += [*purity(), *cycles(), *upward_calls(), *missing_files(), *broken_links(), *outdated_reference()]
    print("\n".join(breaches), end="\n" if breaches else "")
    sys.exit(1 if breaches else 0)


if __name__ == "__main__":
    main()
