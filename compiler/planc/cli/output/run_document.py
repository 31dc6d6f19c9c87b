"""The JSON document that `planc run --format json` prints.

It is the document of `planc check`, with the exit status and the run's `summary.json` added. The
text for people goes to standard error, so that standard output can be piped to a parser.
"""

import argparse
import json
import sys
from collections.abc import Callable
from contextlib import redirect_stdout

from planc.cli.console import print_json
from planc.diagnostics.render import render
from planc.errors import UsageError
from planc.execution.runner.pytest_node_id_parser import without_tests
from planc.project.project import Project
from planc_runtime.results.summary import FILE_NAME


def print_document(options: argparse.Namespace, run: Callable[[], int]) -> int:
    """Call `run`, print the document and return the exit status.

    `run` sets `options.report_dir` if it starts scenarios. Otherwise `results` is null.
    """
    if options.watch:
        raise UsageError("`--watch` has no final result to print as JSON", "leave out one of them")
    paths = without_tests(options.paths)
    document = json.loads(render(Project.of(paths).generate(paths).diagnostics, {}, "json"))
    options.output_format, options.report_dir = "full", None
    with redirect_stdout(sys.stderr):
        status = run()
    summary = options.report_dir and options.report_dir.folder / FILE_NAME
    results = json.loads(summary.read_text("utf-8")) if summary and summary.is_file() else None
    print_json({**document, "exit_status": status, "results": results})
    return status
