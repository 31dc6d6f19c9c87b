"""An etcd watch client that starts at an old revision.

It uses the JSON gateway, where a watch is a streaming response with one JSON document per line.
"""

from __future__ import annotations

import base64
import json
from typing import Any

import httpx


class Watcher:
    def __init__(self, endpoint: Any) -> None:
        url = f"http://{endpoint.ip}:{endpoint.port}"
        self._http = httpx.AsyncClient(base_url=url, timeout=5)

    async def watch(self, k: str, revision: int, until: str) -> list[dict[str, Any]]:
        """Return the events of a key from a revision on, up to the event with a given last
        value.
        """
        wanted = {"key": _coded(k), "start_revision": revision}
        events: list[dict[str, Any]] = []
        async with self._http.stream(
            "POST", "/v3/watch", json={"create_request": wanted}
        ) as response:
            async for line in response.aiter_lines():
                result = json.loads(line)["result"]
                if result.get("canceled"):
                    raise RuntimeError(f"cancelled: {result}")
                for event in result.get("events", ()):
                    events.append(_readable(event))
                    if events[-1]["value"] == until:
                        return events
        raise ConnectionError("the watch ended")

    async def close(self) -> None:
        await self._http.aclose()


def _readable(event: dict[str, Any]) -> dict[str, Any]:
    """etcd's JSON encodes 64-bit integers as strings and omits zero values, including PUT."""
    pair = event["kv"]
    return {
        "type": event.get("type", "PUT"),
        "revision": int(pair["mod_revision"]),
        "value": base64.b64decode(pair["value"]).decode() if "value" in pair else None,
    }


def _coded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
