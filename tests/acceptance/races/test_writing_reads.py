"""A GET that changes a record is tested as a write."""

import re
import shutil
import sys

import pytest
from tests.commands.init.test_init_command import planc, require_sandbox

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


def explore(project, calls, *options, mode="racy", setting="ok on 302", allowed=()):
    require_sandbox(project)
    shutil.copy(club.__file__, project)
    lines = "\n".join(f"call member.{call}" for call in calls)
    lines += "".join(f'\nallow bookkeeping by member.{name} "it is a read"' for name in allowed)
    plan = PLAN.format(python=sys.executable, mode=mode, setting=setting, calls=lines)
    (project / "plans").mkdir()
    (project / "plans/club.plan").write_text(plan)
    return run(project, "--on", "local", *options)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        ("ticket", ""),
        ("ticket_later", ""),
        ("declared", "1"),
    ],
)
def test_the_race_of_a_get_is_found(tmp_path, name, arguments):
    pair = f"member.{name},member.{name}"

    summary = explore(tmp_path, [f"{name}({arguments})"], "--calls", pair, setting="")

    assert findings(summary) == [f'duplicate by member.{name} in "tickets"']


@pytest.mark.nightly
def test_a_line_keeps_a_log_a_token_or_a_count_of_views_from_being_a_write(tmp_path):
    reads = ["enter", "away", "profile", "news", "form"]
    calls = [f"{name}()" for name in (*reads, "ticket")]

    summary = explore(tmp_path, calls, mode="locked", allowed=reads)

    assert summary.verdict == "passed"
    assert set(summary.expectations[-1].data["writes"]) == {"member.publish", "member.ticket"}
    assert any("the plan allows their bookkeeping: member.enter" in e for e in summary.remarks)


@pytest.mark.nightly
def test_a_get_that_counts_is_a_write_without_that_line(tmp_path):
    summary = explore(tmp_path, ["profile()"], "--calls", "member.profile,member.profile")

    assert findings(summary) == ['lost-update by member.profile in "members"']
    assert "allow bookkeeping by member.profile" in summary.expectations[0].evidence[-2]


def test_init_writes_that_line_and_keeps_a_read_that_follows_a_write(tmp_path):
    require_sandbox(tmp_path)
    shutil.copy(club.__file__, tmp_path)
    paths = ("news", "profile", "download", "guest-pass", "calm", "calm")
    gets = "".join(f"urlopen(url + '/{path}')\n" for path in paths)
    (tmp_path / "use.py").write_text(
        "import os\nfrom urllib.request import urlopen\nurl = os.environ['PLANC_URL']\n"
        f"{gets}urlopen(url + '/posts', b'')\nurlopen(url + '/calm')\n"
    )

    command = f"{sys.executable} club.py"
    status, output = planc(tmp_path, "init", "--command", command, "--record", "python3 use.py")

    assert status == 0, output
    plan = (tmp_path / "plans/service.plan").read_text()
    assert re.findall(r'allow bookkeeping by \S+ in "(\w+)"', plan) == ["visits", "members"], plan
    assert len(re.findall(r"call \S+calm", plan)) == 2, plan


@pytest.mark.nightly
def test_two_requests_without_a_cookie_may_get_a_cart_each(tmp_path):
    summary = explore(tmp_path, ["open_cart()"], "--calls", "member.open_cart,member.open_cart")

    assert summary.verdict == "passed"


@pytest.mark.nightly
def test_a_page_that_changes_a_record_is_a_write(tmp_path):
    summary = explore(tmp_path, ["ticket_page()", "download()", "heartbeat()", "guest_pass()"])

    assert sorted(findings(summary)) == [
        'duplicate by member.guest_pass in "members"',
        'duplicate by member.ticket_page in "tickets"',
        'lost-update by member.download in "members"',
        'lost-update by member.heartbeat in "members"',
    ]
