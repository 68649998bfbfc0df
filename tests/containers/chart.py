"""A real API server accepts the chart, and the pods that its controller creates form and keep exactly one cluster."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from container import ROOT, certificate, passed, run, until_one_cluster
from kubernetes import Kubelet, address, content, get, start_control_plane

CHART = ROOT / "deploy/chart"
NAME = "plenary"
DOMAIN = "meet.example.org"
VALUES = {
    "domain": DOMAIN,
    "nodeDomain": f"$(NODE_NAME).{DOMAIN}",
    "proxyProtocol": ["192.0.2.5", "2001:db8::/64"],
    "tls": {"existingSecret": "certificate"},
    "serviceMonitor": {"enabled": True},
    "config": 'zone = "north"\n[media]\nworkers = 1\n',
}
# A stand-in for the definition of the Prometheus Operator. It has no schema.
SERVICE_MONITORS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: servicemonitors.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: ServiceMonitor, plural: servicemonitors }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
"""


def upgrade(replicas: int) -> None:
    run(
        "helm", "upgrade", "--install", NAME, CHART, "--values", "-", stdin=json.dumps({**VALUES, "replicas": replicas})
    )


def scale(replicas: int) -> None:
    run("kubectl", "scale", "statefulset", NAME, f"--replicas={replicas}")


def install(folder: Path) -> None:
    run("helm", "lint", "--strict", CHART)
    for values in (
        "replicas=3",
        f"domain={DOMAIN},acme.email=ada@example.org,bootstrap.existingSecret=own",
        "telephone.enabled=true,telephone.existingSecret=trunks",
    ):
        rendered = run("helm", "template", "other", CHART, "--set", values)
        run("kubectl", "create", "--dry-run=server", "--validate=strict", "--filename", "-", stdin=rendered)
    for values, complaint in (
        ("replica=3", "replica"),
        ("replicas=three", "replicas"),
        ("tls.existingSecret=a", "domain"),
    ):
        try:
            run("helm", "template", "other", CHART, "--set", values)
        except RuntimeError as error:
            assert complaint in str(error).partition("Error:")[2], error
        else:
            raise AssertionError(f"{values} was accepted")
    run("kubectl", "create", "--filename", "-", stdin=SERVICE_MONITORS)
    run("kubectl", "wait", "--for=condition=Established", "crd", "--all")
    files = certificate(folder / "tls", DOMAIN, f"*.{DOMAIN}")
    run("kubectl", "create", "secret", "tls", "certificate", f"--cert={files}/tls.crt", f"--key={files}/tls.key")
    upgrade(3)
    passed("the API server accepts the chart without TLS, with ACME and with a certificate; wrong values are refused")


def settle(kubelet: Kubelet) -> None:
    until_one_cluster([pod for _, pod in sorted(kubelet.pods.items())])


def stop(kubelet: Kubelet, *ordinals: int) -> None:
    """Stops pods simultaneously, as the controller does."""
    with ThreadPoolExecutor() as threads:
        list(threads.map(kubelet.stop, ordinals))


def start_in_every_order(kubelet: Kubelet) -> None:
    for order in itertools.permutations(range(3)):
        for ordinal in list(kubelet.pods):
            kubelet.stop(ordinal)
            kubelet.delete_volume(ordinal)
        for ordinal in order[:2]:
            kubelet.start(ordinal).until_logged("waiting to bootstrap or join")
        kubelet.start(order[2])
        settle(kubelet)
        passed(f"pods that start in the order {order} form one cluster")


def check_ports(kubelet: Kubelet) -> None:
    for kind in ("startupProbe", "livenessProbe", "readinessProbe"):
        kubelet.probe(0, kind)
    curl, name = ["curl", "--fail", "--silent"], f"host0.{DOMAIN}"
    trust = ["--cacert", "/etc/plenary-tls/tls.crt", "--resolve", f"{name}:443:{address(0)}"]
    kubelet.pods[1].execute(*curl, *trust, f"https://{name}/readyz")
    assert "plenary_" in kubelet.pods[1].execute(*curl, f"http://{address(0)}:4502/metrics")
    node = json.loads(kubelet.pods[0].execute("plenary", "cluster", "status", "--json"))["nodes"][0]
    assert (node["url"], node["zone"]) == (f"https://{name}", "north"), node
    passed("the probes succeed, and a pod serves HTTPS under its own name and metrics")


def restart_and_lose_a_volume(kubelet: Kubelet) -> None:
    cluster, node = kubelet.pods[0].cluster(), kubelet.pods[2].node()
    kubelet.stop(2)
    assert kubelet.start(2).node() == node
    scale(0)
    stop(kubelet, 0, 1, 2)
    scale(3)
    passed("a restart and `replicas: 0` remove no member")

    kubelet.delete_volume(0)
    kubelet.start(0).until_logged("waiting to bootstrap or join")
    kubelet.stop(0)
    passed("the first pod waits when it has lost its volume while the others are down, and stops on SIGTERM")
    for ordinal in range(3):
        kubelet.start(ordinal)
    settle(kubelet)
    assert (kubelet.pods[0].cluster(), kubelet.pods[2].node()) == (cluster, node)
    passed("it joins when they are back, and its former member is removed")


def scale_up_and_down(kubelet: Kubelet) -> None:
    def fixed() -> object:
        template = get("statefulset", NAME)["spec"]["template"]
        return template, content("secret", f"{NAME}-bootstrap"), content("configmap", NAME)["initial-replicas"]

    before, cluster = fixed(), kubelet.pods[0].cluster()
    upgrade(5)
    assert fixed() == before
    kubelet.start(4)
    kubelet.start(3)
    settle(kubelet)
    passed(
        "3 to 5 replicas with Helm: five voters; the secret, the initial replicas and the pod template stay the same"
    )
    upgrade(3)
    stop(kubelet, 3, 4)
    settle(kubelet)
    scale(1)
    stop(kubelet, 1, 2)
    settle(kubelet)
    passed("5 to 3 replicas with Helm, and to 1 with kubectl: the pods leave, and the quorum survives")
    scale(3)
    kubelet.start(1)
    kubelet.start(2)
    settle(kubelet)
    assert kubelet.pods[0].cluster() == cluster
    passed("1 to 3 replicas: pods with the volumes of removed members join again")


def test(folder: Path) -> None:
    control_plane = start_control_plane(folder)
    install(folder)
    kubelet = Kubelet(folder, NAME)
    start_in_every_order(kubelet)
    check_ports(kubelet)
    scale_up_and_down(kubelet)
    restart_and_lose_a_volume(kubelet)
    stop(kubelet, *kubelet.pods)
    for process in control_plane:
        process.kill()
        process.wait()
