"""The program behind `planc recheck PATH`, which judges a scenario or a history again.

A verdict depends only on the history, so it can be computed again later, on another host, with a
larger budget or with another model. The joined history of a plan is checked one scenario at a time.
"""

import argparse
import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from importlib import import_module
from math import isfinite
from pathlib import Path
from random import Random
from typing import Any

from planc_host.ci_commands import DisarmedOutput, disarm_json
from planc_host.git_exclusion import exclude_bytecode
from planc_host.text_sanitizer import sanitize
from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.catch_up_time import probe_times, seconds_to_catch_up
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.linearizable import MODELS
from planc_runtime.checkers.probe_evidence import on_route, probe_histories, unless_keys_dropped
from planc_runtime.checkers.sessions.across_restarts import in_sessions
from planc_runtime.checkers.transactions.levels import LEVELS
from planc_runtime.detection_power import with_power
from planc_runtime.engine.judge.fault_evidence import (
    durable_across,
    faults_of,
    holds_across,
)
from planc_runtime.engine.record.completeness import should_have_record
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.history import History, Result, Verdict, session_links
from planc_runtime.history.importers import Import, Undecided
from planc_runtime.history.importers.unsupported_workloads import (
    GENERATE,
    unknown_names,
    unsupported,
)
from planc_runtime.history.loader import is_of_another_tool, read_histories
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation_kinds import is_stream_event
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.interfaces.text_conversion import head_lines
from planc_runtime.recheck.scenario import recheck_scenario, require_whole_run
from planc_runtime.results.redaction import RECORD
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.final_read_properties import NEED_FINAL_READS_OF_EACH_NODE, OF_REAL_TIME
from planc_vocabulary.format_versions import UnsupportedVersion
from planc_vocabulary.windowed_properties import OF_SESSIONS

STATES = 10_000_000
"""The default budget of states. It is larger than in a run, because time matters less here."""


SHOWN = 12
"""The maximum number of lines of evidence."""
EVERY = "all"
DURABILITY = "no-acknowledged-write-lost"
_KEYED = {"yes": True, "no": False, None: None}
OPTIONS: Mapping[str, Mapping[str, type]] = {
    "linearizable": {"initial": object},
    "sequential": {"initial": object},
    **{level: {"initial": object} for level in LEVELS},
    "serializable": {"initial": object, "strict": bool},
    "set-total": {"initial": list},
    "unique-ids": {"of": str},
    "counter-total": {"initial": float},
    "bank-total": {"total": float, "overdraft": bool},
    "mutually-exclusive": {"ttl": float},
    "replicas-equal": {"unordered": bool},
}
"""The names and types of the values that `--option` can set, by property."""
_EXAMPLES: Mapping[type, str] = {
    float: "5",
    bool: "true",
    str: "NAME",
    list: "[1,2]",
    object: "VALUE",
}


def main(arguments: list[str] | None = None) -> int:
    """Return 0 if every history passes, 1 if one does not, and 2 if none could be read.

    With `--property all`, many properties do not apply. It is then enough that one passes and none
    fails.
    """
    options = _parser().parse_args(arguments)
    try:
        if options.list:
            print("\n".join(_listed()))
            return 0
        if options.history.is_dir():
            if _judges_scenario(options):
                return recheck_scenario(options.history, as_json=options.format == "json")
            if should_have_record(options.history):
                require_whole_run(options.history)
            options.history /= "history.jsonl"
        wanted = _properties(options.property or ())
        importing = Import(options.ignore, verbatim=":" in (options.model or ""))
        histories = read(options.history, keyed=_KEYED[options.keyed], importing=importing)
        imported = is_of_another_tool(options.history)
        if imported:
            _require_understood(options.history, histories[0][1], wanted, importing)
        elif options.ignore:
            raise CannotRun("--ignore is for histories of other tools", help="use --workload")
        defaults = _jepsen_defaults(histories[0][1]) if imported and not importing.verbatim else {}
        if options.workload:
            histories = _of_workload(histories, options.workload)
        requested = [
            (name, history, wanted or [default_property(history)]) for name, history in histories
        ]
        given = _checker_options(options, [*properties for _, _, properties in requested])
        results = [
            _check(name, history, each, {**defaults.get(each, {}), **given}, options, importing)
            for name, history, properties in requested
            for each in properties
        ]
    except PlancError as error:
        print(f"error: {error.message}\nhelp: {error.help}", file=sys.stderr)
        return 2
    if options.format == "text":
        for note in importing.notes:
            print(f"note: {sanitize(note)}")
    if EVERY in (options.property or ()):
        return 0 if Result.PASSED in results and Result.FAILED not in results else 1
    return 0 if all(result is Result.PASSED for result in results) else 1


