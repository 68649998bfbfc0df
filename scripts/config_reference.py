#!/usr/bin/env python3
"""Generates docs/operators/configuration-reference.md from deploy/plenary.toml.

Without `--write`, it only checks that the page is up to date, as scripts/rules.py does.

In the source, a comment follows its key or section, and may continue on indented lines. It begins with `(shared)` if
all nodes need the same value, and ends with `default: …` if the value on its line is not the default.
"""

import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SOURCE = "deploy/plenary.toml"
PAGE = "docs/operators/configuration-reference.md"

INTRODUCTION = f"""# Configuration reference

<!-- Generated from {SOURCE} by `scripts/config_reference.py --write`. -->

`plenary node --print-config` prints these keys as a file, and [Configuration](configuration.md) shows how to set them.
Those marked *shared* must be [the same on every node](configuration.md#shared-settings).
"""

SHARED = "(shared) "
# Sections and keys may be commented out.
SECTION = re.compile(r"(?:# )?(\[+[a-z_.]+\]+)(?: +# (.*))?")
KEY = re.compile(r"(?:# )?([a-z0-9_]+) = (.*?)(?: +# (.*))?")
CONTINUATION = re.compile(r"#? +# (.*)")
# Code, a TOML list or string, or a page in the same folder as the generated one.
MARKUP = re.compile(r'`[^`]*`|(\["[^]]*\]|"[^"]*")|docs/operators/([\w-]+\.md)')


@dataclass
class Key:
    name: str
    value: str
    comment: str


@dataclass
class Section:
    heading: str
    preamble: str = ""
    comment: str = ""
    keys: list[Key] = field(default_factory=list)


def parse(source: str) -> list[Section]:
    sections, preamble = [Section("General")], ""
    # The first paragraph is about the file itself.
    for line in source.partition("\n\n")[2].splitlines():
        section = sections[-1]
        if match := SECTION.fullmatch(line):
            sections.append(Section(f"`{match[1]}`", preamble, match[2] or ""))
            preamble = ""
        elif match := KEY.fullmatch(line):
            section.keys.append(Key(match[1], match[2], match[3] or ""))
        elif match := CONTINUATION.fullmatch(line):
            last = section.keys[-1] if section.keys else section
            last.comment = f"{last.comment} {match[1]}".strip()
        elif line:
            preamble = f"{preamble} {line.removeprefix('# ')}".strip()
    return sections


def markdown(text: str) -> str:
    def replace(match: re.Match[str]) -> str:
        literal, linked = match.groups()
        return f"`{literal}`" if literal else f"[{linked}]({linked})" if linked else match[0]

    return MARKUP.sub(replace, text)


def sentence(comment: str) -> str:
    text = markdown(comment.removeprefix(SHARED))
    return text and f"{text[0].upper()}{text[1:].rstrip('.:')}."


def mark(comment: str) -> str:
    return " *shared*" if comment.startswith(SHARED) else ""


def row(key: Key) -> str:
    comment, _, default = key.comment.partition("; default: ")
    meaning = sentence(comment)
    if default and key.value not in ('""', "[]", '"…"') and key.value not in default:
        meaning += f" Example: `{key.value}`."
    return f"| `{key.name}`{mark(comment)} | {markdown(default) or f'`{key.value}`'} | {meaning} |"


def page(source: str) -> str:
    lines = [INTRODUCTION]
    for section in parse(source):
        lines += [f"## {section.heading}", ""]
        if about := " ".join(sentence(text) for text in (section.preamble, section.comment) if text):
            lines += [about + (" All its keys are *shared*." if mark(section.comment) else ""), ""]
        lines += ["| key | default | meaning |", "|---|---|---|", *map(row, section.keys), ""]
    return "\n".join(lines)


def outdated_reference() -> Iterator[str]:
    if (ROOT / PAGE).read_text() != page((ROOT / SOURCE).read_text()):
        yield f"{PAGE} differs from {SOURCE}: run scripts/config_reference.py --write"


def main() -> None:
    if sys.argv[1:] == ["--write"]:
        (ROOT / PAGE).write_text(page((ROOT / SOURCE).read_text()))
    elif sys.argv[1:]:
        sys.exit(__doc__)
    sys.exit(next(outdated_reference(), None))


if __name__ == "__main__":
    main()
