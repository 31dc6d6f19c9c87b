"""Merging of the report folders of CI jobs into one run, for `planc run --merge`.

The folders are only read. All checks come before the first write, and raise UsageError.
"""

import json
import os
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.errors import UsageError, flag_of
from planc.execution.runner.report_dir import LOG, as_usage_error
from planc.execution.runner.result import NO_TESTS, RunProgress, RunResult
from planc.execution.runner.source_comparison import require_same_sources
from planc_host.source_snapshot import SourceSnapshot
from planc_host.written_files.changes import copy_listed
from planc_host.written_files.listing import announce
from planc_runtime.report import WORST_FIRST, read_run
from planc_runtime.results.manifest import (
    DID_NOT_RUN,
    SOURCES,
    Job,
    OmittedScenario,
    PhaseSummary,
    RunManifest,
    begin_run,
    read_manifest,
    read_sources,
    write_manifest,
)
from planc_runtime.results.merge import relocate_paths
from planc_runtime.results.progress_messages import ErrorInTest
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.results.write_errors import explain_write_errors
from planc_vocabulary.phrases import noun_for

_OWN_FOLDERS = "download each job's whole report into a folder of its own, and name them all"
_SAME_COMMAND = "run all jobs on one commit, with the same options and pytest settings"


@dataclass(frozen=True)
class JobFolder:
    path: Path
    manifest: RunManifest
    job: Job
    sources: SourceSnapshot


def read_jobs(paths: Sequence[Path], target: Path) -> list[JobFolder]:
    """Return the jobs in these folders, if together they are exactly one run."""
    parts = [_read(path, target) for path in paths]
    parts.sort(key=lambda each: each.job.shard or (0, 0))
    for part in parts[1:]:
        for difference in _differences(parts[0].job, part.job):
            raise UsageError(
                f"the jobs in {parts[0].path} and {part.path} differ in {difference}", _SAME_COMMAND
            )
    _require_all_shards(parts)
    _require_each_scenario_once(parts)
    return parts


def require_plans(parts: Sequence[JobFolder], digests: Mapping[str, str]) -> None:
    """Require that the jobs ran the plans of this checkout, from which the gates are evaluated."""
    for part in parts:
        for source, digest in part.job.plans.items():
            if digests.get(source) != digest:
                raise UsageError(
                    f"the job in {part.path} ran another version of {source}",
                    "merge in a checkout of the jobs' commit, with their version of planc",
                )


def require_sources(parts: Sequence[JobFolder], checkout: SourceSnapshot) -> list[str]:
    """Require that the jobs tested this checkout, and return notes on what was not compared."""
    return require_same_sources({each.path: each.sources for each in parts}, checkout)


def merge_jobs(parts: Sequence[JobFolder], reports: Path) -> RunResult:
    """Make the jobs the last run of `reports`. The caller reads the outcomes from there."""
    jobs = [each.job for each in parts]
    manifest = RunManifest(
        plans=sorted({*each.manifest.plans for each in parts}),
        did_not_run=_omitted(parts),
        phases=_phases(parts),
        new_baseline=any(each.manifest.new_baseline for each in parts),
    )
    with as_usage_error(), explain_write_errors(reports):
        begin_run(reports, manifest.plans)
        write_manifest(reports, RunManifest(because="the merge of the jobs did not finish"))
        for part in parts:
            for name in part.job.scenarios:
                copy_listed(part.path / name, reports / name, _unreadable)
                relocate_paths(reports / name, _in_json(part.job.reports), _in_json(str(reports)))
        logs = (each.path / LOG for each in parts)
        announce(reports / LOG)
        (reports / LOG).write_bytes(b"".join(each.read_bytes() for each in logs if each.is_file()))
        write_manifest(reports, manifest)
    progress = RunProgress(
        expected=sum(len(each.scenarios) for each in jobs) or None,
        test_errors=list(dict.fromkeys(ErrorInTest(*e) for job in jobs for e in job.test_errors)),
        finished=True,
    )
    status = max((each.status for each in jobs if each.status != NO_TESTS), default=NO_TESTS)
    return RunResult(status, progress, max(each.wall for each in jobs), interrupted=False)


