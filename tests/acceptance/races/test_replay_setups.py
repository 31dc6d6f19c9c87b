"""The replay of a pair copies the `setup once` of an earlier run, and says what has changed."""

import re
import sys
from pathlib import Path

import pytest
from tests.support import sandboxes

from planc_runtime.results.summary import ScenarioSummary
from support import launch

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder = sandboxes.folder

PLAN = f"""plan "Box office"
service theatre {{
  sandbox
  setup once "sh migrate.sh"
  command "{sys.executable} theatre.py"
  env MODE = "buggy"
  env PRODUCT = "sqlite"
  env FILE = "theatre.db"
  ports http 8000
  ready GET "/health" on http within 60s
}}
cluster web {{ nodes 1 of theatre }}
client account over http on port 8000 {{
  login() POST "/login" returns json.value
}}
client api over http on port 8000 {{
  auth once call account.login()
  create(other n) POST "/create/opera{{n}}" returns json.value
  vote(show)      POST "/vote/{{show}}"
}}
scenario "overlaps" {{
  expect exec "cat migrated" on web has output == "yes\\n"
  explore together {{
    let show = call api.create(unique_number()) on web
    call api.vote(show)
  }}
}}
"""


def test_a_replay_copies_the_setup_until_a_migration_is_edited_or_added(folder):
    project, pair = folder / "project", ("--calls", "api.vote,api.vote")
    # Like Django's `migrate`, the script also reads the code of the service.
    files = {
        "planc.yaml": "backend: local\n",
        "plans/office.plan": PLAN,
        "theatre.py": Path(__file__).with_name("theatre.py").read_text(),
        "migrate.sh": "cat theatre.py migrations/* > /dev/null; echo yes > migrated\n",
        "migrations/1.sql": "",
    }
    for name, text in files.items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)

    def run(*options):
        """Return whether the `setup` was copied, and the remarks on that."""
        done = launch.planc("run", *options, cwd=project)
        [scenario] = project.glob("reports/*/scenarios/*")
        assert "xfail duplicate by api.vote" in done.stdout, done.stdout + done.stderr
        summary, log = ScenarioSummary.find(scenario), (scenario / "setups.log").read_text()
        unawaited = "no job was awaited, because the last run showed none: api.create"
        assert (unawaited in summary.remarks) == bool(options)
        return "in an earlier run" in log, [e for e in summary.remarks if "this replay" in e]

    assert run() == (False, [])

    (project / "theatre.py").write_text(f"{files['theatre.py']}# A fix that does not work.\n")
    is_copied, [remark] = run(*pair)
    assert is_copied
    assert "although theatre.py changed" in remark
    assert Path(re.findall("`rm (.*)`", remark)[0]).is_file()

    (project / "migrations/1.sql").write_text("create unique index one_vote on votes (show);")
    assert run(*pair) == (False, [])

    (project / "migrations/2.sql").write_text("")
    assert run(*pair) == (False, [])
