"""Property-test loop (`for X in N values`), which runs a block per generated input and shrinks
failures.

The expectations of each trial are removed from the scenario's own, as in `find largest`. A failed
step also fails the trial. The verdict reports the minimal failing value.

A service has state: one value may break it for all later ones, or it may reject a name that it has
seen. A shrunk value can then fail for an unrelated reason. A passing value is therefore retried
after the first failure and after the last, which shows whether shrunk values can be trusted.
"""

from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from types import TracebackType
from typing import Any

from planc_runtime.engine.inputs.generator_client import GeneratorClient
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.record.entries import OfTrial, Withdrawn
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.statements.open_claims import OpenClaims
from planc_runtime.errors import CannotRun, FaultsWithheld, Inconclusive, StepFailed
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.exchange import Exchange, examples_in
from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.phrases import plural

MAX_SHRINKS = 500
"""The maximum number of values that are tried while shrinking."""
MAX_SHRINK_SECONDS = 30.0
"""The maximum scenario time for shrinking, in seconds."""


@dataclass(frozen=True, slots=True)
class Failure:
    value: Any
    message: str
    """The expectation or step that failed."""
    evidence: list[str]
    examples: list[Exchange]


class Trials(AsyncIterator["Trial"]):
    def __init__(
        self,
        config: ScenarioConfig,
        world: World,
        claims: OpenClaims,
        location: SourceLocation,
        name: str,
        wanted: Mapping[str, Any],
    ) -> None:
        self._config = config
        self._world = world
        self._claims = claims
        self._recorder = claims.recorder
        self.name = name
        self._location = location
        self._wanted = wanted
        self._source: GeneratorClient | None = None
        self._tried = 0
        self._passed: list[Any] = []
        """The values that passed before the first failure."""
        self._failed: list[Failure] = []
        self._inconclusive = ""
        """The reason why a trial was inconclusive."""
        self._first_failure_time = 0.0
        """The time of the first failure."""
        self._retry_count = 0
        """The number of times that a passing value was retried."""
        self._retrying = False
        self._retry_failure: Failure | None = None
        """The failure of the retried value."""
        self._finished = False

    def __aiter__(self) -> AsyncIterator[Trial]:
        return self

    async def __anext__(self) -> Trial:
        if self._failed and self._passed and not self._retry_count:
            return self._retry_passing_value()
        if not self._finished and (found := await self._next()):
            return Trial(self, self._claims, found[0])
        self._finished = True
        if len(self._failed) > 1 and self._retry_count == 1 and self._retry_failure is None:
            return self._retry_passing_value()
        self._conclude()
        raise StopAsyncIteration

    async def _next(self) -> list[Any]:
        if self._source is None:
            self._source = GeneratorClient(self.name, self._wanted, self._config, self._world)
        try:
            return [] if self._shrink_budget_exhausted() else await self._source.next()
        except BaseException as error:
            # An error while shrinking does not invalidate the failure.
            if self._failed and isinstance(error, CannotRun):
                return []
            self._source.close()
            if self._failed:
                self._conclude()
            raise

    def _retry_passing_value(self) -> Trial:
        self._retry_count, self._retrying = self._retry_count + 1, True
        return Trial(self, self._claims, self._passed[0])

    def note(self, value: Any, failure: Failure | None, inconclusive: str) -> None:
        """Record the result of a trial."""
        assert self._source is not None
        if self._retrying:
            self._retrying, self._retry_failure = False, failure
            if failure is not None and (
                self._finished or failure.message == self._failed[0].message
            ):
                self._finished = True
                del self._failed[1:]
            return
        if failure and self._retry_failure and failure.message != self._failed[0].message:
            failure = None
        self._tried += 1
        if failure is not None:
            self._first_failure_time = (
                self._first_failure_time if self._failed else self._world.now()
            )
            self._failed.append(failure)
            self._recorder.note_failure(self._recorder.line_of(self._location))
        elif not self._failed and not inconclusive:
            self._passed.append(value)
        self._inconclusive = self._inconclusive or inconclusive
        self._source.answer(held=failure is None)

    def abort(self, value: Any) -> None:
        """Stop the trials because an unrelated error has ended the scenario."""
        assert self._source is not None
        self._source.close()
        self._recorder.remark(f"it ended while {self.name} was {show(value)}")
        if self._failed:
            self._conclude()

    def _shrink_budget_exhausted(self) -> bool:
        """Return whether the budget for shrinking is exhausted."""
        return bool(self._failed) and (
            self._tried > self._wanted["count"] + MAX_SHRINKS
            or self._world.now() - self._first_failure_time > MAX_SHRINK_SECONDS
        )

    def _conclude(self) -> None:
        assert self._source is not None
        self._source.close()
        data: dict[str, Any] = {"samples": self._tried}
        evidence: list[str] = []
        result = Result.INCONCLUSIVE if self._inconclusive else Result.PASSED
        message = self._inconclusive or f"it holds for {plural(self._tried, 'value')}"
        if self._failed:
            # Each failing value is simpler than the previous one.
            simplest = self._failed[-1]
            result = Result.FAILED
            message = self._describe(simplest)
            evidence = [*simplest.evidence, *self._how_found()]
            data |= {"simplest": simplest.value, "first": self._failed[0].value}
        wanted = f"what the block expects, for each of {self._wanted['count']:,} values"
        examples = self._failed[-1].examples if self._failed else []
        verdict = Verdict(result, message, wanted, tuple(evidence), data, examples=examples)
        self._recorder.record_expectation(
            self._location, f"for {self.name} in values", verdict, is_block=True
        )

    def _how_found(self) -> list[str]:
        found = [f"it is the first that fails; {len(self._passed):,} held before it"]
        if len(self._failed) > 1:
            first = self._describe(self._failed[0])
            found = [f"the simplest of {len(self._failed):,} that fail", f"the first: {first}"]
        if self._retry_failure is not None:
            found.append(
                "answers depend on what was sent before; a value that held was tried again:"
                f" {self._describe(self._retry_failure)}"
            )
        return found

    def _describe(self, failure: Failure) -> str:
        return f"with {self.name} = {show(failure.value)} {failure.message}"


