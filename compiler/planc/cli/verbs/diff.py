"""The command `planc diff`: reports whether edits since a git revision make the test plans weaker
or stronger, without running them.
"""

import argparse
import os
import shlex
import sys
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from planc.cli.arguments import Parser, one_of
from planc.cli.console import colored, print_formatted
from planc.errors import UsageError, suggestion
from planc.exit_status import CLEAN, FINDINGS
from planc.project.plan_paths import SUFFIX
from planc.project.project import Project
from planc.tools.diff.change import LABELS, UNPROVEN
from planc.tools.diff.render import FORMATS, RenderContext, render
lazy from planc.cli.accepted_changes import write_acceptances
lazy from planc.config import ConfigError
lazy from planc.pipeline.diff_snapshots import snapshots
lazy from planc.tools.diff import Comparison, Snapshot, compare
lazy from planc.tools.diff.files.file_trees import Tree
lazy from planc.tools.diff.revisions.git_repository import GitError, Repository

_MIN_PLANS_FOR_PROGRESS = 40
"""The number of plans from which progress is shown on a terminal."""


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "diff",
        "Classify the changes to plans as weaker, stronger, different or neutral. Nothing is run.",
        examples=[
            "planc diff --against main --fail-on unproven",
            'planc diff --against main --accept "the route has moved"',
            "planc diff old.plan new.plan",
        ],
        statuses={FINDINGS: "a change matches --fail-on, or a current plan has errors"},
    )
    parser.paths("with --against, the plans or folders to compare; without it, OLD and NEW")
    parser.add_argument(
        "--against", metavar="REF", help="the branch, tag, commit, folder or file to compare with"
    )
    parser.add_argument("--fail-on", type=_verdicts, default=frozenset(), metavar="VERDICT,...",
                        help="exit with 1 for changes of these kinds: weaker, different, "
                        "code, stronger, neutral, or unproven for all that may weaken the tests "
                        "(default: none)")  # fmt: skip
    parser.add_argument(
        "--accept",
        metavar="REASON",
        help="write a line with this reason for each change that may weaken the tests",
    )
    parser.add_argument("--output-format", "--format", type=one_of("output format", FORMATS),
                        default="text", metavar="|".join(FORMATS),
                        help="the output format (default: text)")  # fmt: skip
    options = parser.read(arguments)
    comparison, context = _compare(options)
    if options.accept is not None:
        written = write_acceptances(_current_root(options), comparison, context, options.accept)
        comparison, context = _compare(options)
        context = replace(context, notes=(*context.notes, *written))
    print_formatted(render(comparison, options.output_format, context), options.output_format)
    return FINDINGS if _failed(comparison, options.fail_on) else CLEAN


def _verdicts(text: str) -> frozenset[str]:
    known = one_of("verdict", [str(each) for each in (*LABELS, UNPROVEN)])
    return frozenset(known(word.strip()) for word in text.split(","))


def _failed(comparison: Comparison, failing: frozenset[str]) -> bool:
    """Return whether a change matches `--fail-on`, or a current plan has errors."""
    if any(each.side == "current" for each in comparison.broken):
        return True
    return any(each.fails(failing) for each in comparison.changes)


def _compare(options: argparse.Namespace) -> tuple[Comparison, RenderContext]:
    paths, against = options.paths, options.against
    if against is None:
        if len(paths) != 2:
            raise UsageError(
                "there is nothing to compare with",
                "planc diff --against main, or two files or folders: planc diff OLD NEW",
            )
        return _compare_paths(paths[0], paths[1], options)
    if _is_commit(against) or not os.path.exists(against):
        return _compare_with_commit(against, paths, options)
    if len(paths) > 1:
        raise UsageError(f"`{against}` is one folder or file, to be compared with one other")
    return _compare_paths(against, paths[0] if paths else ".", options)


def _current_root(options: argparse.Namespace) -> Path:
    if options.against is not None and _is_commit(options.against):
        return Project.of(options.paths).root
    current = options.paths[-1] if options.paths else "."
    return Path(current) if os.path.isdir(current) else Project.of([current]).root


def _is_commit(name: str) -> bool:
    """Return whether git knows this name as a commit, which takes precedence over a folder."""
    try:
        Repository(Project.find().root).version(name)
    except GitError:
        return False
    return True


