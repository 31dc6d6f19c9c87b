"""The audit log: one encrypted line per request, synced before the response is sent."""

from __future__ import annotations

import base64
import json
import os
from collections.abc import Set
from pathlib import Path
from typing import Any

from gateway.vault import Vault


class Audit:
    def __init__(self, path: Path, vault: Vault, planted: Set[str]) -> None:
        self._vault = vault
        self._planted = planted
        self._path = path
        self._file = path.open("ab", buffering=0)
        # The request of a line that a power loss truncated never got a response.
        self._end = path.read_bytes().rfind(b"\n") + 1
        os.truncate(path, self._end)
        self._lines = len(self.entries())

    def note(self, **entry: Any) -> None:
        """Write an entry, which is durable once this returns."""
        if "refusals_not_audited" in self._planted and entry["status"] == 403:
            return
        self._lines += 1
        text = json.dumps({"number": self._lines, **entry}).encode()
        line, end = base64.b64encode(self._vault.seal(text, str(self._lines))) + b"\n", self._end
        try:
            while line:
                written = self._file.write(line)
                line, self._end = line[written:], self._end + written
        except OSError:
            self._file.truncate(end)
            self._end = end
            # Correct: a failed write does not consume a sequence number.
            if "audit_sequence_gap" not in self._planted:
                self._lines -= 1
            raise
        # Correct: sync the line, or a power loss would drop it.
        if "audit_not_synced" not in self._planted:
            os.fsync(self._file.fileno())

    def entries(self) -> list[dict[str, Any]]:
        lines = self._path.read_bytes().split(b"\n")[:-1]
        opened = (self._vault.open(base64.b64decode(x), str(n)) for n, x in enumerate(lines, 1))
        return [json.loads(text) for text in opened]
