"""The text that explains a scenario's verdict, which a summary stores as `because`."""

from collections.abc import Sequence

from planc_runtime.errors import (
    NotSupported,
)
from planc_runtime.history.verdict import Result
from planc_runtime.results.summary import (
    ExpectationSummary,
    ScenarioSummary,
    known_bugs_of,
)


def explain_results(summary: ScenarioSummary) -> str:
    """Return why the expectations and the reasons of a summary are no pass, or "" if they are."""
    if failed := [each for each in summary.expectations if each.result is Result.FAILED]:
        return first_of(failed)
    unknown = [each for each in summary.expectations if each.result is Result.INCONCLUSIVE]
    if not summary.reasons:
        known = [each for each in summary.expectations if each.result is Result.XFAILED]
        if known and not unknown:
            return f"known bug: {known_bugs_of(known)}\n{first_of(known)}"
        return first_of(unknown) if unknown else ""
    # A suspected violation comes first, because advice about a busy host would hide it.
    suspected = [f"{each.line}: {each.measured}" for each in unknown if each.data.get("suspected")]
    return "\n".join([*suspected[:1], "; ".join(map(str, summary.reasons))])


def first_of(expectations: Sequence[ExpectationSummary]) -> str:
    """Quote the first of some results, and count the others."""
    first = expectations[0]
    more = f" (and {len(expectations) - 1} more)" if len(expectations) > 1 else ""
    return f"{first.line}: {first.text}: {first.measured}{more}"


def refusal(error: NotSupported) -> str:
    message = error.message
    return message if error.help in message else f"{message}; {error.help}"
