"""Client for the Kubernetes API, bound to one namespace and one event loop."""

from collections.abc import AsyncGenerator, Callable, Sequence
from contextlib import aclosing
from dataclasses import dataclass
from typing import Literal

from planc_runtime.kubernetes_api.credentials import (
    Credentials,
    context_credentials,
    service_account_credentials,
)
from planc_runtime.kubernetes_api.errors import ApiError, Conflict, Expired, NotFound
from planc_runtime.kubernetes_api.exec_stream import ExecStream
from planc_runtime.kubernetes_api.resources import (
    ACCESS_REVIEWS,
    PODS,
    Object,
    Resource,
    group_path,
)
from planc_runtime.kubernetes_api.transport import ATTEMPTS, NETWORK_ERRORS, Transport
from planc_runtime.kubernetes_api.watch import WatchEvent, watch

PatchType = Literal["merge", "strategic", "json"]
_PATCH_TYPES = {
    "merge": "application/merge-patch+json",
    "strategic": "application/strategic-merge-patch+json",
    "json": "application/json-patch+json",
}
PAGE_SIZE = 500


@dataclass(frozen=True)
class ExecResult:
    exit_code: int
    stdout: bytes
    stderr: bytes


def _query(**values: str | bool | None) -> dict[str, str]:
    return {k: "true" if v is True else str(v) for k, v in values.items() if v}


