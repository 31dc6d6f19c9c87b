"""Discovery of the backends that plug-in packages provide."""

from planc.vocabulary.backends import BACKENDS
from planc.vocabulary.plugins import plugin_names

GROUP = "planc.backends"
"""The entry point group under which the runtime finds backends."""


def plugin_backends() -> tuple[str, ...]:
    return tuple(name for name in plugin_names(GROUP) if name not in BACKENDS)
