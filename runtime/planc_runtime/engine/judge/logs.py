"""The verdicts on what a search of the logs has found."""

from difflib import get_close_matches
from typing import Any

from planc_runtime.checkers.log_patterns import SHOWN, Lines
from planc_runtime.checkers.operation_formatting import seconds
from planc_runtime.checkers.reached_log_markers import WORD
from planc_runtime.engine.record.claims import SearchedLogs, SearchedMarkers
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.exchange import EXAMPLES
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import PERIOD
lazy from planc_runtime.checkers.log_traceback_parser import exception_name


def judge_matches(claim: SearchedLogs) -> Verdict:
    """An unreadable log makes the verdict inconclusive, unless another has a matching line."""
    matches, wanted, found = claim.matches, claim.wanted, claim.matches.found
    undated = (f"this line has no timestamp: {line}" for line in _shown(matches.undated))
    unread, logs = [*matches.errors, *undated], plural(matches.logs, "log")
    scanned = f"{plural(matches.searched, 'line')} of {logs}"
    if not found.count:
        if unread:
            return Verdict(Result.INCONCLUSIVE, unread[0], wanted, unread)
        if not matches.logs:
            return Verdict(Result.INCONCLUSIVE, "there is no log to read", wanted)
        if not matches.searched:
            return Verdict(Result.PASSED, f"no line was written to {logs}", wanted)
        return Verdict(Result.PASSED, f"none of {scanned} matches", wanted)
    first, evidence, data = found.first[0], _shown(found), _data(found)
    if more := found.count - len(evidence):
        evidence.append(f"and {plural(more, 'more line')}, in the logs")
    verb, nodes = "matches" if found.count == 1 else "match", ", ".join(found.nodes)
    if first.moment is not None:
        data[PERIOD] = [first.moment] * 2
    return Verdict(
        Result.FAILED,
        f"{found.count:,} of {scanned} {verb}, on {nodes}; the first: {first.shown}",
        wanted,
        [*evidence, *unread],
        data,
        symptom=exception_name([first.text]),
        further=evidence[EXAMPLES:],
    )


def judge_markers(claim: SearchedMarkers) -> Verdict:
    """A state that was never reached is no failure, but the plan's situation is untested."""
    markers, wanted, found = claim.markers, claim.wanted, claim.markers.found
    if found.count:
        first = found.first[0]
        when = "" if first.moment is None else f" at {seconds(first.moment)} s"
        text = f"reached {plural(found.count, 'time')}, first by {first.node}{when}"
        return Verdict(Result.PASSED, text, wanted, _shown(found), _data(found))
    if markers.errors:
        return Verdict(Result.INCONCLUSIVE, markers.errors[0], wanted, list(markers.errors))
    if outside := _shown(markers.outside_window):
        text = f"it was reached only outside the window: {outside[0]}"
        return Verdict(Result.INCONCLUSIVE, text, wanted, outside)
    name, others = markers.name, markers.other_names
    text = f'no line `{WORD} "{name}"` in {plural(markers.logs, "log")}: {_remedy(claim.faults)}'
    if close := get_close_matches(name, others, 1):
        text = f'no node reached "{name}"; did you mean "{close[0]}", which was reached?'
    seen = [f'another state was reached: "{other}"' for other in others[:SHOWN]]
    return Verdict(Result.INCONCLUSIVE, text, wanted, seen)


def _shown(lines: Lines) -> list[str]:
    return [each.shown for each in lines.first]


def _data(lines: Lines) -> dict[str, Any]:
    return {"count": lines.count, "lines": [each.data() for each in lines.first]}


def _remedy(faults: int) -> str:
    """Suggest how to reach the state, with the most likely remedy first."""
    if not faults:
        return "the run had no fault; try injecting one, or use more load or other seeds"
    return "try other or longer faults, more load, or other seeds (`--repeat 10`)"
