"""The bytecode cache of the templates."""

import sys
from pathlib import Path

import pytest
from jinja2 import DictLoader, Environment

from planc_runtime.report import html


def test_bytecode_is_cached_where_permitted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = tmp_path / "__pycache__"
    monkeypatch.setattr(html, "BYTECODE", folder)

    def render(text: str) -> str:
        environment = Environment(
            loader=DictLoader({"page": text}),
            bytecode_cache=html.TemplateCache(),
            autoescape=True,
        )
        return environment.get_template("page").render(name="n")

    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    assert render("one {{ name }}") == "one n"
    assert not folder.exists()

    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    assert render("one {{ name }}") == "one n"
    [kept] = folder.iterdir()
    written = kept.read_bytes()
    assert render("one {{ name }}") == "one n"
    assert render("two {{ name }}") == "two n"
    assert kept.read_bytes() != written
