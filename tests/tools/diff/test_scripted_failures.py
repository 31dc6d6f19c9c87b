"""`planc diff` sees each edit of a mock's script, of a direction and of a sort order."""

import pytest
from tests.tools.diff.test_weaker_edits import verdicts

from planc.tools.diff import Verdict

ONE, REST = 'GET "/a" -> 503 2 times then to real\n', 'GET "/*" -> 200\n'
PLAN = f"""plan "P"
service app {{
  command "app"
  ports http 80
}}
cluster real {{ nodes 2 of app }}
mock fake {{
{ONE}{REST}else to real
}}
scenario "s" {{
  slow links clients -> real by 1s
  expect sorted(fake.requests by path).method == ["GET"]
}}
"""


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        (" 2 times", "", Verdict.WEAKER),
        ("then to real", "then 200", Verdict.DIFFERENT),
        ("else to real", "", Verdict.DIFFERENT),
        (ONE, 'GET "/b" -> 404\n' + ONE, Verdict.DIFFERENT),
        ("clients -> real", "real -> clients", Verdict.DIFFERENT),
        ('["GET"]', '["GET"] or true', Verdict.WEAKER),
        ("by path", "by text", Verdict.DIFFERENT),
    ],
)
def test_an_edit(old, new, verdict, tmp_path):
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == {verdict}


VARIANTS = """plan "P"
service app {
  command "app"
  ports http 80
}
client api { get() GET "/" }
workload load {
  client api
  clients 2 to 8 over 5s
}
mock fake { GET "/{id}?page=1" -> 503 then 200 per id }
scenario "s" {
  run load for 10s {
    at 1s fill disk of app to 99% for 1s
    at 3s slow reads of app by 20ms for 1s
    at 5s fail writes of app for 1s
  }
  expect count(fake.requests) > 0
}
"""


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("to 99%", "to 90%", Verdict.WEAKER),
        ("by 20ms", "by 2ms", Verdict.WEAKER),
        ("fail writes of app", "slow writes of app by 1s", Verdict.WEAKER),
        ("2 to 8", "1 to 8", Verdict.WEAKER),
        ("2 to 8", "2 to 4", Verdict.WEAKER),
        ("over 5s", "over 9s", Verdict.WEAKER),
        (" per id", "", Verdict.DIFFERENT),
        ("page=1", "page=2", Verdict.DIFFERENT),
    ],
)
def test_an_edit_of_a_variant(old, new, verdict, tmp_path):
    assert verdicts(tmp_path, VARIANTS, VARIANTS.replace(old, new)) == {verdict}
