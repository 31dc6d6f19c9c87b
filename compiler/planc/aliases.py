"""Former names of the public Python API of `planc`, which keep working.

`AliasFinder` describes the tables. docs/reference/python-api.md lists the current names.
"""

from planc_vocabulary.aliasing import AliasFinder

MODULES: dict[str, str] = {}

NAMES: dict[str, dict[str, str]] = {
    "planc.syntax.nodes": {"Ending": "CallOutcome", "Turn": "ScheduleStep"}
}

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "planc.syntax.nodes": {"ClientTls": {"shown": "certificate"}}
}


def install() -> None:
    AliasFinder(MODULES, NAMES, MEMBERS).install()
