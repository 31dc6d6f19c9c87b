"""A message that a real broker has dropped is reported as lost, wherever it was in the log."""

import re
import subprocess
from pathlib import Path

import pytest

from support import launch

pytestmark = [pytest.mark.system, pytest.mark.nightly]

DAMAGE = """
async def nats_loses(address, which):
    import nats

    connection = await nats.connect(f"nats://{address}")
    js = connection.jetstream()
    last = (await js.stream_info("PLANC")).state.last_seq
    if which == "all":
        await js.purge_stream("PLANC")
    else:
        await js.delete_msg("PLANC", {"first": 1, "middle": 3, "last": last}[which])
    await connection.close()


async def kafka_loses(address, which):
    from aiokafka import TopicPartition
    from aiokafka.admin import AIOKafkaAdminClient, RecordsToDelete

    admin = AIOKafkaAdminClient(bootstrap_servers=address)
    await admin.start()
    await admin.delete_records({TopicPartition("planc", 0): RecordsToDelete(1)})
    await admin.close()


async def rabbitmq_loses(address, which):
    import aio_pika

    async with await aio_pika.connect(f"amqp://guest:guest@{address}/") as connection:
        queue = await (await connection.channel()).get_queue("planc")
        await (await queue.get()).ack()


async def fill(address, count):
    import nats

    connection = await nats.connect(f"nats://{address}")
    for number in range(count):
        await connection.publish("PLANC", b"%d" % number)
        if number % 1000 == 0:
            await connection.flush()
    await connection.jetstream().publish("PLANC", b"not JSON")
    await connection.close()
"""
PLAN = """plan "One broker"
use "planc/{library}"
extend {library}_nodes {{
  {setting}
}}
scenario "damage" {{
  timeout 10min
  {body}
}}
"""
PORTS = {"nats": "client", "kafka": "kafka", "rabbitmq": "amqp"}


def run(
    project: Path, library: str, body: str, setting: str = "replicas 1"
) -> subprocess.CompletedProcess[str]:
    (project / "planc.yaml").write_text("backend: local\n")
    (project / "damage.py").write_text(DAMAGE)
    (project / "p.plan").write_text(PLAN.format(library=library, body=body, setting=setting))
    done = launch.planc("run", "p.plan", cwd=project, timeout=900)
    if " could not run)" in done.stdout:
        pytest.skip(done.stdout)
    return done


@pytest.mark.parametrize(
    ("library", "which"),
    [
        *(("nats", which) for which in ("first", "middle", "last", "all")),
        ("kafka", "first"),
        ("rabbitmq", "first"),
    ],
)
def test_a_dropped_message_is_lost(tmp_path: Path, library: str, which: str) -> None:
    kept = "history is at-least-once" if library == "rabbitmq" else "no acknowledged write is lost"
    body = f"""run {library}_load for 2s
  python "damage:{library}_loses"(endpoint(n1, "{PORTS[library]}"), "{which}")
  expect {kept}"""

    done = run(tmp_path, library, body)

    assert done.returncode == 1, done.stdout + done.stderr
    assert re.search("writes lost" if which == "all" else ": 1 (lost )?of ", done.stdout), (
        done.stdout
    )


def test_nats_returns_values_as_they_were_sent_and_reads_a_long_stream(tmp_path: Path) -> None:
    values = '["12", 12, true, "True", { a: [1] }]'
    body = f"""wait until call stream.read() on all of nats_nodes within 1min
  for sent in {values} {{
    call stream.add(sent)
  }}
  expect call stream.read() has value == {values}
  python "damage:fill"(endpoint(n1, "client"), 5000)
  python "damage:nats_loses"(endpoint(n1, "client"), "middle")
  expect call stream.read() has len(value) == 5005 and last(value) == "not JSON\""""

    done = run(tmp_path, "nats", body, 'replicas 3\n param sync_interval = "2m"')

    assert done.returncode == 0, done.stdout + done.stderr
