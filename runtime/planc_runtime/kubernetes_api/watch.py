"""A watch that survives lost connections and the expiry of its resource version."""

import asyncio
import json
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterator, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from typing import Literal

from planc_runtime.kubernetes_api.errors import ApiError, Expired
from planc_runtime.kubernetes_api.resources import Object, Resource
from planc_runtime.kubernetes_api.transport import NETWORK_ERRORS, Transport

WATCH_SECONDS = 60
"""The server ends each watch after this time, so a longer silence means a dead connection."""
MAX_FAILURES = 10


@dataclass(frozen=True)
class WatchEvent:
    type: Literal["ADDED", "MODIFIED", "DELETED", "SYNCED"]
    """SYNCED follows each full list, and has an empty object. A second one means that the
    watch expired: the events before it give the net changes, without the states in between."""
    object: Object


async def watch(
    transport: Transport,
    resource: Resource,
    selectors: Mapping[str, str],
    snapshot: Callable[[], Awaitable[tuple[list[Object], str]]],
) -> AsyncGenerator[WatchEvent]:
    known: dict[str, Object] = {}
    version: str | None = None
    failures = 0
    while True:
        try:
            if version is None:
                items, version = await snapshot()
                listed = {each["metadata"]["uid"]: each for each in items}
                for difference in _differences(known, listed):
                    yield difference
                known = listed
                yield WatchEvent("SYNCED", {})
            async with aclosing(_events(transport, resource, selectors, version)) as events:
                async for kind, body in events:
                    failures, version = 0, body["metadata"]["resourceVersion"]
                    if kind == "BOOKMARK":
                        continue
                    if kind == "DELETED":
                        known.pop(body["metadata"]["uid"], None)
                    else:
                        known[body["metadata"]["uid"]] = body
                    yield WatchEvent(kind, body)
            failures = 0
        except ApiError as error:
            failures += 1
            transient = error.status in (0, 410, 429) or error.status >= 500
            if not transient or failures == MAX_FAILURES:
                raise
            # 504 means that this server has not reached the version yet.
            if isinstance(error, Expired) or error.status == 504:
                version = None
        await transport.back_off(failures)


def _differences(old: Mapping[str, Object], new: Mapping[str, Object]) -> Iterator[WatchEvent]:
    """Yield deletions first, because a replacement can have the name of a deleted object."""
    yield from (WatchEvent("DELETED", body) for uid, body in old.items() if uid not in new)
    for uid, body in new.items():
        if uid not in old:
            yield WatchEvent("ADDED", body)
        elif old[uid]["metadata"]["resourceVersion"] != body["metadata"]["resourceVersion"]:
            yield WatchEvent("MODIFIED", body)


async def _events(
    transport: Transport, resource: Resource, selectors: Mapping[str, str], version: str
) -> AsyncGenerator[tuple[Literal["ADDED", "MODIFIED", "DELETED", "BOOKMARK"], Object]]:
    query = {
        **selectors,
        "watch": "true",
        "resourceVersion": version,
        "allowWatchBookmarks": "true",
        "timeoutSeconds": str(WATCH_SECONDS),
    }
    pending = b""
    async with await transport.send("watch", resource, query=query, stream=True) as response:
        while True:
            try:
                async with asyncio.timeout(WATCH_SECONDS + 15):
                    chunk = await response.content.readany()
            except NETWORK_ERRORS as error:
                raise transport.unreachable(error) from None
            if not chunk:
                return
            *lines, pending = (pending + chunk).split(b"\n")
            for event in (json.loads(line) for line in lines if line.strip()):
                body = event["object"]
                if event["type"] == "ERROR":
                    raise transport.error(body.get("code", 500), body, "watch", resource, "")
                yield event["type"], body
