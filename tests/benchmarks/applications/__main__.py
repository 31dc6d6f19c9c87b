"""Command that learns a plan for each application of the corpus, runs it and prints a table."""

import argparse
import shlex
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from .images import CACHE, InstallationError
from .manifest import Variant, load_variants
from .project import RECORDING, VARIABLES, prepare
from .table import COLUMNS, measure


def main(arguments: Sequence[str]) -> int:
    options, variants = parse(arguments)
    output = Path(options.output or tempfile.mkdtemp(prefix="applications-")).absolute()
    output.mkdir(parents=True, exist_ok=True)
    # Databases run as their own users, who must reach their data below this folder.
    output.chmod(0o755)
    if options.prepare:
        return print_projects(variants, output, options.cache.absolute())
    return print_table(variants, output, options.cache.absolute())


def parse(arguments: Sequence[str]) -> tuple[argparse.Namespace, list[Variant]]:
    parser = argparse.ArgumentParser("python -m tests.benchmarks.applications", description=__doc__)
    parser.add_argument(
        "names", nargs="*", metavar="NAME[+BUG]", help="default: all, with each bug"
    )
    parser.add_argument("--prepare", action="store_true", help="only print how to use each project")
    parser.add_argument("--cache", type=Path, default=CACHE, help="default: %(default)s")
    parser.add_argument("--output", type=Path, help="a new folder (default: a temporary one)")
    options, known = parser.parse_intermixed_args(arguments), load_variants()
    if options.output and options.output.exists():
        parser.error(f"`{options.output}` exists; name a new folder")
    for name in options.names:
        if name not in known:
            parser.error(f"there is no application `{name}`; choose from {', '.join(known)}")
    return options, [known[name] for name in dict.fromkeys(options.names or known)]


def print_projects(variants: Sequence[Variant], output: Path, cache: Path) -> int:
    for variant in variants:
        try:
            project = prepare(variant, output, cache)
        except InstallationError as error:
            print(f"{variant.name}: {error}", file=sys.stderr)
            return 1
        print(shlex.join(["cd", str(project)]))
        print("export", *(f"{name}={value}" for name, value in VARIABLES.items()))
        print(shlex.join(["planc", "init", "--record", RECORDING]))
    return 0


def print_table(variants: Sequence[Variant], output: Path, cache: Path) -> int:
    """Print each row as soon as it is known, and keep a copy in results.md."""

    def show(*cells: object) -> None:
        line = f"| {' | '.join(map(str, cells))} |"
        print(line, flush=True)
        with (output / "results.md").open("a", encoding="utf-8") as results:
            print(line, file=results)

    print(f"Projects and logs: {output}\n")
    show(*COLUMNS)
    show(*["---"] * len(COLUMNS))
    expected = []
    for variant in variants:
        for row in measure(variant, output, cache):
            show(*(row.cells.get(column, "") for column in COLUMNS))
            expected.append(row.is_expected)
    print(f"\n{sum(expected)} of {len(expected)} had the expected verdict")
    return int(not all(expected))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
