"""What `planc init` could not observe, and what a plan must check in order to pass.

Each gap becomes an `expect reached` line, which keeps the generated scenario from passing.
"""

from collections.abc import Iterator

from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.draft import Draft
from planc.init.recording.survey.request_templates import KEY, ExampleRequest

NO_WRITE = "a checked write (record one: run `planc init` in a terminal, or with --har or --record)"
_ADVICE = "(not seen by planc init: fix that and generate the plan again)"


def verdict_gaps(facts: StackFacts, draft: Draft) -> list[str]:
    """Return what a run would have to reach in order to pass, each as a phrase with its remedy."""
    gaps = [f"{each} {_ADVICE}" for each in dict.fromkeys(_gaps(facts))]
    if not draft.checks:
        return [NO_WRITE, *gaps]
    if all(each.failure for each in draft.checks):
        return [f"a check that passes without faults {_ADVICE}", *gaps]
    return gaps


def _gaps(facts: StackFacts) -> Iterator[str]:
    rejected = [*entry.rejected for entry in facts.entries]
    if broken := [each.label for each, status in rejected if status >= 500 and _is_valid(each)]:
        yield f"an answer without a server error to {', '.join(broken)}"
    yield from facts.doubts
    yield from (each for entry in facts.entries for each in entry.doubts)
    yield from facts.learned_load.doubts


def _is_valid(request: ExampleRequest) -> bool:
    """Many healthy services answer a guessed id or body with 500."""
    if request.guesses_key and not request.has(KEY):
        return False
    if request.is_read or request.is_removal:
        return "?" not in request.path
    return any(request.bodies) and not request.has_reference
