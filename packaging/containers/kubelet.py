"""Does for packaging/containers/test what Kubernetes does with kubernetes.yaml, and podman does not.

    kubelet.py pod KIND NAME FOLDER    prints the pod of the StatefulSet or CronJob, for `podman kube play`
    kubelet.py probe NAME POD HOST     ends with 0 if this probe of the node succeeds

FOLDER has a folder for each source of a volume, such as secret/cairn. They get the owners, modes and links that
Kubernetes gives them.
"""

from __future__ import annotations

import os
import subprocess
import sys
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

IMAGE = "localhost/cairn"


def template(kind: str) -> dict[str, Any]:
    documents = yaml.safe_load_all(Path(__file__).with_name("kubernetes.yaml").read_text(encoding="utf-8"))
    (spec,) = [document["spec"] for document in documents if document["kind"] == kind]
    return dict(spec.get("jobTemplate", {"spec": spec})["spec"]["template"]["spec"])


def project(folder: Path, mode: int, group: int) -> None:
    """Puts the files of a secret or of settings behind links. They belong to root and the pod's group."""
    files = [file for file in folder.iterdir() if file.is_file() and not file.is_symlink()]
    (folder / "..data").mkdir(exist_ok=True)
    for file in files:
        os.chown(file, 0, group)
        file.chmod(mode | 0o440 if group else mode)
        file.rename(folder / "..data" / file.name)
        file.symlink_to(f"..data/{file.name}")


def mount(volume: dict[str, Any], sources: Path, group: int) -> dict[str, Any]:
    (kind,) = volume.keys() - {"name"}
    source = volume[kind]
    folder = sources / kind / (source.get("name") or source.get("secretName") or source["claimName"])
    if kind != "persistentVolumeClaim":
        project(folder, source.get("defaultMode", 0o644), group)
    elif not folder.exists():
        (folder / "lost+found").mkdir(parents=True)
        os.chown(folder, 0, group)
        folder.chmod(0o2775)
    return {"name": volume["name"], "hostPath": {"path": str(folder)}}


def pod(kind: str, name: str, sources: str) -> None:
    spec = template(kind)
    spec["volumes"] = [mount(volume, Path(sources), spec["securityContext"].get("fsGroup", 0)) for volume in spec["volumes"]]
    spec["restartPolicy"] = "Never"
    for container in spec["containers"]:
        container.update(image=IMAGE, imagePullPolicy="Never")
        # podman knows only one kind of probe, and runs it only with systemd.
        for key in [key for key in container if key.endswith("Probe")]:
            del container[key]
    yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}, sys.stdout)


def probe(name: str, pod_name: str, host: str) -> None:
    container = template("StatefulSet")["containers"][0]
    action = container[f"{name}Probe"]
    if "exec" in action:
        sys.exit(subprocess.call(["podman", "exec", f"{pod_name}-{container['name']}", *action["exec"]["command"]]))
    request = action["httpGet"]
    connection = HTTPConnection(host, request["port"], timeout=30)
    connection.request("GET", request["path"])
    sys.exit(connection.getresponse().status != 200)


if __name__ == "__main__":
    if sys.argv[1] == "pod":
        pod(*sys.argv[2:])
    else:
        probe(*sys.argv[2:])
