"""Virtual environments of a project in which planc is not installed."""

import venv
from pathlib import Path

from planc_host.project_environment import site_packages

MODULE = "only_in_the_project"


def create(folder: Path, *, empty: bool = False) -> Path:
    """Create an environment with the module `MODULE`, and the program `serve` of its wheel."""
    venv.create(folder, symlinks=True)
    if empty:
        return folder
    [site] = site_packages(folder)
    (site / f"{MODULE}.py").write_text("")
    (record := site / "server-1.0.dist-info").mkdir()
    (record / "METADATA").write_text("Metadata-Version: 2.1\nName: server\nVersion: 1.0\n")
    (record / "RECORD").write_text("../../../bin/serve,,\n")
    script = f"import {MODULE}, runpy; runpy.run_module('http.server', run_name='__main__')"
    program(folder / "bin/serve", f"#!{folder}/bin/python\n{script}\n")
    return folder


def program(path: Path, text: str = "#!/bin/sh\n") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path
