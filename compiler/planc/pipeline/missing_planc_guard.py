"""The changes to the generated folder that keep a project's pytest working without planc.

A conftest.py does that. If the project has its own one there, each module skips itself instead.
Neither is a drift: modules that were committed without them are still up to date.
"""

import os
from importlib import resources

from planc.pipeline.module_drift import Drift
from planc_vocabulary.module_header import TOOL_DIRECTIVES, read_module, with_skip
lazy from planc.pipeline.result import Result


def guard_text() -> str:
    text = resources.files("planc.emit").joinpath("templates/without_planc.py").read_text("utf-8")
    header, quotes, rest = text.partition('"""')
    return header + TOOL_DIRECTIVES + quotes + rest


def is_guard(text: str) -> bool:
    """Return whether a conftest.py is that of planc, from whichever release."""
    return text.partition("\n")[0] == guard_text().partition("\n")[0]


def with_guard(result: Result, drifts: list[Drift]) -> list[Drift]:
    """Return the drifts of the modules together with the changes that guard them."""
    modules = [each for each in result.modules if each.text is not None]
    if not modules:
        return drifts
    new = guard_text()
    path = f"{result.config.generated}/conftest.py"
    if not os.path.lexists(os.path.join(result.root, path)):
        return [*drifts, Drift("missing", path, "", "", new)]
    old = read_module(os.path.join(result.root, path)) or ""
    if is_guard(old):
        return drifts if old == new else [*drifts, Drift("stale", path, "", old, new)]
    changes = {each.path: each for each in drifts}
    for module in modules:
        on_disk = read_module(os.path.join(result.root, module.output))
        if on_disk != (text := with_skip(module.text or "")):
            kind = "missing" if on_disk is None else "stale"
            changes[module.output] = Drift(kind, module.output, module.path, on_disk or "", text)
    return list(changes.values())
