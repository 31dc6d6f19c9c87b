"""The options of `planc run` that cannot be combined, or that have no effect together."""

import importlib.util
from collections.abc import Iterator, Mapping, Sequence
lazy import argparse

from planc.cli.arguments import require_opt_in
from planc.cli.run_options import has_xdist_workers
from planc.errors import UsageError
lazy from planc_host.program_lookup import install_wheels

SHRINKING_BACKENDS = ("sim", "local", "docker")
"""The backends on which each run of the shrinker gets a new cluster on this host."""

# Each table gives a flag, and the flags that conflict with it.
_EXCLUDED_IN_JOBS = {
    "--calls": ("--merge", "--shard"),
    "--hold": ("--merge", "--watch", "--dask", "--pdb", "-n"),
    "--shard": ("--merge", "--watch", "--lf", "--check-determinism"),
    "--merge": (
        "--watch", "--lf", "--check-determinism", "--dask", "--pdb", "--shrink", "--new-baseline",
        "--dry-run",
    ),
}  # fmt: skip
"""They are checked before the project is read, because a merge needs none."""
_EXCLUDED = {"--control": ("--plant", "--shrink", "--new-baseline", "--coverage")}
_ONLY_ON_THIS_HOST = {
    "--dask": (
        "--watch", "--pdb", "--check-determinism", "--phases", "--new-baseline", "--allow-host",
    ),
}  # fmt: skip
_IGNORED = {
    "--watch": ("--shrink", "--phases"),
    "--check-determinism": ("--shrink",),
}
_ATTRIBUTES = {"--allow-host": "allow_hosts"}
"""The flags whose values argparse stores under another name."""


def reject_job_conflicts(options: argparse.Namespace, extra: Sequence[str]) -> None:
    """Raise UsageError for options that make no sense for a part of a run, or for a merge."""
    _reject_excluded(options, _EXCLUDED_IN_JOBS)
    if options.merge and (options.paths or extra):
        raise UsageError(
            "`--merge` takes no plans and no arguments for pytest", "pass them to the jobs"
        )


def reject_conflicts(options: argparse.Namespace) -> None:
    """Raise UsageError for options that cannot be combined."""
    _reject_wrong_backend(options)
    _reject_excluded(options, _EXCLUDED)
    for remote, flag in _given_pairs(options, _ONLY_ON_THIS_HOST):
        raise UsageError(
            f"`{flag}` needs the whole run on this host", f"leave out `{remote}` or `{flag}`"
        )
    if options.n:
        _require_xdist()
    if options.pdb and has_xdist_workers(options):
        raise UsageError("several processes cannot share a debugger", "leave out `-n`")
    if options.watch and options.check_determinism:
        raise UsageError(
            "`--watch` runs each scenario only once", "leave out `--check-determinism`"
        )


def ignored_options(options: argparse.Namespace) -> Iterator[str]:
    """Yield a warning for each option that another option overrides."""
    for mode, flag in _given_pairs(options, _IGNORED):
        yield f"`{flag}` has no effect with `{mode}`"


def _reject_wrong_backend(options: argparse.Namespace) -> None:
    require_opt_in([options.on], options.allow_hosts)
    if options.check_determinism and options.on != "sim":
        raise UsageError(
            f"runs on {options.on} are not reproducible", "`--check-determinism` is for --on sim"
        )
    if options.shrink and options.on not in SHRINKING_BACKENDS:
        raise UsageError(
            f"a failure cannot be shrunk on {options.on}",
            f"`--shrink` is for --on {', '.join(SHRINKING_BACKENDS)}",
        )
    if options.simulator and options.on != "sim":
        raise UsageError(f"{options.on} has no simulator", "`--simulator` is for --on sim")


def _reject_excluded(options: argparse.Namespace, table: Mapping[str, Sequence[str]]) -> None:
    for mode, flag in _given_pairs(options, table):
        raise UsageError(f"`{flag}` cannot be combined with `{mode}`", "leave out one")


def _given_pairs(
    options: argparse.Namespace, table: Mapping[str, Sequence[str]]
) -> Iterator[tuple[str, str]]:
    """Yield the pairs of a table of which the user has given both flags."""
    for mode, flags in table.items():
        if _is_given(options, mode):
            yield from ((mode, flag) for flag in flags if _is_given(options, flag))


def _is_given(options: argparse.Namespace, flag: str) -> bool:
    return bool(getattr(options, _ATTRIBUTES.get(flag, flag.lstrip("-").replace("-", "_"))))


def _require_xdist() -> None:
    """Raise UsageError if pytest-xdist is missing from the environment."""
    if importlib.util.find_spec("xdist") is None:
        raise UsageError("`-n` needs pytest-xdist", install_wheels("pytest-xdist"))
