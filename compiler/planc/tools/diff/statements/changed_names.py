"""Attribution of the changes in unedited lines to the `let` of their block that causes them."""

from planc import model as m
from planc.tools.diff.change import combine_verdicts
from planc.tools.diff.change_collector import Differ, PendingChange
from planc.tools.diff.conditions.stricter_edit_caveats import either
from planc.tools.diff.statements.local_names import NamedBlock


def report_at_definitions(differ: Differ, first: int, old: NamedBlock, new: NamedBlock) -> None:
    """Replace the changes from position `first` on by one for each `let` that was edited."""
    for name in sorted(old.aliases.keys() & new.aliases.keys()):
        (before, was), (after, now) = old.aliases[name], new.aliases[name]
        texts = differ.old.spelling(before.span), differ.new.spelling(after.span)
        if was == now or texts[0] == texts[1]:
            continue
        names = _derived_names(name, new)
        kept, caused = list[PendingChange](), list[PendingChange]()
        for each in differ.found[first:]:
            (caused if _is_caused_by(differ, each, names) else kept).append(each)
        if caused:
            differ.found[first:] = kept
            subjects = ", ".join(dict.fromkeys(each.change.subject for each in caused))
            verdict = combine_verdicts(each.change.verdict for each in caused)
            caveat = either(*(each.caveat for each in caused))
            differ.add(verdict, "let", f"`{name}` ({subjects})", before.value, after.value,
                       caused[0].scope, lines=(before.span, after.span), caveat=caveat)  # fmt: skip


def _derived_names(name: str, block: NamedBlock) -> set[str]:
    """Return a name, and those whose values use it."""
    names = {name}
    for other, (bind, _) in block.aliases.items():
        if _uses(bind.value, names):
            names.add(other)
    return names


def _is_caused_by(differ: Differ, found: PendingChange, names: set[str]) -> bool:
    change = found.change
    is_unedited = differ.old.spelling(change.old_span) == differ.new.spelling(change.new_span)
    return is_unedited and _uses(found.parts[1], names)


def _uses(part: object, names: set[str]) -> bool:
    return any(isinstance(e, m.Reference) and not e.key and e.name in names for e in m.walk(part))
