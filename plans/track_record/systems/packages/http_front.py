"""An HTTP front: POST /NAME with a JSON object calls the function NAME with it."""

import asyncio
import sys
from importlib.metadata import version

from aiohttp import web


def require_version(package, wanted):
    """Exit unless a package has the version that the track record describes."""
    if version(package) != wanted:
        sys.exit(f"this plan needs `pip install {package}=={wanted}`, not {version(package)}")


async def serve(node, **functions):
    async def handle(request):
        arguments = await request.json() if request.can_read_body else {}
        return web.json_response(
            {"value": await functions[request.match_info["name"]](**arguments)}
        )

    app = web.Application()
    app.router.add_route("*", "/{name}", handle)
    runner = web.AppRunner(app, access_log=None)
    await runner.setup()
    await web.TCPSite(runner, node.ip, node.ports["http"]).start()
    await asyncio.Event().wait()
