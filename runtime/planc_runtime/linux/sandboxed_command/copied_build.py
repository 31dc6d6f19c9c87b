"""A build of a service with `sandbox` on a host without namespaces, in a copy of the project.

Its outputs may name that copy, which is gone afterwards. All its changes of the project are
therefore withheld.
"""

import os
import tempfile
from collections.abc import Callable
from contextlib import ExitStack, suppress
from itertools import chain
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.confinement import Confinement
from planc_host.file_view.changes import Change, ChangeReader
from planc_host.file_view.withheld import WithheldChanges, restore_in_copy
from planc_host.private_home import PrivateHome
from planc_host.project_copy import ProjectCopy, rewrite_text
from planc_runtime.backend_support.sandbox_request import SandboxRequest
from planc_runtime.linux.sandboxed_command.confined_command import report_refusal, run


def build(request: SandboxRequest, end_processes: Callable[[], None]) -> int:
    """Return the exit status of the command. Raises OSError."""
    with ExitStack() as cleanup:
        scratch = tempfile.mkdtemp(prefix="planc-sandbox-")
        cleanup.callback(discard, scratch)
        copy = ProjectCopy(Path.cwd(), Path(scratch))
        copy.make()
        others = map(Path, request.writable)
        confinement = Confinement.create(copy, Path(scratch), Path(scratch, ".tmp"), others)
        cleanup.callback(confinement.claims.remove_entries)
        cleanup.callback(end_processes)
        changes = ChangeReader({str(copy.project): str(copy.root)}, ())
        if request.begins_with is not None:
            restore_in_copy(copy, request.begins_with)
        env = copy.relocated_values(os.environ) | {"PWD": str(copy.root)}
        argv = [*map(copy.relocated, request.argv)]
        if (status := run(argv, str(copy.root), env, confinement, report_refusal)) == 0:
            end_processes()
            _keep_installed(confinement.home, copy)
            copy.rewrite_environments(lambda text: text.replace(str(copy.root), str(copy.project)))
            WithheldChanges(str(copy.project), request.withholds_in).replace([*changes.read()])
        return status


def _keep_installed(home: PrivateHome, copy: ProjectCopy) -> None:
    """Add what is new in the home folder to the real one, as a build in the sandbox may.

    The nodes need it, for example a Python that uv has downloaded, and so does the next build.
    """
    _lead_to_real_home(copy.root, home)
    for place, source in [*home.additions()]:
        if not place.is_relative_to(copy.project):
            _lead_to_real_home(source, home)
            with suppress(OSError):
                Change(str(place), str(source)).apply()


def _lead_to_real_home(top: Path, home: PrivateHome) -> None:
    """Correct the links and scripts that name the private home folder, which is about to go."""
    below = (folder / name for folder, _, names in top.walk() for name in names)
    for path in chain([top], below):
        with suppress(OSError):
            if path.is_symlink():
                if (target := path.readlink()).is_relative_to(home.root):
                    path.unlink()
                    path.symlink_to(home.real / target.relative_to(home.root))
            elif path.is_file() and (path.name == "pyvenv.cfg" or path.parent.name == "bin"):
                rewrite_text(path, lambda text: text.replace(str(home.root), str(home.real)))
