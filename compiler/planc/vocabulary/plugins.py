"""Discovery of plug-in names from entry points, without importing any plug-in."""

lazy from importlib.metadata import entry_points


def plugin_names(group: str) -> tuple[str, ...]:
    """Return the sorted names of the entry points in a group, from package metadata."""
    return tuple(sorted({point.name for point in entry_points(group=group)}))
