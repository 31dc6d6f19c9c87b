"""Runner of the benchmark of published bugs: a cluster's first plan, and then a hunt.

It imports nothing from planc, so that it can measure any release.
"""

import argparse
import re
import shutil
import signal
import subprocess
import tempfile
import time
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from tests.benchmarks.replication.run import (
    HERE,
    add_common_options,
    edited,
    environment,
    failed_checks,
    resolve_common_options,
)

PARTS = HERE / "published"
STEPS = (("run", "-x"), ("hunt", "--for", "5m", "--first"))
BLOCK = r"(?ms)^{}\b.*?^\}}\n"
FIRST_INCIDENT = "leader_alone(store)"
FAILED_SCENARIO = re.compile(r"(?m)^\[ *\d+/\d+\] failed\b|^\d+ failed\b")
FAILED_CHECK = re.compile(r"(?m)^ +\S+\.plan:\d+  +(.+)")


@dataclass(frozen=True)
class Case:
    parts: Sequence[str]
    """The files in `published` with the blocks that a team would write."""
    data: str | None = None
    """The argument of `planc init --data`."""
    bug: str | None = None
    """The defect of the store."""
    edits: Mapping[str, str] = field(default_factory=dict)
    """Replacements in those blocks, which give an unmodified server its defect."""
    tolerates: str | None = None
    old_nats: bool = False
    aimed: str = ""
    """Faults that show the bug. The first plan and the hunt never see them."""
    aimed_clients: int = 6
    interruption: str = ""
    """A timed fault in the middle of `aimed`."""

    def blocks(self) -> str:
        text = "\n".join((PARTS / f"{part}.plan").read_text() for part in self.parts)
        service = "service server {\n"
        if self.bug:
            text = edited(text, {service: f'{service}  env BUG = "{self.bug}"\n'})
        if self.tolerates:
            text = edited(text, {service: f"{service}  tolerates {self.tolerates}\n"})
        return edited(text, self.edits)

    def write_project(self, root: Path, planc: Path, *, aimed: bool = False) -> None:
        # The command is a stand-in, because the case replaces the whole service.
        command = [planc, "init", "--nodes", "3", "--command", "server {node.ip}:{port.http}"]
        if self.data and not aimed:
            command += ["--data", self.data]
        subprocess.run(command, cwd=root, check=True, stdout=subprocess.DEVNULL)
        plan = root / "plans/cluster.plan"
        if aimed:
            plan.write_text(self._aimed_plan())
        else:
            text = self._without_other_promises(plan.read_text())
            plan.write_text(with_actions(filled_in(text, self.blocks()), self.blocks()))
        if "store" in self.parts:
            shutil.copytree(HERE / "store", root / "store")
        if "nats" in self.parts:
            shutil.copy(PARTS / "nats.conf", root)

    def _without_other_promises(self, plan: str) -> str:
        """Delete the power cuts that a declared fault model excludes, as a team would."""
        if self.tolerates and "with 3 down" not in self.tolerates:
            plan = re.sub(BLOCK.format('scenario "all nodes lose power'), "", plan)
        if self.tolerates and "lose unsynced" not in self.tolerates:
            plan = re.sub(BLOCK.format('scenario "the next leader loses power'), "", plan)
        return plan

    def _aimed_plan(self) -> str:
        edits = {
            "# The schedule.": self.aimed,
            "# The interruption.": self.interruption,
            "clients 6": f"clients {self.aimed_clients}",
        }
        if self.data == "transactions":
            edits["linearizable\n  expect no acknowledged write is lost"] = "serializable"
        if self.data == "set":
            edits["  expect history is linearizable\n"] = ""
            edits["keys    5 uniform"] = "mix     add 100%"
        plan = edited((PARTS / "aimed.plan").read_text(), edits)
        return filled_in(plan, replace(self, tolerates=None).blocks())


_MANIFEST = tomllib.loads((PARTS / "manifest.toml").read_text())
CASES = {name: Case(**fields) for name, fields in _MANIFEST.items()}
BUGS = [name for name, case in CASES.items() if case.aimed]
TWINS = [name for name in CASES if name not in BUGS]


