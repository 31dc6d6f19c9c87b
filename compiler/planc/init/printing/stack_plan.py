"""Printer of the plan for a stack: what was learned about its writes, under the usual incidents."""

from collections.abc import Iterable, Iterator

from planc.init.learning.stack_facts import StackFacts
from planc.init.printable_text import printable
from planc.init.printing.assumed_printer import add_assumed_api
from planc.init.printing.check_printer import Readers
from planc.init.printing.draft import Check, Draft, Line, Moment
from planc.init.printing.incident_scenarios import Exercise, IncidentScenarios
from planc.init.printing.load_printer import add_load
from planc.init.printing.verdict_gaps import verdict_gaps
from planc.init.recording.exchanges import GRPC
from planc.init.starting.stack_facts import long_running
from planc.init.starting.stack_names import StackNames
from planc.project.init_command import LEARNED_TITLE
from planc.syntax.printer import comment, literal
from planc.tools.format import format_source
from planc_formats.compose.stack import Stack


class StackPlan:
    def __init__(self, stack: Stack, facts: StackFacts) -> None:
        self.stack, self.facts = stack, facts
        self.services = long_running(stack, facts.jobs)
        self._names = names = StackNames(stack)
        self.draft = draft = Draft()
        readers = Readers(names, draft)
        add_load(draft, facts, names, readers)
        for api in facts.assumed:
            add_assumed_api(draft, api, names)
        self.checks = [each for each in draft.checks if not each.failure]
        self.gaps = verdict_gaps(facts, draft)
        transactional = frozenset(each.service for each in readers.clients)
        # The plan of the recording has only requests over HTTP.
        is_explored = all(write.step.method != GRPC for write in facts.writes)
        # SQLite is part of the service that gets the requests.
        servers = transactional - {each.step.entry_point.service for each in facts.writes}
        exercise = Exercise(
            set_up=draft.set_up,
            workloads=[each.name for each in draft.workloads],
            probes=[*self._checks_at(Moment.RECOVERY), *draft.probes],
            waits=self._checks_at(Moment.WAIT),
            checks=self._checks_at(Moment.END),
            gaps=[f"expect reached {literal(printable(each))}" for each in self.gaps],
            job_seconds=facts.learned_load.job_seconds,
            writers=frozenset(name for each in facts.writes for name in each.reaches),
            reached=frozenset(facts.reached),
            first=self._checks_at(Moment.START),
            listed=draft.listed,
            transactional=transactional,
            explored=servers if is_explored else frozenset(),
            explored_files=transactional - servers if is_explored else frozenset(),
        )
        self.scenarios = IncidentScenarios(stack, facts, names, exercise)

    def _checks_at(self, moment: Moment) -> list[Check]:
        return [each for each in self.checks if each.moment is moment]

    def text(self, use: str) -> str:
        """`use` is the plan's `use` statement, without an alias. Raises NotFormatted."""
        return format_source(self.unformatted(use))

    def unformatted(self, use: str) -> str:
        failed = [each for each in self.draft.checks if each.failure]
        comments = ["# These checks failed without any fault. After a fix, add them to the others:"]
        comments += (comment(f"  {each.text}") for each in failed)
        scenarios = [*self.scenarios.lines(), *[*comments, ""] * bool(failed)]
        return "\n".join(map(str, self._lines(use, scenarios)))

    def trial_lines(self, use: str) -> list[Line]:
        """Return the plan without its faults."""
        return list(self._lines(use, self.scenarios.trial_lines()))

    def _lines(self, use: str, scenarios: Iterable[Line]) -> Iterator[Line]:
        """Yield exactly one item for each line, so that a result leads back to its item."""
        for each in self._parts(use, scenarios):
            yield from each.split("\n") if isinstance(each, str) else [each]

    def _parts(self, use: str, scenarios: Iterable[Line]) -> Iterator[Line]:
        draft = self.draft
        yield from (f'plan "{LEARNED_TITLE}"', "")
        yield from (self._names.aliased(use), self.scenarios.use, *dict.fromkeys(draft.uses), "")
        if draft.variables:
            yield from (f"# A run takes {' and '.join(draft.variables)} from the environment.", "")
        yield from scenarios
        for name in self.facts.jobs:
            yield comment(f"Delete this if {name} is not meant to exit.")
            yield from (f"extend {self._names.group(name)} {{", "job", "}", "")
        yield from (line for each in draft.workloads for line in each.lines())
        yield from (line for each in draft.clients for line in each.lines())
