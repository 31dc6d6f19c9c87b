"""Lookup of the uid and gid of a container's user in the container's own account files."""

from planc_runtime.backends.docker.engine_client import EngineClient


def user_ids(engine: EngineClient, container: str, user: str) -> tuple[int, int] | None:
    """Return the ids for `USER[:GROUP]`, or None if the engine will report an unknown name."""
    name, _, group = user.partition(":")
    if name.isdecimal() and group.isdecimal():
        return int(name), int(group)
    account = _entry(engine, container, "/etc/passwd", name) or [name, "", name, "0"]
    gid = account[3]
    if group:
        gid = (_entry(engine, container, "/etc/group", group) or [group] * 3)[2]
    return (int(account[2]), int(gid)) if account[2].isdecimal() and gid.isdecimal() else None


def _entry(engine: EngineClient, container: str, path: str, key: str) -> list[str] | None:
    """Return the fields of the line that has this name or id."""
    lines = (engine.read_file(container, path) or b"").decode(errors="replace").splitlines()
    rows = (line.split(":") for line in lines)
    return next((row for row in rows if len(row) > 3 and key in (row[0], row[2])), None)
