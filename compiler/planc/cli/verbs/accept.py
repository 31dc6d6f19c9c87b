"""The command `planc accept`: marks the findings of the last run as known bugs."""

from collections.abc import Sequence
from itertools import groupby

from planc.accept.plan_marks import NoMark, PlanMarks
from planc.cli.arguments import Parser
from planc.errors import UsageError, suggestion
from planc.execution.runner.report_dir import display_path
from planc.exit_status import CLEAN, FINDINGS
from planc.project.plan_writer import rewrite
from planc.project.project import Project
from planc.source.load import from_text, load
from planc.syntax import parse
from planc_host.text_sanitizer import sanitize
from planc_runtime.report import ListedFinding, RunReport, list_findings, read_run, read_source
from planc_runtime.results.progress_messages import ScenarioResult
from planc_vocabulary.phrases import plural


def main(arguments: Sequence[str]) -> int:
    options = _parser().read(arguments)
    if options.reason is not None and not options.reason.strip():
        raise UsageError("the reason is empty", 'name the bug: --reason "PROJ-123"')
    project = Project.find()
    reports = project.reports(options.reports)
    if not (run := read_run(reports)).current:
        raise UsageError(f"{display_path(reports)} has no results", "run the plans: planc run")
    findings = _selected(list_findings(run.current), options.ids)
    accepted = 0
    for _, of_plan in groupby(sorted(findings, key=_plan_key), _plan_key):
        accepted += _accept(project, run, list(of_plan), options.reason)
    review = "; review the plans, and run them again" if accepted else ""
    print(f"{accepted} of {plural(len(findings), 'finding')} marked{review}")
    return CLEAN if accepted == len(findings) else FINDINGS


def _parser() -> Parser:
    parser = Parser(
        "accept",
        "Mark the findings of the last run as known bugs, by writing `xfail` into their plans.",
        examples=["planc accept", 'planc accept 3f9c2ab --reason "PROJ-123"'],
        statuses={FINDINGS: "a finding could not be marked"},
    )
    parser.add_argument("ids", nargs="*", metavar="ID", help="the findings (default: all)")
    parser.option("--reason", help="the text of each mark (default: the finding's id and damage)")
    parser.reports()
    return parser


def _plan_key(listed: ListedFinding) -> str:
    return listed.plan.key


def _selected(findings: list[ListedFinding], ids: Sequence[str]) -> list[ListedFinding]:
    known = [each.finding.id for each in findings]
    for unknown in (each for each in ids if each not in known):
        raise UsageError(
            f"the last run has no finding `{unknown}`",
            suggestion(unknown, known, "its report lists the ids"),
        )
    return [each for each in findings if not ids or each.finding.id in ids]


def _accept(
    project: Project, run: RunReport, findings: Sequence[ListedFinding], reason: str | None
) -> int:
    """Write the marks for the findings of one plan, and return how many of them are marked."""
    name = findings[0].plan.source
    path = project.root / name
    if not (
        name.endswith(".plan")
        and path.is_file()
        and project.root.resolve() in path.resolve().parents
    ):
        print(sanitize(f"not marked: the findings of `{name}`, which is no plan of this project"))
        return 0
    source = load(path, project.root)
    tree, errors = parse(source)
    if errors:
        print(
            sanitize(f"not marked: the findings of `{name}`, in which `planc check` finds errors")
        )
        return 0
    marks = PlanMarks(source, tree, read_source(findings[0].scenarios[0].folder))
    lines, accepted = [], 0
    for listed in findings:
        finding, summary = listed.finding, listed.scenarios[0].summary
        try:
            _require_known_bug(listed, run)
            marks.add(finding, summary.line, reason or f"finding {finding.id}: {finding.damage}")
        except NoMark as obstacle:
            lines.append(f"not marked: {finding.id} at {finding.line}, because {obstacle}")
        else:
            lines.append(f"marked: {finding.id} at {finding.line}: {finding.headline}")
            accepted += 1
    if (text := marks.marked_text()) != source.text:
        if parse(from_text(text, name))[1]:
            raise UsageError(f"the marks do not fit into `{name}`", "run `planc fmt`, and the plan")
        rewrite(path, text)
    print(sanitize("\n".join(lines)))
    return accepted


def _require_known_bug(listed: ListedFinding, run: RunReport) -> None:
    """Raise NoMark if a run without the defect, or another row of the table, would then fail."""
    summary = listed.scenarios[0].summary
    if summary.planted or summary.control:
        raise NoMark("its run had a deliberate defect: run the plan without one")
    failing = {ScenarioResult(each.summary.test).case for each in listed.scenarios}
    function = ScenarioResult(summary.test).function
    tests = [each.summary.test for each in listed.plan.scenarios]
    tests += (each.test for each in run.did_not_run if each.plan == listed.plan.key)
    rows = map(ScenarioResult, tests)
    if any(each.function == function and each.case not in failing for each in rows):
        raise NoMark("only some rows of its table have shown it: write `xfail` after those rows")
