"""A service that answers with the result of each probe. As a script, it prints them."""

import asyncio
import errno
import json
import sys
from pathlib import Path

from library_uses import LIBRARY_USES
from operations import OPERATIONS
from places import Places

PROBES = OPERATIONS | LIBRARY_USES


def results(data):
    existing = json.loads(Path(__file__).with_name("places.json").read_text())
    found = {}
    for number, (name, probe) in enumerate(PROBES.items()):
        try:
            found[name] = repr(probe(Places(existing, data, number)))
        except Exception as error:
            code = getattr(error, "errno", None)
            found[name] = f"raises {errno.errorcode.get(code, repr(error))}"
    return json.dumps(found)


async def main(node):
    print("RESULTS", results(node.data), flush=True)
    server = await asyncio.start_server(lambda _, writer: writer.close(), node.ip, 8000)
    await server.serve_forever()


if __name__ == "__main__":
    print("RESULTS", results(sys.argv[1]))