# --- against a commit ---------------------------------------------------------------------------


def _compare_with_commit(
    against: str, paths: Sequence[str], options: argparse.Namespace
) -> tuple[Comparison, RenderContext]:
    project = Project.of(paths)
    with tempfile.TemporaryDirectory(prefix="planc-diff-") as folder:
        try:
            repository = Repository(project.root)
            version = repository.version(against)
            repository.extract(version, Path(folder))
            wanted = [_relative_path(project, folder, path) for path in paths]
            tree = repository.files(version)
            old, new = _read(folder, str(project.root), old_tree=tree, paths=wanted)
            comparison = compare(old, new)
        except GitError as error:
            raise UsageError(error.message, error.help) from error
        comparison = comparison.only(wanted) if wanted else comparison
        notes = (version.note,) if version.note else ()
        label = (
            against if version.commit.startswith(against) else f"{against} ({version.commit[:10]})"
        )
        return comparison, _context(old, new, options, label, notes)


def _relative_path(project: Project, old: str, path: str) -> str:
    """Return a path relative to the root. It may exist only in the old version."""
    relative = os.path.relpath(os.path.abspath(path), project.root).replace(os.sep, "/")
    if relative == ".." or relative.startswith("../"):
        raise UsageError(f"`{path}` is outside the project", "name plans of this project")
    if not os.path.exists(path) and not os.path.exists(os.path.join(old, relative)):
        known = [each.as_posix() for root in (project.root, Path(old))
                 for each in (p.relative_to(root) for p in root.rglob(f"*{SUFFIX}"))]  # fmt: skip
        raise UsageError(f"there is no `{path}` on either side", suggestion(relative, known))
    return "" if relative == "." else relative


# --- two files, two folders ---------------------------------------------------------------------


def _compare_paths(
    old_path: str, new_path: str, options: argparse.Namespace
) -> tuple[Comparison, RenderContext]:
    for path in (old_path, new_path):
        if not os.path.exists(path):
            raise UsageError(f"there is no `{path}`", "name two files or two folders")
    kinds = {os.path.isdir(path) for path in (old_path, new_path)}
    if len(kinds) > 1:
        raise UsageError("a file cannot be compared with a folder", "planc diff OLD NEW")
    if kinds == {True}:
        old, new = _read(os.path.abspath(old_path), os.path.abspath(new_path))
    else:
        roots = [Project.of([path]).root for path in (old_path, new_path)]
        files = [
            [os.path.relpath(os.path.abspath(path), root).replace(os.sep, "/")]
            for path, root in zip((old_path, new_path), roots, strict=True)
        ]
        old, new = _read(str(roots[0]), str(roots[1]), (files[0], files[1]))
    return compare(old, new), _context(old, new, options, old_path)


def _read(
    old: str,
    new: str,
    files: tuple[list[str], list[str]] | None = None,
    old_tree: Tree | None = None,
    paths: Sequence[str] = (),
) -> tuple[Snapshot, Snapshot]:
    try:
        return snapshots(old, new, _progress(), files=files, old_tree=old_tree, paths=paths)
    except ConfigError as error:
        raise UsageError(str(error)) from error


def _progress() -> Callable[[int, int], None]:
    """Return a callback that shows the progress of reading plans on a terminal."""
    stream = sys.stderr
    is_static = os.environ.get("TERM") == "dumb" or os.environ.get("CI")
    shown = stream.isatty() and not is_static

    def show_progress(done: int, total: int) -> None:
        if shown and total >= _MIN_PLANS_FOR_PROGRESS and (done % 10 == 0 or done == total):
            text = f"\rreading plans: {done} of {total}" if done < total else "\r\x1b[K"
            print(text, end="", file=stream, flush=True)

    return show_progress


def _context(
    old: Snapshot,
    new: Snapshot,
    options: argparse.Namespace,
    against: str,
    notes: tuple[str, ...] = (),
) -> RenderContext:
    base = () if options.against is None else ("--against", options.against)
    return RenderContext(
        root=_current_root(options),
        command=shlex.join(("planc", "diff", *base, *options.paths)),
        against=against,
        failing=options.fail_on,
        notes=notes,
        sources=new.sources,
        former=old.sources,
        color=options.output_format == "text" and colored(sys.stdout),
    )
