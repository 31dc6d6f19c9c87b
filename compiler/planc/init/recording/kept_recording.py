"""The private copy of a project's last live recording, which is next to its secrets."""

import json
from contextlib import suppress
from dataclasses import astuple, replace
from datetime import datetime
from pathlib import Path
from typing import Any

from planc.init.private_files import write_privately
from planc.init.recording.entry_points import service_ports
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    Recording,
    SentRequest,
)
from planc_formats.compose.stack import Stack
from planc_host.kept_secrets import secrets_file

_VERSION = 1


class KeptRecording:
    def __init__(self, root: Path) -> None:
        self._root = root
        self.file = secrets_file(root).with_suffix(".recording")
        self._mark = self.file.with_suffix(".unused")

    @property
    def is_unused(self) -> bool:
        """Whether `planc init` has ended before all of its plans were written."""
        return self._mark.exists()

    def mark_used(self) -> None:
        with suppress(OSError):
            self._mark.unlink()

    def write(self, recording: Recording) -> str:
        """Return the reason if the recording cannot be kept."""
        document = {
            "version": _VERSION,
            "made_at": recording.made_at.isoformat(),
            "notes": recording.notes,
            "failure": recording.failure,
            "exchanges": [astuple(exchange) for exchange in recording.exchanges],
        }
        text = json.dumps(document, default=lambda body: body.decode("latin-1"))
        return write_privately(self._root, self.file, text) or write_privately(
            self._root, self._mark, ""
        )

    def read(self) -> Recording | None:
        """A damaged file counts as none."""
        with suppress(OSError, ValueError, LookupError, TypeError):
            document = json.loads(self.file.read_bytes())
            if document["version"] == _VERSION:
                exchanges = [_exchange(*parts) for parts in document["exchanges"]]
                made_at = datetime.fromisoformat(document["made_at"])
                failure = document.get("failure", "")
                return Recording(exchanges, document["notes"], made_at, failure=failure)
        return None


def _exchange(entry_point: list[Any], request: list[Any], answer: list[Any], name: str) -> Exchange:
    method, target, sent_headers, body = request
    status, headers, text = answer
    sent = SentRequest(method, target, tuple(map(tuple, sent_headers)), body.encode("latin-1"))
    return Exchange(
        EntryPoint(*entry_point), sent, Answer(status, tuple(map(tuple, headers)), text), name
    )


def at_present_ports(recording: Recording, stack: Stack) -> Recording:
    """Another option may have moved the service to another port."""
    present = service_ports(stack)
    ports = {(service_port.service, service_port.port) for service_port in present}
    exchanges = [
        exchange
        if (exchange.entry_point.service, exchange.entry_point.port) in ports
        else replace(exchange, entry_point=present[0].entry_point())
        for exchange in recording.exchanges
    ]
    return replace(recording, exchanges=exchanges)
