"""The entry point of `planc`: dispatches to a command and turns exceptions into messages.

Every invocation imports this module, so it imports almost nothing itself.
"""

import sys
lazy from pathlib import Path

from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS
from planc_host import startup_tuning
from planc_host.ci_commands import DisarmedOutput
lazy from planc.cli import crash_report
lazy from planc.cli.console import prepare, print_error
lazy from planc.cli.crash_report import version
lazy from planc.config import find_root
lazy from planc.errors import UsageError, suggestion
lazy from planc.execution.runner.forkserver_client import session_started_early
lazy from planc_host.closed_output import guard_output, write_error
lazy from planc_host.dataclass_cache import cache_dataclasses

_GROUPS = {
    "write plans": {
        "init": "create a small working project",
        "check": "report errors in plans",
        "lint": "warn about weak or suspicious plans",
        "fmt": "format plans",
        "compile": "compile plans to pytest modules",
    },
    "run plans": {
        "run": "compile plans, run their scenarios and write reports",
        "up": "start the clusters of a plan and keep them up",
        "mutate": "check that scenarios fail when the system is broken",
        "hunt": "search for fault schedules that violate invariants",
        "recheck": "check a recorded history again",
    },
    "review plans": {
        "list": "list plans and their scenarios",
        "accept": "mark the findings of the last run as known bugs",
        "gaps": "show code and catalogue rows that no scenario tests",
        "diff": "classify changes to plans as weaker or stronger",
        "show": "draw clusters, timelines and state machines",
        "explain": "explain the language, a keyword, a plan or a diagnostic",
    },
    "other": {
        "eject": "convert a scenario to a standalone pytest module",
        "kubernetes": "build the runner image, print the Role, or clean up a namespace",
        "lsp": "run the language server",
        "doctor": "show which backends are available on this host",
    },
}
VERBS = {verb: text for verbs in _GROUPS.values() for verb, text in verbs.items()}
_RUNNING_VERBS = {*_GROUPS["run plans"], "init", "kubernetes"}
"""The verbs that start programs, and for which a closed output is an interrupt."""
_EPILOG = """

options:
  -h, --help     show this help; `planc VERB --help` shows the options of a verb
  -V, --version  show the version

example:
  planc init demo && cd demo && planc run

exit status:
  0  success
  1  problems: errors in plans, failed scenarios or failed gates
  2  the command could not run
  3  nothing failed, but a result was inconclusive (run, hunt, mutate --controls)
  4  every scenario was skipped (run, mutate --controls)
"""


def main(arguments: list[str] | None = None) -> int:
    """Run one command line and return its exit status. This function never raises."""
    is_process = arguments is None
    arguments = sys.argv[1:] if arguments is None else arguments
    with DisarmedOutput():
        status = _status_of(arguments, is_process=is_process)
        return CANNOT_RUN if _output_is_lost(arguments) and status != FINDINGS else status


def _status_of(arguments: list[str], *, is_process: bool) -> int:
    try:
        if is_process and _starts_one_session(arguments):
            return _dispatch_with_early_session(arguments)
        if is_process:
            _tune_startup(arguments[0] if arguments else "")
        return _dispatch(arguments)
    except UsageError as error:
        print_error(error)
        return CANNOT_RUN
    except SystemExit as exit:
        return exit.code if isinstance(exit.code, int) else CLEAN
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        return CANNOT_RUN
    except Exception as error:
        return _unexpected(error, arguments)


def _tune_startup(verb: str) -> None:
    # The language server and forwarded connections must respond without long pauses.
    if verb not in ("lsp", "up"):
        startup_tuning.postpone_collections()
    # The other verbs create few dataclasses, or none if their result is cached.
    if verb in _RUNNING_VERBS:
        cache_dataclasses("command")


def _starts_one_session(arguments: list[str]) -> bool:
    """Guess this before the options are parsed. A wrong guess only costs time."""
    # pytest's own options can change how it imports its plug-ins.
    others = {"--", "--watch", "--dask", "--dry-run", "--hold", "--help", "-h"}
    return arguments[:1] == ["run"] and others.isdisjoint(arguments) and sys.platform != "win32"


def _dispatch_with_early_session(arguments: list[str]) -> int:
    with session_started_early(Path(find_root())):
        _tune_startup(arguments[0])
        return _dispatch(arguments)


def _dispatch(arguments: list[str]) -> int:
    guard_output()
    prepare()
    verb = arguments[0] if arguments else "--help"
    if verb in ("--help", "-h", "help"):
        print(usage(), end="")
        return CLEAN if arguments else CANNOT_RUN
    if verb in ("--version", "-V"):
        print(f"planc {version()}")
        return CLEAN
    if verb not in VERBS:
        raise _unknown(verb)
    # This avoids importing importlib, which would slow down `planc check`.
    name = module_of(verb)
    __import__(name)
    status = sys.modules[name].main(arguments[1:])
    return int(status)


def module_of(verb: str) -> str:
    return f"planc.cli.verbs.{verb}"


def usage() -> str:
    width = max(map(len, VERBS))
    lines = [
        "usage: planc VERB [options]",
        "",
        "Compile declarative distributed-system test plans, run them and report the verdicts.",
    ]
    for title, verbs in _GROUPS.items():
        lines += ["", f"{title}:", *(f"  {verb:<{width}}  {text}" for verb, text in verbs.items())]
    return "\n".join(lines) + _EPILOG


def _unknown(verb: str) -> Exception:
    kind = "option" if verb.startswith("-") else "verb"
    known = ("--help", "--version") if kind == "option" else VERBS
    return UsageError(
        f"planc has no {kind} `{verb}`",
        suggestion(verb, known, f"the verbs are {', '.join(VERBS)}"),
    )


def _output_is_lost(arguments: list[str]) -> bool:
    """Return whether a write has failed. After `planc list | head`, that is no loss."""
    sys.stdout.flush()
    if (error := write_error()) is None:
        return False
    if not isinstance(error, BrokenPipeError):
        print(f"error: cannot write the output: {error.strerror}", file=sys.stderr)
        return True
    is_help = not {"--help", "-h"}.isdisjoint(arguments)
    return not is_help and not _RUNNING_VERBS.isdisjoint(arguments[:1])


def _unexpected(error: Exception, arguments: list[str]) -> int:
    if isinstance(error, OSError) and error.filename is not None:
        reason = error.strerror or type(error).__name__
        print_error(UsageError(f"{error.filename}: {reason}"))
        return CANNOT_RUN
    crash_report.report(error, arguments)
    return CANNOT_RUN


if __name__ == "__main__":
    sys.exit(main())
