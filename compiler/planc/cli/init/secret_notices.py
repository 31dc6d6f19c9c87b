"""The last step of `planc init`: it keeps the secrets outside the project, and says so."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path

from planc.init.binding.credentials import occurs_in
from planc.init.binding.shapes import is_plain
from planc.init.binding.steps import Step
from planc.init.printable_text import printable
from planc.init.printing.plan_summary import secret_places
from planc.init.private_files import write_privately
from planc.init.project_files import StackProject
from planc_host.kept_secrets import kept_secrets, secrets_file
from planc_runtime.results.masked_files import mask_folder
from planc_runtime.results.redaction import Redactor

_LOGS = ("survey", "builds")
"""The folders in `.planc` with the output of commands that ran before the secrets were known."""


def keep_secrets(
    root: Path,
    project: StackProject,
    text: str,
    variables: Mapping[str, str],
    steps: Sequence[Step],
) -> None:
    """`text` is a plan that sends some steps, and `variables` are the secrets that it reads."""
    variables = {**variables, **project.start_variables}
    redactor = Redactor([*project.recorded_secrets.values(), *variables.values()])
    for name in _LOGS:
        mask_folder(root / ".planc" / name, redactor)
    for name, value in project.recorded_secrets.items():
        if not is_plain(value) and occurs_in(text, [value]):
            print(
                f"warning: {project.plan_path} also spells out the secret {name}; remove it there"
            )
    keep_variables(root, variables, {name: secret_places(steps, name) for name in variables})


def keep_variables(root: Path, variables: Mapping[str, str], places: Mapping[str, str]) -> None:
    """`places` says where the recording has each secret. The others are from the command line."""
    if not variables:
        return
    file = secrets_file(root)
    text = json.dumps({**kept_secrets(root), **variables}, indent=2)
    if obstacle := write_privately(root, file, text):
        print(f"warning: the secrets are not kept in {file}: {obstacle}; before the first run:")
    else:
        print(f"the secrets are kept in {file}, which only you can read; elsewhere, as in CI:")
    for name in variables:
        origin = "the value that you gave on the command line"
        if places.get(name):
            origin = f"the recorded secret: {printable(places[name])}"
        print(f"  export {name}=...  # {origin}")
