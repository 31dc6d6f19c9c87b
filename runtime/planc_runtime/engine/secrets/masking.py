"""The secrets of one run: their sources before it starts, and their masking when it has ended."""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.kept_secrets import export_kept_secrets
from planc_host.private_folders import parent_of_private_folders
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.issued_tokens import tokens_in_log
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.secrets.env_file_search import env_files
from planc_runtime.engine.secrets.private_env_files import private_values
from planc_runtime.engine.state.run_notes import RunNotes
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.results.masked_files import FolderRedactor, computed_numbers_in
from planc_runtime.results.own_records import RecordRedactor, literals_of
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.sealing import seal


def collect_secrets(config: ScenarioConfig) -> None:
    export_kept_secrets(config.root)
    public = [str(config.output.absolute()), str(parent_of_private_folders())]
    with suppress(OSError):
        plan = (config.root / config.declaration.plan.source).read_text("utf-8", "replace")
        public.append(literals_of(plan))
    SECRETS.begin_scenario(public)
    is_simulated = traits_of(config.options.backend).simulated
    # A search of a large project would take longer than a small simulation.
    add_private_files(config, run_id=config.options.run_id if is_simulated else "")


def add_private_files(config: ScenarioConfig, run_id: str = "") -> None:
    """Search the project, unless the command with a `run_id` has. Raises CannotRun."""
    files = env_files(config.root, config.plan_folder, run_id)
    has_containers = traits_of(config.options.backend).compose
    SECRETS.add(private_values(files, config.root, has_containers=has_containers))


def with_masked_progress(config: ScenarioConfig) -> ScenarioConfig:
    if (listener := config.options.progress) is None:
        return config

    def report(event: Any) -> None:
        # The body of a scenario may name further variables while it runs.
        listener(RecordRedactor(SECRETS.redactor()).record(event))

    return replace(config, options=replace(config.options, progress=report))


def mask_run(folder: Path, notes: RunNotes) -> bool:
    """Mask the files of a run that has ended, and return whether its summary may have changed."""
    SECRETS.read_journal()
    for log in filter(Path.is_file, (*folder.glob("logs/*"), *folder.glob("*.log"))):
        SECRETS.add_issued(tokens_in_log(log))
    if SECRETS.has_issued_numbers:
        SECRETS.settle_numbers(computed_numbers_in(folder))
    was_masked = seal(folder, redactor := SECRETS.redactor())
    # This comes second, so that a secret has one number in the history and in the record.
    FolderRedactor(folder, notes.accounts.credentials).file(RECORD)
    # The joint summary quotes these errors, and is written after the folder has been redacted.
    notes.errors = Counter(redactor.data(list(notes.errors.elements())))
    return was_masked