def filled_in(plan: str, blocks: str) -> str:
    """Put each block in the place of the plan's block of that name, or else at the end."""
    for block in re.finditer(BLOCK.format(r"(\w+ \w+)"), blocks):
        if written := re.search(BLOCK.format(block[1]), plan):
            plan = edited(plan, {written[0]: block[0]})
        else:
            plan += f"\n{block[0]}"
    return plan


def with_actions(plan: str, blocks: str) -> str:
    """Append a copy of the first scenario for each action among the blocks."""
    first_scenario = re.findall(BLOCK.format("scenario"), plan)[0]
    _, _, body = first_scenario.partition("\n")
    for action in re.findall(r"(?m)^(?:steps|fault) (\w+)", blocks):
        plan += f'\nscenario "operators {action.replace("_", " ")}" {{\n'
        plan += edited(body, {FIRST_INCIDENT: f"{action}()"})
    return plan


def failure(step: str, output: str) -> str | None:
    """Return what has failed according to the output so far."""
    if step == "hunt":
        return "; ".join(failed_checks(output)) or None
    if not FAILED_SCENARIO.search(output):
        return None
    return "; ".join(dict.fromkeys(FAILED_CHECK.findall(output))) or "see run.txt"


def run_step(
    planc: Path, step: Sequence[str], root: Path, env: Mapping[str, str], log: Path
) -> tuple[int, str | None]:
    """Run planc until it ends or shows a failure, and return its status and that failure."""
    with (
        log.open("w") as output,
        subprocess.Popen([planc, *step], cwd=root, env=env, stdout=output, stderr=output) as child,
    ):
        while child.poll() is None:
            if failure(step[0], log.read_text(errors="replace")):
                child.send_signal(signal.SIGINT)
                break
            time.sleep(0.5)
    return child.returncode, failure(step[0], log.read_text(errors="replace"))


def measure(case: Case, planc: Path, nats: Path | None, out: Path, *, aimed: bool) -> list[str]:
    """Run a case, keep its project and output in the new folder `out`, and return its row."""
    env = environment(planc)
    if case.old_nats and nats:
        env["PATH"] = f"{nats.absolute().parent}:{env['PATH']}"
    backend = "sim" if "store" in case.parts else "local"
    steps = [("run", "--on", backend)] if aimed else STEPS
    out.mkdir(parents=True)
    finder = "none"
    details = []
    with tempfile.TemporaryDirectory() as root:
        case.write_project(Path(root), planc, aimed=aimed)
        start = time.monotonic()
        for step in steps:
            status, failed = run_step(planc, step, Path(root), env, out / f"{step[0]}.txt")
            if failed:
                finder = step[0]
                details.append(failed)
                break
            if status != 0:
                finder = "unclear"
                details.append(f"{step[0]} ended with status {status}")
        seconds = time.monotonic() - start
        shutil.copytree(root, out, symlinks=True, dirs_exist_ok=True)
    return [finder, f"{seconds:.0f}", "; ".join(details) or "-"]


def is_old_nats(program: Path | None) -> bool:
    if program is None or program.name != "nats-server" or not shutil.which(program.absolute()):
        return False
    return "v2.12.1" in subprocess.check_output([program.absolute(), "-v"], text=True).split()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_common_options(parser)
    parser.add_argument("--nats", type=Path, metavar="PATH", help="nats-server 2.12.1")
    args = parser.parse_args()
    if args.list:
        print(*(BUGS if args.list == "bugs" else TWINS), sep="\n")
        return
    known = BUGS if args.aimed else list(CASES)
    args.names = args.names or known
    planc, out = resolve_common_options(parser, args, known)
    cases = {name: CASES[name] for name in args.names}
    if args.aimed == "twin":
        cases = {
            name: replace(case, bug=None, edits={}, old_nats=False) for name, case in cases.items()
        }
    if any(case.old_nats for case in cases.values()) and not is_old_nats(args.nats):
        parser.error("pass --nats PATH, with a program `nats-server` of version 2.12.1")
    # A shell's background job ignores SIGINT, and planc would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    print(f"# name, found by, seconds, failed check; details in {out}", flush=True)
    for name, case in cases.items():
        row = measure(case, planc, args.nats, out / name, aimed=bool(args.aimed))
        print(name, *row, sep="\t", flush=True)


if __name__ == "__main__":
    main()
