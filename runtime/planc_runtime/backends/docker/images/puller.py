"""Pull of an image from its registry, with the credentials of the user's Docker configuration."""

import re
import time
from typing import Any

lazy from docker.auth import split_repo_name
lazy from docker.errors import DockerException
lazy from docker.utils import parse_repository_tag

from planc_runtime.backends.docker.engine_client import explain
from planc_runtime.backends.docker.images.job import Job
from planc_runtime.container_engine.connection import stream_error
from planc_runtime.errors import CannotRun

_MEGABYTE = 1e6
_FIXES = (
    (
        r"no matching manifest",
        "the image does not exist for this processor; set `platform`, or use another tag",
    ),
    (r"toomanyrequests|rate limit", "wait, or log in for a higher limit: docker login {registry}"),
    (
        r"unauthorized|denied|no basic auth|authentication|credentials",
        "check the name; if the image is private, log in: docker login {registry}",
    ),
    (r"manifest unknown|not found|invalid reference", "check the name and the tag of the image"),
    (
        r"",
        "check that the engine can reach {registry}, or load the image: docker load --input FILE",
    ),
)


def pull(api: Any, name: str, platform: str | None, job: Job, *, keep_tag: bool) -> str:
    """Pull an image and return a reference to it. Raises CannotRun.

    With `keep_tag`, the newest image is pulled by its digest, so that the user's tag stays on the
    image that it names.
    """
    job.milestone(f"pulling {name}")
    began = time.monotonic()
    reference = name
    try:
        if keep_tag and "@" not in name:
            digest = api.inspect_distribution(name)["Descriptor"]["digest"]
            reference = f"{parse_repository_tag(name)[0]}@{digest}"
        _follow(api.pull(reference, stream=True, decode=True, platform=platform), name, job)
    except (DockerException, OSError) as error:
        cause = explain(error)
        fix = next(fix for pattern, fix in _FIXES if re.search(pattern, cause, re.IGNORECASE))
        raise CannotRun(
            f"cannot pull {name}, {job.subject}: {cause}",
            help=fix.format(registry=split_repo_name(name)[0]),
        ) from None
    job.milestone(f"pulled {name} ({time.monotonic() - began:.1f} s)")
    return reference


def _follow(messages: Any, name: str, job: Job) -> None:
    layers: dict[str, tuple[int, int]] = {}
    for message in messages:
        if problem := stream_error(message):
            raise DockerException(problem)
        status, amounts = message.get("status", ""), message.get("progressDetail") or {}
        if status == "Downloading":
            layers[message["id"]] = (amounts.get("current", 0), amounts.get("total", 0))
            done, total = (sum(column) / _MEGABYTE for column in zip(*layers.values(), strict=True))
            status = f"{done:.0f} of {total:.0f} MB"
        job.detail(f"pulling {name}: {status}")
