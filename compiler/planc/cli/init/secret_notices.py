"""The last step of `planc init`: it keeps the secrets outside the project, and says so."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path

from planc.atomic_write import write_atomically
from planc.commands.init.binding.credentials import occurs_in
from planc.commands.init.binding.shapes import is_plain
from planc.commands.init.printable_text import printable
from planc.commands.init.printing.plan_summary import secret_places
from planc.commands.init.project_files import StackProject
from planc_host.kept_secrets import kept_secrets, secrets_file
from planc_runtime.results.redaction import Redactor

_LOGS = ("survey", "builds")
"""The folders in `.planc` with the output of commands that ran before the secrets were known."""


def keep_secrets(root: Path, project: StackProject) -> None:
    assert project.plan is not None
    plan = project.plan
    variables = plan.draft.variables | project.start_variables
    redactor = Redactor([*plan.facts.secrets.values(), *variables.values()])
    for name in _LOGS:
        redactor.folder(root / ".planc" / name)
    text = "\n".join(map(str, plan.trial_lines(use="")))
    for name, value in plan.facts.secrets.items():
        if not is_plain(value) and occurs_in(text, [value]):
            print(
                f"warning: {project.plan_path} also spells out the secret {name}; remove it there"
            )
    steps = [each for lesson in plan.facts.lessons for each in lesson.script.steps]
    keep_variables(root, variables, {name: secret_places(steps, name) for name in variables})


def keep_variables(root: Path, variables: Mapping[str, str], places: Mapping[str, str]) -> None:
    """`places` says where the recording has each secret. The others are from the command line."""
    if not variables:
        return
    file = secrets_file(root)
    if obstacle := _store(root, file, variables):
        print(f"warning: the secrets are not kept in {file}: {obstacle}; before the first run:")
    else:
        print(f"the secrets are kept in {file}, which only you can read; elsewhere, as in CI:")
    for name in variables:
        origin = "as the options that start the service spell it"
        if places.get(name):
            origin = f"the recorded secret: {printable(places[name])}"
        print(f"  export {name}=...  # {origin}")


def _store(root: Path, file: Path, variables: Mapping[str, str]) -> str:
    """Add to the project's kept secrets. Return the reason if that is not possible."""
    root, home = root.resolve(), Path(os.path.expanduser("~")).resolve()
    repositories = (each for each in root.parents if each != home and (each / ".git").exists())
    if any(map(file.resolve().is_relative_to, [root, *repositories])):
        return "that is inside the repository, so set XDG_STATE_HOME to a folder outside it"
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        # This also protects the temporary file, which gets its mode only after it is written.
        file.parent.chmod(0o700)
        write_atomically(
            file, json.dumps({**kept_secrets(root), **variables}, indent=2), mode=0o600
        )
    except OSError as error:
        return error.strerror or "it cannot be written"
    return ""
