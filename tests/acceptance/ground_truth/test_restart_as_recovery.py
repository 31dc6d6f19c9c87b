"""A restart of a service that never reconnects is no recovery from the crash of its database."""

import pytest

from .families.plans import plan
from .runner import run_plan

pytestmark = pytest.mark.process

SERVICE = """
import asyncio
import os

from reference import Service, Status


class Web(Service):
    connection = None

    async def on_visit(self, key):
        if "DATABASE" not in os.environ:
            return 1
        try:
            address = os.environ["DATABASE"], 8000
            self.connection = self.connection or await asyncio.open_connection(*address)
            self.connection[1].write(b"GET /visit HTTP/1.1\\r\\n\\r\\n")
            await self.connection[0].readuntil(b"}")
        except (OSError, asyncio.IncompleteReadError):
            self.connection = self.connection if self.has("never_reconnects") else None
            return Status(500)


async def main(node):
    await Web(node).run()
"""
DATABASE = """service database {
  python "web:main"
  env    BEHAVIOUR = "healthy"
  ports  http 8000
}
cluster db { nodes 1 of database as d }"""


@pytest.mark.parametrize(
    ("behaviour", "restart", "bound", "verdict", "is_mentioned"),
    [
        ("healthy", "5s", "20s", "passed", False),
        ("never_reconnects", "5s", "20s", "inconclusive", True),
        ("never_reconnects", "5s", "2s", "failed", False),
        ("never_reconnects", "2s", "20s", "inconclusive", True),
    ],
)
def test_the_verdict(tmp_path, behaviour, restart, bound, verdict, is_mentioned):
    faults = f"at 1s crash db.d for 500ms\n at {restart} crash store.n1 for 500ms"
    body = f"stress off\n run traffic for 8s {{\n {faults}\n }}"
    client, service = 'visit() POST "/visit"', 'env DATABASE = "db"'
    text = plan("web", client, "rate 10/s", body, service=service, declarations=DATABASE)
    text = text.replace("$behaviour", behaviour).replace(
        "reference }", "reference\n depends on db }"
    )
    text = text.replace("$expectations", f"expect recovery after each fault < {bound}")

    summary = run_plan(tmp_path, text, files={"web.py": SERVICE}).summary

    assert summary.verdict == verdict, summary.because
    said = " ".join([summary.because, *summary.caveats])
    assert ("ended only after crash" in said) == is_mentioned, said
