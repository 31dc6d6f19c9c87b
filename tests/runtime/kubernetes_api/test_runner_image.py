"""Tests of the selection, layers and cache of the runner image."""

import hashlib
import marshal
import tarfile

import pytest

from planc.errors import UsageError
from planc.execution.remote.runner_image import packages
from planc.execution.remote.runner_image.layer import Layer


def test_a_package_brings_its_dependencies_and_the_requested_extras():
    def names(*requirements: str) -> set[str]:
        return {each.name.lower() for each in packages.resolve(requirements, client_extras=False)}

    minimal = names()
    assert {"pytest", "pluggy"} <= minimal
    assert not {"planc", "mypy", "kubernetes_asyncio", "h2"} & minimal
    assert {"h2", "hpack"} <= names("httpx[http2]", 'absent; python_version < "3"')


@pytest.mark.parametrize("requirement", ["no-such-package-here", "pytest<1", "./folder"])
def test_a_package_that_is_not_installed_is_refused(requirement):
    with pytest.raises(UsageError, match=r"not installed|not the name"):
        packages.resolve([requirement], client_extras=False)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_requirements_file_is_read_as_people_save_it(tmp_path, encoding):
    text = "# a\r\n--pre\r\nredis==5 \\\r\n  --hash=sha256:0\r\n\r\nh2  # b"
    (tmp_path / "r.txt").write_bytes(text.encode(encoding))
    assert packages.read_requirements(tmp_path / "r.txt") == ["redis==5", "h2"]


def test_a_layer_is_cached_until_a_file_changes(tmp_path):
    source, cache = tmp_path / "a.py", tmp_path / "cache"
    layer = Layer({"/lib/a.py": source})
    source.write_text("x = 1")
    first = layer.archive(cache)
    assert layer.archive(cache).stat().st_ino == first.stat().st_ino
    source.write_text("x = 22")
    changed = layer.archive(cache)
    assert changed.stem.endswith(hashlib.sha256(changed.read_bytes()).hexdigest())
    with tarfile.open(changed) as archive:
        bytecode = next(name for name in archive.getnames() if name.endswith(".pyc"))
        exec(marshal.loads(archive.extractfile(bytecode).read()[16:]), names := {})
    assert names["x"] == 22
