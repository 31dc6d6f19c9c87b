"""The project's own tests count only if a node ran them, in any folder."""

import pytest

from planc_runtime.code_coverage.denominator import find_denominator
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage, ScenarioCoverage
from planc_vocabulary.source_languages import language_of
from support.coverage_projects import write

CODE = "x = 1\n"
UNITTEST = "import unittest\n"
PYTEST = "def test_a():\n    x = 1\n\n    assert x\n"


def counted(root, loaded, others):
    write(root, dict.fromkeys(loaded, CODE) | others)
    files = {e: FileCoverage(lines={1}, hit={1}, language=language_of(e)) for e in loaded}
    record = ScenarioCoverage(root="", files=files, service_folders=["plans"])
    return set(find_denominator(SourceTree(root), [record], ["plans/a.plan"]).files) - set(loaded)


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ({"qa/a.py": UNITTEST, "qa/b.py": PYTEST, "qa/certificates.py": CODE}, set()),
        ({"qa/a.js": "import t from 'node:test'\n", "qa/b.js": "describe('a', f)\n"}, set()),
        ({"billing/a.py": CODE, "billing/check.py": PYTEST}, {"billing/a.py"}),
        ({"app/a.py": UNITTEST, "app/b.py": UNITTEST, "app/idle.py": CODE}, {"app/idle.py"}),
        ({"lib/a.py": "def test_connection():\n    return 1\n"}, {"lib/a.py"}),
        ({"lib/a.py": "from unittest import mock\n"}, {"lib/a.py"}),
    ],
)
def test_tests_and_their_helpers_are_left_out(others, expected, tmp_path):
    assert counted(tmp_path, ["app/main.py", "app/main.js"], others) == expected


@pytest.mark.parametrize(
    ("system", "expected"), [(["server.js"], set()), ([], {"tools/release.py"})]
)
def test_a_double_does_not_bring_in_its_language(system, expected, tmp_path):
    assert counted(tmp_path, ["plans/sink.py", *system], {"tools/release.py": CODE}) == expected
