"""A merge refuses jobs that tested other sources, and accepts what builds and downloads leave."""

import json
import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from planc.errors import UsageError
from planc.execution.runner.source_comparison import require_same_sources
from planc_host.source_snapshot import SourceSnapshot

from .conftest import Planc

pytestmark = pytest.mark.process

FILES = {
    "project/planc.yaml": "backend: sim\n",
    "project/greeting.txt": "hello\n",
    "project/app.py": "one = 1\n",
    "project/windows.py": "one = 1\r\n",
    "project/package-lock.json": "{}\n",
    "project/generated/test_site.py": "",
    "service/main.go": "package main\n",
}
Change = Callable[[Path], object]


def git(folder: Path, *words: str) -> None:
    settings = ("user.name=a", "user.email=a@example.com", "protocol.file.allow=always")
    options = [word for each in settings for word in ("-c", each)]
    subprocess.run(["git", *options, *words], cwd=folder, check=True, capture_output=True)


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode())


def commit(folder: Path, files: dict[str, str]) -> None:
    write(folder, files)
    git(folder, "init")
    git(folder, "add", "-A")
    git(folder, "commit", "--allow-empty", "-m", "a change")


@pytest.fixture(scope="module")
def origin(tmp_path_factory: pytest.TempPathFactory) -> Path:
    commit(library := tmp_path_factory.mktemp("library"), {"library.py": "one = 1\n"})
    commit(folder := tmp_path_factory.mktemp("origin"), FILES)
    git(folder, "submodule", "add", library.as_uri(), "library")
    commit(folder, {})
    return folder


@pytest.fixture
def job(origin: Path, tmp_path: Path) -> Path:
    return shutil.copytree(origin, tmp_path / "job")


@pytest.fixture
def merging(origin: Path, tmp_path: Path) -> Path:
    """A shallow clone at another path, without the submodule."""
    git(tmp_path, "clone", "--depth=1", origin.as_uri(), "other/merging")
    return tmp_path / "other/merging"


def take(checkout: Path, access: str = "git") -> SourceSnapshot:
    with pytest.MonkeyPatch.context() as patch:
        if access == "distrusted":
            patch.setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
            patch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
            patch.setenv("GIT_CONFIG_NOSYSTEM", "1")
        elif access == "no program":
            patch.setenv("PATH", "")
        elif access == "no repository":
            shutil.rmtree(checkout / ".git", ignore_errors=True)
        snapshot = SourceSnapshot.take(checkout / "project", "generated")
    assert (snapshot.committed is not None) == (access == "git")
    return SourceSnapshot.decode(snapshot.encode())


def compare(job: SourceSnapshot, checkout: SourceSnapshot) -> list[str]:
    return require_same_sources({Path("1"): job}, checkout)


ACCESS = [
    ("git", "git"),
    ("distrusted", "git"),
    ("git", "no program"),
    ("distrusted", "distrusted"),
    ("no repository", "git"),
    ("no repository", "no repository"),
]


@pytest.mark.parametrize(("of_job", "of_merge"), ACCESS)
def test_outputs_are_no_difference(job: Path, merging: Path, of_job: str, of_merge: str) -> None:
    for each in (job, merging):
        outputs = "server.log build/version.py .env package-lock.json generated/test_site.py "
        outputs += "shards/1/run.json shards/1/data/a.py env/pyvenv.cfg env/a.py node_modules/a.js"
        write(each / "project", dict.fromkeys(outputs.split(), each.name))
        write(each / "project", {"server": f"\0{each.name}", f"{each.name}.txt": "only here"})
    before = take(job, of_job)
    for each in (job, merging):
        write(each / "project", {"stamp.txt": each.name})
    before.note_writes(take(job, of_job))
    notes = compare(before, take(merging, of_merge))
    assert [each for each in notes if "library.py" not in each and "main.go" not in each] == []


@pytest.mark.parametrize(("of_job", "of_merge"), ACCESS)
@pytest.mark.parametrize("name", ["app.py", "greeting.txt"])
def test_a_later_commit_is_refused(
    job: Path, merging: Path, of_job: str, of_merge: str, name: str
) -> None:
    commit(merging, {f"project/{name}": "other"})
    with pytest.raises(UsageError, match=f"{name}|the commit"):
        compare(take(job, of_job), take(merging, of_merge))


