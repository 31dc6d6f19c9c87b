"""Backward-compatible aliases for the renamed public API of `planc`.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

MODULES: dict[str, str] = {
    "planc.lint.scene": "planc.lint.timeline",
    "planc.lint.subject": "planc.lint.rule_inputs",
    "planc.lint.values": "planc.lint.static_values",
}

NAMES: dict[str, dict[str, str]] = {
    "planc.lint": {"Scene": "StaticTimeline"},
    "planc.lint.static_values": {"least_hit": "min_selected"},
    "planc.lint.timeline": {
        "CONNECTS": "HEALING_FAULTS",
        "Judged": "TimedCheck",
        "Scene": "StaticTimeline",
        "Strike": "TimedFault",
        "filled": "substitute_parameters",
        "read": "build_timeline",
    },
    "planc.model": {
        "Allowed": "Suppression",
        "Ending": "CallOutcome",
        "Fault": "FaultDeclaration",
        "Generated": "GeneratedValues",
        "Machine": "StateMachine",
        "Means": "ReferenceKind",
        "Plant": "PlantedBug",
        "Trouble": "FaultInjection",
        "Turn": "SessionStep",
        "Typed": "TypedExpression",
        "Weighted": "WeightedChoice",
        "reached": "walk_scenario",
    },
    "planc.syntax.nodes": {"Ending": "CallOutcome", "Turn": "ScheduleStep"},
}

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "planc.lint.registry": {"Selection": {"brought": "plugin_rules"}},
    "planc.lint.rule_inputs": {"Subject": {"scenes": "timelines"}},
    "planc.lint.timeline": {
        "StaticTimeline": {
            "strikes": "timed_faults",
            "judged": "checks",
            "has_escape": "calls_user_code",
            "troubles": "faults",
        },
        "TimedFault": {"trouble": "injection", "mends": "heals"},
    },
    "planc.model.plan": {"Scenario": {"abilities": "capabilities"}},
    "planc.model.statements": {"FaultInjection": {"ability": "capability"}},
    "planc.syntax.nodes": {"ClientTls": {"shown": "certificate"}},
}


def install() -> None:
    AliasFinder(MODULES, NAMES, MEMBERS).install()
