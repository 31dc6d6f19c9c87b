"""Semantic model classes for a plan's statements, such as fault injections, loops and
assertions.
"""

from typing import Literal

from planc.model.base import Item, Markable, walk
from planc.model.calls import Call, ClientCall, Condition, FlowCall
from planc.model.cross_service import ExpectAgrees, ExpectAppears
from planc.model.expressions import Expression, Measure, PythonCall, Reference, Window
from planc_vocabulary.faults import ON_PORT
from planc_vocabulary.io_steps import AT_STEP
from planc_vocabulary.overlaps import DEFAULT_SECONDS

Place = Literal["scenario", "timeline"]
"""Where a statement must be: `run` between the steps of a scenario, and `at` on a timeline."""


class Bind(Item):
    """`let name = value` or `set name = value`."""

    kind: Literal["bind"] = "bind"
    name: str
    value: Expression | None = None
    call: Call | None = None
    is_mutable: bool = False
    """Whether some `set` may change the variable, so that its uses can have other values."""
    is_update: bool = False
    """Whether this is a `set`."""
    poll: WaitUntil | None = None
    """The wait that repeats the call, if `until` follows it."""


class Invoke(Item):
    kind: Literal["invoke"] = "invoke"
    call: Call


class Run(Markable):
    kind: Literal["run"] = "run"
    workloads: tuple[Reference, ...]
    duration: Expression | None
    """The length of the run. With `until`, it is the deadline for that condition."""
    rate: Expression | None
    body: tuple[Statement, ...]
    until: Condition | None = None


class Over(Item):
    kind: Literal["over"] = "over"
    duration: Expression
    body: tuple[Statement, ...]


class At(Item):
    kind: Literal["at"] = "at"
    when: Expression
    body: tuple[Statement, ...]


class RepeatTimes(Item):
    kind: Literal["repeat_times"] = "repeat_times"
    times: Expression
    body: tuple[Statement, ...]
    together: bool = False
    """Whether all rounds start at once."""


class RepeatUntil(Item):
    kind: Literal["repeat_until"] = "repeat_until"
    condition: Condition
    within: Expression
    body: tuple[Statement, ...]


class RepeatEvery(Item):
    kind: Literal["repeat_every"] = "repeat_every"
    every: Expression
    body: tuple[Statement, ...]


class WeightedChoice(Item):
    weight: Expression
    body: tuple[Statement, ...]


class Pick(Item):
    kind: Literal["pick"] = "pick"
    count: Expression | None
    choices: tuple[WeightedChoice, ...]


class GeneratedValues(Item):
    """`200 values like SCHEMA`: the number of values and their relation to the schema."""

    kind: Literal["generated"] = "generated"
    count: Expression
    form: Literal["like", "unlike", "python"]


class For(Item):
    kind: Literal["for"] = "for"
    name: str
    values: Expression
    body: tuple[Statement, ...]
    largest: bool = False
    """Whether the loop searches for the largest value for which the body's expectations hold."""
    generated: GeneratedValues | None = None
    """Set if `values` is a schema or a Python reference from which values are generated."""
    together: bool = False
    """Whether all rounds start at once."""


class When(Item):
    kind: Literal["when"] = "when"
    condition: Expression
    body: tuple[Statement, ...]
    otherwise: tuple[Statement, ...] = ()


class Wait(Item):
    kind: Literal["wait"] = "wait"
    duration: Expression


class WaitUntil(Item):
    kind: Literal["wait_until"] = "wait_until"
    condition: Condition
    within: Expression


class Mark(Item):
    kind: Literal["mark"] = "mark"
    name: Expression


class Together(Item):
    kind: Literal["together"] = "together"
    body: tuple[Statement, ...]


class Within(Item):
    kind: Literal["within"] = "within"
    within: Expression
    body: tuple[Statement, ...]


class AfterScenario(Item):
    """The clean-up. It is the last statement of its scenario, wherever the plan has it."""

    kind: Literal["after_scenario"] = "after_scenario"
    body: tuple[Statement, ...]


class Eventually(Markable):
    kind: Literal["eventually"] = "eventually"
    within: Expression
    condition: Condition
    invariant: bool = False
    """Whether the check is declared to hold under all tolerated faults."""


class Always(Markable):
    kind: Literal["always"] = "always"
    condition: Condition
    invariant: bool = False


class Never(Markable):
    kind: Literal["never"] = "never"
    condition: Condition
    invariant: bool = False


class Stays(Markable):
    kind: Literal["stays"] = "stays"
    duration: Expression
    condition: Condition
    invariant: bool = False


class Explore(Markable):
    kind: Literal["explore"] = "explore"
    machine: Reference
    steps: Expression


class KnownHarm(Markable):
    """A line of `explore together` about one call. Without `xfail`, it is an `allow`.

    `harm` is a value of `Harm`, `UNTESTED`, `SKIPPED`, `BOOKKEEPING`,
    `ADVISORY` for `expect no advisory`, or `JOB` for `expect job`, which has `seconds`.
    """

    kind: Literal["known_harm"] = "known_harm"
    harm: str
    client: Reference
    operation: str
    table: str | None = None
    seconds: float | None = None


class ExploreTogether(Item):
    kind: Literal["explore_together"] = "explore_together"
    seconds: float | None
    body: tuple[Bind | Invoke | Expect, ...]
    known: tuple[KnownHarm, ...] = ()
    incidents: tuple[FaultInjection, ...] = ()

    @property
    def limit(self) -> float:
        """The seconds that its trials take at most, or usually if it has no `for`."""
        return DEFAULT_SECONDS if self.seconds is None else self.seconds

    @property
    def steps(self) -> list[Bind | Invoke]:
        return [each for each in self.body if not isinstance(each, Expect)]

    @property
    def calls(self) -> list[ClientCall]:
        return [each.call for each in self.steps if isinstance(each.call, ClientCall)]