def _read(path: Path, target: Path) -> JobFolder:
    if path.resolve() == target.resolve():
        raise UsageError(
            f"the merged report would replace the job in {path}",
            "write it elsewhere: --reports DIR",
        )
    manifest = read_manifest(path)
    if manifest is None:
        raise UsageError(f"{path} is not the report folder of a job", _OWN_FOLDERS)
    if (job := manifest.job) is None or not job.sources:
        cause = (
            manifest.because or "it was interrupted, or it was not a `planc run` of this version"
        )
        raise UsageError(f"the job in {path} did not finish: {cause}", "run that job again")
    folders = (each.folder for each in read_run(path).scenarios)
    found = {each.relative_to(path).as_posix() for each in folders if ScenarioSummary.find(each)}
    if lost := set(job.scenarios) - found:
        raise UsageError(f"{path} lacks the result {min(lost)}", _OWN_FOLDERS)
    if foreign := found - set(job.scenarios):
        raise UsageError(f"{path} has the result {min(foreign)} of another job", _OWN_FOLDERS)
    if (sources := read_sources(path, job)) is None:
        raise UsageError(f"{path} lacks the {SOURCES} of its job", _OWN_FOLDERS)
    return JobFolder(path, manifest, job, SourceSnapshot.decode(sources))


def _differences(one: Job, other: Job) -> Iterator[str]:
    counts = [each.shard[1] if each.shard else "none" for each in (one, other)]
    if counts[0] != counts[1]:
        yield f"the number of shards: {counts[0]} and {counts[1]}"
    # Jobs that are not shards divide the scenarios by their selections.
    first, second = (e.conditions | (e.selection if e.shard else {}) for e in (one, other))
    for name, value in first.items():
        if value != second.get(name):
            values = ("not set" if each is None else each for each in (value, second.get(name)))
            yield f"`{flag_of(name)}`: {' and '.join(map(str, values))}"
    if one.shard and (plans := one.plans.items() ^ other.plans.items()):
        yield f"the plan {min(plans)[0]}"
    if one.shard and one.tests != other.tests:
        yield "the selected scenarios"


def _require_all_shards(parts: Sequence[JobFolder]) -> None:
    found: dict[int, Path] = {}
    count = 0
    for part in parts:
        if part.job.shard:
            number, count = part.job.shard
            if number in found:
                raise UsageError(
                    f"shard {number}/{count} is both in {found[number]} and in {part.path}",
                    "name each shard once",
                )
            found[number] = part.path
    if missing := [f"{n}/{count}" for n in range(1, count + 1) if n not in found]:
        raise UsageError(
            f"missing {noun_for(len(missing), 'shard')}: {', '.join(missing)}", _OWN_FOLDERS
        )


def _require_each_scenario_once(parts: Sequence[JobFolder]) -> None:
    """Equal options do not prove equal selections, because pytest's plug-ins select too."""
    owners: dict[str, JobFolder] = {}
    for part in parts:
        for name in _selected(part):
            if (owner := owners.setdefault(name, part)) is not part:
                raise UsageError(
                    f"{name} is both in {owner.path} and in {part.path}",
                    "give each scenario to one job, as `--shard` does",
                )
    for part in parts:
        if part.job.shard:
            for row in part.manifest.did_not_run:
                is_selected = bool(row.because or row.shard)
                if any((name in owners) != is_selected for name in row.folders):
                    raise UsageError(
                        f"the shards disagree on whether {row.line} is selected", _SAME_COMMAND
                    )


def _selected(part: JobFolder) -> list[str]:
    unreached = (name for row in part.manifest.not_reached() for name in row.folders)
    return [*part.job.scenarios, *unreached]


def _omitted(parts: Sequence[JobFolder]) -> list[OmittedScenario]:
    """Return the scenarios that no job ran, each once."""
    selected = {*_selected(part) for part in parts}
    rows = {
        (row.plan, row.line, row.title, *row.folders): row
        for part in parts
        for row in part.manifest.did_not_run
        if row.because or selected.isdisjoint(row.folders)
    }
    return list(rows.values())


def _phases(parts: Sequence[JobFolder]) -> list[PhaseSummary]:
    order = [str(each) for each in WORST_FIRST]
    order.insert(order.index("inconclusive"), DID_NOT_RUN)
    by_name: dict[str, list[PhaseSummary]] = {}
    for part in parts:
        for phase in part.manifest.phases:
            by_name.setdefault(phase.name, []).append(phase)
    return [
        PhaseSummary(
            name=name,
            verdict=next((v for v in order if v in {e.verdict for e in same}), same[0].verdict),
            counts=sum((Counter(each.counts) for each in same), Counter[str]()),
        )
        for name, same in by_name.items()
    ]


def _unreadable(folder: str, names: list[str]) -> list[str]:
    """Return what cannot be copied from the data of nodes: sockets, and files of other users."""
    paths = (Path(folder, name) for name in names)
    return [e.name for e in paths if not (os.access(e, os.R_OK) and (e.is_file() or e.is_dir()))]


def _in_json(folder: str) -> str:
    return json.dumps(folder + os.sep, ensure_ascii=False)[1:-1]
