"""Registry of the optional parts, which is the core's only way to reach them.

The optional parts are in the folders named `optional`. They import the core freely, but the core
imports none of them. It calls an entry of this module, and that first call imports the part.

The type checker cannot follow an entry, so a caller annotates the result with a type of the core.
tests/acceptance/packaging/test_core.py compares each call with the signature of its target.
"""

from __future__ import annotations

# Every command imports this module, and `typing` would cost it milliseconds.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Entry:
    """A function or a class, written `module:name`, that is imported when it is first used."""

    def __init__(self, target: str) -> None:
        self.target = target

    def load(self) -> Any:
        module, _, name = self.target.partition(":")
        return getattr(__import__(module, fromlist=[name]), name)

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        return self.load()(*arguments, **keywords)


_COMPILER, _RUNTIME = "planc.optional", "planc_runtime.optional"

VERBS = {
    verb: f"{_COMPILER}.cli.verbs.{verb}"
    for verb in ("doctor", "hunt", "init", "kubernetes", "lsp", "mutate", "up")
}
"""The module of each optional subcommand."""

# The engine
controller = Entry(f"{_RUNTIME}.controls.wiring:build_controller")
