"""The `Rule` and `Finding` types, and the `@rule` decorator with which lint rules are defined.

The name describes the problem, and plans write it after `allow`. Rules have no numbers. The
documentation is next to the check: the module's docstring gives the rationale, and `bad` and `good`
are examples that the tests run.
"""

import sys
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from textwrap import dedent, indent
from typing import Any, Literal

from planc.diagnostics import Code, Diagnostic, Edit, Related, Severity
from planc.source import Span

Scope = Literal["plan", "file", "allow"]
"""The input of a check: a resolved plan, or one file (which may be a library). Rules with the scope
"allow" have no input, because the linter implements them.
"""


@dataclass(frozen=True, slots=True)
class Finding:
    """A problem that a rule reports. `message` is a sentence without a final full stop."""

    span: Span
    message: str
    label: str = ""
    help: str = ""
    notes: tuple[str, ...] = ()
    related: tuple[Related, ...] = ()
    fix: tuple[Edit, ...] = ()
    """Edits that remove the finding. Those of a plug-in must keep the plan's meaning."""
    is_compiler_warning: bool = False
    """Whether `planc check` reports it too. It is then not shown, but keeps an `allow` in use."""


Check = Callable[[Any], Iterable[Finding]]


@dataclass(frozen=True)
class Rule:
    name: str
    """The permanent name, as lower-case words joined by dashes."""
    summary: str
    """One line that describes what the rule reports."""
    why: str
    """The rationale and the remedy, in Markdown."""
    bad: str
    good: str
    severity: Severity
    fixable: bool
    """Whether its fixes keep a plan's meaning. Other built-in rules only suggest theirs."""
    scope: Scope
    check: Check
    origin: str = "planc"
    """The package that provides the rule."""
    is_default: bool = True
    """False for a rule that runs only if it is selected by its name."""

    def code(self) -> Code:
        """Return the rule's metadata for diagnostic renderers."""
        return Code(self.name, self.name, self.summary, self.text(), "lint")

    def text(self) -> str:
        """Return the full documentation in Markdown, with both examples."""
        bad, good = (indent(each, "    ") for each in (self.bad, self.good))
        text = f"{self.why}\n\nReported:\n\n{bad}\n\nNot reported:\n\n{good}\n"
        if self.scope != "allow":
            text += f'\nTo accept a warning, write `allow {self.name} "reason"`.\n'
        selected = "" if self.is_default else f" --select {self.name}"
        return text + (f"\n`planc lint{selected} --fix` fixes it.\n" if self.fixable else "")

    def diagnostic(self, finding: Finding) -> Diagnostic:
        return Diagnostic(
            self.name,
            finding.message,
            finding.span,
            label=finding.label,
            help=finding.help,
            notes=finding.notes,
            related=finding.related,
            fix=finding.fix,
            severity=self.severity,
            # The interface of plug-ins requires that their fixes keep the meaning.
            is_certain=bool(finding.fix) and (self.fixable or self.origin != "planc"),
        )


def rule(
    name: str,
    summary: str,
    *,
    bad: str,
    good: str,
    severity: Severity = Severity.WARNING,
    fixable: bool = False,
    scope: Scope = "plan",
    why: str = "",
    is_default: bool = True,
) -> Callable[[Check], Rule]:
    """Turn a check into a rule. `why` defaults to the docstring of the check's module.

    The check receives a `Subject` if the scope is "plan", and a `File` if it is "file".
    """

    def make(check: Check) -> Rule:
        origin = check.__module__.partition(".")[0]
        docstring = sys.modules[check.__module__].__doc__ or ""
        if check.__module__.startswith("planc.lint.rules."):
            # The first paragraph of a built-in rule only repeats the summary.
            docstring = docstring.partition("\n\n")[2]
        return Rule(
            name=name,
            summary=summary,
            why=dedent(why or docstring).strip(),
            bad=dedent(bad).strip("\n"),
            good=dedent(good).strip("\n"),
            severity=severity,
            fixable=fixable,
            scope=scope,
            check=check,
            origin=origin,
            is_default=is_default,
        )

    return make
