"""Former names of the public Python API of `planc_runtime`, which keep working.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

MODULES: dict[str, str] = {
    "planc_runtime.clusters": "planc_runtime.backends",
    "planc_runtime.history.summary": "planc_runtime.results.summary",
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
}

NAMES: dict[str, dict[str, str]] = {
    "planc_runtime.interfaces.backend": {
        "BringsPrograms": "HasImages",
        "Errand": "HostCommand",
        "ExplainsLacks": "ReportsMissing",
        "HostsAuthors": "RunsUserCodeInProcess",
        "KeepsMessages": "RecordsMessages",
        "Lease": "FaultHandle",
        "MayBreak": "ReportsBreakage",
        "MayRefuse": "ReportsUnsupported",
        "Remarks": "HasRemarks",
        "Running": "RunningCommand",
        "RunsErrands": "CanExec",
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
    "planc_runtime.interfaces.text_conversion": {"beginning": "head_lines"},
    "planc_runtime.interfaces.timed_fault_handle": {"Punctual": "TimedFaultHandle"},
    "planc_runtime.interfaces.unit_formatting": {"written": "show_literal"},
}

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "planc_runtime.interfaces.backend": {"Settings": {"troubles": "faults"}}
}


def install() -> None:
    AliasFinder(MODULES, NAMES, MEMBERS).install()
