"""Removal of Secret values from the files and progress lines that leave the runner pod."""

import asyncio
import base64
import json
import shutil
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from planc_host.secret_variables import credentials_in
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import SECRETS
from planc_runtime.results.masked_files import USERS_FOLDERS, FolderRedactor
from planc_runtime.results.own_records import RecordRedactor
from planc_runtime.results.redaction import Redactor
from planc_runtime.results.sealing import mask_names

MIN_LENGTH = 4
"""A shorter value, such as `1` or `yes`, would mask ordinary data."""
_MIN_LINE = 12
_FLAGS = frozenset({"true", "false", "null", "none"})
_IDENTITY = ("id", "plan_title", "title", "test", "replay")


class SecretFilter:
    def __init__(self) -> None:
        self._values: set[str] = set()
        self._redactor = Redactor()
        self.synced = asyncio.Event()

    def add(self, values: Iterable[str]) -> None:
        found = set(self._values)
        for value in values:
            # Programs also print a value without its line break, or one line of it at a time.
            found |= {each for each in (value, value.strip()) if len(each.strip()) >= MIN_LENGTH}
            found |= {line for line in map(str.strip, value.splitlines()) if len(line) >= _MIN_LINE}
            found |= credentials_in(value)
        found = {each for each in found if each.strip().lower() not in _FLAGS}
        if found != self._values:
            self._values, self._redactor = found, Redactor(found)

    async def follow(self, client: Client) -> None:
        """Add the values of the namespace's Secrets, and keep them after a change or deletion."""
        async for event in client.watch(SECRETS, fields="type!=helm.sh/release.v1"):
            if event.type == "SYNCED":
                self.synced.set()
            for encoded in (event.object.get("data") or {}).values():
                data = base64.b64decode(encoded or "")
                try:
                    self.add([data.decode()])
                except UnicodeDecodeError:
                    self.add([encoded, data.hex(), data.decode(errors="replace")])

    def text(self, text: str) -> str:
        return str(self._redactor.data(text))

    def progress_line(self, line: str) -> str:
        try:
            fields = json.loads(line)
        except ValueError:
            return ""
        return json.dumps(self._record(fields))

    def rename_below(self, scenario: Path) -> None:
        mask_names(scenario, self._redactor)

    def copy(self, source: Path, folder: Path) -> Path | None:
        """Return a redacted copy of a file in a new folder, or None if it cannot be redacted."""
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        target = folder / source.name
        try:
            if source.name in ("summary.json", "run.json") and (data := _object_in(source)):
                # The manifest has only the names of plans and scenarios.
                redacted = data if source.name == "run.json" else self._record(data)
                target.write_text(json.dumps(redacted), encoding="utf-8")
            else:
                shutil.copyfile(source, target)
                below = source.as_posix().rpartition("/scenarios/")[2].split("/")
                is_own = "scenarios" not in source.parts or set(below).isdisjoint(USERS_FOLDERS)
                FolderRedactor(folder, self._redactor, is_own).file(source.name)
        except OSError:
            return None
        return target if target.exists() else None

    def _record(self, fields: dict[str, Any]) -> dict[str, Any]:
        """Reports also find their scenarios by titles, which no Secret can have entered."""
        kept = {name: fields[name] for name in _IDENTITY if name in fields}
        return {**RecordRedactor(self._redactor).record(fields), **kept}


def _object_in(path: Path) -> dict[str, Any] | None:
    """Return the content of one of planc's own records, and None for any other file."""
    try:
        data = json.loads(path.read_bytes())
    except ValueError:
        return None
    own = path.parents[1].name == "scenarios" or "scenarios" not in path.parts
    return data if own and isinstance(data, dict) and "version" in data else None
