"""The bundled servers treat text as their official images do, and the clients keep values apart."""

from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.system

REGISTERS = """
  call {0}.write("a", "")
  call {0}.write("A", "Łódź 🙂")
  call {0}.write("a ", "none")
  expect call {0}.read("a") has value == ""
  expect call {0}.read("A") has value == "Łódź 🙂"
  expect call {0}.read("á") has value == none
"""
CLIENT = """client db over sql "{}" on port sql {{
  connect host node.ip, port node.port, user node.user, password node.password, {} node.database
  ask() query "select {} as answer" returns rows[0].answer
}}"""
LETTERS = "concat('É' ilike 'é', lower('Ä'), 'apple' < 'Banana', to_tsvector('Ärger') @@ 'ärger')"
POSTGRES = CLIENT.format("psycopg", "dbname", LETTERS)
MYSQL = CLIENT.format("pymysql", "database", "@@collation_database")
ETCD = """
  expect call serializable_kv.read("a") has value == ""
  call kv.cas("new", none, "1")
  call kv.cas("a", "", "1")
  expect call kv.read("new") has value == "1"
  expect call kv.cas("new", none, "2") has outcome == "fail"
  expect call kv.cas("a ", none, "2") has outcome == "fail"
  expect call kv.cas("absent", "", "2") has outcome == "fail"
"""


def run(project: Path, library: str, settings: str, client: str, body: str) -> str:
    (project / "planc.yaml").write_text("backend: local\n")
    (project / "p.plan").write_text(
        f'plan "Text"\nuse "planc/{library}"\nextend {library}_nodes {{\n  {settings}\n}}\n'
        f'{client}\nscenario "text" {{{body}}}\n'
    )
    done = launch.planc("run", "p.plan", cwd=project, timeout=300)
    if " could not run)" in done.stdout or "mysqld is MariaDB" in done.stdout:
        pytest.skip(done.stdout)
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join(done.stdout.split())


def answer_is(condition: str) -> str:
    return f"\n  expect call db.ask() on n1 has value {condition}\n"


def test_postgres_sorts_and_folds_letters(tmp_path: Path) -> None:
    run(tmp_path, "postgres", "replicas 1", POSTGRES, answer_is('== "tätt"'))


@pytest.mark.nightly
def test_the_locale_of_postgres_is_a_parameter_and_a_substitute_is_named(tmp_path: Path) -> None:
    body = REGISTERS.format("registers") + answer_is('== "tätt"')
    output = run(tmp_path, "postgres", 'param locale = "de_DE.missing"', POSTGRES, body)
    assert "used the locale ICU de" in output
    output = run(tmp_path, "postgres", 'param locale = "C"', POSTGRES, answer_is('== "fÄff"'))
    assert "used the locale" not in output


@pytest.mark.parametrize("library", ["mariadb", pytest.param("mysql", marks=pytest.mark.nightly)])
def test_mariadb_stores_any_text(tmp_path: Path, library: str) -> None:
    body = REGISTERS.format("registers") + "  expect call registers.read(0) has value == none"
    run(tmp_path, library, "replicas 1", MYSQL, body + answer_is('starts with "utf8mb4"'))


@pytest.mark.nightly
def test_the_character_set_of_mariadb_is_a_parameter(tmp_path: Path) -> None:
    settings = 'param character_set = "latin2"\n  param collation = "latin2_bin"'
    body = REGISTERS.format("registers") + answer_is('== "latin2_bin"')
    run(tmp_path, "mariadb", settings, MYSQL, body)


def test_etcd_tells_an_empty_value_from_an_absent_key(tmp_path: Path) -> None:
    run(tmp_path, "etcd", "replicas 1", "", REGISTERS.format("kv") + ETCD)


@pytest.mark.nightly
@pytest.mark.parametrize(("library", "client"), [("redis", "kv"), ("mongodb", "documents")])
def test_other_registers_keep_values_apart(tmp_path: Path, library: str, client: str) -> None:
    run(tmp_path, library, "replicas 1", "", REGISTERS.format(client))