class Play(Markable):
    kind: Literal["play"] = "play"
    schedule: Reference
    client: Reference
    level: Expression | None = None
    showing: Expression | None = None


class Heal(Item):
    kind: Literal["heal"] = "heal"
    target: Expression | None


class Links(Item):
    """`of` T, `to` (A -> B), `between` (A and B)."""

    form: str
    a: Expression
    b: Expression | None = None


class Version(Item):
    """The changes that an upgrade makes to a node's current version."""

    service: Reference | None = None
    image: Expression | None = None
    build: str | None = None
    """The directory of a build context, relative to the project root."""
    env: tuple[tuple[str, Expression], ...] = ()
    params: tuple[tuple[str, Expression], ...] = ()
    args: tuple[tuple[str, Expression], ...] = ()
    name: Expression | None = None


class Trigger(Item):
    """The I/O step that a fault waits for. See `planc_vocabulary.io_steps` for the words."""

    moment: str
    verb: str
    label: Expression
    subject: Expression | None = None
    """The nodes that make the step. None stands for `it`, the first target of the fault."""
    peer: Expression | None = None
    occurrence: Expression | None = None


class FaultInjection(Item):
    """The injection of a built-in fault. `name` is its key in `FAULTS`."""

    kind: Literal["trouble"] = "trouble"
    name: str
    targets: tuple[Expression, ...] = ()
    links: Links | None = None
    amount: Expression | None = None
    pattern: Expression | None = None
    duration: Expression | None = None
    every: Expression | None = None
    capability: str | None = None
    port: str | None = None
    """The name or number of the only port that a link fault affects."""
    trigger: Trigger | None = None

    @property
    def capabilities(self) -> tuple[str, ...]:
        """All capabilities that a backend needs for this injection."""
        at_step = None if self.trigger is None else AT_STEP
        return tuple(filter(None, (self.capability, self.port and ON_PORT, at_step)))

    version: Version | None = None
    at_once: bool = False


class FaultUse(Item):
    """The invocation of a declared fault."""

    kind: Literal["fault_use"] = "fault_use"
    key: str
    name: str
    parameters: tuple[str, ...]
    """The names of the fault's parameters."""
    arguments: tuple[Expression, ...]
    taken: tuple[str, ...] = ()
    """The parameters whose arguments can change, and are evaluated once when the block starts."""
    place: Place | None = None
    """That of its declaration."""


# --- expectations -------------------------------------------------------------------------------


class ExpectCondition(Item):
    kind: Literal["condition"] = "condition"
    condition: Condition
    window: Window | None = None


class ExpectHistory(Item):
    kind: Literal["history"] = "history"
    property: str
    negated: bool = False
    model: str | None = None
    """A built-in consistency model, or a user-defined one as "module:function"."""
    workload: Reference | None = None
    window: Window | None = None


class ExpectMeasure(Item):
    """A bound on a measure. `form` is a comparison, "within" or "baseline".

    "within" allows a deviation of `amount` from `value`. "baseline" allows a regression of
    `amount`.
    """

    kind: Literal["measure"] = "measure"
    measure: Measure
    form: str
    value: Expression | None = None
    amount: Expression | None = None


class ExpectTransitions(Item):
    kind: Literal["transitions"] = "transitions"


class ExpectLevelsOff(Item):
    kind: Literal["levels_off"] = "levels_off"
    value: Expression


class ExpectSchema(Item):
    kind: Literal["schema"] = "schema"
    value: Expression
    json_schema: Expression


class ExpectNoLogLine(Item):
    kind: Literal["log"] = "log"
    pattern: Expression
    target: Expression | None = None
    """The nodes whose logs are searched, or None for the nodes of all clusters."""
    search: str = "matches"
    """The operator. Only after `matches` is `pattern` a regular expression."""
    ignoring_case: bool = False
    window: Window | None = None
    excepted: tuple[Window, ...] = ()


class ExpectReached(Item):
    kind: Literal["reached"] = "reached"
    name: Expression
    target: Expression | None = None
    """The nodes that must reach the state, or None for any node."""
    window: Window | None = None


class ExpectPython(Item):
    kind: Literal["python"] = "python"
    call: PythonCall


Expectation = (
    ExpectCondition
    | ExpectHistory
    | ExpectMeasure
    | ExpectTransitions
    | ExpectLevelsOff
    | ExpectSchema
    | ExpectNoLogLine
    | ExpectReached
    | ExpectAppears
    | ExpectAgrees
    | ExpectPython
)


class Expect(Markable):
    kind: Literal["expect"] = "expect"
    expectation: Expectation
    invariant: bool = False


class Abort(Item):
    kind: Literal["abort"] = "abort"
    condition: Expectation


Statement = (
    Bind
    | Invoke
    | Run
    | Over
    | At
    | RepeatTimes
    | RepeatEvery
    | RepeatUntil
    | Pick
    | For
    | When
    | Wait
    | WaitUntil
    | Mark
    | Together
    | Within
    | AfterScenario
    | Eventually
    | Always
    | Never
    | Abort
    | Stays
    | Explore
    | ExploreTogether
    | Play
    | Heal
    | FaultInjection
    | FaultUse
    | Expect
)


class Flow(Item):
    """An operation that calls other operations of its client."""

    kind: Literal["flow"] = "flow"
    steps: tuple[Statement, ...]

    @property
    def calls(self) -> tuple[FlowCall, ...]:
        """Its calls, with those in blocks."""
        return tuple(dict.fromkeys(each for each in walk(self) if isinstance(each, FlowCall)))
