"""An `http` step that reads what a call wrote gets the controls of a call that reads it."""

import pytest

from planc_runtime.mutate.key_matching import PATH, same_key

from .campaigns import campaign, create_project
from .test_relevance import plan


@pytest.mark.parametrize(
    ("expectation", "result"),
    [("r.status == 200", "survived"), ('r.json.value == "1"', "detected")],
)
def test_an_http_read_after_a_restart_must_detect_lost_data(tmp_path, expectation, result):
    body = f"""call api.write("a", "1")
      restart n1
      wait 1s
      let r = http GET "{{url(n1, http)}}/read/a"
      expect {expectation}"""

    (scenario,) = campaign(create_project(tmp_path), plan(body), ["lost-data"]).scenarios

    results = {pair.control: pair.result for pair in scenario.pairs}
    assert results["lost-data"] == result
    assert "isolated-replicas" not in results, "the write and the read went to the same node"


@pytest.mark.parametrize(
    ("key", "path", "matches"),
    [
        ("a", "kv/a", True),
        ("a b", "get?key=a%20b&fresh=1", True),
        (7, "orders/7/state", True),
        ("a", "health", False),
        (1, "v1/status", False),
    ],
)
def test_a_path_names_a_key_only_as_a_whole(key, path, matches):
    assert same_key(repr(key), PATH + path) is matches
    assert same_key(PATH + path, repr(key)) is matches
