"""Builder of a service's image, under a tag of planc's own that is a digest of the build's inputs.

The inputs are the files of the context, the Dockerfile, the options and the ids of the base images.
An image with that tag is therefore up to date, and the user's tags are never written.
"""

import contextlib
import hashlib
import os
import re
import tempfile
import time
import uuid
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import IO

lazy from docker.errors import APIError

from planc_formats.build_context import IgnoreRules, PatternError
from planc_host.text_sanitizer import sanitize
from planc_runtime.backends.docker.engine_client import EngineClient
from planc_runtime.backends.docker.images import build_tools, dockerfile
from planc_runtime.backends.docker.images.build_tools import BuildFailed, BuildRequest
from planc_runtime.backends.docker.images.context_archive import ContextArchive
from planc_runtime.backends.docker.images.image import canonical, inspect
from planc_runtime.backends.docker.images.job import Job
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Build
from planc_runtime.interfaces.images import ProjectRun
from planc_runtime.plan.values.excerpts import redacted

NAMESPACE = "planc-build"
_SHOWN_LINES = 15
_FIXES = (
    (
        rf"{build_tools.NEEDS_BUILDKIT}|unknown flag|unknown instruction",
        "the Dockerfile may need BuildKit; install a current `docker` with the plug-in buildx",
    ),
    (
        r"pull access denied|unauthorized|no basic auth",
        "check the name of the base image; if it is private, log in with `docker login`",
    ),
    (
        r"failed to resolve source metadata|failed to do request|/v2/|manifest unknown",
        "check the name of the base image, and that the engine can reach its registry",
    ),
    (
        r"failed to compute cache key|COPY failed|ADD failed",
        "check that the file is in the build context, and that .dockerignore does not exclude it",
    ),
    (r"", "correct the Dockerfile or the step that failed"),
)