class Trial:
    """Context manager for one run of the block with one value."""

    def __init__(self, trials: Trials, claims: OpenClaims, value: Any) -> None:
        self._claims = claims
        self._recorder = claims.recorder
        self._trials = trials
        self._value = value
        self._first = 0
        """The number of this trial's first claim."""

    async def __aenter__(self) -> Expr:

        await self._claims.settle()
        self._first = self._recorder.run_results.next_number
        self._recorder.quiet = True
        return NamedValue(self._value, self._trials.name)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> bool:

        is_of_trial = error is None or isinstance(error, StepFailed | Inconclusive)
        try:
            if is_of_trial:
                await self._claims.settle()
        finally:
            self._recorder.quiet = False
        findings = self._recorder.run_results.findings_from(self._first)
        message = [each.shown for each in findings]
        self._withdraw(findings)
        failure = self._failure(message, error)
        if isinstance(error, FaultsWithheld) or not is_of_trial:
            if failure is not None:
                self._trials.note(self._value, failure, "")
            self._trials.abort(self._value)
            return False
        inconclusive = (
            error.message
            if isinstance(error, Inconclusive)
            else _first_measured(message, Result.INCONCLUSIVE)
        )
        self._trials.note(self._value, failure, inconclusive)
        return True

    def _withdraw(self, findings: list[Finding]) -> None:
        """Keep one of each result of a marked check, because the loop's own result omits them."""
        run_results, kept = self._recorder.run_results, list[int]()
        for each in findings:
            if each.heading.known_bug and each.result in (Result.PASSED, Result.XFAILED):
                alike = (e for e in run_results.findings if e.heading == each.heading)
                if next(e for e in alike if e.result is each.result) is each:
                    kept.append(each.number)
        if withdrawn := tuple(each.number for each in findings if each.number not in kept):
            run_results.append(Withdrawn(withdrawn))
        if kept:
            run_results.append(
                OfTrial(tuple(kept), f"with {self._trials.name} = {show(self._value)} ")
            )

    def _failure(
        self, message: list[ExpectationSummary], error: BaseException | None
    ) -> Failure | None:
        failed = next((each for each in message if each.result is Result.FAILED), None)
        if failed is not None:
            return Failure(
                self._value, failed.measured, [failed.text, *failed.evidence], failed.examples
            )
        if isinstance(error, StepFailed):
            return Failure(self._value, error.message, [], examples_in(error))
        return None


def _first_measured(message: list[ExpectationSummary], result: Result) -> str:
    return next((each.measured for each in message if each.result is result), "")
