"""Discovery of plug-in names from entry points, without importing any plug-in."""

from __future__ import annotations


def plugin_names(group: str) -> tuple[str, ...]:
    """Return the sorted names of the entry points in a group, from package metadata."""
    # This import costs as much as parsing a plan, and only names that are not built in need it.
    from importlib.metadata import entry_points

    return tuple(sorted({point.name for point in entry_points(group=group)}))
