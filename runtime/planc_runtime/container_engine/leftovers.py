"""Removal of the containers and volumes that the sessions of a runner have created."""

import time
from contextlib import suppress
from typing import Any

lazy from docker.errors import APIError, DockerException

from planc_runtime.container_engine.connection import explain
from planc_runtime.container_engine.runner_context import OWNED_LABEL, RUNNER_LABEL

_TIMEOUT = 30.0
_RETRY_INTERVAL = 0.1
_NEVER_STARTED_SECONDS = 120


def remove_leftovers(api: Any, runner: str, watch: float = 0.0) -> list[str]:
    """Remove what a runner has created, and return a message if anything remains.

    For `watch` seconds, keep looking, because the engine may still create a requested container.
    """
    began, filters = time.monotonic(), {"label": f"{OWNED_LABEL}={runner}"}
    try:
        while True:
            containers = api.containers(all=True, filters=filters)
            volumes = api.volumes(filters)["Volumes"] or ()
            if not containers and not volumes and time.monotonic() >= began + watch:
                return []
            if time.monotonic() > began + _TIMEOUT:
                return [f"{len(containers)} containers and {len(volumes)} volumes remain"]
            # The reapers of the sessions may be removing the same things.
            for each in containers:
                with suppress(APIError):
                    api.remove_container(each["Id"], v=True, force=True)
            for each in volumes:
                with suppress(APIError):
                    api.remove_volume(each["Name"])
            time.sleep(_RETRY_INTERVAL)
    except (DockerException, OSError) as error:
        return [f"the container engine does not respond: {explain(error)}"]


def remove_abandoned(api: Any, own: str) -> None:
    """Remove what runners have left that were killed together with their command, or never started.

    `own` is the name of an existing runner, whose creation tells the engine's time.
    """
    # A runner exists before anything that it creates, so it is listed last.
    owned = [
        *(api.volumes({"label": OWNED_LABEL})["Volumes"] or ()),
        *api.containers(all=True, filters={"label": OWNED_LABEL}),
    ]
    listed = api.containers(all=True, filters={"label": RUNNER_LABEL})
    runners = {each["Labels"][RUNNER_LABEL]: each for each in listed}
    for name in {each["Labels"][OWNED_LABEL] for each in owned} - runners.keys():
        remove_leftovers(api, name)
    now = runners[own]["Created"] if own in runners else 0
    for each in listed:
        if each["State"] != "running" and each["Created"] < now - _NEVER_STARTED_SECONDS:
            with suppress(APIError):
                api.remove_container(each["Id"], v=True, force=True)
