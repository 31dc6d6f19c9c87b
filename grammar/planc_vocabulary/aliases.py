"""Backward-compatible aliases for the renamed public API of `planc_vocabulary`.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

MODULES: dict[str, str] = {}

NAMES: dict[str, dict[str, str]] = {
    "planc_vocabulary": {
        "CERTAIN_KEYS": "planc_vocabulary.parameter_roles:CERTAIN_KEYS",
        "Meaning": "planc_vocabulary.operation_semantics:Meaning",
        "PROTOCOLS": "planc_vocabulary.protocols:PROTOCOLS",
        "Protocol": "planc_vocabulary.protocols:Protocol",
        "ROLES": "planc_vocabulary.parameter_roles:ROLES",
        "Role": "planc_vocabulary.parameter_roles:Role",
        "STEPS": "planc_vocabulary.operation_verbs:STEPS",
        "VALUES": "planc_vocabulary.operation_semantics:VALUES",
        "VERBS": "planc_vocabulary.operation_verbs:VERBS",
        "Verb": "planc_vocabulary.operation_verbs:Verb",
        "by_names": "planc_vocabulary.operation_semantics:infer_from_names",
        "protocol_called": "planc_vocabulary.protocols:get_protocol",
        "read_meaning": "planc_vocabulary.operation_semantics:parse_meaning",
        "role_called": "planc_vocabulary.parameter_roles:implied_role",
        "verb_called": "planc_vocabulary.operation_verbs:canonical_verb",
    },
    "planc_vocabulary.faults": {"FaultWord": "FaultDefinition", "SENT": "SENDABLE_SIGNALS"},
    "planc_vocabulary.protocols": {"brought": "plugin_protocol", "protocol_called": "get_protocol"},
}

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "planc_vocabulary.faults": {
        "FaultDefinition": {"ability": "capability", "deadly": "may_kill", "told": "render"}
    },
    "planc_vocabulary.protocols": {"Protocol": {"wire": "transport"}},
}


def install() -> None:
    AliasFinder(MODULES, NAMES, MEMBERS).install()
