"""A service may ignore a request while the same job is pending."""

import pytest

from .test_explore_together import findings
from .test_writing_reads import explore

pytestmark = pytest.mark.system


@pytest.mark.nightly
def test_one_job_at_a_time_is_no_lost_update(tmp_path):
    summary = explore(tmp_path, ["export_it()", "recount()"], mode="locked")

    assert (summary.verdict, findings(summary)) == ("passed", [])
    (remark,) = (e.text for e in summary.expectations[-1].excuses if e.name == "pending job")
    assert "member.export_it" in remark
    assert "member.recount" in remark


@pytest.mark.nightly
def test_a_second_job_that_overwrites_the_first_is_one(tmp_path):
    summary = explore(tmp_path, ["recount()"], "--calls", "member.recount,member.recount")

    assert findings(summary) == ['lost-update by member.recount in "members"']
