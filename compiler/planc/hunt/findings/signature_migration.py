"""Conversion of the findings that earlier releases have saved into today's signatures.

This is the part of `planc_formats.migrations` that needs the syntax tree of a plan.
"""

from collections.abc import Sequence
from contextlib import suppress

from pydantic import TypeAdapter, ValidationError

from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.findings.failure_signature import Cause, Signature, kinds_in, steps_in
from planc.hunt.findings.finding_text import literal
from planc.hunt.plans.syntax_node_helpers import words_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_result import TrialViolation
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter
from planc.syntax.traversal import walk
from planc_host import bundled_libraries
from planc_vocabulary.faults import HEALING_FAULTS

_JSON_PREFIX = "# For later hunts: "


def signature_in_json(comments: Sequence[str]) -> Signature | None:
    """Return the signature in the comments of a scenario that release 0.7.0 has saved."""
    for text in (each for each in reversed(comments) if each.startswith(_JSON_PREFIX)):
        with suppress(ValidationError):
            signature = TypeAdapter(Signature).validate_json(text.removeprefix(_JSON_PREFIX))
            if signature.symptoms:
                return signature
    return None


def derived_kinds(scenario: n.Scenario) -> tuple[str, ...]:
    """Return the kinds of the faults that have caused a finding without a signature."""
    triggered = tuple(e for e in walk(scenario) if isinstance(e, n.Fault) and e.trigger)
    return kinds_in(triggered or scenario)


def derived_signature(
    file: PlanFile, tree: n.File, scenario: n.Scenario, failure: Failure
) -> Signature:
    """Return the signature of a finding of a release up to 0.6, which recorded none.

    Such a file does not say how its check failed, or which incident it had. So it gets the symptoms
    and the cause of a failure as far as its text agrees with them.
    """
    violations = (failure.violation, *failure.others)
    is_same_check = any(_quotes(tree, each) for each in violations)
    has_symptoms = is_same_check and _uses_services_of(tree, failure.trial.base)
    symptoms = failure.signature.symptoms if has_symptoms else ()
    kinds, cause = derived_kinds(scenario), failure.signature.cause
    if cause.place and _has_place_of(file, scenario, failure):
        own_cause = Cause(kinds, cause.place, cause.activity)
    else:
        own_cause = Cause(kinds)
    return Signature(failure.signature.services, symptoms, own_cause)


def _quotes(tree: n.File, violation: TrialViolation) -> bool:
    # The comment is wrapped at arbitrary points, so white space is ignored.
    comments = "".join(each.text.removeprefix("#") for each in tree.comments)
    headline = f"`{violation.text}` did not hold:"
    return "".join(comments.split()).startswith("".join(headline.split()))


def _uses_services_of(tree: n.File, base: BaseScenario) -> bool:
    libraries = {bundled_libraries.written(use.path) for use in base.uses[:1]} - {base.plan}
    used = {literal(each.path) for each in tree.declarations if isinstance(each, n.Use)}
    return libraries <= used or base.plan in used


def _has_place_of(file: PlanFile, scenario: n.Scenario, failure: Failure) -> bool:
    steps = set(steps_in(scenario, SyntaxPrinter({file.path: file.text})))
    if steps or failure.culprit.episode is None:
        return failure.signature.cause.place in steps
    faults, base = tuple(each.statements for each in failure.culprit.schedule), failure.trial.base
    return _faults_by_cluster(scenario, base) <= _faults_by_cluster(faults, base)


def _faults_by_cluster(statements: object, base: BaseScenario) -> set[tuple[str, str]]:
    return {
        (fault.kind, model.cluster)
        for fault in walk(statements)
        if isinstance(fault, n.Fault) and fault.kind not in HEALING_FAULTS
        for model in base.fault_models
        if words_in(fault) & {model.cluster.rpartition(".")[2], *model.nodes}
    }
