"""Generates TypeScript and Python clients from /openapi.json, type-checks them, and holds a meeting with each.
Both must accept the enum values of later versions.

  check.py BINARY PACKAGES

PACKAGES is the folder with the packages of package.json and requirements.txt, which scripts/test installs.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from local_cluster.node import DIRECT, Node
from local_cluster.results import scratch_folder

HERE = Path(__file__).parent

PYTHON_PROGRAMS = ("meeting.py", "later_version.py")

PYTHON_GENERATOR = {
    "package_name_override": "plenary_client",
    # The generator does not know the media types of WHIP and WHEP, so it has to send them as bytes.
    "content_type_overrides": dict.fromkeys(
        ["application/sdp", "application/trickle-ice-sdpfrag"], "application/octet-stream"
    ),
    "post_hooks": [],
}


def run(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(map(str, command))} failed:\n{done.stdout}")
    return done.stdout


def check_typescript(url: str, operations: set[str]) -> None:
    output = run("node_modules/.bin/openapi-typescript", "openapi.json", "--output", "api.d.ts")
    if "⚠" in output:
        raise SystemExit(f"openapi-typescript printed warnings:\n{output}")
    types = Path("api.d.ts").read_text()
    if skipped := {name for name in operations if f'operations["{name}"]' not in types}:
        raise SystemExit(f"openapi-typescript skipped {sorted(skipped)}")
    run("node_modules/.bin/tsc", "--strict", "--module", "nodenext", "--target", "es2022", "meeting.ts")
    run("node", "meeting.js", url)


def check_python(url: str, operations: set[str]) -> None:
    Path("generator.json").write_text(json.dumps(PYTHON_GENERATOR))
    options = ["--path", "openapi.json", "--config", "generator.json", "--meta", "none", "--fail-on-warning"]
    run(sys.executable, "-m", "openapi_python_client", "generate", *options)
    modules = {module.stem for module in Path("plenary_client/api").glob("*/*.py")}
    if skipped := {name for name in operations if name.replace("-", "_") not in modules}:
        raise SystemExit(f"openapi-python-client skipped {sorted(skipped)}")
    run(sys.executable, "-m", "mypy", "--strict", "plenary_client", *PYTHON_PROGRAMS)
    for program in PYTHON_PROGRAMS:
        run(sys.executable, program, url)


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    binary, packages = (Path(name).resolve() for name in sys.argv[1:])
    os.environ["PYTHONPATH"] = str(packages / "python")
    with scratch_folder("clients") as folder, Node(binary, folder / "node-1") as node:
        for name in (*PYTHON_PROGRAMS, "meeting.ts", "package.json"):
            shutil.copy(HERE / name, folder)
        os.chdir(folder)
        Path("node_modules").symlink_to(packages / "node_modules")
        url = f"http://{node.start_dev()}"
        with DIRECT.open(f"{url}/openapi.json") as response:
            document = response.read()
        Path("openapi.json").write_bytes(document)
        operations = {one["operationId"] for path in json.loads(document)["paths"].values() for one in path.values()}
        check_typescript(url, operations)
        check_python(url, operations)
    print(f"both clients have {len(operations)} operations, pass their type checkers, and held a meeting")


if __name__ == "__main__":
    main()
