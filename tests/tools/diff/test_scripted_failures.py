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
