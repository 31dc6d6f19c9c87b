"""The check that a module has the one format version that this release runs."""

import ast
from pathlib import Path

from planc_vocabulary.format_versions import MODULE, OutdatedModule, require_known
from planc_vocabulary.module_header import generated_from


def require_current(module: str, source: str, version: int | None) -> None:
    """Raise OutdatedModule or UnsupportedVersion for the arguments of a module's `planc.plan`.

    A hand-written module need not state a version. Only the first generated ones stated none.
    """
    if version is not None and version >= MODULE:
        require_known(f"the module of {source}", {"version": version}, MODULE)
    elif (is_generated := generated_from(module) is not None) or version is not None:
        raise OutdatedModule(source, is_generated=is_generated)


def require_current_text(module: Path) -> None:
    """Do the same check without an import, which may fail before it reaches `planc.plan`."""
    try:
        tree = ast.parse(module.read_bytes())
    except OSError, SyntaxError, ValueError:
        return
    for node in ast.walk(tree):
        match node:
            case ast.Call(func=ast.Attribute(value=ast.Name(id="planc"), attr="plan")):
                given = {
                    each.arg: each.value.value
                    for each in node.keywords
                    if isinstance(each.value, ast.Constant)
                }
                source, version = given.get("source"), given.get("version")
                if isinstance(source, str) and isinstance(version, int | None):
                    require_current(str(module), source, version)
