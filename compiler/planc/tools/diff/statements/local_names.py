"""Matching of the names that two versions of a block define, and where each one is visible."""

from collections import ChainMap, defaultdict
from collections.abc import Iterator, Sequence

from planc import model as m
from planc.model.blocks import definitions
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form, without_scale

Body = tuple[m.Statement, ...]


class NamedBlock:
    """The statements of a block, each with the names that it sees and with its form.

    The `let`s that only name a value are left out, because they are compared where they are used.
    """

    def __init__(
        self, canon: Canonicalizer, body: Body, outer: Env, own: Env, *, is_together: bool
    ) -> None:
        self.statements: list[m.Statement] = []
        self.targets: list[Form] = []
        """The variables that each statement defines or sets."""
        self.forms: list[Form] = []
        self.aliases: dict[str, tuple[m.Bind, Form]] = {}
        """The `let`s that are left out, with their values."""
        self._outer = outer
        self._definitions: list[tuple[str, Form]] = []
        self._visible: list[int] = []
        """How many of the definitions each statement sees."""
        env = dict(outer)
        for statement in body:
            defined = {each.name: own[each.name] for each in definitions([statement])}
            value = None
            if isinstance(statement, m.Bind):
                # The lines after a `together` get its names from `own`, which has only constants.
                value = canon.inlined(statement) if is_together else canon.alias(statement, env)
            if isinstance(statement, m.Bind) and value:
                self.aliases[statement.name], defined = (statement, value), {statement.name: value}
            else:
                self.statements.append(statement)
                self._visible.append(len(self._definitions))
                targets = _targets(canon, statement, env, defined)
                self.targets.append(frozenset(e and without_scale(e) for e in targets))
                self.forms.append(canon.of(statement, env))
                if defined:
                    self.forms[-1] += (self.targets[-1],)
            if not is_together:
                env |= defined
                self._definitions += defined.items()

    def env_at(self, position: int) -> Env:
        """Return the names that a statement sees."""
        return {**self._outer, **dict(self._definitions[: self._visible[position]])}

    def exports(self, positions: Sequence[int]) -> bool:
        """Return whether the statements after some statements use a name that those define."""
        defined = {each.name for each in definitions(self.statements[i] for i in positions)}
        later = m.walk(tuple(self.statements[positions[-1] + 1 :])) if defined else ()
        return any(isinstance(e, m.Reference | m.Bind) and e.name in defined for e in later)


def _targets(
    canon: Canonicalizer, statement: m.Statement, env: Env, defined: Env
) -> Iterator[Form]:
    if isinstance(statement, m.Bind):
        yield (defined or env).get(statement.name)
    else:
        yield from ((defined[e.name], canon.of(e, env)) for e in definitions([statement]))


def match_locals(differ: Differ, old: Body, new: Body, scope: Scope) -> tuple[Env, Env]:
    """Return a form for each name that two blocks define. They match by name, then by value."""
    names: tuple[dict[str, Form], dict[str, Form]] = ({}, {})
    canons = (differ.old_canon, differ.new_canon)
    before, after = unmatched = dict[int, m.Bind](), dict[int, m.Bind]()
    for side, body in enumerate((old, new)):
        for position, each in enumerate(definitions(body)):
            if (constant := canons[side].inlined(each)) is None:
                unmatched[side][position] = each
            else:
                names[side][each.name] = constant

    def match(i: int, j: int) -> None:
        local = differ.new_local()
        for side, bind in enumerate((before.pop(i), after.pop(j))):
            names[side][bind.name] = canons[side].at_uses(bind, local)

    by_name: dict[str, list[int]] = defaultdict(list)
    for j, each in after.items():
        by_name[each.name].append(j)
    for i, each in list(before.items()):
        if by_name[each.name]:
            match(i, by_name[each.name].pop(0))

    # A value may use the names that have been matched so far, so these are views of `names`.
    inner = Scope(ChainMap(names[0], dict(scope.old)), ChainMap(names[1], dict(scope.new)))
    for i, each in list(before.items()):
        form = canons[0].of(each, inner.old)
        alike = (j for j, other in after.items() if canons[1].of(other, inner.new) == form)
        if (found := next(alike, None)) is not None:
            match(i, found)

    for i, j in list(zip(before, after, strict=False)):
        match(i, j)
    for side, binds in enumerate(unmatched):
        names[side].update((each.name, differ.new_local()) for each in binds.values())
    return names
