"""Parser of JUnit XML, which has no standard, into the entries that a runner has recorded."""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, IntEnum, auto
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from planc_host.text_files import decode_text

_SUITES = ("testsuites", "testsuite")
_PROBLEMS = ("failure", "error")
_COUNTED = (*_PROBLEMS, "flakyFailure", "flakyError")
"""Some versions of Surefire count a test that passed when repeated among the failures."""
_NOT_RUN = frozenset({"notrun", "disabled", "skipped"})
"""Values of `status` and `result`, which GoogleTest and CTest write in place of an element."""
_DECLARATION = re.compile(rb"<\?xml\s[^>]*\?>")
_ROOT = re.compile(rb"<([A-Za-z_][\w:.-]*)")
_COMMENT = re.compile(rb"<!--.*?-->", re.DOTALL)
_NODE_TOTAL = re.compile(rb"<!-- fail (\d{1,9}) -->")
_TIMESTAMP = re.compile(r"\d{4}-?\d\d-?\d\d[T _-]\d\d[:.-]?\d\d[\d:.+Z-]*")
"""In the name of a suite, it would rename all tests in each execution."""


class InvalidReport(Exception):
    """The content is not XML."""


class CaseOutcome(IntEnum):
    """A greater value is worse."""

    PASSED = auto()
    SKIPPED = auto()
    FAILED = auto()


class Dialect(Enum):
    """In the dialects of pytest and Go, a name is unique, so its entries are those of one test."""

    PYTEST = auto()
    GO = auto()
    OTHER = auto()


@dataclass(frozen=True, slots=True, eq=False)
class Suite:
    """One element. A report may have several with one name."""

    names: tuple[str, ...]
    """From the outermost suite to this one."""
    dialect: Dialect
    timestamp: str
    contents: str
    """The names of its tests, which tell it from another suite of that name."""


@dataclass(frozen=True, slots=True)
class Case:
    """A `testcase`, or a suite's own failure, which has no name."""

    suite: Suite
    outcome: CaseOutcome
    classname: str = ""
    name: str = ""
    file: str = ""
    line: str = ""
    time: str = ""
    message: str = ""
    is_also_skipped: bool = False
    is_unloaded: bool = False
    is_in_fixture: bool = False
    is_expected_to_fail: bool = False

    @property
    def identity(self) -> tuple[tuple[str, ...], str, str]:
        return self.suite.names, self.classname, self.name


def starts_like_report(head: bytes) -> bool:
    """Recognize a report by its first bytes, even if it is incomplete."""
    root = _ROOT.search(_COMMENT.sub(b"", decode_text(head, "replace").encode()))
    return root is not None and root[1].decode() in _SUITES


def parse_cases(content: bytes) -> list[Case] | None:
    """Return the entries in their order, or None for other XML. Raises InvalidReport."""
    root = _parse(content)
    if root.tag not in _SUITES:
        return None
    # `node --test` has its total in a comment, and no other trace of a parent test that failed.
    if totals := _NODE_TOTAL.findall(content):
        excused = root.findall(".//testcase[skipped]/failure")
        root.set("failures", str(sum(map(int, totals)) + len(excused)))
    try:
        return _cases_in(root, (), Dialect.OTHER)
    except RecursionError:
        raise InvalidReport("its suites are nested too deeply") from None


def _parse(content: bytes) -> Element:
    try:
        return ElementTree.fromstring(content)
    except (ElementTree.ParseError, LookupError, ValueError) as error:
        # `>>` and a pipe from several runners put documents one after another.
        with suppress(ElementTree.ParseError):
            root = ElementTree.fromstring(
                b"<testsuites>%b</testsuites>" % _DECLARATION.sub(b"", content)
            )
            if len(root) > 1 and all(each.tag in _SUITES for each in root):
                return root
        raise InvalidReport(str(error)) from None


def _cases_in(element: Element, outer: tuple[str, ...], dialect: Dialect) -> list[Case]:
    name = element.get("name", "") if element.tag == "testsuite" else ""
    name = _TIMESTAMP.sub("", name).strip()
    if name == "pytest" or element.get("name") == "pytest tests":
        dialect = Dialect.PYTEST
    elif element.find("properties/property[@name='go.version']") is not None:
        dialect = Dialect.GO
    suite = Suite(
        (*outer, name) if name and name != "pytest" else outer,
        dialect,
        element.get("timestamp", ""),
        "\n".join(each.get("name", "") for each in element.iterfind("testcase")),
    )
    cases: list[Case] = []
    for child in element:
        if child.tag == "testcase":
            cases += [_case(each, suite) for each in child.iter("testcase")]
        elif child.tag in _SUITES or child.find(".//testcase") is not None:
            cases += _cases_in(child, suite.names, dialect)
    return [*cases, *_own_failure(element, suite, cases)]


def _case(element: Element, suite: Suite) -> Case:
    classname, name = element.get("classname"), element.get("name", "").strip() or "unnamed"
    problem = next((each for each in element if each.tag in _PROBLEMS), None)
    skip = element.find("skipped")
    # Only `node --test` writes these types. It does not count the failure of such a test.
    is_excused = skip is not None and skip.get("type") in ("todo", "skipped")
    if problem is not None and not is_excused:
        outcome = CaseOutcome.FAILED
    elif skip is not None or _NOT_RUN & {element.get("status"), element.get("result")}:
        outcome = CaseOutcome.SKIPPED
    else:
        outcome = CaseOutcome.PASSED
    return Case(
        suite,
        outcome,
        (classname or "").strip(),
        name,
        element.get("file", ""),
        element.get("line", ""),
        element.get("time", ""),
        "" if problem is None else _message(problem),
        is_also_skipped=skip is not None,
        is_unloaded=outcome is CaseOutcome.FAILED and _stands_for_file(classname, name, suite),
        # For other runners, an error is any exception of the test itself.
        is_in_fixture=suite.dialect is Dialect.PYTEST
        and problem is not None
        and problem.tag == "error",
        is_expected_to_fail=skip is not None and skip.get("type") in ("todo", "pytest.xfail"),
    )


def _stands_for_file(classname: str | None, name: str, suite: Suite) -> bool:
    """pytest and gotestsum give such an entry no class. vitest and node name it after the file."""
    if suite.dialect is not Dialect.OTHER:
        return classname == ""
    if classname == "test":
        return os.path.isabs(name) and os.path.isfile(name)
    return suite.names == (name,) and classname == name and suite.contents == name and "." in name


def _own_failure(element: Element, suite: Suite, cases: list[Case]) -> Iterator[Case]:
    """Yield a failure that is in no test, such as a request of newman that got no response."""
    if (problem := next((each for each in element if each.tag in _PROBLEMS), None)) is not None:
        yield Case(suite, CaseOutcome.FAILED, message=_message(problem))
    elif all(each.outcome is not CaseOutcome.FAILED for each in cases):
        counts = (element.get(each, "") for each in ("failures", "errors"))
        declared = sum(int(each) for each in counts if re.fullmatch(r"[0-9]{1,9}", each))
        if declared > sum(each.tag in _COUNTED for each in element.iter()):
            message = " ".join(element.findtext("system-err", "").split())
            yield Case(
                suite, CaseOutcome.FAILED, message=message or "it counts a failure of no test"
            )


def _message(problem: Element) -> str:
    return (problem.get("message") or problem.text or "").strip()
