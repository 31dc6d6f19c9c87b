"""Each row of the table of products is complete, and a new database needs no other shared file."""

import json
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from planc.init.learning import stores
from planc.init.service import wiring
from planc.init.system_project import starters, system_project
from planc_host import bundled_libraries
from planc_vocabulary.products import PRODUCTS, Product, bundled_servers, product_named

ROOT = Path(__file__).parents[3]
each_product = pytest.mark.parametrize("product", PRODUCTS, ids=lambda each: each.name)


@pytest.mark.parametrize("name", bundled_servers())
def test_with_and_system_accept_the_same_names(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.setattr(wiring, "on_path", lambda program, path: Path(program))
    _, server = bundled_servers()[name]

    found = wiring.wire(tmp_path, [name])
    _, path, files = system_project(tmp_path, name)

    assert [each.service for each in found.databases] == [server.name]
    assert any(f"{server.name}.test" in each for each in found.variables.values())
    assert files[path] == starters()[server.name].read_text()


def test_the_synonyms_of_earlier_releases_remain() -> None:
    assert {"postgresql", "pg", "mongo", "rabbit", "jetstream"} <= bundled_servers().keys()


@each_product
def test_the_library_agrees_with_the_row(product: Product) -> None:
    for server in product.servers:
        path = bundled_libraries.path_of(f"planc/{server.name}")
        assert path is not None
        text = Path(bundled_libraries.locate(ROOT, path)).read_text()
        [service] = re.findall(rf"(?ms)^service {server.name} \{{.*?^\}}", text)

        assert re.search(rf"ports +\w+ {product.port}\b", service)
        assert server.program in re.findall(r"needs +binary (\S+)", service)
        assert set(product.login_parameters) <= set(re.findall(r"param +(\w+)", service))
        if product.driver:
            assert f'module {product.driver} from wheel "planc[{product.extra}]"' in service


@each_product
def test_a_database_has_a_store_and_its_driver(product: Product) -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]

    assert Path(stores.__path__[0], f"{product.name}_store.py").exists() == product.has_store
    assert product.driver or not product.is_sql
    assert not product.driver or product.extra in project["optional-dependencies"]


@each_product
def test_a_project_can_mention_the_product(product: Product) -> None:
    assert product.images
    assert product.packages
    assert {product_named(each) for each in product.words} == {product}
    assert [each for each in PRODUCTS if each.port == product.port] == [product]


TOY_ROW = """
from planc_vocabulary import products
from planc_vocabulary.products import Account, BundledServer, Credentials, Kind, Product

products.PRODUCTS += (
    Product(
        title="ToyBase",
        kind=Kind.DOCUMENTS,
        servers=(BundledServer("toybase", "toyd", ("toy",)),),
        port=7707,
        scheme="toy",
        images=("toybase",),
        packages="toy-client",
        variables=("TOY_URL",),
        login_parameters=("database", "user", "password"),
        accounts=(Account(("TOY_ADMIN",), ("TOY_SECRET",), default=Credentials("toy")),),
        driver="toy_client",
    ),
)
"""
TOY_FILES = {
    "libraries/toybase.plan": 'library "toybase"\n',
    "libraries/starters/toybase.plan": 'plan "Toys are kept"\n',
    "stores/toybase_store.py": """
from planc_runtime.databases.servers import RefusedLogin

def stores_of(server, login):
    server.host.node.tried.append([server.port, login.user, login.password])
    raise RefusedLogin("no entry")
""",
}
TOY_USER = """
import json
from pathlib import Path
from types import SimpleNamespace as Fake

import planc_libraries
from planc.init.learning import stores
from planc.init.learning.stores.system_stores import SystemStores
from planc.init.recording.survey.api_discovery import is_database
from planc.init.service.wiring import suggested, wire
from planc.init.system_project import system_project
from planc_formats.compose.ports import named_ports
from planc_host.program_lookup import driver_extras
from planc_runtime.interfaces.node import Launch

planc_libraries.__path__.insert(0, "libraries")
stores.__path__.append("stores")

def node(name, env, **ports):
    place = Fake(data="", inspector="", ports=ports)
    launch = Launch(None, env=env)
    return Fake(service=Fake(name=name), launch=launch, placement=place, pid=None, tried=[])

server = node("db", {"TOY_ADMIN": "admin", "TOY_SECRET": "own"}, main=7707)
api = node("api", {"STORE": "toy://shop:theirs@db/orders"})
image = Fake(name="records", settings={"image": "acme/toybase:2"})
wired = wire(Path("shop"), ["toy"])
notes = SystemStores({"db": [server], "api": [api]}).notes
print(json.dumps({
    "suggested": [suggested(Path(each)) for each in ("shop", "packaged", "composed")],
    "variables": wired.variables,
    "started": [[each.library, each.parameters] for each in wired.databases],
    "starter": system_project(Path("shop"), "toy")[1],
    "image": [named_ports(image, None), is_database(image)],
    "extra": driver_extras()["toy_client"],
    "notes": [each.partition(":")[0] for each in notes],
    "logins": server.tried,
}))
"""
TOY_PROJECTS = {
    "shop/.env.example": "STORE=toy://shop:secret@localhost/orders\nTOYHOST=localhost\n",
    "packaged/requirements.txt": "toy-client\n",
    "composed/compose.yaml": "services: {db: {image: toybase}}\n",
}


@pytest.mark.process
def test_a_new_database_needs_one_row_and_its_own_files(tmp_path: Path) -> None:
    for name, text in (TOY_FILES | TOY_PROJECTS).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    # Other modules derive their patterns when they are imported, so the row needs a new process.
    output = subprocess.check_output([sys.executable, "-c", TOY_ROW + TOY_USER], cwd=tmp_path)

    assert json.loads(output) == {
        "suggested": [["toybase"], ["toybase"], ["toybase"]],
        "variables": {
            "STORE": "toy://shop:planc@toybase.test:7707/orders",
            "TOYHOST": "toybase.test",
        },
        "started": [["planc/toybase", {"database": "orders", "user": "shop", "password": "planc"}]],
        "starter": "plans/toybase.plan",
        "image": [{"toy": 7707}, True],
        "extra": "toybase",
        "notes": ["the ToyBase server of db was not read (no entry)"],
        "logins": [[7707, "admin", "own"], [7707, "shop", "theirs"]],
    }
