"""An index beyond the end of a set of nodes is a missing value, as it is for a list."""

import pytest

from .test_status_calls import members

pytestmark = pytest.mark.process


@pytest.mark.parametrize(
    "body",
    [
        'expect followers(c)[1].name == "n3"',
        "let second = followers(c)[1]; crash second",
        "call admin.who() on followers(c)[-2]",
    ],
)
def test_a_missing_follower_is_explained(project, body):
    summary = project.run(members("call admin.who() returns code == 200"), f"wait 1s; {body}")
    assert summary.verdict != "passed"
    assert "among the nodes [n2]" in summary.model_dump_json()


def test_an_index_gives_the_same_node_as_its_name(project):
    body = "wait 1s; expect followers(c)[0] == n2; expect followers(c)[0] in nodes(c)"
    summary = project.run(members("call admin.who() returns code == 200"), body)
    assert summary.verdict == "passed", summary.because
