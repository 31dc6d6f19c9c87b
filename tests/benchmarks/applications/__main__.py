"""Command that learns a plan for each application of the corpus, runs it and prints a table."""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from .images import CACHE
from .manifest import load_variants
from .project import RECORDING, VARIABLES, prepare


def main(arguments: Sequence[str]) -> int:
    parser = argparse.ArgumentParser("python -m tests.benchmarks.applications", description=__doc__)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--prepare", action="store_true")
    options = parser.parse_args(arguments)
    output = Path(tempfile.mkdtemp(prefix="applications-"))
    output.chmod(0o755)
    for name in options.names:
        print(f"cd {prepare(load_variants()[name], output, CACHE)}")
        print("export", *(f"{name}={value}" for name, value in VARIABLES.items()))
        print(f"# planc init --record {RECORDING!r}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
