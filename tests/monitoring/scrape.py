"""Lets Prometheus scrape a cluster under load, and checks the dashboards and alerts. `scripts/monitoring` runs this."""

import json
import math
import re
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from definitions import MONITORING, ROOT, RULES, alerts, metrics, names_in, queries

sys.path.insert(0, str(ROOT / "scripts"))
from local_cluster.basics import Failure, until
from local_cluster.cluster import Cluster
from local_cluster.network import isolated
from local_cluster.node import DIRECT
from local_cluster.results import scratch_folder

PROMETHEUS = "127.0.0.1:9090"
METRICS_PORT = 4502
# Longer than the alerts that this script waits for need to fire.
PATIENCE_SECONDS = 180

# What Grafana would put into the queries.
VARIABLES = {"$job": "plenary", "$instance": ".*", "$__rate_interval": "2m"}

# `promtool` wants bytes instead of bits, but this name is released.
RELEASED_NAME = "plenary_media_client_estimate_bits_per_second"


def fetch(url: str) -> str:
    with DIRECT.open(url, timeout=10) as response:
        return str(response.read().decode())


def query(expression: str) -> list[dict[str, Any]]:
    """The samples of a query that are numbers. A quantile of no observations is not."""
    response = json.loads(fetch(f"http://{PROMETHEUS}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"))
    return [sample for sample in response["data"]["result"] if not math.isnan(float(sample["value"][1]))]


def control(folder: Path, *arguments: str) -> None:
    subprocess.run([ROOT / "scripts/cluster", *arguments, "--dir", folder], check=True, stdout=subprocess.DEVNULL)


def start_prometheus(folder: Path, targets: list[str]) -> None:
    """Starts Prometheus with the sample configuration, but with these targets and shorter intervals."""
    config = (MONITORING / "prometheus.yml").read_text().replace("15s", "2s").replace("alerts.yml", str(RULES))
    (folder / "prometheus.yml").write_text(re.sub(r"targets: .*", f"targets: {json.dumps(targets)}", config))
    command = ["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/series"]
    subprocess.Popen([*command, f"--web.listen-address={PROMETHEUS}", "--log.level=error"])
    until("Prometheus has scraped all nodes", lambda: len(query("up == 1")) == len(targets), PATIENCE_SECONDS)


def start_load(cluster: Cluster) -> None:
    """Starts two meetings that span all nodes, and returns once they have run for a while."""
    urls = ",".join(f"http://{cluster.node(number)['http']}" for number in cluster.numbers)
    size = ["--rooms", "2", "--publishers", "3", "--kbps", "200", "--seconds", "900", "--patience", "60"]
    subprocess.Popen([cluster.known["bin"], "load", "--url", urls, *size], stdout=subprocess.DEVNULL)
    has_run = "sum(min_over_time(plenary_transport_sessions[15s])) == 6"
    until("six participants have been connected for 15 s", lambda: query(has_run), PATIENCE_SECONDS)


def format_problems(target: str) -> Iterator[str]:
    text = fetch(f"http://{target}/metrics")
    lint = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True, check=False)
    yield from (f"promtool: {line}" for line in lint.stderr.splitlines() if not line.startswith(f"{RELEASED_NAME} "))
    known = metrics()
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE):
        if known.get(name, {}).get("type") != kind:
            yield f"{name} is a {kind}, unlike in the catalogue"
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.MULTILINE):
        expected = (known.get(name) or known.get(name.rsplit("_", 1)[0], {})).get("labels", {})
        found = {key: value for key, value in re.findall(r'(\w+)="([^"]*)"', labels) if key not in ("le", "quantile")}
        if found.keys() != expected.keys() or any(expected[key] and found[key] not in expected[key] for key in found):
            yield f"{name}{{{labels}}} has other labels than in the catalogue"


def data_problems() -> Iterator[str]:
    for panel, expression in queries():
        for variable, value in VARIABLES.items():
            expression = expression.replace(variable, value)
        if not query(expression):
            yield f"{panel}: no data for {expression}"
    for alert, rule in alerts().items():
        yield from (f"{alert}: {name} does not exist" for name in names_in(rule) if not query(name))
    for group in json.loads(fetch(f"http://{PROMETHEUS}/api/v1/rules"))["data"]["groups"]:
        yield from (f"{rule['name']}: {rule.get('lastError')}" for rule in group["rules"] if rule["health"] != "ok")


def expect_alert(name: str, folder: Path, *fault: str) -> None:
    def firing() -> list[str]:
        active = json.loads(fetch(f"http://{PROMETHEUS}/api/v1/alerts"))["data"]["alerts"]
        named = [alert for alert in active if alert["labels"]["alertname"] == name and alert["state"] == "firing"]
        return [alert["annotations"]["summary"] for alert in named]

    if firing():
        raise Failure(f"{name} fires without a fault")
    began = time.monotonic()
    control(folder, *fault)
    summary = until(f"{name} fires", firing, PATIENCE_SECONDS)[0]
    print(f"ok  {' '.join(fault)}: {name} fires after {time.monotonic() - began:.0f} s: {summary}", flush=True)


def run(binary: str, folder: Path) -> None:
    listen = f"http.metrics_listen=0.0.0.0:{METRICS_PORT}"
    control(folder, "up", "--bin", binary, "--with", "tls", "--set", listen)
    cluster = Cluster(folder)
    targets = [f"{cluster.disturbed().address(number)}:{METRICS_PORT}" for number in cluster.numbers]
    cluster.command(1, "backup", str(folder / "backup"))
    start_prometheus(folder, targets)
    start_load(cluster)

    problems = {*data_problems(), *(problem for target in targets for problem in format_problems(target))}
    if problems:
        raise Failure("\n".join(sorted(problems)))
    print(f"ok  the metrics of {len(targets)} nodes agree with the catalogue and pass `promtool check metrics`")
    print(f"ok  {len(list(queries()))} dashboard queries return data")
    print(f"ok  {len(names_in(RULES.read_text()))} metrics that {len(alerts())} alerts name exist", flush=True)
    expect_alert("PlenaryLinkBlocked", folder, "block", "3", "udp", "4511")
    expect_alert("PlenaryNoQuorum", folder, "kill", "2,3")


def main() -> None:
    binary, *inside = sys.argv[1:]
    if not inside:
        # All processes and networks end with these namespaces, so `run` stops nothing itself.
        with scratch_folder("monitoring") as folder:
            if code := subprocess.run(isolated([sys.executable, __file__, binary, str(folder)])).returncode:
                raise Failure(f"the test ended with {code}")
        return
    try:
        run(binary, Path(inside[0]))
    except (Failure, subprocess.CalledProcessError) as failure:
        sys.exit(f"scripts/monitoring: error: {failure}")


if __name__ == "__main__":
    main()
