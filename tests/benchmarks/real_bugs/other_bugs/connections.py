"""Cases in which a server loses its connections, its dependency or its workers."""

import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.benchmarks.real_bugs.other_bugs.support import (
    JAVA_APP,
    PYTHON_APP,
    Proxy,
    free_port,
    kill,
    load,
    output,
    within,
    works,
)
from tests.benchmarks.real_bugs.reproduction import HOST, running

NODE_APP = ("node", "{lib}/app.js", "{address}")
SENTINELS = {f"s{number}": f"127.0.1.{number}" for number in (1, 2, 3)}
DROP_RULES = """
add table ip cuts
add set ip cuts lost { type inet_service . inet_service; }
add chain ip cuts input { type filter hook input priority 0; }
add rule ip cuts input tcp sport . tcp dport @lost drop
"""


def httpcore_stall(site):
    """Requests that are cancelled while their dependency stalls drain the pool."""
    prices, web = free_port(), free_port()
    site.install("httpcore", {"prices:8000": f"{HOST}:{prices}"})
    dependency = site.uvicorn("prices", prices)
    site.uvicorn("app", web)
    load(web, 6)
    assert within(15, lambda: works(web))
    # A connection leaks only if its request is cancelled at one step.
    for _ in range(5):
        dependency.send_signal(signal.SIGSTOP)
        load(web, 6)
        dependency.send_signal(signal.SIGCONT)
        load(web, 2)
    return within(15, lambda: works(web))


def uvicorn_workers(site):
    """The release that stops on SIGTERM does not yet replace dead workers."""
    site.install("uvicorn-shutdown", {})
    server = site.uvicorn("app", web := free_port(), "--workers", 2)
    for child in Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text().split():
        os.kill(int(child), signal.SIGKILL)
    return within(15, lambda: works(web))


def sqlalchemy_orphans(site):
    """The pool replaces silent connections, whose sessions PostgreSQL keeps."""
    db, web = free_port(), free_port()
    proxy = Proxy(db)
    site.install("sqlalchemy", {"@db/": f"@{HOST}:{proxy.port}/"})
    site.postgres(db)
    query = "select count(*) from pg_stat_activity where application_name = 'app'"
    psql = ["psql", "-h", HOST, "-p", str(db), "-U", "postgres", "-Atc", query]
    site.uvicorn("app", web)
    load(web, 2)
    assert int(subprocess.check_output(psql)) <= 5
    for _ in range(6):
        proxy.silent = set(proxy.sockets)
        load(web, 2)
    return within(15, lambda: int(subprocess.check_output(psql)) <= 5)


def use_with_names(site, pair):
    site.use(pair)
    names = {"localhost broker db": HOST, **SENTINELS}
    Path("hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))
    site.mount("--bind", "hosts", "/etc/hosts")


def start_redis(site, *options, host=HOST, port=6379):
    process = site.start("redis-server", *options, "--bind", host, "--port", port)
    assert within(30, lambda: output("ss", "-Hltn", "src", f"{host}:{port}"))
    return process


def silence_connections(spared_port):
    """Drop all packets of the open connections, even the keep-alives that a proxy would answer."""
    for line in output("ss", "-Htn", "state", "established").splitlines():
        ports = [address.rpartition(":")[2] for address in line.split()[2:4]]
        if str(spared_port) not in ports:
            output("nft", f"add element ip cuts lost {{ {' . '.join(ports)} }}")


def survives_silence(command, rate=10):
    output("nft", DROP_RULES)
    with running(*command) as app, ThreadPoolExecutor(1) as background:
        load(app.port, 12, "/visit", rate)
        assert works(app.port, "/visit")
        background.submit(load, app.port, 12, "/visit", rate)
        for pause in (1, 2, 2, 2, 2, 2):
            time.sleep(pause)
            silence_connections(app.port)
        last_cut = time.monotonic()
        # One success could come from the only working connection of a pool.
        recovered = within(120, lambda: all(works(app.port, "/visit") for _ in range(30)))
        print(f"  Requests failed for {time.monotonic() - last_cut:.0f} s after the last cut.")
        if not recovered:
            # A new process shows that the dependency itself is reachable.
            with running(*command) as fresh:
                assert within(15, lambda: works(fresh.port, "/visit"))
        return recovered


def ioredis_silence(site):
    """By default, the client has no timeout that would end a silent connection."""
    use_with_names(site, "ioredis")
    start_redis(site)
    start_redis(site, "--replicaof", HOST, 6379, port=6380)
    for name, address in SENTINELS.items():
        Path(name).write_text(
            f"sentinel monitor store {HOST} 6379 2\n"
            "sentinel down-after-milliseconds store 800\n"
            f"sentinel announce-ip {address}\n"
        )
        start_redis(site, name, "--sentinel", host=address, port=26379)
    return survives_silence(NODE_APP)


def node_redis_silence(site):
    """TCP sends no keep-alives while the publisher has unacknowledged data."""
    use_with_names(site, "node-redis")
    start_redis(site)
    return survives_silence(NODE_APP)


def psycopg_pool_silence(site):
    """A cancelled query keeps its connection, and waits for the reply without a timeout."""
    use_with_names(site, "psycopg-pool")
    site.postgres(5432)
    return survives_silence(PYTHON_APP)


def redisson_silence(site):
    """The client checks its connections with a ping every 30 s."""
    use_with_names(site, "redisson")
    start_redis(site)
    return survives_silence(JAVA_APP, rate=2)


def redisson_start(site):
    """The application does not catch the exception of a client that cannot connect at first."""
    use_with_names(site, "redisson")
    broker = start_redis(site)
    with running(*JAVA_APP) as app:
        assert within(15, lambda: works(app.port, "/visit"))
    kill(broker)
    with running(*JAVA_APP) as app:
        return app.process.poll() is None
