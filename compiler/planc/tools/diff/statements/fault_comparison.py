"""Comparison of two versions of a fault injection by intensity, duration, frequency and targets."""

from math import inf

from planc import model as m
from planc.tools.diff.change import DIFFERENT, NEUTRAL, STRONGER, WEAKER, Verdict, by_size
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.conditions import stricter_edit_caveats, strictness
from planc.tools.diff.normalization.canonical_form import Canonicalizer, Env, Form, without_all_of
from planc.tools.diff.normalization.side_effects import expanded_parts
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.diff.statements.block_comparison import compare_blocks
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import HEALING_FAULTS, SELF_HEALING

_LARGER: dict[str, Verdict] = {"harder": STRONGER, "milder": WEAKER}
_VERDICT_OF_LARGER_AMOUNT = {
    kind: _LARGER[word.larger] for kind, word in FAULTS.items() if word.larger
}
"""The verdict of increasing a fault's amount. For a limit, a larger amount is milder."""

_OTHER_USE_CAVEAT = stricter_edit_caveats.always("its steps do more than disturb those nodes")
_ONE: Form = ("=", "number", 1)
_MILDER = {(kind, other) for kind, row in FAULTS.items() for other in row.milder.split()}
"""Pairs of a fault and a milder fault, such as one that cuts no link or stops a node gracefully."""


def compare_faults(
    differ: Differ, old: m.FaultInjection, new: m.FaultInjection, scope: Scope
) -> None:
    """Compare two built-in faults."""
    if {old.name, new.name} & HEALING_FAULTS:
        differ.different("fault", "the step that ends a fault", old, new, scope)
        return
    if old.port != new.port and old.name == new.name:
        # A port restricts the fault to a part of the traffic.
        verdict = WEAKER if old.port is None else DIFFERENT
        differ.add(verdict, "target", "the port of the fault", old, new, scope)
        old = old.changed(port=new.port)
    if not differ.same(old.trigger, new.trigger, scope):
        # A fault at one step is neither milder nor harder than one at another step or at any time.
        differ.add(DIFFERENT, "fault", "the step that triggers the fault", old, new, scope)
        old = old.changed(trigger=None)
        new = new.changed(trigger=None)
    if old.name != new.name:
        is_same_otherwise = differ.same(old.changed(name=new.name), new, scope)
        includes = (new.name, old.name) == ("lose_unsynced", "crash") and is_same_otherwise
        caveat = (
            stricter_edit_caveats.more_faults
            if includes
            else stricter_edit_caveats.always("the previous fault is no longer injected")
        )
        by_kind = compare_kinds(old.name, new.name)
        differ.add(
            DIFFERENT if by_kind is STRONGER and old.port != new.port else by_kind,
            "fault",
            "the fault",
            old,
            new,
            scope,
            caveat=caveat,
        )
        return
    before = len(differ.found)
    word = f"`{FAULTS[new.name].form}`"
    compare_fault_amounts(differ, old, new, scope, word)
    compare_durations(differ, old, new, scope, word)
    compare_fault_targets(differ, old, new, scope)
    if (old.pattern is None) != (new.pattern is None):
        verdict = WEAKER if old.pattern is None else DIFFERENT
        differ.add(verdict, "fault", f"the files of {word}", old, new, scope)
    else:
        what = {"move_name": "name", "refuse_requests": "status"}.get(new.name, "files")
        differ.different("fault", f"the {what} of {word}", old.pattern, new.pattern, scope)
    if len(differ.found) == before and not differ.same(old, new, scope):
        differ.add(DIFFERENT, "fault", "the fault", old, new, scope)


def compare_kinds(old: str, new: str) -> Verdict:
    if (old, new) in _MILDER:
        return WEAKER
    return STRONGER if (new, old) in _MILDER else DIFFERENT


def compare_fault_amounts(
    differ: Differ, old: m.FaultInjection, new: m.FaultInjection, scope: Scope, word: str
) -> None:
    before, after = differ.forms(old.amount, new.amount, scope)
    if new.name == "flip_bits":
        before, after = before or _ONE, after or _ONE
    if before == after:
        return
    if before is None or after is None:
        verdict: Verdict | None = DIFFERENT
    elif FAULTS[new.name].negative:
        verdict = strictness.compare_offsets(before, after, STRONGER)
    elif new.name in _VERDICT_OF_LARGER_AMOUNT:
        verdict = strictness.compare_amounts(before, after, _VERDICT_OF_LARGER_AMOUNT[new.name])
    else:
        verdict = DIFFERENT
    noun = "outcome" if FAULTS[new.name].amount == "outcome" else "amount"
    differ.add(verdict, "fault-amount", f"the {noun} of {word}", old.amount, new.amount, scope,
               lines=(old.span, new.span),
               caveat=stricter_edit_caveats.harsher_conditions)  # fmt: skip


