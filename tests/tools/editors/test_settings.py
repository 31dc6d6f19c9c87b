"""Consistency of the editor settings in the manual with the files that the tests load."""

import tomllib

import pytest

from tools.editors.project import SETTINGS

PAGE = (SETTINGS.parents[1] / "docs" / "editors.md").read_text("utf-8")


@pytest.mark.parametrize("name", ["neovim/planc.lua", "emacs/planc.el", "helix/languages.toml"])
def test_the_documentation_links_the_file(name: str) -> None:
    assert (SETTINGS / name).is_file()
    assert f"](../grammar/editors/{name})" in PAGE


def test_the_helix_settings_parse() -> None:
    found = tomllib.loads((SETTINGS / "helix" / "languages.toml").read_text("utf-8"))
    (language,) = found["language"]
    assert set(language["language-servers"]) <= set(found["language-server"])
    assert language["file-types"] == ["plan"]
