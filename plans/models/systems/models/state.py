"""The coordinator's durable state in one file: models, jobs and the token key."""

from __future__ import annotations

import json
import os
import secrets
from pathlib import Path
from typing import Any


class State:
    def __init__(self, path: Path) -> None:
        self._path = path
        kept = json.loads(path.read_text()) if path.exists() else {}
        self.models: dict[str, dict[str, Any]] = kept.get("models", {})
        """Name -> size and sha256; the models themselves are next to this file."""
        self.jobs: dict[str, dict[str, Any]] = kept.get("jobs", {})
        self.secret: str = kept.get("secret") or secrets.token_hex(32)
        self.save()

    def save(self) -> None:
        """Replace the file atomically."""
        draft = self._path.with_suffix(".new")
        kept = {"models": self.models, "jobs": self.jobs, "secret": self.secret}
        with open(draft, "w") as file:
            json.dump(kept, file)
            file.flush()
            os.fsync(file.fileno())
        os.replace(draft, self._path)
