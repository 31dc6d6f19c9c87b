"""Registry of lint rules, and the selection of rules for a run."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from pathlib import Path

from planc.diagnostics import did_you_mean
from planc.lint.rule import Rule


class UnknownRule(Exception):
    """A selected or ignored rule does not exist. `help` suggests the closest name."""

    def __init__(self, name: str, known: Iterable[str]) -> None:
        super().__init__(f"there is no lint rule `{name}`")
        self.message = f"there is no lint rule `{name}`"
        self.help = did_you_mean(name, known) or "`planc lint --list` shows all rules"


@cache
def all_rules() -> dict[str, Rule]:
    """Return the built-in rules, sorted by name. Each is a module in `rules`."""
    folder = Path(__file__).parent / "rules"
    names = (file.stem for file in folder.glob("*.py") if not file.stem.startswith("_"))
    found = [import_module(f"planc.lint.rules.{name}").check for name in names]
    return {each.name: each for each in sorted(found, key=lambda each: str(each.name))}


@dataclass(frozen=True)
class Selection:
    """The rules to run: those in `select` (by default, most), except those in `ignore`."""

    select: tuple[str, ...] = ()
    ignore: tuple[str, ...] = ()
    plugin_rules: tuple[Rule, ...] = ()
    """The plug-in rules that the project has enabled."""

    def known(self) -> dict[str, Rule]:
        return {**all_rules(), **{each.name: each for each in self.plugin_rules}}

    def rules(self) -> list[Rule]:
        """Return the selected rules. Raises UnknownRule."""
        known = self.known()
        _require([*self.select, *self.ignore], known)
        wanted = self.select or [name for name, each in known.items() if each.is_default]
        return [each for name, each in known.items() if name in wanted and name not in self.ignore]


def _require(names: Sequence[str], known: Iterable[str]) -> None:
    known = list(known)
    for name in names:
        if name not in known:
            raise UnknownRule(name, known)
