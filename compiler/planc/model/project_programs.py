"""The question whether a service runs a program that comes from the project's own files."""

from planc.model.declarations import Service
from planc.model.expressions import Apply
from planc.model.walk import walk


def may_run_project_files(service: Service) -> bool:
    """Return False if a service has no program, or one that only a wheel or package provides."""
    if service.build_command is not None:
        return True
    if service.command is None:
        return False
    forms = [e.form for need in service.needs if need.form == "binary" for e in need.sources]
    names_root = any(isinstance(e, Apply) and e.function == "project" for e in walk(service))
    return not forms or "path" in forms or names_root or service.sandbox or bool(service.cwd)
