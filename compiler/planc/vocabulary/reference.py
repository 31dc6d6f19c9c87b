"""Generator of the documentation page that lists planc's numeric limits.

Usage: `python -m planc.vocabulary.reference DIRECTORY` writes the page, docs/reference/limits.md.
"""

import sys
from pathlib import Path

from planc.source import MAX_BYTES
from planc_vocabulary.limits import LIMITS, Limit

_HEAD = f"""# Limits

<!-- Made from grammar/planc_vocabulary/limits.py: python -m planc.vocabulary.reference -->

Every amount has a limit far above realistic use, so that a few extra zeros cause an error instead
of an endless run. This plan is in [the project of `planc init`](../tutorial.md):

<!-- brings: compiler/planc/init/demo as . -->
```plan title="plans/many.plan"
plan "Too many rounds"

use "systems/register.plan"

scenario "it restarts" {{
  repeat 50_000_000 times {{ restart register }}
}}
```

<!-- status: 1 -->
```console
$ planc check plans/many.plan
error[PLC0360]: the number of repetitions is 50,000,000; the limit is 10,000,000
...
```

A value that is known only at run time is checked then, and the verdict is *error* if it is too
large. A file has at most {MAX_BYTES // 2**20} MiB, and a number in it is at most 2^128.

planc stops reading a reply at its limit, and the outcome of that request is *unknown*. A pattern
that is stopped ends its scenario with *error*. All searches of a scenario together may take as
long as its `timeout`.

A duration, or a number of repetitions or runs, takes time in proportion to its amount. Near its
limit, that can be hours even on `sim`.

The host may set lower bounds, because every operation stays in memory until its run ends. One with
short values takes [about 0.6 kB](../evidence.md#speed), or 0.85 kB if the history is checked. A day
at 200/s therefore needs 10 to 15 GB. What happens on a smaller host depends on when that shows:

| memory is lacking for | what happens |
| --- | --- |
| the operations that a `run` declares | The load does not begin, and the verdict is *error*. |
| storing the operations so far | planc stops the load with *error*, and stores its history. |
| a check after the load | The kernel kills the run, without a history. planc names the signal. |

The values of `values size` take no memory in the history, until a check such as `linearizable`
holds each written value once. Any other large reply goes to the disk.

A value in flight takes several times its size, each executed `expect` about 10 kB, and
each process of `-n` about 100 MB. Before Linux 5.0, more than 30 nodes on `local` need larger
neighbour tables (`gc_thresh3`).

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
