"""A client gets the same from a cluster with and without a mock before it."""

import pytest

from support import launch

PEERS = r"""
import asyncio
from urllib.parse import urlsplit


async def answer(reader, writer):
    request = await reader.read(4096)
    if b"/hang" in request:
        await asyncio.sleep(3600)
    writer.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n")
    if b"/after-the-end" in request:
        await reader.read()
    writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nreal")
    writer.close()


async def main(node):
    server = await asyncio.start_server(answer, node.ip, node.ports["http"])
    await server.serve_forever()


async def gets(url, version, wanted):
    url = urlsplit(url)
    reader, writer = await asyncio.open_connection(url.hostname, url.port)
    writer.write(f"GET {url.path} HTTP/{version}\r\nHost: a\r\nConnection: close\r\n\r\n".encode())
    if url.path != "/":
        writer.write_eof()
    text = (await reader.read()).decode()
    writer.close()
    return [each for each in ("103", "</a.css>", "real") if each in text] == wanted


async def is_bounded(url):
    clients = [asyncio.create_task(gets(url, "1.0", [])) for _ in range(101)]
    dropped, waiting = await asyncio.wait(clients, return_when=asyncio.FIRST_COMPLETED)
    for each in waiting:
        each.cancel()
    return len(dropped) == 1
"""
PLAN = """plan "Transparent"

service bank {
  python "peers:main"
  ports  http 8000
}

cluster provider { nodes 1 of bank }

mock front {
  GET "/steps" -> 503 then 200
  else to provider
}

scenario "hints" {
  expect python "peers:gets"("{front.url}/", "1.1", ["103", "</a.css>", "real"])
  expect python "peers:gets"("{front.url}/", "1.0", ["real"])
}

scenario "half-close" {
  expect python "peers:gets"("{front.url}/after-the-end", "1.0", ["real"])
  expect python "peers:is_bounded"("{front.url}/hang")
}

scenario "head" {
  expect http HEAD "{front.url}/steps" has code == 503
  expect http GET "{front.url}/steps" has code == 503
  expect http HEAD "{front.url}/steps" has code == 200
}
"""


@pytest.mark.parametrize(
    ("flags", "outcome"),
    [
        pytest.param("--on sim", "3 passed", marks=pytest.mark.process),
        pytest.param("--on local", "3 passed", marks=pytest.mark.system),
    ],
)
def test_hints_a_half_close_and_head(tmp_path, flags, outcome):
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/peers.py").write_text(PEERS)
    (tmp_path / "plans/front.plan").write_text(PLAN)

    ended = launch.planc("run", *flags.split(), cwd=tmp_path)

    assert outcome in ended.stdout, ended.stdout + ended.stderr
