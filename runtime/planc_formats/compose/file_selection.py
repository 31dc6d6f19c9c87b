"""Choice of the files of a stack: those that a plan names, an override file, or COMPOSE_FILE."""

import os
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from planc_formats.compose.documents import Documents, Read
from planc_formats.compose.problems import ComposeError, Problem

VARIABLE = "COMPOSE_FILE"
DEFAULT_FILES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
"""The files that Compose looks for, in its order."""
OVERRIDE_FILES = (
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
)


class ChosenFiles(NamedTuple):
    paths: list[str]
    """Absolute paths, in the order in which they are merged."""
    working_folder: str
    """Where Compose would run. Its `.env` takes precedence over the one next to the first file."""


def listed_files(folder: str, environment: Mapping[str, str], read: Read) -> list[str]:
    """Return the absolute paths that COMPOSE_FILE lists when Compose runs in a folder."""
    # The folder may not belong to the stack, so its `.env` must leave no trace in the result.
    documents = Documents(read, folder, "", provisional=True)
    try:
        variables = documents.origin(folder, environment).variables
    except ComposeError:
        variables = environment
    names = variables.get(VARIABLE, "").split(variables.get("COMPOSE_PATH_SEPARATOR") or ":")
    return [os.path.normpath(os.path.join(folder, name)) for name in names if name]


def choose_files(
    documents: Documents, named: Sequence[str], environment: Mapping[str, str]
) -> ChosenFiles:
    """Return the files to merge for the absolute paths that a plan names. Raises ComposeError.

    Several files are taken as they are, like the options `-f` of Compose.
    """
    first, folder = named[0], os.path.dirname(named[0])
    if len(named) > 1:
        return ChosenFiles(list(named), folder)
    lists = {
        each: listed_files(each, environment, documents.read)
        for each in dict.fromkeys((folder, documents.root))
    }
    for working_folder, listed in lists.items():
        if first in listed:
            _require(documents, listed)
            return ChosenFiles(listed, working_folder)
    if os.path.basename(first) not in DEFAULT_FILES:
        return ChosenFiles([first], folder)
    if lists[folder]:
        message = f"planc does not apply {VARIABLE}, which does not list `{documents.shown(first)}`"
        help = f"to test the stack that Compose starts, `use` the first file of {VARIABLE}"
        documents.problems.append(Problem("compose-not-applied", None, message, help, False))
    candidates = (os.path.join(folder, name) for name in OVERRIDE_FILES)
    overrides = [each for each in candidates if documents.text(each, None) is not None]
    return ChosenFiles([first, *overrides[:1]], folder)


def _require(documents: Documents, listed: Sequence[str]) -> None:
    for path in listed:
        if documents.text(path, None) is None:
            message = f"there is no file `{documents.shown(path)}`, which {VARIABLE} lists"
            help = f"correct {VARIABLE} in .env or in the environment"
            raise ComposeError(Problem("compose-file", None, message, help))
