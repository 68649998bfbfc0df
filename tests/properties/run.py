"""Starts two nodes and runs schemathesis against the first. scripts/properties runs this in new namespaces.

Usage: run.py BINARY FOLDER [OPTION…], where the options are those of `schemathesis run`.
"""

import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.basics import ROOT
from local_cluster.node import NO_LOAD_LIMITS, Node

HERE = Path(__file__).resolve().parent
CHECKS = "not_a_server_error,response_schema_conformance,content_type_conformance,status_code_conformance"
SECOND_SETTINGS = {
    **NO_LOAD_LIMITS,
    # Otherwise the machine's load would decide which node encodes a stream.
    "streaming.node_streams": 0,
}


def prepare_network():
    if os.getpid() != 1:
        sys.exit("run scripts/properties, which isolates the nodes from the network")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # Through these Unix sockets, the host's resolvers would look up generated names from outside the namespace.
    for folder in filter(os.path.isdir, ("/run/nscd", "/run/systemd/resolve", "/run/avahi-daemon")):
        subprocess.run(["mount", "-t", "tmpfs", "none", folder], check=True)
    os.environ["no_proxy"] = "*"


def run_schemathesis(node, second_id, work, options):
    url = f"http://{node.until_ready()}"
    # Hypothesis draws values from the constants of all modules outside folders of this name. The same seed would
    # generate other requests whenever another module is imported.
    packages = work / "site-packages"
    packages.symlink_to(ROOT / ".run/properties/requirements")
    environment = os.environ | {
        "PLENARY_BIN": str(node.binary),
        "PLENARY_DATA": str(node.data),
        "PLENARY_URL": url,
        "PLENARY_SECOND_NODE": second_id,
        "PYTHONPATH": f"{HERE}:{packages}",
        "PYTHONHASHSEED": "0",
    }
    program = [sys.executable, "-B", packages / "bin/schemathesis", "--config-file", HERE / "schemathesis.toml"]
    create = [sys.executable, "-B", "-c", "import valid_requests; print(valid_requests.planned())"]
    environment["PLENARY_MEETING"] = subprocess.check_output(create, env=environment, text=True).strip()
    command = [*program, "run", f"{url}/openapi.json", "--checks", CHECKS, *options]
    return subprocess.run(command, cwd=work, env=environment, check=False).returncode


def main():
    binary, work, options = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), sys.argv[3:]
    prepare_network()
    # Each erasure rewrites the stored state. On a busy disk, writes behind it would fail with 503.
    subprocess.run(["mount", "-t", "tmpfs", "none", work], check=True)
    # The only node of a cluster cannot be drained.
    with Node(binary, work / "first") as first, Node(binary, work / "second") as second:
        first.start_dev()
        second.home.mkdir()
        sections = ("http", "control", "media_link", "media")
        second.config.write_text("".join(f'[{name}]\nlisten = "127.0.0.1:0"\n' for name in sections))
        second.settings = SECOND_SETTINGS
        second.start("--join", first.until_started()["control"], "--token", first.command("token"))
        second.until_ready()
        status = run_schemathesis(first, second.until_started()["node"], work, options)
        for node in (first, second):
            if node.process.poll() is not None:
                sys.exit(f"the {node.home.name} node stopped:\n{node.tail()}")
        if status != 0:
            sys.exit(f"the end of the first node's log:\n{first.tail()}")


if __name__ == "__main__":
    main()
