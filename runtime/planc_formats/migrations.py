"""Conversion of the files that earlier releases have stored into today's shape.

A reader converts a file in memory, and never rewrites it. No other code tests for an old shape.
Each function is named after a format and a version. Releases have added fields without raising the
version, so the function of the current version adds those fields where they are missing.

The texts here are those of the old files, and must not follow changes to today's messages.
Baselines need no conversion: every field that they have gained is optional.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any
lazy import sqlite3

Document = dict[str, Any]
Migrations = Mapping[int, Callable[[Document], None]]
"""The function that completes a document, for each version of one format."""


def upgrade(document: Any, migrations: Migrations) -> None:
    """Apply the functions of a document's version and of all later ones, in place.

    Raises ValueError if the document has the shape of no release.
    """
    try:
        for version, migrate in migrations.items():
            if document.get("version", 1) <= version:
                migrate(document)
    except (AttributeError, KeyError, TypeError) as error:
        raise ValueError(f"the file is malformed: {error!r}") from error


# --- summary.json of a scenario ---

_IMPLICIT_KINDS = {
    "the run stays within its budget": "runaway",
    "no node ends by itself": "unexpected_exit",
    "no node is in a crash loop": "crash_loop",
}


def _summary_1(summary: Document) -> None:
    for fault in summary.get("faults", ()):
        fault["kind"] = fault.get("kind") or _first_word(fault["name"])


def _summary_2(summary: Document) -> None:
    if "reasons" not in summary:
        _add_kinds(summary)
    for fault in summary.get("faults", ()):
        if "applied" not in fault:
            fault["applied"] = _with_targets(fault["name"], fault.get("targets", []))
    results = summary.get("expectations", [])
    for result in results:
        if result.get("story"):
            result["story"] = _reworded(result["story"])
        data = result.get("data", {})
        for race in (data, *data.get("differences", ())):
            if "side_by_side" in race:
                _complete_race(race)
    # Without its time, an exit cannot be put among the other failures. It explains them best.
    results.sort(key=lambda each: each.get("kind") != "unexpected_exit" or "at" in each)


def _complete_race(race: Document) -> None:
    """Up to release 0.12, no statement had a role, and the damaged rows were only lines of text."""
    race.setdefault("telling", race["side_by_side"])
    race.setdefault("calls", ["" for _ in race["side_by_side"][0]])
    race.setdefault("roles", ["" for _ in race["side_by_side"][1:-1]])
    race.setdefault("damaged_rows", [])
    race.setdefault("other_evidence", race["rows"])


def _add_kinds(summary: Document) -> None:
    """Derive the kinds that releases up to 0.5 did not store.

    Their reasons were joined into one sentence, which becomes one reason of an unknown kind.
    """
    if summary.get("verdict") == "inconclusive":
        summary["reasons"] = [{"kind": "unknown", "text": summary.get("because", "")}]
    for result in summary.get("expectations", ()):
        measured, data = result.get("measured", ""), result.get("data", {})
        is_step = result.get("concern") == "step"
        if result["text"] in _IMPLICIT_KINDS:
            result["kind"] = _IMPLICIT_KINDS[result["text"]]
        elif is_step and measured.startswith("aborted at "):
            result["kind"] = "aborted"
        elif is_step:
            result["kind"] = "user_code" if measured.startswith("python ") else "step"
        elif "untested" in data:
            result["kind"] = "vacuous"
        elif "true_after" in data:
            result.update(kind="missed_deadline", symptom="late")
        elif result["result"] != "passed":
            result["kind"] = "unknown"


def _with_targets(statement: str, targets: list[str]) -> str:
    """Add the nodes of a fault to its statement, which may have a variable in their place."""
    is_named = set(targets) <= set(re.findall(r"[\w.-]+", statement))
    return statement if is_named else f"{statement} (on {', '.join(targets)})"


def _first_word(statement: str) -> str:
    return statement.partition(" ")[0]


SUMMARIES: Migrations = {1: _summary_1, 2: _summary_2}


# --- history.jsonl ---

_DECLARED_FAILURE = "a response that reports a failure"
_OLD_WORDING = {
    "the plan calls it unknown": "a response that does not confirm success",
    "the plan calls it failed": _DECLARED_FAILURE,
}
"""The errors of `unknown when` and `fails when` up to release 0.12, and their replacements."""
_CLASS_BY_WORD = {
    "timeout": "timeout",
    "connection lost": "connection_lost",
    "connection refused": "connection_refused",
    "no connection": "unreachable",
    "no token": "login_failed",
    "expectation failed": "violated",
    **dict.fromkeys(("never sent", "cannot be sent", "no client"), "not_sent"),
}
_CLASS_OF_UNKNOWN = {
    "202": "accepted",
    "304": "not_modified",
    **dict.fromkeys(("300", "301", "302", "303"), "redirected"),
}
_CLASS_OF_FAILURE = {
    **dict.fromkeys((_DECLARED_FAILURE, "409", "412"), "rejected"),
    "absent": "absent",
    **dict.fromkeys(("404", "410"), "not_found"),
    f"429, {_DECLARED_FAILURE}": "shed",
    f"503, {_DECLARED_FAILURE}": "shed",
    "never sent: no client was free": "dropped",
    "the store keeps only the keys that it was set up with": "void",
}


def upgrade_error(
    outcome: str, error: str | None, error_class: str | None
) -> tuple[str | None, str | None]:
    """Return the `error` and the `error_class` of an operation in a history file."""
    if error is None or outcome == "ok":
        return error, error_class
    text: str = _reworded(error)
    return text, error_class or _class_of_error(text, has_failed=outcome == "fail")


def _class_of_error(error: str, *, has_failed: bool) -> str:
    """Derive the class that releases up to 0.5 did not store, and that other tools do not know.

    Any text that 0.5 did not write counts as not served.
    """
    if exact := (_CLASS_OF_FAILURE if has_failed else _CLASS_OF_UNKNOWN).get(error):
        return exact
    word = error.partition(":")[0]
    if word in _CLASS_BY_WORD:
        return _CLASS_BY_WORD[word]
    if "the query has no column" in error:
        return "missing_column"
    if not has_failed:
        is_damaged = "the body cannot be decoded" in error and "close_notify" not in error
        return "undecodable" if is_damaged else "error"
    if word in ("ALREADY_EXISTS", "FAILED_PRECONDITION"):
        return "rejected"
    if error.startswith(("40001 ", "40P01 ", "1213 ")):
        return "aborted"
    status = word.partition(",")[0]
    is_error = status in ("401", "408", "421", "429") or (len(status) == 3 and status[0] == "5")
    return "error" if is_error or error.startswith("no ") else "denied"


def _reworded(value: Any) -> Any:
    """Replace the old wording in a text, or in all the texts of a document."""
    match value:
        case str():
            for old, new in _OLD_WORDING.items():
                value = value.replace(old, new)
        case list():
            return [_reworded(each) for each in value]
        case dict():
            return {name: _reworded(each) for name, each in value.items()}
    return value


# --- events.jsonl ---


def _event_1(event: Document) -> None:
    """Only the first line of a log has a version, so this applies to every event."""
    if event["kind"] == "fault":
        event.setdefault("trouble", _first_word(event.get("name", "")))


EVENT_LINES: Migrations = {1: _event_1}


# --- run.json and carried.json ---


def _manifest_1(manifest: Document) -> None:
    for row in manifest.get("did_not_run", ()):
        if "test" not in row and row.get("folders"):
            row["test"] = _test_of(row["folders"][0])


def _test_of(folder: str) -> str:
    """Return the test whose results a folder has: `test_x[case]` for `scenarios/test_x-case`."""
    name = folder.rpartition("/")[2].partition("+")[0]
    function, _, case = name.partition("-")
    return f"{function}[{case}]" if case else function


def _carried_1(carried: Document) -> None:
    for result in carried["results"]:
        upgrade(result["summary"], SUMMARIES)


MANIFESTS: Migrations = {1: _manifest_1}
CARRIED_RESULTS: Migrations = {1: _carried_1}


# --- the corpus of a hunt ---


def _corpus_1(hunt: Document) -> None:
    hunt.setdefault("states", [])
    if "passed" not in hunt:
        hunt.update(number=0, target=["", ""], passed={})


CORPORA: Migrations = {1: _corpus_1}


# --- trends.sqlite ---


def upgrade_trends(database: sqlite3.Connection) -> None:
    """Create the temporary view `whole_runs`, which joins each run with its row of `ways`.

    A run of version 1 has no such row. Its `conditions` are NULL, which means unknown.
    """
    database.execute(
        """CREATE TEMP VIEW whole_runs AS
        SELECT runs.rowid AS position, runs.*, conditions, coalesce(planted, '') AS planted,
            coalesce("anew", 0) AS new_baseline, coalesce(seeds, '{}') AS seeds
        FROM runs LEFT JOIN ways ON ways.run = id"""
    )


# --- a learned plan and its `.sum` file ---


def upgrade_gap(text: str) -> str:
    """Reword the line with which `planc init` has noted that a plan checks no write."""
    return re.sub("^a successful (request|write)", "a checked write", text)


def upgrade_checksums(text: str) -> str:
    """Drop the checksums of a plan that had none before it was extended, and so hides edits."""
    is_incomplete = any(line.split()[:1] == ["unknown"] for line in text.splitlines())
    return "" if is_incomplete else text
