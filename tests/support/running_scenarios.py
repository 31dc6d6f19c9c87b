"""Access to the files of scenarios that still run, which are not in the reports yet."""

import os
from pathlib import Path

from planc_host.private_folders import private_paths


def running_files(reports: Path, pattern: str) -> list[Path]:
    """Return the files that match a pattern, in the private folders of a report directory."""
    # Unlike `**`, this walk ignores a folder that a finished scenario replaces meanwhile.
    folders = (Path(folder) for folder, _, _ in os.walk(reports.resolve()))
    outputs = [each for each in folders if each.parent.name == "scenarios"]
    return [e for each in outputs for e in private_paths(each)[0].glob(f"scenarios/*/{pattern}")]
