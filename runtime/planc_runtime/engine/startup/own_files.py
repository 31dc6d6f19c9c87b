"""Recognition of the files that a project has only because it uses planc."""

import os
from pathlib import Path

from planc_runtime.session.project_settings import FILES, read_settings


class OwnFiles:
    def __init__(self, root: Path) -> None:
        settings = read_settings(root)
        plans = Path(os.path.normpath(root / str(settings.get("plans", "plans"))))
        self._files = {root / name for name in FILES}
        self._plans = f"{plans}{os.sep}"
        # A folder that is not configured, or that contains the plans, may hold the application.
        named = (settings[each] for each in ("generated", "reports") if each in settings)
        folders = (f"{os.path.normpath(root / str(each))}{os.sep}" for each in named)
        self._outputs = tuple(each for each in folders if not self._plans.startswith(each))

    def includes(self, path: Path) -> bool:
        if (text := f"{path}{os.sep}").startswith(self._outputs) or path in self._files:
            return True
        if not text.startswith(self._plans) or path.is_symlink():
            return False
        return (
            any(path.glob("*.plan"))
            if path.is_dir()
            else path.name.endswith((".plan", ".plan.sum"))
        )
