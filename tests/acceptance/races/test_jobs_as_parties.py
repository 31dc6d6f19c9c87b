"""A job meets the next call, and so does a request that only saves a row again."""

import shutil
from pathlib import Path

import pytest

from . import test_explore_together
from .test_explore_together import findings, products

pytestmark = pytest.mark.system

PLAN = """plan "Studio"
%(server)s
service studio {
  command "%(python)s {project}/studio.py"
  env MODE = "%(mode)s"
  env PRODUCT = "%(product)s"
  env FILE = "%(file)s"
  ports http 8000
  ready GET "/health" on http within 60s
}
cluster web {
  nodes 1 of studio
  %(depends)s
}
client api over http on port 8000 {
  upload()      POST "/upload" returns json.value
  rename(video) POST "/rename/{video}"
  touch(video)  POST "/touch/{video}"
  play(video)   GET "/play/{video}"
}
scenario "overlaps" {
  explore together {
    let video = call api.upload() on web
    call api.rename(video)
    %(block)s
  }
}
"""
RENAMING = ("run", "--calls", "api.upload,api.rename")
LOST_TITLE = 'lost-update by api.upload in "videos"'


def explore(folder, mode, block=(), product="sqlite", **others):
    shutil.copy(Path(__file__).with_name("studio.py"), folder)
    return test_explore_together.explore(folder, mode, block, product, plan=PLAN, **others)


@pytest.mark.parametrize("product", products("sqlite"))
def test_a_job_that_undoes_the_next_call_fails_although_a_timer_has_its_table(tmp_path, product):
    summary = explore(tmp_path, "buggy timer", product=product, arguments=RENAMING)

    assert findings(summary) == [LOST_TITLE]


@pytest.mark.nightly
def test_a_job_that_comes_after_the_block_makes_the_scenario_begin_again(tmp_path):
    assert findings(explore(tmp_path, "buggy", product="postgres", arguments=RENAMING)) == [
        LOST_TITLE
    ]


@pytest.mark.nightly
@pytest.mark.parametrize("product", ["sqlite", "postgres", "mariadb"])
def test_its_fix_passes(tmp_path, product):
    assert explore(tmp_path, "timer", ["call api.play(video)"], product).verdict == "passed"


@pytest.mark.nightly
def test_a_slow_job_is_tested_once_a_line_declares_it(tmp_path):
    line = 'expect job by api.upload in "videos" within 9s'

    assert findings(explore(tmp_path, "buggy slow", [line], arguments=RENAMING)) == [LOST_TITLE]


@pytest.mark.nightly
def test_a_declared_job_that_never_comes_is_inconclusive(tmp_path):
    summary = explore(tmp_path, "jobless", ['expect job by api.upload in "videos" within 3s'])

    assert summary.verdict == "inconclusive"
    assert "did not always change videos within 3 s" in summary.because


@pytest.mark.parametrize("product", products("sqlite"))
@pytest.mark.parametrize("name", ["touch", pytest.param("play", marks=pytest.mark.nightly)])
def test_a_request_that_saves_the_same_values_meets_the_writes(tmp_path, name, product):
    block, arguments = [f"call api.{name}(video)"], ("run", "--calls", f"api.rename,api.{name}")

    summary = explore(tmp_path, "buggy jobless", block, product, arguments=arguments)

    assert findings(summary) == [f'lost-update by api.{name} in "videos"']
