"""Results of plans that are gone: build servers collect every junit.xml that they find."""

from __future__ import annotations

import json
import os
from pathlib import Path

JUNIT = "junit.xml"
SCENARIOS = "scenarios"


def remove_stale_junit(reports: Path, root: Path) -> None:
    """Remove the junit.xml of each plan below a reports' folder whose file is not there any more.

    What else its last run left can still be read; the index says that it is of an earlier run.
    """
    for here, folders, files in os.walk(reports):
        if SCENARIOS not in folders:
            continue
        folders.remove(SCENARIOS)
        if JUNIT in files and _is_gone(Path(here), root):
            Path(here, JUNIT).unlink(missing_ok=True)


def _is_gone(folder: Path, root: Path) -> bool:
    try:
        source = json.loads((folder / "summary.json").read_text(encoding="utf-8"))["source"]
        return str(source).endswith(".plan") and not (root / source).exists()
    except (OSError, ValueError, KeyError, TypeError):
        return False
