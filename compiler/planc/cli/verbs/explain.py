"""The command `planc explain`: prints the manual, and explains a plan or a diagnostic."""

import os
import sys
from collections.abc import Sequence
from pathlib import Path

lazy from rich.markdown import Markdown

from planc.cli.arguments import Parser
from planc.cli.output.diagnostics import resolve_plans
from planc.diagnostics.codes import Code, all_codes, find_code
from planc.errors import UsageError, suggestion
from planc.exit_status import CLEAN, FINDINGS
from planc.project.plan_paths import SUFFIX
from planc.project.project import Project
lazy from planc.cli.console import rich_console
lazy from planc.cli.output.word_help import (
    TOPICS,
    explain_word,
    foreign_meanings,
    known_words,
    search_manual,
)
lazy from planc.emit.python_names import name_all
lazy from planc.model import Plan, Scenario
lazy from planc.project.lint_selection import selection_of
lazy from planc.tools.show.checklist_terms import all_terms
lazy from planc.tools.show.plan_prose import explain
lazy from planc.tools.show.text_formatting import SourceText


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "explain",
        "Print or search the manual, or explain a plan, a diagnostic or a lint rule.",
        examples=[
            "planc explain",
            "planc explain language",
            "planc explain partition",
            "planc explain send a login token",
            "planc explain plans/store.plan",
            "planc explain plans/store.plan::test_a_crash_loses_nothing",
            "planc explain PLC0101",
        ],
        statuses={FINDINGS: "the plan has errors"},
    )
    parser.add_argument(
        "code",
        nargs="*",
        metavar="WORD|PLAN|CODE",
        help="a word or a page of the manual, text to search for, a plan, a diagnostic or a lint "
        "rule (default: list the topics)",
    )
    # An option of another command, such as `--seed`, is a word to explain.
    wants_help = not {"-h", "--help"}.isdisjoint(arguments)
    words = parser.read(arguments if wants_help else ["--", *arguments]).code
    query = " ".join(word for word in words if word != "--").strip()
    path, mark, scenario = query.partition(f"{SUFFIX}::")
    if mark:
        return _plan(path + SUFFIX, scenario)
    # A folder such as `build` or `client` hides the keyword only if it has plans.
    if query.endswith(SUFFIX) or (os.path.isdir(query) and any(Path(query).rglob(f"*{SUFFIX}"))):
        return _plan(query)
    if not query:
        print(TOPICS, end="")
    elif query == "codes":
        _table()
    elif code := find_code(query) or _rules().get(query.lower()):
        _show(code)
    else:
        _print(explain_word(query) or _search(query))
    return CLEAN


def _search(query: str) -> str:
    """Raises UsageError, with the nearest known word, if the manual has no match."""
    meanings = " or ".join(f"`{each}`" for each in foreign_meanings(query))
    if found := search_manual(query):
        return f"In a plan, that is {meanings}.\n\n{found}" if meanings else found
    known = [name for each in all_codes().values() for name in (each.code, each.name)]
    known += [*_rules(), *known_words(), *(each.name for each in all_terms())]
    raise UsageError(
        f"the manual has nothing about `{query}`",
        (meanings and f"did you mean {meanings}?")
        or suggestion(query.upper(), known)
        or suggestion(query, known, "`planc explain` lists the topics"),
    )


def _plan(path: str, scenario: str = "") -> int:
    snapshot = resolve_plans(Project.of([path]), [path])
    if snapshot is None:
        return FINDINGS
    if not snapshot.plans:
        raise UsageError(f"`{path}` is a library", "name a plan that uses it")
    source_text = SourceText(snapshot.sources)
    plans = snapshot.plans.values()
    _print("\n".join(explain(plan, source_text, _named(plan, scenario)) for plan in plans))
    return CLEAN


def _named(plan: Plan, query: str) -> Sequence[Scenario]:
    """Return the scenario with a title or the name of a test, or all for an empty query."""
    if not query:
        return plan.scenarios
    known = dict(zip(name_all(plan)[1], plan.scenarios, strict=True))
    known |= {each.name: each for each in plan.scenarios}
    if found := known.get(query) or known.get(query.partition("[")[0]):
        return [found]
    help = suggestion(query, list(known), "`planc list` shows the titles")
    raise UsageError(f"there is no scenario `{query}` in {plan.path}", help)


def _rules() -> dict[str, Code]:
    """Return the lint rules, including those of the project's plug-ins."""
    return {name: rule.code() for name, rule in selection_of(Project.find()).known().items()}


def _table() -> None:
    rules = _rules()
    width = max(len(name) for name in (*rules, *(code.name for code in all_codes().values())))
    for code in all_codes().values():
        print(f"{code.code}  {code.name:<{width}}  {code.title}")
    for name, rule in rules.items():
        print(f"lint     {name:<{width}}  {rule.title}")


def _show(code: Code) -> None:
    names = code.code if code.code == code.name else f"{code.code} {code.name}"
    _print(f"# {names}: {code.title}\n\n{code.explain}")


def _print(text: str) -> None:
    """Print Markdown, rendered if the output is a terminal."""
    if not sys.stdout.isatty():
        print(text, end="")
        return
    rich_console().print(Markdown(text))
