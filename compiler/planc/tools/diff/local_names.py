"""Matching of the names that two versions of a block define, and where each one is visible."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.model.blocks import definitions
from planc.tools.diff.canonical_form import Canonicalizer, Env, Form, without_scale
from planc.tools.diff.change_collector import Differ, Scope

Body = tuple[m.Statement, ...]


class NamedBlock:
    """The statements of a block, each with the names that it sees and with its form.

    The `let`s of constants are left out, because they are compared where they are used.
    """

    def __init__(
        self, canon: Canonicalizer, body: Body, outer: Env, own: Env, *, is_together: bool
    ) -> None:
        self.statements: list[m.Statement] = []
        self.envs: list[Env] = []
        self.targets: list[Form] = []
        """The variables that each statement defines or sets."""
        self.forms: list[Form] = []
        env = outer
        for statement in body:
            defined = {each.name: own[each.name] for each in definitions([statement])}
            if not (isinstance(statement, m.Bind) and canon.inlined(statement)):
                self.statements.append(statement)
                self.envs.append(env)
                targets = _targets(canon, statement, env, defined)
                self.targets.append(frozenset(e and without_scale(e) for e in targets))
                self.forms.append(canon.of(statement, env))
                if defined:
                    self.forms[-1] += (self.targets[-1],)
            if defined and not is_together:
                env = {**env, **defined}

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
    before, after = list(definitions(old)), list(definitions(new))
    names: tuple[dict[str, Form], dict[str, Form]] = ({}, {})
    canons = (differ.old_canon, differ.new_canon)
    for side, binds in enumerate((before, after)):
        for each in list(binds):
            if (constant := canons[side].inlined(each)) is not None:
                names[side][each.name] = constant
                binds.remove(each)

    def has_same_name(one: m.Bind, other: m.Bind) -> bool:
        return one.name == other.name

    def has_same_value(one: m.Bind, other: m.Bind) -> bool:
        return differ.same(one, other, scope.inner(*names))

    for are_alike in (has_same_name, has_same_value, lambda one, other: True):
        for one in list(before):
            if other := next((each for each in after if are_alike(one, each)), None):
                local = differ.new_local()
                for side, bind in enumerate((one, other)):
                    names[side][bind.name] = canons[side].at_uses(bind, local)
                before.remove(one)
                after.remove(other)
    for side, binds in enumerate((before, after)):
        names[side].update((each.name, differ.new_local()) for each in binds)
    return names
