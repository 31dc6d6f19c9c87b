"""Statement of what a generated plan exercises and what it does not, with the lines to add."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator

from planc.scaffold.api_declarations import ApiDeclarations
from planc.scaffold.api_discovery import is_database
from planc.scaffold.plan_syntax import literal, printable, signature
from planc.scaffold.request_templates import KEY, Request
from planc.scaffold.stack_facts import NEEDS_LOGIN, Operation
from planc.scaffold.stack_plan import StackPlan
from planc.vocabulary import incidents
from planc.vocabulary.faults import FAULTS
from planc_vocabulary.compose.stack import plan_name

_MAX_LISTED = 6
_LOGIN = re.compile(r"(?i)log_?in|sign_?in|token|session")


def summary_lines(plan: StackPlan) -> list[str]:
    lines = ["the plan exercises:", *(f"  {each}" for each in _exercised(plan))]
    if gaps := [*(line for api in plan.apis for line in _api_gaps(api)), *_gaps(plan)]:
        lines += ["it does not exercise:", *(f"  {each}" for each in gaps)]
    if plan.gaps:
        lines += ["a run is inconclusive, because this was not seen:"]
        lines += (f"  {each}" for each in plan.gaps)
        lines += ["  fix that and generate the plan again, or delete its `expect reached` line"]
    return [printable(each) for each in lines]


def _exercised(plan: StackPlan) -> Iterator[str]:
    for entry in (api.entry for api in plan.apis):
        if labels := list(dict.fromkeys(each.label for each in entry.requests)):
            count = f"{len(labels)} operation{'s' * (len(labels) > 1)}"
            place = f"{plan_name(entry.service)}:{entry.port}"
            yield f"{count} on {place}, from {entry.source}: {_some(labels)}"
        if entry.login and entry.login.sign_up:
            both = f"{entry.login.sign_up.label}, {entry.login.request.label}"
            yield f"a new account and its login: {both}"
        for each in entry.operations:
            yield from _life(each)
    if links := [" -> ".join(map(plan_name, link)) for link in plan.facts.links]:
        yield f"dependencies: {_some(links)}"
    faults = {
        "a restart of": plan.restarted,
        "a crash during a job of": plan.crashed,
        "cut connections of": plan.cut,
        "slow links of": plan.delayed if plan.slow else [],
        "a stall of": plan.delayed if plan.stall else [],
        "a long outage of": plan.delayed,
        "a start of its clients without": list(plan.outages),
        "a new container for": plan.replaced,
    }
    for what, names in faults.items():
        if names:
            yield f"{what} {', '.join(map(plan_name, names))}"


def _life(write: Operation) -> Iterator[str]:
    label = write.request.label
    if write.read_back:
        yield f"each acknowledged {label} is read back: {write.read_back.label}"
    if done := write.completion:
        state = f"`{done.place[-1]}` is {'set' if done.value is None else literal(done.value)}"
        claim = "its work must get done" if done.was_pending else "must be as at its first read"
        yield f"  and {claim}: {state}"
    if listing := write.listing:
        times = "once" if listing.is_whole else "at most once"
        yield f"each {label} is listed {times}: {listing.read.label}"
    for change in write.checked_changes:
        reads = ", ".join(dict.fromkeys(each.label for each in write.reads_of(change)))
        if change.request.is_removal:
            yield f"a record stays deleted after {change.request.label}: {reads}"
        else:
            yield f"an update by {change.request.label} is read back: {reads}"


def _life_gaps(writes: list[Operation]) -> Iterator[str]:
    lists = [each.listing for each in writes if each.listing]
    gaps = {
        "whether these writes survive, as no read is known to show them": [
            each.request for each in writes if not each.read_back
        ],
        "whether these writes are applied twice, as no JSON list is known to show them": [
            each.request for each in writes if not each.listing and each.request.method != "PUT"
        ],
        "whether these changes take effect, as no read is known to show them": [
            step for each in writes for step in each.unchecked_steps if not step.is_read
        ],
        "the rows beyond the first pages of": [each.read for each in lists if not each.is_whole],
        "whether these lists are stale after a fault, as their first page fills up": [
            each.read for each in lists if each.has_room and not each.shows_latest
        ],
        "whether these lists are stale, as their first page is full": [
            each.read for each in lists if not each.is_checked
        ],
    }
    yield from (f"{what}: {_some(e.label for e in some)}" for what, some in gaps.items() if some)


def _api_gaps(api: ApiDeclarations) -> Iterator[str]:
    entry, service = api.entry, plan_name(api.entry.service)
    is_logged_in = bool(entry.login and entry.login.sign_up)
    by_status: dict[int, list[Request]] = defaultdict(list)
    for request, status in entry.rejected:
        by_status[NEEDS_LOGIN[0] if status in NEEDS_LOGIN else status].append(request)
    for status, requests in sorted(by_status.items(), key=lambda each: each[0] not in NEEDS_LOGIN):
        what = "need a login" if status in NEEDS_LOGIN else f"got {status or 'no response'}"
        if status in NEEDS_LOGIN and is_logged_in:
            what = "need more rights than a new account has"
        labels = _some(each.label for each in requests)
        yield f"{len(requests)} of {entry.known} operations on {service} {what}: {labels}"
        if status in NEEDS_LOGIN and not is_logged_in:
            yield from _login_lines(api, requests)
    if entry.omitted:
        yield f"further operations on {service}: {_some(entry.omitted)}"
    yield from _life_gaps([each for each in entry.operations if not each.request.is_read])


def _login_lines(api: ApiDeclarations, locked: list[Request]) -> Iterator[str]:
    if login := api.entry.login:
        yield "  add this client, with an account that a fresh stack has, and the token's field:"
        yield from (f"    {each}" for each in api.account_lines(login))
        yield f"  add to `client {api.client}`:"
        yield from (f"    {each}" for each in api.session_lines(login))
    else:
        yield f"  add to `client {api.client}`, with an API_TOKEN that a fresh stack accepts:"
        yield '    header Authorization "Bearer {env.API_TOKEN}"'
    usable = [
        each
        for each in locked
        if not (each.has(KEY) or each.guesses_key or _LOGIN.search(each.path))
    ]
    for request in usable[:1]:
        if not api.declares(request):
            yield f"    {request.name}{signature(request)}"
        call = api.call(request.name, "unique_number()" * request.is_unique)
        yield "  and to `fault recovery`, likewise for each operation:"
        yield f"    wait until {call} within patience"


def _gaps(plan: StackPlan) -> Iterator[str]:
    facts = plan.facts
    if not plan.apis:
        yield "any request: no HTTP or gRPC port was found"
        yield "  add a `client` for your protocol, and a `wait until call` to `fault recovery`"
    elif not any(each.entry.operations for each in plan.apis):
        yield "any successful request"
    elif all(each.is_read for api in plan.apis for each in api.entry.requests):
        yield "writes: none is known to succeed, so a loss of data may go unnoticed"
        yield '  add one to a client and a `mix`: add_item(other n) POST "/items" json { name: n }'
    if all(each.is_read for api in plan.apis for each in api.entry.requests):
        yield from _test_command_lines(plan)
    work = [each.completion for api in plan.apis for each in api.entry.operations]
    is_awaited = any(each and each.was_pending for each in work)
    served = {each.service for each in facts.entries}
    workers = [each for each in facts.workers if each not in served]
    if facts.is_observed and workers and not is_awaited:
        yield f"the work of {_services(workers)}: no response is known to show that it is done"
        yield "  add a `wait until call` for its result to `fault recovery`"
    elif workers and is_awaited and not plan.crashed:
        yield f"a crash during the short jobs of {_services(workers)}, which `planc hunt` tries"
    servers = {server for _, server in facts.links}
    if facts.is_observed and (idle := sorted(servers - facts.reached)):
        yield f"requests that need {_services(idle)}: none was seen to reach that far"
    if skipped := [each for each in plan.services if each not in plan.restarted]:
        yield f"faults of {_services(skipped)}, to keep the run short; add them to the `for` lists"
    if skipped := [e for e in plan.restarted if e in servers and e not in plan.outages]:
        yield f"a start without {_services(skipped)}, to keep the run short"


def _test_command_lines(plan: StackPlan) -> Iterator[str]:
    if not plan.services:
        return
    own = (e for e in plan.services if not is_database(plan.stack.services[e]))
    published = [each for each in own if "ports" in plan.stack.services[each].settings]
    group = plan.apis[0].group if plan.apis else plan_name((published or plan.services)[0])
    yield "  or use the project's own test command, which reaches the published ports on localhost:"
    yield f"    workload own_tests on {group} {{"
    yield '      command "pytest tests/api"  # or "npm test", "go test ./e2e/..."'
    yield "    }"
    yield '    scenario "the tests pass" { run own_tests }'
    yield "  `planc hunt` then checks that the tests pass again after each fault"


def _services(names: Iterable[str]) -> str:
    """List services under the names that the plan and its runs use."""
    return _some(map(plan_name, names))


def _some(items: Iterable[str]) -> str:
    listed = list(items)
    more = f" and {len(listed) - _MAX_LISTED} more" if len(listed) > _MAX_LISTED else ""
    return ", ".join(listed[:_MAX_LISTED]) + more


def plan_notes(plan: StackPlan) -> Iterator[str]:
    """Yield what the user should know about the services."""
    facts, settings = plan.facts, {e: plan.stack.services[e].settings for e in plan.services}
    known = {name for link in facts.links for name in link} | {e.service for e in facts.entries}
    if len(plan.services) > 1 and (alone := [e for e in plan.services if e not in known]):
        found = "no connection was seen" if facts.is_observed else "the files show no dependency"
        yield f"{found} to or from {_services(alone)}, so no connection is cut there"
    for name in map(plan_name, facts.jobs):
        yield f"{name} is treated as a job; if it should stay up, delete `extend {name}`"
    used = (incidents.RESET, incidents.SLOW, incidents.STALL) if facts.links else ()
    for kind in (blow.kinds[0] for each in used for blow in each.blows):
        if reason := facts.missing.get(FAULTS[kind].capability):
            yield f"the plan has no `{kind}`, which this engine cannot inject: {reason}"
    for name in facts.unsteady:
        if settings.get(name, {}).get("restart", "no") == "no":
            consequence = "without a `restart` policy, that fails a run"
            yield f"{plan_name(name)} exited during the start; {consequence}"
    tested = facts.reached | {each.service for each in facts.entries if each.operations}
    if unchecked := [
        e for e in plan.services if "healthcheck" not in settings[e] and e not in tested
    ]:
        yield f"without a `healthcheck`, a broken service may seem ready: {_services(unchecked)}"
