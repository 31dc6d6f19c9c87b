"""The command `planc fmt`: formats plans in the canonical style."""

import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import zip_longest
from pathlib import Path
from typing import TextIO
lazy import difflib

from planc.cli.arguments import HUMAN_FORMATS, Parser
from planc.cli.console import colored, print_formatted
from planc.config import find_root
from planc.diagnostics import Diagnostic, Diagnostics
from planc.diagnostics.render import render
from planc.errors import UsageError
from planc.exit_status import CLEAN, FINDINGS
from planc.project.plan_writer import rewrite
from planc.project.project import Project
from planc.source import SourceFile, load
from planc.source.load import decode
from planc.tools.format import NotFormatted, format_file
from planc_vocabulary.phrases import plural
lazy from planc.pipeline.certain_fixes import with_advice

STANDARD_INPUT = "<stdin>"


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "fmt",
        "Format plans in the canonical style.",
        examples=["planc fmt", "planc fmt --check plans/", "planc fmt - < in.plan > out.plan"],
        statuses={FINDINGS: "a plan cannot be parsed; with --check or --diff, one would change"},
    )
    parser.paths("plan files or folders, or - for standard input (default: plans/)")
    parser.add_argument(
        "--check",
        action="store_true",
        help="write nothing, and exit with 1 if a plan is not formatted",
    )
    parser.add_argument(
        "--diff", action="store_true", help="write nothing, and print the changes as a unified diff"
    )
    parser.add_argument(
        "--stdin-filename",
        metavar="NAME",
        help="the file name that diagnostics use for standard input",
    )
    parser.output_format()
    options = parser.read(arguments)
    if options.diff and options.output_format not in HUMAN_FORMATS:
        raise UsageError(
            f"--diff cannot be combined with the output format {options.output_format}",
            f"planc fmt --check --output-format {options.output_format}",
        )
    formatting = _Formatting(options.check, options.diff, options.output_format)
    if "-" in options.paths:
        if options.paths != ["-"]:
            raise UsageError(
                "`-` cannot be combined with other paths", "planc fmt - < in.plan > out.plan"
            )
        return formatting.standard_input(options.stdin_filename or STANDARD_INPUT)
    if options.stdin_filename is not None:
        raise UsageError(
            "--stdin-filename names standard input, and `-` is missing",
            f"planc fmt - --stdin-filename {options.stdin_filename} < {options.stdin_filename}",
        )
    return formatting.files(options.paths)


class _Formatting:
    """Formats many files, and continues after a file with errors."""

    def __init__(self, check: bool, diff: bool, output_format: str) -> None:
        self.check = check
        self.diff = diff
        self.output_format = output_format
        self.human_readable = output_format in HUMAN_FORMATS
        self.changed = 0
        self.found: list[Diagnostic] = []
        self.sources: dict[str, SourceFile] = {}

    def files(self, paths: Sequence[str]) -> int:
        project = Project.of(paths)
        files = project.files(paths)
        for path in files:
            source = load(path, project.root)
            # The parser reports why a file is unreadable.
            before = path.read_bytes() if path.is_file() else b""
            text = self._formatted(source, before, project)
            if text is not None and not (self.check or self.diff):
                rewrite(path, text)
                self._print_status(f"formatted {source.path}")
        self._show(sys.stdout, project.root)
        if self.human_readable and not self.diff:
            changed = "would change" if self.check else "changed"
            print(f"{plural(len(files), 'file')}, {self.changed} {changed}")
        return self._status

    def standard_input(self, name: str) -> int:
        """Format standard input. Nothing is written if it cannot be parsed."""
        before = sys.stdin.buffer.read()
        source = decode(before, name)
        text = self._formatted(source, before)
        self._show(sys.stderr if self.human_readable else sys.stdout)
        if not (self.check or self.diff or self.found):
            sys.stdout.flush()
            with suppress(BrokenPipeError):
                sys.stdout.buffer.write(before if text is None else text.encode())
        return self._status

    def _formatted(
        self, source: SourceFile, before: bytes, project: Project | None = None
    ) -> str | None:
        """Return the formatted text, or None if it is unchanged or cannot be parsed."""
        self.sources[source.path] = source
        try:
            text = format_file(source)
        except NotFormatted as error:
            root = project.root if project else find_root(".")
            self.found += with_advice(str(root), source, error.diagnostics)
            return None
        if text.encode() == before:
            return None
        self.changed += 1
        if self.diff:
            _show_diff(source.path, before.decode("utf-8-sig"), text)
        elif self.check and self.human_readable:
            print(f"would format {source.path}")
        elif self.check:
            self.found.append(_unformatted(source, text))
        return text

    def _print_status(self, line: str) -> None:
        if self.human_readable:
            print(line)

    def _show(self, file: TextIO, root: Path | None = None) -> None:
        found = Diagnostics(self.found)
        text = render(
            found, self.sources, self.output_format, color=colored(file), verb="fmt", root=root
        )
        print_formatted(text, self.output_format, file)

    @property
    def _status(self) -> int:
        dry = self.check or self.diff
        return FINDINGS if self.found or (dry and self.changed) else CLEAN


def _unformatted(source: SourceFile, text: str) -> Diagnostic:
    """Return a diagnostic at the first line that would change."""
    start = 0
    for line, wanted in _lines(source.text, text):
        if line != wanted:
            break
        start += len(line or "")
    start = min(start, len(source.text))
    end = source.text.find("\n", start)
    span = source.span(start, len(source.text) if end < 0 else end)
    return Diagnostic(
        "PLC0008",
        f"`{source.path}` is not formatted",
        span,
        help=f"run `planc fmt {source.path}`",
    )


def _lines(before: str, after: str) -> Iterator[tuple[str | None, str | None]]:
    return zip_longest(before.splitlines(keepends=True), after.splitlines(keepends=True))


def _show_diff(name: str, before: str, after: str) -> None:
    old, new = before.splitlines(keepends=True), after.splitlines(keepends=True)
    for line in difflib.unified_diff(old, new, f"a/{name}", f"b/{name}"):
        print(line, end="" if line.endswith("\n") else "\n\\ No newline at end of file\n")
