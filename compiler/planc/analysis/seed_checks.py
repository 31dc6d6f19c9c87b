"""Note on a `seed` that selects the first simulator, because no `simulator` line names another."""

from __future__ import annotations

from collections.abc import Iterable

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Severity
from planc.source import Span
from planc.syntax import nodes as n
from planc_vocabulary.simulator_versions import SEED_ADVICE, seed_notice


def check_seeds(
    problems: DiagnosticSink, plan: m.Plan, header: n.Header, nodes: Iterable[n.Scenario]
) -> None:
    """Report each `seed` line with which a scenario would run on the first simulator."""
    found: dict[Span, int] = {}
    for scenario, node in zip(plan.scenarios, nodes, strict=True):
        if plan.simulator or scenario.simulator or not _may_run_on_sim(scenario):
            continue
        for seed, body in ((scenario.seed, node.body), (plan.seed, header.body)):
            if seed is not None:
                found[
                    next(e.span for e in body if isinstance(e, n.Setting) and e.word == "seed")
                ] = seed
                break
    for span, seed in found.items():
        problems.report(
            "seed-without-simulator",
            span,
            seed_notice(seed),
            help=SEED_ADVICE,
            severity=Severity.NOTE,
        )


def _may_run_on_sim(scenario: m.Scenario) -> bool:
    return "sim" in (scenario.only_on or ("sim",)) and "sim" not in dict(scenario.skip_on)
