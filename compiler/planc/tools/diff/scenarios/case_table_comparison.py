"""Comparison of two versions of the `cases` tables and `for` loops that parametrize a scenario."""

from collections.abc import Callable, Sequence

from planc import model as m
from planc.tools.diff.change import DIFFERENT, STRONGER, WEAKER, Verdict, by_set
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats
from planc.tools.diff.conditions.boundary_values import UNKNOWN, constant_of, items
from planc.tools.diff.normalization.canonical_form import Form
from planc.tools.diff.normalization.statement_pairing import pair
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.scenarios.tag_comparison import compare_tags
from planc.tools.diff.statements.control_flow_comparison import by_values
from planc.tools.diff.statements.known_bug_comparison import compare_known_bugs

RowComparator = Callable[[list[tuple[dict[str, Form], dict[str, Form]]]], Verdict]
"""Compares different values of variables by their effect on the scenario."""
_REPLACED_VALUE_CAVEAT = stricter_edit_caveats.always(
    "the scenario no longer runs with the previous value"
)


def compare_tables(differ: Differ, old: m.Scenario, new: m.Scenario) -> Scope:
    """Compare loops and cases, and return the scope that binds their variables."""
    names: tuple[dict[str, object], dict[str, object]] = ({}, {})
    loops = []
    for a, b in match_names([e.name for e in old.loops], [e.name for e in new.loops]):
        one = next((each for each in old.loops if each.name == a), None)
        other = next((each for each in new.loops if each.name == b), None)
        unify_names(
            differ, names, a, b, [_loop_values(differ, one, 0), _loop_values(differ, other, 1)]
        )
        loops.append((one, other))
    columns = [each.cases.columns if each.cases else () for each in (old, new)]
    pairs = match_names(list(columns[0]), list(columns[1]))
    for a, b in pairs:
        unify_names(
            differ,
            names,
            a,
            b,
            [_column(differ, old.cases, a, 0), _column(differ, new.cases, b, 1)],
        )
    scope = Scope(dict(names[0]), dict(names[1]))

    def compare_rows(changed: list[tuple[dict[str, Form], dict[str, Form]]]) -> Verdict:
        bound = [scope.inner(*each) for each in changed]
        return by_values(differ, old.body, new.body, scope, bound)

    for one, other in loops:
        compare_loop_values(differ, one, other, compare_rows)
    if old.cases or new.cases:
        compare_cases(differ, old.cases, new.cases, pairs, compare_rows)
    return scope


def match_names(old: list[str], new: list[str]) -> list[tuple[str | None, str | None]]:
    """Pair equal names, then the remaining names by position."""
    found: list[tuple[str | None, str | None]] = [(each, each) for each in old if each in new]
    left = [each for each in old if each not in new]
    right = [each for each in new if each not in old]
    size = max(len(left), len(right))
    for i in range(size):
        a = left[i] if i < len(left) else None
        found.append((a, right[i] if i < len(right) else None))
    return found


def unify_names(
    differ: Differ,
    names: tuple[dict[str, object], dict[str, object]],
    old: str | None,
    new: str | None,
    held: Sequence[Sequence[Form]],
) -> None:
    """Bind an old and a new name to the same form. `held` are the values of each."""
    form = differ.new_local()
    values = [constant_of(each) for side in held for each in side]
    if values and all(each is not UNKNOWN for each in values):
        differ.columns[form] = list({repr(each): each for each in values}.values())
    if old is not None:
        names[0][old] = form
    if new is not None:
        names[1][new] = form


def _loop_values(differ: Differ, loop: m.Loop | None, side: int) -> Sequence[Form]:
    """Return the values of a loop, if they are a literal list."""
    if loop is None:
        return ()
    form = (differ.old_canon, differ.new_canon)[side].of(loop.values, {})
    return items(form) if form[0] == "ListOf" else (form,)


