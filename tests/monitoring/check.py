#!/usr/bin/env python3
"""Checks that the catalogue of metrics agrees with the source code, the documentation, the alerts and the dashboards,
and runs the tests of the alert rules. Prints each problem with its fix. Needs `promtool`, but no node.

`--write` first generates docs/operators/metrics.md from the catalogue.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from definitions import CATALOGUE, METRIC_NAME, MONITORING, ROOT, alerts, metrics, names_in, queries, topics

sys.path.insert(0, str(ROOT / "scripts"))
from rust_source import TEST_ITEM, is_test_file

PAGE = ROOT / "docs/operators/metrics.md"
RUNBOOK = "docs/operators/alerts.md"
RULE_TESTS = sorted(Path(__file__).parent.glob("*.yml"))

INTRODUCTION = """# Metrics

<!-- Generated from node/src/telemetry/catalogue.toml by `tests/monitoring/check.py --write`. -->

Every node serves these metrics at `/metrics`. [Monitoring](monitoring.md) shows how to collect them. A value describes
that node alone, unless its meaning says otherwise.

Counters and histograms start at 0, except those of HTTP requests, which appear with the first request of their route.
A gauge appears once it has been measured, so those of unused features are absent. Histograms can be aggregated over
nodes, but the quantiles of summaries cannot.
"""

# Strings in the product that look like the name of a metric, but are not.
NOT_METRICS = {"plenary_user", "plenary_sign_in", "plenary_provider", "plenary_room"}

# The macro of the crate `metrics` for each type.
MACROS = {"counter": "counter", "gauge": "gauge", "histogram": "histogram", "summary": "histogram"}


def page() -> str:
    lines = [INTRODUCTION]
    for topic, entries in topics().items():
        lines += [f"## {topic}", "", "| metric | type | unit | labels | meaning |", "|---|---|---|---|---|"]
        for name, metric in entries.items():
            labels = [
                f"`{label}`" + (f" ({', '.join(values)})" if values else "")
                for label, values in metric.get("labels", {}).items()
            ]
            lines.append(f"| `{name}` | {metric['type']} | {metric['unit']} | {', '.join(labels)} | {metric['help']} |")
        lines.append("")
    return "\n".join(lines)


def product_code() -> str:
    listing = ["git", "ls-files", "--cached", "--others", "--exclude-standard", "api", "cluster", "node"]
    paths = map(Path, subprocess.run(listing, cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines())
    files = [ROOT / path for path in paths if path.suffix == ".rs" and not is_test_file(path)]
    return "\n".join(TEST_ITEM.sub("", file.read_text()) for file in files if file.exists())


def source_problems() -> Iterator[str]:
    code, known = product_code(), metrics()
    used = set(re.findall(f'"({METRIC_NAME})"', code)) - NOT_METRICS
    for name in sorted(used - known.keys()):
        yield f"the source code uses {name}: add it to {CATALOGUE.relative_to(ROOT)}"
    for name in sorted(known.keys() - used):
        yield f"the source code does not use {name}: remove it from the catalogue"
    for macro, name, rest in re.findall(rf'\b(counter|gauge|histogram)!\(\s*"({METRIC_NAME})"([^)]*)', code):
        if name in known:
            labels = set(re.findall(r'"(\w+)" =>', rest))
            # A call in the value of a label hides the labels after it.
            if macro != MACROS[known[name]["type"]] or not labels <= known[name].get("labels", {}).keys():
                yield f"{name} has another type or other labels in the source code than in the catalogue"
    scraped = set(re.findall(rf'samples\.add(?:_with)?\(\s*"({METRIC_NAME})"', code))
    for name in sorted(scraped ^ {name for name, metric in known.items() if metric.get("scraped")}):
        yield f"{name}: set `scraped` in the catalogue if, and only if, exporter.rs adds the metric"


def query_problems() -> Iterator[str]:
    series = set(metrics())
    for name, metric in metrics().items():
        if metric["type"] == "histogram":
            series |= {f"{name}_bucket", f"{name}_sum", f"{name}_count"}
    for place, text in [*alerts().items(), *queries()]:
        for name in sorted(names_in(text) - series):
            yield f"{place} uses {name}, which is not in the catalogue"


def document_problems() -> Iterator[str]:
    if PAGE.read_text() != page():
        yield f"{PAGE.relative_to(ROOT)} differs from the catalogue: run tests/monitoring/check.py --write"
    for name in sorted(alerts().keys() ^ set(re.findall(r"^### (\w+)", (ROOT / RUNBOOK).read_text(), re.MULTILINE))):
        yield f"{name} needs both a rule and a paragraph in {RUNBOOK}"
    for name, rule in alerts().items():
        if f"runbook: {RUNBOOK}#{name.lower()}\n" not in rule:
            yield f"{name} needs the annotation `runbook: {RUNBOOK}#{name.lower()}`"


def rule_problems() -> Iterator[str]:
    tests = "".join(path.read_text() for path in RULE_TESTS)
    for name in alerts():
        if f"- name: {name}\n" not in tests:
            yield f"{name} has no test: add one to tests/monitoring/alerts.yml"
    for arguments in (["check", "config", MONITORING / "prometheus.yml"], ["test", "rules", *RULE_TESTS]):
        result = subprocess.run(["promtool", *arguments], capture_output=True, text=True, check=False)
        if result.returncode != 0:
            yield result.stdout + result.stderr


def main() -> None:
    if sys.argv[1:] == ["--write"]:
        PAGE.write_text(page())
    elif sys.argv[1:]:
        sys.exit(__doc__)
    problems = [*source_problems(), *query_problems(), *document_problems(), *rule_problems()]
    if problems:
        sys.exit("\n".join(problems))
    print(f"{len(metrics())} metrics, {len(alerts())} alerts and {len(list(queries()))} dashboard queries agree")


if __name__ == "__main__":
    main()
