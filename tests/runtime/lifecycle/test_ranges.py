"""Tests of ranges in the place of a number."""

import pytest

from .conftest import service

pytestmark = pytest.mark.process
CLUSTER = service("app") + "cluster c { nodes 1 of app }\n"


def test_a_range_that_nothing_draws_from_is_an_error(project):
    text = CLUSTER + "steps up(limit) { eventually within limit n1.running }"
    assert "a single value is needed" in project.run(text, "up(1s..2s)").because


def test_a_wait_draws_its_duration(project):
    project.run(CLUSTER, 'wait 1s..2s; mark "end"; expect n1.running')
    assert 1 < project.events("mark")[0]["t"] < 2.1
