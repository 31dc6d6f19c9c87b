"""`play`: a table of anomalies against a database that is a file."""

from pathlib import Path

import pytest
from tests.commands.cli.conftest import Planc

pytestmark = pytest.mark.system

PLAN = """plan "Two packers, one shelf"

service folder {
  command "sleep 1000"
}

cluster disk {
  nodes 1 of folder
}

client sessions over sql "sqlite3" {
  connect database "{node.data}/shelf.db", timeout 0.2
}

schedule packers {
  "lost update" {
    given "drop table if exists shelf"
    given "create table shelf (pieces int)"
    given "insert into shelf values (100)"
    early "select pieces from shelf" returns [[100]]
    late  "select pieces from shelf" returns [[100]]
    early "update shelf set pieces = 70"
    late  "update shelf set pieces = 80"
  }

  "lost update in transactions" {
    given "update shelf set pieces = 100"
    early "begin"
    late  "begin"
    early "select pieces from shelf" returns [[100]]
    late  "select pieces from shelf" returns [[100]]
    early "update shelf set pieces = 70"
    late  "update shelf set pieces = 80"
    early "commit"
    late  "commit"
  }
}

scenario "what is known happens" {
  play packers over sessions showing ["lost update"]
}

scenario "what is not wanted is output step by step" {
  play packers over sessions
}

scenario "a query that makes no sense is inconclusive" {
  play nonsense over sessions
}

schedule nonsense {
  "a misspelt table" {
    early "select pieces from shelv"
  }
}

scenario "nor do rows that no query returns" {
  play flat over sessions
}

schedule flat {
  "a row without its brackets" {
    early "select 100" returns [100]
  }
}
"""


@pytest.mark.nightly
def test_exactly_the_anomalies_that_are_named_may_happen(project: Path, planc: Planc) -> None:
    (project / "plans/small.plan").write_text(PLAN)
    done = planc("run", "--on", "local")
    assert "1 passed" in done.out, done.out + done.err
    assert "small.plan:44  play packers over sessions" in done.out
    assert "measured: lost update happened" in done.out
    assert "late: select pieces from shelf -> [[100]]" in done.out
    assert "small.plan:48  play nonsense over sessions" in done.out
    assert "no such table: shelv" in done.out
    assert "can never return [100]" in " ".join(done.out.split())
