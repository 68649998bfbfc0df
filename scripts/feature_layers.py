#!/usr/bin/env python3
"""Holds the layers of the directory's features: a feature calls only those in lower layers.

All features add methods to one `State`, so the compiler allows any call, and imports don't show them. This searches
the text for calls of methods and free functions. The shared rules in `state/` itself, such as `apply`, access and the
life cycle of content, are in no layer: they dispatch to features, and any feature may use them.

Prints each call against the order, and exits with 1 if there is one.
"""

import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath

from rust_source import is_test_file, product_code

STATE = Path(__file__).resolve().parent.parent / "cluster/directory/src/state"

# Lowest first. The features of a layer don't call each other, except those that `+` joins to a cycle.
LAYERS = [
    "records",
    "analytics audit branding certificates encryption quotas telephone",
    "people quality reactions",
    "agenda calendar_feeds mail",
    "webhooks",
    "chat+files+whiteboards notes polls questions streams",
    "attendance placement",
    "breakouts+captions+codes+livekit+meetings+moderation+participants+platforms+policies+recordings",
    "accounts registrations stays webinars",
    "handover integrations profiles",
    "nodes",
    "privacy",
]
CYCLE_MAX = 10

METHODS = re.compile(r"^impl State \{\n(.*?)^\}", re.MULTILINE | re.DOTALL)
SHARED_METHOD = re.compile(r"^    pub(?:\(\w+\))? (?:const )?fn (\w+)", re.MULTILINE)
SHARED_FUNCTION = re.compile(r"^pub(?:\(\w+\))? (?:const )?fn (\w+)", re.MULTILINE)
METHOD_CALL = re.compile(r"\b(?:self|state|old|before)\s*\.(\w+)\(|\b(?:State|Self)::(\w+)")
PATH = re.compile(r"\b(?:features|super)::(\w+)::(?:\w+::)*(\w+|\{[^;]*\})")


def calls_of(sources: Mapping[str, str]) -> Iterator[tuple[str, str, str]]:
    """Each call from one feature to another, with its place. The paths of `sources` begin with the feature."""
    files = [
        (name, PurePosixPath(name).with_suffix("").parts[0], product_code(text))
        for name, text in sources.items()
        if not is_test_file(PurePosixPath(name))
    ]
    methods = {
        method: feature
        for _, feature, code in files
        for block in METHODS.findall(code)
        for method in SHARED_METHOD.findall(block)
    }
    functions = {(feature, function) for _, feature, code in files for function in SHARED_FUNCTION.findall(code)}
    for name, caller, code in files:
        used = [
            (found, methods.get(found[1] or found[2]), found[1] or found[2]) for found in METHOD_CALL.finditer(code)
        ]
        for found in PATH.finditer(code):
            used += [(found, found[1], word) for word in re.findall(r"\w+", found[2]) if (found[1], word) in functions]
        for found, callee, function in used:
            if callee and callee != caller:
                line = code.count("\n", 0, found.end()) + 1
                yield caller, callee, f"{name}:{line}: `{function}`"


def upward_calls_of(sources: Mapping[str, str], layers: Sequence[str]) -> Iterator[str]:
    cycles = [(height, cycle.split("+")) for height, layer in enumerate(layers) for cycle in layer.split()]
    places = {feature: (height, cycle) for height, cycle in cycles for feature in cycle}
    features = {PurePosixPath(name).with_suffix("").parts[0] for name in sources}
    for feature in sorted(features ^ places.keys()):
        yield f"scripts/feature_layers.py: LAYERS must name `{feature}` if, and only if, the directory has that feature"
    for _, cycle in cycles:
        if len(cycle) > CYCLE_MAX:
            yield f"scripts/feature_layers.py: more than {CYCLE_MAX} features are in the cycle of `{cycle[0]}`"
    for caller, callee, place in calls_of(sources):
        if (
            {caller, callee} <= places.keys()
            and callee not in places[caller][1]
            and places[callee][0] >= places[caller][0]
        ):
            yield (
                f"{place} belongs to `{callee}`, which is not below `{caller}` in scripts/feature_layers.py: "
                "move the function down, or use a hook"
            )


def sources() -> dict[str, str]:
    features = {str(file.relative_to(STATE / "features")): file for file in (STATE / "features").rglob("*.rs")}
    records = {str(file.relative_to(STATE)): file for file in [STATE / "records.rs", *STATE.glob("records/**/*.rs")]}
    return {name: file.read_text() for name, file in sorted((features | records).items())}


def upward_calls() -> Iterator[str]:
    return upward_calls_of(sources(), LAYERS)


if __name__ == "__main__":
    sys.exit("\n".join(upward_calls()) or 0)
