"""The result of each test in the JUnit reports of one execution of a test command."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from planc_runtime.plan.values.excerpts import EXAMINED, redacted
from planc_runtime.suites.junit_cases import Case, CaseOutcome, Dialect, Suite

_WHOLE_REPORT = "the JUnit report"
_NODE_CLASS = "test"
"""The class that `node --test` gives every test."""


@dataclass(slots=True)
class Report:
    """Tests by their names, which include their suites and are unique. All text is redacted."""

    passed: set[str] = field(default_factory=set)
    skipped: set[str] = field(default_factory=set)
    """With the failures that the runner expects, such as `todo` and `xfail`."""
    failed: dict[str, str] = field(default_factory=dict)
    """Each with the first line of its message."""
    repeated: set[str] = field(default_factory=set)
    """Those of `passed` that also have an entry as failed, which a rerun has excused."""
    unloaded: set[str] = field(default_factory=set)
    """Those of `failed` that are no test that ran: a file or package that could not be imported,
    collected or compiled, and a report that is not XML."""
    in_fixtures: set[str] = field(default_factory=set)
    """Those of `failed` whose set-up or tear-down has failed, if the runner says so."""
    unfinished: set[str] = field(default_factory=set)
    """Those of `skipped` that their author has marked as `todo` or `xfail`."""
    doubt: str = ""
    """Why the results of this execution cannot be separated from those of another one."""

    def add_invalid(self, reason: str) -> None:
        self.failed[_WHOLE_REPORT] = f"it is not valid XML: {reason}"
        self.unloaded.add(_WHOLE_REPORT)


@dataclass(frozen=True, slots=True)
class _Test:
    case: Case
    was_repeated: bool = False


def tally(documents: Sequence[Sequence[Case]], *, has_succeeded: bool) -> Report:
    """`has_succeeded` says that the runner itself, and not a shell around it, exited with 0."""
    namesakes = defaultdict[str, list[_Test]](list)
    for cases in documents:
        for test in _tests(cases, has_succeeded):
            namesakes[_name(test.case)].append(test)
    report = Report()
    for name, test in _unique_names(namesakes):
        if test.case.outcome is CaseOutcome.FAILED:
            report.failed[name] = redacted(test.case.message[:EXAMINED]).partition("\n")[0]
        else:
            (report.passed if test.case.outcome is CaseOutcome.PASSED else report.skipped).add(name)
        if test.was_repeated:
            report.repeated.add(name)
        if test.case.is_unloaded:
            report.unloaded.add(name)
        if test.case.is_in_fixture:
            report.in_fixtures.add(name)
        if test.case.is_expected_to_fail:
            report.unfinished.add(name)
    return report


def _tests(cases: Sequence[Case], has_succeeded: bool) -> Iterator[_Test]:
    """Join the entries of one test, and apply the runner's excuses."""
    groups = defaultdict[tuple[Suite, str, str, str, str], list[Case]](list)
    for case in cases:
        is_excused = has_succeeded and case.is_also_skipped
        key = case.suite, case.classname, case.name, case.file, case.line
        groups[key].append(replace(case, outcome=CaseOutcome.SKIPPED) if is_excused else case)
    # `go test -count=2` repeats every test, whereas gotestsum repeats only those that failed.
    is_selective = any(len(each) == 1 and "/" not in each[0].name for each in groups.values())
    for entries in groups.values():
        dialect = entries[0].suite.dialect
        if _ends_well(entries) and (has_succeeded or (dialect is Dialect.GO and is_selective)):
            yield _Test(entries[-1], was_repeated=True)
        elif dialect is Dialect.OTHER:
            yield from map(_Test, entries)
        else:
            yield _Test(max(entries, key=lambda each: each.outcome))


def _ends_well(entries: Sequence[Case]) -> bool:
    """Return whether entries are failures followed by passes, as a successful rerun leaves them."""
    outcomes = [each.outcome for each in entries]
    is_mixed = {*outcomes} == {CaseOutcome.FAILED, CaseOutcome.PASSED}
    return is_mixed and outcomes == sorted(outcomes, reverse=True)


def _name(case: Case) -> str:
    """Leave out what many runners repeat: the suite in the class, and the class in the name."""
    suites, classname, name = case.identity
    if classname in (name, _NODE_CLASS):
        classname = ""
    if suites and f"{classname or name} ".startswith((f"{suites[-1]} ", f"{suites[-1]}.")):
        suites = suites[:-1]
    elif suites and _letters(classname) == _letters(suites[-1]):
        classname = ""
    if classname and " " not in classname + name:
        classname, name = "", f"{classname}.{name}"
    return " > ".join(filter(None, (*suites, classname, name))) or _WHOLE_REPORT


def _letters(text: str) -> str:
    return re.sub(r"[\W_]", "", text).casefold()


def _unique_names(namesakes: dict[str, list[_Test]]) -> Iterator[tuple[str, _Test]]:
    """Tell tests of one name apart by their files, and then by a number."""
    names, numbers = set[str](), Counter[str]()
    for name, tests in namesakes.items():
        has_files = len({each.case.file for each in tests}) > 1
        # Parallel runners write their suites in the order in which those end.
        for test in sorted(tests, key=lambda each: each.case.suite.contents):
            is_qualified = has_files and test.case.file
            unique = plain = redacted(f"{test.case.file} > {name}" if is_qualified else name)
            while unique in names:
                numbers[plain] += 1
                unique = f"{plain} ({numbers[plain] + 1})"
            names.add(unique)
            yield unique, test
