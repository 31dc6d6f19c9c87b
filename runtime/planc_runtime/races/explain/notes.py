"""The remarks on a block: what was not tested, and how its trials were run and compared."""

from collections import Counter
from collections.abc import Iterable, Iterator

from planc_runtime.races.explain import finding_text
from planc_runtime.races.explain.trial_list import row_of
from planc_runtime.races.judge.accounting import Account
from planc_runtime.races.judge.conclusion import Conclusion
from planc_runtime.races.judge.stack_results import ListedTrial
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.trials import Ending
from planc_vocabulary.overlaps import BOOKKEEPING
from planc_vocabulary.phrases import first_few, plural, some_names
from planc_vocabulary.result_kinds import Routine

type _NameList = tuple[str, Iterable[str]]
"""A remark, and the names that replace its word NAMES. Without any, it is left out."""


def notes_on(conclusion: Conclusion) -> list[str]:
    accounts = conclusion.accounts
    notes = [
        *_left_to_hunt(conclusion),
        *_omissions(conclusion),
        *map(Routine, _about_trials(conclusion)),
        *[*each.reach.stores.blind_spots for each in accounts],
        *map(Routine, [*each.reach.stores.unread for each in accounts]),
        *_merged([*_omissions_of_stack(each) for each in accounts]),
        *map(Routine, _merged([*_about_stack(each) for each in accounts])),
    ]
    return list(dict.fromkeys(notes))


def _merged(lists: Iterable[_NameList]) -> Iterator[str]:
    """Yield each remark once, with the names that any stack has for it."""
    merged: dict[str, list[str]] = {}
    for template, names in lists:
        merged.setdefault(template, []).extend(names)
    for template, names in merged.items():
        if names:
            start, _, end = template.rpartition("NAMES")
            yield start + some_names(names) + end


def _left_to_hunt(conclusion: Conclusion) -> Iterator[str]:
    """These are the numbers of the report's table. A hunt counts them itself."""
    listed, omissions = conclusion.tally.listed, conclusion.omissions
    left_out = [each for each in listed if each.ending is Ending.LEFT_OUT]
    tried = {each.subject.entries for each in listed if each.ending is not Ending.LEFT_OUT}
    kinds = Counter(_kind_of_variation(each, each.subject.entries in tried) for each in left_out)
    parts = []
    if left_out:
        counts = ", ".join(f"{count:,} {kind}" for kind, count in kinds.most_common())
        parts.append(f"{len(left_out):,} of {plural(len(listed), 'trial')} ({counts})")
    if omissions.untried_limits:
        parts.append(f"the limits of {plural(omissions.untried_limits, 'write')}")
    if omissions.higher_limits:
        parts.append(f"quotas of more than 10 calls for {plural(omissions.higher_limits, 'write')}")
    if conclusion.block.is_hunt or not parts:
        return
    text = f"only `planc hunt` tries {', and '.join(parts)}"
    # After a failure, the reader has more urgent things to do.
    yield Routine(text) if any(each.known is None for each in conclusion.findings) else text


def _kind_of_variation(listed: ListedTrial, is_tried: bool) -> str:
    trial = listed.trial
    if not trial.method.is_overlap:
        return trial.method.value
    return "with other holds" if is_tried else "of other pairs of writes"


def _omissions(conclusion: Conclusion) -> Iterator[str]:
    """Yield what was not tested, although no line of the plan is needed to accept that."""
    judged = {each.culprit.call.name for each in conclusion.alarms if each.has_one_key}
    flows = (e for e in conclusion.first.known.session.writes if e.call.is_flow)
    keyed = _names(e for e in flows if e.is_stored_again and e.call.has_idempotency_key)
    if names := [each for each in keyed if each not in judged]:
        yield (
            f"not tested: the idempotency key of {some_names(names)}, because each call sends "
            "other values: to test it, list its request in the block with a constant key"
        )
    for place, call in conclusion.omissions.without_limit.items():
        yield (
            f"{call} kept lowering {place.table}.{place.column} and reached no "
            "limit, so overdrawing is not tested: begin with a smaller amount"
        )


