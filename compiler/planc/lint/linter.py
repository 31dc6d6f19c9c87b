"""Driver of the linter, which runs the selected rules and applies suppressions."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc.diagnostics import Diagnostic, Diagnostics, Edit, did_you_mean
from planc.lint.name_usage import deletion_span
from planc.lint.registry import Selection
from planc.lint.rule import Finding, Rule
from planc.lint.rule_inputs import File, Subject
from planc.lint.suppressions import Suppression, Suppressions, unused
from planc.model.plan import OF_SCENARIOS
from planc.vocabulary.advisories import ADVISORY_NAMES

UNUSED, UNKNOWN, EMPTY = "unused-allow", "unknown-rule", "allow-without-reason"


class RuleFailed(Exception):
    """A plug-in's rule raised an exception."""

    def __init__(self, rule: Rule, error: Exception) -> None:
        self.message = f"the lint rule `{rule.name}` failed: {type(error).__name__}: {error}"
        self.help = (
            f"it comes from `{rule.origin}`; use --ignore {rule.name} to continue without it"
        )
        super().__init__(self.message)


def lint(
    plans: Iterable[Subject], files: Iterable[File], selection: Selection | None = None
) -> Diagnostics:
    """Lint plans and individual files, including libraries. Raises UnknownRule.

    A finding in a library that is not among `files` is dropped, because it concerns that library's
    owners.
    """
    chosen = selection or Selection()
    rules = chosen.rules()
    files, plans = list(files), list(plans)
    own = {file.path for file in files}
    allows = Suppressions.of(files)
    found = [
        each
        for each in Diagnostics(_findings(rules, plans, files, allows))
        if each.span.path in own and not allows.accept(each)
    ]
    found += _check_suppressions(
        rules,
        chosen,
        allows,
        {each.path: each for each in files},
        {each.file.path for each in plans},
    )
    return Diagnostics(found)


def _findings(
    rules: list[Rule], plans: list[Subject], files: list[File], allows: Suppressions
) -> Iterator[Diagnostic]:
    for rule in rules:
        subjects: list[Subject] | list[File] = plans if rule.scope == "plan" else files
        if rule.scope == "allow":
            continue
        for subject in subjects:
            yield from _findings_of(rule, subject, allows)


def _findings_of(rule: Rule, subject: Subject | File, allows: Suppressions) -> list[Diagnostic]:
    """Run a rule. If a plug-in's rule raises an exception, name the rule in the error."""
    try:
        findings = list(rule.check(subject))
        for each in findings:
            if each.is_compiler_warning:
                allows.accept(rule.diagnostic(each))
        return [rule.diagnostic(each) for each in findings if not each.is_compiler_warning]
    except Exception as error:
        if rule.origin == "planc":
            raise
        raise RuleFailed(rule, error) from error


# --- suppressions -------------------------------------------------------------------------------


def _check_suppressions(
    rules: list[Rule],
    selection: Selection,
    allows: Suppressions,
    files: dict[str, File],
    plans: set[str],
) -> Iterator[Diagnostic]:
    """Yield the findings about the `allow` lines themselves, which cannot be suppressed."""
    # Only a hunt can tell whether the `allow` of an advisory is needed, so it is never unused.
    known = {*selection.known(), *ADVISORY_NAMES}
    ran = {each.name: each for each in rules}
    unused_allows = unused(allows.entries, ran)
    for suppression in allows.entries:
        if suppression.rule not in known and UNKNOWN in ran:
            yield ran[UNKNOWN].diagnostic(_unknown(suppression, known))
        elif not suppression.reason and EMPTY in ran:
            yield ran[EMPTY].diagnostic(_missing_reason(suppression))
        if suppression in unused_allows and UNUSED in ran:
            path = suppression.span.path
            found = ran[UNUSED].diagnostic(_unused(suppression, files[path]))
            # A library's line may be needed by a plan that was not linted.
            is_known = path in plans or ran[suppression.rule].scope != "plan"
            yield replace(found, is_certain=is_known)


def _unknown(suppression: Suppression, known: Iterable[str]) -> Finding:
    if suppression.rule in OF_SCENARIOS:
        message = f"`allow {suppression.rule}` has no effect outside a scenario"
        return Finding(suppression.name_span, message, help="move it into each scenario")
    suggestion = did_you_mean(suppression.rule, [*sorted(known), *OF_SCENARIOS])
    return Finding(
        suppression.name_span,
        f"there is no lint rule or advisory `{suppression.rule}`",
        help=suggestion or "`planc lint --list` shows all rules",
        fix=(Edit(suppression.name_span, suggestion.split("`")[1]),) if suggestion else (),
    )


def _unused(suppression: Suppression, file: File) -> Finding:
    scope = "scenario" if suppression.within else "file"
    return Finding(
        suppression.span,
        f"`allow {suppression.rule}` is unused: the rule finds nothing in this {scope}",
        help="remove the line",
        fix=(Edit(deletion_span(file, suppression.span), ""),),
    )


def _missing_reason(suppression: Suppression) -> Finding:
    return Finding(
        suppression.span,
        f"`allow {suppression.rule}` gives no reason",
        help="explain to the next reader why the warning is acceptable",
    )
