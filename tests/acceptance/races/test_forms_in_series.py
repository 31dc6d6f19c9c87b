"""An overlap of forms is compared with the same requests in series."""

import shutil
import sys

import pytest
from tests.commands.init.test_init_command import require_sandbox

from . import bookmarks
from .test_explore_together import findings
from .test_recorded_incidents import run

pytestmark = pytest.mark.system

PLAN = f"""plan "Bookmarks"

service bookmarks {{
  sandbox
  command "{sys.executable} bookmarks.py"
  ports   http 8000
  ready   GET "/" on http within 30s
}}

cluster web {{ nodes 1 of bookmarks }}

client site over http on port http {{
  page()                  GET "/" returns hidden_fields(text, "form")
  edit()                  POST "/edit" form {{ title: "Beans" }}
  post_refresh(fields)    POST "/refresh" form fields
  post_star(fields, more) POST "/star" form [fields, {{ more: more }}]

  refresh() flow {{
    let fields = call page()
    call post_refresh(fields)
  }}
  star(other more) flow {{
    let fields = call page()
    call post_star(fields, more)
  }}
}}

scenario "no harm" {{
  explore together {{
    call site.refresh()
    call site.edit()
    call site.star(unique_number())
  }}
}}
"""


@pytest.mark.nightly
def test_a_form_that_picks_another_record_passes_and_a_racy_check_of_a_version_fails(tmp_path):
    require_sandbox(tmp_path)
    shutil.copy(bookmarks.__file__, tmp_path)
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/bookmarks.plan").write_text(PLAN)

    correct = run(tmp_path, "--on", "local", "--calls", "site.refresh,site.edit")
    racy = run(tmp_path, "--on", "local", "--calls", "site.star,site.star")

    assert correct.verdict == "passed"
    assert "other requests" in [e.name for each in correct.expectations for e in each.excuses]
    assert findings(racy) == ['lost-update by site.star in "shelves"']
