"""A command may name its script by an absolute path."""

from planc.tools.diff.files.referenced_code_discovery import imports_as_written


def test_the_search_for_imports_ends_at_the_root():
    found = list(imports_as_written(b"import store", "/srv/app/main.py"))

    assert found == [("store", ["/srv/app", "/srv", "/"])]
