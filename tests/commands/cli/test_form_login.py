"""A `call` step that is answered with 302, as a form is by Django, Rails and Spring."""

from pathlib import Path

import pytest

from acceptance.ground_truth.runner import run_plan

SITE = """import asyncio

async def main(node):
    async def serve(reader, writer):
        await reader.readuntil(b"\\r\\n\\r\\n")
        writer.write(b"HTTP/1.1 302 X\\r\\nLocation: /\\r\\nConnection: close\\r\\n\\r\\n")
        writer.close()

    await (await asyncio.start_server(serve, node.address, node.ports["http"])).serve_forever()
"""
PLAN = """plan "Login"
service site { python "redirecting:main"; ports http 8000 }
cluster one { nodes 1 of site }
client browser over http on port http { enter() REQUEST }
scenario "login" {
  call browser.enter()
  expect call browser.enter() has headers.location == "/"
}
""".replace("; ", "\n")


@pytest.mark.parametrize(
    ("declared", "verdict"),
    [('POST "/"', "passed"), ('POST "/" returns json.token', "failed"), ('GET "/"', "failed")],
)
def test_only_a_form_goes_on_after_302(declared: str, verdict: str, tmp_path: Path) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/redirecting.py").write_text(SITE)

    summary = run_plan(tmp_path, PLAN.replace("REQUEST", declared)).summary

    assert summary.verdict.value == verdict, summary.because