def _column(differ: Differ, table: m.Cases | None, name: str | None, side: int) -> Sequence[Form]:
    if table is None or name not in table.columns:
        return ()
    canon, column_index = (differ.old_canon, differ.new_canon)[side], table.columns.index(name)
    return [canon.of(row[column_index], {}) for row in table.rows]


def compare_loop_values(
    differ: Differ, old: m.Loop | None, new: m.Loop | None, compare_rows: RowComparator
) -> None:
    """Compare the values for which a scenario is repeated."""
    if old is None or new is None:
        differ.add(STRONGER if old is None else WEAKER, "cases", "the loop", old, new)
        return
    forms = differ.forms(old.values, new.values, Scope())
    if forms[0] == forms[1]:
        return
    items = [dict(form[1:]).get("items") if form[0] == "ListOf" else None for form in forms]
    known = items[0] is not None and items[1] is not None
    verdict = by_set(items[0] or (), items[1] or (), STRONGER) if known else DIFFERENT
    replaced = known and verdict is DIFFERENT and len(items[0] or ()) == len(items[1] or ())
    if replaced:
        pairs = zip(items[0] or (), items[1] or (), strict=True)
        verdict = compare_rows([({old.name: a}, {new.name: b}) for a, b in pairs if a != b])
    # The order of the values is irrelevant.
    differ.add(verdict, "cases", "the values", old.values, new.values, lines=(old.span, new.span),
               caveat=_REPLACED_VALUE_CAVEAT if replaced else None)  # fmt: skip


def compare_cases(
    differ: Differ,
    old: m.Cases | None,
    new: m.Cases | None,
    columns: list[tuple[str | None, str | None]],
    compare_rows: RowComparator,
) -> None:
    """Compare the rows of two tables, ignoring their order."""
    if old is None or new is None:
        differ.add(STRONGER if old is None else WEAKER, "cases", "the table", old, new)
        return
    shared = [(old.columns.index(a), new.columns.index(b)) for a, b in columns if a and b]
    if len(shared) < len(columns):
        differ.add(DIFFERENT, "cases", "the columns of the table", old, new,
                   texts=(", ".join(old.columns), ", ".join(new.columns)))  # fmt: skip
    before = [differ.old_canon.of(tuple(row[i] for i, _ in shared), {}) for row in old.rows]
    after = [differ.new_canon.of(tuple(row[j] for _, j in shared), {}) for row in new.rows]
    kinds = ([0] * len(before), [0] * len(after))
    found = pair(before, after, kinds)
    for i, j in found.changed:
        one = {
            old.columns[column_index]: form
            for (column_index, _), form in zip(shared, before[i], strict=True)
        }
        other = {
            new.columns[column_index]: form
            for (_, column_index), form in zip(shared, after[j], strict=True)
        }
        differ.add(
            compare_rows([(one, other)]),
            "cases",
            _subject(new.details[j]),
            old.rows[i],
            new.rows[j],
            texts=(_text(differ.old, old, i), _text(differ.new, new, j)),
            caveat=_REPLACED_VALUE_CAVEAT,
        )
    for i, j in (*found.same, *found.changed):
        _compare_marks(differ, old.details[i], new.details[j])
    for i in found.removed:
        texts = (_text(differ.old, old, i), "")
        differ.add(WEAKER, "cases", _subject(old.details[i]), old.rows[i], None, texts=texts)
    for j in found.added:
        texts = ("", _text(differ.new, new, j))
        differ.add(STRONGER, "cases", _subject(new.details[j]), None, new.rows[j], texts=texts)


def _compare_marks(differ: Differ, old: m.RowDetails, new: m.RowDetails) -> None:
    compare_known_bugs(differ, old, new, f"the expected result of {_subject(new)}")
    if old.tags != new.tags:
        compare_tags(differ, old.tags, new.tags, (old, new), f"the tags of {_subject(new)}")


def _subject(row: m.RowDetails) -> str:
    return f"the row at {row.stored.place}" if row.stored else "a row of the table"


def _text(side: Revision, table: m.Cases, index: int) -> str:
    row = table.details[index]
    return row.stored.json if row.stored else side.text(row.span)
