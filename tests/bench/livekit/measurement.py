"""Measures one workload on one server. The server and the clients each have a core and a network namespace.

server (this process's namespace) ── veth pair ── clients
"""

import ctypes
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from urllib.request import Request, urlopen

from rows import LIVEKIT_BATCH, PLENARY, WORKLOADS, Row

FOLDER = Path(__file__).resolve().parents[3] / ".run/bench"
# scripts/bench builds it.
LOAD = FOLDER / "livekit-load"

SERVER_ADDRESS, CLIENT_ADDRESS = "10.77.0.1", "10.77.0.2"
HTTP_PORT, MEDIA_PORT = 7880, 7882
HTTP = f"{SERVER_ADDRESS}:{HTTP_PORT}"
CLIENT_NAMESPACE = f"livekit-load-{os.getpid()}"
AMONG_CLIENTS = ["ip", "netns", "exec", CLIENT_NAMESPACE]
CLONE_NEWNET = 0x40000000
START_TIMEOUT_S, LOAD_TIMEOUT_S = 30, 240

# A server's process ID, API key and API secret.
Access = tuple[int, str, str]


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def on_core(index: int) -> list[str]:
    return ["taskset", "--cpu-list", str(sorted(os.sched_getaffinity(0))[index])]


@contextmanager
def isolated_network() -> Iterator[None]:
    """Moves this process, for the rest of its life, to a namespace that reaches only the clients."""
    if len(os.sched_getaffinity(0)) < 2:
        sys.exit("this benchmark needs two cores: one for the server, and one for the clients")
    # Python has os.unshare only from 3.12.
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"could not create a network namespace: {os.strerror(ctypes.get_errno())}")
    for name in [name for name in os.environ if name.upper().endswith("_PROXY")]:
        del os.environ[name]
    output("ip", "netns", "add", CLIENT_NAMESPACE)
    try:
        output(*f"ip link add lan0 type veth peer name lan0 netns {CLIENT_NAMESPACE}".split())
        for side, address in ([], SERVER_ADDRESS), (AMONG_CLIENTS, CLIENT_ADDRESS):
            for command in [
                # Without a link-local IPv6 address, ICE has only one path.
                "ip link set lan0 addrgenmode none",
                f"ip address add {address}/24 dev lan0",
                "ip link set lan0 up",
                "ip link set lo up",
                # Otherwise a batch of datagrams would cross the link as one.
                "ethtool -K lan0 tx-udp-segmentation off",
            ]:
                output(*side, *command.split())
        # A veth pair runs the receiver's network stack on the sender's core, unless its packets are steered (RPS).
        mask = 1 << sorted(os.sched_getaffinity(0))[1]
        output(*AMONG_CLIENTS, "sh", "-c", f"echo {mask:x} | tee /sys/class/net/lan0/queues/rx-*/rps_cpus")
        yield
    finally:
        output("ip", "netns", "delete", CLIENT_NAMESPACE)


def answers(path: str) -> bool:
    try:
        with urlopen(f"http://{HTTP}{path}", timeout=1):
            return True
    except OSError:
        return False


@contextmanager
def running(command: list[str | Path], ready_path: str, log: Path) -> Iterator[int]:
    """Yields the process ID as soon as the server is ready."""
    with log.open("w") as file, subprocess.Popen([*on_core(0), *command], stdout=file, stderr=file) as process:
        try:
            deadline = time.monotonic() + START_TIMEOUT_S
            while not answers(ready_path):
                if process.poll() is not None or time.monotonic() > deadline:
                    sys.exit("\n".join([f"{command[0]} did not start; {log} ends:", *tail(log)]))
                time.sleep(0.1)
            yield process.pid
        finally:
            process.kill()


def tail(log: Path) -> list[str]:
    return log.read_text(errors="replace").splitlines()[-10:]


@contextmanager
def plenary(binary: Path, log: Path) -> Iterator[Access]:
    with tempfile.TemporaryDirectory() as folder:
        config, data = Path(folder, "plenary.toml"), Path(folder, "data")
        config.write_text(
            f'data_dir = "{data}"\nhttp.listen = "{HTTP}"\nmedia.listen = "{SERVER_ADDRESS}:{MEDIA_PORT}"\n'
        )
        with running([binary, "node", "--init", "--config", config], "/readyz", log) as pid:
            printed = output(binary, "token", "user", "--data-dir", data, "--user", "root", "--type", "admin")
            token = re.findall(r"ey\S+", printed)[0]
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
            request = Request(f"http://{HTTP}/api/livekit/keys", b'{"name": "load"}', headers)
            with urlopen(request, timeout=START_TIMEOUT_S) as response:
                key = json.load(response)["data"]
            yield pid, key["id"], key["secret"]


@contextmanager
def livekit(binary: Path, log: Path, settings: dict[str, object]) -> Iterator[Access]:
    key, secret = "key", "a secret of at least thirty-two bytes"
    rtc = {
        "node_ip": SERVER_ADDRESS,
        "use_external_ip": False,
        "udp_port": MEDIA_PORT,
        # Without this, it sends clients to public STUN servers.
        "stun_servers": [f"{SERVER_ADDRESS}:3478"],
    }
    config = {"port": HTTP_PORT, "keys": {key: secret}, "logging": {"level": "warn"}, "rtc": rtc | settings}
    with running([binary, "--config-body", json.dumps(config)], "/", log) as pid:
        yield pid, key, secret


def start(server: str, binary: Path, log: Path) -> AbstractContextManager[Access]:
    if server == PLENARY:
        return plenary(binary, log)
    batching: dict[str, object] = {"batch_io": {"batch_size": 128, "max_flush_interval": "2ms"}}
    return livekit(binary, log, batching if server == LIVEKIT_BATCH else {})


def measure(workload: str, server: str, binary: Path) -> Row:
    """Returns the load's figures, or only an `error`."""
    logs = FOLDER / "livekit-logs"
    logs.mkdir(parents=True, exist_ok=True)
    load_log = logs / f"{workload}-{server}-load.log"
    with start(server, binary, logs / f"{workload}-{server}.log") as (pid, key, secret), load_log.open("w") as file:
        flags = {"url": f"ws://{HTTP}", "pid": pid, **WORKLOADS[workload].flags}
        command = [*AMONG_CLIENTS, *on_core(1), str(LOAD), *(f"-{name}={value}" for name, value in flags.items())]
        # The clients' garbage collection slows their joins, so GOGC makes it rarer. The server keeps its default.
        environment = os.environ | {"LIVEKIT_API_KEY": key, "LIVEKIT_API_SECRET": secret, "GOGC": "400"}
        try:
            row: Row = json.loads(
                subprocess.check_output(command, stderr=file, env=environment, timeout=LOAD_TIMEOUT_S)
            )
        except subprocess.TimeoutExpired:
            return {"error": f"no result in {LOAD_TIMEOUT_S} s"}
        except subprocess.CalledProcessError as error:
            return {"error": f"the load exited with {error.returncode}; see {load_log.name}"}
    return row
