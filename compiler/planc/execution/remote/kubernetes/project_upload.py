"""Selection of the project's files for the runner pod."""

import os
from collections.abc import Iterator
from pathlib import Path

from planc.errors import UsageError
from planc.execution.remote.upload import Upload
from planc.execution.runner.project_files import project_files
from planc.execution.runner.request import RunRequest
from planc.project.project import Project
from planc_runtime.remote.protocol import BASELINES, PROJECT


class ProjectUpload(Upload):
    def __init__(self, project: Project) -> None:
        super().__init__()
        self._project = project

    def files(self, request: RunRequest) -> dict[str, Path]:
        return {f"{PROJECT}/{name}": path for name, path in self._files(request)}

    def _files(self, request: RunRequest) -> Iterator[tuple[str, Path]]:
        root = request.root.absolute()
        outputs = (self._project.reports(None).absolute(), request.reports.absolute())
        listed = project_files(root, outputs, hidden=(".helmignore",))
        private = _kubeconfigs()
        for path in (*listed, *(root / BASELINES).glob("*.json")):
            # A link must not take a file from elsewhere on this host into the cluster.
            real = path.resolve()
            is_own = real.is_relative_to(root.resolve()) and real not in private
            if is_own and path.is_file() and os.access(path, os.R_OK):
                yield path.relative_to(root).as_posix(), path
        for module in request.modules:
            if (name := os.path.relpath(module, root)).startswith(".."):
                raise UsageError(
                    f"{module} is outside the project, and only the project goes to the runner pod",
                    "set `generated` and `reports` in planc.yaml to folders inside the project",
                )
            yield name, module


def _kubeconfigs() -> set[Path]:
    paths = (os.environ.get("KUBECONFIG") or "~/.kube/config").split(os.pathsep)
    return {Path(each).expanduser().resolve() for each in paths if each}
