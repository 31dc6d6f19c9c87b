"""Confirms without planc what hunts have found in the fixed and current versions of some pairs.

    python -m tests.benchmarks.real_bugs.other_bugs fixed|current [NAME ...]

Each case runs a pair's application on the loopback interface, first without its fault.
It has its own network and mount namespaces. Some cases need nft, ss or strace.
"""

import argparse
import os
import subprocess
import sys

from tests.benchmarks.real_bugs.other_bugs import connections, queues, stores
from tests.benchmarks.real_bugs.other_bugs.support import Site, output

BOTH = (connections.httpcore_stall, queues.celery_silence, queues.celery_lost_reply)
CASES = {
    "fixed": (
        *BOTH,
        connections.sqlalchemy_orphans,
        connections.uvicorn_workers,
        connections.ioredis_silence,
        connections.node_redis_silence,
        connections.psycopg_pool_silence,
        connections.redisson_silence,
        connections.redisson_start,
        stores.buntdb_failed_sync,
        stores.buntdb_zeros,
        stores.duckdb_zeros,
        stores.duckdb_first_start,
        stores.duckdb_torn_commit,
        stores.duckdb_plain_crashes,
        stores.duckdb_full_disk,
        stores.mapdb_first_start,
        stores.goleveldb_first_start,
    ),
    "current": (*BOTH, queues.celery_crash, queues.rq_crash, queues.bullmq_crash),
}


def _run(version, index):
    case = CASES[version][index]
    output("ip", "link", "set", "lo", "up")
    with Site(version) as site:
        result = "recovered" if case(site) else "confirmed"
    print(f"{case.__name__}: {result}")


def run_isolated(version, index):
    user = ["--map-current-user", "--keep-caps"] if os.getuid() else []
    code = f"from {__spec__.name} import _run; _run({version!r}, {index})"
    subprocess.run(["unshare", "--net", "--mount", *user, sys.executable, "-uc", code], check=True)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version", choices=CASES)
    parser.add_argument("names", nargs="*", metavar="NAME")
    options = parser.parse_args()
    names = [case.__name__ for case in CASES[options.version]]
    if not set(options.names) <= set(names):
        parser.error(f"the cases are {', '.join(names)}")
    for name in options.names or names:
        run_isolated(options.version, names.index(name))
