"""A GET that changes a record is tested as a write."""

import shutil
import sys

import pytest
from tests.commands.init.test_init_command import require_sandbox

from . import club
from .test_explore_together import findings
from .test_recorded_incidents import run

pytestmark = pytest.mark.system

PLAN = """plan "The club"

service club {{
  sandbox
  command "{python} club.py {mode}"
  ports   http 8000
  ready   GET "/" on http within 30s
}}

cluster web {{ nodes 1 of club }}

client member over http on port http {{
  cookies
  {setting}
  publish()            POST "/posts"
  export_it()          POST "/exports"
  recount()            POST "/recounts"
  open_cart()          POST "/start"
  enter()              GET "/start"
  away()               GET "/away"
  ticket()             GET "/ticket"
  ticket_later()       GET "/ticket-later"
  ticket_page()        GET "/ticket-page"
  declared(other mark) GET "/ticket-page" unknown when code >= 400
  download()           GET "/download"
  heartbeat()          GET "/heartbeat"
  guest_pass()         GET "/guest-pass"
  news()               GET "/news"
  form()               GET "/form"
  profile()            GET "/profile"
}}

scenario "no harm" {{
  explore together {{
    {calls}
    call member.publish()
  }}
}}
"""


def explore(project, calls, *options, mode="racy", setting="ok on 302"):
    require_sandbox(project)
    shutil.copy(club.__file__, project)
    lines = "\n".join(f"call member.{call}" for call in calls)
    plan = PLAN.format(python=sys.executable, mode=mode, setting=setting, calls=lines)
    (project / "plans").mkdir()
    (project / "plans/club.plan").write_text(plan)
    return run(project, "--on", "local", *options)


@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        pytest.param("ticket", "", marks=pytest.mark.nightly),
        ("ticket_later", ""),
        pytest.param("declared", "1", marks=pytest.mark.nightly),
    ],
)
def test_the_race_of_a_get_is_found(tmp_path, name, arguments):
    pair = f"member.{name},member.{name}"

    summary = explore(tmp_path, [f"{name}({arguments})"], "--calls", pair, setting="")

    assert findings(summary) == [f'duplicate by member.{name} in "tickets"']


def test_a_first_visit_a_log_a_token_and_a_count_of_views_are_no_writes(tmp_path):
    calls = ["enter()", "away()", "profile()", "news()", "form()", "ticket()"]

    summary = explore(tmp_path, calls, mode="locked")

    assert summary.verdict == "passed"
    assert set(summary.expectations[-1].data["writes"]) == {"member.publish", "member.ticket"}
    printed = [each for each in summary.remarks if not summary.is_routine(each)]
    reads = "member.enter, member.away, member.profile, member.news, member.form;"
    assert any(reads in each for each in printed)


def test_two_requests_without_a_cookie_may_get_a_cart_each(tmp_path):
    summary = explore(tmp_path, ["open_cart()"], "--calls", "member.open_cart,member.open_cart")

    assert summary.verdict == "passed"


def test_a_page_that_changes_a_record_is_a_write(tmp_path):
    summary = explore(tmp_path, ["ticket_page()", "download()", "heartbeat()", "guest_pass()"])

    assert sorted(findings(summary)) == [
        'duplicate by member.guest_pass in "members"',
        'duplicate by member.ticket_page in "tickets"',
        'lost-update by member.download in "members"',
        'lost-update by member.heartbeat in "members"',
    ]
