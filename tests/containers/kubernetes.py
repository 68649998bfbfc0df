"""A real control plane on loopback, and a stand-in for the kubelet that runs the pods of its StatefulSet."""

import base64
import json
import os
import re
import secrets
import shutil
import subprocess
from pathlib import Path
from typing import Any

from container import DATA, Container, run, until, volume

from local_cluster.network import Network

NAMESPACE = "meetings"
PORT = 6443
SUBNET, HOSTS = "192.0.2", 5


def start_control_plane(folder: Path) -> list[subprocess.Popen[bytes]]:
    """Starts etcd, the API server and the controller that creates pods. `kubectl` and `helm` then use them."""
    token, key, authority = secrets.token_hex(16), folder / "accounts.key", folder / "certificates/apiserver.crt"
    (folder / "tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
    run("openssl", "genrsa", "-out", key, "2048")
    cluster = {"server": f"https://127.0.0.1:{PORT}", "certificate-authority": str(authority)}
    config = {
        "clusters": [{"name": "test", "cluster": cluster}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}],
        "current-context": "test",
    }
    (folder / "kubeconfig").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **config}))
    (folder / "kubeconfig").chmod(0o600)
    os.environ.update(KUBECONFIG=str(folder / "kubeconfig"), KUBECACHEDIR=str(folder / "cache"))

    def start(*command: str) -> subprocess.Popen[bytes]:
        with (folder / f"{command[0]}.log").open("w") as log:
            return subprocess.Popen(command, stdout=log, stderr=log)

    etcd = start("etcd", f"--data-dir={folder}/etcd")
    server = start(
        "kube-apiserver",
        "--etcd-servers=http://127.0.0.1:2379",
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        f"--secure-port={PORT}",
        f"--cert-dir={authority.parent}",
        f"--token-auth-file={folder}/tokens.csv",
        "--authorization-mode=RBAC",
        "--service-cluster-ip-range=10.96.0.0/16",
        f"--service-account-issuer={cluster['server']}",
        f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}",
    )
    until("the API server is ready", lambda: authority.exists() and run("kubectl", "get", "--raw", "/readyz"))
    run("kubectl", "create", "namespace", NAMESPACE)
    options = ["--controllers=statefulset-controller", "--leader-elect=false", "--secure-port=0"]
    return [start("kube-controller-manager", f"--kubeconfig={folder}/kubeconfig", *options), server, etcd]


def get(kind: str, name: str) -> dict[str, Any]:
    return json.loads(run("kubectl", "get", kind, name, "--output", "json"))


def content(kind: str, name: str) -> dict[str, str]:
    """The keys and values of a ConfigMap or a Secret."""
    data = get(kind, name)["data"]
    return {key: base64.b64decode(value).decode() for key, value in data.items()} if kind == "secret" else data


def address(ordinal: int) -> str:
    return f"{SUBNET}.{ordinal + 1}"


class Kubelet:
    """Runs each pod of a StatefulSet on a host of its own, which is a network namespace. A hosts file replaces DNS."""

    def __init__(self, folder: Path, name: str) -> None:
        self.folder, self.name = folder, name
        self.service = f"{get('statefulset', name)['spec']['serviceName']}.{NAMESPACE}.svc"
        self.pods: dict[int, Container] = {}
        self.pre_stop: dict[int, list[str]] = {}
        self.network = Network.with_gateway(folder, SUBNET, HOSTS)

    def write_hosts(self, ordinals: set[int]) -> None:
        lines = [f"{address(one)} {self.name}-{one}.{self.service} {self.service}\n" for one in sorted(ordinals)]
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(lines))
        (self.folder / "host.conf").write_text("multi on\n")

    def environment(self, ordinal: int, container: dict[str, Any]) -> dict[str, str]:
        fields = {
            "metadata.name": f"{self.name}-{ordinal}",
            "metadata.namespace": NAMESPACE,
            "spec.nodeName": f"host{ordinal}",
            "status.hostIP": address(ordinal),
        }
        found = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(PORT)}
        for entry in container["env"]:
            match entry.get("valueFrom"):
                case {"fieldRef": {"fieldPath": path}}:
                    value = fields[path]
                case {"configMapKeyRef": {"name": name, "key": key}}:
                    value = content("configmap", name)[key]
                case {"secretKeyRef": {"name": name, "key": key}}:
                    value = content("secret", name)[key]
                case _:
                    value = re.sub(r"\$\((\w+)\)", lambda reference: found[reference[1]], entry["value"])
            found[entry["name"]] = value
        return found

    def fill_volume(self, spec: dict[str, Any], source: dict[str, Any]) -> Path:
        match source:
            case {"persistentVolumeClaim": {"claimName": claim}}:
                return volume(self.folder / claim)
            case {"configMap": {"name": name}}:
                files = content("configmap", name)
            case {"secret": {"secretName": name}}:
                files = content("secret", name)
            case {"projected": _}:
                token = run("kubectl", "create", "token", spec["serviceAccountName"])
                files = {"token": token, "ca.crt": (self.folder / "certificates/apiserver.crt").read_text()}
            case _:
                files = {}
        folder = volume(self.folder / "volumes" / spec["hostname"] / source["name"])
        for name, text in files.items():
            (folder / name).write_text(text)
        return folder

    def start(self, ordinal: int) -> Container:
        name = f"{self.name}-{ordinal}"
        spec = until(f"the pod {name} exists", lambda: get("pod", name))["spec"]
        [container] = spec["containers"]
        volumes = {source["name"]: self.fill_volume(spec, source) for source in spec["volumes"]}
        mounts = {mount["mountPath"]: volumes[mount["name"]] for mount in container["volumeMounts"]}
        assert DATA in mounts
        self.write_hosts({*self.pods, ordinal})
        mounts |= {"/etc/hosts": self.folder / "hosts", "/etc/host.conf": self.folder / "host.conf"}
        environment, log = self.environment(ordinal, container), self.folder / f"{name}.log"
        host = self.network.namespace(ordinal + 1)
        self.pods[ordinal] = Container(container["command"], environment, mounts, log, host)
        self.pre_stop[ordinal] = container["lifecycle"]["preStop"]["exec"]["command"]
        return self.pods[ordinal]

    def probe(self, ordinal: int, kind: str) -> None:
        """Waits until a probe of the pod succeeds."""
        [container] = get("pod", f"{self.name}-{ordinal}")["spec"]["containers"]
        request = container[kind]["httpGet"]
        port = next(port["containerPort"] for port in container["ports"] if port["name"] == request["port"])
        url = f"http://{request['host']}:{port}{request['path']}"
        until(f"the {kind} succeeds", lambda: self.pods[ordinal].execute("curl", "--fail", "--include", url))

    def stop(self, ordinal: int) -> None:
        """Runs the pod's preStop hook, then sends SIGTERM."""
        pod = self.pods[ordinal]
        # The API server listens on the loopback interface outside the hosts.
        if "has left the cluster" in pod.execute(*self.pre_stop[ordinal], own_network=False):
            pod.until_ended()
        pod.stop()
        del self.pods[ordinal]

    def delete_volume(self, ordinal: int) -> None:
        shutil.rmtree(self.folder / f"data-{self.name}-{ordinal}")
