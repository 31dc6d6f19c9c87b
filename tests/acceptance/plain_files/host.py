"""The files of a user before a service begins, and the programs that this user runs on them."""

import json
import os
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from tests.support.sandboxes import copy_parser

USER, SECOND_GROUP = 54322, 54323
"""Ids that no account of the host needs to have."""
PROBES = Path(__file__).with_name("probes")


class Host:
    """The folders are below two of the root's, which a user's view shows as two mounts."""

    def __init__(self, user: int, top: Path, temporary: Path) -> None:
        self.user, self.top = user, top
        self.project, self.home = top / "project", top / "home"
        self.places = {
            "project": self.project / "files",
            "shared": self.project / "storage",
            "closed": self.project / "closed",
            "home": self.home / "files",
            "roots": top / "roots",
            "tmp": temporary / "files",
        }
        self._temporary = temporary / "own"
        self.volumes = top / "volumes"
        for each in (self.project / "plans", self.home, self._temporary, self.volumes):
            each.mkdir(parents=True)
        (self.project / "planc.yaml").touch()
        shutil.copytree(PROBES, self.project / "plans", dirs_exist_ok=True)
        (self.project / "plans/places.json").write_text(json.dumps(self.places, default=str))
        copy_parser(self.home)
        for each in (top, temporary):
            _give(each, user, user, 0o755)

    def add_probe(self, number: int, places: Sequence[str], template: Path) -> None:
        owners = {
            "shared": (self.user, SECOND_GROUP, 0o775),
            "roots": (0, 0, 0o777),
            "closed": (0, 0, 0o755),
        }
        for place in self.places.keys() & places:
            folder = self.places[place] / str(number)
            is_new = not folder.parent.exists()
            shutil.copytree(template, folder)
            owner = owners.get(place, (self.user, self.user, 0o755))
            _give(folder.parent if is_new else folder, *owner)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        env = {k: v for k, v in os.environ.items() if not k.startswith(("PYTEST_", "PLANC_"))}
        env |= {"HOME": str(self.home), "TMPDIR": str(self._temporary), "COLUMNS": "400"}
        return subprocess.run(
            [sys.executable, *arguments],
            cwd=self.project,
            env=env | {"PLANC_VOLUMES": str(self.volumes)},
            user=self.user,
            group=self.user,
            extra_groups=[SECOND_GROUP],
            capture_output=True,
            text=True,
        )

    def planc(self, plan: str, backend: str) -> subprocess.CompletedProcess[str]:
        (self.project / "plans/files.plan").write_text(plan)
        return self.run("-m", "planc", "run", "-n", "1", "--on", backend)

    def contents(self) -> dict[Path, bytes | None]:
        paths = (each for place in self.places.values() for each in place.rglob("*"))
        return {each: each.read_bytes() if each.is_file() else None for each in paths}


@contextmanager
def host_of(user: int) -> Iterator[Host]:
    with ExitStack() as stack:
        top, temporary = (
            Path(stack.enter_context(tempfile.TemporaryDirectory(dir=each)))
            for each in ("/var/tmp", "/tmp")
        )
        yield Host(user, top, temporary)


def add_database(folder: Path) -> None:
    with closing(sqlite3.connect(folder / "db")) as database, database:
        database.execute("create table notes (text)")
        database.execute("insert into notes values ('ink')")


def _give(top: Path, user: int, group: int, mode: int) -> None:
    for path in (top, *top.rglob("*")):
        os.chown(path, user, group)
        path.chmod(mode if path.is_dir() else mode & 0o666)
