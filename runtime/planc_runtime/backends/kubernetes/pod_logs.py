"""Copier of a container's log from the API server to a file, across restarts and replacements."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing, suppress
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodTracker
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.errors import ApiError, Forbidden

_RETRY = 0.25


@dataclass(slots=True)
class Position:
    """The end of what has been copied from one container of a pod."""

    time: bytes = b""
    """The latest timestamp. kubelet writes them with a fixed width, so they compare as text."""
    lines: int = 0
    """The number of lines with that timestamp."""


class LogCopier:
    def __init__(
        self, client: Client, path: Path, grew: Callable[[int], None] = lambda _: None
    ) -> None:
        """`grew` receives the size of the file after each write."""
        self._grew = grew
        self._client = client
        self._path = path
        self.error: ApiError | None = None
        """A refusal, after which the local copy is incomplete."""

    async def end_of(self, pod: PodState) -> Position:
        """Return the position after the lines that a running container has written so far."""
        last = self._client.logs(pod.pod, pod.container, timestamps=True, tail_lines=1)
        text = b"".join([chunk async for chunk in last])
        return Position(text.partition(b" ")[0], 1) if text else Position()

    async def follow_pod(
        self,
        tracker: PodTracker,
        current: Callable[[], PodState],
        first: PodState,
        position: Position,
    ) -> None:
        """Copy the log of a container until `current` returns another pod, or none."""
        restarts = first.restarts
        while True:
            await tracker.until(lambda: current().container_id or current().uid != first.uid)
            pod = current()
            if pod.uid != first.uid:
                return
            if pod.restarts > restarts:
                # A short incarnation may have ended before its log was requested.
                await self.copy(pod.pod, pod.container, position, previous=True)
            restarts = pod.restarts
            await self.copy(pod.pod, pod.container, position)
            # The stream of a running container also ends when a connection breaks.
            with suppress(TimeoutError):
                async with asyncio.timeout(_RETRY if current().running else None):
                    await tracker.until(lambda seen=pod: _is_new(current(), seen))  # type: ignore[misc]

    async def copy(
        self,
        pod: str,
        container: str,
        position: Position,
        *,
        previous: bool = False,
        follow: bool = True,
    ) -> bool:
        """Append a container's lines after a position. Return False if the stream failed."""
        since = position.time.decode()
        stream = self._client.logs(
            pod,
            container,
            follow=follow and not previous,
            previous=previous,
            timestamps=True,
            since_time=since,
        )
        try:
            async with aclosing(stream):
                await self.append(stream, position)
        except ApiError as error:
            self.error = error if isinstance(error, Forbidden) else self.error
            return False
        return True

    async def append(self, stream: AsyncGenerator[bytes], position: Position) -> None:
        """Write the new lines of a stream without their timestamps."""
        copied, repeats, pending = position.time, position.lines, b""

        def new_text(line: bytes) -> bytes:
            nonlocal copied, repeats
            time, _, text = line.partition(b" ")
            if not time[:4].isdigit():
                return b""  # kubelet reports a missing log in the body of a successful response.
            if time < copied or (time == copied and (repeats := repeats - 1) >= 0):
                return b""
            # Standard output and standard error are not strictly in order after this point.
            copied = b""
            if time >= position.time:
                position.lines = position.lines + 1 if time == position.time else 1
                position.time = time
            return text + b"\n"

        with self._path.open("ab", buffering=0) as file:
            async for chunk in stream:
                *lines, pending = (pending + chunk).split(b"\n")
                file.write(b"".join(map(new_text, lines)))
                self._grew(file.tell())
            file.write(new_text(pending))
            self._grew(file.tell())


def _is_new(pod: PodState, seen: PodState) -> bool:
    return (pod.uid, pod.container_id) != (seen.uid, seen.container_id)