def _judges_scenario(options: argparse.Namespace) -> bool:
    """An option asks about the history alone, and an earlier release has stored nothing else."""
    usual = vars(_parser().parse_args([str(options.history), "--format", options.format]))
    if vars(options) != usual:
        return False
    has_record = should_have_record(options.history)
    if not has_record and options.format == "text":
        print(f"note: the folder has no {RECORD}, so only one property of its history is checked")
    return has_record


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="planc recheck", description=__doc__)
    parser.add_argument("history", type=Path, nargs="?", default=Path("history.jsonl"))
    parser.add_argument("--property", action="append", help=f"{', '.join(HISTORY_CHECKS)}, {EVERY}")
    parser.add_argument(
        "--list", action="store_true", help="list the properties with their meanings"
    )
    parser.add_argument("--model", help="register, set, counter, queue, ... or module:function")
    parser.add_argument("--option", action="append", default=[], metavar="NAME=VALUE",
                        help="a checker option with a JSON value: strict=true, ttl=5")  # fmt: skip
    parser.add_argument("--workload", help="check only the operations of this workload")
    parser.add_argument(
        "--keyed",
        choices=("yes", "no"),
        help="for a Jepsen history: whether values are pairs of a key and a value",
    )
    parser.add_argument("--ignore", action="append", default=[], metavar="F",
                        help="for a Jepsen history: "
                             "ignore the operations of this name")  # fmt: skip
    parser.add_argument(
        "--states", type=int, default=STATES, help="the maximum number of states to visit"
    )
    parser.add_argument("--seconds", type=float, help="the time limit in seconds")
    parser.add_argument("--memory", type=float, metavar="MIB", help="the memory limit in MiB")
    parser.add_argument("--format", choices=("text", "json"), default="text")
    return parser


def _require_understood(
    path: Path, history: History, wanted: Sequence[str], importing: Import
) -> None:
    """Raise CannotRun for an imported workload that a checker would misinterpret."""
    if importing.verbatim or list(wanted) == ["unique-ids"]:
        return  # A custom model and unique-ids accept operations of any name.
    if (unsupported_name := unsupported(history.operations)) is not None:
        raise CannotRun(
            f"{path}: planc does not understand {sanitize(unsupported_name)}",
            help="check it with a model of your own with --model MODULE:FUNCTION, or leave "
            "out operations that change nothing with --ignore NAME",
        )
    for name, times in unknown_names(history).items():
        importing.notes.append(f"`{name}` was left out: it always failed ({times:,} in all)")


def _jepsen_defaults(history: History) -> dict[str, dict[str, Any]]:
    """Return Jepsen's defaults by property: no overdrafts, and counters that start at zero."""
    counts = any(operation.f in ("increment", "decrement") for operation in history)
    from_zero = ["counter-total", *(("linearizable", "sequential") if counts else ())]
    return {"bank-total": {"overdraft": False}, **{name: {"initial": 0} for name in from_zero}}


def default_property(history: History) -> str:
    """Return the default property for a history, based on its operations."""
    if any(map(is_stream_event, history)):
        return "at-least-once"
    normalized = normalize_history(history)
    verbs = {operation.f for operation in normalized}
    if verbs - {"final_read"} == {"txn"}:
        return "strict-serializable"
    if verbs == {GENERATE}:
        return "unique-ids"
    balances = any(o.f == "read" and isinstance(o.value, dict) for o in normalized if not o.args)
    return "bank-total" if "transfer" in verbs or balances else "linearizable"


def _properties(named: Sequence[str]) -> list[str]:
    if EVERY in named:
        return list(HISTORY_CHECKS)
    for name in named:
        if name not in HISTORY_CHECKS:
            raise CannotRun(
                f"there is no property {name!r}",
                help=f"use one of {', '.join(HISTORY_CHECKS)}, or {EVERY}",
            )
    return list(named)


