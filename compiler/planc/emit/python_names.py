"""Allocation of valid, unique Python names that stay close to the names in a plan.

A name changes only if Python or pytest would misinterpret it. This applies to keywords, builtins,
the module's own names, and the prefixes that pytest collects: a fault named `test_chaos` must not
become a test.
"""

import builtins
import keyword
import re
from collections.abc import Container, Iterable

from planc import model as m
from planc.emit.unicode_identifiers import short_hash, words_of
from planc_vocabulary.name_patterns import Pattern, parse_pattern, pattern_text

_RESERVED = frozenset(
    {*keyword.kwlist, *keyword.softkwlist, *dir(builtins), "planc", "s", "run", "PLAN"}
)
_SPECIAL_PREFIX = re.compile(
    r"(test|pytest|setup|teardown|load_tests|collect_ignore|_)", re.IGNORECASE
)
_MAX_LENGTH = 60


def identifier(name: str) -> str:
    """Convert a name in a plan to an ASCII Python identifier."""
    plain = re.sub(r"\W", "_", name.replace(", ", "_and_"), flags=re.ASCII)[:_MAX_LENGTH] or "x"
    if _SPECIAL_PREFIX.match(plain) or plain[0].isdigit():
        plain = f"plan_{plain.lstrip('_')}"
    return f"{plain}_" if plain in _RESERVED else plain


def name_of_test(title: str) -> str:
    """Convert the literal part of a scenario's title to the name of its test."""
    words = "_".join(words_of(title))
    if len(words) > _MAX_LENGTH:
        cut = words[:_MAX_LENGTH]
        words = cut.rpartition("_")[0] or cut
        words += "" if words.isascii() else f"_{short_hash(title)}"
    if title.strip() and not words:
        words = f"scenario_{short_hash(title)}"
    return f"test_{words or 'scenario'}"


class Names:
    """A table that allocates each Python name once."""

    def __init__(self, taken: Iterable[str] = ()) -> None:
        self._taken: set[str] = set(taken)
        self._given: dict[str, str] = {}
        self.inline: dict[str, m.Workload | m.Suite] = {}
        """The workloads that are defined in their `run`, by their keys."""
        self._numbers: dict[str, int] = {}
        """The last numeric suffix that was used for each requested name."""

    @property
    def taken(self) -> frozenset[str]:
        return frozenset(self._taken)

    def inside(self, keys: Iterable[str]) -> Names:
        """Return the table for a function that uses the module-level names of `keys`.

        The function must not shadow those names, but it may shadow any other.
        """
        found = (self._given[key] for key in keys if key in self._given)
        return Names(name.partition(".")[0] for name in found)

    def block(self) -> Names:
        """Return the table for a nested block, which sees and must not shadow all outer names."""
        inner = Names(self._taken)
        inner._given = dict(self._given)
        return inner

    def allocate(self, key: str, wanted: str) -> str:
        """Return the Python name for `key`, and allocate it on first use."""
        if key not in self._given:
            self._given[key] = self._free(wanted)
        return self._given[key]

    def bind(self, key: str, wanted: str) -> str:
        """Allocate a new Python name for `key`, replacing its name in outer blocks."""
        self._given.pop(key, None)
        return self.allocate(key, wanted)

    def bind_parts(self, whole: str, names: str) -> str:
        """Allocate the names that take the variable `whole` apart, and return them as a target."""

        def bound(pattern: Pattern, owner: str) -> Pattern:
            if isinstance(pattern, str):
                return self.bind(owner, identifier(pattern))
            return tuple(bound(each, part_key(owner, at)) for at, each in enumerate(pattern))

        return pattern_text(bound(parse_pattern(names), whole))

    def reserve(self, bind: m.Bind) -> str:
        """Return the Python name of a `let`, which its block needs before the line has run."""
        return self.allocate(_key_of(bind), identifier(bind.name))

    def reserve_as(self, bind: m.Bind, name: str) -> None:
        """Give a `let` a name that an outer table has allocated."""
        self._given[_key_of(bind)] = name

    def reveal(self, binds: Iterable[m.Bind]) -> None:
        """Make the following lines use the reserved names of some `let`s."""
        for bind in binds:
            self._given[bind.name] = self.reserve(bind)

    def set_library_attribute(self, module: str, key: str, name: str) -> None:
        """Record that a declaration is an attribute of a library's module."""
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


def part_key(owner: str, position: int) -> str:
    return f"{owner}[{position}]"


def _key_of(bind: m.Bind) -> str:
    return f"let {bind.name} at {bind.span.start}"


def name_tests(names: Names, scenarios: Iterable[m.Scenario]) -> tuple[str, ...]:
    """Name the tests of a plan in order. The declarations must be named already."""
    return tuple(names.allocate(f"test {each.name}", _test_name_for(each)) for each in scenarios)


def name_all(plan: m.Plan) -> tuple[Names, tuple[str, ...]]:
    """Name all top-level definitions of a self-contained module."""
    names = Names()
    for declaration in plan.declarations:
        names.allocate(declaration.key, identifier(_label(declaration)))
    return names, name_tests(names, plan.scenarios)


def is_defined_with(paths: Container[str], declaration: m.AnyDeclaration) -> bool:
    """Return whether the module of some files defines a declaration that it uses.

    A library cannot know whether a plan needs the default cluster of its service.
    """
    is_default = isinstance(declaration, m.Cluster) and declaration.is_implied
    return is_default or declaration.span.path in paths


def name_with_libraries(
    paths: Container[str], declarations: Iterable[m.AnyDeclaration], *, shared: bool
) -> tuple[Names, dict[str, str]]:
    """Name the declarations of some files, and name those of libraries as attributes.

    `shared` means that the file is a library, whose names must be predictable to its users. The
    second result maps the path of each library to its Python name.
    """
    names, libraries = Names(), {}
    others = []
    for declaration in declarations:
        if not is_defined_with(paths, declaration):
            others.append(declaration)
        else:
            name = _label(declaration)
            names.allocate(declaration.key, exported_name(name) if shared else identifier(name))
    for declaration in others:
        source = declaration.span.path
        if source not in libraries:
            stem = source.rpartition("/")[2].removesuffix(".plan")
            libraries[source] = names.allocate(f"library {source}", identifier(stem))
        names.set_library_attribute(
            libraries[source], declaration.key, exported_name(_label(declaration))
        )
    return names, libraries


def _label(declaration: m.AnyDeclaration) -> str:
    """Return a name that is unique in its file. A Compose service shares its cluster's name."""
    return declaration.key.rpartition("#")[2]


def exported_name(name: str) -> str:
    """Return the name under which a library exports a declaration.

    It depends only on the declaration's name. A name that had to be changed gets a hash suffix, so
    that two names cannot collide.
    """
    plain = identifier(name)
    return plain if plain == name else f"{plain.rstrip('_')}_{short_hash(name)}"


def _test_name_for(scenario: m.Scenario) -> str:
    """A long title is cut, but never the configuration at its end."""
    title, label = scenario.title, scenario.configuration
    parts = title.parts if isinstance(title, m.Template) else (getattr(title, "value", ""),)
    text = " ".join(part for part in parts if isinstance(part, str))
    if not label:
        return name_of_test(text)
    return name_of_test(text.removesuffix(f" ({label})")) + name_of_test(label).removeprefix("test")
