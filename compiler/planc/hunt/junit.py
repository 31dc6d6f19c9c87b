"""The JUnit file of a hunt: one case for its result, and one for each entry that has an id.

The name of a case is only that id, because the faults that show a bug differ between hunts.
"""

from junit_xml import TestCase, TestSuite

from planc.exit_status import CANNOT_RUN, FINDINGS, INCONCLUSIVE
from planc.hunt.exit_rule import exit_status
from planc.hunt.finding_list import listed_entries
from planc.hunt.findings.listed_entry import ListedEntry
from planc.hunt.findings.standing import Standing
from planc.hunt.stats import HuntStats
from planc.hunt.summary import conclusion_of, progress_line
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.junit_xml_serializer import junit_document, suite_element


def junit_report(stats: HuntStats) -> str:
    entries = [*listed_entries(stats, standing) for standing in Standing]
    cases = [_case_of_hunt(stats), *(_case(each, stats) for each in entries if each.id)]
    return junit_document([suite_element(TestSuite("hunt", cases))])


def _case_of_hunt(stats: HuntStats) -> TestCase:
    totals, conclusion = progress_line(stats), sanitize(conclusion_of(stats))
    case = TestCase("the hunt finds nothing", classname="hunt", stdout=f"{totals}\n{conclusion}")
    status = exit_status(stats)
    if status == FINDINGS:
        case.add_failure_info(totals, conclusion, "failed")
    elif status == INCONCLUSIVE:
        case.add_failure_info(conclusion, totals, "inconclusive")
    elif status == CANNOT_RUN:
        case.add_error_info(conclusion, totals, "error")
    return case


def _case(entry: ListedEntry, stats: HuntStats) -> TestCase:
    link = f"report: {entry.report}" if entry.report else None
    case = TestCase(f"finding {entry.id}", classname="hunt.findings", stdout=link)
    details = sanitize("\n".join(entry.details))
    if entry.standing in stats.failing_standings:
        case.add_failure_info(sanitize(f"{entry.damage}: {entry.headline}"), details, "finding")
    else:
        case.add_skipped_info(sanitize(f"{entry.standing.value}: {entry.headline}"), details)
    return case
