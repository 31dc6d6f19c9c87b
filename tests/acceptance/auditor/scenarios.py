"""Rules for a scenario as a whole: each line has done its job, and no implied check is broken."""

import re
from collections import defaultdict
from math import inf

from .outcomes import ROUNDING, Contradiction

_CHECKS = ("expect", "eventually", "stays")
_NEED_NO_EFFECT = ("crash", "pause", "skew", "jump")
_LASTING = 20
"""The number of errors at the end of a history that show that an operation has not recovered."""
_RECOVERY_EXEMPTIONS = (
    "never healed",
    "damaged files",
    "sync in doubt",
    "exited node",
    "allowed outage",
    "later restart",
    "never worked",
    "used up",
    "throttled",
    "depends on state",
    "finds nothing",
    "former leader",
    "no session",
    "results expire",
    "fails without a fault",
)
_BROKEN = {"error", "timeout", "connection_lost", "connection_refused", "unreachable"}


def all_results_pass(record):
    summary = record.summary
    for each in summary["expectations"]:
        if each["result"] != "passed":
            yield Contradiction(f"{each['line']} is {each['result']}")
    for each in (*summary["reasons"], *summary["not_executed"], *summary["not_reached"]):
        yield Contradiction(f"{each['line']}: {each['text']}")
    for each in summary["exits"]:
        if not each["cause"]:
            yield Contradiction(f"{each['node']} exited by itself")


def checks_have_results(record):
    if record.summary["run"] == "stress":
        return  # It leaves the measures to the declared run.
    judged = {each["line"] for each in record.summary["expectations"]}
    for each in record.summary["statements"]:
        around = {word for _, word in record.plan.blocks_around(each["line"])}
        is_certain = "scenario" in around and around <= {"scenario", "steps"}
        if is_certain and each["text"].split()[0] in _CHECKS and each["line"] not in judged:
            yield Contradiction(f"{each['line']} has no result")


def checks_follow_their_faults(record):
    """A check that is written directly in `run` must not end before a fault above it begins."""
    for event in record.events_of("expectation", result="passed"):
        around = record.plan.blocks_around(event["line"])
        if not around or around[-1][1] not in ("run", "over"):
            continue
        if record.plan.code.split("\n")[_number(event["line"]) - 1].split()[0] not in _CHECKS:
            continue
        above = [
            fault
            for fault in record.faults
            if around[-1] in record.plan.blocks_around(fault.line)
            if _number(fault.line) < _number(event["line"])
        ]
        if above and all(event["t"] < each.start for each in above):
            yield Contradiction(f"{event['line']} ended before `{above[0].text}` began")


def _number(location):
    return int(location.rpartition(":")[2])


def faults_have_effects(record):
    idle = {each["line"] for each in record.summary["idle_faults"]}
    for each in record.summary["faults"]:
        is_idle = each["met"] == 0 and each["kind"] not in _NEED_NO_EFFECT
        others = (e for e in record.summary["faults"] if e["line"] == each["line"])
        if each["line"] not in idle and is_idle and not any(e["met"] for e in others):
            yield Contradiction(f"`{each['name']}` had no effect")


def answers_were_lost(record):
    """A request that found no connection has not arrived, so it cannot have lost its answer."""
    idle = {each["line"] for each in record.summary["idle_faults"]}
    for fault in record.faults:
        if not re.search(r"-> *clients\b", fault.text) or fault.line in idle:
            continue
        sent = [e for e in record.history if e.invoked <= fault.end and fault.start <= e.completed]
        outcomes = {"fail" if each.is_failed else "unknown" for each in sent if not each.is_ok}
        for event in record.events_of("expectation"):
            # A call without a verb is not in the history.
            if fault.start <= event["t"] <= fault.end + ROUNDING:
                outcomes.update(re.findall(r" ended (fail|unknown)", event["measured"]))
        if outcomes == {"fail"}:
            yield Contradiction(f"`{fault.text}` stopped the requests, and lost no answer")


def workers_started(record):
    """A cluster without ports that depends on a running one does that cluster's work."""
    plan, started = record.plan, {each["service"] for each in record.summary["nodes"]}
    bodies = plan.declarations("cluster")
    services = {name: set(re.findall(r"nodes .*? of (\w+)", body)) for name, body in bodies.items()}
    portless = {name for name, body in plan.declarations("service").items() if "ports" not in body}
    for name, body in bodies.items():
        used = re.findall(r"depends +on +(\w+)", body)
        is_due = used and all(services.get(each, set()) & started for each in used)
        is_named = any(re.search(rf"\b{name}\b", each) for each in record.summary["remarks"])
        if is_due and not is_named and services[name] and services[name] <= portless - started:
            yield Contradiction(f"the workers `{name}` did not start")


def flows_kept_their_promises(record):
    first_fault = min((each.start for each in record.faults), default=inf)
    for each in record.history:
        if each.kind == "flow" and each.reply_class == "violated":
            excuses = ("rival flow",) if record.summary["run"] == "stress" else ()
            yield Contradiction(f"{each} broke an `expect` of its flow", excuses)
        elif each.kind == "flow" and each.reply_class == "missed_deadline":
            excuses = ["allowed stops", "rival flow", "nothing to take"]
            if each.completed >= first_fault:
                excuses.append("flow under a fault")
            yield Contradiction(f"{each} missed its `within`", excuses)


def operations_recovered(record):
    if not record.faults:
        return
    first, healed = min(e.start for e in record.faults), max(e.end for e in record.faults)
    by_name = defaultdict(list)
    for each in record.history:
        by_name[each.cluster, each.name].append(each)
    for (_, name), operations in by_name.items():
        has_worked = any(each.is_ok and each.completed < first for each in operations)
        last = [each for each in operations if each.invoked > healed][-_LASTING:]
        if has_worked and len(last) == _LASTING and all(e.reply_class in _BROKEN for e in last):
            text = f"`{name}` never worked again, up to {last[-1]}"
            yield Contradiction(text, _RECOVERY_EXEMPTIONS)


RULES = (
    all_results_pass,
    checks_have_results,
    checks_follow_their_faults,
    faults_have_effects,
    answers_were_lost,
    workers_started,
    flows_kept_their_promises,
    operations_recovered,
)
