"""Generator of docs/reference/lint.md from the rule modules.

`python -m planc.lint.reference docs/reference` writes the page, and a test checks that it is
current.
"""

from __future__ import annotations

import argparse
from pathlib import Path

from planc.lint.example_fixture import HEAD, LIBRARY
from planc.lint.registry import all_rules
from planc.lint.rule import Rule

NAME = "lint.md"
_INTRODUCTION = """\
# Lint rules

<!-- Made from compiler/planc/lint/rules: python -m planc.lint.reference docs/reference -->

`planc lint` warns about plans that are valid but weak, without running them. This plan is in
[the project of `planc init`](../tutorial.md):

<!-- brings: compiler/planc/optional/cli/starter as . -->
```plan title="plans/weak.plan"
plan "A weak plan"

use "systems/register.plan"

scenario "reads see the latest write" {
  catches stale_read
  stress  off
  run kv for 3s at 50/s
  expect history is linearizable
}
```

<!-- status: 1 -->
```console
$ planc lint plans/weak.plan
warning[single-client]: `linearizable` is checked with one client, so no operations overlap
 --> plans/weak.plan:9:3
...
  = help: declare `workload kv on register`, with the lines `client kv` and `clients 8`
...
```

A warning makes the exit status 1. `planc explain single-client` prints why the rule exists, a plan
that it reports, and the corrected plan.

To accept a warning, add an `allow` with a reason to the scenario or to the top of the file. An
`allow` that suppresses nothing is itself reported.

    scenario "the vote that was cast twice" {
      allow fixed-seed "the schedule that found it"
      seed  7
    }

[`planc.yaml`](../gates.md#settings) selects the rules for a whole project:

```yaml
lint:
  ignore: [covers-nothing]        # or select: [...], to run only the listed rules
  plugins: [our-rules]            # entry points of installed packages
```
"""
_CUSTOM_RULES = """\
## Rules of your own

A package provides rules as entry points in the group `planc.lint_rules`, and a project enables them
under `lint.plugins` in planc.yaml. A rule is a function that receives a `planc.lint.Subject`, which
holds the model of a plan, the static timeline of each scenario, and the source files:

```python
from planc.lint import Finding, rule

@rule("unowned-plan", "A plan without an owner", why="...", bad="...", good="...")
def check(plan):
    if not plan.plan.owner:
        yield Finding(plan.file.tree.header.span, "this plan has no owner", help="add `owner`")
```

A `Finding` can carry a `fix`. `--fix` applies it, so it must keep the plan's meaning.
"""


def page() -> str:
    parts = [
        _INTRODUCTION,
        "## All rules",
        "",
        "| rule | reports | automatic fix |\n| --- | --- | --- |",
        *map(_row, all_rules().values()),
        "",
        "The examples of `planc explain RULE` continue a plan that begins like this:",
        "",
        _block(HEAD),
        "",
        "The plan uses this library:",
        "",
        _block(LIBRARY),
        "",
        _CUSTOM_RULES,
    ]
    return "\n".join(parts)


def _row(rule: Rule) -> str:
    note = "" if rule.is_default else ". It runs only if you select it"
    return f'| <a id="{rule.name}"></a>`{rule.name}` | {_cell(rule.summary)}{note} | {_fix(rule)} |'


def _block(text: str) -> str:
    return "```plan\n" + text.strip("\n") + "\n```"


def _cell(text: str) -> str:
    return text.replace("|", "\\|")


def _fix(rule: Rule) -> str:
    return "yes" if rule.fixable else ""


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        "python -m planc.lint.reference", description="Write the reference of lint rules."
    )
    parser.add_argument("folder", type=Path, help="the output directory, such as docs/reference")
    Path(parser.parse_args().folder, NAME).write_text(page(), "utf-8")
