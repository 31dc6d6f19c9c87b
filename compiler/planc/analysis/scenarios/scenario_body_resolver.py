"""Semantic analysis of a scenario's own lines, which alone can be titled parts or a clean-up."""

from planc import model as m
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.statement_placement_rules import SCENARIO
from planc.analysis.statements.statement_resolver import Body, StatementResolver
from planc.model.blocks import outside_timelines
from planc.model.titled_parts import with_distinct_names
from planc.syntax import nodes as n
from planc.syntax.variables import definitions

_IN_CLEAN_UP = (
    *(m.Invoke, m.Bind, m.Wait, m.WaitUntil, m.FaultUse),
    *(m.For, m.When, m.RepeatTimes, m.RepeatUntil, m.Together, m.Within),
)


def scenario_body(settings: SettingsBlock, lines: tuple[n.Node, ...], outer: Scope) -> Body:
    """Return the statements of a scenario and of its parts, followed by its clean-up."""
    resolver, scope = StatementResolver(settings.resolver), outer.inner()
    scope.begin(lines)
    taken = {*outer.names, *(each.name.id for line in lines for each in definitions(line))}
    found: list[m.Statement] = []
    for line in lines:
        if isinstance(line, n.TitledPart):
            found += with_distinct_names(resolver.block(line.body, scope, SCENARIO), taken)
        elif not isinstance(line, n.AfterScenario):
            found += resolver.line(line, scope, SCENARIO)
    if clean_up := settings.only(n.AfterScenario, "after scenario"):
        found.append(_clean_up(resolver, clean_up, scope))
    return tuple(found)


def titled_parts(settings: SettingsBlock) -> tuple[m.TitledPart, ...]:
    parts, titles = [], []
    for node in settings.every(n.TitledPart):
        title = settings.resolver.plain(node.title, "the title of a part")
        parts.append(m.TitledPart(span=node.span, title=title))
        titles.append(n.Name(node.title.span, title))
        if not node.body:
            message, help = "the part has no steps", "add its steps, or remove it"
            settings.problems.report("empty-scenario", node.title.span, message, help=help)
    settings.unique(titles, "the scenario has the part")
    return tuple(parts)


def _clean_up(resolver: StatementResolver, node: n.AfterScenario, scope: Scope) -> m.AfterScenario:
    body = resolver.block(node.body, scope, SCENARIO)
    for statement in outside_timelines(body):
        is_use = isinstance(statement, m.FaultUse)
        reached = resolver.faults.reached((statement,)) if is_use else [statement]
        if not all(isinstance(each, _IN_CLEAN_UP) for each in reached):
            resolver.problems.report(
                "misplaced-step",
                statement.span,
                "this is not allowed inside `after scenario`, which runs when the test is over",
                help="only calls, waits, variables, and blocks and `steps` of these are allowed; "
                "planc has healed the faults, and `wait until` can confirm the clean-up",
            )
    return m.AfterScenario(span=node.span, body=body)