@pytest.mark.parametrize(
    ("change", "name"),
    [
        (lambda top: write(top, {"project/planc.yaml": "backend: local\n"}), "planc.yaml"),
        (lambda top: write(top, {"service/main.go": ""}), "../service/main.go"),
        (lambda top: (top / "project/app.py").unlink(), "app.py"),
        (lambda top: commit(top, {"project/new.bin": "\0"}), "new.bin"),
        (lambda top: commit(top, {"project/package-lock.json": "[]"}), "package-lock.json"),
        (lambda top: write(top, {"library/library.py": ""}), "../library/library.py"),
        (lambda top: commit(top / "library", {"new.py": ""}), "../library"),
    ],
)
def test_a_job_with_a_change_is_refused(
    job: Path, merging: Path, change: Change, name: str
) -> None:
    change(job)
    with pytest.raises(UsageError) as refusal:
        compare(take(job), take(merging))
    assert refusal.value.message.endswith(f": {name}")


def test_an_edit_may_be_committed_after_the_job(job: Path) -> None:
    write(job, {"project/app.py": "two = 2\n", "project/new.py": ""})
    before = take(job)
    commit(job, {})
    assert compare(before, take(job)) == []


def test_a_committed_cache_of_planc_is_no_difference(job: Path) -> None:
    commit(job, {"project/.planc/cache/entry": "as committed"})
    write(job, {"project/.planc/cache/entry": "of the job"})
    tested = take(job)
    write(job, {"project/.planc/cache/entry": "of the merge"})
    assert compare(tested, take(job)) == []


def test_untracked_sources_are_compared_or_named(job: Path, merging: Path) -> None:
    write(job, {"project/new.py": "one"})
    assert "not compared: new.py" in compare(take(job), take(merging))[0]
    write(merging, {"project/new.py": "two"})
    with pytest.raises(UsageError, match=r"new\.py"):
        compare(take(job), take(merging))


def test_other_untracked_text_that_differs_is_named(job: Path, merging: Path) -> None:
    for each in (job, merging):
        write(each, {"project/build-info.json": each.name})
    assert "outputs of builds: build-info.json" in compare(take(job), take(merging))[0]


def test_a_tracked_file_that_the_run_rewrites_is_named(job: Path) -> None:
    before = take(job)
    write(job, {"project/app.py": "built"})
    before.note_writes(take(job))
    assert compare(before, take(job)) == [
        "files that changed while a job ran were not compared: app.py"
    ]


def test_jobs_must_agree_on_a_second_repository(job: Path, merging: Path) -> None:
    commit(job / "other", {"a.py": "one"})
    first = take(job)
    commit(job / "other", {"a.py": "two"})
    with pytest.raises(UsageError, match=r"different versions of \.\./other/"):
        require_same_sources({Path("1"): first, Path("2"): take(job)}, take(merging))


@pytest.mark.parametrize("is_shard", [True, False])
def test_the_command_refuses_before_it_writes(planc: Planc, project: Path, is_shard: bool) -> None:
    commit(project, {"app.py": "one = 1\n"})
    assert planc("run", "--reports", "job", *["--shard", "1/1"] * is_shard).status == 0
    write(project, {"app.py": "one = 2\n"})
    done = planc("run", "--merge", "job")
    assert (done.status, "app.py" in done.err, Path("reports").exists()) == (2, True, False)
    git(project, "checkout", "app.py")
    done = planc("run", "--merge", "job")
    assert (done.status, "note:" in done.out) == (0, False)
    Path("job/sources.json").unlink()
    assert "lacks the sources.json" in planc("run", "--merge", "job").err


def test_a_job_without_its_sources_must_run_again(planc: Planc, project: Path) -> None:
    commit(project, {".gitignore": "job\nreports\n"})
    assert planc("run", "--reports", "job", "--shard", "1/1").status == 0
    manifest = json.loads(Path("job/run.json").read_text())
    del manifest["job"]["sources"]
    Path("job/run.json").write_text(json.dumps(manifest))
    Path("job/sources.json").unlink()
    done = planc("run", "--merge", "job")
    assert (done.status, "run that job again" in done.err) == (2, True)
