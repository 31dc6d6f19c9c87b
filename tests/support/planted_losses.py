"""Generated runs in which a store loses data, or a replica goes stale, during one of five faults.

The other four are harmless. To count how often the account names the right one in 100 runs:

PYTHONPATH=tests python -m support.planted_losses
"""

import contextlib
import io
import random
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.results.failure_text import failure_text
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.summary import ScenarioSummary
from support.running import ran

RUNS = 100
_FAULTS, _SPACING, _LENGTH = 5, 1.5, 0.4
STORE = '''"""n1 keeps a durable log of all writes. The other nodes pass their requests on to it."""
import asyncio, json, time

async def main(node):
    born, file = node.data / "born", node.data / "log"
    if not born.exists():
        born.write_text(repr(time.time()))
        file.write_text("")
    origin = float(born.read_text())
    log = [json.loads(line) for line in file.read_text().splitlines()]
    leader = next(peer.ip for peer in [node, *node.peers] if peer.name == "n1")

    def answer(asked, verb, key="", value=""):
        now = time.time() - origin
        if verb in ("set", "add"):
            log.append([now, key, value])
            with file.open("a") as output:
                output.write(json.dumps(log[-1]) + "\\n")
            return "ok"
        kept = log
        if now >= MOMENT and asked in HARMED:
            kept = [each for each in log if not MOMENT - BEFORE < each[0] <= MOMENT + AFTER]
        values = [each[2] for each in kept if each[1] == key]
        return json.dumps(values if verb == "all" else values[-1] if values else None)

    async def serve(reader, writer):
        try:
            while head := (await reader.readuntil(b"\\r\\n\\r\\n")).decode():
                words = head.split(" ")[1].split("/")[1:]
                if node.name != "n1":
                    source, sink = await asyncio.open_connection(leader, 8000)
                    sink.write(f"GET /{node.name}/{'/'.join(words)} HTTP/1.1\\r\\n\\r\\n".encode())
                    await source.readuntil(b"\\r\\n\\r\\n")
                    text = (await source.readuntil(b"\\n")).decode()
                    sink.close()
                else:
                    text = answer(*(words if words[0] in ("n2", "n3") else ["n1", *words])) + "\\n"
                head = f"HTTP/1.1 200 -\\r\\nContent-Length: {len(text)}\\r\\n\\r\\n"
                writer.write((head + text).encode())
        except (OSError, asyncio.IncompleteReadError):
            writer.close()

    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
'''
PLAN = """plan "Planted"
service server {{
  python "{module}:main"
  ports  http 8000
}}
cluster store {{ nodes 3 of server }}
client kv over http on port http {{
  {operations}
  timeout 1s
  route   each  # Otherwise the clients gather at one node, and may never read a stale one.
}}
workload load on store {{
  client  kv
  clients 6
  think   100ms
  keys    {keys} uniform
}}
scenario "one of five faults does harm" {{
  stress off
  run load for 9s {{
    {faults}
  }}
  expect {check}
}}
"""
_REGISTERS = 'read(k) GET "/get/{k}" returns json\n  write(k, v) PUT "/set/{k}/{v}"'
_SETS = 'read(k) GET "/all/{k}" returns json\n  add(k, v) PUT "/add/{k}/{v}"'
_CHECKS = (
    (_REGISTERS, "history is linearizable"),
    (_REGISTERS, "no acknowledged write is lost"),
    (_SETS, "no acknowledged write is lost"),
    (_SETS, "history is set-total"),
)
_KINDS = ("pause {}", "crash {}", "partition {} | others", "slow links of {} by 20ms")
_HARMS = {"all is lost": (99, 0), "a second is lost": (1, 0), "stale": (0, 99)}
"""The seconds before and after the moment whose writes the harmed nodes no longer return."""


@dataclass(frozen=True)
class Trial:
    harm: str
    start: float
    """The start of the fault that does the harm."""
    harmed: list[str]
    summary: ScenarioSummary

    @property
    def named(self) -> list[float]:
        """The start times of the faults in the account."""
        first = stories_of(self.summary)[:1]
        return [round(fault.start, 1) for each in first for fault in each.story.faults]

    @property
    def has_right_words(self) -> bool:
        text = failure_text(self.summary)
        if self.harm == "stale":
            return f"stale on {self.harmed[0]}" in text and "lost on" not in text
        return "stale on" not in text


def run_trial(seed: int, project: Path) -> Trial:
    """The project is the current folder."""
    rng = random.Random(seed)
    starts = [1.5 + place * _SPACING for place in range(_FAULTS)]
    faults = [rng.choice(_KINDS).format(rng.choice(("n1", "n2", "n3"))) for _ in starts]
    start, harm = rng.choice(starts), rng.choice(list(_HARMS))
    harmed = [rng.choice(("n2", "n3"))] if harm == "stale" else ["n1", "n2", "n3"]
    operations, check = _CHECKS[seed % len(_CHECKS)]
    (project / "plans").mkdir()
    (project / "planc.yaml").touch()
    plant = f"MOMENT, HARMED = {start + _LENGTH / 2}, {harmed}\nBEFORE, AFTER = {_HARMS[harm]}\n"
    (project / f"plans/store{seed}.py").write_text(STORE + plant)
    lines = (f"at {at}s {each} for {_LENGTH}s" for at, each in zip(starts, faults, strict=True))
    plan = PLAN.format(
        module=f"store{seed}",
        operations=operations,
        keys=rng.choice((3, 10, 40)),
        faults="\n    ".join(lines),
        check=check,
    )
    [summary] = ran(project, plan)
    return Trial(harm, start, harmed, summary)


def main(seeds: range) -> None:
    trials = []
    for seed in seeds:
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
            with contextlib.redirect_stdout(io.StringIO()):
                trial = run_trial(seed, Path(folder))
            trials.append(trial)
        if trial.start not in trial.named or not trial.has_right_words:
            print(f"seed {seed}: {trial.harm} at {trial.start} s\n{failure_text(trial.summary)}")
    print(f"runs: {len(trials)}")
    print(f"failed: {sum(each.summary.verdict == 'failed' for each in trials)}")
    print(f"the fault is named: {sum(each.start in each.named for each in trials)}")
    print(f"no other is named: {sum(each.named == [each.start] for each in trials)}")
    print(f"faults named in all: {sum(len(each.named) for each in trials)}")
    print(f"the words for stale and lost are right: {sum(each.has_right_words for each in trials)}")


if __name__ == "__main__":
    main(range(*map(int, sys.argv[1:] or [RUNS])))
