"""Tests of project files that are copied into a node's directory."""

from pathlib import Path
from typing import Any

import pytest

from planc_runtime.engine.startup.copied_file_reader import copies_of
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.declaration_builders import service

BYTES = b"\x00\xff\xfe no text \r\n"


def test_a_copy_is_the_same_byte_for_byte_and_has_its_mode(project: Any) -> None:
    (project.root / "secret.key").write_bytes(BYTES)
    path = project.scenario(
        """
        await s.expect(planc.file(planc.node(store, "n1"), "conf/open") == "hello")
        raise ValueError("keep the data")
        """
    )
    text = path.read_text().replace(
        'ports={"http": 8000},',
        'ports={"http": 8000}, copies={"conf/secret": "secret.key"}, '
        'files={"conf/open": "hello"}, modes={"conf/secret": "600"},',
    )
    path.write_text(text)
    with pytest.raises(ValueError, match="keep"):
        project.run(path)
    (found,) = project.root.glob("reports/**/data/n1/conf/secret")
    assert found.read_bytes() == BYTES
    assert found.stat().st_mode & 0o777 == 0o600


def test_a_missing_file_is_reported(tmp_path: Path) -> None:
    gone = service("web", folder=".", copies={"a.key": "files/a.key"})
    with pytest.raises(CannotRun, match=r"'a.key' of web cannot be copied from files/a.key"):
        copies_of(gone, tmp_path)
