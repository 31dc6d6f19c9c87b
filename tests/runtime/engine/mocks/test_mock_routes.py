"""The requests that the path of a route matches, from the plan's text to the mock."""

import runpy

import pytest

from planc.cli.main import main
from planc_runtime.engine.mocks.server import matched


@pytest.mark.parametrize(
    ("route", "path", "names"),
    [
        ("/charges/{id}:refund", "/charges/7:refund", {"id": "7"}),
        ("/charges/{id}:refund", "/charges/7%3arefund", {"id": "7"}),
        ("/charges/{id}:refund", "/charges/7:capture", None),
        ("/accounts:lookup", "/accounts:delete", None),
        ("/projects/-:lookup", "/projects/-:delete", None),
        ("/charges/:id:refund", "/charges/7:capture", None),
        ("/charges/:id", "/charges/7", {"id": "7"}),
        ("/:name.:format", "/a.csv", {"name": "a", "format": "csv"}),
        ("/:id/parts/:id", "/1/parts/2", {"id": "2"}),
        ("/images/{id}:{tag}", "/images/a:b", {"id": "a", "tag": "b"}),
        ("/v{id}_small", "/v7_small", {"id": "7"}),
        ("/v{id}_small", "/v7_large", None),
        ("/café/*", "/caf%C3%A9/a/b", {}),
        ("/items", "/items?page=2", {}),
        ("/items?page=2", "/items", None),
        ("/items?page=2", "/items?page=20", None),
        ("/items?page=2", "/items?subpage=2", None),
        ("/items?page=2&kind=a", "/items?kind=a&x=&page=2", {}),
        ("/items?page=2&kind=a", "/items?page=2", None),
        ("/items?tag=b", "/items?tag=a&tag=b", {}),
        ("/{id}?next={url}&x=1", "/7?x=1&next=%2Fa%2Fb%26c", {"id": "7", "url": "/a/b&c"}),
        ("/items?kind={kind}", "/items?kind=", None),
        ("/items?q=a b", "/items?q=a+b", {}),
        ("/items?q=a%20%2A", "/items?q=a+b", None),
        ("/items?q=a:b", "/items?q=a%3Ab", {}),
        ("/items?debug", "/items?debug", {}),
        ("/items?debug", "/items?debug=1", {}),
    ],
)
def test_only_a_parameter_matches_other_text(tmp_path, monkeypatch, route, path, names):
    monkeypatch.chdir(tmp_path)
    scenario = 'scenario "s" { expect http GET "{shop.url}/" }'
    text = f'plan "P"\nmock shop {{\n  GET "{route}" -> 200\n}}\n{scenario}\n'
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/p.plan").write_text(text, "utf-8")
    assert main(["compile"]) == 0
    [compiled] = runpy.run_path("generated/test_p.py")["shop"].routes
    path, _, query = path.partition("?")

    assert matched(compiled, {"method": "GET", "path": path, "query": query}) == names
