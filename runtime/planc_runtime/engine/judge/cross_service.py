"""The verdicts on `appears` and `agrees with`, from what the polls have shown at each place.

The calls as written decide whether the source can be read. A single node can add a violation,
or the doubt that it has never answered.
"""

from collections.abc import Mapping
from dataclasses import replace

from planc_runtime.engine.record.claims import AcrossServices, Evidence, Polled
from planc_runtime.history.verdict import Result, Verdict
from planc_vocabulary.result_kinds import ResultKind

_DIFFERENCES = (ResultKind.UNSTABLE, ResultKind.FIELDS_NOT_COMPARED, ResultKind.OVERLOAD)
_ADVICE = (
    "the client may read any node of the cluster; if only some must have the data, "
    "name them after `on`, or give the client `route leader`"
)


def judge_across_services(claim: AcrossServices) -> Verdict:
    verdict, notes = judge_polls(claim.as_written), []
    if claim.were_nodes_disturbed:
        notes.append("the nodes were not checked one by one, because a fault was active")
    else:
        by_node = {node: judge_polls(each) if each else None for node, each in claim.nodes}
        verdict = _worst(verdict, by_node)
    if claim.silent_nodes and verdict.result is Result.PASSED:
        node, error = claim.silent_nodes[0]
        verdict = replace(verdict, result=Result.INCONCLUSIVE)
        notes.append(f"{node} failed reads that other nodes answered: {error}; {_ADVICE}")
    if claim.sample is not None:
        share = "{:,} of {:,} operations".format(*claim.sample)
        notes.append(f"read back {share}: those that met a fault, and a sample of the rest")
    if verdict.result is Result.INCONCLUSIVE and claim.dead_nodes:
        notes.append(f"the check ended early, because {claim.dead_nodes}")
    return replace(verdict, measured="; ".join((verdict.measured, *notes)))


def judge_polls(polled: Polled) -> Verdict:
    """Data that was wrong at the bound fails only if it still is when a busy host has caught up."""
    verdict, extension = polled.found, polled.extension
    if extension is None:
        return verdict
    after = f"after {extension.elapsed:.1f} s"
    if extension.evidence is Evidence.WRONG:
        later = f"still {polled.still_wrong:,} {after}, which allows for the busy host"
        return replace(verdict, measured=f"{verdict.measured}; {later}")
    later = (
        f"none {after}"
        if extension.evidence is Evidence.HOLDS
        else "check the nodes' logs for a broken service"
    )
    return replace(
        verdict,
        result=Result.INCONCLUSIVE,
        measured=f"{verdict.measured}; {later}. "
        f"The result is inconclusive because {extension.cause}",
        data={**verdict.data, "suspected": True},
        kind=ResultKind.OVERLOAD,
    )


def _worst(main: Verdict, by_node: Mapping[str, Verdict | None]) -> Verdict:
    found = {node: each for node, each in by_node.items() if each is not None}
    worse = [node for node, each in found.items() if each.result is Result.FAILED]
    if main.result is Result.PASSED:
        worse += [node for node, each in found.items() if each.kind in _DIFFERENCES]
    if worse:
        verdict = found[worse[0]]
        measured = f"on {worse[0]}, {verdict.measured}"
        return replace(verdict, measured=measured, evidence=[*verdict.evidence, _ADVICE])
    if main.result is not Result.PASSED:
        return main
    passed = [node for node, each in found.items() if each.result is Result.PASSED]
    groups = {"checked on": passed, "no result on": [e for e in by_node if e not in passed]}
    notes = (f"{label} {', '.join(nodes)}" for label, nodes in groups.items() if nodes)
    return replace(main, measured="; ".join((main.measured, *notes)))