def _omissions_of_stack(account: Account) -> Iterator[_NameList]:
    session, reach = account.known.session, account.reach
    untested = {gap.call for gap in account.gaps()}
    idle = (e for e in session.reads if e.call.may_write and e.call.name not in untested)
    yield "taken for reads, because they changed no record: NAMES", _names(idle)
    timed = sorted(map(_timed_text, account.known.relevance.timed))
    yield "not tested: what a timer or an unknown job does to NAMES", timed
    silent = sorted(reach.jobs.silent_workers)
    yield "not tested: any jobs of NAMES, which opened no connection", silent


def _about_trials(conclusion: Conclusion) -> Iterator[str]:
    """Only the report and `-v` show these, and those about each stack."""
    block, tally, omissions = conclusion.block, conclusion.tally, conclusion.omissions
    if folders := sorted(f"stack-{each.heading.number}" for each in conclusion.finished[1:]):
        yield f"further stacks ran some of the trials; their logs are in {', '.join(folders)}"
    for number in (each.heading.number for each in conclusion.lost):
        yield f"the trials of stack-{number} were repeated, because it ended without a pass"
    if unused := [row_of(each) for each in tally.listed if each.ending is Ending.NOT_NEEDED]:
        needless = dict.fromkeys(f"{each['calls']} under `{each['schedule']}`" for each in unused)
        yield (
            f"not needed: {len(unused):,} of {plural(len(tally.listed), 'trial')}, "
            f"which could show nothing new: {first_few([*needless], 6)}"
        )
    if conclusion.void:
        yield f"{plural(conclusion.void, 'trial')} tested nothing: no call was held or accepted"
    for reason in dict.fromkeys(omissions.unreached_limits.values()):
        names = [name for name, own in omissions.unreached_limits.items() if own == reason]
        yield f"not tried at a limit, because {reason}: {some_names(names)}"
    for alarm in (*tally.allowed, *filter(conclusion.is_allowed, conclusion.alarms)):
        yield f"the plan allows {alarm.kind} {finding_text.target(alarm)}"
    if block.skipped:
        yield f"only sent in order, as the plan allows: {some_names(sorted(block.skipped))}"
    if omissions.apart:
        yield f"not paired, because they work in no common state: {some_names(omissions.apart)}"


def _about_stack(account: Account) -> Iterator[_NameList]:
    reach, relevance = account.reach, account.known.relevance
    prompt = sorted(reach.jobs.unfollowed)
    yield "no job was awaited, because the last run showed none: NAMES", prompt
    gets = _names(each for each in reach.calls if each.keeps_books)
    yield f"taken for reads, as the plan allows their {BOOKKEEPING}: NAMES", gets
    fresh = _names(each for each in account.known.session.writes if each.needs_fresh_records)
    cause = reach.stores.restore_obstacle or "they behave differently after a restore"
    yield f"tried on fresh records ({cause}): NAMES", fresh
    yield "taken for logs or sessions, unless a read shows harm: NAMES", sorted(reach.bookkeeping)
    periodic = sorted(map(_timed_text, relevance.periodic_routes))
    yield "not compared, because they also arrive without a call: NAMES", periodic
    refused = _names(reach.jobs.refused_after_trials)
    yield "refused after the trials, so not checked for a late worker: NAMES", refused
    yield "not compared: the rows that a timer adds to NAMES", sorted(relevance.timer_rows)
    early = _names(reach.before_jobs)
    yield "refused after the last write's job, so sent without it: NAMES", early
    broken = _names(reach.broken_in_order)
    yield "got a server error in order, and worked at another attempt: NAMES", broken
    yield "not compared, because they differ between equal runs: NAMES", relevance.random_columns


def _names(entries: Iterable[StudiedCall]) -> list[str]:
    return [each.call.name for each in entries]


def _timed_text(place: Place) -> str:
    if place.aspect is Aspect.SENT:
        return f"{place.column} of {place.table}"
    if place.aspect is not Aspect.CELL:
        return f"the {'new' if place.aspect is Aspect.ADDED else 'deleted'} rows of {place.table}"
    column = f"{place.table}.{place.column}"
    return f"{column} where {place.row}" if place.row else column
