"""Generator of the documentation page of the built-in functions.

Usage: `python -m planc.vocabulary.functions.reference DIRECTORY` writes functions.md there.
"""

import sys
from pathlib import Path

from planc.vocabulary.functions import TOPICS, FunctionDefinition

_HEAD = """# Functions

<!-- Made from the declarations of the functions: python -m planc.vocabulary.functions.reference -->

A function can appear in any [expression](expressions.md). This plan is in
[the project of `planc init`](../tutorial.md):

<!-- brings: compiler/planc/init/demo as . -->
```plan title="plans/functions.plan"
plan "Functions"

use "systems/register.plan"

scenario "a value comes back in upper case" {
  call kv.write("name", upper("pen"))
  expect call kv.read("name") has value == "PEN" and count(value) == 3
}
```

```console
$ planc run plans/functions.plan
[1/1] passed  functions.plan:5  a value comes back in upper case (0.1 s)
...
```

Below, `C` and `T` are [any nodes](expressions.md#nodes). Each example passes.
In them, `store` is a cluster of three nodes that has elected a leader, `kv` is its client, and
`traffic` is a workload of reads and writes. `shop` is a single node, and the cluster `pool` has one
node and one spare.
"""


def page() -> str:
    sections = [_HEAD]
    for topic, functions in TOPICS.items():
        sections.append(f"## {topic}\n")
        sections += map(_section, functions)
    return "\n".join(sections)


def _section(function: FunctionDefinition) -> str:
    example = f"```plan\n{function.example}\n```"
    return f"### {function.name}\n\n`{function.usage}`: {function.meaning}\n\n{example}\n"


if __name__ == "__main__":
    Path(sys.argv[1], "functions.md").write_text(page(), "utf-8")
