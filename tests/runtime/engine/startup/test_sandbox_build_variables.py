"""The build of a sandboxed service gets a harmless value for each database, and nothing else."""

from __future__ import annotations

from pathlib import Path, PurePosixPath

import pytest

from planc_runtime.engine.startup.sandbox_build_variables import build_variables
from planc_runtime.plan.entities import Service
from planc_vocabulary.database_variables import NO_HOST


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("A=postgresql+psycopg://me:pw@localhost/shop", f"postgresql+psycopg://{NO_HOST}/0"),
        ("A=postgres:///shop?host=/run/postgresql", f"postgres://{NO_HOST}/0"),
        ("A=jdbc:mysql://127.0.0.1:3306/shop", f"jdbc:mysql://{NO_HOST}/0"),
        ("A=me:pw@tcp(localhost:3306)/shop", f"me:pw@tcp({NO_HOST})/shop"),
        ("A=host=localhost dbname=shop", f"host={NO_HOST} dbname=shop"),
        ("A=sqlite:///db.sqlite3", "sqlite:////s/build.db"),
        ("A=jdbc:sqlite:shop", "jdbc:sqlite:/s/build.db"),
        ("A=file:./dev.db?connection_limit=1", "file:/s/build.db"),
        ("A=data/shop.sqlite", "/s/build.db"),
        ("DB_HOST=localhost", NO_HOST),
        ("PGHOST=/run/postgresql", NO_HOST),
        ("NODE_ENV=production", None),
        ("DBUS_SESSION_BUS_ADDRESS=unix:path=/bus", None),
        ("HOST=localhost", None),
        ("NEXT_PUBLIC_API=http://localhost:3000/a.db", None),
    ],
)
def test_a_line_of_a_dotenv_file(tmp_path: Path, line: str, expected: str | None) -> None:
    (tmp_path / ".env.local").write_text(line)

    found = build_variables(Service("web", "plans"), tmp_path, (), PurePosixPath("/s"))

    assert found.get(line.partition("=")[0]) == expected