def _listed() -> Iterator[str]:
    width = max(map(len, HISTORY_CHECKS))
    for name, check in HISTORY_CHECKS.items():
        meaning = " ".join((check.__doc__ or "").partition("\n\n")[0].split())
        yield f"{name:{width}}  {meaning}"


def _checker_options(options: argparse.Namespace, wanted: Sequence[str]) -> dict[str, Any]:
    """Parse the checker options. Raises CannotRun for an invalid one."""
    known = {option: kind for name in wanted for option, kind in OPTIONS.get(name, {}).items()}
    given: dict[str, Any] = {}
    for text in options.option:
        name, equals, value = text.partition("=")
        if not equals or not name:
            raise CannotRun(f"{text!r} is not an option", help="write NAME=VALUE: strict=true")
        try:
            given[name] = parse_json(value)
        except ValueError:
            given[name] = value
        if name not in known:
            listed = f"they have {', '.join(known)}" if known else "they have none"
            raise CannotRun(f"no selected property has an option {name!r}", help=listed)
        if not _fits(given[name], known[name]):
            raise CannotRun(
                f"{value!r} is not a valid value for {name}",
                help=f"write {name}={_EXAMPLES[known[name]]}",
            )
    if options.model:
        given["model"] = _model(options.model)
    return given


def _fits(value: Any, kind: type) -> bool:
    if kind is float:
        return isinstance(value, (int, float)) and not isinstance(value, bool) and isfinite(value)
    return isinstance(value, kind)


def _model(name: str) -> Any:
    """Return the name of a built-in model, or import the user's function."""
    module, colon, function = name.partition(":")
    if not colon:
        if name not in MODELS:
            known = ", ".join(MODELS)
            raise CannotRun(f"there is no model {name!r}", help=f"use one of {known}, or MODULE:F")
        return name
    exclude_bytecode()
    sys.path.insert(0, str(Path.cwd()))
    try:
        found = getattr(import_module(module), function, None)
    except Exception as error:
        raise CannotRun(
            f"the model {name!r} could not be imported: {error}",
            help="it must be importable from the working directory or from Python's path",
        ) from error
    finally:
        sys.path.remove(str(Path.cwd()))
    if not callable(found):
        raise CannotRun(f"{module!r} has no function {function!r}", help=f"wanted: {name}")
    return found


def read(
    path: Path, *, keyed: bool | None = None, importing: Import | None = None
) -> list[tuple[str, History]]:
    """Read a history. A joined history is split into its scenarios."""
    try:
        return list(read_histories(path, keyed=keyed, importing=importing).items())
    except Undecided as error:
        raise CannotRun(f"{path}: {error}", help="pass --keyed yes or --keyed no") from error
    except OSError as error:
        raise CannotRun(f"{path}: {error.strerror}", help="name a history.jsonl") from error
    except UnsupportedVersion as error:
        raise CannotRun(f"{path}: {error}") from error
    except RecursionError as error:
        raise CannotRun(f"{path} is not a history: it is nested too deep") from error
    except ValueError as error:
        raise CannotRun(
            f"{path} is not a history: {error}",
            help="name a history.jsonl that a run wrote, or a Jepsen history",
        ) from error


def _of_workload(histories: list[tuple[str, History]], name: str) -> list[tuple[str, History]]:
    """Filter each history by workload. Raises CannotRun if no workload has this name."""
    names = {operation.workload for _, history in histories for operation in history} - {""}
    if name not in names:
        known = ", ".join(sorted(names)) or "none"
        raise CannotRun(f"there is no workload {name!r} in it", help=f"there are {known}")
    return [(scenario, history.of_workload(name)) for scenario, history in histories]


def _verdict(wanted: str, history: History, given: Mapping[str, Any], budget: Budget) -> Verdict:
    """Judge a history as a run does."""
    check = partial(HISTORY_CHECKS[wanted], options=given, budget=budget)
    verdict = check(history)
    if verdict.result is Result.FAILED:
        covered = history if wanted in NEED_FINAL_READS_OF_EACH_NODE else on_route(wanted, history)
        verdict = verdict if len(covered) == len(history) else check(covered)
    if verdict.result is Result.FAILED:
        return verdict
    with_probes = map(check, probe_histories(wanted, given.get("model"), history))
    return next((each for each in with_probes if each.result is Result.FAILED), verdict)


