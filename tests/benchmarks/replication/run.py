"""Runner of the benchmark of classic replication bugs.

It imports nothing from planc, so that it can measure any release.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

HERE = Path(__file__).absolute().parent
HUNT = ("hunt", "--on", "local", "--for", "3m", "--first", "--seed", "1")
RUN = ("run", "--on", "local", "--seed", "1")


@dataclass(frozen=True)
class Case:
    twin: str
    """The healthy plan in `twins`."""
    edits: Mapping[str, str] = field(default_factory=dict)
    """Replacements in the text of that plan."""
    plant: str | None = None
    symptoms: Sequence[str] = ()
    """Parts of the text of the checks that the bug can break."""
    aimed: str = ""
    """Faults that show the bug. A hunt never sees them."""
    aimed_clients: int = 6
    """The clients under those faults. More keep the load up while some wait for a response."""

    def write_project(self, root: Path, *, aimed: bool) -> None:
        text = edited((HERE / "twins" / f"{self.twin}.plan").read_text(), self.edits)
        if aimed:
            text = re.sub(r"(?m)^  run .*", rf"\g<0> {{\n{self.aimed}\n}}", text)
            text = re.sub(r"(?m)^client .*", r"\g<0>\n  route any", text)
            text = re.sub(r"(?m)^  clients .*", f"  clients {self.aimed_clients}", text)
        if aimed and self.plant:
            text = re.sub(r"(?m)^scenario .*", rf"\g<0>\n  catches {self.plant}", text)
        (root / "plans").mkdir()
        (root / "plans/store.plan").write_text(text)
        (root / "planc.yaml").write_text("backend: local\n")
        if self.twin == "raft":
            shutil.copytree(HERE.parents[2] / "plans/consensus/systems", root / "plans/systems")

    def judge(self, status: int, checks: Sequence[str]) -> str:
        if status not in (0, 1, 3) or (status == 1 and not checks):
            return "error"
        if status != 1:
            return "none"
        is_expected = any(symptom in check for symptom in self.symptoms for check in checks)
        return "expected" if is_expected else "unexpected"


_MANIFEST = tomllib.loads((HERE / "manifest.toml").read_text())
BUGS = {name: Case(**fields) for name, fields in _MANIFEST.items()}
TWINS = {f"{bug.twin}-healthy": Case(bug.twin) for bug in BUGS.values()}
CASES = BUGS | TWINS
AIMED = {name: bug for name, bug in BUGS.items() if bug.aimed}


def edited(text: str, edits: Mapping[str, str]) -> str:
    for old, new in edits.items():
        if text.count(old) != 1:
            raise ValueError(f"the plan must contain `{old}` once")
        text = text.replace(old, new)
    return text


def environment(planc: Path) -> dict[str, str]:
    # Servers that come from wheels are installed beside planc.
    return os.environ | {"PATH": f"{planc.parent}:{os.environ['PATH']}", "PYTHONUNBUFFERED": "1"}


def failed_checks(output: str) -> list[str]:
    """Return the findings that a hunt has announced, without its advisories."""
    return list(dict.fromkeys(re.findall(r"(?m)^found \S+\.plan: `(.*)` does not hold", output)))


def measure(case: Case, planc: Path, flags: Sequence[str], out: Path, *, aimed: bool) -> list[str]:
    """Run a case, keep its project and output in the new folder `out`, and return its row."""
    command = [str(planc), *(RUN if aimed else HUNT), *flags]
    if case.plant:
        command += ["--plant", case.plant]
    env = environment(planc)
    out.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as root, (out / "output.txt").open("w") as log:
        case.write_project(Path(root), aimed=aimed)
        start = time.monotonic()
        status = subprocess.call(command, cwd=root, env=env, stdout=log, stderr=log)
        row = [str(status), f"{time.monotonic() - start:.0f}"]
        shutil.copytree(root, out, symlinks=True, dirs_exist_ok=True)
    if aimed:
        return row
    checks = failed_checks((out / "output.txt").read_text(errors="replace"))
    return [*row, "; ".join(checks) or "-", case.judge(status, checks)]


def add_common_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--list", choices=["bugs", "twins"], help="print these names")
    parser.add_argument("--planc", default="planc", metavar="PATH")
    parser.add_argument("--out", type=Path, metavar="DIR", help="default: a new temporary folder")
    parser.add_argument(
        "--aimed", choices=["bug", "twin"], help="do not hunt, but run the bug's faults on this"
    )


def resolve_common_options(
    parser: argparse.ArgumentParser, args: argparse.Namespace, known: Sequence[str]
) -> tuple[Path, Path]:
    """Return the paths of planc and of the output, or exit with a usage error."""
    if not args.names or set(args.names) - set(known):
        parser.error(f"choose names from {', '.join(known)}")
    if (planc := shutil.which(args.planc)) is None:
        parser.error(f"{args.planc} is not a program; pass --planc PATH")
    out = args.out or Path(tempfile.mkdtemp(prefix="replication-"))
    if taken := [name for name in args.names if (out / name).exists()]:
        parser.error(f"{out / taken[0]} exists; pass another --out")
    return Path(planc).absolute(), out


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_common_options(parser)
    parser.add_argument("--flags", default="", help="more flags for planc, as in --flags='-n 4'")
    args = parser.parse_args()
    if args.list:
        print(*(BUGS if args.list == "bugs" else TWINS), sep="\n")
        return
    known = AIMED if args.aimed else CASES
    planc, out = resolve_common_options(parser, args, list(known))
    print(f"# name, exit status, seconds, failed check, symptom; details in {out}", flush=True)
    for name in dict.fromkeys(args.names):
        case = replace(CASES[name], edits={}, plant=None) if args.aimed == "twin" else CASES[name]
        flags = shlex.split(args.flags)
        row = measure(case, planc, flags, out / name, aimed=bool(args.aimed))
        print(name, *row, sep="\t", flush=True)


if __name__ == "__main__":
    main()
