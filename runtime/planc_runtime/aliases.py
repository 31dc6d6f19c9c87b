"""Backward-compatible aliases for the renamed public API of `planc_runtime`.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

# Earlier releases published these texts of errors. planc itself reads the class of a reply.
DECLARED_ERRORS = frozenset({"the plan calls it unknown", "the plan calls it failed"})
NO_COLUMN = "the query has no column"
REDIRECTS = frozenset({"300", "301", "302", "303"})
REFUSALS = frozenset({None, "the plan calls it failed", "absent", "409", "412"})
UNCONFIRMED = frozenset({"202", "304"})

MODULES: dict[str, str] = {
    "planc_runtime.backends.docker": "planc_runtime.optional.backends.docker",
    "planc_runtime.backends.local": "planc_runtime.optional.backends.local",
    "planc_runtime.clients.route": "planc_runtime.clients.routing",
    "planc_runtime.clusters": "planc_runtime.backends",
    "planc_runtime.clusters.docker.world": "planc_runtime.backends.docker.cluster_environment",
    "planc_runtime.clusters.local.world": "planc_runtime.backends.local.cluster_environment",
    "planc_runtime.clusters.sim.world": "planc_runtime.backends.sim.cluster_environment",
    "planc_runtime.history.summary": "planc_runtime.results.summary",
    "planc_runtime.linux": "planc_runtime.optional.linux",
    "planc_runtime.power": "planc_runtime.detection_power",
    "planc_runtime.protocols": "planc_runtime.interfaces",
    "planc_runtime.protocols.amounts": "planc_runtime.interfaces.unit_formatting",
    "planc_runtime.protocols.evidence": "planc_runtime.interfaces.fault_evidence",
    "planc_runtime.protocols.headers": "planc_runtime.interfaces.http_headers",
    "planc_runtime.protocols.outcome": "planc_runtime.interfaces.operation_outcome",
    "planc_runtime.protocols.punctual": "planc_runtime.interfaces.timed_fault_handle",
    "planc_runtime.protocols.rows": "planc_runtime.interfaces.sql_row",
    "planc_runtime.protocols.rules": "planc_runtime.interfaces.fault_rules",
    "planc_runtime.protocols.text": "planc_runtime.interfaces.text_conversion",
    "planc_runtime.protocols.words_sent": "planc_runtime.interfaces.message_summary",
    "planc_runtime.testing.scene": "planc_runtime.testing.cluster_fixture",
}

NAMES: dict[str, dict[str, str]] = {
    "planc_runtime.checkers.linearizable": {"judge_object": "check_object"},
    "planc_runtime.clients": {"Words": "RedisCommand"},
    "planc_runtime.clients.outcome": {
        "NoAnswer": "planc_runtime.clients.errors:NoResponse",
        "NotSent": "planc_runtime.clients.errors:NotSent",
        "DECLARED_ERRORS": "planc_runtime.aliases:DECLARED_ERRORS",
        "PLANS_WORDS": "planc_runtime.aliases:DECLARED_ERRORS",
        "is_named": "is_declared",
        "judged": "build_reply",
        "of_answer": "outcome_of_response",
        "of_status": "outcome_of_status",
        "of_trouble": "reply_for_error",
    },
    "planc_runtime.clients.routing": {
        "Led": "RedirectingTransport",
        "Prepared": "PreparableTransport",
        "PromptWire": "FastPathTransport",
        "Routed": "RoutedConnection",
        "Wire": "Transport",
        "Sharded": "ShardedTransport",
    },
    "planc_runtime.clients.spec": {
        "Compiled": "CompiledOperation",
        "Form": "HttpTemplate",
        "Steps": "TransactionSteps",
        "Unusual": "SlowPathRequired",
        "Words": "RedisCommand",
    },
    "planc_runtime.detection_power": {"Noticed": "DetectionCount"},
    "planc_runtime.history.jsonl": {"HALVES": "SURROGATE_ERRORS"},
    "planc_runtime.history.operation": {
        "REDIRECTS": "planc_runtime.aliases:REDIRECTS",
        "REFUSALS": "planc_runtime.aliases:REFUSALS",
    },
    "planc_runtime.interfaces.backend": {
        "BringsPrograms": "planc_runtime.backends.legacy_plugin_adapter:BringsPrograms",
        "Errand": "HostCommand",
        "ExplainsLacks": "ReportsMissing",
        "HostsAuthors": "planc_runtime.backends.legacy_plugin_adapter:HostsAuthors",
        "KeepsMessages": "RecordsMessages",
        "Lease": "FaultHandle",
        "MayBreak": "ReportsBreakage",
        "MayRefuse": "ReportsUnsupported",
        "Remarks": "HasRemarks",
        "Running": "RunningCommand",
        "RunsErrands": "planc_runtime.backends.legacy_plugin_adapter:RunsErrands",
        "TellsListeners": "ReportsListeners",
        "TimesOutput": "TimestampsOutput",
    },
    "planc_runtime.interfaces.client": {
        "Asks": "OperationObserver",
        "Exchanging": "ReusableConnection",
        "Prompt": "HasFastPath",
        "Sends": "FastSender",
    },
    "planc_runtime.interfaces.fault_evidence": {
        "Hold": "InjectionStatus",
        "sum_of": "sum_effects",
        "together": "combine_evidence",
    },
    "planc_runtime.interfaces.message_summary": {"in_words": "summarize_message"},
    "planc_runtime.interfaces.operation_outcome": {
        "UNCONFIRMED": "planc_runtime.aliases:UNCONFIRMED"
    },
    "planc_runtime.interfaces.sql_row": {"NO_COLUMN": "planc_runtime.aliases:NO_COLUMN"},
    "planc_runtime.interfaces.text_conversion": {"beginning": "head_lines"},
    "planc_runtime.interfaces.timed_fault_handle": {"Punctual": "TimedFaultHandle"},
    "planc_runtime.interfaces.unit_formatting": {"written": "show_literal"},
    "planc_runtime.testing.cluster_fixture": {"Scene": "ClusterFixture"},
}

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "planc_runtime.optional.backends.docker.cluster_environment": {
        "DockerWorld": {"abilities": "capabilities", "brings_programs": "uses_image"}
    },
    "planc_runtime.optional.backends.local.cluster_environment": {
        "LocalWorld": {
            "abilities": "capabilities",
            "run_errand": "exec_command",
            "seats": "open_socket_channel",
        }
    },
    "planc_runtime.backends.sim.cluster_environment": {
        "SimWorld": {"abilities": "capabilities", "expect_authors": "prepare_user_code"}
    },
    "planc_runtime.checkers.budget": {"Budget": {"look_at_clock": "check_deadline"}},
    "planc_runtime.clients.routing": {
        "RoutedConnection": {
            "wire": "transport",
            "look": "handle_slow_result",
            "stay": "keep_node",
        },
        "RoutedConnection.handle_slow_result": {
            "answer": "response",
            "shape": "operation_spec",
            "asker": "observer",
        },
        "RoutedConnection.sender": {"asker": "observer"},
    },
    "planc_runtime.clients.spec": {
        "ClientSpec": {"wire": "transport"},
        "OperationSpec": {
            "looks": "used_names",
            "form": "template",
            "answers": "value_statuses",
            "brings": "fast_returns",
        },
        "HttpTemplate": {"begins": "prefixes"},
    },
    "planc_runtime.errors": {"NotSupported": {"ability": "capability"}},
    "planc_runtime.interfaces.backend": {"Settings": {"troubles": "faults"}},
    "planc_runtime.interfaces.fault_evidence": {"Effect": {"told": "summary"}},
    "planc_runtime.plan.actions": {"Action": {"spot": "location"}},
    "planc_runtime.plan.entities": {
        "Plan": {"spot": "location"},
        "Service": {"spot": "location"},
        "Client": {"spot": "location"},
        "Workload": {"spot": "location"},
    },
    "planc_runtime.plan.expr": {
        "NamedValue": {"spot": "location"},
        "CallResult": {"beside": "metadata"},
        "AsyncExpr": {"question": "query"},
    },
    "planc_runtime.plan.requests": {"Python": {"spot": "location"}},
    "planc_runtime.plan.scenario": {"ScenarioDeclaration": {"spot": "location"}},
    "planc_runtime.results.detection_power": {
        "DetectionCount": {"noticed": "detected", "invented": "injected"},
        "Power": {"invented": "injected", "noticed": "detected"},
    },
    "planc_runtime.testing.cluster_fixture": {
        "ClusterFixture": {"ask": "request", "again": "restart", "silent": "is_unresponsive"}
    },
}


def install() -> None:
    AliasFinder(MODULES, NAMES, MEMBERS).install()