def longest(canon: Canonicalizer, body: object, env: Env) -> float:
    """Return the longest duration of the faults in a block if nothing ends them early, or 0 if
    unknown.
    """
    found = [0.0]
    for each in m.walk(body):
        if isinstance(each, m.FaultInjection) and each.name not in HEALING_FAULTS | SELF_HEALING:
            known = strictness.numbers(canon.of(each.duration, env))
            found.append(
                known[0] if known else inf if FAULTS[each.name].lasts and not each.duration else 0
            )
    return max(found)


def _rank(duration: Form) -> int:
    """Rank the kinds of duration: a fixed time, until the block ends, and `for good`."""
    return 1 if duration is None else 2 if duration[:2] == ("apply", "for_good") else 0


def compare_durations(
    differ: Differ, old: m.FaultInjection, new: m.FaultInjection, scope: Scope, word: str
) -> None:
    before, after = differ.forms(old.duration, new.duration, scope)
    if before != after:
        verdict = strictness.compare_amounts(before, after, STRONGER)
        if ranked := by_size(_rank(before), _rank(after), STRONGER):
            # Without `for`, a restart takes no time, and another fault lasts until it is healed.
            verdict = ranked.mirrored if new.name == "restart" else ranked
        subject = f"the duration of {word}"
        texts = tuple(
            side.text(each.span) if each else "until it is healed"
            for side, each in ((differ.old, old.duration), (differ.new, new.duration))
        )
        differ.add(
            verdict,
            "fault-duration",
            subject,
            old.duration,
            new.duration,
            scope,
            texts=(texts[0], texts[1]),
            lines=(old.span, new.span),
            caveat=stricter_edit_caveats.more_faults,
        )
    before, after = differ.forms(old.every, new.every, scope)
    if before != after:
        known = before is not None and after is not None
        verdict = strictness.compare_amounts(before, after, WEAKER) if known else DIFFERENT
        subject = f"the interval between nodes of {word}"
        differ.add(
            verdict,
            "fault-rhythm",
            subject,
            old.every,
            new.every,
            scope,
            lines=(old.span, new.span),
            caveat=stricter_edit_caveats.more_faults,
        )


# --- targets ---


def compare_fault_targets(
    differ: Differ, old: m.FaultInjection, new: m.FaultInjection, scope: Scope
) -> None:
    before, after = ends(old), ends(new)
    if len(before) != len(after):
        # A second endpoint restricts the fault to some of the links of the first.
        limited = new.name != "partition" and differ.same(before[0], after[0], scope)
        verdict = by_size(len(before), len(after), WEAKER) if limited else DIFFERENT
        differ.add(
            verdict,
            "target",
            "the sides",
            old,
            new,
            scope,
            caveat=stricter_edit_caveats.more_faults,
        )
        return
    for one, other in pair_ends(differ, before, after, scope, new.name == "partition"):
        compare_target(differ, one, other, scope, (old, new))
    if old.links and new.links and old.links.form != new.links.form:
        verdict = WEAKER if new.links.form == "to" else STRONGER
        differ.add(
            verdict,
            "target",
            "the links",
            old.links,
            new.links,
            scope,
            caveat=stricter_edit_caveats.always("a fault in one direction only is not injected"),
        )


def ends(fault: m.FaultInjection) -> list[m.Expression]:
    links = [each for each in (fault.links.a, fault.links.b) if each] if fault.links else []
    return [*fault.targets, *links]


def pair_ends(
    differ: Differ,
    old: list[m.Expression],
    new: list[m.Expression],
    scope: Scope,
    unordered: bool,
) -> list[tuple[m.Expression, m.Expression]]:
    """Pair the endpoints of two faults. The sides of a partition may be in any order."""
    if not unordered:
        return list(zip(old, new, strict=True))
    pairs = []
    rest = list(new)
    for one in list(old):
        other = next((each for each in rest if differ.same(one, each, scope)), None)
        if other is not None:
            pairs.append((one, other))
            rest.remove(other)
    done = [one for one, _ in pairs]
    return [*pairs, *zip([each for each in old if each not in done], rest, strict=True)]


