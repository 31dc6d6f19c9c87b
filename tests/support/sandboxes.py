"""Fixtures for tests of the sandbox, which works differently for root and for an ordinary user."""

import os
import shutil
import tempfile
from pathlib import Path

import pytest

from planc.syntax import parser_cache
lazy from planc_runtime.linux.detection import network_mode

ORDINARY_USER = 54321


@pytest.fixture
def folder():
    """A folder that any user can reach, unlike `tmp_path`, on a host that has the sandbox."""
    if reason := network_mode.select().missing.get(network_mode.FILE_VIEW):
        pytest.skip(reason)
    with tempfile.TemporaryDirectory(prefix="planc-") as name:
        yield Path(name).resolve()


@pytest.fixture(params=[None, ORDINARY_USER], ids=["this user", "ordinary user"])
def user(request):
    if request.param and os.geteuid() != 0:
        pytest.skip("only root can change the user")
    return request.param


def as_user(user, folder, **variables):
    """Give a folder to a user, and return the settings of a process whose home is in it."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")}
    env |= {"HOME": str(folder / "home"), "TMPDIR": str(folder), **variables}
    copy_parser(folder / "home")
    if user is None:
        return {"env": env, "text": True}
    for path in (folder, *folder.rglob("*")):
        os.chown(path, user, user, follow_symlinks=False)
    return {"env": env, "text": True, "user": user, "group": user, "extra_groups": []}


def copy_parser(home):
    """Spare planc the seconds that it needs to build its parser in a new home."""
    if (saved := parser_cache.cache_path()) and saved.exists():
        cache = home / ".cache/planc/parser"
        cache.mkdir(parents=True, exist_ok=True)
        shutil.copy(saved, cache)
