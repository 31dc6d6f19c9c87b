"""Python names for the names of a plan: valid, unique, and as close to the original as can be.

A name is changed only where Python or pytest would read it differently: keywords and builtins, the
names that a module itself needs, and prefixes that pytest looks for (a fault called `test_chaos`
must not become a test).
"""

from __future__ import annotations

import builtins
import keyword
import re
from collections.abc import Iterable

from planc import model as m
from planc.emit.words import mark_of, words_of

_TAKEN = frozenset(
    {*keyword.kwlist, *keyword.softkwlist, *dir(builtins), "planc", "s", "run", "PLAN"}
)
_LOOKED_FOR = re.compile(r"(test|pytest|setup|teardown|load_tests|collect_ignore|_)", re.IGNORECASE)
_LONGEST = 60


def identifier(name: str) -> str:
    """Turn a name of a plan into a Python identifier of ASCII characters."""
    plain = re.sub(r"\W", "_", name, flags=re.ASCII)[:_LONGEST] or "x"
    if _LOOKED_FOR.match(plain) or plain[0].isdigit():
        plain = f"plan_{plain.lstrip('_')}"
    return f"{plain}_" if plain in _TAKEN else plain


def name_of_test(title: str) -> str:
    """Turn the fixed part of a scenario's title into the name of its test."""
    words = "_".join(words_of(title))
    if len(words) > _LONGEST:
        cut = words[:_LONGEST]
        words = cut.rpartition("_")[0] or cut
        words += "" if words.isascii() else f"_{mark_of(title)}"
    if title.strip() and not words:
        words = f"scenario_{mark_of(title)}"
    return f"test_{words or 'scenario'}"


class Names:
    """A table of names, each given out once."""

    def __init__(self, taken: Iterable[str] = ()) -> None:
        self._taken: set[str] = set(taken)
        self._given: dict[str, str] = {}
        self._numbers: dict[str, int] = {}
        """The last suffix that each wanted name got."""

    def inside(self, keys: Iterable[str]) -> Names:
        """Return the table of a function that needs the module's names for `keys`.

        Those it must not hide; any other name of the module may mean something else inside.
        """
        found = (self._given[key] for key in keys if key in self._given)
        return Names(name.partition(".")[0] for name in found)

    def block(self) -> Names:
        """Return the table of a block, which knows and must not hide any name around it."""
        inner = Names(self._taken)
        inner._given = dict(self._given)
        return inner

    def give(self, key: str, wanted: str) -> str:
        """Return the Python name for `key`, always the same one."""
        if key not in self._given:
            self._given[key] = self._free(wanted)
        return self._given[key]

    def bind(self, key: str, wanted: str) -> str:
        """Return a new Python name for `key`, which hides what a block around calls by it."""
        self._given.pop(key, None)
        return self.give(key, wanted)

    def inside_of(self, module: str, key: str, name: str) -> None:
        """Say that a declaration is an attribute of a module."""
        self._given[key] = f"{module}.{name}"

    def find(self, key: str) -> str | None:
        return self._given.get(key)

    def _free(self, wanted: str) -> str:
        name, number = wanted, self._numbers.get(wanted, 1)
        while name in self._taken:
            number += 1
            name = f"{wanted.rstrip('_')}_{number}"
        self._numbers[wanted] = number
        self._taken.add(name)
        return name


def name_tests(names: Names, scenarios: Iterable[m.Scenario]) -> tuple[str, ...]:
    """Name the tests of a plan, in its order, where its declarations have names already."""
    return tuple(names.give(f"test {each.name}", _of_title(each.title)) for each in scenarios)


def name_all(plan: m.Plan) -> tuple[Names, tuple[str, ...]]:
    """Name everything at the top of a plan's module that holds all it needs."""
    names = Names()
    for declaration in plan.declarations:
        names.give(declaration.key, identifier(declaration.name))
    return names, name_tests(names, plan.scenarios)


def name_apart(
    path: str, declarations: Iterable[m.AnyDeclaration], *, shared: bool
) -> tuple[Names, dict[str, str]]:
    """Name what a file declares itself, and what it has of libraries as attributes of theirs.

    `shared` says that the file is a library: its names must be known without it. Also returns the
    names of the libraries, by their paths.
    """
    names, libraries = Names(), {}
    others = []
    for declaration in declarations:
        if declaration.span.path != path:
            others.append(declaration)
        else:
            name = declaration.name
            names.give(declaration.key, exported(name) if shared else identifier(name))
    for declaration in others:
        source = declaration.span.path
        if source not in libraries:
            stem = source.rpartition("/")[2].removesuffix(".plan")
            libraries[source] = names.give(f"library {source}", identifier(stem))
        names.inside_of(libraries[source], declaration.key, exported(declaration.name))
    return names, libraries


def exported(name: str) -> str:
    """Return what a declaration of a library is called by whoever uses it.

    It follows from its name alone: two names that Python could not tell apart get a mark each.
    """
    plain = identifier(name)
    return plain if plain == name else f"{plain.rstrip('_')}_{mark_of(name)}"


def _of_title(title: m.Expression) -> str:
    match title:
        case m.Constant(value=str() as text):
            return name_of_test(text)
        case m.Template(parts=parts):
            return name_of_test(" ".join(part for part in parts if isinstance(part, str)))
    return name_of_test("")