def compare_target(
    differ: Differ,
    old: m.Expression,
    new: m.Expression,
    scope: Scope,
    around: tuple[m.Item, m.Item],
    of_steps: stricter_edit_caveats.Caveat | None = None,
) -> None:
    """`of_steps` is the caveat of the named block that gets the nodes as an argument."""
    before, after = map(without_all_of, differ.forms(old, new, scope))
    verdict = strictness.compare_targets(before, after, differ.sizes)
    lines = (around[0].span, around[1].span)
    if before == after and of_steps:
        verdict = DIFFERENT
    caveat = of_steps or stricter_edit_caveats.more_faults
    if not (strictness.is_part(before, after) or strictness.is_random(before)):
        caveat = stricter_edit_caveats.always("the previous nodes are no longer targeted")
    differ.add(verdict, "target", "the target", old, new, scope, lines=lines, caveat=caveat)


def compare_fault_uses(differ: Differ, old: m.FaultUse, new: m.FaultUse, scope: Scope) -> None:
    """Compare two uses of declared faults. Uses of the same fault are compared by their
    arguments.
    """
    same = differ.old.identity(old.key) == differ.new.identity(new.key)
    if not same or len(old.arguments) != len(new.arguments):
        trial = _compare_expanded(
            differ, old, new, differ.forms(old.arguments, new.arguments, scope)
        )
        if _verdict_of(trial) is DIFFERENT:
            compare_injected_kinds(differ, old, new, scope)
        else:
            differ.add(trial.verdict, "fault", "the fault", old, new, scope, caveat=trial.caveat)
        return
    for position, (one, other) in enumerate(zip(old.arguments, new.arguments, strict=True)):
        if differ.same(one, other, scope):
            continue
        shared = [differ.new_local() for _ in old.arguments]
        given = [(*shared[:position], form, *shared[position + 1 :])
                 for form in differ.forms(one, other, scope)]  # fmt: skip
        trial = _compare_expanded(differ, old, new, (given[0], given[1]))
        if "nodes" in (one.type, other.type) or "cluster" in (one.type, other.type):
            caveat = trial.caveat if trial.verdict is STRONGER else _OTHER_USE_CAVEAT
            compare_target(differ, one, other, scope, (old, new), caveat)
        else:
            differ.add(
                _verdict_of(trial),
                "fault-amount",
                f"an argument of `{new.name}`",
                one,
                other,
                scope,
                caveat=trial.caveat,
            )


def compare_injected_kinds(
    differ: Differ, old: m.Statement, new: m.Statement, scope: Scope
) -> None:
    """Compare faults whose statements do not correspond, ignoring their waits and heals."""
    before, after = _injected_kinds(differ.old, old), _injected_kinds(differ.new, new)
    verdict = by_size(_is_harder(before, after), _is_harder(after, before), STRONGER)
    caveat = stricter_edit_caveats.always("the previous fault is no longer injected")
    differ.add(verdict or DIFFERENT, "fault", "the fault", old, new, scope, caveat=caveat)


def _injected_kinds(side: Revision, statement: m.Statement) -> set[str]:
    parts = expanded_parts(side.declarations.get, statement)
    return {each.name for each in parts if isinstance(each, m.FaultInjection)} - HEALING_FAULTS


def _is_harder(kinds: set[str], others: set[str]) -> bool:
    """Return whether the others have only a milder fault, or nothing, in place of some kind."""
    unmatched = (a for a in kinds - others if not any((b, a) in _MILDER for b in others))
    return any(others < kinds or any((a, b) in _MILDER for b in others) for a in unmatched)


def _compare_expanded(
    differ: Differ, old: m.FaultUse, new: m.FaultUse, given: tuple[Form, Form]
) -> Differ:
    """Compare the statements of two declared faults after substituting their arguments."""
    trial = differ.part()
    one, other = differ.old.declarations.get(old.key), differ.new.declarations.get(new.key)
    if (
        isinstance(one, m.FaultDeclaration)
        and isinstance(other, m.FaultDeclaration)
        and trial.depth <= _MAX_EXPANSION_DEPTH
    ):
        names = (dict(zip(fault.parameters, forms, strict=False))
                 for fault, forms in zip((one, other), given, strict=True))  # fmt: skip
        compare_blocks(trial, one.body, other.body, Scope(*names))
    return trial


_MAX_EXPANSION_DEPTH = 4
"""The maximum depth to which nested fault declarations are expanded, which can be exponential."""


def _verdict_of(trial: Differ) -> Verdict:
    return DIFFERENT if trial.verdict is NEUTRAL else trial.verdict
