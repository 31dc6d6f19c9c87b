"""The results of `always`, `never` and `stays`."""

from planc.syntax import nodes as n

from .expressions import OF_LISTS, decide, variables
from .ideal_system import Undecided, Unspecified
from .truth import Invalid, Partial

OF_RUNNING_NODES = variables({"all()": all, "any()": any, "same()": lambda e: len(set(e)) == 1})
OF_RUNNING_NODES |= variables({f"{name}()": each for name, each in OF_LISTS.items()})


class Invariant:
    def __init__(self, statement, names):
        self.statement, self.names = statement, names
        self.violations = {isinstance(statement, n.Never), Partial}
        self.seen, self.possibly_seen = set(), set()
        self.start = self.undecided_since = None

    def observe(self, now, is_certain):
        """Evaluate the condition. A state between two polls is not certain to be seen."""
        holds = decide(self.statement.condition, self.names)
        if holds is Undecided:
            without_others = decide(self.statement.condition, self.names | OF_RUNNING_NODES)
            holds = without_others if without_others in (*self.violations, Invalid) else holds
        (self.seen if is_certain else self.possibly_seen).add(holds)
        if self.start is None:
            self.start = now
        if holds is not Undecided:
            self.undecided_since = None
        elif self.undecided_since is None:
            self.undecided_since = now

    def result(self, now, is_on_timeline):
        self.observe(now, is_certain=True)
        if self.violations & self.seen:
            return "failed"
        if self.violations & self.possibly_seen:
            raise Unspecified
        if Invalid in self.seen:
            return "inconclusive"
        if Invalid in self.possibly_seen:
            raise Unspecified
        if self.undecided_since is None:
            return "passed"
        is_brief = self.undecided_since > (self.start + now) / 2
        return "passed" if is_on_timeline and is_brief else "inconclusive"