class ImageBuilder:
    """The build of one image. Its methods block, and raise CannotRun."""

    def __init__(
        self,
        engine: EngineClient,
        service: str,
        build: Build,
        platform: str | None,
        run: ProjectRun,
        job: Job,
    ) -> None:
        self._engine = engine
        self._build = build
        self._platform = platform
        self._job = job
        identity = _digest(build, platform)[:8]
        slug = "-".join(re.findall(r"[a-z0-9]+", service.lower()))[:40].strip("-") or "service"
        self._repository = f"{NAMESPACE}/{slug}-{identity}"
        with self._reading():
            is_local = os.path.isabs(build.context)
            self._context = self._read_context(run) if is_local else None

    def base_images(self) -> list[str]:
        """Return the images and the `service:` contexts that the build reads."""
        contexts = self._build.additional_contexts.values()
        services = [source for source in contexts if source.startswith("service:")]
        return [*(canonical(reference.name) for reference in self._references()), *services]

    def use_images(self, built: Mapping[str, str]) -> None:
        """Replace base images with those that planc has built for other services."""
        self._build = replace(
            self._build,
            additional_contexts={
                name: f"docker-image://{built[source]}" if source in built else source
                for name, source in self._build.additional_contexts.items()
            },
        )
        names = {each: canonical(each.name) for each in self._references()}
        found = {each: built[name] for each, name in names.items() if name in built}
        if self._context is not None and found:
            text = dockerfile.with_images(self._context.text, found)
            self._context = replace(self._context, dockerfile=None, text=text)

    def build(self) -> str:
        """Return the name of an image that is up to date, and build it if there is none."""
        api, context = self._engine.client.api, self._context
        bases = self._base_ids()
        if context is not None and self._has_only_local_inputs():
            with self._reading():
                name = self._name(context.digest(), bases)
            if inspect(api, name) is not None:
                return name
        self._job.milestone(f"building {self._job.subject}")
        began = time.monotonic()
        provisional = f"{self._repository}:building-{uuid.uuid4().hex[:12]}"
        with tempfile.TemporaryFile() as archive:
            with self._reading():
                content = context.write(archive) if context else ""
            archive.seek(0)
            self._run(archive if context else None, provisional)
        if not self._has_only_local_inputs():
            content = api.inspect_image(provisional)["Id"]
        # The classic builder pulls a missing base image, which then has an id.
        pulled = zip(bases, self._base_ids(), strict=True)
        name = self._name(content, [before or after for before, after in pulled])
        api.tag(provisional, *name.split(":"), force=True)
        self._remove_tags_except(name, provisional)
        self._job.milestone(f"built {self._job.subject} ({time.monotonic() - began:.1f} s)")
        return name

    def _name(self, content: str, bases: list[str | None]) -> str:
        return f"{self._repository}:{_digest(content, bases, self._build)[:20]}"

    def _references(self) -> list[dockerfile.Reference]:
        found = dockerfile.references(self._context.text, self._build.args) if self._context else []
        return [each for each in found if each.name not in self._build.additional_contexts]

    def _base_ids(self) -> list[str | None]:
        ids: list[str | None] = []
        for reference in self._references():
            image = None
            # The builder reports an invalid name, with its line.
            with contextlib.suppress(APIError):
                image = inspect(self._engine.client.api, reference.name)
            ids.append(image.id if image else None)
        return ids

    def _has_only_local_inputs(self) -> bool:
        """Return whether the digest covers all inputs. Otherwise the engine's cache decides."""
        build, context = self._build, self._context
        return not (
            context is None
            or build.no_cache
            or build.pull
            or build.additional_contexts
            or dockerfile.has_remote_sources(context.text)
            or any("$" in reference.name for reference in self._references())
        )

    def _read_context(self, run: ProjectRun) -> ContextArchive:
        folder, text, file = (
            Path(self._build.context).resolve(),
            self._build.dockerfile_inline,
            None,
        )
        if not folder.is_dir():
            raise CannotRun(
                f"cannot build {self._job.subject}: there is no directory {folder}",
                help="the build context is relative to the file that declares the service",
            )
        if text is None:
            names = [self._build.dockerfile or "Dockerfile", self._build.dockerfile or "dockerfile"]
            file = next((folder / name for name in names if (folder / name).is_file()), None)
            if file is None:
                raise CannotRun(
                    f"cannot build {self._job.subject}: there is no file {folder / names[0]}",
                    help="create it, or name the Dockerfile relative to the build context",
                )
            text = file.read_bytes().decode("utf-8-sig", "surrogateescape")
        rules = IgnoreRules.of(folder, file)
        return ContextArchive(folder, file, text, rules, run.outputs, self._job.check, run.is_own)

    @contextlib.contextmanager
    def _reading(self) -> Iterator[None]:
        problem = f"cannot build {self._job.subject}"
        try:
            yield
        except PatternError as error:
            raise CannotRun(f"{problem}: {error}", help="correct it in .dockerignore") from None
        except OSError as error:
            raise CannotRun(
                f"{problem}: {error.filename or 'its context'}: {error.strerror or error}",
                help="list what the image does not need in .dockerignore",
            ) from None

    def _run(self, archive: IO[bytes] | None, tag: str) -> None:
        name = self._context.dockerfile_name if self._context else self._build.dockerfile
        request = BuildRequest(self._build, archive, name, self._platform, tag)
        last: deque[str] = deque(maxlen=_SHOWN_LINES)
        try:
            lines = build_tools.run_build(self._engine, request, self._job)
            for line in map(redacted, filter(str.strip, lines)):
                last.append(sanitize(line))
                self._job.detail(f"building {self._job.subject}: {line}")
        except BuildFailed as failure:
            self._job.check()
            errors = [line for line in last if line.startswith("ERROR: ")] or last or ["no output"]
            cause = sanitize(redacted(str(failure))) or errors[-1].removeprefix("ERROR: ")
            fix = next(fix for pattern, fix in _FIXES if re.search(pattern, cause, re.IGNORECASE))
            output = "".join(f"\n    {line}" for line in last)
            raise CannotRun(
                f"cannot build {self._job.subject}: {cause}",
                help=fix + (f"; the last lines of the build:{output}" if output else ""),
            ) from None

    def _remove_tags_except(self, name: str, provisional: str) -> None:
        """Remove the earlier images of this build, unless a container uses them."""
        api = self._engine.client.api
        for image in api.images(self._repository):
            for tag in image["RepoTags"] or ():
                is_earlier = tag.startswith(f"{self._repository}:") and ":building-" not in tag
                if tag == provisional or (is_earlier and tag != name):
                    with contextlib.suppress(APIError):
                        api.remove_image(tag)


def _digest(*values: object) -> str:
    return hashlib.sha256(repr(values).encode()).hexdigest()
