"""Statement of what a generated plan checks and what it does not, with what to do about that."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator

from planc.init.binding.steps import Base64, Credential, Slot, Step, slots_of
from planc.init.printable_text import printable
from planc.init.printing.draft import Moment
from planc.init.printing.stack_plan import StackPlan
from planc.init.printing.verdict_gaps import NO_WRITE
from planc.init.recording.survey.entries import NEEDS_LOGIN, SurveyedPort
from planc.init.starting.stack_facts import has_containers
from planc_formats.compose.stack import plan_name
from planc_vocabulary.phrases import some_names

_HOW_TO_RECORD = (
    "planc init                     # in a terminal: prints a URL, and records what you do there",
    "planc init --record 'COMMAND'  # records your API tests, or a Playwright script",
    "planc init --har FILE          # reads what a browser has saved",
    "for a protocol other than HTTP, add a `client`, or a `workload` with your test `command`",
)


def summary_lines(plan: StackPlan) -> list[str]:
    sections: dict[str, Iterable[str]] = {
        "the plan checks that each acknowledged": _checked(plan, (Moment.WAIT, Moment.END)),
        "the plan checks that one new": _checked(plan, (Moment.START, Moment.RECOVERY)),
        "it exercises:": _exercised(plan),
        "it does not check:": dict.fromkeys(_unchecked(plan)),
        "it leaves out these checks, which failed without any fault:": _failed(plan),
        "a run is inconclusive, because this was not seen:": _gaps(plan),
    }
    lines = []
    for title, items in sections.items():
        found = [f"  {each}" for each in items]
        lines += [title, *found] if found else []
    return [printable(each) for each in lines]


def _checked(plan: StackPlan, moments: Collection[Moment]) -> Iterator[str]:
    for write in plan.facts.writes:
        claims = [
            each.claim
            for each in plan.checks
            if each.write is write
            and each.moment in moments
            and not (each.moment is Moment.WAIT and write.footprint.marks)
        ]
        if claims:
            yield _title(write.step, [each.step for each in plan.facts.writes])
        yield from (f"  {each}" for each in claims)


def _title(step: Step, writes: Iterable[Step]) -> str:
    """Return the label of a write, with what tells it from the others that have this label."""
    twins = [each for each in writes if each.label == step.label and each is not step]
    if any(each.index in step.needs for each in twins):
        return f"{step.label}, for an existing record"
    shared = {slot.name for each in twins for slot in each.body_slots}
    own = [each.name for each in step.body_slots if each.name not in shared]
    return f"{step.label}, with {some_names(own)}" if twins and own else step.label


def _exercised(plan: StackPlan) -> Iterator[str]:
    facts = plan.facts
    bound = facts.learned_load.bound
    if bound.account and plan.draft.workloads:
        yield f"once in each scenario: {some_names(bound.steps[at].label for at in bound.account)}"
    for api in facts.assumed:
        labels = some_names(each.label for each, _ in api.requests)
        service, port = plan_name(api.entry_point.service), api.entry_point.port
        yield f"on {service}:{port}, from {api.source}: {labels}"
    if links := [" -> ".join(map(plan_name, link)) for link in facts.links]:
        yield f"dependencies: {some_names(links)}"
    yield from plan.scenarios.summary()


def _unchecked(plan: StackPlan) -> Iterator[str]:
    facts = plan.facts
    reasons = defaultdict(list)
    # Requests that differ only in the query or the body have one label.
    checked = {each.write.step.label for each in plan.checks}
    for label, reason in facts.learned_load.left_out:
        reasons[reason].append(f"another {label}" if label in checked else label)
    yield from (f"{some_names(labels)}: {reason}" for reason, labels in reasons.items())
    for write in facts.writes:
        label, marks, listing = write.step.label, write.footprint.marks, write.listing
        yield from (f"{label}: {each}" for each in write.footprint.left_out)
        if marks and not write.reads:
            yield f"whether the API shows {label} as stored: no read of one record can tell"
        if (
            not marks
            and write.step.method == "POST"
            and not (listing and listing.column is not None)
        ):
            yield f"whether {label} is applied twice: no table and no whole JSON list shows it"
    for entry in facts.entries:
        yield from _rejected(entry)
    for api in (each for each in facts.assumed if each.omitted):
        service = plan_name(api.entry_point.service)
        yield f"further operations on {service}: {some_names(api.omitted)}"
    entry_points = {each.step.entry_point.service for each in facts.writes}
    workers = [each for each in facts.workers if each not in entry_points]
    if facts.writes and workers and not any(each.is_late for each in facts.writes):
        yield f"the work of {_services(workers)}: no recorded write was seen to cause any"
    servers = {server for _, server in facts.links}
    if facts.is_observed and (idle := sorted(servers - facts.reached)):
        yield f"requests that need {_services(idle)}: none was seen to reach that far"


def is_unlearned(plan: StackPlan) -> bool:
    """Return whether a recording had writes, of which the plan checks none."""
    facts = plan.facts
    return not (plan.draft.checks or facts.entries) and bool(facts.learned_load.left_out)


def _rejected(entry: SurveyedPort) -> Iterator[str]:
    service, by_status = plan_name(entry.service), defaultdict(list)
    for request, status in entry.rejected:
        by_status[NEEDS_LOGIN[0] if status in NEEDS_LOGIN else status].append(request.label)
    for status, labels in sorted(by_status.items(), key=lambda each: each[0] not in NEEDS_LOGIN):
        what = "need a login" if status in NEEDS_LOGIN else f"got {status or 'no response'}"
        yield f"{len(labels)} of {entry.known} operations on {service} {what}: {some_names(labels)}"
    if entry.omitted:
        yield f"further operations on {service}: {some_names(entry.omitted)}"


def _failed(plan: StackPlan) -> Iterator[str]:
    failed = [each for each in plan.draft.checks if each.failure]
    yield from (f"{each.write.step.label} {each.claim}: {each.failure}" for each in failed)
    if failed:
        yield "they are comments in the plan; the application has a bug, or they do not fit it"


def _gaps(plan: StackPlan) -> Iterator[str]:
    if is_unlearned(plan):
        yield "a checked write: each recorded one was left out, for the reasons above"
        yield "  after removing those obstacles, record again:"
        yield from (f"  {each}" for each in _HOW_TO_RECORD[:-1])
        yield from (each for each in plan.gaps if each != NO_WRITE)
        return
    yield from plan.gaps
    if not plan.draft.checks:
        yield from (f"  {each}" for each in _HOW_TO_RECORD)
    elif plan.gaps:
        yield "to accept a gap, delete its `expect reached` line"


def _services(names: Iterable[str]) -> str:
    """List services under the names that the plan and its runs use."""
    return some_names(map(plan_name, names))


def secret_places(steps: Iterable[Step], variable: str) -> str:
    """Say where the recording had the value of a variable, without showing the value."""
    return some_names(
        place
        for step in steps
        for slot, place in _places(step)
        if isinstance(slot.origin, Credential) and slot.origin.variable == variable
    )


def _places(step: Step) -> Iterator[tuple[Slot, str]]:
    for name, pieces in step.headers.items():
        header, prefix = f"the header {name.title()}", pieces[0] if pieces else ""
        if any(isinstance(each, Base64) for each in pieces):
            parts = (
                f"the user in {header}",
                f"the password in {header}, without the user and not in Base64",
            )
            yield from zip(slots_of(pieces), parts, strict=False)
            continue
        if prefix and isinstance(prefix, str):
            place = f"the value of {header}, without `{prefix}`"
        else:
            place = f"the whole value of {header}"
        yield from ((each, place) for each in slots_of(pieces))
    yield from ((each, f"the query parameter `{each.name}`") for _, each in step.query)
    for each in step.body_slots:
        upload = f"the upload of {step.label}, in Base64"
        yield each, upload if each.is_binary else f"the field `{each.name}`"
    yield from ((each, f"a part of the path of {step.label}") for each in slots_of(step.path))


def plan_notes(plan: StackPlan, path: str, library: str) -> Iterator[str]:
    """Yield what the user should know about the services.

    `path` is the plan's file, and `library` the one that starts services without containers.
    """
    facts, settings = plan.facts, {e: plan.stack.services[e].settings for e in plan.services}
    known = {*link for link in facts.links} | facts.reached
    if len(plan.services) > 1 and (alone := [e for e in plan.services if e not in known]):
        found = "no connection was seen" if facts.is_observed else "the files show no dependency"
        yield f"{found} to or from {_services(alone)}, so no connection is cut there"
    bound = facts.learned_load.bound
    if bound.account and bound.sign_ups.issuperset(bound.account) and facts.learned_load.left_out:
        yield "a load cannot renew the session of a sign-up, so it has none; record a login too"
    for name in map(plan_name, facts.jobs):
        yield f"{name} is treated as a job; if it should stay up, delete `extend {name}` in {path}"
    if not has_containers(plan.stack):
        for name in (each for each in plan.services if "restart" in settings[each]):
            remedy = f"to make it fail a run, delete its `restart` line in {library}"
            yield f"an exit of {name} is only a remark; {remedy}"
    for name in facts.unsteady:
        if settings.get(name, {}).get("restart", "no") == "no":
            consequence = "without a `restart` policy, that fails a run"
            yield f"{plan_name(name)} exited during the start; {consequence}"
    if unchecked := [
        e for e in plan.services if "healthcheck" not in settings[e] and e not in facts.reached
    ]:
        probe = "a `healthcheck`" if has_containers(plan.stack) else f"a `ready` line in {library}"
        yield f"without {probe}, a broken service may seem ready: {_services(unchecked)}"
