"""Generator of the documentation page that lists planc's numeric limits.

Usage: `python -m planc.vocabulary.reference DIRECTORY` writes the page, docs/reference/limits.md.
"""

from __future__ import annotations

import sys
from pathlib import Path

from planc.source import MAX_BYTES
from planc_vocabulary.limits import LIMITS, Limit

_HEAD = f"""# Limits

<!-- Made from grammar/planc_vocabulary/limits.py: python -m planc.vocabulary.reference -->

Every amount has a limit far above realistic use. A value with a few extra zeros therefore causes
an error instead of a run that consumes unbounded time and memory.

- `planc check` rejects a larger value with `PLC0360`, its location and a fix. It follows constants,
  tables, loop variables, fault parameters and arithmetic. If a table or loop has more than 64
  values, it checks the first 64 and those with the smallest and the largest numbers.
  A constant that is outside the range of its own setting, as in `nodes 20000`, gets `PLC0310`.
- A value that is known only at run time, such as a count in a response, is checked when it is used.
  If it is too large, the scenario ends with an error.
- A larger value on the command line or in planc.yaml is a usage error, with exit status 2.
- A file has at most {MAX_BYTES // 2**20} MiB.

| amount | limit | applies to |
| --- | --- | --- |
"""


def page() -> str:
    return _HEAD + "".join(map(_row, LIMITS))


def _row(limit: Limit) -> str:
    least = "" if limit.least is None else f"{limit.written(limit.least)} to "
    amount = limit.what.removeprefix("the ")
    return f"| {amount} | {least}{limit.written(limit.most)} | {limit.where} |\n"


if __name__ == "__main__":
    Path(sys.argv[1], "limits.md").write_text(page(), "utf-8")
