"""Does with podman what Kubernetes does for the manual's commands and kubernetes.yaml, for packaging/containers/test.

    kubectl.py FOLDER ARGUMENTS…       the arguments of kubectl, or `probe startup`, `liveness` or `readiness`

FOLDER stands for a namespace, and its name is the node's host name. Volumes get the owners, modes and links that
Kubernetes gives them.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

NAMESPACE = Path(sys.argv[1])


def podman(*arguments: str, stdin: str | None = None) -> str:
    return subprocess.run(["podman", *arguments], input=stdin, stdout=subprocess.PIPE, text=True, check=True).stdout


def template(name: str) -> dict[str, Any]:
    items = yaml.safe_load(Path(__file__).with_name("kubernetes.yaml").read_bytes())["items"]
    (spec,) = [it["spec"] for it in items if it["metadata"]["name"] == name and it["kind"] in ("StatefulSet", "CronJob")]
    return dict(spec.get("jobTemplate", {"spec": spec})["spec"]["template"]["spec"])


def pod_of(name: str) -> str:
    return NAMESPACE.name if name == "cairn" else f"{NAMESPACE.name}-{name}"


def container_of(name: str) -> str:
    return f"{pod_of(name)}-{template(name)['containers'][0]['name']}"


def files_of(source: dict[str, Any]) -> dict[str, Path]:
    ((kind, named),) = source.items()
    stored = NAMESPACE / kind.lower() / named["name"]
    if named.get("optional") and not stored.exists():
        return {}
    items = named.get("items") or [{"key": file.name, "path": file.name} for file in stored.iterdir()]
    return {item["path"]: stored / item["key"] for item in items}


def project(folder: Path, volume: dict[str, Any], group: int) -> None:
    """Replaces all files at once, by changing one link. They belong to root and the pod's group."""
    settings = volume.get("projected") or {"sources": [{"configMap": volume["configMap"]}]}
    folder.mkdir(parents=True, exist_ok=True)
    version = Path(tempfile.mkdtemp(prefix="..", dir=folder))
    version.chmod(0o755)
    for source in settings["sources"]:
        for name, file in files_of(source).items():
            (version / name).parent.mkdir(exist_ok=True)
            os.chown(shutil.copyfile(file, version / name), 0, group)
            (version / name).chmod(settings.get("defaultMode", 0o644) | 0o440)
    (folder / "..new").symlink_to(version.name)
    (folder / "..new").replace(folder / "..data")
    for link in folder.glob("[!.]*"):
        if not link.exists():
            link.unlink()
    for file in version.iterdir():
        if not (folder / file.name).exists():
            (folder / file.name).symlink_to(f"..data/{file.name}")


def mount(volume: dict[str, Any], group: int) -> dict[str, Any]:
    claim = volume.get("persistentVolumeClaim")
    folder = NAMESPACE / "pvc" / claim["claimName"] if claim else NAMESPACE / "projected" / volume["name"]
    if not claim:
        project(folder, volume, group)
    elif not folder.exists():
        (folder / "lost+found").mkdir(parents=True)
        os.chown(folder, 0, group)
        folder.chmod(0o2775)
    return {"name": volume["name"], "hostPath": {"path": str(folder)}}


def start(name: str) -> None:
    spec = template(name)
    spec["volumes"] = [mount(volume, spec["securityContext"]["fsGroup"]) for volume in spec["volumes"]]
    spec["restartPolicy"] = "Never"
    # podman knows only one kind of probe, and runs it only with systemd.
    container = {key: value for key, value in spec["containers"][0].items() if not key.endswith("Probe")}
    spec["containers"] = [{**container, "image": "localhost/cairn", "imagePullPolicy": "Never"}]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": pod_of(name)}, "spec": spec}
    podman("kube", "play", "--network", "members", "-", stdin=yaml.safe_dump(pod))


def stop(name: str) -> None:
    podman("stop", "--time", str(template(name)["terminationGracePeriodSeconds"]), container_of(name))
    if name == "cairn" and podman("wait", container_of(name)).strip() not in ("0", "1"):
        sys.exit("the node had to be killed")
    podman("pod", "rm", "--force", pod_of(name))


def update_volumes() -> None:
    for volume in template("cairn")["volumes"]:
        if (NAMESPACE / "projected" / volume["name"]).exists():
            mount(volume, 990)


def store(kind: str, name: str, flags: list[str]) -> None:
    """Replaces a secret or a ConfigMap. A dry run stores it too, because the manual passes each to `replace`."""
    folder = NAMESPACE / kind / name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for given in (Path(flag.removeprefix("--from-file=")) for flag in flags if flag.startswith("--from-file=")):
        for file in given.iterdir() if given.is_dir() else [given]:
            shutil.copy(file, folder)
    update_volumes()


def run_job(name: str) -> None:
    start(name)
    code = int(podman("wait", container_of(name)))
    print(podman("logs", container_of(name)))
    podman("pod", "rm", "--force", pod_of(name))
    sys.exit(code)


def probe(name: str) -> None:
    action = template("cairn")["containers"][0][f"{name}Probe"]
    if "exec" in action:
        sys.exit(subprocess.call(["podman", "exec", container_of("cairn"), *action["exec"]["command"]]))
    address = podman("inspect", "--format", "{{.NetworkSettings.Networks.members.IPAddress}}", container_of("cairn"))
    connection = HTTPConnection(address.strip(), action["httpGet"]["port"], timeout=30)
    connection.request("GET", action["httpGet"]["path"])
    sys.exit(connection.getresponse().status != 200)


def main(arguments: list[str]) -> None:
    match arguments:
        case ["create", "secret", "generic", name, *flags]:
            store("secret", name, flags)
        case ["create", "configmap", name, *flags]:
            store("configmap", name, flags)
        case ["delete", "secret" | "pvc" as kind, name]:
            shutil.rmtree(NAMESPACE / kind / name)
            update_volumes()
        case ["apply", "-f", _]:
            start("cairn")
        case ["scale", "statefulset", name, "--replicas=1"]:
            start(name)
        case ["scale", "statefulset", name, "--replicas=0"]:
            stop(name)
        case ["exec", pod, "--", *command]:
            sys.exit(subprocess.call(["podman", "exec", container_of(pod.removesuffix("-0")), *command]))
        case ["create", "job", _, origin]:
            run_job(origin.removeprefix("--from=cronjob/"))
        case ["probe", name]:
            probe(name)
        case ["replace", "-f", "-"]:
            sys.stdin.read()
        # The commands above have waited, and a claim is made when a pod needs it.
        case ["wait" | "rollout" | "logs", *_] | ["apply", "-f", _, "--selector", "part=data"]:
            pass
        case _:
            sys.exit(f"kubectl.py has no stand-in for: {arguments}")


if __name__ == "__main__":
    main(sys.argv[2:])
