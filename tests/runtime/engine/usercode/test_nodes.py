"""Tests of the nodes that a plan passes to its Python code."""

from typing import Any

import pytest

pytestmark = [pytest.mark.process, pytest.mark.realtime]

READS = """
def reads(members):
    first = members[0]
    assert (first.name, members.name, [each.name for each in members]) == ("n1", ["n1"], ["n1"])
    assert first.ip in members.ip and first.ports["http"] > 0
    assert not hasattr(first, "nmae")
"""


@pytest.mark.parametrize("backend", ["sim", "local"])
def test_nodes_have_the_fields_that_they_have_in_a_plan(user_code: Any, backend: str) -> None:
    summary = user_code(READS, 'await s.python("own:reads", store)', backend=backend)

    assert summary.verdict == "passed", summary.because
