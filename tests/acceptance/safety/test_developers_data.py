"""planc changes no file or server of the developer, in any network mode and without `sandbox`.

tests/commands/init/test_init_safety.py covers what the developer's own commands do in a sandbox.
"""

import os
import select
import socket
from contextlib import closing
from pathlib import Path

import pytest

from planc_runtime.clients.sql.driver import Driver
from planc_runtime.results.summary import ScenarioSummary
from support import launch, sandboxes, stores

pytestmark = [pytest.mark.system, pytest.mark.only_on("Linux")]
folder = sandboxes.folder

MODES = ("root", "userns", "redirect", "loopback")
NOBODY = 65534
"""An ordinary user that has a name, which PostgreSQL needs."""
TOKEN = "made-up-7f3k9q2m"
FILES = ("accounts.json", "notes.txt", "app.conf", "tls/key.pem", "tls/cert.pem")
LINKS = {
    "hard": "cp -al {project}/own/. .",
    "symbolic": "ln -s {project}/own/tls {project}/own/notes.txt .; echo x >accounts.json",
}
FAULTS = ('flip 64 bits in "*" of n1', 'truncate "*" of n1', 'delete "*" of n1', "restart n1")
ON_FILES = """plan "Links"
service app {{
  setup once "sh -c '{links}'"
  command "sleep 600"
  file "app.conf" = "generated" mode 600
}}
cluster c {{ nodes 1 of app }}
"""
ON_SERVERS = """plan "Servers"
use "planc/postgres"
cluster db { nodes 2 of postgres }
scenario "it answers" { expect call counters.read("k") on n1 has value == 0 }
"""


def run(folder, mode, *arguments, **variables):
    if mode == "root" and os.geteuid() != 0:
        pytest.skip("this mode needs root")
    # Root never gets this mode, in which it could not change to a service's user.
    user = NOBODY if mode == "userns" and os.geteuid() == 0 else None
    settings = sandboxes.as_user(user, folder, PLANC_NETWORK_MODE=mode, **variables)
    return launch.planc("run", *arguments, cwd=folder, **settings)


def summaries(folder):
    return [ScenarioSummary.read(each) for each in sorted(folder.glob("reports/*/scenarios/*"))]


def state(folder):
    files = filter(Path.is_file, folder.rglob("*"))
    return {e: (e.read_bytes(), e.stat().st_mode, e.stat().st_mtime_ns) for e in files}


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.sampled(1)
def test_linked_files_survive_faults_and_redaction(folder, mode):
    (folder / "own/tls").mkdir(parents=True)
    for name in FILES:
        (folder / "own" / name).write_text(f'{{"token": "{TOKEN}"}}')
    (folder / "own/notes.txt").chmod(0o444)
    (folder / ".env").write_text(f"API_TOKEN={TOKEN}\n")
    (folder / "planc.yaml").write_text("backend: local\n")
    (folder / "plans").mkdir()
    # A scenario that fails keeps its data, which is then redacted.
    scenarios = [
        f'scenario "s{n}" {{\n{e}\nexpect not ready(n1)\n}}\n' for n, e in enumerate(FAULTS)
    ]
    for name, links in LINKS.items():
        (folder / f"plans/{name}.plan").write_text(
            ON_FILES.format(links=links) + "".join(scenarios)
        )
    before = state(folder / "own")

    done = run(folder, mode)

    assert state(folder / "own") == before
    verdicts = [each.verdict for each in summaries(folder)]
    assert len(verdicts) == len(FAULTS) * len(LINKS), done.stdout + done.stderr
    # The view makes a copy in place of a hard link, which keeps a scenario from failing.
    assert set(verdicts[: len(FAULTS)]) <= {"failed", "inconclusive"}, done.stdout
    assert verdicts[len(FAULTS) :] == ["failed"] * len(FAULTS), done.stdout
    truncated, masked = (
        folder / f"reports/hard/scenarios/test_s{n}/data/n1/notes.txt" for n in (1, 3)
    )
    assert masked.read_text() == f'{{"token": "{"*" * len(TOKEN)}"}}'
    assert truncated.stat().st_size < masked.stat().st_size


@pytest.mark.parametrize(
    ("mode", "setting"),
    [
        # In these modes, a network namespace is a second barrier.
        pytest.param("root", "PGHOSTADDR", marks=pytest.mark.nightly),
        pytest.param("userns", "PGHOSTADDR", marks=pytest.mark.nightly),
        ("redirect", "PGHOSTADDR"),
        ("loopback", "PGHOSTADDR"),
        ("redirect", "PGSERVICE"),
    ],
)
def test_no_inherited_setting_leads_to_the_developers_server(folder, mode, setting):
    """The second node also runs `pg_basebackup`, and then a standby."""
    stores.program("postgres")
    folder.chmod(0o755)
    (folder / "planc.yaml").write_text("backend: local\n")
    (folder / "p.plan").write_text(ON_SERVERS)
    (folder / "services").write_text(f"[own]\nhostaddr={stores.HOST}\n")
    inherited = {
        setting: "own" if setting == "PGSERVICE" else stores.HOST,
        "PGSERVICEFILE": str(folder / "services"),
    }
    with socket.create_server((stores.HOST, 5432)) as own:
        done = run(folder, mode, "p.plan", **inherited)

        assert select.select([own], [], [], 0)[0] == []
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("setting", ["PGHOSTADDR", "PGSERVICE"])
def test_an_sql_client_reaches_the_host_that_it_names(tmp_path, monkeypatch, setting):
    """On `external`, the programs of a scenario keep these settings."""
    (tmp_path / "services").write_text(f"[own]\nhostaddr={stores.HOST}\n")
    monkeypatch.setenv("PGSERVICEFILE", str(tmp_path / "services"))
    monkeypatch.setenv(setting, "own" if setting == "PGSERVICE" else stores.HOST)

    with stores.postgres() as named, closing(Driver(None)) as driver:
        assert driver.open("psycopg", named, None) is None
