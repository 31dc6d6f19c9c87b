"""The remarks on a block: what was not tested, and how its trials were run and compared."""

from collections.abc import Iterable, Iterator

from planc_runtime.races.explain import finding_text
from planc_runtime.races.explain.trial_list import row_of
from planc_runtime.races.judge.accounting import Account
from planc_runtime.races.judge.conclusion import Conclusion
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.trials import Ending
from planc_vocabulary.overlaps import BOOKKEEPING
from planc_vocabulary.phrases import plural, some_names
from planc_vocabulary.result_kinds import Routine


def notes_on(conclusion: Conclusion) -> list[str]:
    notes = [*_omissions(conclusion), *map(Routine, _about_trials(conclusion))]
    for account in conclusion.accounts:
        notes += (*_omissions_of_stack(account), *map(Routine, _about_stack(account)))
    return list(dict.fromkeys(notes))


def _omissions(conclusion: Conclusion) -> Iterator[str]:
    """Yield what was not tested, although no line of the plan is needed to accept that."""
    for place, call in conclusion.omissions.without_limit.items():
        yield (
            f"{call} kept lowering {place.table}.{place.column} and reached no "
            "limit, so overdrawing is not tested: begin with a smaller amount"
        )


def _omissions_of_stack(account: Account) -> Iterator[str]:
    session, reach = account.known.session, account.reach
    for call in (each.call for each in session.writes if each.is_stored_again):
        if call.has_idempotency_key:
            yield (
                f"not tested: the idempotency key of {call.name}; two calls in a row are both "
                "stored, which no trial counts as harm: to forbid it, send the call twice "
                "in another scenario, and `expect` equal results"
            )
    untested = {gap.call for gap in account.gaps()}
    reads = (each.call.name for each in session.reads if each.call.may_write)
    if idle := [name for name in reads if name not in untested]:
        yield f"taken for reads, because they changed no record: {some_names(idle)}"
    if timed := sorted(map(_timed_text, account.known.relevance.timed)):
        yield f"not tested: what a timer or an unknown job does to {some_names(timed)}"
    if silent := sorted(reach.jobs.silent_workers):
        yield f"not tested: any jobs of {some_names(silent)}, which opened no connection"
    yield from reach.stores.blind_spots


def _about_trials(conclusion: Conclusion) -> Iterator[str]:
    """Only the report and `-v` show these, and those about each stack."""
    block, tally, omissions = conclusion.block, conclusion.tally, conclusion.omissions
    if folders := sorted(f"stack-{each.heading.number}" for each in conclusion.finished[1:]):
        yield f"further stacks ran some of the trials; their logs are in {', '.join(folders)}"
    for number in (each.heading.number for each in conclusion.lost):
        yield f"the trials of stack-{number} were repeated, because it ended without a pass"
    # A hunt counts them itself.
    if (left_out := conclusion.left_out) and not block.is_hunt:
        total = plural(left_out + tally.done.total() + conclusion.void, "trial")
        yield f"left out: the last {left_out} of {total}; `planc hunt` runs them"
    incidents = filter(None, (each.incident for each in tally.trials_with(Ending.LEFT_OUT)))
    if spared := " and ".join(sorted({f"`{each.text}`" for each in incidents if each.is_slow})):
        yield f"only some writes met {spared}; `planc hunt` tries the others"
    unused = (row_of(each) for each in tally.listed if each.ending is Ending.NOT_NEEDED)
    if needless := [f"{each['calls']} under `{each['schedule']}`" for each in unused]:
        yield f"not needed, because they could show nothing new: {some_names(needless)}"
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


def _about_stack(account: Account) -> Iterator[str]:
    reach, relevance = account.reach, account.known.relevance
    yield from reach.stores.unread
    if prompt := sorted(reach.jobs.unfollowed):
        yield f"no job was awaited, because the last run showed none: {some_names(prompt)}"
    if gets := _names(each for each in reach.calls if each.keeps_books):
        yield f"taken for reads, as the plan allows their {BOOKKEEPING}: {gets}"
    if fresh := _names(each for each in account.known.session.writes if each.needs_fresh_records):
        cause = reach.stores.restore_obstacle or "they behave differently after a restore"
        yield f"tried on fresh records ({cause}): {fresh}"
    if omitted := sorted(reach.bookkeeping):
        yield f"taken for logs or sessions, unless a read shows harm: {some_names(omitted)}"
    if periodic := sorted(map(_timed_text, relevance.periodic_routes)):
        yield f"not compared, because they also arrive without a call: {some_names(periodic)}"
    if refused := _names(reach.jobs.refused_after_trials):
        yield f"refused after the trials, so not checked for a late worker: {refused}"
    if shared := sorted(relevance.timer_rows):
        yield f"not compared: the rows that a timer adds to {some_names(shared)}"
    if early := _names(reach.before_jobs):
        yield f"refused after the last write's job, so sent without it: {early}"
    if broken := _names(reach.broken_in_order):
        yield f"got a server error in order, and worked at another attempt: {broken}"
    if random := relevance.random_columns:
        yield f"not compared, because they differ between equal runs: {some_names(random)}"


def _names(entries: Iterable[StudiedCall]) -> str:
    names = [each.call.name for each in entries]
    return some_names(names) if names else ""


def _timed_text(place: Place) -> str:
    if place.aspect is Aspect.SENT:
        return f"{place.column} of {place.table}"
    if place.aspect is not Aspect.CELL:
        return f"the {'new' if place.aspect is Aspect.ADDED else 'deleted'} rows of {place.table}"
    column = f"{place.table}.{place.column}"
    return f"{column} where {place.row}" if place.row else column
