"""Audit folders of reports. The exit status is 1 for a contradicted pass, and 2 without any run."""

import argparse
import sys
from collections import Counter
from pathlib import Path

from .audit import audit


def main(arguments=None):
    parser = argparse.ArgumentParser(prog="python -m tests.acceptance.auditor", description=__doc__)
    parser.add_argument("folders", nargs="+", type=Path, metavar="REPORTS")
    found = audit(*parser.parse_args(arguments).folders)
    for heading, entries in (("not audited", found.not_audited), ("excused", found.excused)):
        for (line, text, remark), count in Counter(each[1:] for each in entries).items():
            print(f"{heading}: {line}  {text}: {remark}" + f" ({count} times)" * (count > 1))
    for entry in found.contradicted:
        print(f"CONTRADICTED: {entry}")
    print(found)
    return 1 if found.contradicted else 0 if found.runs else 2


if __name__ == "__main__":
    sys.exit(main())
