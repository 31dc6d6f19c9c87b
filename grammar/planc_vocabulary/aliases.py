"""Former names of the public Python API of `planc_vocabulary`, which keep working.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

MODULES: dict[str, str] = {}

NAMES: dict[str, dict[str, str]] = {
    "planc_vocabulary": {
        "by_names": "infer_from_names",
        "protocol_called": "get_protocol",
        "read_meaning": "parse_meaning",
        "role_called": "implied_role",
        "verb_called": "canonical_verb",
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
