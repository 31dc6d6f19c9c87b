"""A repeated call leaves a node that refuses it, and stays with one that answers wrongly."""

import pytest

from .conftest import service

pytestmark = pytest.mark.process
STORE = (
    service("app").replace("programs:server", "programs:replica")
    + """cluster c { nodes 3 of app }
    client kv over http {
      read(k) GET "/{k}" returns text
      write(k, v) PUT "/{k}" body "{v}"
    }"""
)


@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        ('wait until call kv.write("500", 1) within 2s; expect call kv.write("500", 2)', "passed"),
        ('eventually within 2s call kv.write("400", 1) on c', "passed"),
        ('eventually within 2s call kv.read("503") has value == "n3"', "passed"),
        ('eventually within 2s call kv.read("200") has value == "n3"', "failed"),
        ('eventually within 2s call kv.read("200-503") has value == "n3"', "failed"),
        ('eventually within 2s call kv.read("404")', "failed"),
        ('eventually within 2s call kv.read("500")', "failed"),
        ('eventually within 2s call kv.write("500", 1) on n1', "failed"),
        ('eventually within 2s call kv.write("500", 1) on all of c', "failed"),
    ],
)
def test_only_a_refusal_leads_to_the_next_node(project, body, verdict):
    summary = project.run(STORE, body)
    assert summary.verdict == verdict, summary.because