def _check(
    name: str,
    history: History,
    wanted: str,
    given: Mapping[str, Any],
    options: argparse.Namespace,
    importing: Import,
) -> Result:
    budget = Budget(options.states, options.seconds, options.memory)
    faults = _faults_during(options.history, history) if wanted == DURABILITY else []
    given = {**given, "faults": faults} if faults else given
    # A plan's joined history names the folder of each scenario.
    path = options.history
    path = path.parent / "scenarios" / Path(name).name / path.name if name else path
    if wanted == DURABILITY and (summary := _summary_beside(options.history)):
        seconds = seconds_to_catch_up(len(summary.nodes))
        given = {**given, "catch_up": seconds, "probes": probe_times(history)}
    if wanted in OF_SESSIONS:
        history = in_sessions(history, _links_beside(path))
    verdict = _verdict(wanted, history, given, budget)
    if wanted in OF_SESSIONS:
        verdict = holds_across(wanted, verdict, history, _faults_during(path, history))
    verdict = durable_across(verdict, [history], faults)
    if wanted == DURABILITY or wanted in OF_REAL_TIME:
        verdict = unless_keys_dropped(verdict, history)
    rng = Random(f"power/{wanted}")
    measured = with_power(wanted, verdict, history, options=given, rng=rng, budget=budget)
    if measured.result is not verdict.result and _summary_beside(path) is None:
        # No scenario rests on this history, so the question is only whether it is valid.
        text = f"{verdict.measured}; the history has no power, because no anomaly would have shown"
        measured = replace(verdict, measured=text, data=measured.data)
    verdict = measured
    requested = options.property or ()
    single_property = EVERY not in requested and (
        len(requested) == 1 or (not requested and wanted == "linearizable")
    )
    if options.format == "json":
        notes = {"notes": importing.notes} if importing.notes else {}
        print(disarm_json(json_text(_record(name, wanted, verdict) | notes, default=str)))
    else:
        print("\n".join(_lines(name, "" if single_property else wanted, verdict)))
    return verdict.result


def _links_beside(path: Path) -> session_links.SessionLinks:
    try:
        return session_links.read_links(path.parent) if path.name == "history.jsonl" else {}
    except (OSError, ValueError) as error:
        raise CannotRun(
            f"{path.with_name(session_links.FILE_NAME)} cannot be read: {error}",
            help="without this file, an unknown outcome ends a session",
        ) from error


def _summary_beside(path: Path) -> ScenarioSummary | None:
    try:
        return ScenarioSummary.read(path.parent) if path.name == "history.jsonl" else None
    except OSError, ValueError:
        return None


def _faults_during(path: Path, history: History) -> list[Fault]:
    """Return the faults during a history, if the scenario's summary is in the same folder."""
    if (summary := _summary_beside(path)) is None:
        return []
    last = max((operation.invoked for operation in history), default=0.0)
    # A summary does not tell which nodes have talked to each other.
    lone_nodes = [each.name for each in summary.nodes] if len(summary.nodes) == 1 else []
    return [fault for fault in faults_of(summary.faults, lone_nodes) if fault.start <= last]


def _record(name: str, wanted: str, verdict: Verdict) -> dict[str, Any]:
    return {
        "scenario": name,
        "property": wanted,
        "result": verdict.result.value,
        "measured": verdict.measured,
        "evidence": list(verdict.evidence),
        "data": verdict.data,
    }


def _lines(name: str, wanted: str, verdict: Verdict) -> Iterable[str]:
    title = f"{wanted}: " if wanted else ""
    yield f"{title}{verdict.result}: {sanitize(verdict.measured)}" + (f"  [{name}]" if name else "")
    shown = head_lines(verdict.evidence, SHOWN, "are in --format json")
    yield from (f"  {line}" for line in sanitize("\n".join(shown)).splitlines())


def _run() -> int:
    try:
        with DisarmedOutput():
            return main()
    except BrokenPipeError:
        # The reader has closed the pipe. Python would report that again when it flushes at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 1


if __name__ == "__main__":
    raise SystemExit(_run())