class Client:
    """Every method raises a subclass of `ApiError`, whose message is meant for the user."""

    def __init__(self, credentials: Credentials, namespace: str, *, backoff: float = 0.1) -> None:
        self.namespace = namespace
        self.server = credentials.server
        self._credentials = credentials
        self._transport = Transport(credentials, namespace, backoff)

    @classmethod
    def in_cluster(cls, namespace: str) -> Client:
        """Connect as this pod's service account. It must be called in a running event loop."""
        return cls(service_account_credentials(), namespace)

    @classmethod
    async def from_context(cls, context: str, namespace: str) -> Client:
        return cls(await context_credentials(context), namespace)

    def for_namespace(self, namespace: str) -> Client:
        """Return a separate client with the same credentials."""
        return Client(self._credentials, namespace)

    async def close(self) -> None:
        await self._transport.close()

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _request(
        self,
        verb: str,
        resource: Resource,
        name: str = "",
        body: object = None,
        *,
        content_type: str = "application/json",
        path: str = "",
        **query: str | bool | None,
    ) -> Object:
        response = await self._transport.send(
            verb,
            resource,
            name,
            body=body,
            query=_query(**query),
            content_type=content_type,
            path=path,
        )
        try:
            result: Object = await response.json(content_type=None)
        except ValueError:
            raise ApiError(
                f"{self.server} is not a Kubernetes API server: its response is not JSON",
                help="check the server of the context",
            ) from None
        return result

    async def get(self, resource: Resource, name: str) -> Object:
        return await self._request("get", resource, name)

    async def find(self, resource: Resource, name: str) -> Object | None:
        """Return the object, or None if it does not exist."""
        try:
            return await self.get(resource, name)
        except NotFound:
            return None

    async def snapshot(
        self, resource: Resource, *, labels: str = "", fields: str = ""
    ) -> tuple[list[Object], str]:
        """Return all pages of a list, and the resource version that a watch can start from."""
        items: list[Object] = []
        token, limit = "", str(PAGE_SIZE)
        while True:
            query = _query(labelSelector=labels, fieldSelector=fields, limit=limit)
            query.update(_query(**{"continue": token}))
            try:
                response = await self._transport.send("list", resource, query=query)
            except Expired:
                if not token:
                    raise
                # The snapshot has been compacted. A list without pages cannot expire.
                items, token, limit = [], "", ""
                continue
            page = await response.json(content_type=None)
            items += page.get("items") or []
            if not (token := page["metadata"].get("continue", "")):
                return items, page["metadata"]["resourceVersion"]

    async def list(self, resource: Resource, *, labels: str = "", fields: str = "") -> list[Object]:
        return (await self.snapshot(resource, labels=labels, fields=fields))[0]

    def watch(
        self, resource: Resource, *, labels: str = "", fields: str = ""
    ) -> AsyncGenerator[WatchEvent]:
        """Yield ADDED for each existing object, then SYNCED, then every change, without end."""
        return watch(
            self._transport,
            resource,
            _query(labelSelector=labels, fieldSelector=fields),
            lambda: self.snapshot(resource, labels=labels, fields=fields),
        )

    async def wait_for(
        self, resource: Resource, name: str, condition: Callable[[Object | None], object]
    ) -> Object | None:
        """Wait until the object, or None if it is absent, meets the condition. Set a timeout."""
        current: Object | None = None
        async with aclosing(self.watch(resource, fields=f"metadata.name={name}")) as events:
            async for event in events:
                if event.type != "SYNCED":
                    current = None if event.type == "DELETED" else event.object
                if condition(current):
                    break
        return current

    async def create(
        self, resource: Resource, body: Object, *, name: str = "", dry_run: bool = False
    ) -> Object:
        """Create an object. `name` is the parent of a subresource, such as `PODS / "eviction"`."""
        return await self._request("create", resource, name, body, dryRun=dry_run and "All")

    async def replace(self, resource: Resource, body: Object) -> Object:
        """Replace an object. It raises `Conflict` if the body's resource version is outdated."""
        return await self._request("update", resource, body["metadata"]["name"], body)

    async def update(
        self, resource: Resource, name: str, change: Callable[[Object], None]
    ) -> Object:
        """Read an object, change it in place and write it, starting again after a conflict."""
        attempt = 0
        while True:
            attempt += 1
            body = await self.get(resource, name)
            change(body)
            try:
                return await self.replace(resource, body)
            except Conflict:
                if attempt == 2 * ATTEMPTS:
                    raise
                await self._transport.back_off(attempt)

    async def patch(
        self,
        resource: Resource,
        name: str,
        patch: object,
        *,
        type: PatchType = "merge",
        dry_run: bool = False,
    ) -> Object:
        """Patch an object. A `metadata.uid` in the patch acts as a precondition."""
        media = _PATCH_TYPES[type]
        return await self._request(
            "patch", resource, name, patch, content_type=media, dryRun=dry_run and "All"
        )

    async def delete(
        self,
        resource: Resource,
        name: str,
        *,
        uid: str,
        grace_seconds: int | None = None,
        propagation: Literal["Background", "Foreground"] = "Background",
        resource_version: str | None = None,
        dry_run: bool = False,
    ) -> bool:
        """Delete the object with this UID. Returns False if it is gone, replaced or changed."""
        options: Object = {
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "preconditions": {"uid": uid, "resourceVersion": resource_version},
            "propagationPolicy": propagation,
            "gracePeriodSeconds": grace_seconds,
            # The server ignores the query when a delete request has a body.
            "dryRun": ["All"] if dry_run else None,
        }
        try:
            await self._request("delete", resource, name, options)
        except NotFound, Conflict:
            return False
        return True

    async def resource_of(self, api_version: str, kind: str) -> Resource:
        """Look up the resource type of a manifest's `apiVersion` and `kind`."""
        try:
            group = await self._request(
                "get", Resource(api_version, kind), path=group_path(api_version)
            )
        except NotFound:
            group = {}
        for each in group.get("resources", []):
            if each["kind"] == kind and "/" not in each["name"]:
                return Resource(api_version, each["name"], each["namespaced"])
        raise NotFound(f"the cluster has no kind {kind} in {api_version}", status=404)

    async def versions(self) -> tuple[str, Sequence[str]]:
        """Return the version of the server, and the versions of its API groups."""
        server = await self._request("get", PODS, path="/version")
        groups = (await self._request("get", PODS, path="/apis"))["groups"]
        return server["gitVersion"], [v["groupVersion"] for g in groups for v in g["versions"]]

    async def allowed(self, verb: str, resource: Resource, *, cluster_wide: bool = False) -> bool:
        """Ask the server whether this client has a permission."""
        attributes = {
            "verb": verb,
            "group": resource.group,
            "resource": resource.plural,
            "subresource": resource.subresource,
            "namespace": "" if cluster_wide else self.namespace,
        }
        if resource.plural == "namespaces" and not cluster_wide:
            attributes["name"] = self.namespace
        review = await self.create(ACCESS_REVIEWS, {"spec": {"resourceAttributes": attributes}})
        return bool(review["status"]["allowed"])

    async def logs(
        self,
        pod: str,
        container: str,
        *,
        follow: bool = False,
        previous: bool = False,
        timestamps: bool = False,
        since_time: str = "",
        tail_lines: int = 0,
    ) -> AsyncGenerator[bytes]:
        """Yield chunks of a container's log. A followed log ends when the container does."""
        query = _query(
            container=container,
            follow=follow,
            previous=previous,
            timestamps=timestamps,
            sinceTime=since_time,
            tailLines=str(tail_lines or ""),
        )
        async with await self._transport.send(
            "get", PODS / "log", pod, query=query, stream=True
        ) as response:
            try:
                async for chunk in response.content.iter_any():
                    yield chunk
            except NETWORK_ERRORS as error:
                raise self._transport.unreachable(error) from None

    async def exec(
        self, pod: str, container: str, command: Sequence[str], *, stdin: bool = True
    ) -> ExecStream:
        """Start a command in a container. The caller closes the stream."""
        query = [
            *_query(container=container, stdin=stdin, stdout=True, stderr=True).items(),
            *(("command", word) for word in command),
        ]
        socket = await self._transport.upgrade(PODS / "exec", pod, query)
        return ExecStream(socket, f"`{command[0]}` in pod {pod}")

    async def run(
        self, pod: str, container: str, command: Sequence[str], *, input: bytes | None = None
    ) -> ExecResult:
        """Run a command in a container to its end."""
        async with await self.exec(pod, container, command, stdin=input is not None) as stream:
            if input is not None:
                await stream.write(input)
                await stream.close_stdin()
            output = await stream.stdout.read()
            return ExecResult(await stream.wait(), output, stream.stderr)
