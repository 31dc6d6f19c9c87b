"""The journal: a ConfigMap that records how to undo each change that cannot expire.

An entry is written before its change and removed after the change is undone. The runner pod undoes
the remaining entries when a run ends, and `planc kubernetes clean` does so if the pod was lost.
Whoever can write the ConfigMap could make an administrator's clean-up act for them, so entries
can only uncordon nodes, patch workloads of the namespace, and delete objects that a run labelled.
"""

import json
import re
import time
from dataclasses import asdict, dataclass
from typing import Any, Literal

from planc_runtime.kubernetes_api.client import Client, PatchType
from planc_runtime.kubernetes_api.errors import ApiError, Conflict, NotFound
from planc_runtime.kubernetes_api.resources import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    NODES,
    PODS,
    STATEFUL_SETS,
    Object,
    Resource,
)
from planc_runtime.kubernetes_api.settings import COMPONENT_LABEL, RUN_LABEL

JOURNAL_NAME = "planc-journal"
_GROUP_VERSION = re.compile(r"([a-z0-9][-.a-z0-9]*/)?v[a-z0-9]+")
_PATCHABLE = (STATEFUL_SETS, DEPLOYMENTS, PODS)


@dataclass(frozen=True)
class Undo:
    """The action that reverses one change. It must be harmless if the change never happened."""

    action: Literal["uncordon", "patch", "delete"]
    resource: Resource
    name: str = ""
    uid: str = ""
    body: Any = None
    patch_type: PatchType = "strategic"
    selector: str = ""

    @classmethod
    def uncordon(cls, node: Object) -> Undo:
        return cls("uncordon", NODES, node["metadata"]["name"], node["metadata"]["uid"])

    @classmethod
    def patch(
        cls, resource: Resource, target: Object, patch: object, type: PatchType = "strategic"
    ) -> Undo:
        """Patch a StatefulSet, a Deployment or a pod, unless it has been replaced."""
        metadata = target["metadata"]
        return cls("patch", resource, metadata["name"], metadata["uid"], patch, type)

    @classmethod
    def delete(cls, resource: Resource, selector: str = "") -> Undo:
        """Delete the namespace's objects of this type that have the run's label."""
        return cls("delete", resource, selector=selector)

    def __str__(self) -> str:
        if self.action == "delete":
            return f"delete the run's {self.resource}"
        verb = "restore" if self.action == "patch" else "uncordon"
        return f"{verb} {self.resource.plural.removesuffix('s')} {self.name}"


@dataclass(frozen=True)
class JournalEntry:
    key: str
    run_id: str
    undo: Undo


class Journal:
    def __init__(self, client: Client, run_id: str) -> None:
        self._client = client
        self._run_id = run_id

    async def record(self, undo: Undo) -> JournalEntry:
        """Store an entry. Make the change only after this has returned."""
        entry = JournalEntry(f"{time.time_ns()}-{self._run_id}", self._run_id, undo)
        data = {entry.key: json.dumps({"run": self._run_id, **asdict(undo)})}

        def add(journal: Object) -> None:
            journal["data"] = {**(journal.get("data") or {}), **data}

        metadata = {"name": JOURNAL_NAME, "labels": {"app.kubernetes.io/managed-by": "planc"}}
        while True:
            try:
                await self._client.update(CONFIG_MAPS, JOURNAL_NAME, add)
            except NotFound:
                try:
                    await self._client.create(CONFIG_MAPS, {"metadata": metadata, "data": data})
                except Conflict:
                    continue
            return entry

    async def forget(self, entry: JournalEntry) -> None:
        """Remove an entry whose change has been undone. An empty journal is deleted."""
        try:
            journal = await self._client.update(
                CONFIG_MAPS, JOURNAL_NAME, lambda body: body.get("data", {}).pop(entry.key, None)
            )
        except NotFound:
            return
        if not journal.get("data"):
            metadata = journal["metadata"]
            await self._client.delete(
                CONFIG_MAPS,
                JOURNAL_NAME,
                uid=metadata["uid"],
                resource_version=metadata["resourceVersion"],
            )

    async def entries(self) -> list[JournalEntry]:
        """Return the entries of all runs, newest first."""
        journal = await self._client.find(CONFIG_MAPS, JOURNAL_NAME) or {}
        items = sorted((journal.get("data") or {}).items(), reverse=True)
        return [self._parse(key, text) for key, text in items]

    def _parse(self, key: str, text: str) -> JournalEntry:
        try:
            values = json.loads(text)
            run_id, resource = values.pop("run"), Resource(**values.pop("resource"))
            return JournalEntry(key, run_id, Undo(resource=resource, **values))
        except ValueError, KeyError, TypeError, AttributeError:
            raise self._invalid(key) from None

    def _invalid(self, key: str) -> ApiError:
        return ApiError(
            f"entry {key} of the ConfigMap {JOURNAL_NAME} is not one that planc writes",
            help=f"inspect and remove it: kubectl --namespace {self._client.namespace} "
            f"edit configmap {JOURNAL_NAME}",
        )

    async def undo(self, entry: JournalEntry) -> None:
        """Apply an entry's action, and then remove the entry."""
        undo, client = entry.undo, self._client
        is_local = undo.resource.namespaced and _GROUP_VERSION.fullmatch(undo.resource.api_version)
        if undo.action == "delete" and is_local:
            terms = (f"{RUN_LABEL}={entry.run_id}", f"{COMPONENT_LABEL}!=runner", undo.selector)
            labels = ",".join(filter(None, terms))
            for each in await client.list(undo.resource, labels=labels):
                metadata = each["metadata"]
                await client.delete(undo.resource, metadata["name"], uid=metadata["uid"])
        elif undo.action == "uncordon" and undo.resource == NODES:
            await self._patch(undo, {"spec": {"unschedulable": None}}, "merge")
        elif undo.action == "patch" and undo.resource in _PATCHABLE:
            await self._patch(undo, undo.body, undo.patch_type)
        else:
            raise self._invalid(entry.key)
        await self.forget(entry)

    async def _patch(self, undo: Undo, patch: object, type: PatchType) -> None:
        target = await self._client.find(undo.resource, undo.name)
        if target is not None and target["metadata"]["uid"] == undo.uid:
            await self._client.patch(undo.resource, undo.name, patch, type=type)
