"""The Kubernetes events of a scenario, as a log that the report shows beside those of the nodes."""

from collections.abc import Sequence
from datetime import datetime
from pathlib import Path

from planc_runtime.interfaces.external_nodes import OtherLog
from planc_runtime.kubernetes_api.resources import Object

FILE_NAME = "kubernetes.events.log"


def write_event_log(
    events: Sequence[Object], began: datetime, runner_pod: str, folder: Path
) -> OtherLog | None:
    """Write the events since a time, except those of the runner pod. None if there are none."""
    # Most events are dated to the second.
    timed = [(_time_of(each) - began).total_seconds() for each in events]
    lines = sorted(
        (max(0.0, seconds), _version(each), _line(each))
        for seconds, each in zip(timed, events, strict=True)
        if seconds > -1 and each["involvedObject"].get("name") != runner_pod
    )
    if not lines:
        return None
    sizes = []
    with (folder / FILE_NAME).open("wb") as file:
        for seconds, _, line in lines:
            file.write(line.encode(errors="replace"))
            sizes.append((file.tell(), seconds))
    return OtherLog("Kubernetes events", folder / FILE_NAME, sizes)


def _time_of(event: Object) -> datetime:
    """Return the last occurrence. The two versions of the API fill in different fields."""
    series = (event.get("series") or {}).get("lastObservedTime")
    own = series or event.get("lastTimestamp") or event.get("eventTime")
    return datetime.fromisoformat(own or event["metadata"]["creationTimestamp"])


def _version(event: Object) -> str:
    """Return a key that orders the events of one second."""
    return str(event["metadata"].get("resourceVersion", "")).zfill(20)


def _line(event: Object) -> str:
    about = event["involvedObject"]
    count = (event.get("series") or event).get("count") or 1
    message = " ".join(event.get("message", "").split()) + f" ({count} times)" * (count > 1)
    subject = f"{about.get('kind', '').lower()}/{about.get('name', '')}"
    return f"{event.get('type', '')} {event.get('reason', '')} {subject}: {message}\n"
