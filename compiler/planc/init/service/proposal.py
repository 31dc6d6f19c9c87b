"""The options that a repository's own files suggest."""

import posixpath
from dataclasses import dataclass
from pathlib import Path

from planc.init.service.declared_commands import declared, declared_below
from planc.init.service.start_options import MAX_COMMANDS, StartOptions
from planc.init.service.wiring import suggested


@dataclass(frozen=True)
class Proposal:
    source: str
    options: StartOptions
    folder: str = ""
    """The subfolder that has the service, if the root has none."""


def proposal_for(root: Path) -> Proposal | None:
    found = declared(root)
    folder, found = ("", found) if found else next(declared_below(root), ("", None))
    if found is None:
        return None
    commands = list(found.commands.values())[:MAX_COMMANDS]
    options = StartOptions(commands, found.builds, found.setups, suggested(root / folder))
    return Proposal(posixpath.join(folder, found.source), options, folder)


def unused_options(root: Path, given: StartOptions) -> list[str]:
    """Return the suggested options of the kinds that a command line lacks."""
    found = proposal_for(root)
    more = found.options if found and not found.folder else StartOptions(databases=suggested(root))
    return StartOptions(
        builds=() if given.builds else more.builds,
        setups=() if given.setups else more.setups,
        databases=() if given.databases else more.databases,
    ).words()
