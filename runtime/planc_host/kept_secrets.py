"""The recorded secrets that `planc init` keeps for the later runs of a project on this machine.

Each project has a file such as `~/.local/state/planc/secrets/shop-1f0c5a7e93b2d486.json`, which
maps variables to values. A variable of the real environment takes precedence.
"""

import hashlib
import json
import os
from pathlib import Path

_exported: dict[str, str] = {}


def secrets_file(root: Path) -> Path:
    base, root = os.environ.get("XDG_STATE_HOME", ""), root.resolve()
    state = base if os.path.isabs(base) else os.path.expanduser("~/.local/state")
    digest = hashlib.sha256(os.fsencode(root)).hexdigest()[:16]
    return Path(state, "planc", "secrets", f"{root.name[:40]}-{digest}.json")


def kept_secrets(root: Path) -> dict[str, str]:
    """A damaged file counts as empty, so that a run names the variable that it lacks."""
    try:
        found = json.loads(secrets_file(root).read_bytes())
    except OSError, ValueError:
        return {}
    if not isinstance(found, dict):
        return {}
    texts = {name: value for name, value in found.items() if isinstance(value, str)}
    return {name: text for name, text in texts.items() if name.isidentifier() and "\0" not in text}


def export_kept_secrets(root: Path) -> None:
    """Set a project's variables in place of another's. Subprocesses and Compose need them too."""
    while _exported:
        name, value = _exported.popitem()
        if os.environ.get(name) == value:
            del os.environ[name]
    _exported.update((k, v) for k, v in kept_secrets(root).items() if k not in os.environ)
    os.environ.update(_exported)
