"""The secrets of one run: their sources before it starts, and their masking when it has ended."""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host import optional_parts
from planc_host.kept_secrets import export_kept_secrets
from planc_host.private_folders import parent_of_private_folders
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.issued_tokens import tokens_in_log
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.private_env_files import private_values
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.sealing import seal


def collect_secrets(config: ScenarioConfig) -> None:
    export_kept_secrets(config.root)
    public = [str(config.output.absolute()), str(parent_of_private_folders())]
    with suppress(OSError):
        public.append((config.root / config.declaration.plan.source).read_text("utf-8", "replace"))
    SECRETS.begin_scenario(public)
    add_private_files(config)


def add_private_files(config: ScenarioConfig) -> None:
    # A search of the whole project would take longer than a small simulation.
    is_real = not traits_of(config.options.backend).simulated
    SECRETS.add(
        private_values(
            config.root,
            config.plan_folder,
            searches_below=is_real,
            is_read_by_compose=lambda path: optional_parts.is_env_file_of_stack(config, path),
        )
    )


def with_masked_progress(config: ScenarioConfig) -> ScenarioConfig:
    if (listener := config.options.progress) is None:
        return config

    def report(event: Any) -> None:
        # The body of a scenario may name further variables while it runs.
        redactor = SECRETS.redactor()
        listener(redactor.data(event) if redactor else event)

    return replace(config, options=replace(config.options, progress=report))


def mask_run(folder: Path, notes: RunNotes) -> bool:
    """Mask the files of a run that has ended, and return whether its summary may have changed."""
    for log in filter(Path.is_file, (*folder.glob("logs/*"), *folder.glob("*.log"))):
        SECRETS.add(tokens_in_log(log))
    was_masked = seal(folder, redactor := SECRETS.redactor())
    # This comes second, so that a secret has one number in the history and in the record.
    notes.accounts.credentials.file(folder / RECORD)
    # The joint summary quotes these errors, and is written after the folder has been redacted.
    notes.errors = Counter(redactor.data(list(notes.errors.elements())))
    return was_masked
