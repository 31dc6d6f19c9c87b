"""Comparison of the code and the data of checks, and of what pytest does to every scenario.

The effect of such a change is unknown without running the code, so it is always *different*.
"""

import posixpath
import shlex
from collections.abc import Iterator, Mapping

from planc import model as m
from planc.source.span import Span
from planc.tools.diff.change import DIFFERENT, Change, ScenarioRef
from planc.tools.diff.check_code.reader import CheckCode, Place
from planc.tools.diff.check_code.references import CheckReference, Kind, check_references
from planc.tools.diff.digests import digest
from planc.tools.diff.revisions.declaration_usage import DeclarationUsage
from planc.tools.diff.revisions.revision_snapshot import Revision, Snapshot
from planc_vocabulary.phrases import first_few

_MAX_LISTED_PLACES = 10
_SUBJECTS = {
    Kind.PYTHON: "the code or data of",
    Kind.COMMAND: "the files of the command",
    Kind.TESTS: "the tests of",
    Kind.ARGUMENT: "the file",
}


def compare_check_code(
    old: Revision, new: Revision, usage: DeclarationUsage, files: Mapping[str, str]
) -> Iterator[Change]:
    """`files` maps the previous paths of plans and libraries to their current paths."""
    former = {present: previous for previous, present in files.items()}
    uses: dict[tuple[CheckReference, str], tuple[m.Item, set[ScenarioRef]]] = {}
    for owner, scenarios in usage.owners():
        if scenarios:
            for reference, item in check_references(owner, new.declarations.get):
                folder = posixpath.dirname(former.get(item.span.path, item.span.path))
                uses.setdefault((reference, folder), (item, set()))[1].update(scenarios)
    for (reference, folder), (item, reached) in uses.items():
        before = _previous(old.snapshot.checks, reference._replace(folder=folder))
        after = new.snapshot.checks.get(reference)
        if before and after and not before.units <= after.units:
            subject = f"{_SUBJECTS[reference.kind]} `{reference.text}`"
            yield Change(
                DIFFERENT,
                "python",
                f"{subject} ({_name_places(_changed_places(before, after))})",
                stable_text=subject,
                new_span=item.span,
                plan=item.span.path,
                reaches=tuple(sorted(reached, key=lambda each: (each.plan, each.scenario))),
                content=digest(sorted(after.units)),
            )


def compare_pytest(old: Snapshot, new: Snapshot) -> Iterator[Change]:
    """Yield the changes of pytest's settings and hooks, which can remove or excuse a scenario."""
    if old.pytest is None or new.pytest is None:
        return
    before, after = old.pytest.settings, new.pytest.settings
    # planc names its modules itself, and the warnings of a run decide no verdict.
    for key in sorted({*before.values, *after.values} - {"testpaths", "filterwarnings"}):
        if before.values.get(key) != after.values.get(key):
            was, now = (shlex.join(each.values.get(key, ())) for each in (before, after))
            change = _of_pytest(after.path or before.path, f"`{key}` of pytest")
            yield change.changed(old=was, new=now)
    if old.pytest.plugins.units != new.pytest.plugins.units:
        changed = _changed_places(old.pytest.plugins, new.pytest.plugins) or [Place("conftest.py")]
        subject = "the code that pytest runs with each scenario"
        change = _of_pytest(changed[0].path, f"{subject} ({_name_places(changed)})")
        yield change.changed(stable_text=subject, content=digest(*new.pytest.plugins.units))


def _of_pytest(path: str, subject: str) -> Change:
    return Change(DIFFERENT, "pytest", subject, new_span=Span(path, 0, 0, 1, 1, 1, 1), plan=path)


def _previous(
    checks: Mapping[CheckReference, CheckCode], reference: CheckReference
) -> CheckCode | None:
    """A scenario may have moved to a plan in another folder."""
    elsewhere = (code for each, code in checks.items() if each[:2] == reference[:2])
    return checks.get(reference) or next(elsewhere, None)


def _changed_places(old: CheckCode, new: CheckCode) -> list[Place]:
    """If only an import has changed, return all the files."""
    places = sorted({*old.places, *new.places})
    changed = [each for each in places if old.places.get(each) != new.places.get(each)]
    return changed or sorted({Place(each.path) for each in places})


def _name_places(places: list[Place]) -> str:
    return first_few((each.text for each in places), _MAX_LISTED_PLACES)
