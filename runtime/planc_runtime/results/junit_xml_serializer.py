"""Writer for JUnit XML, in the subset of the format that Jenkins and Surefire accept."""

import os
import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable

from junit_xml import TestSuite

FILE_NAME = "junit.xml"
_NOT_XML = re.compile(
    "[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufdcf\ufdf0-\ufffd\U00010000-\U0010fffd]"
)
"""The characters that XML 1.0 forbids or discourages."""
_HOSTS_WITH_LINKS = ("GITHUB_ACTIONS", "GITLAB_CI", "CIRCLECI")
"""The variables of the CI services that use the `file` of a test case."""


def suite_element(suite: TestSuite) -> ET.Element:
    """Build the XML element of a suite. The caller may adjust it before `junit_document`."""
    element: ET.Element = suite.build_xml_doc()
    # The library writes this attribute, but Jenkins' schema does not allow it.
    element.attrib.pop("disabled", None)
    # Surefire's schema requires the time of each case, with at most three decimals.
    for timed in (element, *element.iter("testcase")):
        timed.set("time", f"{max(0.0, float(timed.get('time', 0))):.3f}")
    return element


def junit_document(suites: Iterable[ET.Element]) -> str:
    """Return the text of a JUnit file with these suites and their totals."""
    root = ET.Element("testsuites")
    root.extend(suites)
    if not any(map(os.environ.get, _HOSTS_WITH_LINKS)):
        for suite in root:
            _move_file_to_suite(suite)
    for name in ("tests", "failures", "errors"):
        root.set(name, str(sum(int(suite.get(name, 0)) for suite in root)))
    root.set("time", f"{sum(float(suite.get('time', 0)) for suite in root):.3f}")
    for element in root.iter():
        if element.text:
            element.text = xml_text(element.text)
        for name, value in element.attrib.items():
            element.set(name, xml_text(value))
    ET.indent(root)
    return '<?xml version="1.0" encoding="UTF-8"?>\n' + ET.tostring(root, encoding="unicode") + "\n"


def _move_file_to_suite(suite: ET.Element) -> None:
    """The xUnit plug-in of Jenkins rejects a report in which a case has a `file` or a `line`."""
    files = set()
    for case in suite.iter("testcase"):
        files.add(case.attrib.pop("file", ""))
        case.attrib.pop("line", None)
    if len(files) == 1 and (file := files.pop()):
        suite.set("file", file)


def xml_text(text: str) -> str:
    """Replace the characters that would make an XML document unparseable."""
    return _NOT_XML.sub("\N{REPLACEMENT CHARACTER}", text)
