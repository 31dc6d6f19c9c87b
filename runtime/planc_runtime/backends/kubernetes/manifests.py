"""Renderer of a release's objects, from manifest files and from a Helm chart."""

import asyncio
import json
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from planc_host.text_files import SAVE_AS_UTF8, NotText, decode_text
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.targets import Release
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import Object

_SUFFIXES = (".yaml", ".yml", ".json")
_HELM_TIMEOUT = 120.0
_HOOK = "helm.sh/hook"
_FIRST_KINDS = (
    "NetworkPolicy", "ResourceQuota", "LimitRange", "PodDisruptionBudget", "ServiceAccount",
    "Secret", "ConfigMap", "PersistentVolumeClaim", "Role", "RoleBinding", "Service",
)  # fmt: skip
"""The kinds that pods need, in the order of their creation."""


class _Loader(yaml.SafeLoader):
    """A loader that keeps dates and `=` as text, as Kubernetes does."""


for _tag in ("timestamp", "value"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: node.value)


async def render(release: Release, client: Client, *, upgrade: bool = False) -> list[Object]:
    """Return the objects of a release in the order of their creation. Raises CannotRun."""
    objects = [*parse(_read(path), path.name) for path in _files(release)]
    if release.chart is not None:
        text = await _helm_template(release, client, upgrade)
        objects += parse(text, f"the output of the chart {Path(release.chart).name}")
    if not objects:
        raise CannotRun(f"the release {release.name} has no objects")
    ranks = {kind: rank for rank, kind in enumerate(_FIRST_KINDS)}
    return sorted(objects, key=lambda each: ranks.get(each["kind"], len(ranks)))


def hook_events(body: Object) -> set[str]:
    """Return the Helm events at which an object is created. It is empty for ordinary objects."""
    events = (body["metadata"].get("annotations") or {}).get(_HOOK, "")
    return {each.strip() for each in events.split(",")} - {""}


def hooks(objects: list[Object], event: str) -> list[Object]:
    """Return the hooks of an event, ordered by their weights."""

    def weight(body: Object) -> int:
        text = str(body["metadata"]["annotations"].get(f"{_HOOK}-weight", "")).strip()
        return int(text) if text.removeprefix("-").isdecimal() else 0

    return sorted((each for each in objects if event in hook_events(each)), key=weight)


def parse(content: bytes, source: str) -> list[Object]:
    """Return the objects in a stream of YAML documents or a JSON document. Raises CannotRun."""
    documents: list[Any]
    try:
        text = decode_text(content)
        try:
            # JSON may be indented with tabs, which YAML forbids.
            documents = [json.loads(text)]
        except ValueError:
            documents = list(yaml.load_all(text, _Loader))
    except NotText as error:
        raise CannotRun(f"{source}:{error.line} {error}", help=SAVE_AS_UTF8) from None
    except yaml.YAMLError as error:
        # The error's own text quotes the line, which may belong to a Secret.
        mark = getattr(error, "problem_mark", None)
        where = f"{source}:{mark.line + 1}" if mark else source
        problem = getattr(error, "problem", None) or "it is not text"
        raise CannotRun(f"{where} is not valid YAML: {problem}") from None
    return [*_objects(document, source) for document in documents]


def _objects(document: Any, source: str) -> Iterator[Object]:
    if document is None:
        return
    fields = document if isinstance(document, dict) else {}
    if str(fields.get("kind")).endswith("List") and "items" in fields:
        for item in fields["items"] or []:
            yield from _objects(item, source)
        return
    metadata = fields.get("metadata")
    name = isinstance(metadata, dict) and (metadata.get("name") or metadata.get("generateName"))
    if not all(isinstance(v, str) for v in (fields.get("apiVersion"), fields.get("kind"), name)):
        raise CannotRun(
            f"{source} has a document that is not a Kubernetes object",
            help="each document needs `apiVersion`, `kind` and `metadata.name`",
        )
    yield fields


def _files(release: Release) -> Iterator[Path]:
    for path in map(Path, release.manifests):
        if path.is_dir():
            yield from sorted(each for each in path.iterdir() if each.suffix in _SUFFIXES)
        else:
            yield path


def _read(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise CannotRun(f"cannot read the manifest {path.name}: {error.strerror}") from None


async def _helm_template(release: Release, client: Client, upgrade: bool) -> bytes:
    """Render a chart without contacting the cluster, so that planc creates every object itself."""
    helm = shutil.which("helm")
    if helm is None:
        raise CannotRun(
            "the runner image has no `helm`",
            help="install Helm, and build and push the image again",
        )
    version, apis = await client.versions()
    process = await asyncio.create_subprocess_exec(
        *(helm, "template", f"--namespace={client.namespace}", f"--kube-version={version}"),
        *(f"--api-versions={each}" for each in apis),
        *(["--is-upgrade"] if upgrade else []),
        *(f"--values={path}" for path in (*release.values_files, "-")),
        *("--", release.name, str(release.chart)),
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
    )
    try:
        async with asyncio.timeout(_HELM_TIMEOUT):
            output, errors = await process.communicate(json.dumps(release.values).encode())
    except TimeoutError:
        raise CannotRun(f"`helm template` did not end within {_HELM_TIMEOUT:g} s") from None
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    if process.returncode:
        raise CannotRun(
            f"Helm cannot render the chart {Path(str(release.chart)).name}",
            help=errors.decode(errors="replace").strip(),
        )
    return output
