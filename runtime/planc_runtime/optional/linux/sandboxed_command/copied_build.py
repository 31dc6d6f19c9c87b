"""A build of a service with `sandbox` on a host without namespaces, in a copy of the project.

Its outputs may name that copy, which is gone afterwards. All its changes are therefore withheld.
"""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.file_view.changes import ChangeReader
from planc_host.file_view.withheld import WithheldChanges, restore_in_copy
from planc_host.project_copy import ProjectCopy
from planc_runtime.sandbox_request import SandboxRequest


def build(request: SandboxRequest, end_processes: Callable[[], None]) -> int:
    """Return the exit status of the command. Raises OSError."""
    with ExitStack() as cleanup:
        scratch = tempfile.mkdtemp(prefix="planc-sandbox-")
        cleanup.callback(discard, scratch)
        cleanup.callback(end_processes)
        copy = ProjectCopy(Path.cwd(), Path(scratch))
        copy.make()
        changes = ChangeReader({str(copy.project): str(copy.root)}, ())
        if request.begins_with is not None:
            restore_in_copy(copy, request.begins_with)
        env = copy.relocated_values(os.environ) | {"PWD": str(copy.root)}
        argv = [*map(copy.relocated, request.argv)]
        if (status := subprocess.call(argv, cwd=copy.root, env=env)) == 0:
            end_processes()
            copy.rewrite_environments(lambda text: text.replace(str(copy.root), str(copy.project)))
            WithheldChanges(str(copy.project), request.withholds_in).replace([*changes.read()])
        return status
