"""Semantic analysis of the HTTP status codes that a client declares as success or as "not
found".
"""

import re

from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n

_FINAL_STATUS = re.compile(r"[2-5]\d\d")
_HELP_FOR_OTHER_PROTOCOLS = {
    "ok on": "use the response in the operation's `returns`",
    "absent on": "write a condition instead: `absent when ...`",
}


def declared_statuses(body: SettingsBlock, client: n.Client) -> dict[str, tuple[int, ...]]:
    """Return the statuses of `ok on` and `absent on`, by their fields in the model."""
    report = body.resolver.problems.report
    setting_by_status = {
        name.id: setting for setting in ("fail on", "unknown on") for name in body.ids_of(setting)
    }
    statuses_by_field: dict[str, tuple[int, ...]] = {}
    for setting, alternative in _HELP_FOR_OTHER_PROTOCOLS.items():
        statuses = []
        for name in body.ids(setting):
            if client.protocol != "http":
                message = (
                    f"`{setting}` applies only to clients over http, but this client is over "
                    f"{client.protocol}"
                )
                report("foreign-setting", name.span, message, help=alternative)
                break
            if not _FINAL_STATUS.fullmatch(name.id):
                message = f"`{setting}` takes single HTTP statuses, and `{name.id}` is not one"
                example = 202 if setting == "ok on" else 404
                report("unknown-outcome", name.span, message, help=f"write `{setting} {example}`")
            elif setting_by_status.setdefault(name.id, setting) != setting:
                message = (
                    f"`{name.id}` cannot be in both `{setting_by_status[name.id]}` and `{setting}`"
                )
                report("outcome-twice", name.span, message, help="remove it from one of them")
            else:
                statuses.append(int(name.id))
        statuses_by_field[setting.replace(" ", "_")] = tuple(statuses)
    return statuses_by_field
